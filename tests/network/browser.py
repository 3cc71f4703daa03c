# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A headless Chromium, driven by the DevTools protocol on a pair of pipes."""
import contextlib
import itertools
import json
import pathlib
import subprocess
import tempfile

# Chromium reads commands from descriptor 3, and answers on 4.
START = 'exec chromium "$@" 3<&0 4>&1 </dev/null >>chromium.log 2>&1'
# Root can have no sandbox, and the cluster's CA is not in the browser.
FLAGS = ("--headless", "--no-sandbox", "--ignore-certificate-errors",
         "--remote-debugging-pipe", "--disable-background-networking",
         "--disable-component-update", "--disable-gpu", "--disable-quic",
         "--disable-sync", "--no-first-run", "--no-proxy-server")


class Browser:
    def __init__(self, process):
        self._process, self._numbers = process, itertools.count(1)

    def _await(self, is_wanted):
        while True:
            text = bytearray()
            while (byte := self._process.stdout.read(1)) != b"\0":
                assert byte, "Chromium has ended; see chromium.log"
                text += byte
            if is_wanted(message := json.loads(text)):
                return message

    def call(self, method, session=None, **parameters):
        command = {"id": next(self._numbers), "method": method,
                   "params": parameters, **(session or {})}
        self._process.stdin.write(json.dumps(command).encode() + b"\0")
        self._process.stdin.flush()
        answer = self._await(lambda one: one.get("id") == command["id"])
        assert "error" not in answer, answer
        return answer["result"]

    def evaluate(self, url, expression):
        """Its value on that page, in a profile without open connections."""
        profile = self.call("Target.createBrowserContext")
        tab = self.call("Target.createTarget", url="about:blank", **profile)
        session = self.call("Target.attachToTarget", flatten=True, **tab)
        loaded = self.call("Page.navigate", session, url=url)
        assert "errorText" not in loaded, loaded
        answer = self.call("Runtime.evaluate", session, expression=expression,
                           awaitPromise=True, returnByValue=True)
        assert "exceptionDetails" not in answer, answer
        self.call("Target.disposeBrowserContext", **profile)
        return answer["result"]["value"]


@contextlib.contextmanager
def started(name, address, *flags):
    """It resolves only `name`. Its files stay in the current directory."""
    home = pathlib.Path(tempfile.mkdtemp(prefix="chromium-", dir=".")).resolve()
    with subprocess.Popen(
            ["sh", "-c", START, "chromium", *FLAGS, f"--user-data-dir={home}",
             f"--host-resolver-rules=MAP {name} {address}, MAP * ~NOTFOUND",
             *flags], env={"HOME": home, "PATH": "/usr/bin"},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        # It ends when its pipes are closed.
        yield Browser(process)
