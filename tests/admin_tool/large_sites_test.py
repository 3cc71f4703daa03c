# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Limits hold for a whole site, and a dry run refuses what `apply` would."""
import json
import os

from sanitizers import needs_full_speed
from tool_fixture import SLEEPER, ToolTest

IDLE = {**SLEEPER, "instances": 0, "portDefinitions": []}
# 180,000 values, from five levels of aliases.
ALIASES = "id: a\nv0: &v0 [x, x, x]\n" + "".join(
    f"v{i + 1}: &v{i + 1} [{', '.join([f'*v{i}'] * 9)}]\n" for i in range(5))


def jobs(count, **more):
    return [{"kind": "job", "id": f"/j{i}", "cmd": "true", **more}
            for i in range(count)]


class LargeSites(ToolTest):
    def setUp(self):
        self.start()
        self.cluster.start_services("--root")
        self.site = self.cluster.directory / "site"
        self.site.mkdir()

    def write(self, objects):
        (self.site / "all.json").write_text(json.dumps(objects))

    def assertRefused(self, text, objects):
        """With and without --dry-run, and before any change."""
        self.write(objects)
        self.assertFails(text, "apply", self.site, "--dry-run")
        self.assertFails(text, "apply", self.site)
        self.assertIn(" 0 objects", self.agora(
            "export", "--out", self.cluster.directory / "out"))

    @needs_full_speed
    def test_more_jobs_than_a_scheduler_holds(self):
        self.assertRefused("would have 26000 jobs; its limit is 25000",
                           jobs(26_000))

    @needs_full_speed
    def test_a_tenants_jobs_count_with_those_that_it_has(self):
        tenant = {"kind": "tenant", "id": "shop"}
        self.assertRefused(
            "tenant shop: the scheduler would have 2001 jobs",
            [tenant, *jobs(2_001, tenant="shop")])
        self.assertRefused(
            "bytes of job definitions",
            [tenant, *jobs(900, tenant="shop", env={"A": "x" * 8_000})])
        self.write([tenant, *jobs(1_000, tenant="shop")])
        self.agora("apply", self.site, "--wait")
        self.write(jobs(2_001, tenant="shop"))
        self.assertFails("would have 2001 jobs", "apply", self.site)
        # Jobs that only change take no more room.
        self.write(jobs(2_000, tenant="shop", cmd="false"))
        self.assertIn("1000 to create, 1000 to update",
                      self.agora("apply", self.site))

    @needs_full_speed
    def test_apps_that_exceed_a_limit_only_together(self):
        def apps(more):
            return [{"id": f"/a{i}", **IDLE, **more(i)} for i in range(650)]
        self.assertRefused("65 roles of apps; its limit is 64",
                           apps(lambda i: {"role": f"r{i // 10}"}))
        self.assertRefused("260000 instances; its limit is 250000",
                           apps(lambda _: {"instances": 400}))
        self.assertRefused(
            "650 service ports; its limit is 600",
            [{"kind": "tenant", "id": "shop", "servicePorts": "12000-12599"},
             *apps(lambda _: {"tenant": "shop", "portDefinitions": [{}]})])
        # A role counts once, however many requests use it.
        self.write(apps(lambda i: {"role": f"r{i % 64}"}))
        self.assertIn("650 to create", self.agora("apply", self.site))

    @needs_full_speed
    def test_more_roles_than_the_masters_hold(self):
        roles = [{"kind": "role", "id": f"all/r{i}", "weight": 2}
                 for i in range(10_001)]
        self.assertRefused("10001 roles would have a weight or a quota", roles)
        self.write(roles[1:])
        self.assertIn("10000 to create",
                      self.agora("apply", self.site, "--dry-run"))

    def test_a_quota_without_room_for_the_tenants_scheduler(self):
        tenant = {"kind": "tenant", "id": "shop", "guarantees": {"cpus": 1}}
        nested = {**tenant, "id": "shop/search"}
        self.assertRefused("below role shop would exceed its own by cpus:0.1",
                           [tenant, nested])
        self.assertRefused("would exceed its limit by mem:24",
                           [{**tenant, "limits": {"mem": 1000}, "mem": "1G"}])
        self.write([tenant, {**nested, "guarantees": {"cpus": 0.9}}])
        self.agora("apply", self.site, "--wait")

    @needs_full_speed
    def test_aliases_are_bounded_for_all_files_together(self):
        for i in range(100):
            (self.site / f"{i}.yaml").write_text(ALIASES)
        self.assertFails("takes over 512 MiB", "apply", self.site)

    def test_a_named_pipe_is_refused(self):
        self.write([{"id": "/a", **IDLE}])
        os.mkfifo(self.site / "x.json")
        self.assertFails("x.json is not a regular file", "apply", self.site)
        self.assertFails("x.json is not a regular file",
                         "export", "--out", self.site, "--force")
        # One that the user names is read, as in `agora apply <(COMMAND)`.
        self.agora("apply", "/dev/stdin", stdin=json.dumps(jobs(1)))
