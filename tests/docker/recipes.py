# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Images of real programs, which assume what the popular images assume.

Run this file to build them into build/docker-images. That needs the package
mirrors, which the comparison's machines cannot reach.
"""
import hashlib
import inspect
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile

import images
import real_images
from images import entry
from real_images import (accounts, directory, files, nginx, postgres, programs,
                         unpack)

CACHE = images.SERVERS.with_name("docker-images")


def script(name, text):
    return entry(name, f"#!/bin/sh -e\n{text}\n".encode())


def dropping_root(root, user, number, data, prepare=":"):
    """/enter gives `data` to the user, and continues as that user."""
    return [*programs(root, "/usr/bin/setpriv"), *accounts(user, number, data),
            directory(data[1:], number), script("enter", f"""
        if [ "$(id -u)" = 0 ]; then
          chown -R {user}:{user} {data}
          exec /usr/bin/setpriv --reuid {number} --regid {number} \\
            --clear-groups /enter "$@"
        fi
        {prepare}
        exec "$@" """)]


def mariadb(root):
    unpack(root, "mariadb-server-core", "mariadb-client-core", "mariadb-server")
    data = "/var/lib/mysql"
    return [
        *programs(root, "usr/sbin/mariadbd", "usr/bin/mariadb",
                  "usr/bin/my_print_defaults"),
        *files(root, [root / "usr/bin/mariadb-install-db",
                      *root.glob("usr/share/m*/*.sql"),
                      *root.glob("usr/share/m*/english/*")]),
        *dropping_root(root, "mysql", 999, data, f"""[ -d {data}/mysql ] ||
            mariadb-install-db --force --skip-test-db"""),
        directory("run/mysqld", 999),
        entry("etc/my.cnf", f"[mysqld]\ndatadir={data}\nskip-name-resolve\n"
              "innodb-log-file-size=8M\n".encode()),
    ], dict(Entrypoint=["/enter"], Cmd=["mariadbd"], Volumes={data: {}})


def redis(root):
    unpack(root, "redis-server", "redis-tools")
    return [
        *programs(root, "usr/bin/redis-server", "usr/bin/redis-cli"),
        *dropping_root(root, "redis", 999, "/data"),
    ], dict(Entrypoint=["/enter"], WorkingDir="/data", Volumes={"/data": {}},
            Cmd=["redis-server", "--protected-mode", "no", "--appendonly",
                 "yes", "--appendfsync", "always"])


def mosquitto(root):
    unpack(root, "mosquitto", "mosquitto-clients")
    return [
        *programs(root, "usr/sbin/mosquitto", *root.glob("usr/bin/mosquitto*")),
        *dropping_root(root, "mosquitto", 1883, "/mosquitto"),
    ], dict(Entrypoint=["/enter"],
            Cmd=["mosquitto", "-c", "/mosquitto/config/broker.conf"],
            Volumes={"/mosquitto/data": {}, "/mosquitto/log": {}})


def php(root):
    """Like WordPress, it installs the site into its volume when it starts."""
    needs = subprocess.check_output(["apt-cache", "depends", "php-cli"])
    unpack(root, package := needs.decode().split()[2])
    program = package.removesuffix("-cli")
    return [
        *programs(root, f"usr/bin/{program}"),
        *files(root, [pathlib.Path("/usr/share/zoneinfo/UTC")]),
        *dropping_root(root, "www-data", 33, "/var/www",
                       "[ -e index.php ] || cp -r /usr/src/site/* ."),
        directory("usr/src/site/uploads"),
        entry("usr/src/site/index.php", b"""<?php
            foreach ($_FILES as $name => $file)
              move_uploaded_file($file["tmp_name"], "uploads/$name");
            echo join(" ", array_map("basename", glob("uploads/*")));"""),
    ], dict(Entrypoint=["/enter"], Cmd=[program, "-S", "0.0.0.0:80"],
            WorkingDir="/var/www", Volumes={"/var/www": {}},
            StopSignal="SIGINT")


def node(root):
    subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix",
                    root / "usr", "--override-channels", "--channel",
                    "conda-forge", "nodejs=20"], check=True)
    # ldd gives conda's libraries as bin/../lib/NAME.
    found = {os.path.normpath(info.name): data
             for info, data in programs(root, "usr/bin/node")}
    return [
        *(entry(name, data) for name, data in found.items()),
        entry("app/node_modules/store.js", b'module.exports = "/app/rows"'),
        entry("app/server.js", b'throw "the bind must hide this file"'),
    ], dict(Cmd=["node", "server.js"], WorkingDir="/app", Env=["HOST=0.0.0.0"])


def java(root):
    (root / "Rows.java").write_text("""
        import java.net.*;
        import java.nio.file.*;
        class Rows { public static void main(String[] none) throws Exception {
          Files.writeString(Path.of("/tmp/heap"),
                            "" + (Runtime.getRuntime().maxMemory() >> 20));
          var server = com.sun.net.httpserver.HttpServer.create(
            new InetSocketAddress(InetAddress.getLocalHost(), 8000), 0);
          server.createContext("/", call -> {
            var file = Path.of(System.getProperty("user.home"), "rows");
            Files.write(file, call.getRequestBody().readAllBytes(),
                        StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            call.sendResponseHeaders(200, 0);
            Files.copy(file, call.getResponseBody());
            call.close();
          });
          server.start();
        }}""")
    subprocess.run("javac Rows.java && jlink --add-modules jdk.httpserver "
                   "--output jre", shell=True, cwd=root, check=True)
    loaded = programs(root, "jre/bin/java", "jre/lib/server/libjvm.so")
    return [
        *(one for one in loaded if not one[0].name.startswith("jre/")),
        *files(root, [root / "Rows.class", *root.glob("jre/**/*")]),
        *accounts("app", 1000, "/home/app"), directory("home/app", 1000, 0o700),
    ], dict(Cmd=["/jre/bin/java", "-cp", "/", "Rows"], User="app")


def s6(root):
    """Like linuxserver.io's images, it takes its user from a variable."""
    unpack(root, "s6")
    return [
        *programs(root, *(f"usr/bin/s6-{name}" for name in (
            "svscan", "supervise", "applyuidgid"))),
        script("init", """[ $$ = 1 ] || { echo not process 1; exit 100; }
            chown "$PUID" /config
            mkdir -p /run
            cp -r /etc/supervised /run
            exec s6-svscan /run/supervised"""),
        script("etc/supervised/web/run", """echo supervised >/proc/1/fd/1
            exec s6-applyuidgid -u "$PUID" -g "$PUID" httpd -f -h /www"""),
        script("www/cgi-bin/rows", "echo; cat >>/config/rows; cat /config/*"),
    ], dict(Entrypoint=["/init"], Volumes={"/config": {}})


def etcd(root):
    unpack(root, "etcd-server", "etcd-client")
    return programs(root, "usr/bin/etcd", "usr/bin/etcdctl"), dict(Cmd=["etcd"])


def sudo(root):
    """Debian's installation gives ping a file capability, cap_net_raw=ep."""
    unpack(root, "sudo", "iputils-ping", "libpam-modules")
    plugins = root / "usr/libexec/sudo"
    # ldd would look for this library on the host.
    shutil.copy(plugins / "libsudo_util.so.0",
                next(root.glob("**/lib/*-linux-gnu*")))
    ping = shutil.copy(next(root.glob("**/bin/ping")), root / "usr/sbin")
    layer = programs(root, "usr/bin/sudo", ping, plugins / "sudoers.so",
                     *root.glob("**/pam_permit.so"))
    headers = {info.name: info for info, _ in layer}
    headers["usr/bin/sudo"].mode = 0o4755
    headers["usr/sbin/ping"].pax_headers["SCHILY.xattr.security.capability"] = (
        struct.pack("<5I", 0x2000001, 1 << 13, 0, 0, 0).decode())
    return [
        *layer,
        entry("etc/sudoers", b"web ALL=(ALL) NOPASSWD: ALL\n", mode=0o440),
        entry("etc/pam.d/sudo", "".join(
            f"{kind} required pam_permit.so\n"
            for kind in ("auth", "account", "session")).encode()),
    ], dict(User="web", Cmd=["sleep", "86400"])


RECIPES = {recipe.__name__: recipe for recipe in (
    postgres, nginx, mariadb, redis, mosquitto, php, node, java, s6, etcd,
    sudo)}


def build(name):
    """Returns oci:PATH:latest."""
    sources = "".join(map(inspect.getsource, (
        RECIPES[name], script, dropping_root, images, real_images)))
    layout = CACHE / name / hashlib.sha256(sources.encode()).hexdigest()[:12]
    if not layout.exists():
        print(f"building the image {name}", flush=True)
        shutil.rmtree(layout.parent, ignore_errors=True)
        layout.parent.mkdir(parents=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
            root = pathlib.Path(scratch)
            layer, config = RECIPES[name](root)
            # Docker refuses a layer that has a library twice.
            layer = {one[0].name: one for one in layer}.values()
            images.write_layout(root / "layout", layer, **config)
            (root / "layout").rename(layout)
    return f"oci:{layout}:latest"


if __name__ == "__main__":
    for recipe_name in RECIPES:
        build(recipe_name)
