"""Translates the output of `docker compose config` into the plan that docs/reference/compose.md promises for it."""

import os
import re
from typing import Any

Json = dict[str, Any]

STACK_LABEL = {"com.docker.stack.namespace": "p"}
SECONDS = {"h": 3600, "m": 60, "s": 1, "ms": 1e-3, "µs": 1e-6, "ns": 1e-9}
# Paths on the machine that deploys. What they become depends on their files, and has tests of its own.
LOCAL = ("@ROOT@", "/home/user")
SYSTEM = ("/run/", "/var/run/", "/dev/", "/sys/", "/proc/")


def duration(text: str) -> str:
    """Converts Go's notation to that of protobuf's JSON."""
    seconds = sum(float(number) * SECONDS[unit] for number, unit in re.findall(r"([\d.]+)([a-zµ]+)", text))
    return f"{seconds:.9f}".removesuffix("000").removesuffix("000").removesuffix(".000") + "s"


def size(text: str) -> int:
    number, unit = re.findall(r"(-?[\d.]+) ?([kmgt]?)", text.lower())[0]
    return max(0, int(float(number) * 1024 ** " kmgt".index(unit or " ")))


def enum(prefix: str, word: str) -> str:
    return f"{prefix}_{word.upper().replace('-', '_')}"


def name_of(config: Json, kind: str, key: str) -> str:
    return config.get(kind, {}).get(key, {}).get("name", key)


def is_docker_socket(mount: Json) -> bool:
    return mount["type"] == "bind" and mount["source"] in ("/var/run/docker.sock", "/run/docker.sock")


def volume_mount(mount: Json, config: Json) -> Json:
    source = mount.get("source", "")
    result = {"target": os.path.normpath(mount["target"]), "readOnly": mount.get("read_only")}
    if source.startswith(LOCAL):
        return result | {"local": True}
    bind = mount.get("bind", {})
    volume = mount.get("volume", {})
    tmpfs = mount.get("tmpfs", {})
    may_create = mount["type"] == "bind" and not f"{source}/".startswith(SYSTEM) and not source.endswith(".sock")
    return result | {
        "kind": enum("MOUNT_KIND", mount["type"]),
        "source": os.path.normpath(source) if mount["type"] == "bind" else name_of(config, "volumes", source),
        "create": may_create and "bind" in mount and bind.get("create_host_path", True),
        "propagation": bind.get("propagation"),
        "noCopy": volume.get("nocopy"),
        "subpath": volume.get("subpath"),
        "tmpfsSizeBytes": int(tmpfs.get("size", 0)),
        "tmpfsOptions": [f"mode={tmpfs['mode']:o}"] if "mode" in tmpfs else [],
    }


def tmpfs_mount(text: str) -> Json:
    target, _, rest = text.partition(":")
    options = rest.split(",") if rest else []
    sizes = [option for option in options if option.startswith("size=") and not option.endswith("%")]
    return {
        "kind": "MOUNT_KIND_TMPFS",
        "target": target,
        "readOnly": "ro" in options,
        "tmpfsSizeBytes": sum(size(option[5:]) for option in sizes),
        "tmpfsOptions": [option for option in options if option not in ("ro", "rw", *sizes)],
    }


def files(service: Json, config: Json, kind: str, directory: str) -> list[Json]:
    return [
        {
            "name": name_of(config, kind, item["source"]),
            "target": os.path.join(directory, item.get("target", item["source"])),
            "uid": int(item.get("uid", 0)),
            "gid": int(item.get("gid", 0)),
            "mode": int(item.get("mode", "0444"), 8),
            "ownedByUser": "uid" not in item and not int(item.get("mode", "0444"), 8) & 0o004,
        }
        for item in service.get(kind, [])
    ]


def ulimit(name: str, value: int | Json) -> Json:
    limits = value if isinstance(value, dict) else {"soft": value, "hard": value}
    return {"name": name} | {kind: limits.get(kind, 0) % 2**64 for kind in ("soft", "hard")}


def security_options(service: Json) -> dict[str, str]:
    return dict(re.sub("[:=]", "=", text, count=1).partition("=")[::2] for text in service.get("security_opt", []))


