"""Long-lived TCP connections, for the network scenarios.

connections.py serve: on port 7000, reads a path from each client, and answers once that file exists.
connections.py wait HOST PORT PATH: prints "connected", then "answered" or "reset". It sends nothing meanwhile.
"""

import socket
import socketserver
import sys
import time
from pathlib import Path


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        trigger = Path(self.rfile.readline().decode().strip())
        self.wfile.write(b"1")
        while not trigger.exists():
            time.sleep(0.05)
        self.wfile.write(b"2")
        trigger.with_suffix(".sent").touch()


def wait(host: str, port: str, trigger: str) -> None:
    with socket.create_connection((host, int(port))) as connection:
        connection.sendall(f"{trigger}\n".encode())
        connection.recv(1)
        print("connected", flush=True)
        try:
            print("answered" if connection.recv(1) else "closed")
        except ConnectionResetError:
            print("reset")


if sys.argv[1] == "serve":
    socketserver.ThreadingTCPServer(("", 7000), Handler).serve_forever()
else:
    wait(*sys.argv[2:])
