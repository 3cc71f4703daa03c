# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora backup --to` and `agorad init --restore`.

long/site_long_test.py has failovers, interruptions, S3 and SFTP.
`SiteCase.write_fixture` wrote the stored site.
"""
import json

from cluster import eventually
from network import run
from restic_fixture import STORED, restic
from site_fixture import SiteTest

SMALL = {"cpus": 0.1, "mem": 32, "minReadySeconds": 0}
DATABASE = {**SMALL, "id": "/db", "cmd": "exec sleep 900",
            "volumes": {"data": 10}, "backup": {"to": "offsite"}}
WEB = {**SMALL, "id": "/web", "domains": ["web.example"],
       "env": {"WORD": {"secret": "word"}},
       "healthChecks": [{"protocol": "TCP", "intervalSeconds": 1}],
       "cmd": "echo $WORD >index.html; "
              "exec /usr/bin/python3 -m http.server $PORT0"}
KEEP_ONE = ("--master-setting=backup-keep=1",
            "--master-setting=backup-interval=0")


class SiteCase(SiteTest):
    def snapshots(self):
        return {one["short_id"] for one in json.loads(restic(
            self.repository / "agora-cluster", "snapshots", "--json",
            "--tag=agora-cluster=1"))}

    def fails(self, machine, reason, *words):
        code, output = machine.run(*words)
        self.assertNotEqual(code, 0, output)
        self.assertRegex(output, reason)
        return output

    def refused(self, machine, reason, *flags):
        files = machine.files()
        output = self.fails(machine, reason, *machine.agorad("init", *flags))
        self.assertEqual(machine.files(), files)
        return output

    def get(self, server, port_and_path):
        token = (server.key.parents[1] / "admin.token").read_text().strip()
        return server.run(
            "curl", "-sS", "--noproxy", "*", "--oauth2-bearer", token,
            "--cacert", server.root / "etc/agora/ca.pem",
            f"https://{server.address}:{port_and_path}")[1]

    def await_page(self, server):
        eventually(lambda: server.run(
            "curl", "-sS", "--noproxy", "*", "--max-time", "5", "--resolve",
            f"web.example:443:{server.address}", "--cacert",
            server.root / "etc/agora/ca.pem",
            "https://web.example/")[1] == "sesame\n")

    def write_fixture(self):
        first = self.found_site(*KEEP_ONE)
        first.agora("secret", "set", "word", text="sesame")
        first.deploy(WEB)
        self.back_up(first)
        run("tar", "cJf", STORED / "site-23.tar.xz", "-C", self.repository,
            "agora-cluster", "-C", first.key.parent, first.key.name)


class RestoreTest(SiteCase):
    def test_a_rehearsal_works_and_leaves_the_original_alone(self):
        original = self.found_site(*KEEP_ONE)
        original.agora("secret", "set", "word", text="sesame")
        original.agora("tenant", "create", "shop")
        original.deploy(WEB)
        original.deploy(DATABASE)
        original.deploy({**SMALL, "id": "/cart", "cmd": "exec sleep 900"},
                        "--tenant=shop")
        original.inside("/db", "echo saved >data/rows")
        original.agora("volume", "backup", "/db")
        original.agora("network", "enable", "--mesos-dns=10.0.0.1:53")
        self.back_up(original)
        saved = self.back_up(original)
        self.assertEqual(self.snapshots(), {saved})
        self.assertEqual(original.run("/usr/sbin/nft", """table ip watch {
            set ports { type inet_proto . inet_service; flags dynamic; }
            chain arrivals { type filter hook prerouting priority -400;
                iifname eth0 ip daddr 10.0.0.1 counter \
                add @ports { ip protocol . th dport }; }; }""")[0], 0)

        copy = self.restore_site(original, *KEEP_ONE)
        copy.agora("--tenant=shop", "app", "scale", "/cart", "2", "--wait")
        self.assertFalse(copy.read("status").get("restore_unconfirmed"))
        self.await_page(copy)
        self.assertEqual(copy.agora("state", "services").count("balancer/"), 1)
        self.join(copy)
        self.assertEqual(
            [one["state"] for one in copy.read("agents")["agents"]],
            ["attached"] * 2)
        copy.agora("volume", "restore", "--all")
        self.assertEqual(copy.inside("/db", "cat data/rows"), "saved\n")
        self.assertNotIn("mesos_dns", copy.read("network")["settings"])
        self.assertIn("packets 0 ", original.run(
            "/usr/sbin/nft", "list table ip watch")[1])

        rehearsed = self.back_up(copy)
        self.assertEqual(self.snapshots(), {saved, rehearsed})
        spare, flags = self.machine(), self.restore_flags(original)
        self.refused(spare, f"(?s){saved}.*{rehearsed}.*--backup", *flags)
        self.assertRegex(spare.run(*spare.agorad(
            "init", *flags, "--backup", saved, "--dry-run"))[1],
            f"Backup {saved}.*\nWould restore")

    def test_a_stored_site_returns_after_mistakes(self):
        run("tar", "xf", STORED / "site-23.tar.xz", "-C", self.shared)
        run("tar", "xf", STORED / "external-21.tar.xz", "-C", self.shared)
        new, key = self.machine(), self.shared / "cluster.key"
        source = "--key-file", key, "--restore", self.shared
        self.refused(new, "need --restore", *source[:2])
        self.refused(new, "needs --key-file", *source[2:])
        self.refused(new, "--password-file", *source)
        self.refused(new, "wrong password", *source, "--password-file", key)
        self.refused(new, "--external-volumes take", *source[:3],
                     self.shared / "backup")
        source += tuple(self.access)
        self.refused(new, "no backup", *source, "--backup=00000000")
        new.init(*source)
        self.await_page(new)
        self.fails(new, "has a cluster already",
                   *new.agorad("init", *source, "--backup=00000000"))

        # The stored site names a directory that no longer exists.
        metrics, failing = "5050/metrics/prometheus", "backup_failing 1\n"
        eventually(lambda: failing in self.get(new, metrics))
        self.fails(new, "cannot back the cluster up", "agora", "doctor")
        self.fails(new, "cannot create", "agora", "backup", "--to=offsite")
        self.fails(new, "no repository", "agora", "backup", "--to=ofsite")
        new.agora("repository", "add", "offsite", self.repository, "--replace",
                  *self.access)
        eventually(lambda: failing not in self.get(new, metrics))
        self.assertTrue(self.snapshots())
        self.assertIn("backup_upload_age", self.get(new, metrics))
        new.agora("backup", "--local-only")
        self.assertNotIn("backup_upload_age", self.get(new, metrics))