def follows_compose(service: Json) -> bool:
    # Compose prints an empty placement into every deploy.
    return all(key == "resources" or value == {} for key, value in service.get("deploy", {}).items())


def variables(owner: Json) -> list[str]:
    return [f"{name}={value}" for name, value in owner.get("environment", {}).items() if value is not None]


def hook(stated: Json, own_image: str | None = None) -> Json:
    return {
        # Compose writes the service's image into a step that names none.
        "image": stated.get("image") != own_image and stated.get("image"),
        "command": stated.get("command"),
        "user": stated.get("user"),
        "privileged": stated.get("privileged"),
        "workingDirectory": stated.get("working_dir"),
        "env": variables(stated),
    }


def container_options(service: Json) -> Json:
    sysctls = service.get("sysctls", {}) | {"kernel.domainname": service.get("domainname")}
    logging = service.get("logging", {}).get("options", {})
    log_driver = service.get("logging", {}).get("driver")
    pull = service.get("pull_policy", "always")
    exposed = [re.sub(r"-\d+", "", port) for port in service.get("expose", [])]
    return {
        "privileged": service.get("privileged"),
        "sysctls": [f"{key}={value}" for key, value in sysctls.items() if value],
        "extraHosts": service.get("extra_hosts"),
        "dns": service.get("dns"),
        "dnsSearch": service.get("dns_search"),
        "dnsOptions": service.get("dns_opt"),
        "groups": service.get("group_add"),
        "shmBytes": int(service.get("shm_size", 0)),
        "tty": service.get("tty"),
        "stdinOpen": service.get("stdin_open"),
        "hostPid": service.get("pid") == "host",
        "hostIpc": service.get("ipc") == "host",
        "securityOptions": [
            f"{key}={value}"
            for key, value in security_options(service).items()
            if key not in ("no-new-privileges", "label")
        ],
        "deviceCgroupRules": service.get("device_cgroup_rules"),
        "pullPolicy": {"missing": "missing", "build": "missing", "never": "never"}.get(pull),
        "logMaxBytes": size(logging.get("max-size", "0")),
        "logMaxFiles": int(logging.get("max-file", 0)),
        "logDriver": {"journald": "journald", "json-file": "local", "local": "local", "none": "local"}.get(log_driver),
        "logTag": logging.get("tag") if log_driver == "journald" else None,
        "dockerApiPaths": [mount["target"] for mount in service.get("volumes", []) if is_docker_socket(mount)],
        "exposedPorts": [port if "/" in port else f"{port}/tcp" for port in exposed],
        "keepFiles": follows_compose(service),
        "unsetEnv": [name for name, value in service.get("environment", {}).items() if name and value is None],
        "cpuShares": service.get("cpu_shares"),
        "memorySwapBytes": resources(service)["limits"]["memoryBytes"] and int(service.get("memswap_limit", 0)),
        "oomScoreAdjust": service.get("oom_score_adj"),
        "preStart": [hook(stated, service.get("image")) for stated in service.get("pre_start", [])],
        "postStart": [hook(stated) for stated in service.get("post_start", [])],
        "preStop": [hook(stated) for stated in service.get("pre_stop", [])],
    }


def capabilities(service: Json, key: str) -> list[str]:
    return [name.upper().removeprefix("CAP_") for name in service.get(key, [])]


def devices(service: Json) -> list[str]:
    found = [
        device["source"]
        if "=" in device["source"]
        else f"{device['source']}:{device['target']}:{device.get('permissions', 'rwm')}"
        for device in service.get("devices", [])
    ]
    reservations = service.get("deploy", {}).get("resources", {}).get("reservations", {})
    for request in service.get("gpus", []) + reservations.get("devices", []):
        driver = request.get("driver", "nvidia")
        count = request.get("count", -1)
        ids = request.get("device_ids") or (["all"] if count < 0 else range(count))
        found += [str(name) if driver == "cdi" else f"{driver}.com/gpu={name}" for name in ids]
    return found


