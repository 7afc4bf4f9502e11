"""References that do not resolve. The finding is on what is missing, and names all that need it."""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Sequence

from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.findings.rules import NOT_FOUND
from clusterspec.health.fields import Pods, created, desired, is_ready, owner
from clusterspec.health.references.index import References
from clusterspec.health.references.model import Reference
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.kube.conditions import condition
from clusterspec.kube.routes import covers
from clusterspec.text import counted, listed

KEY_NOT_FOUND = Rule(
    "KeyNotFound",
    summary="A Secret or ConfigMap lacks a key that another object reads.",
    remediation="Add the key, or correct its name.",
    failing="A variable reads the key `password` of a Secret that has only `pass`.",
    harmless="The reference to the absent key is marked `optional`.",
    check="references",
)
SERVICE_PORT_NOT_FOUND = Rule(
    "ServicePortNotFound",
    summary="A route, a webhook or a setting names a port that its Service does not have.",
    remediation="Name a port of the Service, or add this one to it.",
    failing="An Ingress leads to port 80 of a Service that has only 8080.",
    harmless="A variable names another port of a headless Service, which is only a name for its pods.",
    check="references",
    needs=("Service",),
    permanent=True,
)

__all__ = ["Uses", "analyze", "covers", "lacks_port"]
Uses = Sequence[tuple[Ref, Reference]]
"""Who refers to an object, and how."""
_USERS_SHOWN = 5
_MOST_NAMES_COMPARED = 2000


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield what is referred to and does not exist, or lacks a key or a port."""
    for target, uses in snapshot.derived(References).to.items():
        item = snapshot.get(target)
        if snapshot.lacks(target):
            if unmet := [use for use in uses if not _finds_volume_without_class(snapshot, *use)]:
                yield _absent_object(snapshot, target, unmet)
        elif target.kind in {"Secret", "ConfigMap"} and "data" in item:
            yield from _absent_keys(snapshot, target, item, uses)
        elif target.kind == "Service" and item:
            yield from _absent_ports(target, item, uses)


def _finds_volume_without_class(snapshot: Snapshot, user: Ref, reference: Reference) -> bool:
    """A class may be only the name by which a claim and a volume that was made by hand find each other."""
    classes_of_free_volumes = (
        part(volume, "spec").get("storageClassName")
        for volume in snapshot.of("PersistentVolume").values()
        if part(volume, "status").get("phase") == "Available"
    )
    return user.kind == "PersistentVolumeClaim" and reference.target.name in classes_of_free_volumes


def _required(uses: Uses) -> Uses:
    return [(user, reference) for user, reference in uses if reference.need != "perhaps"]


def _absent_object(snapshot: Snapshot, target: Ref, uses: Uses) -> Finding:
    names = [ref.name for ref in snapshot.of(target.kind, target.namespace)]
    if target.kind.endswith("Class"):
        similar = names
    elif len(names) < _MOST_NAMES_COMPARED:
        similar = difflib.get_close_matches(target.name, names, n=2, cutoff=0.75)
    else:
        similar = []
    elsewhere = [ref.namespace for ref in snapshot.of(target.kind) if ref.name == target.name]
    message = f"it does not exist, but {_who_needs(uses)}"
    if similar:
        message += f"; there is {listed(similar)}"
    if elsewhere:
        message += f"; there is one of this name in {listed(elsewhere)}"
    return _unmet(snapshot, NOT_FOUND, target, message, uses)


def _absent_keys(snapshot: Snapshot, target: Ref, item: JsonObject, uses: Uses) -> Iterator[Finding]:
    keys = part(item, "data")
    if unmet := [
        (user, reference) for user, reference in uses if reference.key and reference.key not in keys
    ]:
        unmet = _required(unmet) or unmet
        wanted = listed(sorted({reference.key for _, reference in unmet}))
        present = f"it has only {listed(sorted(keys))}" if keys else "it is empty"
        message = f"it has no key {wanted}, but {_who_needs(unmet)}; {present}"
        yield _unmet(snapshot, KEY_NOT_FOUND, target, message, unmet)


def _who_needs(uses: Uses) -> str:
    uses = _required(uses) or uses
    user, reference = uses[0]
    others = len({other for other, _ in uses}) - 1
    also = f" (as {'does' if others == 1 else 'do'} {counted(others, 'other object')})" if others else ""
    return f"{user} needs it for {reference.where}{also}"


def _unmet(snapshot: Snapshot, rule: Rule, target: Ref, message: str, uses: Uses) -> Finding:
    """If all references are optional, the finding is only a suspect on the path of a failure."""
    required = _required(uses)
    named = required or uses
    users = tuple(dict.fromkeys(user for user, _ in named))
    makers = (*snapshot.derived(References).makers.get(target, ()), *filter(None, [owner(snapshot, target)]))
    if makers:
        remediation = f"Find out why it is not written: `{makers[0].kubectl('describe')}`"
    else:
        remediation = f"{rule.remediation.removesuffix('.')} in {users[0]}."
    # The message has the first use.
    further = named[1:_USERS_SHOWN]
    return Finding.of(
        rule,
        target,
        message,
        *(Evidence(str(user), f"refers to it in {reference.where}") for user, reference in further),
        remediation=remediation,
        check=rule.check if required else "other",
        related=users,
        because=makers,
        needed_by=dict.fromkeys(user for user, _ in uses),
        latent=not any(reference.need == "now" or not _runs(snapshot, user) for user, reference in required),
        suspect=not required,
        # A claim that names what does not exist has never been bound.
        since=created(snapshot.get(users[0])) if users[0].kind == "PersistentVolumeClaim" else "",
        # What a controller writes may yet come.
        permanent=rule is KEY_NOT_FOUND and not makers,
    )


def _runs(snapshot: Snapshot, ref: Ref) -> bool:
    item = snapshot.get(ref)
    ready = sum(is_ready(pod) for _, pod in snapshot.derived(Pods).alive(ref))
    return ready >= desired(ref, item) or condition(item, "Ready").get("status") == "True"


def _offered_ports(service: JsonObject) -> list[str]:
    ports = parts(service, "spec", "ports")
    return [str(value) for port in ports for value in (port["port"], port.get("name")) if value]


def lacks_port(service: JsonObject, reference: Reference) -> bool:
    """Whether a reference names a port that its Service does not have."""
    # A headless Service is only a name for its pods, on any port.
    direct = part(service, "spec").get("clusterIP") == "None" and reference.need == "perhaps"
    offered = _offered_ports(service)
    return bool(reference.port and offered) and str(reference.port) not in offered and not direct


def _absent_ports(service: Ref, item: JsonObject, uses: Uses) -> Iterator[Finding]:
    for user, reference in uses:
        if lacks_port(item, reference):
            optional = reference.need == "perhaps"
            yield Finding.of(
                SERVICE_PORT_NOT_FOUND,
                user,
                f"{reference.where} uses port {reference.port} of {service}, "
                f"which has only {listed(_offered_ports(item))}",
                remediation=f"Name a port of {service}, or add this one to it.",
                check="other" if optional else None,
                related=(service,),
                suspect=optional,
            )
