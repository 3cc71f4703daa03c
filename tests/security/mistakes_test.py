# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A newcomer's mistakes with addresses and tokens get advice that helps."""

from secure import SecureTest


class MistakesTest(SecureTest):
    def test_the_address_of_the_web_ui_names_the_masters_port(self):
        done = self.tool("status", env={"AGORA_MASTER": "https://host:5050"})
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("7050", done.stderr)

    def test_a_role_without_a_scheduler_is_named(self):
        self.cluster.start_services()
        token = self.create_token("--level=operator", "--role=shop")
        done = self.tool("app", "list", "--timeout=3s", token=token)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("limited to the role shop", done.stderr)
