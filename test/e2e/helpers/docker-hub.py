#!/usr/bin/env python3
"""A stand-in for Docker Hub: a registry over TLS, with a token service and a CDN under other host names.

  docker-hub.py serve DIRECTORY ADDRESS KEY_AND_CERTIFICATE
  docker-hub.py publish DIRECTORY REPOSITORY:TAG CONFIG LAYER_DIRECTORY...

It appends each request to DIRECTORY/requests, and the size of each piece of a blob that it sends to DIRECTORY/bytes.
A repository under private/ needs the login me:secret. While one of these files exists in DIRECTORY:

  limit     a GET of a manifest is answered with 429, as at the end of Docker Hub's allowance
  blocked   the CDN answers 403
  cut       the CDN ends each blob after the number of bytes in the file, and answers 403 for the rest
  delay     each request waits for the number of seconds in the file
"""

import base64
import contextlib
import gzip
import hashlib
import http.server
import io
import json
import pathlib
import platform
import socket
import ssl
import sys
import tarfile
import time
import urllib.parse

OCI = "application/vnd.oci.image"
LOGIN = "Basic " + base64.b64encode(b"me:secret").decode()
PIECE = 16384


def publish(hub, name, settings, *layer_directories):
    def store(data, kind):
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        (hub / "blobs" / digest).write_bytes(data)
        return {"mediaType": f"{OCI}.{kind}", "digest": digest, "size": len(data)}

    def store_document(kind, **fields):
        document = {"schemaVersion": 2, "mediaType": f"{OCI}.{kind}", **fields}
        return store(json.dumps(document).encode(), kind)

    (hub / "blobs").mkdir(parents=True, exist_ok=True)
    layers, diff_ids = [], []
    for directory in layer_directories:
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.add(directory, ".")
        diff_ids.append("sha256:" + hashlib.sha256(archive.getvalue()).hexdigest())
        layers.append(store(gzip.compress(archive.getvalue(), 1, mtime=0), "layer.v1.tar+gzip"))
    machine = {"os": "linux", "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]}
    history = [{"created": "2020-01-01T00:00:00Z"} for _ in layers]
    rootfs = {"type": "layers", "diff_ids": diff_ids}
    config = {**machine, "created": "2020-01-01T00:00:00Z", "config": json.loads(settings)}
    config = store(json.dumps({**config, "history": history, "rootfs": rootfs}).encode(), "config.v1+json")
    manifest = store_document("manifest.v1+json", config=config, layers=layers)
    index = store_document("index.v1+json", manifests=[{**manifest, "platform": machine}])
    tag = hub / "tags" / name
    tag.parent.mkdir(parents=True, exist_ok=True)
    tag.write_text(index["digest"])


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def setup(self):
        # Bytes in a large buffer would count as sent, although a dead connection never delivers them.
        self.request.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 65536)
        self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        super().setup()

    def log_request(self, code="-", size="-"):
        self.append("requests", f"{self.command} {self.headers['Host']} {self.path} {code}")

    def append(self, name, line):
        with (self.server.hub / name).open("a") as file:
            print(line, file=file)

    def setting(self, name):
        with contextlib.suppress(FileNotFoundError):
            return (self.server.hub / name).read_text()
        return None

    def begin(self, status, length, headers):
        self.send_response(status)
        for name, value in {**headers, "Content-Length": length}.items():
            self.send_header(name, value)
        self.end_headers()

    def answer(self, status, body=b"", headers=None):
        self.begin(status, len(body), {"Content-Type": "application/json", **(headers or {})})
        if self.command == "GET":
            self.wfile.write(body)

    def refuse(self, status, code, message, headers=None):
        self.answer(status, json.dumps({"errors": [{"code": code, "message": message}]}).encode(), headers)

    def do_GET(self):
        time.sleep(float(self.setting("delay") or 0))
        url = urllib.parse.urlsplit(self.path)
        if url.path == "/token":
            self.token()
        elif url.path.startswith("/cdn/"):
            self.blob(self.server.hub / "blobs" / url.path.removeprefix("/cdn/"))
        else:
            self.registry(*["", "", *url.path.removeprefix("/v2/").rsplit("/", 2)][-3:])

    do_HEAD = do_GET

    def token(self):
        login = self.headers["Authorization"]
        if login not in (None, LOGIN):
            self.answer(401, b'{"details": "incorrect username or password"}')
        else:
            self.answer(200, json.dumps({"token": "user" if login else "anonymous"}).encode())

    def registry(self, repository, kind, name):
        tags = self.server.hub / "tags"
        tokens = ["Bearer user"] + ([] if repository.startswith("private/") else ["Bearer anonymous"])
        is_known = not repository or any(tags.glob(f"{repository}:*"))
        # Docker Hub does not tell a missing repository from a private one.
        if self.headers["Authorization"] not in tokens or not is_known:
            challenge = 'Bearer realm="https://auth.docker.io/token",service="registry.docker.io"'
            challenge += f',scope="repository:{repository}:pull"' if repository else ""
            self.refuse(401, "UNAUTHORIZED", "authentication required", {"WWW-Authenticate": challenge})
        elif not repository:
            self.answer(200, b"{}")
        elif kind == "blobs":
            self.answer(307, headers={"Location": f"https://cdn.docker.test/cdn/{name}"})
        elif kind == "tags":
            names = [tag.name.split(":")[1] for tag in tags.glob(f"{repository}:*")]
            self.answer(200, json.dumps({"tags": names}).encode())
        elif kind == "manifests":
            self.manifest(self.setting(f"tags/{repository}:{name}") or name)
        else:
            self.refuse(404, "UNSUPPORTED", "not found")

    def manifest(self, digest):
        text = self.setting(f"blobs/{digest}")
        if text is None:
            self.refuse(404, "MANIFEST_UNKNOWN", "manifest unknown")
        elif self.command == "GET" and self.setting("limit") is not None:
            self.refuse(429, "TOOMANYREQUESTS", "You have reached your pull rate limit.")
        else:
            headers = {"Content-Type": json.loads(text)["mediaType"], "Docker-Content-Digest": digest}
            self.answer(200, text.encode(), headers)

    def blob(self, path):
        data = path.read_bytes()
        start = int(self.headers.get("Range", "bytes=0-").removeprefix("bytes=").split("-")[0])
        end = min(len(data), int(self.setting("cut") or len(data)))
        if self.setting("blocked") is not None or start >= end:
            return self.answer(403)
        headers = {"Content-Range": f"bytes {start}-{len(data) - 1}/{len(data)}"} if start else {}
        self.begin(206 if start else 200, len(data) - start, {**headers, "Accept-Ranges": "bytes"})
        self.close_connection = end < len(data)
        for offset in range(start, end if self.command == "GET" else start, PIECE):
            self.append("bytes", self.wfile.write(data[offset : min(offset + PIECE, end)]))
        return None


def serve(hub, address, certificate):
    server = http.server.ThreadingHTTPServer((address, 443), Handler)
    server.hub = hub
    server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.tls.load_cert_chain(certificate)
    server.serve_forever()


{"serve": serve, "publish": publish}[sys.argv[1]](pathlib.Path(sys.argv[2]), *sys.argv[3:])
