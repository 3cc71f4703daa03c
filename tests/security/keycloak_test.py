# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Logs in through a real Keycloak, whose clients require PKCE.

`tools/test-long keycloak` installs it, and runs this in a network of its own.
"""

import base64
import contextlib
import hashlib
import html
import http.cookiejar
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request

from cluster import BIN, request
from secure import ROOT, SecureTest, bearer

SECRET = "needs+escapes:%/&="
PASSWORD = "of-the-test"
START_SECONDS = 900


def client(name, redirect, **fields):
    groups = {"claim.name": "groups", "id.token.claim": "true",
              "full.path": "false"}
    return {
        "clientId": name, "redirectUris": [redirect], **fields,
        "attributes": {"pkce.code.challenge.method": "S256",
                       "oauth2.device.authorization.grant.enabled": "true"},
        "protocolMappers": [{
            "name": "groups", "protocol": "openid-connect", "config": groups,
            "protocolMapper": "oidc-group-membership-mapper"}]}


def person(name, *groups):
    return {"username": name, "firstName": name, "lastName": name,
            "email": f"{name}@example.test", "emailVerified": True,
            "enabled": True, "groups": groups,
            "credentials": [{"type": "password", "value": PASSWORD}]}


@contextlib.contextmanager
def keycloak(home, address, redirect):
    """Runs a copy in `home`, and yields the issuer of its realm."""
    shutil.copytree(ROOT / "build/workloads/keycloak", home)
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/site-realm.json").write_text(json.dumps({
        "realm": "site", "enabled": True, "groups": [{"name": "shop-team"}],
        "oauth2DevicePollingInterval": 1,
        "clients": [client("agora", redirect, secret=SECRET),
                    client("tool", redirect, publicClient=True)],
        "users": [person("ann", "shop-team"), person("bob")]}))
    host, port = address.split(":")
    log = home / "log"
    # By default, Keycloak listens on all addresses.
    with log.open("w") as output, subprocess.Popen(
        [home / "bin/kc.sh", "start-dev", "--import-realm", "--cache", "local",
         "--http-host", host, "--http-port", port],
        env={"PATH": os.environ["PATH"], "KC_HTTP_MANAGEMENT_HOST": host,
             "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"},
        stdin=subprocess.DEVNULL, stdout=output, stderr=output,
    ) as server:
        try:
            deadline = time.monotonic() + START_SECONDS
            while "Listening on" not in log.read_text():
                with contextlib.suppress(subprocess.TimeoutExpired):
                    server.wait(1)
                assert server.returncode is None, log.read_text()
                assert time.monotonic() < deadline, log.read_text()
            yield f"http://{address}/realms/site"
        finally:
            server.terminate()


class StayAtProvider(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *arguments):
        if "/realms/" in urllib.parse.urlsplit(arguments[-1]).path:
            return super().redirect_request(*arguments)


def submit_forms(url, account):
    """Acts as the person. Returns where Keycloak sends the browser, if away."""
    # Browsers send secure cookies to loopback, too.
    cookies = http.cookiejar.CookieJar(
        http.cookiejar.DefaultCookiePolicy(secure_protocols=("http",)))
    browser = urllib.request.build_opener(
        urllib.request.ProxyHandler({}), StayAtProvider,
        urllib.request.HTTPCookieProcessor(cookies))
    body = None
    for _ in range(4):
        try:
            with browser.open(url, body, timeout=120) as response:
                page = response.read().decode()
        except urllib.error.HTTPError as answer:
            assert answer.code == 302, answer.read()
            return answer.headers["Location"]
        if not (form := re.search(r'<form[^>]* action="(.*?)"', page)):
            return None
        url = urllib.parse.urljoin(url, html.unescape(form[1]))
        fields = re.findall(r'"hidden" name="(\w+)" value="(.*?)"', page)
        body = urllib.parse.urlencode({
            **dict(fields), "username": account, "password": PASSWORD,
            "accept": "Yes"}).encode()
    raise AssertionError(page)


class KeycloakTest(SecureTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.redirect = f"https://{cls.master}/ui/"
        cls.issuer = cls.enterClassContext(keycloak(
            cls.cluster.directory / "keycloak", cls.cluster.reserve(),
            cls.redirect))
        cls.agora("sso", "grant", "shop-team", "--tenant", "shop")

    def setUp(self):
        self.person = {
            "HOME": self.enterContext(tempfile.TemporaryDirectory())}
        self.configure()

    def configure(self, *flags):
        self.agora("sso", "set", "--issuer", self.issuer, "--client-id",
                   "agora", "--client-secret-file", "-", *flags, stdin=SECRET)

    def ask(self, route, **body):
        """Keycloak's first answers may take longer than a master waits."""
        for _ in range(10):
            response = request(self.master, f"/agora/sso{route}",
                               json.dumps(body) if body else None, bearer(None))
            if response.status != 503:
                break
        self.assertEqual(response.status, 200, response.data)
        return json.loads(response.data)

    def log_in_with_tool(self, account):
        self.ask("/device", code_challenge="x" * 43)
        with subprocess.Popen(
            [BIN / "agora", "login", "--sso", "--ca-file", self.cluster.ca_file,
             "--master", self.cluster.master_list], env=self.person, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as tool:
            try:
                line = tool.stdout.readline()
                self.assertRegex(line, "^Open ")
                submit_forms(line.split()[1], account)
                return tool.communicate(timeout=200)[0]
            finally:
                tool.kill()

    def test_the_tool_logs_in(self):
        self.assertIn("sso:ann@example.test: operator of shop",
                      self.log_in_with_tool("ann"))
        self.agora("--tenant", "shop", "secret", "set", "key", env=self.person,
                   stdin="v")
        self.assertRefused(
            request(self.master, "/agora/sso/device", "{}", bearer(None)),
            401, "code_challenge")

    def test_the_tool_logs_in_with_a_public_client_of_its_own(self):
        self.configure("--device-client-id", "tool")
        self.assertIn("operator of shop", self.log_in_with_tool("ann"))

    def test_a_person_without_groups_is_told_so(self):
        self.assertIn("who is in no group", self.log_in_with_tool("bob"))

    def test_a_browser_logs_in_as_the_web_ui_does(self):
        self.configure("--device-client-id", "tool")
        settings, verifier = self.ask(""), "v" * 43
        digest = hashlib.sha256(verifier.encode()).digest()
        query = urllib.parse.urlencode({
            "response_type": "code", "client_id": settings["client_id"],
            "scope": settings["scope"], "redirect_uri": self.redirect,
            "nonce": "n", "code_challenge_method": "S256",
            "code_challenge": base64.urlsafe_b64encode(digest).rstrip(b"=")})
        endpoint = self.ask("/provider")["authorization_endpoint"]
        back = urllib.parse.urlsplit(submit_forms(f"{endpoint}?{query}", "ann"))
        redeemed = self.ask(
            "/redeem", code=urllib.parse.parse_qs(back.query)["code"][0],
            code_verifier=verifier, redirect_uri=self.redirect)
        [grant] = self.ask("/login", **redeemed, nonce="n")["tokens"]
        self.assertIn("operator of shop",
                      self.agora("whoami", token=grant["token"]))
