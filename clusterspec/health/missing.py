"""References that do not resolve. The finding is on what is missing, and names all that need it."""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Sequence

from clusterspec.health.model import Defect, Evidence, Ref
from clusterspec.health.reading import Pods, condition, desired, is_ready, owner
from clusterspec.health.references import Reference, References
from clusterspec.health.snapshot import Snapshot
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.text import listed

Uses = Sequence[tuple[Ref, Reference]]
_SHOWN = 5
_ALIKE = 2000
"""Among more objects than these, no similar name is searched."""


def analyze(snapshot: Snapshot) -> Iterator[Defect]:
    """Yield what is referred to and does not exist, or lacks a key, a port or a valid certificate."""
    for target, uses in snapshot.derived(References).to.items():
        item = snapshot.get(target)
        if snapshot.lacks(target):
            yield from _absent(snapshot, target, [one for one in uses if not _has_volume(snapshot, *one)])
        elif target.kind in {"Secret", "ConfigMap"} and "data" in item:
            yield from _keys(snapshot, target, item, uses)
            yield from _certificate(snapshot, target, item, uses)
        elif target.kind == "Service" and item:
            yield from _ports(target, item, uses)


def _has_volume(snapshot: Snapshot, user: Ref, reference: Reference) -> bool:
    """A class may be only the name by which a claim and a volume that was made by hand find each other."""
    free = (
        part(one, "spec").get("storageClassName")
        for one in snapshot.of("PersistentVolume").values()
        if part(one, "status").get("phase") == "Available"
    )
    return user.kind == "PersistentVolumeClaim" and reference.target.name in free


def _absent(snapshot: Snapshot, target: Ref, uses: Uses) -> Iterator[Defect]:
    if not uses:
        return
    others = [one.name for one in snapshot.of(target.kind, target.namespace)]
    alike = difflib.get_close_matches(target.name, others, 2, 0.75) if len(others) < _ALIKE else []
    if target.kind.endswith("Class") and others:
        alike = others
    elsewhere = [one.namespace for one in snapshot.of(target.kind) if one.name == target.name]
    hints = (
        *([f"there is {listed(alike)}"] if alike else ()),
        *([f"there is one of this name in {listed(elsewhere)}"] if elsewhere else ()),
    )
    yield _needed(
        snapshot, target, "NotFound", "it does not exist", uses, hints, "Create it, or correct the name"
    )


def _keys(snapshot: Snapshot, target: Ref, item: JsonObject, uses: Uses) -> Iterator[Defect]:
    keys = part(item, "data")
    if lacking := [one for one in uses if one[1].key and one[1].key not in keys]:
        lacking = [one for one in lacking if one[1].need != "perhaps"] or lacking
        message = f"it has no key {listed(sorted({one.key for _, one in lacking}))}"
        has = f"its keys are {listed(sorted(keys))}" if keys else "it has no keys"
        yield _needed(
            snapshot, target, "KeyNotFound", message, lacking, (has,), "Add the key, or correct its name"
        )


def _needed(
    snapshot: Snapshot, target: Ref, reason: str, message: str, uses: Uses, hints: Sequence[str], to_do: str
) -> Defect:
    firm = [one for one in uses if one[1].need != "perhaps"]
    users = tuple(dict.fromkeys(user for user, _ in firm or uses))
    makers = (*snapshot.derived(References).makers.get(target, ()), *filter(None, [owner(snapshot, target)]))
    first, reference = (firm or uses)[0]
    more = f" and {len(users) - 1} more" if users[1:] else ""
    return Defect(
        target,
        reason,
        "; ".join((f"{message}, which {first}{more} needs for {reference.where}", *hints)),
        tuple(Evidence(str(user), f"refers to it in {one.where}") for user, one in (firm or uses)[:_SHOWN]),
        f"Find out why {makers[0]} does not write it." if makers else f"{to_do} in {first}.",
        "references" if firm else "other",
        related=users,
        because=makers,
        needed_by=tuple(dict.fromkeys(user for user, _ in uses)),
        latent=not any(one.need == "now" or not _runs(snapshot, user) for user, one in firm),
        suspect=not firm,
    )


def _runs(snapshot: Snapshot, ref: Ref) -> bool:
    item, pods = snapshot.get(ref), snapshot.derived(Pods)
    ready = sum(is_ready(pod) for _, pod in pods.alive(ref))
    return ready >= desired(ref, item) or condition(item, "Ready").get("status") == "True"


def _certificate(snapshot: Snapshot, target: Ref, item: JsonObject, uses: Uses) -> Iterator[Defect]:
    served = [one for one in uses if one[1].where == "its certificate"]
    status, makers = part(item, "status"), tuple(snapshot.derived(References).makers.get(target, ()))
    names: list[str] = status.get("dnsNames") or []
    strange = [one for one in served if one[1].host and not any(covers(each, one[1].host) for each in names)]
    if (
        status
        and snapshot.age(status["notAfter"]) > 0
        and (firm := [x for x in uses if x[1].need != "perhaps"])
    ):
        found = "CertificateExpired", f"its certificate expired at {status['notAfter']}", firm
    elif status and names and strange:
        found = (
            "CertificateForOtherNames",
            f"its certificate does not cover {strange[0][1].host}, only {listed(names)}",
            strange,
        )
    elif (
        (name := part(item, "metadata", "annotations").get("cert-manager.io/certificate-name"))
        and not makers
        and _is_gone(snapshot, name)
    ):
        found = "NotRenewed", f"no Certificate renews it: its {name} is gone", uses
    elif served and not all(part(item, "data").get(key) for key in ("tls.crt", "tls.key")):
        found = "KeyNotFound", "it lacks tls.crt or tls.key", served
    else:
        return
    users = tuple(dict.fromkeys(user for user, _ in found[2]))
    to_do = (
        f"Find out why {makers[0]} does not renew it."
        if makers
        else "Replace the certificate, or restore what renews it."
    )
    message = f"{found[1]}; {users[0]} uses it"
    yield Defect(
        target,
        found[0],
        message,
        (),
        to_do,
        "references",
        users,
        makers,
        users,
        latent=found[0] == "NotRenewed",
    )


def _is_gone(snapshot: Snapshot, certificate: str) -> bool:
    """A Secret may be a copy of one in another namespace."""
    return snapshot.knows("Certificate") and all(
        one.name != certificate for one in snapshot.of("Certificate")
    )


def covers(pattern: str, host: str) -> bool:
    """Whether a name, which may begin with a wildcard, stands for a host."""
    return pattern == host or (pattern.startswith("*.") and host.partition(".")[2] == pattern[2:])


def _offered(service: JsonObject) -> list[str]:
    ports = parts(service, "spec", "ports")
    return [str(value) for one in ports for value in (one["port"], one.get("name")) if value]


def lacks_port(service: JsonObject, reference: Reference) -> bool:
    """Whether a reference names a port that its Service does not have."""
    # A headless Service is only a name for its pods, on any port.
    direct = part(service, "spec").get("clusterIP") == "None" and reference.need == "perhaps"
    offered = _offered(service)
    return bool(reference.port and offered) and str(reference.port) not in offered and not direct


def _ports(target: Ref, item: JsonObject, uses: Uses) -> Iterator[Defect]:
    for user, one in uses:
        if lacks_port(item, one):
            yield Defect(
                user,
                "ServicePortNotFound",
                f"{one.where} is port {one.port} of {target}, which has only {listed(_offered(item))}",
                remediation=f"Name a port of {target}, or add this one to it.",
                check="other" if one.need == "perhaps" else "references",
                related=(target,),
                suspect=one.need == "perhaps",
            )
