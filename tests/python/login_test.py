# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Which cluster and credentials a client chooses. Nothing is dialed."""
import os
import pathlib
import tempfile
import unittest
from unittest import mock

import agora
from agora._login import Login, choose_login

FIRST = Login([("a", 1), ("b", 2)], "first", "CA1")
LAB = Login([("::1", 3)])


class LoginTest(unittest.TestCase):
    def setUp(self):
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        self.files = pathlib.Path(self.home, ".config/agora")
        self.files.mkdir(parents=True)
        (self.files / "login").write_text("a:1,b:2\nfirst\nCA1\n")
        (self.files / "lab.context").write_text("[::1]:3\n\n")

    def choose(self, master=None, context=None, tenant="", **env):
        with mock.patch.dict(os.environ, env, HOME=self.home, clear=True):
            return choose_login(master, context, tenant, None, None)

    def test_arguments_win_over_variables_and_those_over_context_use(self):
        self.assertEqual(self.choose(), FIRST)
        (self.files / "current-context").write_text("lab\n")
        self.assertEqual(self.choose(), LAB)
        self.assertEqual(self.choose(AGORA_CONTEXT="default"), FIRST)
        self.assertEqual(self.choose(AGORA_CONTEXT="lab", AGORA_MASTER="c:4"),
                         Login([("c", 4)]))
        self.assertEqual(self.choose(None, "default", AGORA_MASTER="c"), FIRST)
        self.assertEqual(self.choose("c", "lab"), Login([("c", 7050)]))

    def test_a_token_stays_with_its_cluster(self):
        self.assertEqual(self.choose("b:2").token, "first")
        self.assertEqual(self.choose("b:3").token, "")
        self.assertEqual(self.choose(AGORA_CA_PEM="CA2"), FIRST)
        self.assertEqual(self.choose(AGORA_TOKEN="other").token, "other")
        self.assertEqual(self.choose(context="default", AGORA_MASTER="c:4",
                                     AGORA_TOKEN="other"), FIRST)

    def test_a_url_is_the_same_cluster_in_any_spelling(self):
        (self.files / "login").write_text("https://a.example:443\nfirst\nCA1")
        self.assertEqual(self.choose("https://A.example/"),
                         Login([("https://a.example", 443)], "first", "CA1"))
        self.assertEqual(self.choose("https://a.example:444").token, "")
        self.assertEqual(self.choose("https://[::1]", AGORA_TOKEN="t"),
                         Login([("https://[::1]", 443)], "t"))

    def test_a_tenant_gets_the_highest_grant_of_a_single_sign_on(self):
        # Field 1 of the claims is the level, and field 3 the role.
        viewer, operator = (f"agoras_{claims.hex()}_00" for claims in (
            b"\x08\x03\x1a\x00", b"\x08\x02\x1a\x04team"))
        (self.files / "login").write_text(f"a:1\n{viewer} {operator}\nCA1")
        self.assertEqual([self.choose(tenant=tenant).token
                          for tenant in ("", "team/one", "teams")],
                         [viewer, operator, viewer])

    def test_a_truncated_token_is_named(self):
        (self.files / "login").write_text("a:1\nagoras_08021a04_00\nCA1")
        with self.assertRaisesRegex(agora.Error, "malformed"):
            self.choose(tenant="team")

    def test_a_wrong_setting_is_named(self):
        for text, settings in {
            "no context gone": {"context": "gone"},
            "HOST:PORT": {"master": "http://a:1"},
            "not https://HOST": {"master": "https://a/path"},
            "only sent over TLS": {"context": "lab", "master": "c:4",
                                   "AGORA_TOKEN": "t"},
            "malformed": {"AGORA_TOKEN": "a\nb"},
            "cannot read": {"AGORA_TOKEN_FILE": f"{self.home}/none"},
        }.items():
            with self.assertRaisesRegex(agora.Error, text):
                self.choose(**settings)
