# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The Debian packages, on machines that have nothing else."""
import re
import shutil
import unittest

import images
from cluster import eventually
from machines import SOURCE, machines, prepare_root

INSTALL = "apt-get install --yes ./agora_*.deb"
# The same programs, as earlier releases packed them: with other settings
# files, which are conffiles.
INSTALL_EARLIER = """
dpkg-deb --raw-extract agora_*.deb earlier
mv earlier/usr/share/agora/settings/* earlier/etc/agora
sed -i '1i # An earlier comment.' earlier/etc/agora/*
find earlier/etc -type f -printf '/etc/%P\\n' >earlier/DEBIAN/conffiles
sed -i '/^Version:/s/$/~earlier/' earlier/DEBIAN/control
dpkg-deb -Znone --build earlier
apt-get install --yes ./earlier.deb
"""
TASKS = "agora tasks --state running | awk 'NR > 1 {print $1}' | sort"
DISCOVERY_IS_READY = (
    'curl -fs $(grep -oP "discovery up listen=\\K\\S+" '
    '/var/log/agora/discovery/agorad.log | tail -n 1)/status')
READ_BY_DISCOVERY = (
    "runuser -u agora-discovery -- find /etc/agora /var/lib/agora/master "
    "-type f -readable 2>/dev/null | sort")
OF_DISCOVERY = [f"/etc/agora/{name}"
                for name in ("ca.pem", "discovery.conf", "discovery.token")]


def setUpModule():
    prepare_root("cmake", "curl", "fish", "g++", "logrotate", "make",
                 "man-db", "python3", "zsh")


def until(condition):
    return f"timeout 300 bash -c 'until {condition}; do sleep 0.2; done'"


def publish_web_image(machine, all_machines):
    """Makes one machine registry.example, with the image `web`."""
    for one in all_machines:
        one.shell(f"""echo {machine.address} registry.example >>/etc/hosts
            printf '%s\\n' '[[registry]]' 'location = "registry.example"' \\
              'insecure = true' >/etc/containers/registries.conf.d/test.conf""")
    images.write_layout(machine.root / "root/web",
                        [images.entry("index.html", b"hello")], User="root",
                        Cmd=["/bin/httpd", "-f", "-p", "8080", "-h", "/"])
    shutil.copy(images.SERVERS / "usr/bin/docker-registry",
                machine.root / "usr/bin")
    machine.shell(f"""
        printf '%s\\n' 'version: 0.1' 'storage: inmemory' \\
          'http: {{addr: "{machine.address}:80"}}' >/registry.yml
        systemd-run docker-registry serve /registry.yml
        {until("skopeo copy oci:web:latest docker://registry.example/web")}""")


class ProductionTest(unittest.TestCase):
    def follow_page(self, servers, worker):
        """Returns the page's request. The worker is the laptop too."""
        page = (SOURCE / "docs/operating/production.md").read_text()
        install, init, *commands, deploy, request = (
            line.split("#")[0].strip() for line in "".join(
                re.findall(r"```sh\n([^`]*)```", page)).splitlines())
        for machine in (*servers, worker):
            machine.shell(f"{install} curl")
        # Without flags, the cluster's CA signs. tests/machines has ACME.
        printed = servers[0].shell(init.split(" --")[0])
        join_server, join_worker, login = (
            re.search(rf"(?m)^  {one.rsplit(' ', 1)[0]} \S+$", printed)[0]
            for one in commands)
        for machine in servers[1:]:
            machine.shell(join_server)
        worker.shell(join_worker)
        publish_web_image(worker, [*servers, worker])
        worker.shell(f"{login}\n{deploy} --wait-timeout 2m")
        for machine in (*servers, worker):
            logs = machine.shell("journalctl; cat /var/log/agora/*/*")
            for command in (join_server, join_worker, login):
                self.assertFalse(command[-20:] in logs, "a log has a token")
        return f"{request} -fsSm 30 --cacert /etc/agora/ca.pem"

    def test_the_page_leads_to_https_an_upgrade_and_a_removal(self):
        *servers, worker = self.enterContext(machines(4))
        first, second, _ = servers
        request = self.follow_page(servers, worker)

        def check_balancers(balancers):
            for one in balancers:
                self.assertEqual(second.shell(until(
                    f"{request} --resolve web.example:443:{one.address}")),
                    "hello")
        check_balancers(servers)
        self.assertEqual(first.shell(READ_BY_DISCOVERY).split(), OF_DISCOVERY)

        tasks = first.shell(TASKS)
        for machine in (*servers, worker):
            machine.shell("dpkg --install agora_*.deb\n"
                          + until("agora app list"))
        check_balancers(servers)
        self.assertEqual(first.shell(TASKS), tasks)

        first.shell("agorad leave\n"
                    + until('! grep -sqxE "agorad|haproxy" /proc/*/comm'))
        self.assertEqual(first.shell("find /etc/systemd -name 'agora*'"), "")
        check_balancers(servers[1:])
        second.shell("apt-get purge --yes agora")
        self.assertFalse((second.root / "etc/agora").exists())


