# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A network as in docs/operating/networks.md: machine N has 10.80.N.0/24."""
import json
import re
import subprocess

import dns.exception
import dns.message
import dns.query
import manual_setup
from production import SERVERS
from workload import TENANT, App, Pod

NAME = "backend"
ETCD = "http://10.0.0.100:2379"

# Neither has a host port, so only their own addresses lead to them.
APP = App("addressed", TENANT, {
    "ipAddress": {"networkName": NAME, "discovery": {
        "ports": [{"number": 8080, "name": "http"}]}},
    "healthChecks": [{"portIndex": 0, "intervalSeconds": 2}],
    "readinessChecks": [{"portName": "http", "intervalSeconds": 2}]})
POD = Pod("addressed-pod", fields={
    "networks": [{"mode": "container", "name": NAME}]})


def join(cluster, host):
    """Gives a machine its subnet, and routes to those of the others."""
    # This network is the operator's, and so is its way through the firewall.
    host.firewall.forward("10.80.0.0/16")
    (host.disk / "cni").mkdir()
    (host.disk / "cni/backend.conflist").write_text(json.dumps({
        "cniVersion": "1.0.0", "name": NAME, "plugins": [{
            "type": "bridge", "bridge": "backend0", "isDefaultGateway": True,
            "ipam": {"type": "host-local", "dataDir": "/srv/leases",
                     "subnet": f"10.80.{host.number}.0/24"}}]}))
    host.boot_script = "\n".join(
        f"ip route add 10.80.{other.number}.0/24 via {other.address}"
        for other in cluster.hosts if other is not host)
    host.shell(host.boot_script)
    host.stop("agent")
    host.start("agent", cni_config_dir="/srv/cni")


def start_dns_and_etcd(cluster, host):
    """They end with the cluster's namespaces."""
    subprocess.Popen(
        [SERVERS / "usr/bin/etcd", f"--data-dir={cluster.directory}/etcd",
         f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}"],
        stderr=subprocess.DEVNULL)
    manual_setup.start_discovery(cluster, host, etcd=ETCD, dns_tenants=TENANT,
                                 dns_listen=f"{host.address}:53")


def addresses_in(text):
    return set(re.findall(r"10\.80\.\d+\.\d+", text))


def shown(cluster, service):
    return addresses_in(
        cluster.insist("app", "show", service.name, tenant=service.tenant))


def leased(cluster):
    return {file.name for host in cluster.hosts
            for file in host.disk.glob(f"leases/{NAME}/10.*")}


def in_dns(host, service):
    question = dns.message.make_query(
        f"{service.name}.{service.tenant or 'services'}.mesos", "A")
    try:
        return addresses_in(str(dns.query.udp(question, host.address, 2)))
    except dns.exception.Timeout:
        return set()


def in_etcd():
    return addresses_in(subprocess.run(
        [SERVERS / "usr/bin/etcdctl", f"--endpoints={ETCD}", "get", "--prefix",
         "/agora"], capture_output=True, text=True, timeout=60).stdout)
