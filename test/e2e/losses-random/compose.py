"""Writes the checkout of a script's application."""

import json
import shutil
from pathlib import Path
from typing import Any

from script import Service

STACK = "shop"
HOST_PORT = 9000
CONFIGURATION = "configured"
APPLICATION = Path(__file__).with_name("application.sh")
DOCKERFILE = """FROM scratch
COPY root /
ENV PATH=/bin BUILD={name}-{version}
"""


def port_of(service: Service, services: list[Service]) -> int:
    return HOST_PORT if service.host_port else 8100 + services.index(service)


def write_checkout(directory: Path, services: list[Service], versions: dict[str, int], broken: set[str]) -> None:
    (directory / "conf").mkdir(parents=True, exist_ok=True)
    (directory / "conf/word").write_text(f"{CONFIGURATION}\n")
    document: dict[str, Any] = {"services": {}, "volumes": {}}
    for service in services:
        version = versions.get(service.name, 0)
        document["services"][service.name] = definition(service, port_of(service, services), version)
        if service.name in broken:
            document["services"][service.name]["command"] = ["sh", "-c", "exit 3"]
        if service.data == "volume":
            document["volumes"][service.name] = standby_keys(service)
        if service.image == "built":
            write_context(directory / f"build-{service.name}", service, version)
    (directory / "compose.yaml").write_text(json.dumps(document, indent=1))


def write_context(directory: Path, service: Service, version: int) -> None:
    programs = directory / "root/bin"
    if not programs.exists():
        programs.mkdir(parents=True)
        shutil.copy(shutil.which("busybox") or "busybox", programs)
        for applet in ("sh", "cat", "httpd", "sleep", "wget"):
            (programs / applet).symlink_to("busybox")
    volume = "VOLUME /data\n" if service.data == "cache" else ""
    (directory / "Dockerfile").write_text(DOCKERFILE.format(name=service.name, version=version) + volume)


def standby_keys(service: Service) -> dict[str, Any]:
    if service.standby == "none":
        return {}
    limit = {"max_loss": f"{service.max_loss}s"} if service.max_loss else {}
    return {"x-warren": {"standby": {"failover": service.standby, "every": "3s"} | limit}}


def pulled_image(service: Service) -> tuple[str, str]:
    """Its repository and tag."""
    return service.name if service.image == "own" else "app", "volume" if service.data == "cache" else "plain"


def mounts(service: Service) -> list[Any]:
    shared = {"type": "bind", "source": f"/srv/shared/{service.name}", "target": "/data"} | standby_keys(service)
    data: dict[str, list[Any]] = {
        "volume": [f"{service.name}:/data"],
        "path": [
            {"type": "bind", "source": f"./{service.name}", "target": "/data", "bind": {"create_host_path": True}}
            | standby_keys(service)
        ],
        "absolute": [f"/srv/absolute-{service.name}:/data"],
        "shared": [shared | {"bind": {"create_host_path": True}}],
        "shared-long": [shared],
    }
    return data.get(service.data, []) + (["./conf:/conf:ro"] if service.reads_path else [])


def definition(service: Service, port: int, version: int) -> dict[str, Any]:
    deploy: dict[str, Any] = {}
    keys: dict[str, Any] = {
        "command": ["sh", "-c", APPLICATION.read_text().replace("$", "$$"), "sh", "job" if service.job else "service"],
        "environment": {"NAME": service.name, "VERSION": str(version)},
        "volumes": mounts(service),
        "stop_grace_period": "0s",
        "deploy": deploy,
    }
    if service.image == "built":
        keys["build"] = f"./build-{service.name}"
    else:
        keys["image"] = "127.0.0.1:5000/" + ":".join(pulled_image(service))
    if service.reserves_mib:
        deploy["resources"] = {"reservations": {"memory": f"{service.reserves_mib}M"}}
    if service.constraint:
        deploy["placement"] = {"constraints": [service.constraint]}
    if service.depends_on:
        keys["depends_on"] = [service.depends_on]
    if service.job:
        timeout = {"job_timeout": f"{service.job_timeout}s"} if service.job_timeout else {}
        return keys | {"x-warren": {"schedule": "* * * * *"} | timeout}
    deploy |= {"replicas": service.replicas} if service.replicas else {"mode": "global"}
    deploy |= {"restart_policy": {"condition": "any", "delay": "200ms"}, "update_config": {"monitor": "0s"}}
    return keys | {
        "ports": [{"target": 80, "published": port, "mode": "host" if service.host_port else "ingress"}],
        # Without a check, a standby is ready only after 10 s.
        "healthcheck": {
            "test": ["CMD", "wget", "-qO-", "127.0.0.1/cgi-bin/view"],
            "start_period": "60s",
            "start_interval": "500ms",
            "interval": "60s",
        },
    }
