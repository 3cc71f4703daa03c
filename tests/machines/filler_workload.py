# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A preemptible batch that leaves no room, and a tenant's gang."""
from host import until
from workload import TENANT

# Each rank tells its number to the next, so each needs two others.
RING = """
import os, socket, time
rank = int(os.environ["AGORA_GANG_RANK"])
peers = [one.split(":") for one in os.environ["AGORA_GANG_PEERS"].split(",")]
peers = [(host, int(port)) for host, port in peers]
server = socket.create_server(peers[rank])
while (link := socket.socket()).connect_ex(peers[(rank + 1) % len(peers)]):
    time.sleep(0.1)
link.send(bytes([rank]))
print(server.accept()[0].recv(1)[0])
"""


def cpus_of(resources):
    return sum(one["scalar"]["value"] for one in resources
               if one["name"] == "cpus")


def free_cpus(cluster):
    return [round(cpus_of(one["info"]["resources"])
                  - cpus_of(one.get("used", ())), 3)
            for one in cluster.agents().values()]


def await_full(cluster):
    until("the cluster is full", lambda: max(free_cpus(cluster)) < 0.1)


def fill(cluster):
    """Starts a batch with more jobs than fit, each the size of an instance."""
    file = cluster.directory / "jobs"
    file.write_text("exec sleep infinity\n" * int(20 * sum(free_cpus(cluster))))
    batch = cluster.start_tool("batch", "--preemptible", "--quiet", file)
    await_full(cluster)
    return batch


def run_ring(cluster):
    """Runs a gang with one task on each machine."""
    size = len(cluster.hosts)
    agent = next(iter(cluster.agents().values()))
    said = cluster.agora(
        "run", "--gang", size, "--mem=64", "--cpus",
        cpus_of(agent["info"]["resources"]) / 2 + 0.01, "--", "python3", "-c",
        RING, tenant=TENANT)
    assert sorted(said.splitlines()) == [
        f"[{rank}] {(rank - 1) % size}" for rank in range(size)], said
