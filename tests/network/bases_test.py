# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Builds in the cluster on unusual base images."""
import json

import images
import internet
from builds_test import SERVER, BuildingCluster
from host import REGISTRY


class BasesTest(BuildingCluster):
    def test_the_agent_pulls_no_base_for_another_architecture(self):
        self.enter("alien", {
            "Dockerfile": f"FROM --platform=linux/s390x {REGISTRY}/base",
            "compose.yaml": {"services": {"web": {
                "build": {"network": "none"}, "scale": 0}}}})
        self.assertIn("the build needs s390x", self.type("agora up", 1))

    def test_an_app_with_a_volume_gets_an_image_that_must_be_flattened(self):
        internet.publish_image(self.site, "odd", [images.link("lnk", "tmp")],
                               [images.entry("lnk/file")])
        self.enter("odd", {
            "Dockerfile": SERVER.replace("/base", "/odd"), "compose.yaml": {
                "services": {"web": {"build": ".", "volumes": ["d:/data"]}},
                "volumes": {"d": {"x-agora": {"size": "10MiB"}}}}})
        for page in "one", "two":
            self.write({"index.html": page})
            self.type("agora up --domain odd.example --wait")
            self.assertEqual(self.page(), page)
        self.type("ls /srv/data/local/agent-*/images/unpacked/*/rootfs/www")

    def test_gzip_layers_keep_their_digests_and_zstd_can_be_flattened(self):
        internet.publish_image(self.site, "bent", [images.link("way", "etc")],
                               [images.entry("way/file")])
        self.enter("zstd", {"index.html": "flat", "Dockerfile": SERVER.replace(
            "/base", "/zstd")})
        self.type("skopeo copy --dest-compress-format=zstd "
                  f"docker://{REGISTRY}/bent oci:../zstd-image; "
                  "skopeo copy --preserve-digests oci:../zstd-image "
                  f"docker://{REGISTRY}/zstd")
        self.assertIn("tar+zstd", self.type(
            f"skopeo inspect --raw docker://{REGISTRY}/zstd"))
        self.type("agora up --domain zstd.example --wait")
        self.assertEqual(self.page(), "flat")
        self.write({"Dockerfile": SERVER})
        self.type("agora up --wait")
        for layer in json.loads(self.type(
                f"skopeo inspect --raw docker://{REGISTRY}/base"))["layers"]:
            self.type("ls /srv/data/local/master/images/*/blobs/"
                      + layer["digest"].removeprefix("sha256:"))
        self.type("agora down")
