# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The firewalls of rented machines, set up as production.md says.

ufw and firewalld are Debian's own programs, which tools/setup unpacks. Only the
machine that has one sees its files, in overlays of /etc and /usr. Their rules
belong to that machine's network namespace. They admit input, and forward
nothing unless a test asks for that.
"""
import pathlib

HERE = pathlib.Path(__file__).resolve().parent
UNPACKED = HERE.parents[1] / "build/firewalls"
PRIVATE = "10.0.0.0/24"
PRIVATE_UDP = ("53", "7052", "7053")
PUBLIC_TCP = ("22", "80", "443")

# Unlike the usual system bus, this one can start no services.
BUS = """<busconfig>
  <type>system</type>
  <listen>unix:path=/run/dbus/system_bus_socket</listen>
  <policy context="default">
    <allow user="*"/> <allow own="*"/>
    <allow send_destination="*"/> <allow receive_sender="*"/>
  </policy>
</busconfig>"""


class NoFirewall:
    """Also the interface of the others. A port is written as "51820/udp".

    All changes are permanent: they outlast a reload and a loss of power.
    """
    # The unpacked packages, if there are any.
    files = None

    def __init__(self, host):
        self._host = host

    def install(self):
        """Runs once, in the first boot."""

    def start(self):
        """Runs in each boot, and returns when the rules are in force."""

    def reload(self):
        """Also restores the rules after a flush."""

    def open(self, *ports):
        """Admits everybody to ports of the machine."""

    def close(self, *ports):
        """Undoes open()."""

    def forward(self, subnet):
        """Forwards packets from and to a subnet."""


class Ufw(NoFirewall):
    files = UNPACKED / "ufw"

    def install(self):
        """Does the work of the package's postinst, and of the operator."""
        self._host.shell(f"""
            cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw
            sed -i -E 's/^(IPT_SYSCTL|IPT_MODULES)=.*/\\1=/' /etc/default/ufw
            for port in {" ".join(PUBLIC_TCP)}; do ufw allow $port/tcp; done
            ufw allow proto tcp from {PRIVATE}
            ufw allow proto udp from {PRIVATE} to any \\
              port {",".join(PRIVATE_UDP)}
            sed -i s/^ENABLED=no/ENABLED=yes/ /etc/ufw/ufw.conf""")

    def start(self):
        self._host.shell("/lib/ufw/ufw-init start")

    def reload(self):
        # After a flush, `ufw reload` does not hook its chains in again.
        self._host.shell("""
            if iptables -C FORWARD -j ufw-before-forward 2>/dev/null
            then ufw reload
            else /lib/ufw/ufw-init flush-all; /lib/ufw/ufw-init start
            fi""")

    def open(self, *ports):
        for port in ports:
            self._host.shell(f"ufw allow {port}")

    def close(self, *ports):
        for port in ports:
            self._host.shell(f"ufw delete allow {port}")

    def forward(self, subnet):
        self._host.shell(f"""ufw route allow from {subnet}
                             ufw route allow to {subnet}""")


class Firewalld(NoFirewall):
    files = UNPACKED / "firewalld"

    def install(self):
        # The zone `trusted` would also forward the private network's packets.
        private = [("tcp", "1-65535"), *(("udp", one) for one in PRIVATE_UDP)]
        rules = [f'<port protocol="tcp" port="{one}"/>' for one in PUBLIC_TCP]
        rules += [f'<rule family="ipv4"><source address="{PRIVATE}"/>'
                  f'<port protocol="{kind}" port="{ports}"/><accept/></rule>'
                  for kind, ports in private]
        (self._host.disk / "bus.conf").write_text(BUS)
        self._host.shell(f"""cd /etc/firewalld
            rm -rf zones policies direct.xml; mkdir zones
            echo '<zone>{"".join(rules)}<forward/></zone>' >zones/public.xml""")

    def start(self):
        self._host.start_daemon(
            "mkdir /run/dbus; exec dbus-daemon --config-file=/srv/bus.conf",
            "test -S /run/dbus/system_bus_socket")
        # nft is asked first, because each firewall-cmd costs much more.
        self._host.start_daemon(
            "exec firewalld --nofork --nopid --log-target=console",
            "nft list chain inet firewalld filter_IN_public && "
            "firewall-cmd --state")

    def reload(self):
        # After a flush, firewalld 1.3 fails to delete its table, and gives up.
        self._host.shell("nft add table inet firewalld; firewall-cmd --reload")

    def _change(self, flag, ports):
        flags = " ".join(f"{flag}={port}" for port in ports)
        self._host.shell(
            f"firewall-cmd {flags}; firewall-cmd --permanent {flags}")

    def open(self, *ports):
        self._change("--add-port", ports)

    def close(self, *ports):
        self._change("--remove-port", ports)

    def forward(self, subnet):
        self._host.shell(f"""
            firewall-cmd --permanent --zone=trusted --add-source={subnet}
            mkdir -p /etc/firewalld/policies
            echo '<policy target="ACCEPT"><ingress-zone name="ANY"/>
              <egress-zone name="trusted"/></policy>' \\
              >/etc/firewalld/policies/routed.xml""")
        self.reload()


class DockerRules(NoFirewall):
    """What an idle dockerd leaves. It filters no input, only forwarding."""

    def install(self):
        self._rules = self._host.disk / "docker.rules"
        self._rules.write_text((HERE / "docker.rules").read_text())

    def start(self):
        self._host.shell("""ip link add docker0 up type bridge
                            ip address add 172.17.0.1/16 dev docker0
                            echo 1 >/proc/sys/net/ipv4/ip_forward""")
        self.reload()

    def reload(self):
        """Like netfilter-persistent, it replaces `filter` and `nat` whole."""
        self._host.shell("iptables-restore /srv/docker.rules")

    def forward(self, subnet):
        last = "-A DOCKER-USER -j RETURN\n"
        added = [f"DOCKER-USER {side} {subnet} -j ACCEPT"
                 for side in ("-s", "-d")]
        self._rules.write_text(self._rules.read_text().replace(
            last, "".join(f"-A {rule}\n" for rule in added) + last))
        self._host.shell("\n".join(f"iptables -I {rule}" for rule in added))
