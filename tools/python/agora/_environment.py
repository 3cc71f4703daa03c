# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A worker's `requirements`: finds them on its machine, or installs them.

The cache is the sandboxes of the tenant's earlier workers. No other place that
a confined task can write outlives it, and the agent already bounds sandboxes
by their age, the disk's headroom and the tenant's quota.
"""
from __future__ import annotations

import fcntl
import glob
import os
import re
import shutil
import site
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from importlib.util import find_spec
from pathlib import Path
from typing import Callable

from ._bootstrap import SANDBOXES, digest, write_files
from ._channel import Channel
from ._imports import is_standard, prepend

INSTALL_SECONDS = 1800
OUTPUT_BYTES_LIMIT = 8000
COMPLETE = ".complete"
# In the names of all settings that say where libraries come from.
SOURCE = re.compile(r"index|find.links", re.IGNORECASE)


class InstallError(Exception):
    pass


def variables_of(files: dict[str, bytes]) -> list[tuple[str, str]]:
    """The installer's options, and those that it expands in the files."""
    text = b"".join(files.values()).decode()
    return sorted((name, value) for name, value in os.environ.items()
                  if name.startswith(("PIP_", "UV_")) or f"${{{name}}}" in text)


def has_url(files: dict[str, bytes]) -> bool:
    return "://" in repr(variables_of(files)) or any(
        b"://" in re.sub(rb"(?m)(^|\s)#.*", b"", one) for one in files.values())


def source_variables(prefix: str) -> list[str]:
    return sorted(name for name in os.environ
                  if name.startswith(prefix) and SOURCE.search(name))


def pip_files_name_source() -> bool:
    setting = os.environ.get
    if setting("PIP_CONFIG_FILE") == os.devnull:
        return False
    bases = [*(setting("XDG_CONFIG_DIRS") or "/etc/xdg").split(":"),
             setting("XDG_CONFIG_HOME") or "~/.config"]
    folders = ["/etc", "~/.pip", sys.prefix, *(f"{base}/pip" for base in bases)]
    for file in (setting("PIP_CONFIG_FILE", ""),
                 *(f"{folder}/pip.conf" for folder in folders)):
        with suppress(OSError):
            if SOURCE.search(
                    Path(os.path.expanduser(file)).read_text(errors="replace")):
                return True
    return False


def choose_uv() -> str | None:
    """Returns the path of uv, or None for pip.

    Each ignores the other's settings, and would take a private library's name
    from the public index.
    """
    if source_variables("PIP_"):
        return None
    uv = shutil.which("uv")
    if not (variables := source_variables("UV_")):
        return None if pip_files_name_source() else uv
    if not uv:
        raise InstallError(f"{variables[0]} is set, but the worker's PATH has "
                           "no uv; install it, or set PIP_INDEX_URL")
    return uv


def name_of(requirements: tuple[dict[str, bytes], str]) -> str:
    # Nothing is synced, so a power loss may have left incomplete files.
    boot = Path("/proc/sys/kernel/random/boot_id").read_text()
    options = variables_of(requirements[0]), choose_uv()
    return "environment-" + digest(repr(
        (requirements, sys.version, sys.executable, boot, options)).encode())


def try_lock(folder: object, held: ExitStack) -> bool:
    descriptor = os.open(str(folder), os.O_RDONLY)
    held.callback(os.close, descriptor)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def installer(channel: Channel, folder: str) -> list[str]:
    if uv := choose_uv():
        return [uv, "pip", "install", "--python", sys.executable, "--no-cache",
                "--compile-bytecode"]
    pip = ["-m", "pip"]
    if not find_spec("pip"):
        if not (files := channel.ask("package", "pip")):
            raise InstallError("neither the agent nor the client has pip")
        write_files(f"{folder}/installer", files)
        pip = [f"{folder}/installer/pip/__pip-runner__.py"]
    return [sys.executable, *pip, "install", "--no-cache-dir", "--no-input",
            "--disable-pip-version-check", "--progress-bar=off"]


