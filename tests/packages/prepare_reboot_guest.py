# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: prepare_reboot_guest.py ROOT

Makes the guest's root. It pulls PostgreSQL's image and runs initdb here, since
both take minutes under emulation.
"""
import pathlib
import sys

import images
import machines
import real_images
from cluster import Cluster
from network import run
from registries import registry


def main(root):
    machines.prepare_root("kmod")
    run("cp", "-a", machines.ROOT, root)
    image = real_images.build(real_images.postgres)
    # The client is the image's psql.
    run("umoci", "unpack", "--image", image.removeprefix("oci:"),
        root / "client")
    run("unshare", "--mount", "chroot", root / "client/rootfs", "sh",
        "-ec", """
        mkdir -p /dev /proc; mount -t proc proc /proc
        mknod -m 666 /dev/null c 1 3
        PATH=$PATH:$(echo /usr/lib/postgresql/*/bin)
        PGDATA=/seed docker-entrypoint.sh true""")
    (root / "client/rootfs/seed").rename(root / "seed")
    # On the guest's secure cluster, a role gets only what it has pulled itself.
    with Cluster(secure=True) as cluster:
        cluster.agora("policy", "set", "services", "--users", "root",
                      "--user-namespace=false")
        address = cluster.reserve()
        with registry(cluster.directory, address):
            name = images.copy(image, f"docker://{address}/postgres:1")
            cluster.agora("run", "--role", "services", "--network", "host",
                          "--user", "root", "--image", name, "--mem", "400",
                          "--", "true")
        (root / "image").write_text(name)
        run("cp", "-a", cluster.directory / "agent1/images", root)


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