class ManualSetupTest(unittest.TestCase):
    def follow_manual(self, all_three):
        manual = (SOURCE / "docs/reference/manual-setup.md").read_text()
        for place, block in re.findall(r"```sh\n# On (.*)\n([^`]*)```", manual):
            copies = re.findall(r"^scp -r (\S+) (\S+):$", block, re.MULTILINE)
            for machine in all_three:
                if place == "each machine" or machine.address in place:
                    output = machine.shell(f"scp() {{ :; }}\n{block}")
            for name, address in copies:
                to = next(m for m in all_three if m.address == address)
                shutil.copytree(all_three[0].root / "root" / name,
                                to.root / "root" / name)
        return output

    def upgrade_under_load(self, machine):
        pid = "systemctl show --property MainPID agora-discovery"
        proxy = "cat /var/lib/agora/discovery/haproxy/process"
        before = machine.shell(pid), machine.shell(proxy)
        machine.shell(f"""rm -f upgraded
            until [ -e upgraded ]; do
              curl -fsSm 30 -H "Host: web.example" 10.0.0.$N || exit 1
            done &
            trap 'touch upgraded' EXIT
            dpkg --install agora_*.deb
            {until(DISCOVERY_IS_READY)}
            touch upgraded; wait $!""")
        self.assertNotEqual(machine.shell(pid), before[0])
        self.assertEqual(machine.shell(proxy), before[1])

    def test_the_manual_leads_to_a_service_that_survives_a_machine(self):
        first, second, third = all_three = self.enterContext(machines(3))
        self.assertEqual(self.follow_manual(all_three).count("hello from"), 3)
        self.assertIn("401", first.shell(
            "curl -si --cacert /etc/agora/ca.pem https://10.0.0.2:8080/v2/apps"
        ))
        self.assertEqual(first.shell(READ_BY_DISCOVERY).split(), OF_DISCOVERY)
        tasks = first.shell(TASKS)
        self.assertEqual(len(tasks.split()), 3)
        pid = "systemctl show --property MainPID agora-agent"
        before = second.shell(pid)
        self.upgrade_under_load(second)
        self.assertNotEqual(second.shell(pid), before)
        second.shell(until('curl -s -H "Host: web.example" 10.0.0.2 '
                           '| grep "from 10.0.0.2"'))
        self.assertEqual(second.shell(TASKS), tasks)
        # The unit of an earlier release, which stops its proxies on SIGTERM.
        second.shell(f"""
            sed -i 's/ --keep-proxies//; /KillSignal/d' \\
              /lib/systemd/system/agora-discovery.service
            systemctl daemon-reload; systemctl restart agora-discovery
            {until(DISCOVERY_IS_READY)}""")
        self.upgrade_under_load(second)
        second.shell("systemctl stop agora-discovery\n"
                     + until("! grep -sqx haproxy /proc/*/comm"))
        first.shell("""agora job deploy - <<END
{id: /nightly, cmd: exit 0, cpus: 0.1,
 schedule: {cron: '@daily', timezone: Europe/Berlin}}
END
agora job run /nightly --wait""")
        first.switch_off()
        third.shell(until("agora job run /nightly --wait"))
        third.shell(until("agora app scale /web 2 --force"))
        third.shell(until('curl -fsm 3 -H "Host: web.example" 10.0.0.3'))


