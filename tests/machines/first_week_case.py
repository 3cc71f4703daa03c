# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Three users manage the cluster from behind NAT: by the tool, curl, Chromium.

Each app serves its secret, so the judge of all three is that app's own page.
"""
import concurrent.futures
import contextlib
import json
import sys
import threading
import time
import uuid

import internet
from host import HERE, REGISTRY, until
from outages import RETRIED_AFTER, leading_machine, lose
from relay_costs import measure_relay
from remote_laptop import NAME, URL, RemoteLaptop

sys.path.append(str(HERE.parent / "web_ui"))
from visitor import visitor  # noqa: E402

IMAGE = f"{REGISTRY}/web"


def web_app(user):
    return {"id": f"/{user}/web", "cpus": 0.1, "mem": 64, "instances": 2,
            "image": IMAGE, "port": 8080,
            "cmd": 'echo "started $KEY"; printf %s "$KEY" >/tmp/index.html;'
                   "exec httpd -f -p 8080 -h /tmp",
            "constraints": [["hostname", "UNIQUE"]],
            "env": {"KEY": {"secret": f"{user}/key"}},
            "domains": [f"{user}.example"]}


def job(user):
    return {"id": f"/{user}/report", "cmd": "echo reported", "cpus": 0.1,
            "mem": 32, "image": IMAGE}


class User:
    def domain(self, key):
        return f"{self.name}.example"


class ToolUser(User):
    name = "tool"

    def __init__(self, laptop, cluster):
        self._laptop = laptop
        self._token = {}
        self._agora("login", cluster.tokens["login"])
        # As in CI, it has no CA file and no saved login.
        self._token = {
            "HOME": "/nonexistent", "AGORA_MASTER": URL,
            "AGORA_TOKEN": self._agora(
                "token", "create", "--level", "operator", "--project", "tool",
                "--name", "ci").strip()}

    def _agora(self, *words, given=""):
        return self._laptop.must("agora", *words, given=given,
                                 env={"AGORA_TIMEOUT": "60s", **self._token})

    def release(self, key):
        self._agora("secret", "set", "tool/key", given=key)
        self._agora("app", "deploy", "-", "--wait", "--force", given=json.dumps(
            {**web_app(self.name), "labels": {"release": key}}))

    def look(self, key):
        # Its status says that the dead machine's lines are missing.
        assert f"started {key}" in self._laptop.run(
            "agora", "logs", "/tool/web", env=self._token)[1]
        assert key == self._agora(
            "exec", "/tool/web", "--", "cat", "/tmp/index.html")
        self._agora("cp", "/tool/web:/tmp/index.html", "copied")
        assert (self._laptop.home / "copied").read_text() == key
        self._agora("job", "deploy", "-", given=json.dumps(job(self.name)))
        self._agora("job", "run", "/tool/report", "--wait")
        # A project's token cannot do this, so it uses the login.
        assert key in self._laptop.must("agora", "run", "--", "echo", key)


class CurlUser(User):
    name = "curl"

    def __init__(self, laptop, cluster):
        self._laptop = laptop
        self._token = cluster.agora(
            "token", "create", "--invite", "--level", "admin").strip()
        self._token = self.call("POST /agora/v1/login")["token"]

    def call(self, line, body=""):
        """Repeats a request under one key, as the manual says."""
        method, path = line.split()
        key = uuid.uuid4()

        def attempt():
            text, _, status = self._laptop.curl(
                "-X", method, URL + path, "--oauth2-bearer", self._token,
                "-H", f"Idempotency-Key: {key}", "-w", "\n%{http_code}",
                *(["--json", "@-"] if body else []),
                given=body if isinstance(body, str) else json.dumps(body)
            ).rpartition("\n")
            assert status[0] != "4", f"{line}: {text}"
            return status[0] == "2" and [json.loads(text)]
        return until(f"{line} succeeds", attempt)[0]

    def release(self, key):
        self.call("PUT /agora/v1/secrets/curl/key", key)
        deployment = self.call(
            "PUT /services/v2/apps/curl/web?force=true",
            {**web_app(self.name), "labels": {"release": key}})["deploymentId"]
        until("its verdict is a success", lambda: self.call(
            f"GET /services/agora/deployments/{deployment}"
        )["verdict"]["state"] == "SUCCEEDED")

    def look(self, key):
        task = self.call(
            "GET /agora/v1/tasks?name=/curl/web&states=TASK_RUNNING")
        task = max(task["tasks"], key=lambda one: one["launched_ns"])
        ids = {name: task[name]["value"]
               for name in ("framework_id", "task_id")}
        assert f"started {key}" in str(self.call(
            f"POST /agora/agent/{task['agent_id']['value']}/agora/logs",
            {"tasks": [ids]}))
        self.call("PUT /services/agora/jobs", job(self.name))
        run = self.call("POST /services/agora/runs", {"job": "/curl/report"})
        until("the job has run", lambda: self.call(
            f"GET /services/agora/runs/{run['id']}")["state"] == "SUCCEEDED")

    def move_a_volume(self, cluster):
        self.call("PUT /services/v2/apps/curl/db", {
            "cmd": "test -e data/rows || hostname >data/rows; exec sleep 9999",
            "cpus": 0.1, "mem": 32, "volumes": {"data": "16MiB"}})

        def place():
            return cluster.insist("exec", "/curl/db", "--", "sh", "-c",
                                  "cat data/rows; hostname").split()

        until("it has its data", lambda: "data_id" in str(
            self.call("GET /agora/v1/volumes")))
        before = place()
        self.call("POST /agora/v1/moves", {"volume": "/curl/db"})
        until("it runs elsewhere", lambda: place()[1] != before[1])
        assert place()[0] == before[0], "its data are lost"


class BrowserUser(User):
    name = "browser"

    def domain(self, key):
        """Each of its releases is a new app."""
        return f"{key}.example"

    def __init__(self, laptop, cluster):
        self._do = laptop.cleanup.enter_context(visitor(prefix=laptop.prefix))
        self._do("log_in", link=cluster.tokens["link"])
        self._cluster = cluster

    def release(self, key):
        self._do("set_secret", name="browser/key", value=key)
        self._do("deploy_app", definition={
            **web_app(self.name), "id": f"/browser/{key}",
            "domains": [self.domain(key)]})

    def look(self, key):
        self._do("read_logs", app=f"/browser/{key}", text=f"started {key}")
        self._do("create_job", definition={**job(self.name),
                                           "id": f"/browser/{key}-job"})
        self._do("run_job", job=f"/browser/{key}-job", text="reported")
        token = self._do("create_token", name=key, level="viewer",
                         project="browser")
        (self._cluster.directory / f"{key}.token").write_text(token)
        assert "/browser" in self._cluster.agora("whoami", token=key)


def start_with_name(cluster):
    internet.start_ca(cluster, lifetime=90 * 24 * 3600)
    cluster.start(f"--name={NAME}", *internet.ACME_FLAGS)
    internet.publish_web_image(cluster)


def work(laptop, users, key):
    for user in users:
        user.release(key)
        until(f"the app of {user.name} serves its secret",
              lambda: laptop.page(user.domain(key)) == key)
        user.look(key)


@contextlib.contextmanager
def creating_tokens(curl):
    """Each that was acknowledged must exist, and only once."""
    made, is_over = [], threading.Event()

    def create():
        while not is_over.is_set():
            made.append(curl.call("POST /agora/v1/tokens", {
                "level": "VIEWER", "name": "counted"})["principal"]["id"])

    with concurrent.futures.ThreadPoolExecutor() as pool:
        threads = [pool.submit(create) for _ in range(2)]
        try:
            until("tokens are created", lambda: len(made) > 10)
            yield
            before = len(made)
            until("more are created", lambda: len(made) > before + 10)
        finally:
            is_over.set()
    for thread in threads:
        thread.result()
    holders = [one["token"]["principal"]
               for one in curl.call("GET /agora/v1/tokens")["records"]]
    assert sorted(made) == sorted(
        one["id"] for one in holders if one["name"] == "counted")


@contextlib.contextmanager
def outage(cluster, host, laptop, users):
    with cluster.clients.avoiding(host.address):
        with creating_tokens(users[1]):
            host.power_off()
            began = time.monotonic()
            users[1].call("PUT /agora/v1/secrets/curl/other", "x")
            cluster.notes.append(f"{time.monotonic() - began:.1f} s from the "
                                 "power loss to the next change by curl")
        work(laptop, users, "tuesday")
        yield
        host.power_on()


def first_week(cluster):
    """The tool, curl and Chromium through 443 alone; the leader loses power."""
    kinds = ToolUser, CurlUser, BrowserUser
    laptop = RemoteLaptop(cluster, internet.browser_trust(cluster),
                          [f"{name}.example" for name
                           in ("tool", "curl", "monday", "tuesday")])
    for host in cluster.masters:
        laptop.resolve_first(host)
        until("the name has its certificate",
              lambda: laptop.run("curl", "-sf", f"{URL}/health")[0] == 0)
        assert laptop.run("curl", "-sk", "-m", "1",
                          f"https://{host.public}:5050")[0], "5050 is open"
    users = [kind(laptop, cluster) for kind in kinds]
    curl = users[1]
    work(laptop, users, "monday")
    curl.move_a_volume(cluster)
    if not cluster.options.quick:
        measure_relay(cluster, laptop)

    host = leading_machine(cluster)
    laptop.resolve_first(host)
    internet.point_domains_at(
        next(one for one in cluster.masters if one is not host))
    lose(cluster, host, outage(cluster, host, laptop, users), 0, RETRIED_AFTER)
    for user in users:
        until("its page is back",
              lambda: laptop.page(user.domain("tuesday")) == "tuesday")
    laptop.cleanup.close()
