# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Batches of short jobs, one after the other. Each job must run once."""
import concurrent.futures
import contextlib
import logging
import threading

from queue_workload import printed

JOBS = 200


@contextlib.contextmanager
def short_jobs(cluster, *flags):
    done = threading.Event()

    def run_batches():
        count = 0
        file = cluster.directory / "short-jobs"
        while not done.is_set():
            file.write_text("".join(
                f"echo item {number} ran; sleep 0.0{number % 10}\n"
                for number in range(count, count + JOBS)))
            batch = cluster.start_tool(*flags, "batch", "--quiet", "--cpus=.01",
                                       "--parallelism=4", file)
            assert batch.wait(timeout=300) == 0, "a batch has failed"
            count += JOBS
        return count

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        batches = pool.submit(run_batches)
        try:
            yield
        finally:
            done.set()
    runs = printed("ran", cluster.hosts)
    logging.info("%d short jobs", batches.result())
    wrong = {number: runs[str(number)] for number in range(batches.result())
             if runs[str(number)] != 1}
    assert runs and not wrong, f"jobs did not run once: {wrong}"
