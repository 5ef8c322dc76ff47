"""Accounts for every key of a Compose file: it is compared, or it is listed here with the reason why not.

A key is a path such as `services.*.deploy.mode`. A listed key stands for those below it too.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any

from expected import Json


def below(prefix: str, names: str) -> set[str]:
    return {f"{prefix}.{name}" for name in names.split()}


# The plan is compared as a whole, so a form with one of these also shows that it changes nothing.
NO_EFFECT = {
    "version",
    # But for host_binding_ipv4, which the form host-binding compares.
    *below("networks.*", "attachable driver driver_opts enable_ipv4 ipam"),
    *below("services.*", "annotations attach cgroup cpu_count cpu_percent develop external_links isolation"),
    *below("services.*", "mem_swappiness pull_refresh_after runtime userns_mode"),
    *below("services.*.build", "cache_from cache_to isolation platforms provenance sbom tags"),
    *below("services.*.deploy.resources.reservations", "devices.capabilities"),
    *below("services.*.logging", "driver options.compress"),
    *below("services.*.networks.*", "driver_opts priority"),
    *below("services.*.ports", "app_protocol name"),
    # Of bind.recursive that is `enabled`. RecursiveMountTests.swift has its other values.
    *below("services.*.volumes", "bind.recursive bind.selinux consistency volume.labels"),
}

# Compose has applied these to the rest of its output, so their result is compared.
APPLIED = {"include", *below("services.*", "env_file extends label_file profiles")}

# No plan shows these. ComposeFormsTests.swift compares them with the same records.
NOT_IN_PLAN = {
    *below("networks.*", "internal labels"),
    *below("secrets.*", "content environment file labels"),
    *below("configs.*", "content environment file labels"),
    *below("services.*.build", "args context dockerfile dockerfile_inline labels"),
    *below("services.*.build", "network no_cache pull shm_size target"),
}

# The recorded Compose is from before 5.6, and does not read these. ComposeBehaviourTests.swift has them.
NOT_RECORDED = below("services.*.pre_start", "cap_add cap_drop cpus entrypoint env_file group_add mem_limit read_only")

# Each is tried, so one that Warren begins to accept has to leave this list.
REFUSED = {
    "models",
    "networks.*.enable_ipv6",
    *below("services.*", "blkio_config cgroup_parent cpu_rt_period cpu_rt_runtime cpuset credential_spec"),
    *below("services.*", "mac_address models oom_kill_disable pre_start.per_replica provider storage_opt"),
    *below("services.*", "use_api_socket uts"),
    *below("services.*.build", "additional_contexts entitlements extra_hosts privileged secrets ssh ulimits"),
    "services.*.build.no_cache_filter",
    *below("services.*.deploy.resources.limits", "devices generic_resources"),
    *below("services.*.deploy.resources.reservations", "generic_resources"),
    *below("services.*.networks.*", "interface_name ipv6_address link_local_ips mac_address"),
    *below("secrets.*", "driver driver_opts template_driver"),
    *below("configs.*", "driver driver_opts template_driver"),
}

# The mappings that Warren is asked for its keys.
MAPPINGS = {
    "",
    *(f"{section}.*" for section in ("services", "networks", "volumes", "secrets", "configs")),
    *below("services.*", "build configs depends_on.* deploy healthcheck logging networks.* ports secrets ulimits.*"),
    *below("services.*", "pre_start post_start pre_stop volumes volumes.bind"),
    *below("services.*.deploy", "placement restart_policy rollback_config update_config"),
    *below("services.*.deploy", "resources resources.limits resources.reservations"),
}

# Warren has one list of options for all types of mount. These belong to another type than bind.
MOUNT_OPTIONS = {
    f"services.*.volumes.bind.{name}": f"services.*.volumes.{kind}.{name}"
    for name, kind in {"nocopy": "volume", "subpath": "volume", "mode": "tmpfs", "size": "tmpfs"}.items()
}

# The mappings whose keys the user chooses.
NAMED = re.compile(
    r"(services|networks|volumes|secrets|configs)"
    r"|services\.\*\.(depends_on|networks|sysctls|ulimits)|.*\.labels"
    r"|services\..*\.environment"
)


def is_within(key: str, prefixes: set[str]) -> bool:
    return any(f"{key}.".startswith(f"{prefix}.") for prefix in prefixes)


def leaves(parent: Any, path: str = "") -> Iterator[tuple[str, Any, Any]]:
    """Yields the key of each scalar, the collection that holds it, and its index there."""
    for index, value in parent.items() if isinstance(parent, dict) else enumerate(parent):
        name = "*" if NAMED.fullmatch(path) else index
        key = path if isinstance(parent, list) else f"{path}.{name}".lstrip(".")
        if str(name).startswith("x-"):
            continue
        if isinstance(value, dict | list):
            yield from leaves(value, key)
        elif value is not None:
            yield key, parent, index


def altered(value: Any) -> Any:
    if isinstance(value, bool):
        return not value
    if isinstance(value, str):
        return re.sub(r"\d", r"1\g<0>", value, count=1) if re.search(r"\d", value) else f"{value}x"
    return value + 1


def compared(config: Json, known: set[str], differs: Callable[[], bool]) -> set[str]:
    """Returns the keys, other than the known ones, for which a wrong value makes the comparison fail."""
    found: set[str] = set()
    for key, parent, index in leaves(config):
        if key not in known and key not in found:
            value = parent[index]
            parent[index] = altered(value)
            if differs():
                found.add(key)
            parent[index] = value
    return found


def not_compared(keys: set[str], compared_keys: set[str]) -> list[str]:
    listed = NO_EFFECT | APPLIED | NOT_IN_PLAN | NOT_RECORDED
    return sorted(
        key
        for key in keys
        if not is_within(key, listed) and not any(is_within(other, {key}) for other in compared_keys | listed)
    )


def file_with(key: str) -> Json:
    """Returns a Compose file in which Warren reads this key."""
    service = {
        "image": "box:1",
        "networks": {"a": {}},
        "volumes": [{"type": "bind", "source": "/a", "target": "/b"}, "a:/c"],
        "secrets": [{"source": "a"}],
        "configs": [{"source": "a"}],
        "ports": [{"target": 80}],
        "pre_start": [{"command": "a"}],
        "post_start": [{"command": "a"}],
        "pre_stop": [{"command": "a"}],
    }
    file = {"services": {"a": service}, "networks": {"a": {}}, "volumes": {"a": {}}}
    file |= {section: {"a": {"content": "a"}} for section in ("secrets", "configs")}
    *path, last = key.replace("*", "a").split(".")
    parent: Any = file
    for name in path:
        parent = parent.setdefault(name, {})
        parent = parent[0] if isinstance(parent, list) else parent
    parent[last] = True
    return file
