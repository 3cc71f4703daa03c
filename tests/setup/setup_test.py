# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agorad init`, `join` and `leave`, with --foreground and --prefix.

Each machine is a network namespace. tests/machines and tests/packages have the
same commands with units, users, containers and load.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import eventually
from network import Network, run

PROGRAMS = pathlib.Path(os.environ["AGORA_BIN_DIR"]).resolve()
TRIAL = ("--foreground", "--no-install", "--agent-setting=isolation=none")


class Machine:
    def __init__(self, cleanup, network, number):
        self.address = f"10.0.0.{number}"
        self.namespace = network.connect(cleanup, number)
        self.root = pathlib.Path(
            cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.root.chmod(0o755)
        self.programs = PROGRAMS
        self._cleanup = cleanup

    def spawn(self, *words):
        process = self._cleanup.enter_context(subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.namespace}", *words],
            env={"HOME": self.root, "PATH": f"{self.programs}:/usr/bin",
                 "https_proxy": "http://127.0.0.1:1",
                 "TSAN_OPTIONS": os.environ.get("TSAN_OPTIONS", ""),
                 "ASAN_OPTIONS": "verify_asan_link_order=0"}, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, umask=0o077))
        self._cleanup.callback(process.terminate)
        return process

    def run(self, *words, text=""):
        process = self.spawn(*words)
        output = process.communicate(text, timeout=200)[0]
        return process.returncode, output

    def agora(self, *words, text=""):
        code, output = self.run("agora", *words, text=text)
        assert code == 0, output
        return output

    def read(self, *words):
        return json.loads(self.agora("--output=json", *words))

    def agorad(self, *words):
        return ["agorad", *words, f"--prefix={self.root}",
                *(() if words[0] == "leave" else TRIAL)]

    def start(self, *words, until="Ready:"):
        """Returns the tokens that the command prints."""
        self.process = self.spawn(*self.agorad(*words))
        output = ""
        while until not in output:
            line = self.process.stdout.readline()
            assert line, output
            output += line
        self.output = output
        return re.findall(r"(?<= )agoras_\w+", output)

    def stop(self, how=subprocess.Popen.terminate):
        how(self.process)
        self.process.wait()
        eventually(lambda: not subprocess.check_output(
            ["ip", "netns", "pids", self.namespace]))

    def files(self, pattern="**/*"):
        return {path: path.is_file() and path.read_bytes()
                for path in self.root.glob(pattern)}


def make_machines(cleanup, count):
    network = Network(cleanup)
    return [Machine(cleanup, network, n) for n in range(1, count + 1)]


