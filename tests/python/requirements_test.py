# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The environments that `requirements` builds, and who shares them."""
import functools
import http.server
import os
import pathlib
import shutil
import threading
import unittest
from concurrent import futures

import uv

import agora
import executor_calls as calls
from cluster import eventually
from laptop_fixture import Laptop, make_wheel, write_tree
from python_fixture import ClusterTest
from secure import IS_ROOT


@unittest.skipUnless(IS_ROOT, "tasks of another user need root")
class RequirementsTest(ClusterTest):
    shape = {"tenant": "alpha", "agents": 2, "resources": "cpus:4;mem:8192"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.laptop = Laptop(cls.enterClassContext)

    def pool(self, workers=1, line="tariff==2.0", **options):
        pool = agora.Executor(workers, **{
            "cpus": 0.1, "mem": 512, "python": self.laptop.python,
            "requirements": [*self.laptop.index, line, f"# {self.id()}"],
            **options})
        self.addCleanup(pool.terminate)
        pool.tariff = lambda: pool.submit(calls.describe_tariff).result(120)
        return pool

    def built(self, pool, agent="*"):
        task = pool.job[1:].replace("/", ".")
        return [*self.cluster.directory.glob(
            f"{agent}/sandboxes/*/*/{task}*/*/environment-*/.complete")]

    def with_uv(self, **env):
        """Variables that give a worker uv, and hide this machine's pip.conf."""
        if not (self.laptop.public / "uv").exists():
            shutil.copy(uv.find_uv_bin(), self.laptop.public)
        return {"PATH": f"{self.laptop.public}:/usr/bin:/bin",
                "PIP_CONFIG_FILE": os.devnull, **env}

    def private_index(self):
        """The URL of an index that has tariff 1.0."""
        index = self.laptop.public / "private"
        wheel = self.laptop.wheels / "tariff-1.0-py3-none-any.whl"
        write_tree(index, {"tariff/index.html":
                           f'<a href="{wheel.as_uri()}">{wheel.name}</a>'})
        return index.as_uri()

    def test_each_machine_tenant_and_content_has_one_environment(self):
        gate = self.laptop.public / "gate"

        def held():
            calls.wait_for(gate)
            return calls.describe_tariff()
        # An agent has room for three.
        first = self.pool(4, mem=2500)
        asked = [first.submit(held) for _ in range(4)]
        eventually(lambda: "4 ready" in first.explain())
        gate.touch()
        found = {one.result(120) for one in asked}
        first.shutdown()
        self.assertEqual([one[:2] for one in found], [(0.19, "pip")] * 2)
        for agent in self.cluster.agents:
            self.assertEqual(len(self.built(first, agent)), 1)

        self.assertIn(self.pool().tariff(), found)
        self.assertEqual(
            self.pool(line="tariff==1.0").tariff()[0], 0.16)
        # Outside of tenants, as after `agorad init`, the user is the same.
        root = agora.Client(token=self.cluster.token)
        other = self.pool(client=root).tariff()
        self.assertEqual(other[0], 0.19)
        self.assertNotIn(other, found)

    def test_uv_installs_if_the_agent_has_it(self):
        env = self.with_uv()
        pool = self.pool(env=env)
        self.assertEqual(pool.tariff()[:2], (0.19, "uv"))
        self.assertEqual(pool.submit(lambda: os.popen("tariff").read())
                         .result(120), "0.19\n")
        with self.assertRaisesRegex(agora.WorkerError, "(?s)agent.*tariff==3"):
            self.pool(line="tariff==3", env=env).submit(abs, 1).result(120)

    def test_the_installer_is_the_one_that_knows_the_private_index(self):
        index = self.private_index()
        settings = self.laptop.public / "settings/pip/pip.conf"
        write_tree(settings.parent, {
            settings.name: f"[global]\nindex-url = {index}"})
        for installer, env in (
                ("pip", {"PIP_INDEX_URL": index}),
                ("pip", {"PIP_CONFIG_FILE": str(settings)}),
                ("pip", {"PIP_CONFIG_FILE": str(settings.with_name("missing")),
                         "XDG_CONFIG_HOME": str(settings.parents[1])}),
                ("uv", {"UV_DEFAULT_INDEX": index})):
            with self.subTest(env):
                pool = self.pool(requirements=["tariff"],
                                 env=self.with_uv(**env))
                self.assertEqual(pool.tariff()[:2], (0.16, installer))
                pool.shutdown()

    def test_an_index_for_uv_is_refused_without_uv(self):
        pool = self.pool(env={"PATH": "/nowhere",
                              "UV_INDEX_URL": self.private_index()})
        with self.assertRaisesRegex(agora.WorkerError, "UV_INDEX_URL.*no uv"):
            pool.tariff()

    def test_the_agents_own_pip_installs_and_a_password_stays_private(self):
        pool = self.pool(python=None, line="tariff==2.0 # hunter2")
        self.assertEqual(pool.tariff()[:2], (0.19, "pip"))
        self.assertNotIn("hunter2", str(self.client.job(pool.job)))
        for file in self.built(pool)[0].parents[1].rglob("*"):
            self.assertFalse(file.is_file() and b"hunter2" in file.read_bytes())

    def test_the_working_directory_has_inputs_but_no_environment(self):
        def look_and_empty():
            found = sorted(map(str, pathlib.Path().rglob("rate")))
            given = os.path.samefile(
                "given", os.path.expandvars("$MESOS_SANDBOX/volume"))
            names = os.listdir()
            os.system("rm -rf environment-*")
            return found, given, ".sandboxes" in names
        pool = self.pool(at_most_once=True, container={"volumes": [{
            "containerPath": "given", "hostPath": "volume", "mode": "RW"}]})
        self.assertEqual(pool.submit(look_and_empty).result(120),
                         ([], True, False))
        self.assertEqual(pool.tariff()[0], 0.19)

    def test_a_walk_finds_the_files_of_a_fetched_folder(self):
        shutil.make_archive(self.laptop.public / "inputs", "gztar",
                            self.laptop.wheels.parent, self.laptop.wheels.name)
        server = self.enterContext(http.server.HTTPServer(
            ("127.0.0.1", 0), functools.partial(
                http.server.SimpleHTTPRequestHandler,
                directory=self.laptop.public)))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        pool = self.pool(fetch=[
            {"uri": f"http://127.0.0.1:{server.server_port}/inputs.tar.gz"}])
        found = pool.submit(lambda: len([*pathlib.Path().rglob("*.whl")]))
        self.assertEqual(found.result(120),
                         len([*self.laptop.wheels.glob("*.whl")]))

    def test_the_url_of_a_requirement_stays_out_of_the_sandbox(self):
        wheels = self.laptop.public / "hunter2"
        shutil.copytree(self.laptop.wheels, wheels)
        # An installer that is interrupted leaves these two behind.
        (wheels / "uv").write_text(
            '#!/bin/sh\necho "$TMPDIR" "$(readlink /proc/$$/fd/2)" '
            '> "$MESOS_SANDBOX/places"\n'
            f'exec {shutil.copy(uv.find_uv_bin(), wheels / "real")} "$@"\n')
        (wheels / "uv").chmod(0o755)
        pool = self.pool(
            line=f"tariff @ file://{wheels}/tariff-2.0-py3-none-any.whl",
            env=self.with_uv(PATH=f"{wheels}:/usr/bin:/bin"))
        self.assertEqual(pool.tariff()[:2], (0.19, "uv"))
        sandbox = self.built(pool)[0].parents[1]
        with self.subTest("temporary files"):
            self.assertRegex((sandbox / "places").read_text(),
                             r"^/dev/shm/\S+ /dev/shm/")
        self.assertEqual([file for file in sandbox.rglob("*") if file.is_file()
                          and b"hunter2" in file.read_bytes()], [])

    def test_variables_in_requirements_select_the_environment(self):
        self.addCleanup(make_wheel(self.laptop.wheels, "tariff", "3.0", {
            "tariff/__init__.py": "def rate(): return 0.25"}).unlink)
        # With three values, two of them meet on one of the two agents.
        for version, rate in ("1.0", 0.16), ("2.0", 0.19), ("3.0", 0.25):
            pool = self.pool(line="tariff==${TARIFF}", env={"TARIFF": version})
            self.assertEqual(pool.tariff()[0], rate)

    def test_a_failed_install_warns_once_if_nobody_reads_a_result(self):
        with self.assertLogs("agora") as logged, \
                self.pool(2, line="humanizze") as pool:
            for _ in range(2):
                futures.wait([pool.submit(abs, one) for one in range(3)])
        warning, = (one for one in logged.output if "no worker can" in one)
        self.assertIn("humanizze", warning)

    def test_a_call_runs_again_if_the_agent_removes_its_environment(self):
        pool = self.pool()
        before = pool.tariff()
        shutil.rmtree(self.built(pool)[0].parent)
        listed = pool.submit(lambda: sorted(
            pathlib.Path(__import__("tariff").__file__).parent.glob("rate")))
        self.assertEqual(len(listed.result(120)), 1)
        self.assertNotEqual(pool.tariff(), before)
