# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The portable archive, on machines that have none of Agora's dependencies."""
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from machines import PACKAGES, SOURCE, machines, prepare_root

HERE = pathlib.Path(__file__).resolve().parent
PRELUDE = """
eventually() {
  local deadline=$((SECONDS + 120))
  until "$@" &>/tmp/last; do
    ((SECONDS < deadline)) || { cat /tmp/last >&2 && return 1; }
    sleep 0.05
  done
}
app() {
  printf '%s\\n' 'id: /app' 'cpus: 0.1' 'mem: 32' "$@" >/tmp/app.yml
}
"""


def archive():
    [path] = PACKAGES.glob("agora-*-linux-*.tar.gz")
    return path


class Debian12Test(unittest.TestCase):
    suite = "bookworm"

    def setUp(self):
        bare = SOURCE / "build/roots" / self.suite
        subprocess.run([HERE / "debian_root", self.suite, bare], check=True)
        self.root = pathlib.Path(self.enterContext(
            tempfile.TemporaryDirectory(prefix="agora-portable-"))) / "root"
        subprocess.run(["cp", "-a", bare, self.root], check=True)
        shutil.copy(archive(), self.root / "tmp")

    def shell(self, script):
        """Runs a script in /tmp of the root, with only a loopback network."""
        done = subprocess.run(
            ["unshare", "--net", "--pid", "--kill-child", "sh", "-ec",
             'ip link set lo up; exec "$@"', "-", HERE / "in_root", self.root,
             "bash", "-ec", f"""{PRELUDE}
             trap 'echo "failed: $BASH_COMMAND" >&2' ERR
             trap '[[ -z $! ]] || {{ kill $!; wait; }}' EXIT
             cd /tmp
             {script}"""], text=True, capture_output=True, timeout=600,
            stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_runs_an_app_that_inherits_no_library_path(self):
        milliseconds = self.shell("""
            start=$(date +%s%3N)
            tar xf agora-*.tar.gz
            agora-*/bin/agorad local >&2 &
            app 'cmd: env >/tmp/environment; exec sleep 600'
            eventually agora-*/bin/agora app list
            timeout 120 agora-*/bin/agora app deploy app.yml --wait >&2
            eventually test -s environment
            echo $(($(date +%s%3N) - start))""")
        print(f"\n{self.suite}: {int(milliseconds) / 1000:.1f} s from "
              "unpacking to a running app")
        self.assertNotRegex((self.root / "tmp/environment").read_text(),
                            "(?m)^LD_")

    def test_reports_errors_and_gives_tasks_a_user_and_no_descriptors(self):
        # Each needs a function that glibc 2.31 lacks.
        said = self.shell("""
            tar xf agora-*.tar.gz --strip-components 1
            bin/agorad local 77</dev/null >&2 &
            eventually bin/agora app list
            echo 'id: [' | bin/agora app deploy - 2>&1 || echo "status $?"
            run() { timeout 120 bin/agora run "$@" 2>&1; }
            run -- sh -c 'kill -SEGV $$' || :
            run --user nobody -- sh -c 'id -un; test ! -e /proc/self/fd/77'""")
        for text in "status 1\n", "Segmentation fault", "nobody\n":
            self.assertIn(text, said)

    def test_takes_only_the_c_library_from_the_machine(self):
        owners = self.shell("""
            tar xf agora-*.tar.gz
            export LD_LIBRARY_PATH=$(echo /usr/lib/*-linux-gnu)
            rm agora-*/bin/agora-{shim,buildkit}
            ldd -r "$PWD"/agora-*/{bin/*,lib/libmesos.so} >loaded 2>&1
            if grep -E 'not found|undefined' loaded; then exit 1; fi
            for name in $(awk '/=>/ && !/=> .tmp/ {print $1}' loaded); do
              dpkg-query --search "*/$name" | cut -d: -f1
            done""")
        self.assertEqual(set(owners.split()), {"libc6"})

    def test_confined_tenant_downloads_with_the_machines_ca_bundle(self):
        # Tenants have a /tmp of their own, which hides both copies.
        self.shell("""
            mkdir -p 'a b' /etc/pki/tls/certs
            tar xf agora-*.tar.gz --strip-components 1 -C 'a b'
            cp -al 'a b' other
            rm -rf /usr/share/zoneinfo
            ln -s '/tmp/a b'/bin/agora{,d} /usr/bin
            agorad local --root --secure --work-dir /tmp/work >&2 &
            export AGORA_CA_FILE=work/ca.pem AGORA_TOKEN_FILE=work/admin.token
            eventually agora app list
            install -m 644 work/ca.pem /etc/pki/tls/certs/ca-bundle.crt
            timeout 120 agora tenant create shop
            shop() { timeout 120 agora --tenant shop "$@"; }
            shop run -- test ! -e /tmp/other
            shop run -- /tmp/other/bin/agorad version
            app 'cmd: exec sleep 600' \\
              'fetch: [{uri: "https://127.0.0.1:5050/health"}]'
            eventually shop app list
            echo '{id: a, cmd: a,
              schedule: {cron: "@daily", timezone: Japan}}' |
              shop job deploy --dry-run -
            shop app deploy app.yml --wait""")


class Debian11Test(Debian12Test):
    """Its glibc is 2.31, so the archive's fallbacks are in use."""
    suite = "bullseye"


class Debian13Test(Debian12Test):
    suite = "trixie"


class UnitsTest(unittest.TestCase):
    def test_init_installs_them_and_an_upgrade_keeps_settings_and_tasks(self):
        manual = (SOURCE / "docs/operating/portable.md").read_text()
        install = manual.split("## With systemd")[1].split("```")[1][2:]
        prepare_root()
        with machines(1) as [machine]:
            shutil.copy(archive(), machine.root / "root")
            machine.shell(f"""{PRELUDE}
                PATH=$PATH:/usr/local/bin
                {install.replace("/opt/agora/install-units", "")}
                /opt/agora/bin/agorad init
                app 'cmd: exec 3>>/tmp/runs; flock 3; echo 1 >&3; sleep 600'
                agora app deploy /tmp/app.yml --wait
                eventually test -s /tmp/runs
                echo '# mine' >>/etc/agora/agent.conf
                old=$(systemctl show --property MainPID agora-agent)
                {install}
                [[ $(systemctl show --property MainPID agora-agent) != $old ]]
                grep '# mine' /etc/agora/agent.conf
                eventually agora run -- true
                if flock --nonblock 0 </tmp/runs; then exit 1; fi
                [[ $(cat /tmp/runs) == 1 ]]
                eventually agora app scale /app 0 --wait""")
            self.assertEqual(machine.build_and_run(), "tliub\n")
