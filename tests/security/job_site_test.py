# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Jobs in `agora export` and `agora apply`, also those of a tenant."""

import json
import shutil

from secure import ROOT
from site_test import StoredSiteTest, files_in

EXTRACT = "jobs/etl/extract.yaml"
INDEX = "tenants/search/jobs/index.yaml"


class JobSiteTest(StoredSiteTest):
    stored = ROOT / "tests/compatibility/site-2"

    def jobs(self):
        return json.loads(self.agora("job", "list", "--output", "json"))["jobs"]

    def test_the_stored_site_is_exported_as_it_was_applied(self):
        self.assertClusterIs(self.stored)
        self.edit(EXTRACT, "timeout: 3600", "timeout: 1h")
        self.assertEqual(self.apply(self.site, "--prune"), [])
        self.assertRegex(self.agora("job", "deploy", self.site / INDEX),
                         "/index +none")

    def test_a_dry_run_shows_the_diff(self):
        self.edit(EXTRACT, "retries: 2", "retries: 3")
        self.assertIn("~ job /etl/extract\n    retries: 2 -> 3\n",
                      self.agora("apply", self.site, "--dry-run"))
        self.assertClusterIs(self.stored)

    def test_a_bad_job_names_its_file_and_nothing_changes(self):
        self.edit("apps/etl.yaml", "600", "700")
        self.edit(INDEX, "cmd:", "after: [/etl/extract]\ncmd:")
        self.assertFails(f"{INDEX}: job /index of tenant search",
                         "apply", self.site)
        self.assertClusterIs(self.stored)

    def test_only_a_site_that_covers_jobs_prunes_them(self):
        shutil.rmtree(self.site / "jobs")
        (self.site / INDEX).unlink()
        self.edit("site.yaml", "jobs: true\n", "")
        self.assertIn("jobs are not pruned",
                      self.tool("apply", self.site, "--prune").stderr)
        self.assertClusterIs(self.stored)
        shutil.copy(self.stored / "site.yaml", self.site)
        self.assertEqual(self.apply(self.site, "--prune"), [
            "delete job /etl/Convert_all", "delete job /etl/extract",
            "delete job search/index"])

    def test_stopped_suspends_only_new_jobs(self):
        self.edit(EXTRACT, "retries: 2", "retries: 3")
        (self.site / "a.yaml").write_text("{kind: job, id: a, cmd: date}")
        self.apply(self.site, "--stopped")
        self.assertEqual(self.apply(self.site, "--stopped"), [])
        self.assertEqual([one["id"] for one in self.jobs() if one["suspended"]],
                         ["/a", "/etl/Convert_all"])
        self.assertEqual(self.apply(self.site), ["update job /a"])

    def test_workflows_stay_whole_across_requests_and_pages(self):
        (self.site / "many.json").write_text(json.dumps([
            {"kind": "job", "id": f"/w{i}/{name}", "cmd": "x", "after": after}
            for name, after in [("a", "b"), ("b", ["c"]), ("c", [])]
            for i in range(340)]))
        self.assertEqual(len(self.apply(self.site)), 1020)
        self.assertEqual(len(self.jobs()), 1022)
        self.assertEqual(len(self.apply(self.stored, "--prune")), 1020)

    def test_a_tenant_runs_and_exports_only_its_own_jobs(self):
        token = self.create_token("--tenant", "search")
        self.agora("job", "run", "/index", "--wait", token=token)
        for options in {"token": token}, {}:
            self.assertEqual(self.agora("job", "logs", "/index", "--tenant",
                                        "search", **options), "indexed\n")
        self.agora("export", "--out", self.out, token=token)
        self.assertCountEqual(files_in(self.out), ["site.yaml", INDEX])
        self.assertEqual(self.apply(self.out, "--prune", token=token), [])
