# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Real members under real faults. FAULTS=N sets their number."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import tarfile
import unittest

import agora
from agora.actors import Service
from bank_judge import Callers, balances_of, check_sum, release
from cluster import BIN, eventually
from members import Members

FIXTURES = pathlib.Path(__file__).parents[1] / "compatibility/actors"
# Only the namespace of tests/support/isolated may get packet filters.
MAY_FILTER = os.geteuid() == 0 and "eth0" not in dict(
    socket.if_nameindex()).values()


class MembersTest(unittest.TestCase):
    def start(self, backup=None, **options):
        members = self.enterContext(Members(**options)).found(backup)
        service = Service(members.url(), timeout=240)
        self.addCleanup(service.close)
        return members, service


class FaultsTest(MembersTest):
    def test_answered_calls_survive_faults_an_upgrade_and_a_restore(self):
        members, service = self.start(shards=2, has_groups=MAY_FILTER)
        callers = Callers(service)
        self.addCleanup(callers.stop)
        chance = random.Random(1)
        faults = [
            "kill", "pause", "wipe", "kill all", *["cut off"] * MAY_FILTER]
        for number in range(int(os.environ.get("FAULTS", len(faults)))):
            shard = chance.randrange(2)
            member = (members.leader(shard) if chance.random() < 0.8 else
                      chance.choice(members.shards[shard]))
            fault = faults[number % len(faults)]
            if fault in ("pause", "cut off"):
                with member.paused() if fault == "pause" else member.cut_off():
                    callers.await_answers()
            else:
                struck = members.shards[shard] if fault == "kill all" else [
                    member]
                for each in struck:
                    each.stop()
                if fault != "kill all":
                    callers.await_answers()
                if fault == "wipe":
                    member.wipe()
                for each in struck:
                    each.start()
            members.await_ready()
        members.program = release(members.program, "2",
                                  members.directory / "second")
        for member in members.all:
            self.assertEqual(member.stop(signal.SIGTERM), 0)
            member.start()
            members.await_ready()
        backup = members.command("backup")
        callers.await_answers()
        callers.check()
        check_sum(self.start(backup, shards=2, size=1)[1])
        print(f"{callers.answers} answers")


class HandlersTest(MembersTest):
    def test_failing_handler_costs_only_its_own_message(self):
        members, service = self.start(size=1)
        callers = Callers(service, threads=2)
        self.addCleanup(callers.stop)

        def problem(message, fields=None):
            with self.assertRaises(agora.Refused) as refusal:
                service.call("counter/a", message, fields)
            self.assertEqual(refusal.exception.code, "handler_failed")
            return str(refusal.exception)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            hang = pool.submit(problem, "Fail", {"way": "HANG"})
            service.call("counter/a", "Forward", {"to": "b", "crash": {}})
            self.assertIn("not returned within 5 s", hang.result())
        self.assertIn("the ledger is torn", problem("Fail", {"way": "THROW"}))
        self.assertIn("bad_alloc", problem("Fail", {"way": "LEAK"}))
        self.assertIn("signal 11", problem("Crash"))
        callers.check()
        letter, = json.loads(members.command("letters", "drop",
                                             ""))["deadLetters"]
        self.assertEqual((letter["actor"], letter["sender"]),
                         ("counter/b", "counter/a"))
        self.assertFalse(
            json.loads(members.command("show", "counter/b"))["deadLetters"])
        self.assertEqual(members.all[0].log().count("member up"), 2)


