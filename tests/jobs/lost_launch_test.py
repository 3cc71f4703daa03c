# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A leader is stopped while a launch is on its way, and loses the election."""
import contextlib
import os
import signal
import socket
import subprocess
import threading

from cluster import BIN, Cluster, eventually
from job_fixture import RESOURCES, JobsApi, JobsTest, job


def host_and_port(address):
    host, port = address.split(":")
    return host, int(port)


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Relay:
    """Stands before a master, and shows `inspect` all that is sent to it."""

    def __init__(self, address, target, inspect):
        self.server = socket.create_server(host_and_port(address))
        self.target, self.inspect = host_and_port(target), inspect
        in_background(self.serve)

    def close(self):
        self.server.shutdown(socket.SHUT_RDWR)
        self.server.close()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                in_background(self.connect, self.server.accept()[0])

    def connect(self, peer):
        with (peer, contextlib.suppress(OSError),
              socket.create_connection(self.target) as master):
            for end in peer, master:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            in_background(self.copy, master, peer, lambda data: None)
            self.copy(peer, master, self.inspect)

    @staticmethod
    def copy(source, sink, inspect):
        with contextlib.suppress(OSError):
            tail = b""
            while data := source.recv(1 << 20):
                inspect(tail + data)
                tail = data[-16:]
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class LostLaunchTest(JobsTest):
    def setUp(self):
        self.cluster = cluster = Cluster(masters=3, resources=RESOURCES,
                                         secure=False)
        self.marker = self.stopped = None
        self.lock = threading.Lock()
        for name in cluster.masters:
            hidden = cluster.reserve()
            cluster.change_flag(name, "--listen", hidden)
            cluster.add_flags(name, "--advertise", cluster.address[name])
            self.enterContext(contextlib.closing(Relay(
                cluster.address[name], hidden,
                lambda data, name=name: self.inspect(name, data))))
        self.enterContext(cluster)
        self.addCleanup(self.resume)
        self.services = cluster.start_services()
        self.api = JobsApi(self.services)
        self.note_start = f"echo $$ >>{cluster.directory}/starts"

    def inspect(self, master, data):
        with self.lock:
            if self.marker and self.marker in data:
                self.marker = None
                process = self.cluster.process(master)
                process.send_signal(signal.SIGSTOP)
                # On a busy machine, some threads run on after the signal.
                os.waitid(os.P_PID, process.pid, os.WSTOPPED)
                self.stopped = master

    @contextlib.contextmanager
    def lost_launch(self, variable):
        """Stops the leader just before it reads the next launch.

        Only a launch has the variable's name. The leader resumes when another
        one has taken over, and then finds the launch in its socket.
        """
        self.marker = variable.encode()
        yield
        eventually(lambda: self.stopped)
        eventually(lambda: any(
            self.cluster.metric("master/elected", name)
            for name in self.cluster.masters if name != self.stopped))

    def resume(self):
        if self.stopped:
            self.cluster.process(self.stopped).send_signal(signal.SIGCONT)
            self.stopped = None

    def count_starts(self):
        """After the old leader has had its chance to launch the task too."""
        self.resume()
        self.cluster.await_ready()
        return len(self.starts())

    def lost_attempts(self):
        counters = self.api.get("/v1/metrics")["counters"]
        return counters["agora_jobs_attempts_lost_total"]["count"]

    def test_a_job_counts_only_the_loss_of_a_task_that_ran(self):
        self.api.deploy(job("/once", f"{self.note_start}; exec sleep 600",
                            retries=0, atMostOnce=True))
        with self.lost_launch("AGORA_JOB_RUN"):
            run = self.api.start("/once")
        *lost, running = self.api.await_start(run)["attempts"]
        self.assertEqual({one["state"] for one in lost}, {"TASK_DROPPED"})
        eventually(self.starts)
        self.assertEqual(self.count_starts(), 1)
        self.assertEqual(self.lost_attempts(), 0)
        self.cluster.agora("drain", running["agentId"], "--deadline", "1ms")
        self.assertEqual(self.api.await_workflow(run), {"/once": "FAILED"})
        self.assertEqual(self.lost_attempts(), 1)
        self.assertEqual(len(self.starts()), 1)

    def test_an_app_gets_no_failure_and_no_delay(self):
        app = {"id": "/web", "cmd": f"{self.note_start}; exec sleep 600",
               "cpus": 0.1, "mem": 32, "backoffSeconds": 300}
        with self.lost_launch("MARATHON_APP_ID"):
            self.api.call("POST", "/v2/apps", app, 201)
        eventually(self.starts)
        self.assertEqual(self.count_starts(), 1)
        self.assertNotIn("lastTaskFailure", self.api.get(
            "/v2/apps/web?embed=app.lastTaskFailure")["app"])

    def test_a_batch_without_retries_runs_each_task_once(self):
        starts = self.cluster.directory / "starts"
        jobs = self.cluster.directory / "jobs"
        jobs.write_text("".join(f"echo batch-task-{number} >>{starts}\n"
                                for number in range(4)))
        with self.lost_launch("batch-task-"):
            batch = self.enterContext(subprocess.Popen(
                [BIN / "agora", "--master", self.cluster.master_list, "batch",
                 "--retries", "0", jobs], stdout=subprocess.DEVNULL))
            self.addCleanup(batch.kill)
        self.assertEqual(batch.wait(120), 0)
        self.assertEqual(self.count_starts(), 4)
        self.assertEqual(len(set(self.starts())), 4)
