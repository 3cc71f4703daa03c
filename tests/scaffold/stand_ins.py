# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Stand-ins for the base images of `agora new`, and the packages of its apps.

Running this file makes them in build/stand-ins, which needs the registries.
Each image has its official one's name, paths and variables, but Debian's
programs. Only Node is this machine's, since pnpm and Vite refuse Debian 12's.
"""
import hashlib
import inspect
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import images
from images import entry, link
from real_images import accounts, directory, files, programs, unpack
from tutorial_images import HOST, PYTHON, REGISTRY_HOST

CACHE = images.SERVERS.with_name("stand-ins")
INDEX_PORT = 5001
INDEX = f"http://{REGISTRY_HOST}:{INDEX_PORT}"
PATH = "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin"
PIP = [f"PIP_INDEX_URL={INDEX}/simple", f"PIP_TRUSTED_HOST={REGISTRY_HOST}",
       f"UV_DEFAULT_INDEX={INDEX}/simple", "PIP_DISABLE_PIP_VERSION_CHECK=1"]
NPM = [f"npm_config_registry={INDEX}/npm/", "npm_config_audit=false",
       "npm_config_update_notifier=false"]
NGINX_CONFIG = b"""user nginx;
error_log stderr;
events {}
http {
  types { text/html html; }
  access_log off;
  include /etc/nginx/conf.d/*.conf;
}
"""


def tree(source, target, skipped=()):
    """With links, and with the times by which Python trusts its .pyc files."""
    found = []
    for folder, folders, names in os.walk(source):
        folders[:] = [name for name in folders if name not in skipped]
        for path in (pathlib.Path(folder, name) for name in names + folders):
            name = f"{target}/{path.relative_to(source)}"
            if path.is_symlink():
                found.append(link(name, os.readlink(path)))
            elif path.is_file() and path.name not in skipped:
                found.append(entry(name, path.read_bytes(),
                                   mtime=int(path.stat().st_mtime)))
    return found


def system():
    """What the templates expect of Debian. Its sh execs no last command."""
    # The programs in wheels and npm's packages are linked for an older glibc.
    libraries = [path for name in ("rt", "dl", "pthread", "util", "gcc_s")
                 for path in pathlib.Path("/lib").glob(f"*-gnu/lib{name}.so.?")]
    return [*programs(HOST, "/usr/sbin/useradd", "/usr/bin/install",
                      "/usr/bin/env", "/usr/bin/dash", *libraries),
            link("bin/sh", "/usr/bin/dash"), directory("home"),
            entry("etc/ssl/certs/ca-certificates.crt")]


def debian(_):
    return [], {"Env": [PATH]}


def python(_):
    real = pathlib.Path(PYTHON).resolve()
    library = pathlib.Path("/usr/lib", real.name)
    wheels = "/usr/share/python-wheels"
    pip, = pathlib.Path(wheels).glob("pip-*")
    return [
        *programs(HOST, real, *library.glob("lib-dynload/*.so")),
        *tree(library, f"usr/lib/{real.name}", {"test", "EXTERNALLY-MANAGED"}),
        *tree(wheels, wheels[1:]),
        *(link(f"usr/bin/{name}", real.name) for name in ("python", "python3")),
        entry("usr/bin/pip",
              f'#!/bin/sh\nexec python {pip}/pip "$@"'.encode()),
    ], {"Env": [PATH, *PIP]}


def node(_):
    real = pathlib.Path(subprocess.check_output(
        ["node", "-p", "process.execPath"], text=True).strip())
    npm = pathlib.Path(shutil.which("npm")).resolve().parents[1]
    return [
        *(item for item in programs(HOST, real)
          if f"/{item[0].name}" != str(real)),
        entry("usr/local/bin/node", real.read_bytes()),
        *tree(npm, "usr/local/lib/node_modules/npm", {"docs", "man"}),
        link("usr/local/bin/npm", "../lib/node_modules/npm/bin/npm-cli.js"),
    ], {"Env": [PATH, *NPM]}


def ruby(root):
    """No RubyGems are served, so the image has the gems of the app."""
    depends = subprocess.check_output(
        ["apt-cache", "depends", "--recurse", "--important", "ruby-bundler",
         "ruby-sinatra", "puma"], text=True).splitlines()
    unpack(root, *(name for name in depends
                   if name.startswith(("ruby", "libruby", "puma", "rake"))))
    compiled = [*root.glob("usr/bin/ruby?.?"), *root.glob("usr/lib/**/*.so")]
    return [
        *programs(root, *compiled),
        *tree(root / "usr", "usr", {"doc", "man"}),
        directory("usr/local/bundle", mode=0o1777),
    ], {"Env": [PATH, "GEM_HOME=/usr/local/bundle", "LANG=C.UTF-8",
                "BUNDLE_APP_CONFIG=/usr/local/bundle"]}


def golang(_):
    home = max(pathlib.Path("/usr/lib").glob("go-1.*"))
    tools = [path for path in home.glob("pkg/tool/*/*")
             if path.name in ("asm", "compile", "link")]
    return [
        *programs(HOST, home / "bin/go"),
        *files(HOST, [*tools, *home.glob("pkg/include/*"), home / "VERSION"]),
        *tree((home / "src").resolve(), f"{str(home)[1:]}/src",
              {"cmd", "testdata"}),
    ], {"Env": [f"{PATH}:{home}/bin", "GOPATH=/go", "CGO_ENABLED=0",
                "GOPROXY=off", "GOFLAGS=-gcflags=all=-N"]}


def nginx(_):
    return [
        *programs(images.SERVERS, "usr/sbin/nginx"),
        *accounts("nginx", 101, "/nonexistent"),
        *map(directory, ("run", "var/lib/nginx", "etc/nginx/conf.d")),
        entry("etc/nginx/nginx.conf", NGINX_CONFIG),
    ], {"Env": [PATH], "Cmd": ["nginx", "-g", "daemon off;"]}


def wheels(folder):
    """The environment `tools` makes the lock files."""
    tools = "uv", "poetry", "pipenv"
    subprocess.run([PYTHON, "-m", "venv", folder / "tools"], check=True)
    pip = folder / "tools/bin/pip"
    # A lock file also has what Windows needs.
    subprocess.run([pip, "download", "--quiet", "--dest", folder, *tools,
                    "flask", "gunicorn", "django", "whitenoise", "uv_build",
                    "colorama", "tzdata"], check=True)
    subprocess.run([pip, "install", "--quiet", "--no-index", "--find-links",
                    folder, *tools], check=True)


def tarballs(folder):
    """The tools in node_modules make the lock files."""
    (folder / "package.json").write_text("{}")
    subprocess.run(["npm", "install", "--no-bin-links", "--ignore-scripts",
                    "ms", "vite", "pnpm", "yarn@1", "@yarnpkg/cli-dist"],
                   cwd=folder, check=True)
    lock = json.loads((folder / "package-lock.json").read_text())
    subprocess.run(["npm", "pack", "--silent", *(
        f"{path.rpartition('node_modules/')[2]}@{package['version']}"
        for path, package in lock["packages"].items()
        if path and (folder / path).exists() and "inBundle" not in package)],
        cwd=folder, check=True, stdout=subprocess.DEVNULL)


IMAGES = {"python:3.15": python, "node:26": node, "ruby:4.0": ruby,
          "golang:1.27": golang, "debian:stable-slim": debian,
          "nginx:stable-alpine": nginx}


def place_of(recipe):
    source = "".join(map(inspect.getsource, (recipe, system, tree)))
    version = hashlib.sha256(source.encode()).hexdigest()[:12]
    return CACHE / recipe.__name__ / version


def write_image(recipe, folder):
    with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
        layer, config = recipe(pathlib.Path(scratch))
    unique = {item[0].name: item for item in [*system(), *layer]}
    images.write_layout(folder, list(unique.values()), **config, platform={
        "history": [{"created": "2026-01-01T00:00:00Z"}] * 2})


def main():
    for recipe in *IMAGES.values(), wheels, tarballs:
        folder = place_of(recipe)
        if (folder / "done").exists():
            continue
        shutil.rmtree(folder.parent, ignore_errors=True)
        folder.mkdir(parents=True)
        if recipe in IMAGES.values():
            write_image(recipe, folder)
        else:
            recipe(folder)
        (folder / "done").touch()


if __name__ == "__main__":
    main()