def hostname(service: Json, config: Json) -> str | None:
    if service.get("hostname") or not follows_compose(service):
        return service.get("hostname")
    if networking("", service, config)["network"] == "NETWORK_MODE_HOST":
        return "{{.Node.Hostname}}"
    return config["services"].get(network_owner(service, config), {}).get("hostname")


def volumes(service: Json, config: Json) -> list[Json]:
    """Returns the service's mounts with those of its volumes_from. Of mounts at one target the last counts."""
    shared = []
    for item in service.get("volumes_from", []):
        name, _, mode = item.removeprefix("container:").partition(":")
        sources = [other for key, other in config["services"].items() if name in (key, other.get("container_name"))]
        for mount in (mount for source in sources for mount in volumes(source, config) if mount["type"] != "tmpfs"):
            options = mount.get("volume", {}) | {"nocopy": mount["type"] == "volume"}
            shared.append(mount | {"read_only": mount.get("read_only") or mode == "ro", "volume": options})
    return shared + service.get("volumes", [])


def container(key: str, service: Json, config: Json) -> Json:
    service = service | {"volumes": volumes(service, config)}
    added = capabilities(service, "cap_add")
    restriction = security_options(service).get("no-new-privileges")
    signal = service.get("stop_signal", "").upper()
    mounts = [tmpfs_mount(text) for text in service.get("tmpfs", [])]
    mounts += [volume_mount(mount, config) for mount in service.get("volumes", []) if not is_docker_socket(mount)]
    return {
        "image": service.get("image", "localhost/p-" + re.sub("[^a-z0-9]+", "-", key.lower())),
        "args": service.get("command"),
        "entrypoint": [] if service.get("entrypoint") == [""] else service.get("entrypoint"),
        "entrypointSet": service.get("entrypoint") is not None,
        "env": variables(service),
        "user": service.get("user"),
        "workingDirectory": service.get("working_dir"),
        "hostname": hostname(service, config),
        "labels": STACK_LABEL,
        "mounts": list({mount["target"]: mount for mount in mounts}.values()),
        "readOnly": service.get("read_only"),
        "capAdd": added,
        "capDrop": [name for name in capabilities(service, "cap_drop") if name not in added or "ALL" in added],
        "devices": devices(service),
        "init": service.get("init"),
        "stopSignal": signal if re.fullmatch(r"\d*|SIG.*", signal) else f"SIG{signal}",
        "stopGrace": duration(service.get("stop_grace_period", "10s")),
        "ulimits": [ulimit(name, value) for name, value in service.get("ulimits", {}).items()],
        "allowNewPrivileges": follows_compose(service) if restriction is None else restriction == "false",
        "secrets": files(service, config, "secrets", "/run/secrets"),
        "configs": files(service, config, "configs", "/"),
        "options": container_options(service),
    }


def resources(service: Json) -> Json:
    stated = service.get("deploy", {}).get("resources", {})
    limits = stated.get("limits", {})
    reservations = stated.get("reservations", {})
    quota = service.get("cpu_quota", 0) / service.get("cpu_period", 100_000)
    pids = limits.get("pids", service.get("pids_limit"))
    return {
        "limits": {
            "nanoCpus": round(limits.get("cpus", service.get("cpus", quota)) * 1e9),
            "memoryBytes": int(limits.get("memory", service.get("mem_limit", 0))),
        },
        "reservations": {
            "nanoCpus": round(reservations.get("cpus", 0) * 1e9),
            "memoryBytes": int(reservations.get("memory", service.get("mem_reservation", 0))),
        },
        # The most that Linux allows.
        "pidsLimit": 4_194_304 if pids == -1 else pids,
    }


def awaited(service: Json, condition: str) -> list[str]:
    return [key for key, value in service.get("depends_on", {}).items() if value["condition"] == condition]


def awaited_jobs(service: Json) -> list[str]:
    return awaited(service, "service_completed_successfully")


