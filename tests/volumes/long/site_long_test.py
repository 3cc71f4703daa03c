# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Backups of a site through failovers and rotations, and on real servers."""
import json
import os
import subprocess

from cluster import eventually
from network import run
from repositories_test import BUILD
from restic_fixture import STORED
from site_test import DATABASE, KEEP_ONE, WEB, SiteCase


class LostSiteTest(SiteCase):
    def test_three_servers_are_lost_after_a_failover(self):
        often = ("--master-setting=backup-interval=2s",
                 "--master-setting=backup-keep=2")
        first = self.found_site(*often)
        oldest = self.back_up(first)
        second, third = (self.join(first, "--server", *often) for _ in "23")
        eventually(lambda: oldest not in self.snapshots())
        first.stop()
        eventually(lambda: second.run("agora", "app", "list")[0] == 0)
        second.agora("secret", "set", "word", text="sesame")
        second.deploy({**WEB, "instances": 2})
        # The first of them may have begun before the deployment.
        before = self.snapshots()
        eventually(lambda: len(self.snapshots() - before) >= 2)
        second.stop()
        third.stop()
        new = self.restore_site(first, "--network-range=10.64.0.0/16")
        self.assertIn("10.64.0.0/16", new.agora("network"))
        others = [self.join(new, "--server") for _ in "23"]
        for one in others:
            self.await_page(one)
        new.stop()
        eventually(lambda: others[0].run("agora", "app", "list")[0] == 0)
        self.assertIn(self.back_up(others[0]), self.snapshots())

    def test_a_file_opens_with_a_later_key_after_an_interruption(self):
        first, new = self.found_site(), self.machine()
        first.agora("secret", "set", "word", text="sesame")
        first.deploy(WEB)
        old_key, file = self.shared / "old.key", self.shared / "file"
        old_key.write_bytes(first.key.read_bytes())
        first.agora("backup", file)
        first.agora("security", "rotate", "--wait")
        first.agora("backup", self.shared / "later")
        first.stop()
        self.refused(new, "has another key", "--restore", self.shared / "later",
                     "--key-file", old_key)
        flags = "--key-file", first.key, "--restore", file
        (self.shared / "cut").write_bytes(file.read_bytes()[:-9])
        self.refused(new, "/cut", *flags[:3], self.shared / "cut")
        for step in ("Marking the agents", "Starting services"):
            new.start("init", *flags, until=step)
            new.stop(subprocess.Popen.kill)
        self.join(new.init(*flags))
        self.await_page(new)
        new.agora("secret", "set", "newer", text="x")
        new.stop()
        new.start("init", *flags)
        self.assertIn("newer", new.agora("secret", "list"))
        self.assertEqual(new.run(*new.agorad("leave", "--offline"))[0], 0)
        self.assertNotIn("newer", new.init(*flags).agora("secret", "list"))

    def test_external_volumes_are_taken_only_on_request(self):
        for name in ("site-23", "external-21"):
            run("tar", "xf", STORED / f"{name}.tar.xz", "-C", self.shared)
        for choice in ("take", "forget"):
            new = self.machine().init(
                "--restore", self.shared / "backup", "--key-file",
                self.shared / "cluster.key", "--external-volumes", choice)
            self.assertEqual("loop.csi" in new.agora("volumes"),
                             choice == "take")


class RemoteSiteTest(SiteCase):
    def serve(self, port, script):
        """Runs a server at 10.0.0.1, in the shared directory."""
        host = self.machine()
        server = host.spawn("unshare", "--mount", "sh", "-ec",
                            f"cd {self.shared}; exec >log 2>&1; {script}")
        self.cleanup.callback(server.kill)
        eventually(lambda: f":{port} " in host.run("ss", "-ltn")[1], 120)

    def lose_and_restore(self):
        first = self.found_site(*KEEP_ONE)
        self.back_up(first)
        first.deploy(DATABASE)
        first.inside("/db", "echo saved >data/rows")
        first.agora("volume", "backup", "/db")
        self.back_up(first)
        first.stop()
        new = self.restore_site(first)
        new.agora("volume", "restore", "--all")
        self.assertEqual(new.inside("/db", "cat data/rows"), "saved\n")

    def test_new_directory(self):
        self.repository = self.shared / "new"
        run("install", "-d", "-o", "nobody", self.repository)
        self.lose_and_restore()

    def test_sftp(self):
        if not os.path.exists("/usr/sbin/sshd"):
            self.skipTest("it needs openssh-server")
        self.serve(2222, """mount -t tmpfs tmpfs /run; mkdir /run/sshd
            for key in host user; do ssh-keygen -t ed25519 -N '' -f $key; done
            exec /usr/sbin/sshd -De -f /dev/null -h $PWD/host -p 2222 \\
                -oAuthorizedKeysFile=$PWD/user.pub -oStrictModes=no \\
                '-oSubsystem=sftp internal-sftp' -oPidFile=none \\
                -oAuthenticationMethods=publickey""")
        self.repository = f"sftp://root@10.0.0.1:2222/{self.shared}/new"
        self.access += ["--ssh-key-file", self.shared / "user",
                        "--host-key-file", self.shared / "host.pub"]
        self.lose_and_restore()

    def test_s3(self):
        (self.shared / "s3.json").write_text(json.dumps({"identities": [{
            "name": "test", "actions": ["Admin"],
            "credentials": [{"accessKey": "me", "secretKey": "sesame"}]}]}))
        (self.shared / "secret").write_text("sesame\n")
        # Its parts meet at fixed sockets in /tmp, as another server's would.
        self.serve(8333, f"""unset https_proxy
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test \\
                -addext subjectAltName=IP:10.0.0.1 -keyout key -out pem
            exec 9<{BUILD}/seaweedfs/bin/weed; mount --bind . /tmp; cd /tmp
            exec /dev/fd/9 server -ip=10.0.0.1 -master.telemetry=false \\
                -dir=/tmp -master.volumeSizeLimitMB=16 -volume.max=200 \\
                -volume.minFreeSpace=100MiB -s3 -s3.port.iceberg=0 \\
                -s3.config=s3.json -s3.cert.file=pem -s3.key.file=key""")
        self.repository = "s3:https://10.0.0.1:8333/bucket"
        self.access += ["--access-key=me", "--secret-key-file",
                        self.shared / "secret", "--server-ca-file",
                        self.shared / "pem"]
        self.lose_and_restore()
