#!/usr/bin/env python3
"""Stands in for systemctl on a test machine, for warren.service alone."""

import os
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

RUN = Path("/run/systemd")
ENABLED = Path("/etc/systemd/system/multi-user.target.wants/warren.service")


def daemon():
    try:
        pid = int((RUN / "pid").read_text())
        return pid if Path(f"/proc/{pid}/cmdline").read_bytes() else None
    except OSError:
        return None


def stop():
    if pid := daemon():
        os.kill(pid, signal.SIGTERM)
    while daemon():
        time.sleep(0.02)


def start():
    if daemon():
        return 0
    # See held-restart.sh.
    while Path("/run/hold-restart").exists():
        Path("/run/restart-held").touch()
        time.sleep(0.2)
    (RUN / "notify").unlink(missing_ok=True)
    (RUN / "status").write_text("")
    notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notices.bind(str(RUN / "notify"))
    quiet = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "start_new_session": True}
    environment = {"PATH": os.environ["PATH"], "NOTIFY_SOCKET": str(RUN / "notify")}
    with open("/var/lib/warren/daemon.log", "a") as log:
        process = subprocess.Popen(["/usr/bin/warren", "start"], stderr=log, env=environment, **quiet)
    (RUN / "pid").write_text(str(process.pid))
    listener = [__file__, "listen", str(notices.fileno())]
    subprocess.Popen(listener, pass_fds=[notices.fileno()], stderr=subprocess.DEVNULL, **quiet)
    while not (RUN / "status").read_text():
        if process.poll() is not None:
            return 1
        time.sleep(0.05)
    return 0


def listen(descriptor):
    notices = socket.socket(fileno=descriptor)
    while True:
        status = notices.recv(4096).decode().partition("STATUS=")[2]
        (RUN / "status").write_text("not got ready" if Path("/run/never-ready").exists() else status)


words = [word for word in sys.argv[1:] if not word.startswith("-")]
verb = words[0]
if verb == "listen":
    listen(int(words[1]))
elif verb == "show":
    status = RUN / "status"
    properties = {
        "LoadState": "loaded" if Path("/lib/systemd/system/warren.service").exists() else "not-found",
        "SubState": "running" if daemon() else "dead",
        "StatusText": status.read_text().strip() if status.exists() else "",
    }
    print(properties.get(words[1], ""))
elif verb in ("is-active", "is-enabled"):
    holds = daemon() if verb == "is-active" else ENABLED.exists()
    if "--quiet" not in sys.argv:
        print({"is-active": ("inactive", "active"), "is-enabled": ("disabled", "enabled")}[verb][bool(holds)])
    sys.exit(not holds)
elif verb == "enable":
    ENABLED.parent.mkdir(parents=True, exist_ok=True)
    ENABLED.touch()
elif verb == "disable":
    ENABLED.unlink(missing_ok=True)
if verb in ("stop", "restart", "disable"):
    stop()
if verb in ("start", "restart"):
    sys.exit(start())
