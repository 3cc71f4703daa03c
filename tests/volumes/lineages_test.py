# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A restore takes neither a rehearsal's backup nor an outdated one."""
import re

from cluster import eventually
from data_fixture import SHARED
from site_fixture import SiteTest
from site_test import DATABASE

APPS = "/resident", "/shared"


def back_up(site, text, apps=APPS):
    for app in apps:
        site.inside(app, f"echo {text} >data/rows")
        site.agora("volume", "backup", app)


class LineagesTest(SiteTest):
    known_ids = frozenset([None])

    def save(self, site):
        """Returns the flags that choose this backup of the cluster."""
        def identities():
            return {one.get("data_id")
                    for one in site.read("volumes")["volumes"]}

        # The log has the lost data's identity until the agent's next report.
        eventually(lambda: self.known_ids.isdisjoint(identities()))
        self.known_ids |= identities()
        return "--backup", self.back_up(site)

    def restore_all(self, site, text):
        def taken(*flags):
            return re.findall(r"backup (\w+) of .* into", site.agora(
                "volume", "restore", "--all", *flags))

        planned = taken("--dry-run")
        self.assertEqual((len(planned), taken()), (len(APPS), planned))
        for app in APPS:
            self.assertEqual(site.inside(app, "cat data/rows"), text + "\n")

    def test_after_renames_a_rehearsal_and_two_lost_sites(self):
        site = self.found_site()
        site.agora("apply", "-", text="{kind: volume, id: /data, size: 10}")
        site.deploy(DATABASE)
        site.deploy({**DATABASE, **SHARED, "id": "/files"})
        back_up(site, "first", ["/db", "/files"])
        for app in "/db", "/files":
            site.agora("app", "destroy", app, "--wait")
        site.agora("app", "restore", "/db", "--as", "/resident", "--wait")
        site.deploy({**DATABASE, **SHARED, "id": "/shared"})
        saved = self.save(site)

        rehearsal = self.restore_site(site, *saved)
        rehearsal.agora("volume", "restore", "--all")
        back_up(rehearsal, "rehearsed")
        rehearsal.stop()
        site.deploy({**DATABASE, "id": "/copy"})
        for app in APPS:
            self.assertIn("choose with --backup", site.run(
                "agora", "volume", "restore", "/copy", "--from", app)[1])

        site.stop()
        site = self.restore_site(site, *saved)
        self.restore_all(site, "first")
        saved = self.save(site)
        # The cluster's backup knows of no backup of these volumes.
        back_up(site, "second")
        site.stop()
        self.restore_all(self.restore_site(site, *saved), "second")
