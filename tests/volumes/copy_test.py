# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a move does to the data, with real agents and rsync."""
import os
import socket
import struct
import subprocess
from urllib.parse import unquote

from cluster import eventually
from move_fixture import APP, MoveTest, is_running

FILES = """mkdir -m 2750 sub; echo text >sub/file; ln sub/file hard
ln -s /etc/passwd absolute; ln -s ../.. up; mkfifo pipe; touch 'new
line'; echo start >sparse; truncate -s 16M sparse; cp /bin/true program
chown -h 1234:5678 program up sub; chmod 4755 program"""
# The owner, user 77, the group, the mask and others.
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 4, 77, 4, 4, -1,
                  16, 4, -1, 32, 0, -1)


def description_of(root):
    def describe(path):
        info = path.lstat()
        return (info.st_mode, info.st_uid, info.st_gid, info.st_nlink,
                info.st_mtime_ns,
                os.readlink(path) if path.is_symlink()
                else path.is_file() and hash(path.read_bytes()),
                {name: os.getxattr(path, name, follow_symlinks=False)
                 for name in os.listxattr(path, follow_symlinks=False)})
    return {str(path.relative_to(root)): describe(path)
            for path in root.rglob("*")}


class CopyTest(MoveTest):
    def test_a_secure_move_keeps_everything_through_a_kill(self):
        self.start(secure=True)
        self.deploy_app(cmd="trap 'echo bye >>data/last; exit' TERM; "
                            "touch ready; sleep 600 & wait")
        eventually((self.sandbox(self.task) / "ready").exists)
        subprocess.run(["sh", "-ec", FILES], cwd=self.data, check=True)
        os.setxattr(self.data / "hard", "user.color", b"red")
        os.setxattr(self.data / "hard", "system.posix_acl_access", ACL)
        before = description_of(self.data)

        self.hold_copies()
        tool = self.spawn(*self.move)
        rsync = self.await_held_copy()
        self.cluster.kill(self.target)
        eventually(lambda: not is_running(rsync))
        self.release_copies()
        self.cluster.start(self.target)
        said = tool.communicate(timeout=120)[0]
        self.assertEqual(tool.returncode, 0, said)

        moved = self.await_moved()
        after = description_of(moved)
        self.assertEqual(after, {**before, "last": after["last"]})
        self.assertLess((moved / "sparse").stat().st_blocks, 1000)
        (retained,) = self.volumes(self.source, ".retained")
        self.assertEqual(description_of(retained), after)
        metrics = self.cluster.get("/metrics/snapshot", self.target)
        self.assertGreater(metrics["volumes/moved_bytes"], 0)

    def test_a_target_that_missed_the_end_removes_its_staging_directory(self):
        self.start(agents=1)
        self.cluster.stop("agent1")
        staging = self.cluster.directory / "agent1/volumes/.incoming.1"
        (staging / "data").mkdir(parents=True)
        self.cluster.start("agent1")
        eventually(lambda: not staging.exists())

    def test_a_hung_rsync_ends_with_its_move(self) -> None:
        self.start()
        self.deploy_app()
        self.hold_copies()
        self.spawn(*self.move)
        rsync = self.await_held_copy()
        self.agora("volume", "move", APP, "--cancel")
        eventually(lambda: not is_running(rsync))
        self.await_no_staging()

    def answer_to_a_wrong_ticket(self):
        (staging,) = self.cluster.directory.glob("agent*/volumes/.incoming.*")
        fields = staging.suffix[1:], "wrong", unquote(self.data.name)
        request = b"".join(bytes([number << 3 | 2, len(text)]) + text.encode()
                           for number, text in enumerate(fields, 1))
        address = self.cluster.address[self.source].split(":")
        with socket.create_connection(address, 60) as peer:
            peer.sendall(peer.recv(8, socket.MSG_WAITALL) + struct.pack(
                ">IBQ", 9 + len(request), 6, 0) + request)
            return peer.recv(1)

    def test_a_wrong_ticket_and_a_full_target_change_nothing(self):
        self.start()
        self.deploy_app()
        (self.data / "big").write_bytes(os.urandom(8 << 20))
        self.mount(self.cluster.directory / self.target / "volumes")
        self.hold_copies()
        tool = self.spawn(*self.move)
        self.await_held_copy()
        self.assertEqual(self.answer_to_a_wrong_ticket(), b"")
        self.release_copies()
        self.assertIn("the target's disk is full",
                      tool.communicate(timeout=120)[0])
        self.await_no_staging()
        self.assertEqual(self.await_task(APP)["id"], self.task["id"])
        self.assertEqual(self.volumes(self.source), [self.data])
