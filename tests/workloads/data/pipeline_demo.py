# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What tools/demo-log-pipeline runs. Its argument is a number of seconds."""
import contextlib
import signal
import sys
import time

from data.pipeline_fixture import TENANT, WEB, LogPipeline


def show(seconds):
    with LogPipeline() as pipeline, contextlib.suppress(KeyboardInterrupt):
        print("Deploying the pipeline, which takes a minute or two.")
        pipeline.deploy_pipeline(lines_per_second=10)
        print(pipeline.app("list"))
        print(f"Try: agora --master {pipeline.master_list} --tenant {TENANT} "
              "app list\n"
              f"     curl '{pipeline.index}/logs/_search?q=request&pretty'\n\n"
              "The newest searchable line:")
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for line in pipeline.search(WEB, size=1, sort={"time": "desc"}):
                age = time.time() - float(line["message"].split()[-1])
                print(line["tenant"], line["app"], repr(line["message"]),
                      f"written {age:.1f} s ago")
            time.sleep(1)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGHUP, signal.default_int_handler)
    show(float(sys.argv[1]))
