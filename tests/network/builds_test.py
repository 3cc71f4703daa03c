# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora up` builds images in the cluster, on `agorad local` as root."""
import json
import logging
import os
import shlex
import unittest

import images
import internet
from fixture import OUTSIDE, Site
from host import CLIENT, REGISTRY
from peers import wait
from sanitizers import IS_SANITIZED
from tutorial_test import ROOT
from witness import Witness

STORED = ROOT / "tests/compatibility/images/kept-1.tar.xz"
STORED_IMAGE = \
    "69fc1163a330565d0dde732fad34302bbacbf28e73b371d3f4e01d9531da65db"
# Of an unused image, in seconds. A build's deployment must follow within it.
LIFETIME = 40 if IS_SANITIZED else 4
BASE = f"FROM {REGISTRY}/base"
SERVER = f"""{BASE}
COPY . /www
ARG PORT=8080
EXPOSE $PORT
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
"""
STAGES = f"""{BASE} AS tools
ARG WORD
RUN --mount=type=secret,id=key --mount=type=cache,target=/kept \\
    mkdir /out; cd /out; echo $WORD >>/kept/words; cp /kept/words .; \\
    rev /run/secrets/key >key; cp /proc/self/uid_map .; chown -R web .
{BASE} AS chosen
COPY --from=tools /out /www
COPY --from=more note /www
HEALTHCHECK --interval=1s CMD wget -qO- 127.0.0.1:8080/note && touch /checked
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
{BASE}
RUN false
"""


def publish_base(site):
    internet.start_registry(site)
    internet.publish_image(site, "base")


class BuildingCluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = site = Site()
        cls.host = host = site.hosts[0]
        publish_base(site)
        # Name servers on loopback must answer a build too.
        host.shell("echo nameserver 127.0.0.1 >/etc/resolv.conf")
        # A disk of its own, which a test can fill.
        host.shell(f"""truncate -s 600M /srv/disk; mkfs.ext4 -q /srv/disk
            mount -o loop /srv/disk /srv/data
            agorad local --agents 2 --work-dir /srv/data/local \\
            --resources cpus:8 \\
            --master-setting unused-image-lifetime={LIFETIME}s \\
            --agent-setting build-cache-size=30MiB \\
            --agent-setting hidden-paths=/usr/share/doc \\
            --balancer --agent-setting cgroups-root={host.cgroups} \\
            >/srv/logs/local 2>&1 &""")
        wait("the cluster is up", lambda: host.shell(
            "agora endpoints 2>&1 | grep 'haproxy.* ok' || :"))

    def enter(self, project, files):
        self.directory = self.host.disk / project
        self.directory.mkdir(exist_ok=True)
        self.write(files)

    def write(self, files):
        for name, text in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(
                text if isinstance(text, str) else json.dumps(text))

    def type(self, commands, status=0):
        output, _, ended = self.host.shell(
            f"cd /srv/{self.directory.name}; set +e\n"
            f"sh -ec {shlex.quote(commands)} 2>&1; echo @$?").rpartition("@")
        logging.info("%s\n%s", commands, output)
        self.assertEqual(int(ended), status, f"{commands}\n{output}")
        return output

    def page(self, path=""):
        return self.type(f"curl -sf -H 'Host: {self.directory.name}.example' "
                         f"127.0.0.1:8000/{path}")

    def kept_images(self):
        return set(self.host.shell(
            "ls /srv/data/local/master/images/*/images").split())


