# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs schemathesis and a generated client against /agora/v1.

The requests have arbitrary addresses, so the network has nothing but loopback.
See tools/test-long.
"""
import importlib
import io
import json
import pathlib
import subprocess
import sys

from cluster import Cluster, request
from documents import closed_openapi, document
from generated_requests import CHECKS, require_private_network

PROGRAMS = pathlib.Path(sys.executable).parent
CONFIG = pathlib.Path(__file__).with_name("schemathesis.toml")


def use_generated_client(cluster, url):
    (cluster.directory / "open.json").write_text(
        json.dumps(document("cluster-api")))
    subprocess.run(
        [PROGRAMS / "openapi-python-client", "generate", "--path", "open.json",
         "--meta", "none", "--output-path", "made", "--fail-on-warning"],
        cwd=cluster.directory, env={"PATH": PROGRAMS}, check=True)
    sys.path.append(str(cluster.directory))
    made, models = map(importlib.import_module, ("made", "made.models"))

    def call(operation, token=cluster.token, **arguments):
        return importlib.import_module(f"made.api.default.{operation}").sync(
            client=made.AuthenticatedClient(url, token, verify_ssl=cluster.tls),
            **arguments)

    call("set_secret", name="shop/key", body=made.types.File(io.BytesIO(b"x")))
    assert "shop/key" in cluster.agora("secret", "list")
    token = call("create_token", body=models.CreateTokenBody.from_dict(
        {"level": "VIEWER", "name": "generated"})).token
    assert call("whoami", token).principal.name == "generated"
    assert call("remove_secret", token, name="shop/key").code == (
        "permission_denied")
    assert call("get_status", token).cluster_id in cluster.agora("status")


def main():
    require_private_network()
    with Cluster(agents=0, secure=True) as cluster:
        url = f"https://{cluster.http['master1']}"
        use_generated_client(cluster, url)
        cluster.start_services()
        path = cluster.directory / "openapi.json"
        path.write_text(json.dumps(closed_openapi("cluster-api")))
        status = subprocess.run(
            [PROGRAMS / "schemathesis", "--config-file", CONFIG, "run", path,
             "--checks", CHECKS, "--url", url, "--tls-verify", cluster.ca_file,
             "--header", f"Authorization: Bearer {cluster.token}",
             *sys.argv[1:]], cwd=cluster.directory,
            env={"SCHEMATHESIS_HOOKS": CONFIG.with_name("request_hooks.py"),
                 "PYTHONDONTWRITEBYTECODE": "1",
                 "OWN_ID": cluster.get("/agora/v1/whoami")["principal"]["id"]}
        ).returncode
        assert cluster.process("master1").poll() is None, "the master has ended"
        # What the requests have stored must load again.
        stored = request(cluster.http["master1"], "/agora/v1/secrets").data
        cluster.kill("master1")
        cluster.start("master1")
        assert cluster.get("/agora/v1/secrets") == json.loads(stored)
    return status


if __name__ == "__main__":
    sys.exit(main())
