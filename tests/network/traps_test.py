# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Faults that users have reported of flannel, Kubernetes and Swarm."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import fixture
from cases import restore_masters
from fixture import changed, killed
from peers import app, find, wait

PORTS = itertools.count(20000)


class TrapsTest(fixture.TwoMachinesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.db, cls.web = cls.deploy(app("/db", cls.one), app("/web", cls.two))

    def setUp(self):
        super().setUp()
        self.web.await_answer("db", self.db)

    def test_routes_come_back_after_a_network_restart(self):
        """flannel-io/flannel#1070"""
        for fault in ("ip route flush dev agora-vx",
                      "ip link set agora-vx down; ip link set agora-vx up",
                      "echo 0 >/proc/sys/net/ipv4/ip_forward"):
            self.two.shell(fault)
            self.web.await_answer("db", self.db)

    def test_mac_address_is_not_left_to_systemd(self):
        """flannel-io/flannel#1155: it replaces one that the kernel chose."""
        set_by_user = "3"
        self.assertEqual(self.two.shell(
            "unshare -m sh -c 'mount -t sysfs sysfs /mnt; "
            "cat /mnt/class/net/agora-vx/addr_assign_type'").strip(),
            set_by_user)

    def test_udp_flows_stay_through_a_restart(self):
        """kubernetes/kubernetes#122740"""
        self.deploy(app("/quic", self.one, instances=2))
        flows = [dict(host="quic", kind="udp", source=("", next(PORTS)))
                 for _ in range(20)]
        before = self.web.ask_all(flows)
        with killed(self.two, "agent"):
            pass
        self.site.insist("explain", "connection", "/web", "quic:8080")
        self.assertEqual(self.web.ask_all(flows), before)

    def test_udp_flow_leaves_an_instance_that_ended_unseen(self):
        """kubernetes/kubernetes#125467"""
        old, = self.deploy(app("/stats", self.one))
        flow = dict(kind="udp", source=("", next(PORTS)))
        self.web.await_answer("stats", old, **flow)
        with killed(self.two, "agent"):
            self.site.insist("app", "restart", "/stats", "--wait")
        self.web.await_answer("stats", *find("/stats"), **flow)

    def test_unanswered_connection_does_not_tie_its_port_to_an_instance(self):
        dead, = self.deploy(app("/cache", self.one))
        self.web.await_answer("cache", dead)
        flow = dict(source=("", next(PORTS)))
        with changed(self.one, f"ip rule add blackhole to {dead.address}",
                     f"ip rule del blackhole to {dead.address}"):
            self.assertEqual(self.web.ask("cache", timeout=1, **flow),
                             ["TimeoutError"])
            self.site.insist("app", "restart", "/cache", "--wait")
            self.web.await_answer("cache", *find("/cache"), **flow)
        # Answered connections must keep their instance.
        self.assertIn("ASSURED",
                      self.two.shell(f"conntrack -L -p tcp -r {dead.address}"))

    def test_fixed_ports_work_after_an_app_had_no_instance(self):
        """kubernetes/kubernetes#48370 and #101607"""
        self.site.insist("app", "scale", "/db", "0", "--wait")
        flows = [dict(kind=kind, source=("", next(PORTS)))
                 for kind in ("tcp", "udp")]
        for flow in flows:
            self.assertEqual(self.web.ask("db", **flow),
                             ["ConnectionRefusedError"])
        self.site.insist("app", "scale", "/db", "1", "--wait")
        type(self).db, = find("/db")
        for flow in flows:
            self.web.await_answer("db", self.db, **flow)

    def test_app_wins_over_the_search_domain_of_the_host(self):
        """moby/moby#30573 and docker/for-linux#444"""
        with changed(self.two,
                     r"printf 'search example\noptions ndots:2\n' "
                     ">>/etc/resolv.conf",
                     f"echo nameserver {fixture.CLIENT} >/etc/resolv.conf"):
            client, = self.deploy(app("/searching", self.two))
        self.assertEqual(client.resolve("outside"), fixture.CLIENT)
        client.await_answer("outside", *self.deploy(app("/outside", self.one)))

    def test_doctor_names_a_name_server_within_the_range(self):
        """moby/moby#34841"""
        with changed(self.two, "echo nameserver 10.223.0.9 >>/etc/resolv.conf",
                     f"echo nameserver {fixture.CLIENT} >/etc/resolv.conf"):
            wait("it is named", lambda: "10.223.0.9" in self.findings())
        wait("it is gone", lambda: not self.findings())

    def test_strict_reverse_path_filter_and_closed_input_pass(self):
        for host in self.site.hosts:
            setting = "/proc/sys/net/ipv4/conf/all/rp_filter"
            self.enterContext(changed(
                host, f"echo 1 >{setting}", f"echo 0 >{setting}"))
            self.enterContext(changed(
                host, "iptables -A INPUT ! -s 10.216.0.0/13 -j ACCEPT; "
                "iptables -P INPUT DROP", "iptables -P INPUT ACCEPT"))
        self.web.await_answer("db", self.db)
        self.web.await_answer("web", self.web)

    def test_saved_ruleset_does_not_bring_old_instances_back(self):
        self.two.shell("(echo flush ruleset; nft list ruleset) >/srv/saved")
        late, = self.deploy(app("/late", self.one))
        self.web.await_answer("late", late)
        self.two.shell("nft -f /srv/saved")
        self.web.await_answer("late", late)

    def test_names_do_not_depend_on_the_name_service_of_the_host(self):
        self.two.shell("sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf")
        client, = self.deploy(app("/switched", self.two))
        self.two.shell("cp /etc/resolv.conf /etc/new; "
                       "mv /etc/new /etc/resolv.conf")
        for task in (client, self.web):
            self.assert_reaches(task, "db", self.db)

    def test_probe_notices_a_blocked_resolver(self):
        with fixture.input_rules(self.two, "th dport 653 drop"):
            told = self.site.tool("explain", "connection", "/web", "db:8080")
        self.assertEqual(told.returncode, 1)
        self.assertIn("resolver", told.stdout)

    def test_with_an_older_backup_restored_no_connection_fails(self):
        """It runs last, because it leaves the restore unconfirmed."""
        backup = self.site.directory / "backup"
        self.site.insist("backup", backup)
        self.site.insist("app", "restart", "/db", "--wait")
        db, = find("/db")
        newer, = self.deploy(app("/newer", self.one, allow=["/web"]))
        self.web.await_answer("newer", newer)

        def restore():
            restore_masters(self.site, backup)
            for name in ("db:8080", "newer:8080"):
                self.site.insist("explain", "connection", "/web", name)
        with ThreadPoolExecutor() as pool:
            restored = pool.submit(restore)
            while not restored.done():
                self.assert_reaches(self.web, "db", db)
                self.assert_reaches(self.web, "newer", newer)
            restored.result()
