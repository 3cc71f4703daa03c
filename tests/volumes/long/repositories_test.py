# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The runner with real servers, rivals, and repositories that fail."""
import json
import os
import pathlib
import signal
import socket
import subprocess

from cluster import eventually
from restic_fixture import RunnerTest, restic

BUILD = pathlib.Path(__file__).resolve().parents[3] / "build"


class ServerTest(RunnerTest):
    def local(self, command):
        subprocess.run(command, shell=True, check=True, cwd=self.files,
                       capture_output=True)

    def mount(self, path, size):
        self.local(f"mount -t tmpfs -o size={size},mode=755 tmpfs {path}")
        self.addCleanup(self.local, f"umount -l {path}")

    def serve(self, port, *command):
        self.assertEqual([name for _, name in socket.if_nameindex()
                          if name.startswith(("e", "w"))], [],
                         "use tests/volumes/run")
        server = self.enterContext(subprocess.Popen(
            command, cwd=self.files, env={"HOME": str(self.files)},
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        eventually(lambda: socket.create_connection(("127.0.0.1", port)),
                   timeout=120).close()
        return server

    def serve_sftp(self):
        """Needs a /run of its own. Returns the server, and the keys."""
        if not os.path.exists("/usr/sbin/sshd"):
            self.skipTest("it needs openssh-server")
        self.local("mkdir /run/sshd; for key in host user; do "
                   "ssh-keygen -t ed25519 -N '' -f $key; done")
        server = self.serve(
            2222, "/usr/sbin/sshd", "-De", "-f", "/dev/null", "-h",
            self.files / "host", "-oListenAddress=127.0.0.1:2222",
            f"-oAuthorizedKeysFile={self.files}/user.pub", "-oStrictModes=no",
            "-oSubsystem=sftp internal-sftp", "-oPidFile=none",
            "-oAuthenticationMethods=publickey")
        key = {name: (self.files / name).read_text()
               for name in ("host", "host.pub", "user", "user.pub")}
        self.repository.update(
            url=f"sftp://root@127.0.0.1:2222/{self.files}/new",
            ssh_key=key["user"], host_key=key["host.pub"])
        return server, key


class RepositoriesTest(ServerTest):
    def use_new_repository(self):
        self.assertFails("does not exist; its first backup", "LIST")
        for rival in [self.spawn("BACKUP", instance=one) for one in "0123"]:
            self.finish(rival)
        (self.volume / "file").write_text("two")
        self.work("BACKUP", keep=1)
        backups = self.backups()
        self.assertCountEqual([one["instance"] for one in backups], "0123")
        self.assertEqual((self.restore(backups[-1]) / "file").read_text(),
                         "two")
        self.assertFails("wrong password", "LIST", secret={"password": "x"})

    def test_directory(self):
        (self.files / "new").mkdir()
        self.repository["url"] = str(self.files / "new")
        self.use_new_repository()
        self.assertEqual(len(os.listdir(self.files / "new/keys")), 1)

    def test_sftp(self):
        self.mount("/run", "1m")
        server, key = self.serve_sftp()
        self.use_new_repository()
        self.assertEqual(len(os.listdir(self.files / "new/keys")), 1)
        self.assertFails("host key is wrong", "BACKUP",
                         secret={"host_key": key["user.pub"]})
        self.assertFails("access was denied", "BACKUP",
                         secret={"ssh_key": key["host"]})
        server.kill()
        server.wait()
        self.assertFails("unreachable", "BACKUP")

    def test_s3(self):
        (self.files / "s3.json").write_text(json.dumps({"identities": [{
            "name": "test", "actions": ["Admin"],
            "credentials": [{"accessKey": "me", "secretKey": "sesame"}]}]}))
        self.local("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test "
                   "-addext subjectAltName=IP:127.0.0.1 -keyout key -out pem")
        # Its parts meet at fixed sockets in /tmp, as another server's would.
        server = self.serve(
            8333, "unshare", "--mount", "sh", "-ec",
            'exec 9<"$0"; mount --bind . /tmp; cd /tmp; exec /dev/fd/9 "$@"',
            BUILD / "seaweedfs/bin/weed",
            "server", "-ip=127.0.0.1", "-master.telemetry=false",
            "-dir=/tmp", "-master.volumeSizeLimitMB=16",
            "-volume.max=200", "-volume.minFreeSpace=100MiB",
            "-s3", "-s3.port.iceberg=0",
            "-s3.config=s3.json", "-s3.cert.file=pem", "-s3.key.file=key")
        self.repository.update(
            url="s3:https://127.0.0.1:8333/bucket/prefix",
            access_key="me", secret_key="sesame",
            ca_certificate=(self.files / "pem").read_text())
        self.use_new_repository()
        self.assertFails("access was denied", "BACKUP",
                         secret={"secret_key": "barley"})
        server.kill()
        server.wait()
        self.assertFails("unreachable", "BACKUP")

    def test_full_repository_still_restores(self):
        self.work("BACKUP")
        small = self.new_directory()
        self.mount(small, "1m")
        self.local(f"cp -a {self.path}/. {small}")
        self.repository["url"] = str(small)
        (self.volume / "large").write_bytes(os.urandom(2 << 20))
        self.assertFails("is full", "BACKUP", keep=1)
        self.local(f"! cat /dev/zero > {small}/rest")
        good, = self.backups()
        self.assertEqual(os.listdir(self.restore(good)), ["file"])

    def test_a_lower_keep_frees_a_full_repository(self):
        small = self.new_directory()
        self.mount(small, "3600k")
        self.local(f"cp -a {self.path}/. {small}")
        self.repository["url"] = str(small)
        for _ in range(3):
            (self.volume / "large").write_bytes(os.urandom(1 << 20))
            self.work("BACKUP", keep=30)
        newest = self.backups()[-1]
        (self.volume / "large").write_bytes(os.urandom(1 << 20))
        self.assertFails("try again", "BACKUP", keep=1)
        self.assertEqual(self.backups(), [newest])
        self.work("BACKUP", keep=1)

    def test_damage_is_reported_and_removes_no_backup(self):
        (self.volume / "large").write_bytes(os.urandom(1 << 20))
        self.work("BACKUP")
        old, = self.backups()
        pack = max(self.path.glob("data/*/*"), key=os.path.getsize)
        pack.write_bytes(bytes(pack.stat().st_size))
        self.assertFails("is damaged", "RESTORE", backup=old["id"],
                         volume=self.new_directory())
        pack.unlink()
        self.assertFails("is damaged", "BACKUP", keep=1)
        self.assertIn(old, self.backups())

    def test_unreadable_file_leaves_no_backup(self):
        self.work("BACKUP")
        good = self.backups()
        # Reading it gives EIO, as a bad disk does.
        bad = self.volume / "bad"
        self.local(f"touch {bad}; mount --bind /proc/{os.getpid()}/mem {bad}")
        self.addCleanup(self.local, f"umount {bad}")
        self.assertFails("incomplete", "BACKUP", keep=1)
        self.assertEqual(self.backups(), good)

    def test_live_lock_delays_keep_and_a_dead_one_does_not(self):
        dump = self.spawn("BACKUP", app="/slow", form="COMMAND")
        (dump.files / "data").write_bytes(bytes(1 << 20))
        for _ in range(2):
            self.work("BACKUP", keep=1)
        self.assertEqual(len(self.backups()), 2)
        lock, = os.listdir(self.path / "locks")
        pid = json.loads(restic(self.path, "cat", "lock", lock))["pid"]
        dump.kill()
        eventually(lambda: not os.path.exists(f"/proc/{pid}"))
        self.work("BACKUP", app="/other")
        self.assertEqual(len(self.backups()), 1)
        self.assertEqual(self.backups(app="/slow"), [])

    def test_files_may_vanish_from_a_live_backup(self):
        (self.volume / "busy").mkdir()
        churn = self.enterContext(subprocess.Popen(
            "while :; do touch $(seq 500); rm -f *; done", shell=True,
            cwd=self.volume / "busy", start_new_session=True))
        self.addCleanup(os.killpg, churn.pid, signal.SIGKILL)

        def meets_a_deletion():
            runner = self.spawn("BACKUP")
            log = runner.communicate(timeout=120)[1]
            self.assertEqual(runner.returncode, 0, log)
            return "could not be read" in log

        eventually(meets_a_deletion, timeout=300)
