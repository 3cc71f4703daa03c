# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""WireGuard: the kernel's if it has one, else wireguard-go."""
import contextlib

import fixture
from fixture import killed
from links import captured
from peers import app, wait

SECRET = "a-secret-of-the-shop"


class EncryptionTest(fixture.TwoMachinesTest):
    init_flags = ("--encrypt",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.db, cls.web, cls.stranger = cls.deploy(
            app("/db", cls.one, allow=["/web"]), app("/web", cls.two),
            app("/stranger", cls.two))

    def setUp(self):
        super().setUp()
        self.web.await_answer("db", self.db)

    @contextlib.contextmanager
    def expecting(self, clear_text):
        with captured(self.two, "eth0") as frames:
            yield
        self.assertEqual(SECRET.encode() in frames, clear_text)

    def test_cable_has_no_clear_text_and_policy_holds(self):
        with self.expecting(clear_text=False):
            self.assert_reaches(self.web, "db", self.db, text=SECRET * 500)
        self.assert_denied(self.stranger, self.db.address)

    def test_connection_outlasts_the_agent(self):
        answer = self.web.ask_held("db")
        with killed(self.two, "agent"):
            self.assertEqual(self.web.ask_held("db"), answer)
        self.web.await_answer("db", self.db)
        self.assertEqual(self.web.ask_held("db")[0], "/db")

    def test_deleted_device_comes_back_without_clear_text(self):
        with self.expecting(clear_text=False):
            self.two.shell("ip link delete $(wg show interfaces)")
            self.web.await_answer(self.db.address, self.db, kind="udp",
                                  text=SECRET)

    def test_encryption_is_switched_under_running_tasks(self):
        for flag, is_clear in ("--no-encrypt", True), ("--encrypt", False):
            self.site.agora("network", "enable", flag)
            for host in self.site.hosts:
                wait(f"{host.address} has followed", lambda: is_clear
                     != ("agora-wg" in host.shell("ip link")))
            self.web.await_answer("db", self.db)
            with self.expecting(clear_text=is_clear):
                self.assert_reaches(self.web, "db", self.db, text=SECRET * 500)
