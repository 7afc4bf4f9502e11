"""Find Ingresses without a controller or a certificate, and hosts claimed by two Ingresses.

An uncertain finding is a `suspect` with the check "other", so it appears only as a possible cause of a failed request.
"""

import re
from collections.abc import Iterator

from clusterspec.check.health.causes.graph import find_routes_for_host
from clusterspec.check.health.fields import get_containers, get_creation_time, get_pod_template, quote_event
from clusterspec.check.health.logs import controllers as operators
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.routes import (
    CLASS_ANNOTATION,
    get_ingress_class,
    get_issuer_name,
    get_spec_ingress_class,
    is_default_class,
    list_status_addresses,
)
from clusterspec.core.text import join_with_and

NO_INGRESS_CLASS = Rule(
    "NoIngressClass",
    summary="An Ingress specifies no IngressClass, and no controller serves Ingresses without a class.",
    remediation="Set its ingressClassName.",
    failing="ingress-nginx watches only its own class, and an Ingress specifies no class.",
    harmless="The controller has the option `--watch-ingress-without-class`.",
    check="references",
    grace=120,  # ingress-nginx gives new Ingresses their address once a minute
    needs=("Ingress", "IngressClass"),
)
UNKNOWN_INGRESS_CLASS = Rule(
    "UnknownIngressClass",
    summary="An Ingress has no address, and its deprecated class annotation names a class that does not exist.",
    remediation="Replace the annotation with ingressClassName.",
    failing="`kubernetes.io/ingress.class: private` has no address, while the other Ingresses have one.",
    harmless="A controller without an IngressClass has given the Ingress an address.",
    check="references",
    grace=120,  # ingress-nginx gives new Ingresses their address once a minute
    needs=("Ingress", "IngressClass"),
)
CLASS_NOT_SERVED = Rule(
    "ClassNotServed",
    summary="The Ingresses of one IngressClass have no address, although Ingresses of another class do.",
    remediation="Check that the ingress controller for this IngressClass is running.",
    failing="The controller of the class `private` was removed, and its IngressClass stayed.",
    harmless="No ingress controller in the cluster publishes addresses in the Ingress status.",
    level="warning",
    grace=120,  # ingress-nginx gives new Ingresses their address once a minute
    needs=("Ingress", "IngressClass"),
)
HOST_CLAIMED_TWICE = Rule(
    "HostClaimedTwice",
    summary="Two Ingresses of one class send the same host and path to different Services.",
    remediation="Change the host or path in one of the two Ingresses.",
    failing="An Ingress was copied without changing its host.",
    harmless="The second Ingress is a canary.",
    former_reasons=("PathInTwoIngresses",),
    check="references",
    needs=("Ingress",),
)
UNKNOWN_AUTH_HOST = Rule(
    "UnknownAuthHost",
    summary="An Ingress authenticates requests against a host that matches no Ingress or Service.",
    remediation="Check that the hostname in the auth-url annotation resolves.",
    failing="`auth-url` names a login server whose Ingress was renamed.",
    harmless="`auth-url` names the host of another Ingress.",
    level="warning",
    needs=("Ingress",),
)
CERTIFICATE_NOT_CREATED = Rule(
    "CertificateNotCreated",
    summary="An Ingress names an issuer, and cert-manager has not created a Certificate for it.",
    remediation="Check the cert-manager log, then correct the Ingress's spec.tls and annotations.",
    failing="The Ingress has `cert-manager.io/cluster-issuer`, and `spec.tls` has no hosts.",
    harmless="The Certificate exists and has written its Secret.",
    check="references",
    grace=30,
    needs=("Ingress", "Certificate", "Secret"),
)

