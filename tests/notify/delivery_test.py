# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Each format, failing receivers and a failover, without a cluster key."""
import json
import socket
import subprocess
import unittest

from cluster import BIN, Cluster, eventually, request
from receivers import CRASHES, SECRET, SMALL, MailServer, Webhook, channels


class DeliveryTest(unittest.TestCase):
    def deploy(self, kind, definition, *flags):
        file = self.cluster.directory / "definition.json"
        file.write_text(json.dumps(definition))
        self.cluster.agora(kind, "deploy", file, *flags)

    def add(self, *arguments):
        self.cluster.agora("notify", "add", *arguments)

    def add_mail(self, name, server):
        password = self.cluster.directory / "password"
        password.write_text(SECRET + "\n")
        self.add(name, "--mail=a@x.test,b@x.test", "--from=agora@x.test",
                 "--smtp", server.url, "--user=me", "--app=shop",
                 "--password-file", password)
        return server

    def error_of(self, name):
        return eventually(
            lambda: channels(self.cluster)[name]["progress"].get("error"))

    def test_a_failed_rollback_is_told_as_such(self):
        cluster = self.cluster = self.enterContext(Cluster(secure=False))
        services = cluster.start_services()
        hook = Webhook()
        self.add("hook", "--webhook", hook.url, "--on=rolled-back")

        def put(target, **fields):
            got = request(
                services, "/v2/apps" + target,
                json.dumps({**CRASHES, "instances": 0, **fields}),
                {"Content-Type": "application/json"}, "PUT")
            self.assertIn(got.status, (200, 201), got.data)

        put("/db")
        put("/web", dependencies=["/db"])
        eventually(
            lambda: not json.loads(request(services, "/v2/deployments").data))
        stuck = {"dependencies": [], "instances": 1, "cpus": 9999}
        put("/web", **stuck)
        # The first version of /web would now close a cycle.
        put("/db", dependencies=["/web"])
        put("/web?rollbackAfter=1", **stuck)
        self.assertEqual(eventually(hook.told),
                         {("app /web", "rollback-failed")})

    def test_the_rollback_of_a_finished_release_is_told(self):
        cluster = self.cluster = self.enterContext(Cluster(secure=False))
        cluster.start_services()
        hook = Webhook()
        self.add("hook", "--webhook", hook.url, "--on=rolled-back")
        for text in "one", "two":
            # Returning to the first definition by hand is no rollback.
            for name, value in ("/web", text), ("/own", text), ("/own", "one"):
                self.deploy("app", {**CRASHES, "id": name, "instances": 0,
                                    "env": {"V": value}}, "--wait")
            main = {"name": "main", "resources": SMALL,
                    "exec": {"command": {"shell": text}}}
            self.deploy("app", {"id": "/pod", "scaling": {"instances": 0},
                                "containers": [main]}, "--wait")
        for name in "/web", "/pod":
            cluster.agora("app", "rollback", name, "--wait")
        eventually(lambda: ("app /pod", "rolled-back") in hook.told())
        self.assertEqual(hook.told(), {("app /web", "rolled-back"),
                                       ("app /pod", "rolled-back")})

    def test_a_path_without_work_gets_a_warning(self):
        cluster = self.cluster = self.enterContext(Cluster(secure=False))
        cluster.start_services()
        hook = Webhook()
        self.deploy("app", {**CRASHES, "id": "/shop/web", "instances": 0})
        self.deploy("job", {"id": "/etl/load", "cmd": "true", **SMALL})
        warned = [
            path for path in
            ("/shop", "shop/web", "/etl", "/etl/load", "/shp", "/et", "/etl/l")
            if "no app or job" in subprocess.run(
                [BIN / "agora", "--master", cluster.master_list, "notify",
                 "add", "hook", "--webhook", hook.url, "--app", path],
                check=True, capture_output=True, text=True).stderr]
        self.assertEqual(warned, ["/shp", "/et", "/etl/l"])

    def test_problems_and_recoveries_arrive_across_a_failover(self):
        cluster = self.cluster = self.enterContext(Cluster(
            masters=3, secure=False, resources="cpus:4;mem:4096;ports:[]"))
        services = cluster.start_services()
        hook, slack, late = Webhook(), Webhook(), Webhook(307)
        dead = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.add("dead", f"--webhook=http://127.0.0.1:{dead.getsockname()[1]}")
        self.add("hook", "--webhook", hook.url, "--on=crashing")
        self.add("late", "--webhook", late.url, "--on=job-failed,rolled-back")
        self.add("slack", "--slack", slack.url, "--app=/shop")
        mail = self.add_mail("mail", MailServer())
        # Only 127.0.0.1 counts as this machine.
        plain = self.add_mail("plain", MailServer("127.0.0.2"))

        self.deploy("app", {**CRASHES, "id": "/fine", "cmd": "exec sleep 600"})
        self.deploy("app", {**CRASHES, "id": "/shop/web"})
        for command in ("false", "true"):
            self.deploy("job", {"id": "/report", "cmd": command, **SMALL})
            cluster.agora("job", "run", "/report", "--wait", check=False)
        eventually(lambda: slack.bodies and mail.mails and
                   channels(cluster)["hook"]["progress"].get("deliveries"))
        headline = "app /shop/web: crashing"
        self.assertRegex(slack.bodies[0]["text"], headline + ".* status 3")
        recipients, message = mail.mails[0]
        self.assertEqual(recipients, ["a@x.test", "b@x.test"])
        self.assertEqual(message["Subject"], "[agora] " + headline)
        self.assertIn(b"status 3", message.get_payload(decode=True))
        self.assertIn("SSL", self.error_of("plain"))
        self.assertEqual((mail.passwords[0], plain.passwords), (SECRET, []))
        self.assertEqual(self.error_of("late"), "HTTP status 307")
        self.assertIn("channel late", str(cluster.get("/agora/doctor")))
        self.assertGreaterEqual(
            cluster.metric("master/notification_channels_failing"), 2)
        self.assertNotIn(SECRET, cluster.agora("notify", "list")
                         + str(channels(cluster)) + cluster.agora("history")
                         + cluster.log(cluster.leader()))

        self.deploy("app", {**CRASHES, "id": "/huge", "cpus": 99})
        [stuck] = json.loads(
            request(services, "/v2/apps/huge").data)["app"]["deployments"]
        request(services, "/v2/deployments/" + stuck["id"], method="DELETE")
        cluster.agora("app", "destroy", "/shop/web", "--force", "--yes")
        cluster.kill(cluster.leader())
        late.status = 200
        eventually(lambda: hook.told(True) and late.told(True))
        self.assertEqual(late.told(), {("job /report", "job-failed"),
                                       ("app /huge", "rolled-back")})
        self.assertEqual(hook.told(), {("app /shop/web", "crashing")})
        self.assertEqual(hook.bodies[1]["text"],
                         "app /shop/web: resolved, was crashing\n")