class Refusals(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cleanup = cls.enterClassContext(contextlib.ExitStack())
        cls.network = Network(cleanup)
        cls.first = Machine(cleanup, cls.network, 1)
        cls.server, cls.worker, cls.invitation = cls.first.start(
            "init", "--name=Agora.Example")

    def setUp(self):
        self.new = Machine(self.enterContext(contextlib.ExitStack()),
                           self.network, 2)

    def refused(self, reason, *words, before=()):
        """With one line that has no token, and without a change."""
        files = self.new.files()
        code, output = self.new.run(*before, *self.new.agorad(*words))
        self.assertNotEqual(code, 0)
        self.assertRegex(output, rf"\Aagorad {words[0]}: .*{reason}.*\n\Z")
        self.assertNotRegex(output, r"agoras_\w")
        self.assertEqual(self.new.files(), files)

    def create(self, *flags):
        return self.first.read("token", "create", *flags)["token"]

    def test_a_token_is_only_for_its_purpose(self):
        self.refused("cannot join a server", "join", "--server", self.worker)
        self.refused("add --server", "join", self.server)
        self.refused("for `agora login`", "join", self.invitation)
        self.assertIn("for `agorad join`",
                      self.new.run("agora", "login", self.worker)[1])
        # The level is signed: 9 is a worker's, and 10 a server's.
        self.refused("mistyped", "join", "--server",
                     self.worker.replace("_0809", "_080a"))

    def test_a_mistyped_expired_or_revoked_token(self):
        self.refused("copy the whole word", "join", self.worker[:80])
        self.refused("mistyped", "join", self.worker[:-1])
        self.refused("has expired; run `agora token create --join worker`",
                     "join", self.create("--join=worker", "--ttl=1ms"))
        token = self.create("--join=server")
        self.first.agora("token", "revoke", token)
        self.refused("was revoked", "join", "--server", token)

    def test_a_token_of_another_cluster(self):
        other, = make_machines(self.enterContext(contextlib.ExitStack()), 1)
        foreign = other.start("init")[1]
        self.refused("of another cluster", "join", foreign)
        self.new.start("join", self.worker)
        self.new.stop()
        self.refused("belongs to another cluster", "join", foreign)
        self.refused("has joined a cluster as a worker", "init")

    def test_a_wrong_clock(self):
        file = self.new.root / "clock"
        library = PROGRAMS.parent / "tests/libclock_step.so"
        for seconds, word in ((600, "ahead"), (-600, "behind"),
                              (200_000, "ahead")):
            file.write_bytes(struct.pack("q", seconds * 10**9))
            self.refused(f"clock.*{word}.*timedatectl", "join", "--server",
                         self.server, before=["env", f"CLOCK_STEP_FILE={file}",
                                              f"LD_PRELOAD={library}"])

    def test_an_unreachable_server(self):
        self.refused("10.0.0.1:1.*firewall", "join", self.worker,
                     "--master=10.0.0.1:1")

    def test_a_taken_port(self):
        self.new.spawn("python3", "-uc", "import socket\n"
                       "s = socket.create_server(('', 443)); print(); input()"
                       ).stdout.readline()
        self.refused("443.*--discovery-setting https-listen", "init")

    def test_old_programs(self):
        old = self.new.root / "old"
        old.write_text("""#!/bin/sh
            case $1 in
              -v) echo 'HAProxy version 2.4.22-0ubuntu0.22.04.3 2023/12/04' ;;
              --version) echo 'nftables v0.9.8 (E.D.S.)' ;;
              *) exit 1 ;;
            esac""")
        old.chmod(0o755)
        for program, reason in (("haproxy", "2.4.22.*install 2.6 or later"),
                                ("nft", "0.9.8.*--no-network")):
            files = self.new.files()
            code, output = self.new.run(
                "unshare", "--mount", "sh", "-ec",
                f'mount --bind {old} /usr/sbin/{program}; exec "$@"', "-",
                *self.new.agorad("init", "--dry-run"))
            self.assertNotEqual(code, 0)
            self.assertRegex(output, f"agorad init: {program} is .*{reason}")
            self.assertEqual(self.new.files(), files)

    def test_wrong_settings(self):
        self.refused("resorces", "init", "--agent-setting=resorces=cpus:1")
        self.refused("offer-timeout", "init",
                     "--master-setting=offer-timeout=soon")
        self.refused("cannot hold", "init", "--agent-setting=domain=a\nb=c")
        self.refused("only an agent", "join", self.worker,
                     "--master-setting=log-level=debug")
        self.refused("give --address 10.0.0.2; .*NAT.*--name", "init",
                     "--address=10.0.0.9")
        self.refused("--name: .*without a scheme", "init",
                     "--name=https://agora.example")
        self.refused("--name needs HAProxy", "init", "--name=agora.example",
                     "--discovery-setting=haproxy=false")
        self.refused("acme-email", "init", "--acme-email=ops",
                     "--acme-directory=https://127.0.0.1:1/dir")

    def test_wrong_network_flags(self):
        self.refused("overlaps the route 10.0.0.0/.* on eth0", "init",
                     "--network-range=10.0.0.0/16")
        self.refused("--network-range: .*such as", "init",
                     "--network-range=10.9.0.1")
        self.refused("excludes", "init", "--no-network", "--encrypt")

    def test_of_several_addresses_one_must_be_named(self):
        run("ip", "-n", self.new.namespace, "address", "add", "10.1.0.2/24",
            "dev", "eth0")
        self.refused("10.0.0.2, 10.1.0.2.*--address", "init")
        code, output = self.new.run(*self.new.agorad("join", "-", "--dry-run"),
                                    text=f"{self.worker}\r\n")
        self.assertIn("listen = 10.0.0.2:7051", output)
        self.assertEqual((code, self.new.files()), (0, {}))

    def test_a_cluster_that_was_set_up_by_hand_is_left_alone(self):
        (self.new.root / "etc/agora").mkdir(parents=True)
        (self.new.root / "etc/agora/agent.conf").write_text("master = a:1\n")
        self.refused("settings of an existing cluster", "init")
        (self.new.root / "var/lib/agora/master/data").mkdir(parents=True)
        self.refused("data of an existing cluster", "init")
        self.refused("has not set this machine up", "leave")

    def test_an_invitation_works_once_and_gives_only_its_level(self):
        invitation = self.create("--invite", "--level=viewer", "--name=ann")
        self.assertIn("lacks the permission", self.first.run(
            "env", f"AGORA_TOKEN={invitation}", "agora", "status")[1])
        with ThreadPoolExecutor(4) as pool:
            codes = pool.map(lambda _: self.new.run(
                "agora", "login", invitation)[0], range(4))
        self.assertEqual(list(codes).count(0), 1)
        refusal = self.new.run("agora", "login", invitation)[1]
        self.assertIn("has been used", refusal)
        self.assertNotIn("admin", refusal)
        who = self.new.read("whoami")
        self.assertEqual((who["name"], who["level"]), ("ann", "VIEWER"))
        self.assertIn("expires_ns", who)

    def test_the_printed_link_leads_to_the_ui_and_has_its_own_invitation(self):
        page, invitation = re.search(r"(?m)^  (\S+)#invitation=(\S+)$",
                                     self.first.output).groups()
        self.assertEqual(page, "https://agora.example/ui/")

        def fetch(url, way):
            return self.new.run(
                "curl", "-sSf", "--noproxy", "*", "--connect-to", way,
                "--cacert", self.first.root / "etc/agora/ca.pem", url)

        eventually(lambda: fetch(page, "::10.0.0.1:")[0] == 0)
        # As through `ssh -L`.
        for host in "localhost", "127.0.0.1":
            self.assertEqual(fetch(f"https://{host}:5050/ui/", "::10.0.0.1:"),
                             fetch(page, "::10.0.0.1:"))
        self.assertNotEqual(invitation, self.invitation)
        self.new.agora("login", "--master=10.0.0.1:7050", invitation)
        self.assertEqual(self.new.read("whoami")["level"], "ADMIN")

    def test_the_last_server_stays(self):
        self.assertIn("last server",
                      self.first.run(*self.first.agorad("leave"))[1])
        self.assertIn("another `agorad init`",
                      self.first.run(*self.first.agorad("init"))[1])


class Life(unittest.TestCase):
    def setUp(self):
        self.all = make_machines(self.enterContext(contextlib.ExitStack()), 4)

    def leave(self, machine, *flags):
        code, output = machine.run(*machine.agorad("leave", *flags))
        self.assertEqual(code, 0, output)
        self.assertNotIn("Warning", output)
        self.assertEqual(machine.process.wait(60), 0)

    def test_a_cluster_grows_restarts_and_shrinks(self):
        first, second, third, fourth = self.all
        server, worker, invitation = first.start("init")
        commands = {second: ["join", "--server", server],
                    third: ["join", "--server", server],
                    fourth: ["join", worker]}
        first.agora("app", "deploy", "-", "--wait",
                    text="{id: /a, cmd: sleep 999, cpus: 0.1}")
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda one: one.start(*commands[one]), commands))
        fourth.agora("login", invitation)
        self.assertEqual(len(fourth.read("masters")["masters"]), 3)
        for machine in self.all:
            self.assertNotIn("agoras_", pathlib.Path(
                f"/proc/{machine.process.pid}/cmdline").read_text())
            for pattern in ("var/log/agora/*/*", "etc/agora/*.conf"):
                self.assertNotRegex(b"".join(machine.files(pattern).values()),
                                    rb"agoras?_[0-9a-f]{16}|bootstrap =")

        self.leave(first)
        self.assertEqual(len(second.read("agents")["agents"]), 3)
        self.assertEqual(len(second.read("tasks", "--state=running")["tasks"]),
                         1)
        self.assertNotRegex(second.agora("token", "list", "--all"),
                            r"@10.0.0.1|10.0.0.1:7050")
        # The tokens name only the server that has left.
        for machine in commands:
            machine.stop()
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda one: one.start(*commands[one]), commands))
        first.start("join", "--server", server, "--master=10.0.0.2:7050")
        self.assertEqual(len(first.read("masters")["masters"]), 3)
        self.leave(fourth)
        third.stop()
        self.assertIn("no quorum", second.run(*second.agorad("leave"))[1])
        number, = (one["number"] for one in second.read("masters")["masters"]
                   if third.address in one["address"])
        second.agora("masters", "remove", str(number))
        third.start(*commands[third], until="has removed this master")
        self.leave(third)

    def test_an_interrupted_run_is_finished_and_keeps_the_operators_lines(self):
        first, second = self.all[:2]
        file = first.root / "etc/agora/agent.conf"
        file.parent.mkdir(parents=True)
        file.write_text("# Ours\nAttributes = rack:a")
        steps = ["Starting master", "Starting agent", "Starting discovery"]
        for step in ["Creating", *steps]:
            first.start("init", until=step)
            first.stop(subprocess.Popen.kill)
        server = first.start("init")[0]
        for step in steps:
            second.start("join", "--server", server, until=step)
            second.stop(subprocess.Popen.kill)
        second.start("join", "--server", server)
        self.assertEqual(second.agora("token", "list").count("services@"), 2)
        self.assertEqual(len(second.read("agents")["agents"]), 2)
        self.assertIn("# Ours\nAttributes = rack:a\n", file.read_text())

    def test_an_upgrade_in_the_foreground_keeps_tasks_and_the_proxy(self):
        first = self.all[0]
        first.programs = first.root

        def install():
            for name in "agora", "agorad", "agora-shim", "agora-fetch":
                os.replace(shutil.copy(PROGRAMS / name, first.root / "new"),
                           first.programs / name)

        def pids(*pattern):
            return first.run("pgrep", *pattern)[1].split()

        def nodes():
            return pids("-P", str(first.process.pid), "-x", "agorad")

        def deploy(name):
            first.agora("app", "deploy", "-", "--wait",
                        text=f"{{id: /{name}, cmd: sleep 999, cpus: 0.1}}")
        install()
        first.start("init")
        deploy("before")
        kept = pids("-x", "sleep") + pids("-ox", "haproxy")
        install()
        for pid in nodes():
            is_discovery = pid in pids("-f", "agorad discovery")
            os.kill(int(pid),
                    signal.SIGKILL if is_discovery else signal.SIGTERM)
            self.assertTrue(any(" started, " in line
                                for line in first.process.stdout))
        deploy("after")
        self.assertEqual([os.readlink(f"/proc/{pid}/exe") for pid in nodes()],
                         4 * [str(first.programs / "agorad")])
        self.assertEqual(len(set(kept) & set(pids("-x", "sleep|haproxy"))), 2)
        first.stop()

    def test_a_second_server_that_fails_late_keeps_the_quorum(self):
        first, second = self.all[:2]
        second.start("join", "--server", first.start("init")[0],
                     "--discovery-setting=name=not a name",
                     until="going on without discovery")
        first.agora("token", "create", "--level=viewer")

    def test_a_volume_keeps_its_machine_and_is_never_deleted(self):
        first, second = self.all[:2]
        worker = first.start("init")[1]
        second.start("join", worker)
        first.agora("app", "deploy", "-", "--wait", text="""{id: /db, cpus: 0.1,
            cmd: 'echo kept >data/row; sleep 999', volumes: {data: 1MiB},
            constraints: [[hostname, IS, 10.0.0.2]]}""")
        first.agora("app", "deploy", "-", "--wait", text="""{id: /tied,
            cmd: sleep 999, cpus: 0.1,
            constraints: [[hostname, IS, 10.0.0.2]]}""")
        code, output = second.run(*second.agorad("leave"))
        self.assertRegex(output, "volumes.*--force")
        self.assertRegex(output, "of app /db .* 1 MiB, last backup never")
        self.assertIn("abandons volume db.instance", second.run(
            *second.agorad("leave", "--offline", "--dry-run"))[1])
        self.assertEqual(code, 1)
        # An interrupted drain is cancelled, and the machine stays.
        leaving = second.spawn(*second.agorad("leave", "--force"))
        self.assertTrue(any("Tasks left" in line for line in leaving.stdout))
        leaving.kill()
        first.agora("reactivate", "S1")
        second.stop()
        self.assertIn("not connected", second.run(*second.agorad("leave"))[1])
        second.start("join", worker)
        # As a CSI driver leaves it. A mount point cannot be moved aside.
        mounts = next(second.root.glob("**/sandboxes")).with_name("csi")
        mounts.mkdir()
        run("mount", "--bind", mounts, mounts)
        self.leave(second, "--force", "--deadline=0s")
        self.assertIn(b"kept\n", second.files("**/left-*/**/row").values())
        # A token that cannot be removed must not be left behind silently.
        token = first.root / "etc/agora/services.token"
        run("mount", "--bind", token, token)
        code, output = first.run(*first.agorad("leave", "--offline"))
        run("umount", token)
        self.assertIn(f"cannot remove {token}", output)
        self.assertEqual(code, 1)
        self.leave(first, "--offline")
        self.assertFalse(token.exists())
        first.start("init")
        self.assertEqual(first.read("app", "list")["apps"], [])