_INGRESS_NGINX = "k8s.io/ingress-nginx"
# --controller-class=k8s.io/ingress-nginx
_CONTROLLER_CLASS_OPTION = re.compile(r"(?i)--[\w.]*controller-?class\b")
# --watch-ingress-without-class=true
_WITHOUT_CLASS_OPTION = re.compile(r"(?i)--[\w.-]*without-?class(?!=false)")


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of all Ingresses."""
    for ingress, manifest in snapshot.of("Ingress").items():
        if snapshot.of("IngressClass"):
            yield from (
                _check_class(snapshot, ingress)
                if get_ingress_class(manifest)
                else _check_missing_class(snapshot, ingress)
            )
        yield from _check_auth_hosts(snapshot, ingress, manifest)
        yield from _check_certificate_created(snapshot, ingress, manifest)
    yield from _check_duplicate_hosts(snapshot)


def _get_annotations(manifest: JsonObject) -> JsonObject:
    return get_mapping(manifest, "metadata", "annotations")


def _check_duplicate_hosts(snapshot: Snapshot) -> Iterator[Finding]:
    claimed: dict[tuple[str, str, str], tuple[Ref, Ref]] = {}
    for ingress in sorted(
        snapshot.of("Ingress"), key=lambda ref: (get_creation_time(snapshot.get(ref)), ref)
    ):
        manifest = snapshot.get(ingress)
        # A canary shares its host on purpose, and Traefik's routers may differ in entry point or priority.
        if any(key.endswith("/canary") or "/router." in key for key in _get_annotations(manifest)):
            continue
        for backend in snapshot.derived(ReferenceIndex).of.get(ingress, ()):
            if not (backend.host and backend.path):
                continue
            route_key = (get_ingress_class(manifest), backend.host, backend.path)
            older, service = claimed.setdefault(route_key, (ingress, backend.target))
            if older != ingress and service != backend.target:
                message = (
                    f"{backend.host}{backend.path} is also claimed by {older}, "
                    f"which is older and routes to {service}"
                )
                yield Finding.of(HOST_CLAIMED_TWICE, ingress, message, related=(older,))


def _check_auth_hosts(snapshot: Snapshot, ingress: Ref, manifest: JsonObject) -> Iterator[Finding]:
    """Report unknown auth-url hosts, but only as suspects: the server may be outside the cluster."""
    urls = (value for key, value in _get_annotations(manifest).items() if key.endswith("/auth-url"))
    for host, _ in (address for url in urls for address in extract_addresses(url)):
        if not resolve_service(snapshot, host, "") and not find_routes_for_host(snapshot, host):
            message = f"its auth-url points to {host}, which matches no Ingress or Service"
            yield Finding.of(UNKNOWN_AUTH_HOST, ingress, message, suspect=True)


def _check_certificate_created(snapshot: Snapshot, ingress: Ref, manifest: JsonObject) -> Iterator[Finding]:
    """Report an Ingress for which cert-manager created no Certificate. The reason is in an Event or log."""
    references = snapshot.derived(ReferenceIndex)
    secrets = [
        reference.target for reference in references.of.get(ingress, ()) if reference.role == "certificate"
    ]
    absent = [secret for secret in secrets if snapshot.lacks(secret) and not references.makers.get(secret)]
    if not (absent and get_issuer_name(manifest) and snapshot.knows("Certificate", ingress.namespace)):
        return
    events = (quote_event(ingress, event) for event in snapshot.events(ingress)[:1])
    evidence = (*events, *operators.find_errors_about(snapshot, ingress))
    explanation = f": {evidence[0].text}" if evidence else ""
    yield Finding.of(
        CERTIFICATE_NOT_CREATED,
        ingress,
        f"it names an issuer, but cert-manager has not created a Certificate for {absent[0]}{explanation}",
        *evidence,
        because=messages.find_blamed_objects(snapshot, explanation, ingress.namespace),
        young=snapshot.age(get_creation_time(manifest)) < CERTIFICATE_NOT_CREATED.grace,
    )
    # The missing-reference check also reports these Secrets. The two findings are merged, which lets root cause
    # analysis continue from the Secret to the Ingress.
    for secret in absent:
        yield Finding.of(NOT_FOUND, secret, "", check="other", because=(ingress,), needed_by=(ingress,))


def _find_classes_with_address(snapshot: Snapshot) -> set[str]:
    return {
        get_ingress_class(manifest)
        for manifest in snapshot.of("Ingress").values()
        if list_status_addresses(manifest)
    }


def _index_controller_arguments(snapshot: Snapshot) -> dict[Ref, list[str]]:
    """Return the container arguments of the workloads that have a controller-class option."""
    arguments = {
        ref: [
            str(arg)
            for container in get_containers(get_pod_template(manifest))
            for arg in container.get("args") or ()
        ]
        for kind in ("Deployment", "StatefulSet", "DaemonSet")
        for ref, manifest in snapshot.of(kind).items()
    }
    return {ref: args for ref, args in arguments.items() if any(map(_CONTROLLER_CLASS_OPTION.match, args))}


def _is_class_unserved(snapshot: Snapshot, manifest: JsonObject) -> bool:
    """Whether the Ingress's class has no address after the grace period, while another class has one.

    The comparison is needed because not every controller publishes addresses.
    """
    served = snapshot.derived(_find_classes_with_address)
    is_past_grace = snapshot.age(get_creation_time(manifest)) > CLASS_NOT_SERVED.grace
    return bool(served) and get_ingress_class(manifest) not in served and is_past_grace


def _has_unique_address(snapshot: Snapshot, manifest: JsonObject) -> bool:
    """Whether the Ingress has a unique address, which implies a controller without an IngressClass, as in clouds."""
    addresses = set(list_status_addresses(manifest))
    for other in (*snapshot.of("Ingress").values(), *snapshot.of("Service").values()):
        if other is not manifest:
            addresses.difference_update(list_status_addresses(other))
    return bool(addresses)


def _was_class_removed(snapshot: Snapshot, manifest: JsonObject) -> bool:
    """Whether this is the only Ingress without a class, and its last write was a user's edit.

    A controller leaves the old address in the status when the class is removed.
    """
    writes = sorted(
        get_list(manifest, "metadata", "managedFields"), key=lambda write: write.get("time") or ""
    )
    edited = (
        manifest["metadata"].get("generation", 1) > 1 and bool(writes) and not writes[-1].get("subresource")
    )
    classes = [get_ingress_class(other) for other in snapshot.of("Ingress").values() if other is not manifest]
    return edited and bool(classes) and all(classes)


def _check_missing_class(snapshot: Snapshot, ingress: Ref) -> Iterator[Finding]:
    """Check an Ingress without a class. Traefik serves it by default; ingress-nginx needs an option.

    It is a problem if all classes belong to ingress-nginx, or only Ingresses with a class get an address. It is a
    warning if the class was removed and there is no default class. Otherwise, it is at most a possible cause.
    """
    manifest = snapshot.get(ingress)
    classes = snapshot.of("IngressClass")
    controllers = snapshot.derived(_index_controller_arguments)
    watches_classless = any(_WITHOUT_CLASS_OPTION.match(arg) for args in controllers.values() for arg in args)
    if watches_classless or _has_unique_address(snapshot, manifest):
        return
    has_default = any(map(is_default_class, classes.values()))
    only_nginx = bool(controllers) and all(
        get_mapping(declared, "spec").get("controller") == _INGRESS_NGINX for declared in classes.values()
    )
    is_problem = only_nginx or _is_class_unserved(snapshot, manifest)
    class_was_removed = _was_class_removed(snapshot, manifest)
    if has_default and list_status_addresses(manifest) and not (is_problem or class_was_removed):
        return
    is_reported = is_problem or (class_was_removed and not has_default)
    if has_default:
        message = "it specifies no class, and the default IngressClass applies only to new Ingresses"
    else:
        message = "it specifies no class, and no IngressClass is the default"
    if is_problem:
        message += ", so no controller serves it"
    observation = "no argument makes the controller watch Ingresses without a class"
    yield Finding.of(
        NO_INGRESS_CLASS,
        ingress,
        message,
        *(Evidence(f"arguments of {ref}", observation) for ref in controllers),
        remediation=f"Set ingressClassName to {join_with_and([ref.name for ref in classes])}.",
        check=None if is_reported else "other",
        level=None if is_problem else "warning",
        suspect=not is_reported,
    )


def _check_class(snapshot: Snapshot, ingress: Ref) -> Iterator[Finding]:
    """Check that a controller serves the Ingress's class.

    The class annotation works without an IngressClass, and an IngressClass does not prove that its controller runs.
    """
    manifest = snapshot.get(ingress)
    name = get_ingress_class(manifest)
    declared = [ref.name for ref in snapshot.of("IngressClass")]
    is_unserved = _is_class_unserved(snapshot, manifest)
    if name in declared:
        if is_unserved:
            message = f"no controller has assigned an address to any Ingress of its class {name}"
            yield Finding.of(CLASS_NOT_SERVED, ingress, message, suspect=True)
    elif not get_spec_ingress_class(manifest):
        confirmed = (
            is_unserved
            and sum(get_ingress_class(other) == name for other in snapshot.of("Ingress").values()) == 1
        )
        yield Finding.of(
            UNKNOWN_INGRESS_CLASS,
            ingress,
            (
                f"its annotation {CLASS_ANNOTATION} names the class {name}, but the cluster only has "
                f"IngressClass {join_with_and(declared)}"
            ),
            check=None if confirmed else "other",
            suspect=not confirmed,
        )
