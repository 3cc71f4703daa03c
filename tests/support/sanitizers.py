# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""For tests that instrumented programs are too slow or too large to pass."""
import os
import unittest

# The presets of both sanitizers set one of these.
IS_SANITIZED = not {"ASAN_OPTIONS", "TSAN_OPTIONS"}.isdisjoint(os.environ)

needs_full_speed = unittest.skipIf(
    IS_SANITIZED, "too much work for a build with a sanitizer")