def restart(key: str, service: Json, config: Json) -> Json:
    deploy = service.get("deploy", {})
    condition, _, attempts = service.get("restart", "").partition(":")
    policy = deploy.get("restart_policy", {"condition": condition, "max_attempts": int(attempts or 0)})
    stated = policy.get("condition", "any")
    condition = {"": "any", "always": "any", "unless-stopped": "any", "no": "none"}.get(stated, stated)
    if condition == "any" and deploy.get("mode", "").endswith("-job"):
        condition = "on-failure"
    if condition == "any" and any(key in awaited_jobs(other) for other in config["services"].values()):
        condition = "on-failure" if stated else "none"
    elif not stated and follows_compose(service):
        condition = "on-failure"
    return {
        "condition": enum("RESTART_CONDITION", condition),
        "delay": duration(policy.get("delay", "1s")),
        "maxAttempts": policy.get("max_attempts"),
        "window": duration(policy.get("window", "0s")),
    }


def placement(service: Json) -> Json:
    stated = service.get("deploy", {}).get("placement", {})
    constraints = [re.sub(r"\s*([=!]=)\s*", r"\1", text.strip(), count=1) for text in stated.get("constraints", [])]
    architectures = [part for part in service.get("platform", "linux").split("/") if part != "linux"]
    spread = [preference["spread"] for preference in stated.get("preferences", [])]
    return {
        "constraints": constraints + [f"node.platform.arch=={name}" for name in architectures[:1]],
        "maxPerNode": stated.get("max_replicas_per_node"),
        "spread": [label for label in spread if label.startswith("node.labels.")],
    }


def health(service: Json) -> Json:
    stated = service.get("healthcheck", {})
    kind, *words = stated.get("test", [""])
    if stated.get("disable") or kind == "NONE":
        return {"ignoreImageHealth": True}
    if not kind:
        names = {"interval": "interval", "timeout": "timeout"}
        names |= {"start_period": "startPeriod", "start_interval": "startInterval"}
        given = {field: duration(stated.get(name, "0s")) for name, field in names.items()}
        return {"imageCheckTimings": given | {"retries": stated.get("retries")}}
    timings = {"interval": "30s", "timeout": "30s", "start_period": "0s", "start_interval": "5s"}
    timings |= {name: stated[name] for name in timings if stated.get(name, "0s") != "0s"}
    check = {
        "exec": {"command": words if kind == "CMD" else ["/bin/sh", "-c", " ".join(words)]},
        "interval": duration(timings["interval"]),
        "timeout": duration(timings["timeout"]),
        "retries": stated.get("retries") or 3,
        "startPeriod": duration(timings["start_period"]),
        "startInterval": duration(timings["start_interval"]),
    }
    return {"readiness": check, "liveness": check | {"waitForFirstSuccess": True}}


def host_binding(service: Json, config: Json) -> str:
    """Returns the default address of the network through which Docker publishes the service's ports."""

    def rank(key: str) -> tuple[bool, int, str]:
        network = config["networks"][key]
        return network.get("internal", False), -(service["networks"][key] or {}).get("gw_priority", 0), network["name"]

    if not service.get("networks"):
        return ""
    options = config["networks"][min(service["networks"], key=rank)].get("driver_opts", {})
    return options.get("com.docker.network.bridge.host_binding_ipv4", "")


def port(stated: Json, is_bridge: bool, default_address: str) -> Json:
    published = int(stated.get("published", "0").split("-")[0])
    address = stated.get("host_ip", default_address)
    return {
        "hostIp": address,
        "hostPort": published,
        "assigned": published == 0,
        "containerPort": stated["target"],
        "protocol": enum("PROTOCOL", stated["protocol"]),
        "mesh": is_bridge and stated["mode"] == "ingress" and address in ("", "0.0.0.0", "::"),
        "ipv6": is_bridge and (not address or ":" in address),
    }


def network_owner(service: Json, config: Json) -> str:
    """Returns the key of the service whose network this one uses, or an empty string."""
    name = service.get("network_mode", "").partition(":")[2]
    return next((key for key, other in config["services"].items() if other.get("container_name") == name), name)


