#!/usr/bin/env python3
"""gelf-receiver.py ADDRESS PORT: prints each GELF message that arrives over UDP, as one line of JSON."""

import gzip
import json
import socket
import sys

server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((sys.argv[1], int(sys.argv[2])))
chunks: dict[bytes, dict[int, bytes]] = {}
while True:
    data = server.recv(65536)
    if data.startswith(b"\x1e\x0f"):
        parts = chunks.setdefault(data[2:10], {})
        parts[data[10]] = data[12:]
        if len(parts) < data[11]:
            continue
        data = b"".join(parts[number] for number in sorted(parts))
    if data.startswith(b"\x1f\x8b"):
        data = gzip.decompress(data)
    print(json.dumps(json.loads(data.decode())), flush=True)
