# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""With only defaults and public addresses, nothing is exposed or lost.

Four judges look at one cluster. Each returns what it has tried and the faults
that it has found, and none keeps the next from giving its verdict.
"""
import contextlib
import http.client
import logging
import subprocess
from typing import Any

from exposure_judges import judge_links, judge_ports
from host import until
from lifecycle_cases import (findings, install_previous_release,
                             upgrade_machines)
from marked_shop import open_shop
from production import Production, PublicProduction
from restore_judge import judge_restores
from viewer_judge import judge_viewer

JUDGES = {"ports": judge_ports, "links": judge_links, "viewer": judge_viewer,
          "backups": judge_restores}
SHOWN_FAULTS = 6


class RentedCluster(PublicProduction):
    """The operator works on the first server, as through SSH.

    On 0.24, no other computer reaches a tenant's scheduler.
    """

    def tool(self, *arguments: Any,
             **options: Any) -> subprocess.CompletedProcess[str]:
        with self.masters[0].entered():
            return super().tool(*arguments, **options)


def judge_all(cluster: Production) -> None:
    failed = []
    for name, judge in JUDGES.items():
        cluster.clients.mark_fault(f"the judge of {name}")
        try:
            tried, faults = judge(cluster)
        except (AssertionError, OSError, http.client.HTTPException,
                subprocess.SubprocessError) as error:
            logging.exception("the judge of %s did not finish", name)
            tried, faults = "did not finish", [str(error)]
        logging.info("%s: %s: %s", name, tried, faults)
        cluster.notes.append("; ".join([
            f"{name}: {tried}", f"{len(faults)} faults",
            *faults[:SHOWN_FAULTS]]))
        failed += [name] * bool(faults)
    assert not failed, f"unsafe: {', '.join(failed)}"


def safe_defaults(cluster: Production) -> None:
    """Public machines: their ports, links, a viewer's view, and restores."""
    open_shop(cluster)
    judge_all(cluster)


def start_previous_with_init(cluster: Production) -> None:
    install_previous_release(cluster)
    cluster.start()


def safe_defaults_upgraded(cluster: Production) -> None:
    """The same for a shop of the previous release, which is only upgraded."""
    open_shop(cluster)
    cluster.clients.mark_fault("the upgrade")
    upgrade_machines(cluster)
    # The network switches to WireGuard once all agents have reached each other.
    with contextlib.suppress(AssertionError):
        until("the doctor finds no clear text",
              lambda: not findings(cluster, "network"))
    judge_all(cluster)
