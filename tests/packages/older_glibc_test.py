# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""One call of a newer function keeps the portable archive off Debian 11."""
import os
import pathlib
import platform
import unittest

import lower_glibc


@unittest.skipUnless(
    (platform.machine(), platform.libc_ver()[1]) == ("x86_64", "2.36"),
    "only a build for x86-64 on Debian 12 accepts an older C library")
class OlderGlibcTest(unittest.TestCase):
    def test_each_newer_function_has_a_stand_in(self):
        programs = pathlib.Path(os.environ["AGORA_BIN_DIR"])
        names = set().union(*(
            lower_glibc.newer_names(programs / name)
            for name in ("agora", "agorad", "agora-fetch", "agora-replay",
                         "agora-postgres", "agora-word-count",
                         "agora-word-count-executor", "../lib/libmesos.so")))
        self.assertIn("fstat", names)
        jumps = lower_glibc.jumps_for(names)
        self.assertEqual([name for name in jumps if not jumps[name]], [],
                         "add them to tools/packaging/older_glibc.c")
