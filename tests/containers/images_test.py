# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Images: where they come from, how they run, and bad ones."""

import os
import socket
import subprocess
import tarfile

from cluster import eventually, request
from images import copy, entry, link, write_layout
from node import ContainerTest
from registries import registry


class ImagesTest(ContainerTest):
    agent_flags = ("--image-cache-size", "12MiB")

    def layout(self, name, *layers, **config):
        return write_layout(self.files / name, *layers, **config)

    def assertRuns(self, image):
        self.assertEqual(
            self.agora("run", "--image", image, "--", "cat", "/etc/os-release"),
            "NAME=TestOS\n",
        )

    def assertFails(self, image, text):
        self.assertIn(text, self.shell("true", "--image", image, code=125))
        self.assertNothingIsLeft()

    def test_layouts_and_archives(self):
        self.assertRuns(self.image)
        for kind in ("docker-archive", "oci-archive"):
            self.assertRuns(copy(self.image, f"{kind}:{self.files}/{kind}.tar"))

    def test_registry_by_tag_and_digest_and_from_the_cache(self):
        address = self.cluster.reserve()
        server = self.enterContext(registry(self.files, address))
        image = copy(self.image, f"docker://{address}/team/base:1")
        digest = request(
            address,
            "/v2/team/base/manifests/1",
            headers={"Accept": "application/vnd.oci.image.manifest.v1+json"},
        ).getheader("Docker-Content-Digest")
        self.assertFails(f"{address}/team/base:2", "manifest unknown")
        self.assertIn("IMAGE_MISSING",
                      self.agora("--output", "json", "tasks", "--all"))
        self.assertFails(f"{address}/team/base@sha256:{'0' * 64}", "unknown")
        self.assertRuns(f"{address}/team/base@{digest}")
        self.assertRuns(image)
        server.kill()
        self.assertRuns(image)

    def test_defaults_of_the_image(self):
        image = self.layout(
            "defaults",
            Entrypoint=["sh", "-c", 'echo "$0 $A $B $HOME $PWD"; id'],
            Cmd=["default"],
            Env=["A=image", "B=image"],
            User="web",
            WorkingDir="/made/here",
        )
        ids = "uid=1234(web) gid=1235(web) groups=50(staff),1235(web)\n"
        self.assertEqual(
            self.agora("run", "--image", image),
            f"default image image /srv /made/here\n{ids}",
        )
        self.assertEqual(
            self.agora("run", "--image", image, "--env", "B=own", "--", "word"),
            f"word image own /srv /made/here\n{ids}",
        )
        self.assertIn(
            "has a command", self.agora("run", "--image", self.image, code=125)
        )

    def test_writes_stay_in_the_container(self):
        for _ in range(2):
            self.assertEqual(
                self.shell(
                    "! ls /mark && ! ls /usr/lib && touch /mark && pwd",
                    "--image",
                    self.image,
                ),
                "/mnt/mesos/sandbox\n",
            )

    def test_seccomp_and_masks(self):
        self.assertEqual(
            self.shell(
                "grep Seccomp: /proc/self/status; ! unshare -U true && "
                "! mknod /dev/x b 7 0 && ! tee /proc/sys/kernel/hostname && "
                "cat /sys/fs/cgroup/memory.max "
                "/sys/fs/cgroup/memory/memory.limit_in_bytes; true",
                "--image",
                self.image,
            ),
            f"Seccomp:\t2\n{128 << 20}\n",
        )

    def test_later_layers_and_a_rebuilt_layout_count(self):
        for text in ("one", "two"):
            image = self.layout(
                "layers",
                [entry("etc/.wh.os-release"), entry("new", text.encode())],
            )
            self.assertEqual(
                self.shell(
                    "! test -e /etc/os-release && cat /new", "--image", image
                ),
                text,
            )

    def test_users_come_from_the_layers_as_the_container_sees_them(self):
        def accounts(name, uid):
            return entry(name, b"web:x:%d:5::/:/bin/sh\n" % uid)

        image = self.layout(
            "accounts",
            [accounts("a/passwd", 1), accounts("b/passwd", 2), entry("b/x/y")],
            [link("etc/passwd", "/a/../passwd"), entry("etc/.wh.group")],
            [link("a", "b/x"), accounts("b/passwd", 3)],
            User="web",
        )
        self.assertEqual(
            self.shell("id -u; id -G; cat /etc/passwd", "--image", image),
            "3\n5\nweb:x:3:5::/:/bin/sh\n",
        )

    def test_flattened_image_runs(self):
        hard = link("hard", "etc/os-release", tarfile.LNKTYPE)
        image = self.layout("flat", [hard])
        self.assertEqual(
            self.shell("stat -c %h /hard", "--image", image), "2\n"
        )

    def test_bad_images_fail_with_the_reason(self):
        self.assertFails(f"oci:{self.files}/none", "no such file")
        self.assertFails(self.layout("dots", [entry("../../escaped")]), '".."')
        self.assertFails(
            self.layout("hard", [link("up", "../x", tarfile.LNKTYPE)]),
            "link out of the image")
        image = self.layout("damaged", [entry("file", os.urandom(2 << 20))])
        layer = max(
            (self.files / "damaged/blobs/sha256").iterdir(), key=os.path.getsize
        )
        layer.write_bytes(layer.read_bytes()[:-1] + b"x")
        self.assertFails(image, "igest did not match")
        self.assertFails(
            self.layout("large", [entry("big", bytes(16 << 20))]),
            "--image-cache-size",
        )
        self.assertFails(
            self.layout("moved", [link("proc", "tmp")]), 'cannot mount "/proc"'
        )
        self.assertRuns(self.image)

    def test_absolute_links_stay_within_the_image(self):
        image = self.layout(
            "absolute",
            [link("out", str(self.files))],
            [entry("out/planted"), link("mnt", str(self.files))],
        )
        self.spawn("run", "--image", image, "--", "true").wait()
        self.assertFalse((self.files / "planted").exists())
        self.assertFalse((self.files / "mesos").exists())

    def test_exec_runs_from_a_copy_of_the_hosts_shim(self):
        task, _ = self.start("echo up; sleep 600", "--image", self.image)
        session = self.spawn("exec", task, "--", "sh", "-c", "echo; sleep 600")
        session.stdout.readline()
        record = next(self.work_dir.glob("run/*.exec-*.state"))
        self.assertIn(
            "memfd:", os.readlink(f"/proc/{record.read_text().split()[3]}/exe")
        )

    def test_cache_evicts_unused_images_only(self):
        def sized(name):
            return self.layout(name, [entry(name, bytes(4 << 20))])

        task, _ = self.start("echo up; sleep 600", "--image", sized("used"))
        for name in ("second", "third", "fourth"):
            self.assertRuns(sized(name))
        cached = {
            path.name
            for name in ("used", "second", "third", "fourth")
            for path in self.work_dir.glob(f"images/*/*/rootfs/{name}")
        }
        self.assertEqual(cached, {"used", "fourth"})
        self.agora("exec", task, "--", "ls", "/used")

    def test_full_disk_leaves_the_cache_sound(self):
        cache = self.work_dir / "images"
        cache.mkdir(exist_ok=True)
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", cache],
            check=True,
        )
        self.addCleanup(subprocess.run, ["umount", cache], check=True)
        image = self.layout("full", [entry("big", bytes(8 << 20))])
        self.assertRegex(
            self.shell("true", "--image", image, code=125),
            "disk is full|no space left",
        )
        self.assertEqual(list(cache.glob("*/*/rootfs")), [])
        self.assertRuns(self.image)
        eventually(lambda: not list(self.work_dir.glob("containers/*")))

    def test_kill_and_restart_during_a_pull(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        tool = self.spawn(
            "run", "--image", f"127.0.0.1:{silent.getsockname()[1]}/x"
        )
        self.enterContext(silent.accept()[0])
        self.restart_agent()
        self.enterContext(silent.accept()[0])
        tool.terminate()
        self.assertIn("killed before it was started", tool.stderr.read())
        self.assertNothingIsLeft()


class HangingRegistryTest(ContainerTest):
    agent_flags = ("--image-pull-timeout", "1s")

    def test_pull_has_a_time_limit(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.assertIn(
            "timed out",
            self.agora(
                "run",
                "--image",
                f"127.0.0.1:{silent.getsockname()[1]}/x",
                code=125,
            ),
        )
        self.assertNothingIsLeft()
