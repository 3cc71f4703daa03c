# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""An agent's image cache without the agent, and the trees of its images."""

import contextlib
import ctypes
import hashlib
import itertools
import os
import pathlib
import shutil
import stat
import subprocess
import time

from cluster import BIN

LIBC = ctypes.CDLL(None, use_errno=True)
STARTED_NS = (int(time.time()) - 1) * 10**9


@contextlib.contextmanager
def mounted(kind, target, options=""):
    target.mkdir(exist_ok=True)
    if LIBC.mount(b"none", bytes(target), kind.encode(), 0, options.encode()):
        raise OSError(ctypes.get_errno(), f"cannot mount {options}")
    try:
        yield target
    finally:
        LIBC.umount2(bytes(target), 2)


def describe(root):
    """All that a program can learn of a tree, except for counts of links."""
    tree, first_names = {}, {}

    def add(path, name):
        info = path.lstat()
        tree[name] = facts = {
            "mode": stat.filemode(info.st_mode),
            "owner": (info.st_uid, info.st_gid),
            "device": info.st_rdev,
            "same file as": first_names.setdefault(info.st_ino, name),
            # Where no archive has a time, that of the unpacking counts.
            "time": min(info.st_mtime_ns, STARTED_NS),
            "attributes": {
                key: os.getxattr(path, key, follow_symlinks=False)
                for key in os.listxattr(path, follow_symlinks=False)},
        }
        if stat.S_ISLNK(info.st_mode):
            facts["target"] = os.readlink(path)
        elif stat.S_ISREG(info.st_mode):
            facts["contents"] = hashlib.sha256(path.read_bytes()).hexdigest()
        elif stat.S_ISDIR(info.st_mode):
            for child in sorted(os.listdir(path)):
                add(path / child, f"{name}/{child}")

    add(root, "")
    # A container's root is that of its upper directory, with a new time.
    del tree[""]["time"]
    return tree


def tree_by_umoci(image, scratch):
    """None if umoci refuses the image."""
    root = scratch / "umoci"
    shutil.rmtree(root, ignore_errors=True)
    done = subprocess.run(
        ["umoci", "raw", "unpack", "--image", image.removeprefix("oci:"), root],
        capture_output=True, umask=0o22)
    return None if done.returncode else describe(root)


class Cache:
    def __init__(self, work_dir):
        self.work_dir = pathlib.Path(work_dir)
        self.images = self.work_dir / "images"
        self.keys = (f"c{number}" for number in itertools.count())

    def start_pull(self, image, role="", size=1 << 40, stacks=True):
        """Returns the container's link to its image, and the fetcher."""
        own = self.work_dir / "containers" / next(self.keys)
        own.mkdir(parents=True)
        return own / "image", subprocess.Popen(
            [BIN / "agora-fetch", "image", self.work_dir, own.name, image,
             "missing", "insecure", str(size), "600000", role, "own-login",
             "cached", *["layers"] * stacks],
            env={"HOME": str(own)}, stderr=subprocess.PIPE, text=True,
            errors="replace", umask=0o22)

    def pull(self, image, **options):
        lease, fetcher = self.start_pull(image, **options)
        said = fetcher.communicate()[1]
        if fetcher.returncode:
            raise PullError(said)
        return lease

    def layers(self):
        """The inode of each stored layer."""
        return {path.name: path.stat().st_ino
                for path in self.images.glob("layers/*")}

    def tree(self, lease):
        """As the kernel shows it."""
        if not is_stacked(lease):
            return describe(lease / "rootfs")
        numbers = sorted((int(link.name) for link in lease.glob("[0-9]*")),
                         reverse=True)
        lower = ":".join(["top", *(f"{one}/rootfs" for one in numbers)])
        with contextlib.chdir(lease), mounted(
                "overlay", self.work_dir / "root", f"lowerdir={lower}") as root:
            return describe(root)


class PullError(Exception):
    pass


def is_stacked(lease):
    return (lease / "top").exists()