def install(command: list[str], target: Path, private: Path,
            uses_url: bool) -> None:
    """A URL may hold a password, and operators can read the sandbox."""
    # Other tasks of this user may be able to write in /tmp. `private` counts
    # as memory, so it is used only if a clone or a download may record a URL.
    scratch = (private if uses_url else target.parent) / "installing"
    scratch.mkdir()
    try:
        with open(private / "output", "w+b") as output:
            code = subprocess.call(
                [*command, "--target", str(target)], timeout=INSTALL_SECONDS,
                stdout=output, stderr=output,
                env={**os.environ, "TMPDIR": str(scratch)})
            output.seek(max(0, output.tell() - OUTPUT_BYTES_LIMIT))
            if code:
                raise InstallError(
                    "the requirements cannot be installed on the agent, whose "
                    f"files and network they use (status {code}):\n"
                    + output.read().decode(errors="replace").rstrip())
    except subprocess.TimeoutExpired:
        raise InstallError("the requirements are not installed after "
                           f"{INSTALL_SECONDS} s") from None
    finally:
        for record in target.glob("*.dist-info/direct_url.json"):
            record.unlink()
        shutil.rmtree(scratch, ignore_errors=True)
    (target / COMPLETE).touch()


def provide(name: str, build: Callable[[Path], None]) -> str:
    """A worker locks the environment that it builds, so that others wait."""
    sandbox = Path(os.environ["MESOS_SANDBOX"])
    shared = str(sandbox / SANDBOXES if (sandbox / SANDBOXES).is_dir()
                 else sandbox.parents[1])
    # Only workers count: an app could put anything into its own sandbox.
    pattern = f"{glob.escape(shared)}/python.*/*/{name}"
    deadline = time.monotonic() + 2 * INSTALL_SECONDS
    while time.monotonic() < deadline:
        with ExitStack() as building, ExitStack() as choosing:
            is_free = try_lock(shared, choosing) and all(
                try_lock(one, choosing) for one in glob.glob(pattern))
            if complete := glob.glob(f"{pattern}/{COMPLETE}"):
                return os.path.dirname(complete[0])
            if is_free:
                (sandbox / name).mkdir()
                try_lock(sandbox / name, building)
                choosing.close()
                build(sandbox / name)
                return str(sandbox / name)
        time.sleep(0.1)
    raise InstallError("other workers have been installing the requirements "
                       f"for {2 * INSTALL_SECONDS} s")


def leave_sandbox(environment: str) -> None:
    """Keeps calls that search or empty their directory away from the cache."""
    # An image may name another working directory.
    if not os.path.samefile(".", os.environ["MESOS_SANDBOX"]):
        return
    entries = set(os.listdir()) - {SANDBOXES, environment}
    folder = "work"
    while folder in entries:
        folder += "_"
    os.mkdir(folder)
    os.chdir(folder)
    os.environ["PWD"] = os.getcwd()
    for name in entries:
        outer = f"../{name}"
        # A walk does not follow links, so folders move here. A mount cannot.
        if os.path.isdir(outer) and not os.path.islink(outer) \
                and not name.startswith("."):
            with suppress(OSError):
                os.rename(outer, name)
                os.symlink(f"{folder}/{name}", outer)
        if not os.path.lexists(name):
            os.symlink(outer, name)


def enter(channel: Channel, folder: str,
          requirements: tuple[dict[str, bytes], str]) -> Callable[[], None]:
    """Makes them importable. Returns the check to run before each result."""
    def build(target: Path) -> None:
        # An index's password must stay out of the sandbox.
        write_files(f"{folder}/requirements", requirements[0])
        install([*installer(channel, folder), "--requirement",
                 f"{folder}/requirements/0.txt"], target, Path(folder),
                has_url(requirements[0]))
        shutil.rmtree(f"{folder}/installer", ignore_errors=True)

    path = provide(name_of(requirements), build)
    leave_sandbox(os.path.basename(path))
    before = sys.path.copy()
    site.addsitedir(path)
    # They hide the agent's libraries, but not the client's or Python's own.
    sys.path.sort(key=lambda one: 0 if is_standard(one) or one.startswith(
        folder) else 2 if one in before else 1)
    prepend("PYTHONPATH", path)
    prepend("PATH", f"{path}/bin")

    def check() -> None:
        # The call may have missed files. It runs again, as after any loss.
        if not os.access(f"{path}/{COMPLETE}", os.F_OK):
            print("the agent has removed the environment", file=sys.stderr)
            os._exit(0)

    return check
