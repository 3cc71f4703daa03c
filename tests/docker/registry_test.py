# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora up --registry`, on a machine with Debian's dockerd and a cluster."""
import json
import unittest

import engines
import internet
from fixture import Site
from host import REGISTRY

# Docker's legacy builder and buildah 1.28 both drop the file below the volume.
DOCKERFILE = f"""FROM {REGISTRY}/base
ARG FILE
RUN mkdir /data
VOLUME /data
RUN --mount=type=bind,source=text,target=/in cp /in /data/bound
RUN --mount=type=secret,id=key rev /run/secrets/key >/data/key
COPY $$FILE /
EXPOSE 8080
CMD ["httpd", "-f", "-p", "8080", "-h", "/data"]
"""
UP = f"agora up --wait --registry {REGISTRY}/team --domain built.example"


class RegistryTest(unittest.TestCase):
    def test_docker_builds_and_services_change_only_with_their_sources(self):
        site = Site()
        host, = site.masters
        host.shell(site.setup_command(host, "init"))
        internet.start_registry(site)
        internet.publish_image(site, "base")
        docker = engines.Docker("Docker", host)
        docker.is_ready += " && agora app list"
        docker.start()
        folder = host.disk / "projects/built"
        folder.mkdir()
        service = {"image": "localhost/app", "stop_grace_period": "0s",
                   "x-agora": {"minReadySeconds": 0}}
        (folder / "key").write_text("sesame\n")
        (folder / ".dockerignore").write_text("key\n")
        (folder / "compose.yaml").write_text(json.dumps({
            "secrets": {"key": {"file": "key"}},
            "services": {"worker": service, "web": {**service, "build": {
                "args": {"FILE": "text"}, "labels": {"a": "b"},
                "secrets": ["key"], "dockerfile_inline": DOCKERFILE}}}}))

        def run(command):
            output = docker.run("built", f"""unset DOCKER_CONTEXT
                export DOCKER_HOST=unix:///run/docker.sock
                PATH={engines.BUILD}/docker/usr/bin:$PATH; {command}""")
            self.assertIsNotNone(output,
                                 (host.logs / "project-built").read_text())
            return output

        self.assertIn("is up", run(f"echo one >text; {UP}"))
        self.assertRegex(
            run("agora app show /built/web -o json"),
            f'(?s)(?=.*{REGISTRY}/team/built/web@sha256:)(?=.*Port": ?8080)')
        for flag in "", "--dry-run":
            self.assertIn("nothing to change", run(f"{UP} {flag}"))
        self.assertIn("2 to update", run(f"echo two >text; {UP}"))
        # The volume keeps what the first image has given it.
        self.assertEqual(
            run("agora exec /built/worker -- cat /data/bound /data/key /text"
                ).split(), ["one", "emases", "two"])
