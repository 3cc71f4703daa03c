# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Machines get new addresses. Each test leaves its cluster to the next."""
import concurrent.futures
import http.client
import logging
import re
import unittest

import peers
from fixture import Site, input_rules
from host import until
from production import printed_tokens

VOLUME = {"type": "MESOS", "volumes": [
    {"containerPath": "data", "mode": "RW", "persistent": {"size": 16}}]}
# Lines of an operator. The second names the old address, and is no listener.
OWN_LINES = "# Mine.\notlp-logs = http://10.0.0.2:4318/v1/logs\n"


def attempt(host, command):
    """Returns whether the command has succeeded, and all that it printed."""
    output = host.shell(f"{command} 2>&1 && echo status 0 || echo status $?")
    logging.info("%s: %s\n%s", host.address, command, output)
    return output.endswith("status 0\n"), output


def move(host, reboot=True):
    """Its last byte grows by 20, so that no address is used twice."""
    old = host.address
    host.address = f"10.0.0.{int(old.rpartition('.')[2]) + 20}"
    change = f"""sysctl -qw net.ipv4.conf.eth0.promote_secondaries=1
        ip address add {host.address}/24 dev eth0
        ip address delete {old}/24 dev eth0"""
    host.boot_script += "\n" + change
    if reboot:
        host.power_off()
        host.power_on()
    else:
        host.shell(change)
    return old


class AddressTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Site()
        cls.one, = cls.site.masters
        cls.site.tokens = printed_tokens(cls.one.shell(cls.site.setup_command(
            cls.one, "init", "--agent-setting=attributes=disk:one",
            "--discovery-setting=dns-ttl=0s",
            f"--discovery-setting=dns-listen={cls.one.address}:5353")))
        cls.site.copy_credentials()
        cls.two = cls.site.add_host()
        cls.two.shell(cls.site.setup_command(
            cls.two, "join", cls.site.tokens["worker"],
            "--agent-setting=attributes=disk:two"))
        cls.site.insist("app", "list")
        peers.apply(cls.site, *(
            peers.app(f"/{name}", container=VOLUME, domains=[f"{name}.example"],
                      constraints=[["disk", "IS", name]])
            for name in ("one", "two")), peers.app(
                "/plain", cmd="exec python3 -m http.server $PORT0",
                network=None, port=None, portDefinitions=[{"name": "web"}],
                domains=["plain.example"], http={"httpsOnly": False},
                constraints=[["disk", "IS", "one"]]),
            wait=False)
        for name in ("one", "two"):
            peers.find(f"/{name}")[0].shell(f"echo row of {name} >data/rows")
        cls.ids = cls.agent_ids()

    def setUp(self):
        logging.info("%s", self.id())

    @classmethod
    def agent_ids(cls):
        agents = cls.site.agents()
        return [agents[host.address]["info"]["id"]["value"]
                for host in (cls.one, cls.two)]

    def succeed(self, host, command):
        is_done, output = attempt(host, command)
        self.assertTrue(is_done, output)
        return output

    def refused(self, host, command):
        is_done, output = attempt(host, command)
        self.assertFalse(is_done, output)
        return output

    def join(self, host, kind="worker"):
        return self.site.setup_command(
            host, "join", *["--server"] * (kind == "server"),
            self.site.tokens[kind])

    def init(self):
        return f"agorad init --no-install --address {self.one.address}"

    def renew_tokens(self):
        for kind in ("worker", "server"):
            self.site.tokens[kind] = self.one.shell(
                f"agora token create --join {kind} 2>/dev/null").strip()

    def members(self):
        return {one["uid"]: one["address"]
                for one in self.site.read("masters")["masters"]}

    def token_hosts(self):
        return set(re.findall(r"\b(?:root|services|discovery)@([\d.]+)",
                              self.site.insist("token", "list")))

    def task_on(self, host, name):
        return peers.wait(f"{name} runs on {host.address}", lambda: next(
            (one for one in peers.running(name) if one.host == host.address),
            None))

    def balancer_serves(self, host):
        link = http.client.HTTPConnection(host.address, timeout=5)
        try:
            link.request("GET", "/", headers={"Host": "plain.example"})
            return link.getresponse().status == 200
        except OSError:
            return False

    def assert_whole(self):
        self.assertEqual(self.agent_ids(), self.ids)
        one = self.task_on(self.one, "/one")
        two = self.task_on(self.two, "/two")
        self.assertEqual(one.shell("cat data/rows"), "row of one\n")
        self.assertEqual(two.shell("cat data/rows"), "row of two\n")
        one.await_answer("two", two)
        two.await_answer("one.services.mesos", one)
        # This needs root's login, and the agent's certificate for its address.
        for name in ("one", "two"):
            self.assertIn("row of", self.succeed(
                self.one, f"agora exec /{name} -- cat data/rows"))
        for host in self.site.masters:
            until("the balancer serves", lambda: self.balancer_serves(host))
        self.assertEqual(sorted(self.members().values()),
                         sorted(self.site.master_list.split(",")))
        self.assertEqual(self.token_hosts(),
                         {host.address for host in self.site.masters})
        for host in self.site.hosts:
            self.assertEqual(host.crashes(), [])

    def test_1_a_worker_keeps_its_volume(self):
        file = self.two.settings / "agent.conf"
        file.write_text(OWN_LINES + file.read_text())
        move(self.two)
        advice = self.refused(self.two, "agorad leave")
        self.assertIn("repeat its `agorad init` or `join`", advice)
        self.assertNotIn("agora gone", advice)
        before = file.read_text()
        self.assertIn("Would adopt", self.succeed(
            self.two, self.join(self.two) + " --dry-run"))
        self.assertEqual(file.read_text(), before)
        self.succeed(self.two, self.join(self.two))
        self.assertTrue(file.read_text().startswith(OWN_LINES))
        self.assert_whole()

    def test_2_a_single_server_finishes_an_interrupted_adoption(self):
        members = self.members()
        move(self.one)
        # It is killed amid the restarts, and the address changes again.
        self.one.shell(f"""{self.init()} >/srv/init.log 2>&1 &
            until grep -qs 'Starting agent' /srv/init.log; do
              kill -0 $!; sleep 0.05
            done
            kill -KILL $!""")
        until("the log has the address", lambda: f"{self.one.address}:7050"
              in self.members().values())
        move(self.one)
        self.succeed(self.one, self.init())
        self.assertEqual(self.members().keys(), members.keys())
        self.assertNotIn("cluster-2", self.one.shell("agora context list"))
        self.renew_tokens()
        self.succeed(self.two, self.join(self.two))
        self.assert_whole()
        self.assertIn(f"service-host = {self.one.address}\n",
                      (self.one.settings / "discovery.conf").read_text())
        self.assertNotIn("Adopting", self.succeed(self.one, self.init()))

    def test_3_a_join_names_the_port_that_is_closed(self):
        host = self.site.add_host()
        with input_rules(host, "tcp dport 7051 drop"):
            self.assertIn("open TCP port 7051",
                          self.refused(host, self.join(host)))
        self.succeed(host, self.join(host))
        self.succeed(host, "agorad leave")
        self.site.hosts.remove(host)

    def test_4_one_of_three_servers_moves_while_it_runs(self):
        for _ in range(2):
            self.site.masters.append(host := self.site.add_host())
            self.succeed(host, self.join(host, "server"))
        members = self.members()
        move(self.one, reboot=False)
        self.succeed(self.one, self.init())
        self.assert_whole()
        move(host)
        self.succeed(host, self.join(host, "server"))
        self.assertEqual(self.members().keys(), members.keys())
        self.assert_whole()

    def test_5_all_servers_move_and_are_told_of_each_other(self):
        servers = self.site.masters
        for host in servers:
            move(host)
        self.assertIn("`peers = 1=", self.refused(self.one, self.init()))
        line = "peers = " + ",".join(
            f"{number}={host.address}:7050"
            for number, host in enumerate(servers, 1))
        for host in servers:
            host.shell(f"echo {line} >>/etc/agora/master.conf")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.succeed, servers, [self.init(), *(
                self.join(host, "server") for host in servers[1:])]))
        self.renew_tokens()
        self.succeed(self.two, self.join(self.two))
        self.assert_whole()

    def test_6_a_machine_without_its_address_leaves_offline(self):
        self.task_on(self.two, "/two")
        move(self.two, reboot=False)
        output = self.succeed(self.two, "agorad leave --offline")
        self.assertNotIn("Warning", output)
        self.assertEqual(peers.running("/two"), [])
        volume, = re.findall(r"abandons volume (\S+)", output)
        rows, = self.two.data.glob(f"agent/left-*/volumes/**/{volume}/rows")
        self.assertEqual(rows.read_text(), "row of two\n")
        gone = self.succeed(self.one, f"agora gone --force --yes {self.ids[1]}")
        self.assertRegex(gone, r"(?s)/two.*This abandons")

    def test_7_a_machine_whose_agent_cannot_start_leaves_offline(self):
        self.task_on(self.one, "/one")
        self.one.shell("echo resources = cpus:x >>/etc/agora/agent.conf")
        self.succeed(self.one, "agorad leave --offline")
        until("its task has ended", lambda: not peers.running("/one"))
