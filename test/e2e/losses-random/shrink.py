"""Shortens a failing script. A replay takes about a minute, so the boldest cuts are tried first."""

from collections.abc import Callable, Iterator
from dataclasses import fields, replace
from typing import Any

from menu import can_deploy
from script import Activate, Cut, Drain, Script, Service, Targeted


def shrink(script: Script, step: int, suspect: str, still_fails: Callable[[Script], bool], replays: int) -> Script:
    """`step` is the number of the step that has failed, and `suspect` the service with the wrong verdict, if any."""
    script = replace(script, steps=script.steps[: step + 1])
    tried = {script}
    for _ in range(replays):
        candidate = next((c for c in candidates(script, suspect) if c not in tried and is_playable(c)), None)
        if candidate is None:
            break
        tried.add(candidate)
        if still_fails(candidate):
            script = candidate
    return script


def candidates(script: Script, suspect: str) -> Iterator[Script]:
    last = script.steps[-1:]
    if suspect:
        dependencies = {service.depends_on for service in script.services if service.name == suspect}
        alone = with_only(script, {suspect} | dependencies)
        yield replace(alone, steps=(Cut(suspect),))
        yield replace(alone, steps=last)
        yield from (replace(alone, steps=(replace(s, target=suspect),)) for s in last if isinstance(s, Targeted))
    yield replace(script, steps=last)
    if suspect:
        yield alone
    for index in range(len(script.steps) - 1):
        yield replace(script, steps=script.steps[:index] + script.steps[index + 1 :])
    names = {service.name for service in script.services}
    for name in sorted(names - {suspect}):
        yield with_only(script, names - {name})
    for service in script.services:
        for field in fields(Service)[1:]:
            default: dict[str, Any] = {field.name: field.default}
            plainer = replace(service, **default)
            yield replace(script, services=tuple(plainer if other == service else other for other in script.services))
    for smaller in ({"hosts": script.cluster.hosts - 1}, {"managers": 1}, {"manager_only": False}):
        yield replace(script, cluster=replace(script.cluster, **smaller))


def with_only(script: Script, names: set[str]) -> Script:
    services = tuple(
        service if service.depends_on in names else replace(service, depends_on="")
        for service in script.services
        if service.name in names
    )
    steps = tuple(step for step in script.steps if not hasattr(step, "service") or step.service in names)
    return Script(script.cluster, services, steps)


def is_playable(script: Script) -> bool:
    hosts = script.cluster.names
    targets = {"leader", *hosts, *(service.name for service in script.services)}
    return (
        len(hosts) >= 2
        and bool(script.services)
        and can_deploy(script)
        and all(step.target in targets for step in script.steps if isinstance(step, Targeted))
        and all(step.host in hosts for step in script.steps if isinstance(step, Drain | Activate))
        and len(script.loop_directories) <= 1
    )