class OneMachine(unittest.TestCase):
    def setUp(self):
        self.machine, = self.enterContext(machines(1))

    def test_the_agent_lifts_the_limits_that_tenants_would_share(self):
        self.machine.shell(INSTALL)
        # Plain files stand in for the host's settings.
        self.assertEqual(self.machine.shell("""
            mount -t tmpfs settings /proc/sys/fs && cd /proc/sys/fs &&
            mkdir epoll && touch epoll/max_user_watches pipe-user-pages-soft &&
            systemctl start agora-agent &&
            cat epoll/max_user_watches pipe-user-pages-soft
            """).split(), [str(2**40), "0"])

    def test_a_new_server_builds_a_dockerfile(self):
        self.machine.shell(f"{INSTALL}; agorad init")
        self.assertEqual(self.machine.build_and_run(), "tliub\n")

    def test_an_upgrade_keeps_changed_settings_without_a_question(self):
        shell = self.machine.shell
        settings = "ls -l /etc/agora; cat /etc/agora/*"
        shell(f"{INSTALL_EARLIER} echo 'id = 2' >>/etc/agora/master.conf")
        before = shell(settings)
        # A question fails, because there is no input.
        shell(f"{INSTALL}; dpkg --install agora_*.deb")
        self.assertEqual(shell(settings), before)
        shell("touch /etc/agora/site.pem; apt-get purge --yes agora")
        self.assertEqual(shell("ls /etc/agora"), "site.pem\n")

    def test_manuals_completions_logs_and_removal(self):
        shell = self.machine.shell
        shell(f"{INSTALL} ./agora-libmesos_*.deb fish logrotate man-db zsh")
        self.assertNotIn("not found", shell("ldd /usr/lib/libmesos.so"))
        self.assertEqual(shell("systemctl list-units --plain --no-legend "
                               "'agora*'"), "")
        self.assertIn("--rollback-after", shell("man --warnings agora 2>&1"))
        self.assertNotIn("warning:", shell("man --warnings agorad 2>&1"))
        self.assertEqual(shell("""
            . /usr/share/bash-completion/completions/agora
            COMP_LINE='agora --tenant a app de' COMP_POINT=23
            _agora agora de app; echo "${COMPREPLY[*]}"
            fish -c 'complete -C "agora app deploy --dry"' | cut -f 1
            zsh -c '_describe() { print ${${(P)2}%%:*} }
              words=(agorad agent --isolation "") CURRENT=4
              autoload _agorad; _agorad'
            """), "deploy destroy deleted\n--dry-run\nauto strict none\n")
        shell("echo 'bootstrap = true' >>/etc/agora/master.conf\n"
              "systemctl start agora-master agora-agent\n"
              + until("agora run -- true"))
        shell("logrotate --force /etc/logrotate.d/agora")
        logs = self.machine.root / "var/log/agora"
        for node in ("master", "agent"):
            eventually((logs / node / "agorad.log").exists)
            self.assertTrue((logs / node / "agorad.log.1").read_text())
        shell("apt-get purge --yes agora\n! grep -qx agorad /proc/*/comm")
        self.assertTrue((self.machine.root / "var/lib/agora/master").exists())

    def test_a_framework_builds_with_the_development_package(self):
        shutil.copytree(SOURCE / "tests/compatibility/framework-0.1",
                        self.machine.root / "root/tally")
        self.machine.shell("apt-get install --yes ./agora-dev_*.deb cmake g++ "
                           "make; cmake -S tally -B build; make -C build")
        self.assertEqual(self.machine.shell("build/tally simulate"),
                         "tally 1\n")

    def test_a_cluster_of_the_first_release_is_upgraded_with_its_tasks(self):
        shell = self.machine.shell
        shutil.copytree(SOURCE / "build/first-release/build/release/bin",
                        self.machine.root / "opt/old")
        (self.machine.root / "root/jobs").write_text(
            f"echo $$ >>/root/starts; {until('[ -e /root/go ]')}\n")
        # The old programs need the same libraries.
        shell(f"""{INSTALL}
            systemd-run --unit old-master /opt/old/agorad master --bootstrap
            systemd-run --unit old-agent -p KillMode=process \\
              /opt/old/agorad agent
            systemd-run --unit batch /opt/old/agora batch /root/jobs
            {until("[ -s starts ]")}""")
        task = shell(TASKS.replace("agora", "/opt/old/agora", 1))
        for node in ("master", "agent"):
            shell(f"systemctl stop old-{node}; systemctl start agora-{node}")
        shell("systemctl start agora-services\n" + until("agora app list")
              + "\n" + until("agora run -- true"))
        self.assertEqual(shell(TASKS), task)
        shell("kill -0 $(cat starts); touch go\n"
              + until(f"agora task {task.strip()} | grep -i finished"))
        self.assertEqual(shell("wc -l <starts"), "1\n")
