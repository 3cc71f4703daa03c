# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a secure cluster of an earlier release has stored opens whole."""

import contextlib
import json
import shutil
import ssl
import subprocess
import unittest

from client import Scheduler, post
from cluster import BIN, SECURE_ADDRESSES, Cluster, eventually, request
from identity_provider import Provider
from secure import ROOT, TASK_USER, bearer, dial, marathon

FIXTURES = ROOT / "tests/compatibility/secure"
ARCHIVES = sorted(FIXTURES.glob("cluster-*"))
CLAIM = {"id": "shop/web", "digest": "d", "since": 1234}


def pack(cluster, archive, *paths):
    subprocess.run(
        ["tar", "-cJSf", archive, "--numeric-owner", "--exclude=port",
         "--exclude=LOG*", "-C", cluster.directory, *paths], check=True)


def write_credentials(archive):
    """Makes a fixture. Its login has expired, as any would after a day."""
    with Cluster(secure=True, master_flags=["--default-user", TASK_USER]) \
            as cluster, Provider() as provider:
        home = cluster.directory
        cluster.start_services("--root")
        (home / "shop.json").write_text(json.dumps({
            "id": "shop", "mem": 32,
            "cmd": "echo $AGORA_TOKEN >t; mv t shop.token; exec sleep 60"}))
        cluster.agora("framework", "deploy", home / "shop.json")
        shutil.copy(eventually(lambda: list(home.rglob("shop.token")))[0], home)
        cluster.agora("sso", "set", "--issuer", provider.issuer,
                      "--client-id", "agora", "--ttl", "1s")
        cluster.agora("sso", "grant", "devs", "--tenant", "shop")
        body = json.dumps({"id_token": provider.id_token("a", groups="devs")})
        login = request(cluster.http["master1"], "/agora/sso/login", body)
        (home / "login.token").write_text(
            json.loads(login.data)["tokens"][0]["token"])
        cluster.kill("master1")
        pack(cluster, archive, "master1", "shop.token", "login.token")
        # The cluster needs a leader to end its tasks.
        cluster.start("master1")


def write_claims(archive):
    """Makes a fixture in which a root has dated a claim."""
    with Cluster(secure=True) as cluster:
        root = cluster.start_services("--root")
        path = "/agora/balancers/b"
        marathon(root, "PUT", path, {"findings": {}, "claims": [CLAIM]})
        marathon(root, "DELETE", path)
        cluster.kill("services")
        eventually(lambda: cluster.metric("master/frameworks_connected") == 0)
        cluster.kill("master1")
        pack(cluster, archive, "master1")
        cluster.start("master1")


def write_two_clients(archive):
    """Makes a fixture whose provider has a client for the device flow."""
    with Cluster(secure=True, agents=0) as cluster:
        (secret := cluster.directory / "secret").write_text("of-the-tool")
        cluster.agora(
            "sso", "set", "--issuer", f"http://{cluster.reserve()}",
            "--client-id", "web", "--device-client-id", "tool",
            "--device-client-secret-file", str(secret))
        cluster.kill("master1")
        pack(cluster, archive, "master1")


def write_executor(archive):
    """Makes a fixture with a running executor whose token was revoked."""
    with Cluster(secure=True, master_flags=["--default-user", TASK_USER]) \
            as cluster, contextlib.closing(Scheduler(
                cluster.http["master1"], checkpoint=True, user=TASK_USER,
                failover_timeout=1e9)) as scheduler:
        home = cluster.directory
        scheduler.launch("t", executor={
            "executor_id": {"value": "e"},
            "command": {"value": "trap '' TERM; echo $AGORA_EXECUTOR_TOKEN >t;"
                        "mv t e.token; exec sleep 60"}})
        token = eventually(lambda: list(home.rglob("e.token")))[0].read_text()
        for one in cluster.get("/agora/credentials?all=true")["credentials"]:
            if one["name"] == "executor e":
                cluster.agora("token", "revoke", one["id"])
        eventually(lambda: post(cluster.http["agent1"], "/api/v1/executor", {},
                                bearer(token.strip())).status == 401)
        for node in "master1", "agent1":
            cluster.kill(node)
        pack(cluster, archive, "master1", "agent1")
        for node in "master1", "agent1":
            cluster.start(node)


def write_projects(archive):
    """Makes a fixture with a project's token, and two groups' secrets."""
    with Cluster(secure=True, agents=0) as cluster:
        home = cluster.directory
        (home / "shop.token").write_text(
            cluster.agora("token", "create", "--project", "shop"))
        for name in "shop/key", "other/key":
            subprocess.run(
                [BIN / "agora", "--master", cluster.master_list, "secret",
                 "set", name], input=b"x", env=cluster.environment, check=True)
        cluster.kill("master1")
        pack(cluster, archive, "master1", "shop.token")


