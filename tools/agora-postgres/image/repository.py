# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Turns a repository's secret into the options of pgBackRest."""
import hashlib
import hmac
import http.client
import json
import os
import re
import ssl
import subprocess
import sys
import time
import urllib.parse

from local_server import DATA, env, private_file

DEFAULT_REGION = "us-east-1"


def read_repository() -> dict[str, str]:
    """`agora repository add` stores an empty text for a missing flag."""
    return {key: value for key, value
            in json.loads(env.get("REPOSITORY", "{}")).items() if value}


def s3_address(url: str) -> tuple[str, int, str, str]:
    """The host, the port, the bucket and the prefix."""
    server = urllib.parse.urlsplit(
        url[3:] if "://" in url else f"https://{url[3:]}")
    if not url.startswith("s3:") or server.scheme != "https":
        sys.exit("pgBackRest needs a directory, or S3 with HTTPS")
    bucket, _, prefix = server.path.strip("/").partition("/")
    return server.hostname or "", server.port or 443, bucket, prefix


def signed_headers(repository: dict[str, str], host: str, path: str,
                   query: str) -> dict[str, str]:
    """Those of a GET, by version 4 of AWS's signatures."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    scope = f"{now[:8]}/{DEFAULT_REGION}/s3/aws4_request"
    empty = hashlib.sha256().hexdigest()
    headers = {"host": host, "x-amz-content-sha256": empty, "x-amz-date": now}
    names = ";".join(headers)
    request = "\n".join(["GET", path, query, *map(":".join, headers.items()),
                         "", names, empty])
    signature = f"AWS4{repository['secret_key']}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n"
                 + hashlib.sha256(request.encode()).hexdigest()):
        signature = hmac.digest(signature, part.encode(), "sha256")
    return {**headers, "authorization": (
        f"AWS4-HMAC-SHA256 Credential={repository['access_key']}/{scope},"
        f" SignedHeaders={names}, Signature={signature.hex()}")}


def ask_region(repository: dict[str, str]) -> str:
    """Asks the bucket, as restic does. A refusal may name the region too."""
    host, port, bucket, _ = s3_address(repository["url"])
    link = http.client.HTTPSConnection(
        host, port, timeout=30, context=ssl.create_default_context(
            cadata=repository.get("ca_certificate")))
    try:
        link.request("GET", f"/{bucket}?location=", headers=signed_headers(
            repository, host if port == 443 else f"{host}:{port}",
            f"/{bucket}", "location="))
        answer = link.getresponse()
        body = answer.read(1 << 16)
    except ssl.SSLCertVerificationError as error:
        sys.exit(f"{host}: {error.verify_message}. For a private CA, add the "
                 "repository with --server-ca-file")
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"cannot reach the repository at {host}:{port}: {error}")
    if re.search(rb"<Code>(SignatureDoesNotMatch|InvalidAccessKeyId)<", body):
        sys.exit(f"{host} refuses the repository's access key or its secret")
    named = re.search(rb"<(?:Region|LocationConstraint)[^>]*>([\w-]+)<", body)
    return answer.getheader("x-amz-bucket-region") or (
        named[1].decode() if named else DEFAULT_REGION)


def repository_options(repository: dict[str, str]) -> dict[str, str]:
    """Its archive lies beside restic's files, with the same password."""
    options = {"CIPHER_TYPE": "aes-256-cbc",
               "CIPHER_PASS": repository["password"]}
    if repository["url"].startswith("/"):
        return {**options, "PATH": "/repository/agora-postgres"}
    host, port, bucket, prefix = s3_address(repository["url"])
    region = repository.get("region", env.get("S3_REGION", DEFAULT_REGION))
    # That name redirects to a bucket's region, and pgBackRest does not follow.
    if host == "s3.amazonaws.com":
        host = f"s3.{region}.amazonaws.com"
    if "ca_certificate" in repository:
        options["STORAGE_CA_FILE"] = private_file(
            "s3.pem", repository["ca_certificate"])
    return {**options, "TYPE": "s3", "S3_URI_STYLE": "path",
            "PATH": os.path.join("/", prefix, "agora-postgres"),
            "S3_BUCKET": bucket, "S3_ENDPOINT": host, "STORAGE_PORT": str(port),
            "S3_REGION": region, "S3_KEY": repository["access_key"],
            "S3_KEY_SECRET": repository["secret_key"]}


def configure_pgbackrest() -> None:
    options = {f"REPO1_{name}": value for name, value
               in repository_options(read_repository()).items()}
    options.update(CONFIG="/dev/null", PG1_PATH=DATA, PG1_SOCKET_PATH="/tmp",
                   PG1_USER="postgres", COMPRESS_TYPE="zst",
                   LOG_LEVEL_FILE="off", LOG_LEVEL_CONSOLE="off",
                   LOG_LEVEL_STDERR="warn", SPOOL_PATH="/tmp/spool",
                   STANZA=env["SCOPE"])
    env.update({f"PGBACKREST_{name}": value for name, value in options.items()})


def pgbackrest(*words: str) -> str:
    return subprocess.check_output(["pgbackrest", *words], text=True,
                                   stdin=subprocess.DEVNULL)


def check_bucket() -> str:
    """Ends unless a file can be stored there. Returns the bucket's region."""
    repository = read_repository()
    env["S3_REGION"] = repository.get("region") or ask_region(repository)
    configure_pgbackrest()
    del env["PGBACKREST_STANZA"]
    pgbackrest("repo-put", "--raw", "--io-timeout=15", "write-test")
    return env["S3_REGION"]