class CallersTest(MembersTest):
    def test_typed_handles_get_replies_and_errors(self):
        members, _ = self.start(size=1)
        self.assertEqual(
            subprocess.check_output(
                [BIN / "probe-client",
                 members.url(), "check"], text=True).splitlines(),
            ["9", "invalid_argument: the amount is out of range", "cleared"])

    def test_curl_needs_the_token_and_gets_exact_json(self):
        members, service = self.start(size=1)
        ca = members.directory / "ca.pem"
        ca.write_bytes(members.command("ca"))

        def curl(path, body="", *flags, token="sesame"):
            text = subprocess.check_output([
                "curl", "-s", "--cacert", ca, "-w", " %{http_code}", "-d", body,
                *(["--oauth2-bearer", token] if token else []), *flags,
                f"https://localhost:{members.all[0].ports[1]}{path}"],
                                           text=True)
            return int(text[-3:]), text[:-4]

        for token in ("", "wrong"):
            self.assertEqual(curl("/account/a/Deposit", token=token)[0], 401)
        self.assertEqual(curl("/account/a/GetBalance"), (200, '{"balance":0}'))
        for _ in range(2):
            self.assertEqual(
                curl("/account/a/Deposit", '{"amount": 9007199254740993}', "-H",
                     "Idempotency-Key: once"),
                (200, '{"balance":9007199254740993}'))
        for path, body, status, text in (("/account/a/Deposit", '{"amout": 1}',
                                          400, "amout: no such field"),
                                         ("/account/a/Deposit",
                                          '{"amount": 1.5}', 400,
                                          "whole number"),
                                         ("/account/a/Deposit", "amount=1", 400,
                                          "no JSON"),
                                         ("/account/a/Withdraw", "", 404,
                                          "only Deposit, Transfer"),
                                         ("/account/%00/Deposit", "", 400,
                                          "zero byte"),
                                         ("/account/a%2F/Deposit", "", 400,
                                          "no '/'"),
                                         ("/account/b/Transfer",
                                          '{"to": "a", "amount": 1}', 409,
                                          "money")):
            answer = curl(path, body)
            self.assertEqual(answer[0], status, answer)
            self.assertIn(text, answer[1])
        for amount, key in enumerate(("a+b", "..", "ä 1?", "a%2Fb"), 1):
            self.assertEqual(
                service.call(f"account/{key}", "Deposit", {"amount": amount}),
                {"balance": amount})

    def test_stopping_member_answers_each_call_that_has_acted(self):
        members, _ = self.start(size=1)
        members.variables.update(ACTORS_KEY="", ACTORS_TOKEN="")
        member, = members.all
        member.stop()
        members.start()
        answered = []

        def call_until_refused():
            link = http.client.HTTPConnection("127.0.0.1", member.ports[1])
            with contextlib.closing(link), contextlib.suppress(OSError):
                while True:
                    link.request("POST", "/counter/a/Increment")
                    with link.getresponse() as reply:
                        reply.read()
                        if reply.status == 200:
                            answered.append(reply)

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            callers = [pool.submit(call_until_refused) for _ in range(16)]
            eventually(lambda: len(answered) > 100)
            member.stop(signal.SIGTERM)
            for caller in callers:
                caller.result()
        members.start()
        service = Service(members.url())
        self.addCleanup(service.close)
        self.assertEqual(service.call("counter/a", "Read")["value"],
                         len(answered))

    def test_member_of_another_service_is_refused(self):
        members, _ = self.start(size=1)
        url = members.url()
        members.variables["ACTORS_KEY"] = "another"
        stranger = Service(members.url(), timeout=1)
        with self.assertRaisesRegex(agora.Unavailable, "certificate"):
            stranger.call("account/a", "GetBalance")
        with self.assertRaises(agora.Refused):
            Service(url.replace("sesame",
                                "wrong")).call("account/a", "GetBalance")
        with self.assertRaisesRegex(ValueError, "TYPE/KEY"):
            Service(url).call("account", "GetBalance")
        with self.assertRaisesRegex(TypeError, "are a dict"):
            Service(url).call("account/a", "Deposit", '{"amount": 9}')


class StoredTest(MembersTest):
    """WRITE_FIXTURES=1 writes them."""
    def write_fixtures(self):
        members, service = self.start(shards=2, size=1)
        for amount, key in enumerate("abcdef", 1):
            service.call(f"account/{key}", "Deposit", {"amount": amount},
                         key="first")
        service.call("relay/a", "Remind", {"to": "b", "delay_ms": 10**13})
        service.call("counter/a", "Forward", {"to": "b", "fail": {}})
        eventually(
            lambda: json.loads(members.command("show", "relay/b"))["timers"])
        eventually(lambda: b"refused" in members.command("letters", "list", ""))
        FIXTURES.mkdir(exist_ok=True)
        (FIXTURES / "actors-1.backup").write_bytes(members.command("backup"))
        service.call("counter/last", "Increment")
        (members.directory / "logs").write_text(
            members.variables["ACTORS_LOGS"])
        for member in members.all:
            member.stop()
        subprocess.run([
            "tar", "--create", "--xz", "--sparse", "--exclude", "LOG*",
            "--file", FIXTURES / "actors-1.tar.xz", "--directory",
            members.directory, "logs", "0-0/data", "1-0/data"], check=True)

    def check_stored(self, members, service):
        service.call("account/a", "Deposit", {"amount": 1}, key="first")
        self.assertEqual(balances_of(service), dict(zip("abcdef", range(1, 7))))
        self.assertEqual(
            len(json.loads(members.command("show", "relay/b"))["timers"]), 1)
        self.assertIn(b"it is refused", members.command("letters", "list", ""))

    def test_opens_stored_shards_and_backup(self):
        if os.environ.get("WRITE_FIXTURES"):
            self.write_fixtures()
        self.check_stored(
            *self.start((FIXTURES /
                         "actors-1.backup").read_bytes(), shards=2, size=1))
        members = self.enterContext(Members(shards=2, size=1))
        with tarfile.open(FIXTURES / "actors-1.tar.xz") as archive:
            archive.extractall(members.directory)
        members.variables["ACTORS_LOGS"] = (members.directory /
                                            "logs").read_text()
        members.start()
        service = Service(members.url())
        self.addCleanup(service.close)
        self.check_stored(members, service)
        self.assertEqual(service.call("counter/last", "Read")["value"], 1)
