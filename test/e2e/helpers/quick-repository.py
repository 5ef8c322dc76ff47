#!/usr/bin/env python3
"""quick-repository.py DIRECTORY PASSWORD_FILE: makes an empty backup destination whose keys open at once.

restic tunes the scrypt of a new key to half a second, and each of its runs pays that. The formats are in
https://restic.readthedocs.io/en/stable/100_references.html.
"""

import base64
import hashlib
import hmac
import json
import os
import pathlib
import subprocess
import sys

SCRYPT = {"N": 2, "r": 1, "p": 1}


def counter_mode(key, nonce, data):
    command = ["openssl", "enc", f"-aes-{len(key) * 8}-ctr", "-K", key.hex(), "-iv", nonce.hex()]
    return subprocess.run(command, input=data, capture_output=True, check=True).stdout


def seal(key, value):
    """The key's 64 bytes are that of AES-256, and k and r of Poly1305-AES."""
    nonce = os.urandom(16)
    ciphertext = counter_mode(key[:32], nonce, json.dumps(value).encode())
    one_time_key = key[48:] + counter_mode(key[32:48], nonce, bytes(16))
    command = ["openssl", "mac", "-binary", "-macopt", f"hexkey:{one_time_key.hex()}", "POLY1305"]
    return nonce + ciphertext + subprocess.run(command, input=ciphertext, capture_output=True, check=True).stdout


def text(data):
    return base64.b64encode(data).decode()


def create(directory, passwords):
    """Returns the master key."""
    for name in ["data", "index", "keys", "locks", "snapshots"]:
        (directory / name).mkdir(parents=True)
    master = os.urandom(64)
    config = {"version": 2, "id": os.urandom(32).hex(), "chunker_polynomial": "25b468838dcb75"}
    (directory / "config").write_bytes(seal(master, config))
    for password in passwords:
        salt = os.urandom(64)
        key = hashlib.scrypt(password.encode(), salt=salt, n=SCRYPT["N"], r=SCRYPT["r"], p=SCRYPT["p"], dklen=64)
        data = seal(key, {"encrypt": text(master[:32]), "mac": {"k": text(master[32:48]), "r": text(master[48:])}})
        file = json.dumps({"kdf": "scrypt", **SCRYPT, "salt": text(salt), "data": text(data)}).encode()
        (directory / "keys" / hashlib.sha256(file).hexdigest()).write_bytes(file)
    return master


destination = pathlib.Path(sys.argv[1])
owner = pathlib.Path(sys.argv[2]).read_text().strip()
cluster_key = create(destination / "cluster", [owner])
# As Restic.derivedPassword does.
create(destination / "volumes", [owner, text(hmac.digest(cluster_key[:32], b"warren nodes", "sha256"))])
