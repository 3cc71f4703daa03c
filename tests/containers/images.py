# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Builds OCI layouts from Debian's static busybox."""

import gzip
import hashlib
import io
import json
import pathlib
import subprocess
import tarfile

SERVERS = pathlib.Path(__file__).resolve().parents[2] / "build/servers"
BUSYBOX = SERVERS / "bin/busybox"
MEDIA = "application/vnd.oci.image."
ARCHITECTURE = subprocess.check_output(
    ["dpkg", "--print-architecture"], text=True
).strip()


def entry(name, data=b"", **fields):
    info = tarfile.TarInfo(name)
    info.size, info.mode = len(data), 0o755
    for key, value in fields.items():
        setattr(info, key, value)
    return info, data


def link(name, target, kind=tarfile.SYMTYPE):
    return entry(name, type=kind, linkname=target)


FOREIGN_SHELL = entry("bin/sh", b"\x7fELF\n")


def base_layer():
    applets = subprocess.check_output([BUSYBOX, "--list"], text=True).split()
    return [
        entry("bin/busybox", BUSYBOX.read_bytes()),
        *(link(f"bin/{one}", "busybox") for one in applets if one != "busybox"),
        entry("tmp", type=tarfile.DIRTYPE, mode=0o1777),
        entry("etc/os-release", b"NAME=TestOS\n"),
        entry(
            "etc/passwd",
            b"root:x:0:0::/root:/bin/sh\n" b"web:x:1234:1235::/srv:/bin/sh\n",
        ),
        entry("etc/group", b"root:x:0:\nweb:x:1235:\nstaff:x:50:web\n"),
        link("etc/resolv.conf", "../run/missing/resolv.conf"),
    ]


def write_layout(directory, *layers, platform=(), has_base=True, **config):
    """Returns the reference of a new image, whose layers follow the base."""
    blobs = directory / "blobs/sha256"
    blobs.mkdir(parents=True, exist_ok=True)

    def blob(kind, data):
        digest = hashlib.sha256(data).hexdigest()
        (blobs / digest).write_bytes(data)
        return {
            "mediaType": MEDIA + kind,
            "digest": f"sha256:{digest}",
            "size": len(data),
        }

    def packed(entries):
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode="w") as archive:
            for info, content in entries:
                archive.addfile(info, io.BytesIO(content))
        return data.getvalue()

    base = [base_layer()] if has_base else []
    archives = [packed(layer) for layer in (*base, *layers)]
    image = {
        "architecture": ARCHITECTURE,
        "os": "linux",
        **dict(platform),
        "config": config,
        "rootfs": {
            "type": "layers",
            "diff_ids": [
                f"sha256:{hashlib.sha256(one).hexdigest()}" for one in archives
            ],
        },
    }
    manifest = blob(
        "manifest.v1+json",
        json.dumps(
            {
                "schemaVersion": 2,
                "config": blob("config.v1+json", json.dumps(image).encode()),
                "layers": [
                    blob("layer.v1.tar+gzip", gzip.compress(one, 1, mtime=0))
                    for one in archives
                ],
            }
        ).encode(),
    )
    manifest["annotations"] = {"org.opencontainers.image.ref.name": "latest"}
    (directory / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
    (directory / "index.json").write_text(
        json.dumps({"schemaVersion": 2, "manifests": [manifest]})
    )
    return f"oci:{directory}:latest"


def copy(source, destination):
    subprocess.run(
        [
            "skopeo",
            "copy",
            "--quiet",
            "--dest-tls-verify=false",
            source,
            destination,
        ],
        check=True,
    )
    return destination.removeprefix("docker://")
