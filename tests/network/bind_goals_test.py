# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures the upload of a bind against rsync, and a large dry run."""
import json
import statistics

import internet
from fixture import TwoMachinesTest
from host import REGISTRY

SERVICE = {"image": f"{REGISTRY}/idle", "x-agora": {"minReadySeconds": 0}}
TIMER = """import resource, subprocess, sys, time
began = time.monotonic()
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(time.monotonic() - began, used.ru_utime, used.ru_maxrss / 1000)"""


class BindGoalsTest(TwoMachinesTest):
    def write(self, services):
        (self.one.disk / "goal").mkdir(exist_ok=True)
        (self.one.disk / "goal/compose.yaml").write_text(
            json.dumps({"services": services}))

    def measure(self, command):
        """Returns seconds, seconds of CPU, and MB."""
        return list(map(float, self.one.shell(
            f"cd /srv/goal; sync -f .; python3 -c '{TIMER}' {command}"
        ).split()[-3:]))

    def test_upload_of_two_gibibytes(self):
        internet.start_registry(self.site)
        internet.publish_image(self.site, "idle", [], Cmd=["sleep", "1d"])
        far = self.two.address
        self.write({"app": {**SERVICE, "volumes": [{
            "type": "bind", "source": "./data", "target": "/data",
            "x-agora": {"host": far}}]}})
        self.two.shell(f"""mkdir /srv/peer
            printf '[to]\\npath=/srv/peer\\nread only=no\\nuid=0' >/srv/rsyncd
            rsync --daemon --config /srv/rsyncd --address {far} </dev/null""")
        for size in "1G", "64K":
            self.one.shell(f"""cd /srv/goal; rm -rf data; mkdir data
                head -c 2G /dev/urandom | split -a 4 -b {size} - data/""")
            own, peer = [], []
            for _ in range(3):
                own.append(self.measure("agora up --wait"))
                used, _, agent = self.one.shell(
                    "agora exec /goal/app -- sh -c "
                    "'du -sm /data; echo $MESOS_SLAVE_ID'").split()
                self.assertGreaterEqual(int(used), 2048)
                self.one.shell(f"""agora down -p goal
                    agora volume destroy {agent} goal_bind-data""")
                peer.append(self.measure(
                    f"sh -c 'rsync -a data {far}::to && sync -f .'")[0])
                self.two.shell("rm -r /srv/peer/data")
            seconds, _, memory = map(statistics.median, zip(*own))
            print(f"\nfiles of {size}: up {seconds:.1f} s in {memory:.0f} MB, "
                  f"rsync {statistics.median(peer):.1f} s")

    def test_dry_run_of_many_services(self):
        for count in 250, 500, 1000, 2000:
            self.write({f"s{i}": {**SERVICE, "depends_on": ["s0"][:i]}
                        for i in range(count)})
            seconds, cpu, _ = self.measure("agora up --dry-run")
            print(f"\n{count} services: {seconds:.2f} s, {cpu:.2f} s of CPU")
