# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Random layers give the tree that umoci gives, stacked or flattened.

AGORA_SEEDS="$(seq 2000)" tries other seeds.
"""

import collections
import os
import pathlib
import random
import struct
import tarfile
import tempfile
import unittest

from images import entry, link, write_layout
from layer_cache import (STARTED_NS, Cache, PullError, is_stacked, mounted,
                         tree_by_umoci)
from node import leave_the_host

DIRECTORIES = "a", "b", "c"
# An accent that is not composed, bytes that are no UTF-8, and a long name.
FILES = "f", "g", "e\u0301", "\udcff", "n" * 120
NET_RAW = struct.pack("<5I", 0x2000001, 1 << 13, 0, 0, 0).decode(
    errors="surrogateescape")


def directory(name, **fields):
    return entry(name, type=tarfile.DIRTYPE, **fields)


class Layers:
    """Draws layers over few names, so that they meet each other's files."""

    def __init__(self, seed):
        self.draws = random.Random(seed)
        # Many images of each kind: as builders write them, and wild ones.
        self.wildness = self.draws.choice((0, 0, 0.01, 0.03, 0.1))
        self.omits_parents = self.draws.choice((0, 0.3, 1))
        self.files = []
        self.parents = set()

    def is_wild(self):
        return self.draws.random() < self.wildness

    def attributes(self, *modes):
        pick = self.draws.choice
        return {
            "mode": pick(modes), "uid": pick((0, 7, 3_000_000)),
            "gid": pick((0, 8)), "mtime": pick((0, 1000, 2000.5)),
            "pax_headers": pick((
                {}, {}, {"SCHILY.xattr.trusted.note": pick("xy")},
                {"SCHILY.xattr.security.capability": NET_RAW}))}

    def directory(self, path):
        modes = 0o755, 0o700, 0o1777, 0o2775 if self.is_wild() else 0o750
        return directory(path, **self.attributes(*modes))

    def file(self, path, own_files):
        pick = self.draws.choice
        fields = self.attributes(0o644, 0o4755, 0o2750, 0)
        targets = self.files if self.is_wild() else own_files
        kind = pick(("file", "file", "hard", "soft", "special"))
        if kind == "hard" and targets:
            return link(path, pick(targets), tarfile.LNKTYPE)
        if kind == "soft":
            target = pick(("a", "/b", "/a/c", "f", ".", "e\u0301"))
            return entry(path, type=tarfile.SYMTYPE, linkname=target, **fields)
        if kind == "special":
            return entry(path, devmajor=0 if self.is_wild() else 1, **fields,
                         type=pick((tarfile.FIFOTYPE, tarfile.CHRTYPE)))
        return entry(path, self.draws.randbytes(pick((0, 9, 700))), **fields)

    def fill(self, parent, depth, own_files, is_hidden=False):
        chance = self.draws.random
        deletes = parent.lstrip("./") in self.parents or self.is_wild()
        self.parents.add(parent.lstrip("./"))
        if deletes and chance() < 0.25 and (depth > 0 or self.is_wild()):
            is_hidden = not self.is_wild()
            yield entry(f"{parent}.wh..wh..opq")
        names = FILES + DIRECTORIES * (2 if depth < 3 else 0)
        for name in self.draws.sample(names, 4):
            path = parent + name
            if path in self.drawn:
                continue
            self.drawn.add(path)
            if deletes and chance() < 0.2:
                yield entry(f"{parent}.wh.{name}")
                if not self.is_wild():
                    continue
            if name in DIRECTORIES and chance() < 0.95:
                if is_hidden or chance() >= self.omits_parents:
                    yield self.directory(path)
                yield from self.fill(
                    f"{path}/", depth + 1, own_files, is_hidden)
            else:
                yield self.file(path, own_files)
                own_files.append(path)
                self.files.append(path)

    def layer(self):
        self.drawn = set()
        root = self.draws.choice(("", "./", "/"))
        entries = [self.directory("./")] * (self.draws.random() < 0.3)
        entries += self.fill(root, 0, [])
        for index in range(len(entries)):
            if self.is_wild():
                moved = entries[index] if self.is_wild() else entries.pop(index)
                entries.insert(self.draws.randint(0, len(entries)), moved)
        return entries

    def image(self):
        layers = [self.layer() for _ in range(self.draws.randint(2, 4))]
        if self.draws.random() < 0.3:
            layers.append(self.draws.choice(layers))
        return layers


class LayerTreesTest(unittest.TestCase):
    def setUp(self):
        leave_the_host()
        scratch = self.enterContext(tempfile.TemporaryDirectory())
        self.files = self.enterContext(mounted("tmpfs", pathlib.Path(scratch)))
        self.cache = Cache(self.files / "work")

    def compare(self, layers):
        """Returns how the image is stored."""
        layout = pathlib.Path(tempfile.mkdtemp(dir=self.files))
        image = write_layout(layout, *layers, has_base=False)
        expected = tree_by_umoci(image, self.files)
        if expected is None:
            self.assertRaises(PullError, self.cache.pull, image)
            return "refused"
        lease = self.cache.pull(image, size=1 << 22)
        tree = self.cache.tree(lease)
        # umoci touches a directory in which it makes an implicit one.
        for name, facts in expected.items():
            if facts.get("time") == STARTED_NS and name in tree:
                tree[name]["time"] = STARTED_NS
        for name in sorted({*tree, *expected}):
            self.assertEqual(tree.get(name), expected.get(name), name)
        kind = "stacked" if is_stacked(lease) else "flat"
        lease.unlink()
        return kind

    def test_random_layers(self):
        seeds = os.environ.get("AGORA_SEEDS", "").split() or range(30)
        kinds = collections.Counter()
        for seed in seeds:
            with self.subTest(seed=seed):
                kinds[self.compare(Layers(int(seed)).image())] += 1
        print(dict(kinds))
        self.assertGreaterEqual(kinds["stacked"], len(seeds) // 4)

    def test_ordinary_layers_are_stacked(self):
        base = [directory("d", mode=0o1770, uid=7, mtime=5), entry("d/old"),
                directory("d/e", gid=8), entry("d/e/old"), link("l", "d")]
        for name, *layers in (
            ("implicit parents", [entry("d/e/new")], [entry("d/more")]),
            ("whiteouts", [entry("d/.wh.old"), entry(".wh.l")]),
            ("whiteout of nothing", [directory("n"), entry("n/.wh.x")]),
            ("opaque", [entry("d/.wh..wh..opq"), entry("d/.wh.old")]),
            ("directory for a link", [directory("l"), entry("l/new")]),
            ("a layer twice", [], [entry(".wh.d")], [], base),
        ):
            with self.subTest(name):
                self.assertEqual(self.compare([base, *layers]), "stacked")

    def test_layers_that_overlayfs_would_show_otherwise_are_flattened(self):
        base = [directory("d", mode=0o2770, gid=8), entry("d/old"),
                link("l", "d")]
        for name, *layer in (
            ("through a lower link", entry("l/new")),
            ("hard link", link("new", "d/old", tarfile.LNKTYPE)),
            ("inherited group", entry("d/implicit/new")),
            ("opaque root", entry(".wh..wh..opq"), entry("new")),
            ("whiteout in nothing", entry("n/.wh.x")),
            ("deleted and made", entry(".wh.d"), directory("d")),
        ):
            with self.subTest(name):
                self.assertEqual(self.compare([base, layer]), "flat")
