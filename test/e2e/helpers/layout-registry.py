#!/usr/bin/env python3
"""layout-registry.py PORT DIRECTORY: a careless registry on loopback, which serves the blobs of an OCI layout.

It confirms every HEAD, refuses every Range, and takes any tag for the layout's first manifest. The file `cut` in the
directory makes it break off the next layer halfway. While the file `hold` exists, it holds layers back.
"""

import http.server
import json
import sys
import time
from pathlib import Path

LAYOUT = Path(sys.argv[2])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_HEAD(self):
        self.send_response(200)
        self.end_headers()

    def do_GET(self):
        name = self.path.rsplit("/", 1)[1]
        if "/manifests/" in self.path and ":" not in name:
            name = json.loads((LAYOUT / "index.json").read_text())["manifests"][0]["digest"]
        blob = LAYOUT / "blobs" / name.replace(":", "/")
        if "Range" in self.headers or not blob.is_file():
            return self.send_error(416 if blob.is_file() else 404)
        data = blob.read_bytes()
        is_large = len(data) > 10_000
        while is_large and (LAYOUT / "hold").exists():
            (LAYOUT / "held").touch()
            time.sleep(0.1)
        self.send_response(200)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        is_cut = is_large and (LAYOUT / "cut").exists()
        if is_cut:
            (LAYOUT / "cut").unlink()
        return self.wfile.write(data[: len(data) // 2] if is_cut else data)


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