def create_token_once(cluster):
    return json.loads(request(
        cluster.http["master1"], "/agora/v1/tokens", '{"level": "VIEWER"}',
        {"Idempotency-Key": "fixture"}).data)["token"]


def write_receipts(archive):
    """Makes a fixture with the receipt of a request that created a token."""
    with Cluster(secure=True, agents=0) as cluster:
        home = cluster.directory
        (home / "first.token").write_text(create_token_once(cluster))
        cluster.kill("master1")
        pack(cluster, archive, "master1", "first.token")


class FixtureTest(unittest.TestCase):
    def unpack(self, archive):
        cluster = Cluster(
            master_flags=["--default-user", TASK_USER], secure=False
        )
        self.addCleanup(cluster.__exit__, None)
        subprocess.run(
            ["tar", "-xof", archive], cwd=cluster.directory, check=True
        )
        cluster.directory.chmod(0o755)
        cluster.token = self.read(cluster, "master1/admin.token")
        cluster.tls = ssl.create_default_context(cafile=cluster.ca_file)
        cluster.environment = {
            "AGORA_CA_FILE": str(cluster.ca_file),
            "AGORA_TOKEN": cluster.token,
        }
        for address in cluster.http.values():
            SECURE_ADDRESSES[address] = cluster
        return cluster

    def read(self, cluster, name):
        return (cluster.directory / name).read_text().strip()

    def test_receipt_of_a_change(self):
        cluster = self.unpack(FIXTURES / "receipts-24.tar.xz")
        cluster.start("master1")
        cluster.leader()
        self.assertEqual(create_token_once(cluster),
                         self.read(cluster, "first.token"))

    def test_token_of_a_project(self):
        cluster = self.unpack(FIXTURES / "projects-24.tar.xz")
        cluster.start("master1")
        cluster.leader()
        shop = "--token-file", cluster.directory / "shop.token"
        self.assertIn("other/key", cluster.agora("secret", "list"))
        names = cluster.agora(*shop, "secret", "list")
        self.assertIn("shop/key", names)
        self.assertNotIn("other/key", names)

    def test_certificates_of_apps(self):
        cluster = self.unpack(FIXTURES / "https-1.tar.xz")
        address = cluster.reserve()
        cluster.start(
            "balancer", "discovery", "--haproxy", f"--https-listen={address}",
            f"--master={cluster.master_list}",
            f"--services=https://{cluster.reserve()}",
            f"--work-dir={cluster.directory}/balancer")
        self.addCleanup(cluster.stop, "balancer")
        tls = ssl.create_default_context()
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        with tls.wrap_socket(eventually(lambda: dial(address)),
                             server_hostname="web.example") as connection:
            self.assertIn(b"web.example", connection.getpeercert(True))
        cluster.start("master1")
        cluster.leader()

        def listed():
            text = cluster.agora("certificate", "list", "--output=json")
            return "unused" not in text and json.loads(text)

        stored = eventually(listed)
        self.assertEqual(stored["settings"]["private_hosts"], ["*.internal"])
        failed, ordered, private = stored["certificates"]
        self.assertEqual(failed["state"], "missing")
        self.assertIn("next_order_ns", failed)
        self.assertEqual(ordered["state"], "valid")
        self.assertEqual(private["issuer"], "cluster")

    def test_the_name_of_the_cluster(self):
        cluster = self.unpack(FIXTURES / "name-24.tar.xz")
        plain, tls = cluster.reserve(), cluster.reserve()
        cluster.start(
            "balancer", "discovery", "--haproxy", f"--http-listen={plain}",
            f"--https-listen={tls}", f"--master={cluster.reserve()}",
            f"--services=https://{cluster.reserve()}",
            f"--work-dir={cluster.directory}/balancer")
        self.addCleanup(cluster.stop, "balancer")
        answer = eventually(
            lambda: request(plain, "/", None, {"Host": "agora.example"}))
        self.assertEqual(answer.headers["Location"],
                         f"https://agora.example:{tls.split(':')[1]}/")
        cluster.start("master1")
        cluster.leader()
        self.assertIn("https://agora.example", cluster.agora("status"))

    def expect_whole(self, cluster):
        cluster.start("master1", more=["--restore-wait", "0s"])
        master = cluster.http[cluster.leader()]
        for name, status in ("search", 200), ("revoked", 401):
            token = self.read(cluster, f"{name}.token")
            response = marathon(master, "GET", "/state", token=token)
            self.assertEqual(response.status, status)
        self.assertRegex(
            cluster.agora("policy", "list"), "eng .*alice.*/srv:ro.*NET_RAW"
        )
        self.assertIn("set_secret", cluster.agora("audit"))

        # Its certificate has expired, and its key is still the agent's.
        join = cluster.agora("token", "create", "--join", "agent").strip()
        cluster.start("agent1", more=["--join", join])
        eventually(lambda: cluster.metric("master/slaves_active") == 1)
        self.assertNotIn("-S1", cluster.agora("agents"))
        cluster.start_services()
        app = cluster.directory / "app.json"
        app.write_text(
            json.dumps(
                {
                    "id": "/app",
                    "role": "search",
                    "cmd": "echo $A; exec sleep 600",
                    "secrets": {"db": {"source": "db-password"}},
                    "env": {"A": {"secret": "db"}},
                }
            )
        )
        cluster.agora("app", "deploy", app, "--wait")
        eventually(lambda: "stored" in cluster.agora("app", "logs", "/app"))

    def test_data_directories(self):
        for archive in ARCHIVES:
            cluster = self.unpack(archive)
            self.expect_whole(cluster)
            if archive.name == "cluster-13-networks.tar.xz":
                self.assertRegex(
                    cluster.agora("policy", "list"), "eng .*backend,storage"
                )
            if archive.name == "cluster-13.tar.xz":
                self.assertRegex(
                    cluster.agora("policy", "list"),
                    r"\*.eng.example +eng.pem +bursting=false,host-tmp,user-",
                )
                # These fail without their records. `sso show` would dial the
                # stored issuer, whose port may be another program's by now.
                cluster.agora("sso", "revoke", "devs", "--tenant", "search")
                cluster.agora("sso", "remove")

    def test_an_executor_with_a_revoked_token(self):
        cluster = self.unpack(FIXTURES / "executor-1.tar.xz")
        token = next(cluster.directory.rglob("e.token")).read_text().strip()
        cluster.start("master1")
        cluster.leader()
        join = cluster.agora("token", "create", "--join", "agent").strip()
        cluster.start("agent1", more=["--join", join])
        eventually(lambda: cluster.metric("master/slaves_active") == 1)
        self.assertNotIn("-S1", cluster.agora("agents"))
        eventually(lambda: post(cluster.http["agent1"], "/api/v1/executor", {},
                                bearer(token)).status == 401)

    def test_a_login_and_a_schedulers_token(self):
        for name in "credentials-1.tar.xz", "credentials-2.tar.xz":
            with self.subTest(name):
                opened = eventually(lambda: self.list_before_sweep(name))
                self.expect_credentials(*opened)

    def list_before_sweep(self, name):
        """Recording the master's new certificate sweeps the expired login."""
        cluster = self.unpack(FIXTURES / name)
        cluster.start("master1")
        cluster.leader()
        listed = cluster.agora("token", "list", "--all")
        if cluster.master_list not in listed:
            return cluster, listed
        cluster.kill("master1")

    def expect_credentials(self, cluster, listed):
        master = cluster.http[cluster.leader()]
        self.assertIn("sso:a@example.test", listed)
        self.assertIn("scheduler/shop", listed)
        for name, text in ("shop", b"frameworks"), ("login", b"has expired"):
            token = self.read(cluster, f"{name}.token")
            ask = master, "/state", None, {"Authorization": f"Bearer {token}"}
            self.assertIn(text, request(*ask).data)
            cluster.agora("token", "revoke", token)
            self.assertIn(b"was revoked", request(*ask).data)

    def test_a_provider_with_two_clients(self):
        cluster = self.unpack(FIXTURES / "sso-clients-1.tar.xz")
        cluster.start("master1")
        master = cluster.http[cluster.leader()]
        # The master decrypts the secrets for this, and asks no provider.
        described = eventually(
            lambda: json.loads(request(master, "/agora/sso").data)["client_id"])
        self.assertEqual(described, "web")

    def test_the_date_of_a_claim(self):
        cluster = self.unpack(FIXTURES / "claims-1.tar.xz")
        cluster.start("master1")
        cluster.leader()
        root = cluster.start_services("--root")
        facts = eventually(lambda: json.loads(
            request(root, "/agora/catalog").data).get("facts"))
        self.assertEqual(facts["claims"], [CLAIM])

    def test_the_retained_volume_of_an_absent_agent(self):
        cluster = self.unpack(FIXTURES / "retained-1.tar.xz")
        cluster.start("master1")
        cluster.leader()
        self.assertIn("alpha", cluster.agora("volume", "retained", "alpha"))

    def test_backups(self):
        for archive in ARCHIVES:
            cluster = self.unpack(archive)
            data = cluster.directory / "master1/data"
            shutil.rmtree(data)
            subprocess.run(
                [
                    BIN / "agorad",
                    "restore",
                    cluster.directory / "backup",
                    "--data",
                    data,
                    "--advertise",
                    cluster.master_list,
                    "--key-file",
                    data.with_name("security") / "cluster.key",
                ],
                check=True,
            )
            self.expect_whole(cluster)
