"""Find broken references. Each finding is about the missing object and lists the objects that need it."""

import difflib
from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import (
    PodIndex,
    get_creation_time,
    get_desired_replicas,
    get_owner,
    is_ready,
)
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.status import is_condition_true
from clusterspec.core.text import join_with_and, pluralize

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
    remediation="Use a port that the Service exposes, or add this port to the Service.",
    failing="An Ingress points to port 80 of a Service that only exposes 8080.",
    harmless="A variable uses an undeclared port of a headless Service, whose clients connect directly to the pods.",
    check="references",
    needs=("Service",),
    permanent=True,
)

Uses = Sequence[tuple[Ref, Reference]]
"""The objects that refer to a target, each with its reference."""
_MAX_REFERRERS_SHOWN = 5
_MAX_NAMES_COMPARED = 2000


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report referenced objects that do not exist, or that lack a referenced key or port."""
    for target, uses in snapshot.derived(ReferenceIndex).to.items():
        item = snapshot.get(target)
        if snapshot.lacks(target):
            if unmet := [use for use in uses if not _can_bind_static_volume(snapshot, *use)]:
                yield _report_missing_object(snapshot, target, unmet)
        elif target.kind in {"Secret", "ConfigMap"} and "data" in item:
            yield from _check_keys(snapshot, target, item, uses)
        elif target.kind == "Service" and item:
            yield from _check_ports(target, item, uses)


def _can_bind_static_volume(snapshot: Snapshot, referrer: Ref, reference: Reference) -> bool:
    """Whether a PVC can bind to a static volume by class name, which needs no StorageClass object."""
    classes_of_free_volumes = (
        get_mapping(volume, "spec").get("storageClassName")
        for volume in snapshot.of("PersistentVolume").values()
        if get_mapping(volume, "status").get("phase") == "Available"
    )
    return referrer.kind == "PersistentVolumeClaim" and reference.target.name in classes_of_free_volumes


def _filter_required(uses: Uses) -> Uses:
    return [(referrer, reference) for referrer, reference in uses if reference.need != "perhaps"]


def _report_missing_object(snapshot: Snapshot, target: Ref, uses: Uses) -> Finding:
    names = [ref.name for ref in snapshot.of(target.kind, target.namespace)]
    if target.kind.endswith("Class"):
        similar = names
    elif len(names) < _MAX_NAMES_COMPARED:
        similar = difflib.get_close_matches(target.name, names, n=2, cutoff=0.75)
    else:
        similar = []
    other_namespaces = [ref.namespace for ref in snapshot.of(target.kind) if ref.name == target.name]
    message = f"it does not exist, but {_describe_referrers(uses)}"
    if similar:
        message += f"; there is {join_with_and(similar)}"
    if other_namespaces:
        message += f"; an object with this name exists in {join_with_and(other_namespaces)}"
    return _build_finding(snapshot, NOT_FOUND, target, message, uses)


def _check_keys(snapshot: Snapshot, target: Ref, item: JsonObject, uses: Uses) -> Iterator[Finding]:
    keys = get_mapping(item, "data")
    if unmet := [
        (referrer, reference) for referrer, reference in uses if reference.key and reference.key not in keys
    ]:
        unmet = _filter_required(unmet) or unmet
        missing_keys = join_with_and(sorted({reference.key for _, reference in unmet}))
        present = f"it has only {join_with_and(sorted(keys))}" if keys else "it is empty"
        message = f"it has no key {missing_keys}, but {_describe_referrers(unmet)}; {present}"
        yield _build_finding(snapshot, KEY_NOT_FOUND, target, message, unmet)


def _describe_referrers(uses: Uses) -> str:
    uses = _filter_required(uses) or uses
    referrer, reference = uses[0]
    others = len({other for other, _ in uses}) - 1
    also = f" (as {'does' if others == 1 else 'do'} {pluralize(others, 'other object')})" if others else ""
    return f"{referrer} needs it for {reference.where}{also}"


def _build_finding(snapshot: Snapshot, rule: Rule, target: Ref, message: str, uses: Uses) -> Finding:
    """Build the finding for a broken reference.

    If all references are optional, the finding is marked `suspect`: a possible cause of other failures, but not a
    problem in itself. It is marked `latent` if nothing fails until the next restart.
    """
    required = _filter_required(uses)
    reported_uses = required or uses
    referrers = tuple(dict.fromkeys(referrer for referrer, _ in reported_uses))
    producers = (
        *snapshot.derived(ReferenceIndex).makers.get(target, ()),
        *filter(None, [get_owner(snapshot, target)]),
    )
    if producers:
        remediation = f"`{producers[0].kubectl('describe')}`"
    else:
        remediation = f"{rule.remediation.removesuffix('.')} in {referrers[0]}."
    # The message already names the first referring object; the evidence lists the others.
    other_uses = reported_uses[1:_MAX_REFERRERS_SHOWN]
    return Finding.of(
        rule,
        target,
        message,
        *(
            Evidence(str(referrer), f"refers to it in {reference.where}")
            for referrer, reference in other_uses
        ),
        remediation=remediation,
        check=rule.check if required else "other",
        related=referrers,
        because=producers,
        needed_by=dict.fromkeys(referrer for referrer, _ in uses),
        latent=not any(
            reference.need == "now" or not _is_running(snapshot, referrer) for referrer, reference in required
        ),
        suspect=not required,
        # A PVC that refers to a missing object has never been bound.
        since=get_creation_time(snapshot.get(referrers[0]))
        if referrers[0].kind == "PersistentVolumeClaim"
        else "",
        # A controller may still write the key.
        permanent=rule is KEY_NOT_FOUND and not producers,
    )


def _is_running(snapshot: Snapshot, ref: Ref) -> bool:
    item = snapshot.get(ref)
    ready = sum(is_ready(pod) for _, pod in snapshot.derived(PodIndex).alive(ref))
    return ready >= get_desired_replicas(ref, item) or is_condition_true(item, "Ready")


def _list_port_numbers_and_names(service: JsonObject) -> list[str]:
    ports = get_list(service, "spec", "ports")
    return [str(value) for port in ports for value in (port["port"], port.get("name")) if value]


def _describe_ports(service: JsonObject) -> str:
    """List each port of a Service once, with its name: "8080 (http) and 9090"."""
    descriptions: list[str] = []
    for port in get_list(service, "spec", "ports"):
        number, name = str(port["port"]), port.get("name")
        descriptions.append(f"{number} ({name})" if name and name != number else number)
    return join_with_and([*dict.fromkeys(descriptions)])


def lacks_port(service: JsonObject, reference: Reference) -> bool:
    """Whether a reference names a port that its Service does not have."""
    # Clients of a headless Service connect directly to its pods, on any port.
    direct = get_mapping(service, "spec").get("clusterIP") == "None" and reference.need == "perhaps"
    offered = _list_port_numbers_and_names(service)
    return bool(reference.port and offered) and str(reference.port) not in offered and not direct


def _check_ports(service: Ref, item: JsonObject, uses: Uses) -> Iterator[Finding]:
    for referrer, reference in uses:
        if lacks_port(item, reference):
            optional = reference.need == "perhaps"
            yield Finding.of(
                SERVICE_PORT_NOT_FOUND,
                referrer,
                f"{reference.where} points to port {reference.port}, "
                f"but {service} only exposes {_describe_ports(item)}",
                remediation=f"Use a port that {service} exposes, or add this port to the Service.",
                check="other" if optional else None,
                related=(service,),
                suspect=optional,
            )
