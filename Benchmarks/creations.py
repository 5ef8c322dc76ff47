#!/usr/bin/python3
"""creations.py warren|swarm SOCKET IMAGE TRIALS: services without replicas created a second over the API, by one caller and by 16.

Both are asked by this one program through an ordinary client library (Debian's python3-grpcio, and http.client), over connections that are kept.
A trial creates 100 services and deletes them again, untimed. A call that fails ends the program."""
import http.client
import json
import socket
import statistics
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import grpc

SERVICES = 100


def field(number, content):
    """A string or message of less than 128 bytes: https://protobuf.dev/programming-guides/encoding/#length-types"""
    assert len(content) < 128
    return bytes([number << 3 | 2, len(content)]) + content


class Warren:
    def __init__(self, path):
        channel = grpc.insecure_channel(f"unix:{path}")
        self.stub = {method: channel.unary_unary(f"/warren.v1.WarrenAPI/{method}") for method in ("CreateService", "DeleteService")}

    def call(self, method, subject):
        request_id = uuid.uuid4().hex.encode()
        self.stub[method](field(1, subject) + field(2, request_id))

    def create(self, name, image):
        no_replicas, task = b"\x08\x00", field(1, field(1, image.encode()))
        self.call("CreateService", field(1, name.encode()) + field(3, no_replicas) + field(5, task))

    def delete(self, name):
        self.call("DeleteService", name.encode())


class Swarm:
    def __init__(self, path):
        self.connection = http.client.HTTPConnection("docker")
        self.connection.sock = socket.socket(socket.AF_UNIX)
        self.connection.sock.connect(path)

    def call(self, method, path, body=None):
        self.connection.request(method, f"/v1.41/services/{path}", body, {"Content-Type": "application/json"})
        response = self.connection.getresponse()
        answer = response.read()
        if response.status >= 300:
            raise RuntimeError(f"{method} {path}: {response.status} {answer}")

    def create(self, name, image):
        spec = {"Name": name, "TaskTemplate": {"ContainerSpec": {"Image": image}}, "Mode": {"Replicated": {"Replicas": 0}}}
        self.call("POST", "create", json.dumps(spec))

    def delete(self, name):
        self.call("DELETE", name)


def trial(callers, image):
    names = [f"api-{uuid.uuid4().hex[:12]}" for _ in range(SERVICES)]

    def create_share(number):
        for name in names[number :: len(callers)]:
            callers[number].create(name, image)

    began = time.monotonic()
    with ThreadPoolExecutor(len(callers)) as threads:
        list(threads.map(create_share, range(len(callers))))
    rate = SERVICES / (time.monotonic() - began)
    for name in names:
        callers[0].delete(name)
    # Both go on removing after they have answered.
    time.sleep(1)
    return rate


def main(peer, path, image, trials):
    for count in (1, 16):
        callers = [{"warren": Warren, "swarm": Swarm}[peer](path) for _ in range(count)]
        rates = [trial(callers, image) for _ in range(int(trials))]
        print(f"{count:2} at a time: median {statistics.median(rates):.0f} a second, {min(rates):.0f} to {max(rates):.0f} ({trials})")


main(*sys.argv[1:])
