# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: agora run --gang N -- python3 mpi_gang.py PROGRAM [ARGUMENT...]

Runs an MPICH program without ssh. Rank 0 runs mpiexec on its port, and each
task runs the proxy that mpiexec would have started there.
"""
import os
import socket
import subprocess
import sys
import time

RANK = int(os.environ["AGORA_GANG_RANK"])
PEERS = [(peer.rpartition(":")[0], int(peer.rpartition(":")[2]))
         for peer in os.environ["AGORA_GANG_PEERS"].split(",")]
HOST, PORT = PEERS[0]
PROXY = (f"hydra_pmi_proxy --control-port {HOST}:{PORT} --proxy-id {RANK} "
         "--rmk user --launcher manual --demux poll --pgid 0 --usize -2 "
         "--pmi-port 0 --gpus-per-proc -2").split()
START_SECONDS = 600


def wake(peer: tuple[str, int]) -> None:
    """The peer may still be starting."""
    for _ in range(START_SECONDS * 10):
        try:
            return socket.create_connection(peer).close()
        except ConnectionRefusedError:
            time.sleep(0.1)
    sys.exit(f"{peer} has not started")


def lead() -> int:
    # Nothing connects to these names. They give each task a proxy of its own.
    names = ",".join(f"127.1.0.{rank}" for rank in range(len(PEERS)))
    mpiexec = subprocess.Popen(
        ["mpiexec.hydra", "-launcher", "manual", "-localhost", HOST, "-hosts",
         names, "-n", str(len(PEERS)), "-genvnone", "-wdir", ".",
         *sys.argv[1:]], stdout=subprocess.PIPE, bufsize=0,
        env={**os.environ, "MPIEXEC_PORT_RANGE": f"{PORT}:{PORT}"})
    assert mpiexec.stdout
    if b"HYDRA_LAUNCH_END\n" in mpiexec.stdout:
        for peer in PEERS[1:]:
            wake(peer)
        with subprocess.Popen(PROXY):
            subprocess.run(["cat"], stdin=mpiexec.stdout)
    return mpiexec.wait()


def follow() -> int:
    # The proxy gives up at once unless mpiexec listens already.
    with socket.create_server(PEERS[RANK]) as server:
        server.accept()[0].close()
    return subprocess.call(PROXY)


sys.exit(follow() if RANK else lead())
