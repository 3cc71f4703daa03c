# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The queue of `agora framework new`, as a tenant's managed framework."""
import collections
import concurrent.futures
import contextlib
import json
import logging
import re
import shutil
import threading

from host import HERE, until
from workload import TENANT

NAME = "my-queue"
DEFINITION = HERE.parents[1] / "tools/agora/template/framework.json"


def printed(word, hosts):
    """How often each item's tasks have printed `word` on these machines."""
    return collections.Counter(
        item for host in hosts for file in host.data.glob("agent/**/stdout")
        for item in re.findall(rf"item (\S+) {word}", file.read_text()))


class QueueWorkload:
    def __init__(self, cluster):
        """Returns when each machine runs an item that awaits release()."""
        self._cluster = cluster
        self._address = None
        self._acknowledged = []
        self._deploy()
        for host in cluster.hosts:
            (host.disk / "hold").touch()
            self._add("while [ -e /srv/hold ]; do sleep 1; done",
                      f"hostname:IS:{host.address}")
        until("each machine runs an item", lambda: all(
            printed("began", [host]) for host in cluster.hosts))

    def _deploy(self):
        cluster = self._cluster
        for host in cluster.masters:
            shutil.copy(cluster.options.bin.parent / "tests" / NAME, host.disk)
        definition = json.loads(
            DEFINITION.read_text().replace("/usr/local/bin", "/srv"))
        definition["constraints"] = [["hostname", "LIKE", "|".join(
            host.address for host in cluster.masters)]]
        file = cluster.directory / "queue.json"
        file.write_text(json.dumps(definition))
        cluster.agora("framework", "deploy", file, "--wait", tenant=TENANT)

    def _info(self):
        return next(one["info"]
                    for one in self._cluster.read("frameworks")["frameworks"]
                    if one["info"].get("name") == NAME)

    def _locate(self):
        return self._info()["webui_url"].removeprefix("https://")

    def _ask(self, *request):
        """Repeats a request, wherever the scheduler is by then."""
        def attempt():
            address = self._address or self._locate()
            answer = self._cluster.request(address, *request)
            self._address = address if answer else None
            return answer
        return until(f"the queue answers {request[:2]}", attempt)

    def _add(self, command, *constraints):
        item = str(len(self._acknowledged))
        self._ask("PUT", f"/items/{item}", json.dumps({
            "command": f"echo item $ITEM began; {command}; "
                       "echo item $ITEM ended",
            "cpus": 0.05, "mem": 32, "constraints": constraints}))
        logging.info("%s has acknowledged item %s", self._address, item)
        self._acknowledged.append(item)

    def machine(self):
        """That of the scheduler."""
        address = self._locate().split(":")[0]
        return next(host for host in self._cluster.hosts
                    if host.address == address)

    @contextlib.contextmanager
    def submitting(self):
        """Adds up to four items a second."""
        stop = threading.Event()

        def submit():
            while not stop.wait(0.25):
                self._add("sleep 2")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            client = pool.submit(submit)
            try:
                yield
            finally:
                stop.set()
        client.result()

    def await_more(self, count):
        goal = len(self._acknowledged) + count
        until(f"{goal} items are acknowledged",
              lambda: len(self._acknowledged) >= goal)

    def release(self):
        for host in self._cluster.hosts:
            (host.disk / "hold").unlink()

    def check(self, may_repeat):
        """Waits until all items are done, and counts their starts."""
        items = set(self._acknowledged)
        until("all acknowledged items are done",
              lambda: self._ask("GET", "/items")["done"] == len(items))
        unfinished = items - set(printed("ended", self._cluster.hosts))
        assert not unfinished, f"done, but never ended: {unfinished}"
        starts = printed("began", self._cluster.hosts)
        repeated = starts - collections.Counter(items)
        logging.info("%d items are done; repeated: %s", len(items), repeated)
        assert repeated, "the fault has caught no item"
        wrong = repeated - collections.Counter(set(may_repeat))
        assert not wrong, f"started too often: {list(wrong)}"
        route = f"/agora/services/{self._info()['id']['value']}/agora/explain"
        until("the web UI gets its explanation", lambda: self._cluster.request(
            f"{self._cluster.masters[0].address}:5050", "GET", route))