class BuildsTest(BuildingCluster):
    def test_production_runs_the_very_image_that_staging_has_run(self):
        self.enter("prod", {"Dockerfile": SERVER, "index.html": "tested"})
        self.assertIn("no successful release", self.type(
            "agora up --images-from staging", 4))
        self.type("agora up -p staging --wait")
        self.write({"index.html": "untested"})
        self.assertNotIn("building", self.type(
            "agora up --images-from staging --domain prod.example --wait"))
        self.assertEqual(self.page(), "tested")
        self.type("agora down -v; agora down -v -p staging")

    def test_a_dockerfile_alone_serves_a_domain_through_edits(self):
        self.enter("shop", {
            "Dockerfile": SERVER, "index.html": "one", "old": "",
            ".dockerignore": "Dockerfile\n.*\n**/*.log\nlib\n!lib/*/kept",
            "a/b.log": "", "lib/x/kept": "", "lib/y/lost": ""})
        os.symlink("/etc/hostname", self.directory / "link")
        self.assertIn("[2/2] COPY . /www", self.type(
            "agora up --domain shop.example --wait"))
        self.assertEqual(self.page(), "one")
        files = "agora exec /shop/web -- find /www -type f"
        self.assertEqual(set(self.type(files).split()),
                         {"/www/index.html", "/www/old", "/www/lib/x/kept"})

        again = self.type("touch index.html; echo x >c.log; agora up --wait")
        self.assertNotIn("building", again)
        self.assertIn("nothing to change", again)
        self.assertIn("sent 1 file, 3 bytes", self.type(
            "printf two >index.html; rm old; agora up --wait"))
        self.assertEqual(self.page(), "two")
        self.assertNotIn("old", self.type(files))

        self.write({"Dockerfile": SERVER + "RUN echo no such | rev; exit 3"})
        self.assertRegex(self.type("agora up --wait", 1),
                         r"(?s)hcus on.*6 \| >>> RUN echo no such.*"
                         "web: .*exit code: 3; nothing was")
        self.assertEqual(self.page(), "two")
        self.assertNotIn("up.", self.type("agora job list"))

        self.write({"Dockerfile": SERVER + "CMD httpd -p 8080; sleep 1; false"})
        self.type("agora up --wait --rollback-on-failure --wait-timeout 8s", 1)
        self.assertEqual(self.page(), "two")

        self.write({"Dockerfile": SERVER, "renamed.yaml": {
            "services": {"app": {"build": "."}}}})
        self.assertIn("has the domain shop.example", self.type(
            "agora up -f renamed.yaml --remove-orphans", 1))
        self.type("agora compose config --domain shop.example >../file")
        self.assertIn("httpsOnly: true", self.type("cat ../file"))
        self.type("agora up --domain none --wait")
        self.type("curl -sf -H 'Host: shop.example' 127.0.0.1:8000", 22)

    def test_a_port_is_chosen_once_among_several(self):
        self.enter("ports", {"index.html": "served", "Dockerfile": SERVER + """
            ARG TENS=8
            ENV MORE=${TENS}1
            EXPOSE $MORE 53/UDP"""})
        self.assertIn("(81, 8080); choose one with --port", self.type(
            "agora up --domain ports.example", 2))
        self.assertNotIn("/ports/", self.type("agora app list"))
        self.assertNotIn("building", self.type(
            "agora up --domain ports.example --port 8080 --wait"))
        self.assertEqual(self.page(), "served")
        self.assertIn("nothing to change", self.type("agora up"))
        self.assertRegex(self.type(
            "agora up --port none; agora app show /ports/web -o json"),
            'containerPort": ?8080')
        self.type("agora down")

    def test_stages_arguments_secrets_and_caches_work_without_root(self):
        build = {"context": "app", "target": "chosen", "args": ["WORD"],
                 "secrets": [{"source": "token", "target": "key"}],
                 "additional_contexts": {"more": "more"}}
        self.enter("parts", {
            "app/Dockerfile": STAGES, "more/note": "noted", "token": "sesame\n",
            "compose.yaml": {
                "services": {"web": {"build": build, "expose": [8080]}},
                "secrets": {"token": {"file": "token"}}}})
        for word in "first", "second":
            self.type(f"WORD={word} agora up --domain parts.example --wait")
        self.assertEqual(self.page("words"), "first\nsecond\n")
        self.assertEqual(self.page("key") + self.page("note"), "emases\nnoted")
        self.assertEqual(self.page("uid_map").split(),
                         ["0", "2013265920", "65536"])
        self.assertEqual(self.type(
            "agora exec /parts/web -- stat -c %u /www/key /checked"),
            "1234\n0\n")
        self.type("grep -rqs sesame /srv/data/local/builds", 1)

    def test_the_file_of_a_secret_stays_out_of_the_image(self):
        self.enter("leak", {"Dockerfile": SERVER, "compose.yaml": {
            "services": {"web": {"build": {"secrets": ["key"]}, "scale": 0}},
            "secrets": {"key": {"file": "keys/npm"}}}})
        self.assertIn("/srv/leak/keys/npm to be a readable file",
                      self.type("agora up", 1))
        self.write({"keys/npm": "sesame"})
        for flags in "", f"--registry {REGISTRY}":
            said = self.type(f"agora up {flags}", 1)
            self.assertIn("`keys/npm` to /srv/leak/.dockerignore", said)
            self.assertNotIn("sent", said)
        self.type("echo keys/npm >.dockerignore; agora up; agora down")

    def test_steps_take_turns_in_a_build_with_secrets(self):
        alone = ("RUN --mount=type=cache,target=/c "
                 "mkdir /c/turn && sleep 1 && rmdir /c/turn && touch")
        self.enter("turns", {
            "Dockerfile": f"{BASE} AS a\n{alone} /a\n{BASE}\n{alone} /b\n"
                          "COPY --from=a /a /",
            "key": "", "compose.yaml": {
                "services": {"web": {
                    "build": {"secrets": ["key"]}, "scale": 0}},
                "secrets": {"key": {"file": "key"}}}})
        self.type("agora up; agora down")

    def test_sources_keep_their_image_when_a_later_one_is_removed(self):
        self.enter("undo", {"index.html": "old",
                            "Dockerfile": SERVER + "RUN echo pets | rev"})
        self.type("agora up --domain undo.example --wait")
        named = self.kept_images()
        self.write({"index.html": "unused", "compose.yaml": {"services": {
            "web": {"build": "."},
            "worker": {"build": {"dockerfile_inline": "NONSENSE"}}}}})
        self.type("agora up", 1)
        unused, = self.kept_images() - named
        wait("it is removed", lambda: unused not in self.kept_images())
        said = self.type("rm compose.yaml; printf old >index.html; agora up")
        self.assertNotIn("sent", said)
        self.assertIn("nothing to change", said)
        self.assertNotIn("building", self.type("agora up"))
        self.type("agora down")

    def witnesses(self):
        """On loopback and outside, and a script that visits both as $WHO."""
        near = self.enterContext(Witness("127.0.0.1", self.host))
        far = self.enterContext(Witness(CLIENT))
        return near, far, (f"wget -qO- 127.0.0.1:{near.port}/$WHO; "
                           f"nslookup -type=a {OUTSIDE} && "
                           f"wget -qO- {CLIENT}:{far.port}/$WHO; true")

    def test_a_step_reaches_loopback_only_on_request(self):
        near, far, visit = self.witnesses()
        self.enter("apart", {
            "registry.yml": {"version": "0.1", "storage": {"inmemory": {}},
                             "http": {"addr": "127.0.0.1:5000"}},
            "Dockerfile": "ARG AT=localhost:5000\nFROM ${AT}/base\nARG WHO\n"
                          f"RUN {visit}\nCOPY --from=127.0.0.1:5000/base "
                          "/etc/os-release /copied"})
        self.type(f"{images.SERVERS}/usr/bin/docker-registry serve "
                  "registry.yml >../logs/registry 2>&1 &")
        wait("the registry listens",
             lambda: self.type("curl -sf 127.0.0.1:5000/v2/ || :"))
        self.type("skopeo copy --dest-tls-verify=false "
                  f"docker://{REGISTRY}/base docker://127.0.0.1:5000/base")
        digest = self.type("skopeo inspect --format {{.Digest}} "
                           f"docker://{REGISTRY}/base").strip()
        self.type(f"sed -i 's#/base$#/base:tag@{digest}#' Dockerfile")
        for name in "host", "plain", "none":
            keys = {} if name == "plain" else {"network": name}
            self.write({"compose.yaml": {"services": {"web": {
                "scale": 0, "build": {"args": {"WHO": name}, **keys}}}}})
            self.assertNotIn("differs", self.type("agora up --wait"))
        self.type("agora down")
        self.assertEqual(near.visitors, {"host"})
        self.assertEqual(far.visitors, {"host", "plain"})
        self.write({"compose.yaml": {"services": {"typo": {"build": {
            "dockerfile_inline": "FROM localhost:5000/typo"}}}}})
        self.assertRegex(self.type("agora up", 1),
                         "for the builder: .*localhost:5000/typo: .*unknown")

    def test_an_image_reaches_loopback_only_on_request(self):
        near, far, visit = self.witnesses()
        image = f"{REGISTRY}/base"
        forms = {"plain": {"image": image},
                 "host": {"image": image, "network": "host"},
                 "long": {"container": {"docker": {"image": image}}}}
        self.enter("own", {"site.json": [
            {"kind": kind, "id": f"/own/{name}", "cpus": 0.1, **keys,
             "env": {"WHO": f"{kind}-{name}"}, **more}
            for name, keys in forms.items() for kind, more in (
                ("job", {"cmd": visit, "once": True}),
                ("app", {"cmd": f"{visit}; sleep 900", "minReadySeconds": 0,
                         "taskKillGracePeriodSeconds": 0}))]})
        self.type("agora apply site.json --wait")
        for name, flags in ("plain", ""), ("host", "--network host"):
            self.type(f"agora run --image {image} {flags} --env WHO=run-{name} "
                      f"-- sh -c '{visit}'")
        everybody = {f"{kind}-{name}" for name in forms
                     for kind in ("app", "job", "run")} - {"run-long"}
        wait("all have been outside", lambda: far.visitors == everybody)
        self.assertEqual(near.visitors,
                         {name for name in everybody if "plain" not in name})
        self.type("for name in plain host long; do agora app destroy /own/$name"
                  " --force; agora job destroy /own/$name --force; done")

    def test_an_edit_repeats_only_the_steps_that_read_it(self):
        self.enter("bound", {"note": "kept", "Dockerfile": SERVER.replace(
            "COPY . /www", "RUN echo wols | rev\n"
            "RUN --mount=type=bind,target=/in,rw "
            "cp -r /in /www; echo spoilt >/in/note")})
        for page in "one", "two":
            self.write({"index.html": page})
            # Neither its size nor its time shows the edit.
            os.utime(self.directory / "index.html", (0, 0))
            said = self.type("agora up --domain bound.example --wait")
            self.assertEqual(self.page() + self.page("note"), page + "kept")
            self.assertEqual("slow" in said, page == "one")
        self.type("agora down")

    def test_services_share_a_build_that_gets_only_the_files_it_names(self):
        self.enter("twins", {
            "Dockerfile": f"{BASE}\nCOPY page /\nRUN echo ecno | rev",
            "page": "one", "compose.yaml": {"services": {
                name: {"build": ".", "scale": 0} for name in "ab"}}})
        said = self.type("truncate -s 2G video; mkdir -m 0 closed; setpriv "
                         "--bounding-set -dac_override,-dac_read_search "
                         "agora up")
        self.assertEqual([said.count(words) for words in (
            "building", "sent 1 file, 3 bytes", "once")], [1, 1, 1])
        again = self.type("touch unnamed; agora up")
        self.assertNotIn("building", again)
        self.assertIn("nothing to change", again)
        self.type("agora down")

    def test_a_url_is_read_each_time_and_a_base_only_on_request(self):
        self.enter("fetch", {"served/page": "one"})
        internet.publish_image(self.site, "moving")
        self.write({"Dockerfile": SERVER.replace("/base", "/moving").replace(
            "COPY . /www", f"ARG URL=http://{self.host.address}:8001/page\n"
            "ADD $URL /www/index.html"), "compose.yaml": {"services": {"web": {
                "build": {"network": "host"}, "expose": [8080],
                "stop_grace_period": "0s"}}}})
        self.type("/usr/bin/python3 -m http.server -d served 8001 "
                  ">../logs/served 2>&1 &")
        wait("it listens", lambda: self.type("curl -s 127.0.0.1:8001 || :"))
        self.type("agora up --wait --domain fetch.example")
        internet.publish_image(self.site, "moving", [images.entry("www/new")])
        self.type("printf second >served/page; agora up --wait")
        self.assertEqual(self.page(), "second")
        self.type("agora exec /fetch/web -- test ! -e /www/new; "
                  "agora up --wait --pull; "
                  "agora exec /fetch/web -- ls /www/new")
        self.type("agora down")

    def test_the_builder_sees_no_hidden_path(self):
        self.enter("peek", {"Dockerfile": BASE})
        self.assertNotIn("runc", self.type(
            "agora run --image builder.agora.invalid/buildah "
            "-- ls /usr/share/doc"))

    def test_a_service_with_an_image_stays_on_its_build(self):
        service = {"image": f"{REGISTRY}/$NAME", "command": "sleep 900",
                   "stop_grace_period": "0s", "x-agora": {"minReadySeconds": 0}}
        self.enter("both", {
            "Dockerfile": f"{BASE}\nCOPY built /", "built": "one",
            "compose.yaml": {"services": {
                "web": {**service, "build": "."},
                "worker": {**service, "image": f"{REGISTRY}/$NAME:latest"}}}})

        def release(name, flags=""):
            self.type(f"NAME={name} agora up --wait {flags}")
            return [self.type(f"agora exec /both/{name} -- cat /built "
                              "2>/dev/null || :") for name in ("web", "worker")]

        self.assertEqual(release("missing"), ["one", "one"])
        self.assertIn("nothing to change", self.type("NAME=missing agora up"))
        # Another name is looked up anew, and this one exists.
        self.assertEqual(release("base"), ["", ""])
        self.assertIn("--build", self.type("NAME=base agora up"))
        self.assertEqual(release("base", "--build"), ["one", "one"])
        self.write({"built": "two"})
        self.assertEqual(release("base"), ["two", "two"])
        self.type("agora down -p both")

    def test_a_registrys_image_needs_its_port_once(self):
        self.enter("pulled", {"Dockerfile": SERVER, "compose.yaml": {
            "services": {"web": {
                "build": ".", "image": f"{REGISTRY}/base", "scale": 0}}}})
        self.assertRegex(self.type("agora up --domain pulled.example", 2),
                         "give --port NUMBER, since .* a registry's image")
        self.type("agora up --domain pulled.example --port 81")
        self.assertRegex(self.type(
            "agora up --port none; agora app show /pulled/web -o json"),
            'containerPort": ?81')
        self.type("agora down")

    def test_a_registry_that_is_down_starts_no_build(self):
        self.enter("outage", {"Dockerfile": BASE, "compose.yaml": {"services": {
            "web": {"build": ".", "image": "localhost:1/web", "scale": 0}}}})
        self.assertNotIn("building", self.type("agora up --wait"))
        self.type("agora down")

    def test_bad_input_is_refused_before_any_upload(self):
        self.enter("large", {"Dockerfile": SERVER, "videos/a": "", "src/a": ""})
        said = self.type("truncate -s 2G videos/a; agora up", 1)
        self.assertRegex(said, r"more than 1 GiB.*videos \(2 GiB\)")
        self.assertNotIn("sent", said)
        self.write({"Dockerfile": "# syntax=example.com/other\n" + SERVER})
        self.assertIn("only docker/dockerfile", self.type("agora up", 1))
        self.write({".dockerignore": "videos", "Dockerfile": SERVER})
        self.assertIn("is no name", self.type("agora up --domain 'a b'", 2))
        for mode in 4644, 2755:
            said = self.type(f"chmod {mode} src/a; agora up", 1)
            self.assertIn("'src/a' has a set-id bit", said)
            self.assertNotIn("sent", said)

    def test_a_full_disk_fails_the_build_and_no_app(self):
        self.enter("full", {"Dockerfile": SERVER, "index.html": "alive"})
        self.type("agora up --domain full.example --wait")
        self.write({"Dockerfile": SERVER + """RUN while :; do \\
            head -c 4000000 /dev/zero >>/zeros; sleep 0.01; done"""})
        self.assertRegex(self.type("agora up --wait", 1),
                         "too full: 11 % must stay free")
        self.assertEqual(self.page(), "alive")
        wait("the room is free again", lambda: int(self.type(
            "df --output=pcent /srv/data | tr -dc 0-9")) < 50)
        self.write({"Dockerfile": SERVER, "index.html": "again"})
        self.type("agora up --wait")
        self.assertEqual(self.page(), "again")

    def test_only_images_that_nothing_names_are_removed(self):
        self.enter("litter", {"Dockerfile": SERVER, "index.html": "old"})
        self.type("agora up --domain litter.example --wait")
        self.type("printf new >index.html; agora up --wait")
        named = self.kept_images()
        # The first is stored, but the failure of the second deploys nothing.
        self.write({"index.html": "unused", "compose.yaml": {"services": {
            "a": {"build": "."},
            "b": {"build": {"dockerfile_inline": f"{BASE}\nRUN false"}}}}})
        self.assertIn("b: failed to solve",
                      self.type("agora up --domain none", 1))
        unused, = self.kept_images() - named
        wait("it is removed", lambda: unused not in self.kept_images())
        self.assertEqual(self.kept_images(), named)
        self.type("rm /srv/data/local/agent-*/images/references/*")
        self.type("agora project rollback litter --wait")
        self.assertEqual(self.page(), "old")

    def cancel_build(self, signal):
        """Returns when `up` and its step have ended."""
        self.write({"Dockerfile": f"{BASE}\nRUN echo begun; sleep 901"})
        self.type(": >../cut.log; "
                  "agora up >../cut.log 2>&1 & echo $! >../cut.pid")
        wait("it runs", lambda: " begun\n" in self.type("cat ../cut.log"))
        self.type(f"kill -{signal} $(cat ../cut.pid)")
        wait("up has ended", lambda: not self.type(
            "ps -o stat= -p $(cat ../cut.pid) | grep -v Z || :"))
        wait("the step has ended",
             lambda: "sleep 901" not in self.type("ps ax"))

    def test_a_cancelled_up_leaves_no_builder(self):
        def builders():
            return self.type("ps ax | grep -e '--files wai[t]' || :")

        self.enter("gone", {})
        for signal in "TERM", "HUP":
            self.cancel_build(signal)
            self.assertNotIn("/gone/", self.type("agora job list"))
            wait("the builder has ended", lambda: not builders())
        self.cancel_build("KILL")
        # A zombie would keep the builder from ending by itself.
        wait("it is reaped", lambda: "agora-buildkit" not in self.type(
            "ps ax -o comm"))
        self.assertIn("job /gone/up.", self.type("agora down --dry-run"))
        self.assertTrue(builders())
        self.type("agora down --wait-timeout 60s")
        self.assertFalse(builders())

    def test_an_interrupted_build_ends_and_spoils_no_later_one(self):
        self.enter("cut", {})
        self.cancel_build("KILL")
        self.write({"Dockerfile": f"{BASE}\nRUN true\nNONSENSE x"})
        self.type("agora up", 1)
        self.write({"Dockerfile": SERVER, "index.html": "whole"})
        self.type("agora up --domain cut.example --wait")
        self.assertEqual(self.page(), "whole")
        self.type("agora down")

    def test_a_stored_image_of_the_first_release_runs(self):
        self.enter("stored", {"app.json": {
            "id": "/stored", "instances": 0, "cpus": 0.1, "dockerRules": True,
            "image": f"images.agora.invalid/stored/web@sha256:{STORED_IMAGE}",
            "args": ["/proc/self/exe", "--files", "wait"]}})
        self.type(f"""agora app deploy app.json --wait
            tar xf {STORED} -C /srv/data/local/master
            agora app scale /stored 1 --wait; agora cp /stored:/page .""")
        self.assertEqual(self.type("cat page"), "kept")
        self.type("agora app destroy /stored --wait")

    def test_a_cache_beyond_the_limit_is_trimmed(self):
        self.enter("hoard", {"kept": "kept", "Dockerfile": SERVER + """RUN \\
            --mount=type=cache,target=/c \\
            head -c 40000000 /dev/zero >/c/hoard"""})
        self.type("agora up")
        wait("it is gone", lambda: not self.type(
            "find /srv/data/local -name hoard 2>/dev/null || :"))
        self.write({"Dockerfile": SERVER})
        wait("the rest has returned", lambda: not self.type(
            "find /srv/data/local -name build-cache 2>/dev/null || :"))
        self.assertIn("sent 1 file,", self.type("agora up"))
