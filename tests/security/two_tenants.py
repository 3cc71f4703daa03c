# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A secure cluster with a root and two tenants on default settings."""

import json
import os
import shutil

from cluster import BIN, eventually, request
from secure import SecureTest, bearer, marathon


class TwoTenantsTest(SecureTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}
    # The flags of `agora tenant create`.
    tenants = {"alpha": (), "bravo": ()}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The tenants' user may not be able to enter the build directory.
        program = cls.cluster.directory / "agorad"
        try:
            os.link((BIN / "agorad").resolve(), program)
        except OSError:
            shutil.copy(BIN / "agorad", program)
        cls.root = cls.cluster.start_services(
            "--root", "--tenant-program", program
        )
        cls.tokens = {}
        for name, flags in cls.tenants.items():
            cls.agora("tenant", "create", name, *flags)
            cls.tokens[name] = cls.create_token("--tenant", name)
            # A scheduler loads its state after it has subscribed.
            apps = f"/tenants/{name}/v2/apps"
            eventually(lambda: marathon(cls.root, "GET", apps).status == 200)

    def as_tenant(self, tenant, *arguments, **options):
        options["token"] = self.tokens[tenant]
        return self.agora("--tenant", tenant, *arguments, **options)

    def shell(self, tenant, command, *flags):
        """Runs a command as a task, and returns the finished `agora run`."""
        run = ["--tenant", tenant, "run", *flags, "--", "sh", "-c", command]
        return self.tool(*run, token=self.tokens[tenant])

    def deploy(self, tenant, app, wait=True):
        """Deploys an app or a pod until the test ends."""
        destroy = ["app", "destroy", app["id"], "--force", "--wait"]
        self.addCleanup(self.tool, "--tenant", tenant, *destroy)
        deploy = ["--tenant", tenant, "app", "deploy", "-"]
        deploy += ["--wait", "--wait-timeout", "90s"] if wait else []
        token = self.tokens[tenant]
        done = self.tool(*deploy, stdin=json.dumps(app), token=token)
        if done.returncode != 0:
            self.fail(done.stderr + self.diagnosis(tenant, app["id"]))

    def diagnosis(self, tenant, app_id):
        why = self.tool("--tenant", tenant, "explain", "app", app_id)
        logs = (
            f"== {log.name}\n{log.read_text()[-3000:]}"
            for log in sorted(self.cluster.directory.glob("*.log"))
        )
        return "".join([why.stdout, why.stderr, self.agora("tasks"), *logs])

    def api(self, tenant, method, path, body=None):
        """A request to the tenant's Marathon API, through the root."""
        path = f"/tenants/{tenant}{path}"
        return marathon(self.root, method, path, body, self.tokens[tenant])

    def plan(self, route, body=None, token=None, status=200, **more):
        """Asks a route below /agora/v1 of the master, by plain HTTP.

        Returns the JSON, or the text of a refusal with the expected `status`.
        """
        headers = more.pop("headers", {}) | (bearer(token) if token else {})
        body = None if body is None else json.dumps(body)
        answer = request(
            self.master, f"/agora/v1/{route}", body, headers, **more
        )
        self.assertEqual(answer.status, status, answer.data)
        text = answer.data.decode()
        return json.loads(text) if status == 200 else text

    def await_failure(self, tenant, app_id):
        """The message of the app's last failed task."""

        def failure():
            answer = self.api(tenant, "GET", f"/v2/apps{app_id}")
            return json.loads(answer.data)["app"].get("lastTaskFailure")

        return eventually(failure)["message"]
