# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a pull downloads and stores, for whom, and what a fault leaves."""

import contextlib
import fcntl
import hashlib
import json
import os
import pathlib
import random
import shutil
import struct
import subprocess
import tarfile
import tempfile
import threading
import unittest

from cluster import eventually
from images import entry, link, write_layout
from layer_cache import (Cache, PullError, describe, is_stacked, mounted,
                         tree_by_umoci)
from node import leave_the_host
from registries import MockRegistry

STORED = pathlib.Path(__file__).parents[1] / "compatibility/images"
MIB = 1 << 20


def sized(name, size=MIB):
    return [entry(name, random.Random(name).randbytes(size))]


def layout_of(image):
    return pathlib.Path(image.split(":")[1])


def blob_of(image, descriptor):
    return layout_of(image) / "blobs" / descriptor["digest"].replace(":", "/")


def manifest_of(image):
    index = json.loads((layout_of(image) / "index.json").read_text())
    return json.loads(blob_of(image, index["manifests"][0]).read_text())


def digests_of(image):
    return [one["digest"][7:] for one in manifest_of(image)["layers"]]


def rewrite(image, descriptor, value):
    """Makes the descriptor name a new blob."""
    data = json.dumps(value).encode()
    digest = hashlib.sha256(data).hexdigest()
    descriptor.update(digest=f"sha256:{digest}", size=len(data))
    blob_of(image, descriptor).write_bytes(data)


@contextlib.contextmanager
def edited_manifest(image):
    manifest = manifest_of(image)
    yield manifest
    file = layout_of(image) / "index.json"
    index = json.loads(file.read_text())
    rewrite(image, index["manifests"][0], manifest)
    file.write_text(json.dumps(index))


