"""A DNS provider for lego's httpreq, in front of Pebble's DNS server: dns_provider.py PORT MANAGEMENT-URL PASSWORD."""

import base64
import json
import sys
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer

PORT, MANAGEMENT, PASSWORD = sys.argv[1:]


class Provider(BaseHTTPRequestHandler):
    def do_POST(self):
        record = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        password = base64.b64decode(self.headers["Authorization"].split()[1]).decode().partition(":")[2]
        if password != PASSWORD:
            # Some real providers quote the credential too.
            self.answer(403, f"{password} is wrong")
            return
        action = "set-txt" if self.path == "/present" else "clear-txt"
        body = json.dumps({"host": record["fqdn"], "value": record["value"]}).encode()
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{MANAGEMENT}/{action}", body).close()
        self.answer(200, "")

    def answer(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


HTTPServer(("", int(PORT)), Provider).serve_forever()
