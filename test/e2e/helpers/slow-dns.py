"""slow-dns.py serve ADDRESS: a DNS server that takes 3 s. slow-dns.py ask NAME COUNT: concurrent queries in a task."""

import asyncio
import socket
import struct
import sys

SO_RCVBUFFORCE = 33


async def serve(server: socket.socket) -> None:
    loop = asyncio.get_running_loop()
    server.setblocking(False)
    while True:
        query, client = await loop.sock_recvfrom(server, 512)
        loop.call_later(3, server.sendto, query[:2] + b"\x81\x80" + query[4:], client)


def ask(client: socket.socket, name: str, count: int) -> None:
    labels = b"".join(bytes([len(label)]) + label for label in name.encode().split(b"."))
    for number in range(count):
        query = struct.pack("!6H", number, 0x100, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, 1, 1)
        client.sendto(query, ("127.0.0.11", 53))
    client.settimeout(20)
    failed = sum(client.recv(512)[3] & 15 != 0 for _ in range(count))
    if failed:
        sys.exit(f"{failed} of {count} queries failed")


with socket.socket(type=socket.SOCK_DGRAM) as udp:
    udp.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 4 << 20)
    if sys.argv[1] == "serve":
        udp.bind((sys.argv[2], 53))
        asyncio.run(serve(udp))
    else:
        ask(udp, sys.argv[2], int(sys.argv[3]))