class ClusterNetwork(unittest.TestCase):
    def setUp(self):
        self.one, = make_machines(self.enterContext(contextlib.ExitStack()), 1)

    def shell(self, script):
        code, output = self.one.run("sh", "-ec", f"PATH=$PATH:/sbin; {script}")
        self.assertEqual(code, 0, output)
        return output

    def test_only_foreign_routes_overlap(self):
        self.shell("""ip link add agora-vx up type veth peer name veth0123abcd
            ip link set veth0123abcd up
            ip address add 10.216.0.1/32 dev veth0123abcd
            ip route add 10.216.0.2 dev veth0123abcd
            ip route add 10.216.1.0/24 dev agora-vx
            ip route add 10.0.0.0/8 via 10.0.0.9
            ip route add 0.0.0.0/1 dev eth0""")
        check = "agorad check --require network:cluster --work-dir ~/agent"
        self.shell(check)
        self.shell(" ".join(self.one.agorad("init", "--dry-run")))
        self.assertIn("overlaps the route 10.216.3.0/24 on eth0", self.shell(
            f"ip route add 10.216.3.0/24 via 10.0.0.9; ! {check}"))
        self.shell(f"{check} --network-range 10.99.0.0/16")
        self.assertIn("apt install containernetworking-plugins",
                      self.shell(f"! {check} --cni-plugins /nonexistent"))

    def test_init_avoids_routes_keeps_changes_and_leave_cleans_up(self):
        self.shell("ip route add 10.216.3.0/24 dev eth0")
        self.one.start("init", "--encrypt")
        self.assertRegex(self.one.agora("network"),
                         r"10.152.0.0/13.*\n.*WireGuard")
        self.one.agora("network", "disable")
        self.one.stop()
        self.one.start("init", "--encrypt")
        self.assertIn("is off", self.one.agora("network"))
        listing = "ip -brief link; nft list tables; iptables -S"
        before = self.shell("nft add table ip agora_operator; "
                            f"iptables -A FORWARD -j ACCEPT; {listing}")
        # The agent has a table of its own, which guards DNS.
        before = re.sub(r"table inet agora_.*\n", "", before)
        self.shell("""ip link add agora-vx type bridge
            ip link add agora-wg0a0b0c type bridge
            nft add table ip agora_0a980000
            iptables -A FORWARD -m comment --comment agora-network -j ACCEPT""")
        self.shell(" ".join(self.one.agorad("leave", "--offline")))
        self.assertEqual(self.shell(listing), before)

    def test_local_enables_it_once_and_mistakes_are_explained(self):
        local = ["agorad", "local", "--agents=0", f"--work-dir={self.one.root}"]
        self.one.process = self.one.spawn(*local)
        eventually((self.one.root / "network-enabled").exists)
        self.assertIn("10.216.0.0/13", self.one.agora("network"))
        explain = "! agora explain connection /web db"
        self.assertIn("is not HOST:PORT", self.shell(explain))
        self.assertIn("No task of /web", self.shell(f"{explain}:80"))
        self.one.agora("network", "disable")
        self.one.stop()
        self.one.spawn(*local)
        eventually(lambda: self.one.run("agora", "app", "list")[0] == 0)
        self.assertIn("agora network enable", self.shell(f"{explain}:80"))


if __name__ == "__main__":
    if os.getpid() != 2:
        # The end of these namespaces removes all machines and their processes.
        private = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
        if os.geteuid() or subprocess.run([*private, "true"]).returncode:
            sys.exit(77)
        os.execvp("unshare", [*private, "bash", "-c", '"$@"; exit', "init",
                              sys.executable, "-B", *sys.argv])
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    unittest.main()
