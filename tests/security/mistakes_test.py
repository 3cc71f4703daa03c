# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A newcomer's mistakes with addresses and tokens get advice that helps."""

from secure import SecureTest


class MistakesTest(SecureTest):
    def test_a_page_of_the_web_ui_is_no_address(self):
        done = self.tool("status", env={"AGORA_MASTER": "https://host/ui/"})
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn("https://HOST:PORT", done.stderr)

    def test_a_role_without_a_scheduler_is_named(self):
        self.cluster.start_services()
        token = self.create_token("--level=operator", "--role=shop")
        done = self.tool("app", "list", "--timeout=3s", token=token)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("limited to the role shop", done.stderr)
