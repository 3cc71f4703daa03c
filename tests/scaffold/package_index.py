# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Serves the packages of stand_ins.py as PyPI and npm's registry do."""
import hashlib
import http.server
import json
import re
import tarfile
import urllib.parse

from stand_ins import INDEX, place_of, tarballs, wheels

# /private is /npm for those who show this token.
TOKEN = "sesame"
PUBLISHED = "2020-01-01T00:00:00.000Z"


def python_pages():
    pages = {}
    for wheel in place_of(wheels).glob("*.whl"):
        data = pages[f"/files/{wheel.name}"] = wheel.read_bytes()
        name = re.sub("[_.]+", "-", wheel.name.split("-")[0]).lower()
        pages[f"/simple/{name}/"] = (
            f'<!DOCTYPE html><a href="/files/{wheel.name}#sha256='
            f'{hashlib.sha256(data).hexdigest()}">{wheel.name}</a>').encode()
    return pages


def npm_pages(prefix):
    pages = {}
    for path in place_of(tarballs).glob("*.tgz"):
        with tarfile.open(path) as archive:
            package = next(json.load(archive.extractfile(member))
                           for member in archive
                           if member.name.split("/")[1:] == ["package.json"])
        name, version = package["name"], package["version"]
        file = f"{prefix}/{name}/-/{name.split('/')[-1]}-{version}.tgz"
        pages[file] = path.read_bytes()
        package["dist"] = {"tarball": INDEX + file,
                           "shasum": hashlib.sha1(pages[file]).hexdigest()}
        pages[f"{prefix}/{name}"] = json.dumps({
            "name": name, "dist-tags": {"latest": version},
            "time": {"modified": PUBLISHED, version: PUBLISHED},
            "versions": {version: package}}).encode()
    return pages


class PackageIndex(http.server.ThreadingHTTPServer):
    def __init__(self, address):
        super().__init__(address, Page)
        self.pages = python_pages() | npm_pages("/npm") | npm_pages("/private")


class Page(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        page = self.server.pages.get(urllib.parse.unquote(self.path))
        if (self.path.startswith("/private")
                and self.headers["Authorization"] != f"Bearer {TOKEN}"):
            return self.send_error(401)
        if page is None:
            return self.send_error(404)
        self.send_response(200)
        self.send_header("Content-Type", {b"<": "text/html",
                                          b"{": "application/json"}.get(
            page[:1], "application/octet-stream"))
        self.send_header("Content-Length", len(page))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(page)

    do_HEAD = do_GET
