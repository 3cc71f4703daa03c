# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Real git releases a site from behind NAT. The judge is the site's page."""
import shutil
import statistics
import sys

import internet
from compose_case import seconds_of
from host import HERE, REGISTRY, until
from outages import RETRIED_AFTER, leading_machine, lose
from remote_laptop import NAME, URL, RemoteLaptop

sys.path.append(str(HERE.parent / "support"))
from git_clone import Clone, finish  # noqa: E402

DOMAIN = "pushed.example"
DOCKERFILE = f"""FROM {REGISTRY}/web
COPY index.html /
EXPOSE 8080
"""


class Site:
    def __init__(self, cluster):
        self.laptop = RemoteLaptop(cluster, internet.browser_trust(cluster),
                                   [DOMAIN])
        for host in cluster.masters:
            self.laptop.resolve_first(host)
            until("the name has its certificate", lambda: self.laptop.run(
                "curl", "-sf", f"{URL}/health")[0] == 0)
        self.token = cluster.agora(
            "token", "create", "--project=pushed").strip()
        self.dev = self.clone("pushed")

    def clone(self, folder, *source):
        return Clone(self.laptop.home / folder, self.laptop.start).create(
            f"https://git:{self.token}@{NAME}/git/pushed", *source)

    def edit(self, page, more=""):
        self.dev.commit(f"Show {page}", {"index.html": page,
                                         "Dockerfile": DOCKERFILE + more})

    def push(self, *flags):
        is_accepted, said = self.dev.push("main", *flags)
        assert is_accepted, said
        return said

    def up(self):
        self.laptop.must("sh", "-c", "cd pushed && agora up --wait",
                         env={"AGORA_MASTER": URL, "AGORA_TOKEN": self.token})

    def await_page(self, page):
        until(f"the site shows {page}",
              lambda: self.laptop.page(DOMAIN) == page)

    def begin_push(self, page, seconds=8):
        """Returns git's process once its build runs."""
        self.edit(page, f"RUN sleep {seconds}\n")
        push = self.dev.start_push("main")
        assert any("RUN sleep" in line for line in push.stdout), "no build"
        return push


def refuse_failures(site):
    for more, reason in (("RUN exit 7", "exit code: 7"),
                         ('CMD ["false"]', "rolled back")):
        site.edit("broken", more)
        is_accepted, said = site.dev.push("main", "-o", "wait_timeout=15")
        assert not is_accepted and reason in said, said
        assert site.laptop.page(DOMAIN) == "first"


def overlap(site):
    """The later push wins although the earlier one ends last, even a revert."""
    for page, reason in ("slow", "lacks"), ("reverted", "started later"):
        slow = site.begin_push(page, seconds=45)
        site.edit("later")
        site.push()
        is_accepted, said = finish(slow)
        assert not is_accepted and reason in said, said
        assert site.laptop.page(DOMAIN) == "later"


def lose_leader(cluster, site, is_serving):
    """`is_serving`: git talks to that machine, and so learns no outcome."""
    host = leading_machine(cluster)
    other = next(one for one in cluster.masters if one is not host)
    site.laptop.resolve_first(host if is_serving else other)
    page = f"crash {is_serving}"
    push = site.begin_push(page)
    with cluster.clients.avoiding(host.address):
        lose(cluster, host, host.powered_off(), 3, RETRIED_AFTER)
    cluster.settle()
    if is_serving:
        push.terminate()
    is_accepted, said = finish(push)
    assert not (is_serving and is_accepted), said
    cluster.notes.append(
        f"a push {'through' if is_serving else 'beside'} the lost leader was "
        f"{'accepted' if is_accepted else 'repeated'}")
    if not is_accepted:
        site.push()
    site.await_page(page)


def compare_with_up(cluster, site):
    seconds = {site.push: [], site.up: []}
    for number in range(3):
        for release, times in seconds.items():
            site.edit(page := f"{release.__name__} {number}")
            times.append(seconds_of(release))
            site.await_page(page)
    by_push, by_up = map(statistics.median, seconds.values())
    cluster.notes.append(f"an edit served after {by_push:.2f} s by push, and "
                         f"{by_up:.2f} s by `up --wait`")


def push(cluster):
    """`git push` through 443: failures, overlaps, a lost leader and cache."""
    site = Site(cluster)
    site.edit("first")
    assert f"https://{DOMAIN}" in site.push("-o", f"domain={DOMAIN}")
    site.await_page("first")
    refuse_failures(site)
    compare_with_up(cluster, site)
    overlap(site)

    killed = site.begin_push("abandoned")
    killed.terminate()
    finish(killed)
    site.await_page("abandoned")

    for is_serving in False, True:
        lose_leader(cluster, site, is_serving)

    for host in cluster.masters:
        shutil.rmtree(host.data / "master/pushes", ignore_errors=True)
    site.edit("uncached")
    site.push()
    site.await_page("uncached")
