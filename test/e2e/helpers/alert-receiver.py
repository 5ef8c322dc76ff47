#!/usr/bin/env python3
"""alert-receiver.py PORT FILE [KEY_AND_CERTIFICATE]: a mock of the services that take alerts, and of a proxy.

The first part of a path says which service it plays. Each request becomes a line of JSON in FILE. A request that breaks
the service's documented rules, or whose text the service would interpret, gets status 400.
"""

import json
import re
import ssl
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def read_text(service, headers, body):
    if service == "ntfy":
        assert len(body) <= 4096
        assert headers["Title"].isascii()
        assert headers["Priority"] in ("min", "low", "default", "high", "max")
        assert headers.get_content_type() == "text/plain"
        return body.decode()
    assert headers.get_content_type() == "application/json"
    message = json.loads(body)
    if service == "discord":
        assert 0 < len(message["content"]) <= 2000
        assert message["allowed_mentions"] == {"parse": []}
        assert re.fullmatch(r"```\n[^`]+\n```", message["content"])
        return message["content"]
    if service == "slack":
        assert 0 < len(message["text"]) <= 4000
        assert message["mrkdwn"] is False
        assert not re.search(r"[<>]|&(?!amp;|lt;|gt;)", message["text"])
    else:
        assert message["cluster"]
        assert message["conditions"]
        for condition in message["conditions"]:
            assert {"id", "kind", "severity", "subject", "since", "summary", "nextStep"} <= condition.keys()
            assert condition["state"] == ("resolved" if "endedAt" in condition else "firing")
    return message["text"]


class Receiver(BaseHTTPRequestHandler):
    has_limited = False
    tunnel = ""

    def do_CONNECT(self):
        # It answers the tunnelled request itself, and connects to nothing.
        self.tunnel = self.path
        self.send_response(200)
        self.end_headers()
        self.close_connection = False

    def do_GET(self):
        self.answer(200 if self.path.startswith("/beat/") else 405)

    def do_POST(self):
        service = self.path.split("/")[1]
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status = {"discord": 204, "gone": 404, "moved": 307}.get(service, 200)
        if service == "limited" and not Receiver.has_limited:
            Receiver.has_limited = True
            status = 429
        try:
            text = read_text(service, self.headers, body)
        except (AssertionError, AttributeError, KeyError, ValueError):
            status = 400
            text = ""
        self.answer(status, text=text, body=body.decode())

    def answer(self, status, **fields):
        fields.update(service=self.path.split("/")[1], status=status, at=time.time(), tunnel=self.tunnel)
        fields.update(authorization=self.headers["Authorization"])
        with open(sys.argv[2], "a") as file:
            file.write(json.dumps(fields) + "\n")
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", "9")
        if status == 307:
            self.send_header("Location", "/followed/")
        self.end_headers()
        if status != 204:
            self.wfile.write(self.path.encode())


server = ThreadingHTTPServer(("", int(sys.argv[1])), Receiver)
if len(sys.argv) > 3:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[3])
    server.socket = context.wrap_socket(server.socket, server_side=True)
with open(sys.argv[2], "a"):
    server.serve_forever()