class LayerStoreTest(unittest.TestCase):
    def setUp(self):
        leave_the_host()
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        self.files = self.enterContext(mounted("tmpfs", pathlib.Path(scratch)))
        self.cache = Cache(self.files / "work")
        self.registry = self.enterContext(MockRegistry(None))

    def layout(self, *layers):
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.files))
        return write_layout(directory, *layers, has_base=False)

    def serve(self, image):
        self.registry.image = image
        self.registry.paths.clear()
        return f"{self.registry.address}/app:v{layout_of(image).name}"

    def downloads(self, image, **options):
        """Pulls it, and returns how often each layer was downloaded."""
        self.assertWhole(self.cache.pull(self.serve(image), **options), image)
        return [self.registry.count(one) for one in digests_of(image)]

    def assertWhole(self, lease, image):
        self.assertEqual(self.cache.tree(lease),
                         tree_by_umoci(image, self.files))

    def test_known_layers_are_neither_downloaded_nor_unpacked(self):
        base, middle, last = sized("base"), sized("middle"), sized("last")
        self.assertEqual(self.downloads(self.layout(base, middle, last)),
                         [1, 1, 1])
        before = self.cache.layers()
        self.assertEqual(self.downloads(self.layout(base, sized("new"), last)),
                         [0, 1, 0])
        self.assertLess(before.items(), self.cache.layers().items())
        self.assertEqual(len(self.cache.layers()), 4)
        # umoci needs all blobs.
        hard = [link("hard", "base", tarfile.LNKTYPE)]
        self.assertEqual(self.downloads(self.layout(base, hard)), [1, 1])

    def test_zstd_layers_are_stacked_or_flattened(self):
        base = sized("base")
        for last, stacks in (entry("own"), True), (
                link("hard", "base", tarfile.LNKTYPE), False):
            plain = self.layout(base, [last])
            image = f"oci:{layout_of(plain)}-zstd:latest"
            subprocess.check_output(
                ["skopeo", "copy", "--dest-compress-format=zstd", plain, image])
            lease = self.cache.pull(image)
            self.assertWhole(lease, plain)
            self.assertEqual(is_stacked(lease), stacks)

    def test_layers_download_side_by_side(self):
        image = self.layout(sized("a"), sized("b"), sized("c"))
        together, read = threading.Barrier(3, timeout=60), self.registry.read

        def read_together(name):
            if name[7:] in digests_of(image):
                together.wait()
            return read(name)

        self.registry.read = read_together
        self.assertEqual(self.downloads(image), [1, 1, 1])

    def test_each_tenant_downloads_a_shared_layer_once(self):
        base = sized("base")
        first, second = self.layout(base), self.layout(base, sized("own"))
        for role in "alpha", "bravo":
            self.assertEqual(self.downloads(first, role=role), [1])
            self.assertEqual(self.downloads(second, role=role), [0, 1])
        self.assertEqual(len(self.cache.layers()), 2)

    def test_naming_another_tenants_layer_gives_no_access(self):
        image = self.layout(sized("private"))
        self.downloads(image, role="alpha")
        [layer] = manifest_of(image)["layers"]
        self.registry.faults = {layer["digest"]: [404] * 9}
        with self.assertRaisesRegex(PullError, "reading blob"):
            self.cache.pull(self.serve(image), role="bravo")
        self.registry.faults = {}
        blob_of(image, layer).write_bytes(bytes(layer["size"]))
        with self.assertRaisesRegex(PullError, "igest did not match"):
            self.cache.pull(self.serve(image), role="bravo")
        with edited_manifest(image) as manifest:
            manifest["layers"][0].update(
                urls=[f"http://{self.registry.address}/v2/"],
                mediaType=layer["mediaType"].replace(
                    "layer.", "layer.nondistributable."))
        self.assertRaises(PullError, self.cache.pull, self.serve(image),
                          role="bravo")

    def test_wrong_diff_id_is_refused_and_spoils_no_layer(self):
        honest, lying = self.layout(sized("a")), self.layout(sized("b"))
        with edited_manifest(lying) as manifest:
            config = blob_of(honest, manifest_of(honest)["config"])
            rewrite(lying, manifest["config"], json.loads(config.read_text()))
        # With a new layer, and with a stored one.
        for image in honest, self.layout(sized("b")):
            with self.assertRaisesRegex(PullError, "diffid"):
                self.cache.pull(lying, role="bravo")
            self.assertWhole(self.cache.pull(image, role="bravo"), image)

    def test_layer_writes_nowhere_else(self):
        first = self.layout([entry("kept", b"kept")])
        lease = self.cache.pull(first, role="alpha")
        other = (lease / "1/rootfs").resolve()
        before = describe(other)
        soft, hard = link("out", str(other)), tarfile.LNKTYPE
        for layer in (
            [soft, entry("out/kept", b"changed")],
            [soft, entry("out/.wh.kept")],
            [soft, entry("out/.wh..wh..opq")],
            [soft, entry("out", type=tarfile.DIRTYPE, mode=0o700)],
            [soft, link("own", "out/kept", hard)],
            [link("own", f"{other}/kept", hard)],
            [link("own", f"{other}/kept"), entry("own", b"changed")],
        ):
            with contextlib.suppress(PullError):
                self.cache.pull(self.layout(layer), role="bravo")
            self.assertEqual(describe(other), before)
            self.assertEqual((other / "kept").stat().st_nlink, 1)

    def test_eviction_counts_a_layer_once_and_spares_those_in_use(self):
        base, size = sized("base", 4 * MIB), 8 * MIB + MIB // 2
        images = [self.layout(base, sized(name)) for name in "abcde"]
        used = self.cache.pull(images[0], size=size)
        for image in images[1:]:
            self.cache.pull(image, size=size).unlink()
        self.assertEqual(
            set(self.cache.layers()),
            {one for image in images if image != images[1]
             for one in digests_of(image)})
        other = self.layout(sized("other", 8 * MIB))
        self.cache.pull(other, size=size).unlink()
        self.assertWhole(used, images[0])
        used.unlink()
        last = self.layout(sized("last", 8 * MIB))
        self.cache.pull(last, size=size)
        self.assertEqual(list(self.cache.layers()), digests_of(last))

    def test_layer_that_is_evicted_during_a_download_comes_again(self):
        base, read = sized("base"), self.registry.read
        self.cache.pull(self.layout(base)).unlink()
        image, other = self.layout(base, sized("new")), self.layout(sized("b"))

        def evict_and_read(name):
            if name[7:] == digests_of(image)[1]:
                self.cache.pull(other, size=MIB * 3 // 2)
            return read(name)

        self.registry.read = evict_and_read
        self.assertEqual(self.downloads(image), [1, 1])
        self.assertEqual(len(self.cache.layers()), 3)

    def test_cache_keeps_a_thousand_images_however_small(self):
        first = self.cache.pull(self.layout(sized("base")))
        stacked = first.resolve()
        for number in range(1005):
            shutil.copytree(stacked, stacked.with_name(f"{number:064x}"),
                            symlinks=True)
        self.cache.pull(self.layout(sized("new")))
        self.assertEqual(len(list(stacked.parent.iterdir())), 1000)
        self.assertTrue(stacked.exists())

    def test_known_layers_count_towards_an_images_size(self):
        base = sized("base", 2 * MIB)
        self.cache.pull(self.layout(base), size=3 * MIB)
        with self.assertRaisesRegex(PullError, "--image-cache-size"):
            self.cache.pull(self.layout(base, sized("more", 2 * MIB)),
                            size=3 * MIB)

    def test_eviction_spares_the_layers_of_a_pull_and_a_kill_leaves_none(self):
        base = sized("base")
        self.cache.pull(self.layout(base)).unlink()
        [known] = self.cache.layers()
        image = self.layout(base, [entry(f"d/{n}") for n in range(3000)])
        # Another pull of the role seems to be unpacking the new layer.
        with open(self.cache.images / "locks/pulls", "r+") as locks:
            name = f" layer {digests_of(image)[1]} 0".encode()
            byte = int(hashlib.sha256(name).hexdigest()[:15], 16)
            fcntl.lockf(locks, fcntl.LOCK_EX, 1, byte)
            _, fetcher = self.cache.start_pull(image)
            self.enterContext(fetcher)
            self.addCleanup(fetcher.kill)
            eventually(lambda: list(self.cache.images.glob("staging/*/image")))
            self.cache.pull(self.layout(sized("other")), size=MIB * 3 // 2)
            self.assertEqual(len(list(self.cache.images.glob("stacked/*"))), 1)
            self.assertIn(known, self.cache.layers())
        while fetcher.poll() is None:
            with contextlib.suppress(OSError):
                if list(self.cache.images.glob("staging/*/layers/*/rootfs/d")):
                    fetcher.kill()
        self.assertWhole(self.cache.pull(image), image)

    def test_power_loss_leaves_no_half_layer(self):
        disk, work = self.files / "disk", self.files / "ext4"
        work.mkdir()
        subprocess.check_output(["mkfs.ext4", "-q", disk, "64M"])
        mount = ["mount", "-o", "loop", disk, work]
        if subprocess.run(mount, capture_output=True).returncode:
            self.skipTest("this host has no loop devices")
        self.addCleanup(subprocess.run, ["umount", work])
        self.cache = Cache(work)
        image = self.layout(sized("a"), sized("b"))
        self.cache.pull(image)
        # EXT4_IOC_SHUTDOWN writes the journal, but drops the files' contents.
        root = os.open(work, os.O_RDONLY)
        fcntl.ioctl(root, 0x8004587D, struct.pack("I", 1))
        os.close(root)
        subprocess.run(["umount", work], check=True)
        subprocess.run(mount, check=True)
        self.assertEqual(self.downloads(self.layout(sized("b"), sized("a"))),
                         [0, 0])

    def test_older_agent_gets_a_flat_image(self):
        image = self.layout(sized("a"), sized("b"))
        lease = self.cache.pull(image, stacks=False)
        self.assertFalse(is_stacked(lease))
        self.assertWhole(lease, image)

    def test_stored_caches_serve_without_their_registry(self):
        for archive in "flat-1.tar.xz", "stacked-1.tar.xz":
            shutil.rmtree(self.cache.images, ignore_errors=True)
            self.cache.work_dir.mkdir(exist_ok=True)
            subprocess.run(["tar", "-xf", STORED / archive, "--xattrs",
                            "--xattrs-include=*"],
                           cwd=self.cache.work_dir, check=True)
            lease = self.cache.pull("127.0.0.1:1/stored:1", role="alpha")
            # These evict all that is not in use.
            for name in "ab":
                self.cache.pull(self.layout(sized(name)), size=MIB * 3 // 2)
            tree = self.cache.tree(lease)
            self.assertEqual(list(tree), ["", "/d", "/d/new", "/e", "/e/new"])
            self.assertEqual(tree["/d"]["owner"], (7, 0))