def networking(key: str, service: Json, config: Json) -> Json:
    networks = [
        {
            "name": name_of(config, "networks", name),
            "aliases": (value or {}).get("aliases"),
            "address": (value or {}).get("ipv4_address"),
        }
        for name, value in service.get("networks", {}).items()
    ]
    owner = network_owner(service, config)
    mode = "none" if owner else service.get("network_mode", "bridge")
    if len(networks) == 1 and networks[0]["name"] in ("host", "none"):
        mode = networks.pop()["name"]
    ports = [port(stated, mode == "bridge", host_binding(service, config)) for stated in service.get("ports", [])]
    if mode != "bridge":
        ports = [item for item in ports if mode == "host" and item["hostPort"] == item["containerPort"]]
        return {"network": enum("NETWORK_MODE", mode), "networkOf": owner and f"p_{owner}", "ports": ports}
    links = [link.split(":") for other in config["services"].values() for link in other.get("links", [])]
    names = [key, service.get("container_name", ""), service.get("hostname", "")]
    names += [link[-1] for link in links if link[0] == key]
    return {
        "network": "NETWORK_MODE_BRIDGE",
        "networks": [network for network in networks if network["name"] != "bridge"],
        "networkAliases": list({name for name in names if name and "{{" not in name}),
        "ports": ports,
    }


def update_policy(stated: Json) -> Json:
    return {
        "slots": stated.get("parallelism", 1),
        "delay": duration(stated.get("delay", "0s")),
        "order": "order" in stated and enum("UPDATE_ORDER", stated["order"]),
        "monitor": duration(stated.get("monitor", "5s")),
        "failureAction": enum("UPDATE_FAILURE_ACTION", stated.get("failure_action", "pause")),
        "maxFailureRatio": stated.get("max_failure_ratio"),
    }


def spec(key: str, service: Json, config: Json) -> Json:
    deploy = service.get("deploy", {})
    labels = service.get("labels", {}) | deploy.get("labels", {}) | STACK_LABEL
    if "container_name" in service:
        labels["io.warren.container-name"] = service["container_name"]
    is_global = deploy.get("mode") in ("global", "global-job")
    # Compose adds a dependency on the owner of the network. Warren's task waits for the owner by `networkOf`.
    after = [name for name in service.get("depends_on", {}) if name != network_owner(service, config)]
    return {
        "name": f"p_{key}",
        "labels": {name: value for name, value in labels.items() if name},
        "global": is_global,
        "replicated": {"replicas": not is_global and deploy.get("replicas", service.get("scale", 1))},
        "update": update_policy(deploy.get("update_config", {})),
        "rollback": update_policy(deploy.get("rollback_config", {})),
        "startsAfter": [f"p_{name}" for name in after],
        "startsAfterStart": [f"p_{name}" for name in awaited(service, "service_started") if name in after],
        "restartsWith": [f"p_{name}" for name in after if service["depends_on"][name].get("restart")],
        "startsAfterOptional": [f"p_{name}" for name in after if not service["depends_on"][name].get("required", True)],
        "startsAfterCompletion": [f"p_{name}" for name in awaited_jobs(service)],
        "task": {
            "container": container(key, service, config),
            "restart": restart(key, service, config),
            "placement": placement(service),
            "dnsRoundRobin": deploy.get("endpoint_mode") == "dnsrr",
            **resources(service),
            **health(service),
            **networking(key, service, config),
        },
    }


def volume(stated: Json) -> Json:
    return {
        "driver": stated.get("driver", "local"),
        "labels": stated.get("labels", {}) | STACK_LABEL,
        "options": stated.get("driver_opts"),
    }


def plan(config: Json) -> Json:
    objects = [
        (f"{kind} {item['name']}", item.get("external", False))
        for kind in ("network", "volume", "secret", "config")
        for item in config.get(f"{kind}s", {}).values()
        if "{{" not in item["name"] and (kind != "network" or item["name"] not in ("host", "none", "bridge"))
    ]
    volumes = [item for item in config.get("volumes", {}).values() if (f"volume {item['name']}", False) in objects]
    return {
        "services": {
            f"{config['name']}_{key}": spec(key, service, config) for key, service in config["services"].items()
        },
        "volumes": {item["name"]: volume(item) for item in volumes},
        "created": [name for name, is_external in objects if not is_external],
        "external": [name for name, is_external in objects if is_external],
    }
