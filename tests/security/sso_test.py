# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Single sign-on, with three masters and a real OpenID Connect provider."""

import concurrent.futures
import json
import subprocess
import tempfile

from cluster import BIN, connect, eventually, request
from identity_provider import CLIENT_SECRET, Provider
from secure import SecureTest, bearer


class SsoTest(SecureTest):
    shape = {"masters": 3}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.provider = cls.enterClassContext(
            Provider({"user1": ["shop team", "readers"]}))
        eventually(lambda: not any(
            one.get("learner")
            for one in cls.cluster.get("/masters")["masters"]))
        cls.agora("sso", "grant", "shop team", "--tenant", "shop")
        cls.agora("sso", "grant", "readers", "--tenant", "search",
                  "--level", "viewer")

    def setUp(self):
        leader = self.cluster.leader()
        self.standby = next(m for m in self.cluster.masters if m != leader)
        self.person = {
            "HOME": self.enterContext(tempfile.TemporaryDirectory())}
        self.configure()

    def configure(self, *flags, client="agora", **options):
        self.agora("sso", "set", "--issuer", self.provider.issuer,
                   "--client-id", client, *flags, **options)

    def post(self, route, **body):
        return request(self.cluster.http[self.standby], f"/agora/sso/{route}",
                       json.dumps(body), bearer(None))

    def exchange(self, account="user2", groups="shop team", **claims):
        return self.post("login", id_token=self.provider.id_token(
            account, groups=groups, **claims))

    def log_in(self, *arguments):
        response = self.exchange(*arguments)
        self.assertEqual(response.status, 200, response.data)
        return json.loads(response.data)["tokens"][0]["token"]

    def begin_device_login(self):
        """Returns the tool, which asks the leader first, and its URL."""
        masters = sorted(self.cluster.masters, key=self.cluster.leader().__ne__)
        tool = self.enterContext(subprocess.Popen(
            [BIN / "agora", "login", "--sso", "--ca-file", self.cluster.ca_file,
             "--master", ",".join(map(self.cluster.address.get, masters))],
            env=self.person, text=True, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT))
        self.addCleanup(tool.kill)
        line = tool.stdout.readline()
        self.assertRegex(line, "^Open ")
        return tool, line.split()[1]

    def test_device_login_through_a_failover(self):
        self.configure("--client-secret-file", "-", client="confidential",
                       stdin=CLIENT_SECRET + "\r\n")
        tool, url = self.begin_device_login()
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.addCleanup(self.cluster.get, "/agora/status", leader)
        self.addCleanup(self.cluster.start, leader)
        self.provider.confirm(url, "user1")
        output = tool.communicate(timeout=100)[0]
        name = "sso:user1@example.test"
        self.assertIn(f"{name}: viewer of search", output)
        self.assertIn("also operator of shop", output)
        self.agora("--tenant", "shop", "secret", "set", "key", env=self.person,
                   stdin="v")
        for tenant in "search", "other":
            self.assertFails("lacks the permission", "--tenant", tenant,
                             "secret", "set", "key", env=self.person, stdin="v")
        self.await_audit(principal=name, action="login", address="127.0.0.1")
        self.await_audit(principal=name, action="set_secret", role="shop")
        self.assertIn(name, self.agora("--tenant", "shop", "token", "list"))
        self.agora("logout", env=self.person)
        self.assertNotIn(name, self.agora("token", "list"))
        for command in ["sso", "show"], ["audit"], ["log", "show"]:
            shown = self.agora(*command, "--output", "json")
            self.assertNotIn(CLIENT_SECRET, shown)
            self.assertNotIn("agoras_", shown)

    def test_the_device_flow_may_have_a_client_of_its_own(self):
        self.configure("--device-client-id", "confidential",
                       "--device-client-secret-file", "-", client="web",
                       stdin=CLIENT_SECRET)
        shown = self.agora("sso", "show")
        self.assertRegex(shown, r"client id +web\ndevice client id +confid")
        self.assertNotIn(CLIENT_SECRET, shown)
        described = request(self.cluster.http[self.standby], "/agora/sso")
        self.assertEqual(json.loads(described.data)["client_id"], "web")
        tool, url = self.begin_device_login()
        self.provider.confirm(url, "user1")
        self.assertIn("viewer of search", tool.communicate(timeout=100)[0])
        self.assertEqual(self.exchange(aud="web").status, 200)
        self.assertRefused(self.exchange(aud="agora"), 401, "the audience")

    def test_a_person_declines(self):
        tool, url = self.begin_device_login()
        self.provider.confirm(url, "user1", abort="yes")
        self.assertIn("access_denied", tool.communicate(timeout=100)[0])
        self.assertEqual(tool.returncode, 1)

    def test_refusals_name_the_cause(self):
        self.assertRefused(self.exchange(exp=1), 401, "has expired")
        self.assertRefused(self.exchange(aud="wiki"), 401, "the audience")
        self.assertRefused(self.exchange(iss="other"), 401, "the issuer")
        self.assertRefused(self.exchange(groups=["/shop team"]), 403,
                           "The groups are: /shop team")
        first, second = (self.provider.id_token(one).split(".") for one in "ab")
        self.assertRefused(
            self.post("login", id_token=".".join(first[:2] + second[2:])),
            401, "wrong signature")
        self.assertRefused(self.post("login", id_token="x", ttl="1"),
                           400, "ttl")
        self.assertRefused(self.post("login", id_token="x" * 33000),
                           413, "too large")
        self.assertRefused(self.post("redeem", code="x"), 400, "code_verifier")
        self.await_audit(refusal="the ID token has expired")
        self.log_in()
        metrics = request(self.cluster.http[self.standby], "/metrics").data
        for outcome in "succeeded", "refused":
            self.assertRegex(metrics.decode(), "agora_master_logins_total"
                             f'{{outcome="{outcome}"}} [1-9]')

    def test_a_token_works_on_every_node_until_it_is_revoked(self):
        token = self.log_in("user5")
        kept = self.provider.id_token("user5", groups="readers")
        for node in self.cluster.http.values():
            # A standby that lags may ask for patience, but must not refuse.
            self.assertEqual(eventually(
                lambda: {request(node, "/version", None, bearer(token)).status}
                - {503}), {200})
        self.assertFails("is wrong", "whoami", token=token + "0")
        self.agora("token", "revoke", token)
        refusal = self.tool("whoami", token=token).stderr
        self.assertEqual(refusal.count("was revoked"), 1, refusal)
        self.assertRefused(self.post("login", id_token=kept),
                           401, "a login of this person was revoked")
        self.log_in()

    def test_a_logout_ends_its_id_token_and_no_other(self):
        kept = self.provider.id_token("user8", groups="readers")
        first, second = (
            json.loads(self.post("login", id_token=kept).data)["tokens"][0]
            for _ in range(2))
        leader = self.cluster.http[self.cluster.leader()]
        request(leader, "/agora/logout", "", bearer(first["token"]))
        self.assertRefused(self.post("login", id_token=kept), 401, "logged out")
        self.assertFails("has ended", "whoami", token=second["token"])
        self.log_in("user8")

    def test_a_login_ends_with_its_grant_or_provider(self):
        self.agora("sso", "grant", "ops", "--level", "admin")
        admin, other = self.log_in("user3", "ops"), self.log_in()
        self.assertRegex(self.agora("sso", "show", token=admin), "ops +admin")
        self.assertFails("lacks the permission", "sso", "show", token=other)
        self.agora("sso", "revoke", "ops")
        self.assertFails("the login has ended", "whoami", token=admin)
        self.agora("whoami", token=other)
        self.agora("sso", "remove")
        self.assertFails("the login has ended", "whoami", token=other)
        self.assertFails("is not set up", "login", "--sso")

    def test_a_standby_refuses_a_login_that_ended_at_once(self):
        self.agora("sso", "grant", "guests", "--tenant", "shop")
        token = bearer(self.log_in("user6", "guests"))
        ask = self.cluster.http[self.standby], "/version", None, token
        eventually(lambda: request(*ask).status == 200)
        self.agora("sso", "revoke", "guests", "--tenant", "shop")
        eventually(lambda: b"the login has ended" in request(*ask).data)

    def test_an_expired_login_says_how_to_renew_it(self):
        self.configure("--ttl", "1s")
        token = self.log_in("user4")
        eventually(lambda: self.tool("whoami", token=token).returncode)
        self.log_in()
        self.assertNotIn("user4", self.agora("token", "list"))
        self.assertFails("has expired; log in again with `agora login --sso`",
                         "status", token=token)

    def test_a_frozen_provider_blocks_nothing_else(self):
        token = self.log_in()
        id_token = self.provider.id_token("user2", groups="readers")
        with (concurrent.futures.ThreadPoolExecutor(20) as pool,
              self.provider.frozen()):
            waiting = [pool.submit(self.post, "device") for _ in range(20)]
            first = next(concurrent.futures.as_completed(waiting)).result()
            self.assertRefused(first, 503, "too many logins wait")
            self.cluster.get("/agora/status", self.standby)
            self.agora("status", token=token)
            self.assertEqual(self.post("login", id_token=id_token).status, 200)
            # Another address still gets to wait for the provider.
            other, _ = connect(self.cluster.http[self.standby])
            self.addCleanup(other.close)
            other.source_address = "127.0.0.2", 0
            other.request("POST", "/agora/sso/device", "{}")
            self.assertIn(b"cannot be reached", other.getresponse().read())

    def test_wrong_settings_show_at_once(self):
        command = "sso", "set", "--client-id", "agora", "--issuer"
        self.assertFails("an https URL", *command, "localhost")
        self.assertIn("must be exactly that",
                      self.tool(*command, self.provider.issuer + "/").stderr)
        self.assertFails("name a --tenant", "sso", "grant", "ops")
        self.assertFails("has no grant", "sso", "revoke", "readers")
        self.configure(client="unknown")
        self.assertFails("invalid_client", "login", "--sso")
