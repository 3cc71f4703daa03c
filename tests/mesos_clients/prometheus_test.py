# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Prometheus and promtool on every node's /metrics, and on the alert rules."""
import json
import re
import subprocess
import unittest
import urllib.parse

from client_process import ROOT
from cluster import Cluster, eventually, request

SERVERS = ROOT / "build/servers/usr/bin"
RULES = ROOT / "docs/examples/alerts.yml"
DASHBOARD = ROOT / "docs/examples/dashboard.json"


class PrometheusTest(unittest.TestCase):
    def promtool(self, *arguments, text=None):
        result = subprocess.run(
            [SERVERS / "promtool", *arguments], input=text, timeout=60,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, 0, result.stdout.decode())
        return result.stdout

    def start_prometheus(self, cluster):
        token = cluster.agora("token", "create", "--level", "metrics").strip()
        security = {"scheme": "https", "authorization": {"credentials": token},
                    "tls_config": {"ca_file": str(cluster.ca_file)}}

        def job(name, nodes):
            return {"job_name": name, **security, "static_configs": [
                {"targets": [cluster.http[node]], "labels": {"node": node}}
                for node in nodes]}
        config = cluster.directory / "prometheus.yml"
        config.write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(RULES)],
            "scrape_configs": [job("agora-master", cluster.masters),
                               job("agora-agent", cluster.agents)]}))
        self.address = cluster.reserve()
        return subprocess.Popen(
            [SERVERS / "prometheus", f"--config.file={config}",
             f"--web.listen-address={self.address}", "--log.level=warn",
             f"--storage.tsdb.path={cluster.directory / 'prometheus'}"])

    def api(self, path):
        def attempt():
            response = request(self.address, f"/api/v1/{path}")
            return response.status != 503 and response
        response = eventually(attempt)
        self.assertEqual(response.status, 200, response.data)
        return json.loads(response.data)["data"]

    def await_nodes(self, query, expected):
        """Waits until the query selects the series of exactly these nodes."""
        def nodes():
            series = self.api(f"query?query={urllib.parse.quote(query)}")
            return {each["metric"]["node"] for each in series["result"]}
        try:
            eventually(lambda: nodes() == set(expected))
        except AssertionError:
            self.assertEqual(nodes(), set(expected), query)

    def check_metrics(self, cluster, nodes):
        for node in nodes:
            with self.subTest(node):
                text = request(cluster.http[node], "/metrics").data
                self.assertIn(b"\nagora_", text)
                self.promtool("check", "metrics", text=text)

    def check_rules_match_metrics(self):
        """A rule on a misspelled metric is valid, and never fires."""
        def rules():
            return [rule for group in self.api("rules")["groups"]
                    for rule in group["rules"]]
        eventually(lambda: all(r["health"] != "unknown" for r in rules()))
        used = set()
        for rule in rules():
            self.assertEqual(rule["health"], "ok", rule)
            used.update(re.findall(r"\bagora_\w+", rule["query"]))
        self.assertTrue(used)
        self.assertEqual(used - set(self.api("label/__name__/values")), set())

    def check_dashboard_has_data(self):
        for panel in json.loads(DASHBOARD.read_text())["panels"]:
            for target in panel["targets"]:
                query = urllib.parse.quote(
                    target["expr"].replace("$__rate_interval", "5m"))
                with self.subTest(panel["title"]):
                    eventually(
                        lambda: self.api(f"query?query={query}")["result"])

    def test_histograms_count_what_happened(self):
        def sample(name, part, labels="", address=None):
            text = request(address or cluster.http["master1"], "/metrics",
                           headers={"Accept": "text/plain"}).data.decode()
            values = dict(line.rsplit(" ", 1) for line in text.splitlines())
            return float(
                values[f"agora_{name}_duration_seconds_{part}{labels}"])

        with Cluster() as cluster:
            self.assertEqual(sample("master_launch", "count"), 0)
            services = cluster.start_services()
            app = {"id": "/a", "cmd": "sleep 600", "cpus": 0.1, "instances": 3}
            request(services, "/v2/apps", json.dumps(app),
                    {"Content-Type": "application/json"})
            eventually(lambda: cluster.metric("master/tasks_running") == 3)
            self.assertEqual(sample("master_launch", "count"), 3)
            for name in "master_commit", "master_allocation", "master_launch":
                mean = sample(name, "sum") / sample(name, "count")
                self.assertTrue(0 < mean < cluster.metric("master/uptime_secs"))
            self.assertEqual(sample(
                "http_request", "count", '{code="2xx",method="POST"}',
                services), 1)
            for method in "BREW", "POUR":
                request(cluster.http["master1"], "/nothing", method=method)
            self.assertEqual(sample(
                "http_request", "count", '{code="4xx",method="other"}'), 2)
            cluster.agora("backup", str(cluster.directory / "backup"))
            self.assertEqual(sample(
                "master_request", "count", '{request="read_backup"}'), 1)

    def test_alert_rules_are_valid(self):
        output = self.promtool("check", "rules", "--lint-fatal", RULES)
        self.assertRegex(output, rb"SUCCESS: [1-9]\d* rules")

    def test_scrapes_every_node_across_a_change_of_leader(self):
        with Cluster(masters=3, agents=2, secure=True) as cluster, \
                self.start_prometheus(cluster) as prometheus:
            try:
                self.scrape_with_failover(cluster)
            finally:
                prometheus.kill()

    def scrape_with_failover(self, cluster):
        nodes = cluster.masters + cluster.agents
        self.check_metrics(cluster, nodes)
        self.await_nodes("up == 1", nodes)
        # A standby answers for itself, and does not redirect to the leader.
        old_leader = cluster.leader()
        self.await_nodes("agora_master_elected == 1", [old_leader])
        self.await_nodes("agora_master_elected", cluster.masters)
        self.await_nodes("agora_agent_registered == 1", cluster.agents)
        self.check_rules_match_metrics()
        self.check_dashboard_has_data()

        cluster.kill(old_leader)
        self.await_nodes("up == 0", [old_leader])
        self.await_nodes("agora_master_elected == 1", [cluster.leader()])
        self.await_nodes("agora_agent_registered == 1", cluster.agents)
        self.check_metrics(cluster, set(nodes) - {old_leader})


if __name__ == "__main__":
    unittest.main()
