"""Finds Ingresses that their controller ignores while it serves others."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from clusterspec.check.health.fields import (
    get_containers,
    get_creation_time,
    is_ready,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.logs import controllers, lines
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.operators.failure_words import camel_case
from clusterspec.check.health.operators.reconciliation import get_spec_write_time
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import KUBECTL_DESCRIBE, Rule
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.routes import get_ingress_class, list_status_addresses

INGRESS_DROPPED = Rule(
    "IngressDropped",
    summary="An Ingress has no address although others of its class have one, or its controller rejects an annotation.",
    remediation=f"Search the ingress controller's log for this Ingress, and read its Events: {KUBECTL_DESCRIBE}",
    failing="After an upgrade, ingress-nginx ignores an Ingress that has a `configuration-snippet`.",
    harmless="The Ingress was created a minute ago and has no address yet.",
    check="references",
    grace=600,  # some controllers create a load balancer for each Ingress
    needs=("Ingress",),
)

_NGINX_PREFIX = "nginx.ingress.kubernetes.io/"
_NGINX_IMAGE = re.compile(r"ingress-nginx/controller(?:-chroot)?:v(\d+)\.(\d+)")
_STRICT_NGINX_VERSION = (1, 12)
"""From this version on, the default `annotations-risk-level` excludes snippets."""
_RISKY_GROUP = re.compile(r"annotation group (\w+) contains risky annotation")
_GROUP_BY_SNIPPET = {"auth-snippet": "ExternalAuth", "modsecurity-snippet": "ModSecurity"}
"""The snippets whose annotation group is not named after them."""


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report Ingresses that have a rejected snippet, or that lack the address which others of their class have."""
    ingresses_by_class = defaultdict[str, list[Ref]](list)
    for ref, item in snapshot.of("Ingress").items():
        # A manifest that was never applied has no creation time.
        if (
            get_ingress_class(item)
            and get_creation_time(item)
            and "deletionTimestamp" not in item["metadata"]
        ):
            ingresses_by_class[get_ingress_class(item)].append(ref)
    for ingresses in ingresses_by_class.values():
        served = [ref for ref in ingresses if list_status_addresses(snapshot.get(ref))]
        unserved = [ref for ref in ingresses if served and _is_address_overdue(snapshot, ref)]
        for ref in ingresses:
            if finding := _check_snippets(snapshot, ref, is_unserved=ref in unserved):
                yield finding
            elif ref in unserved:
                yield _report_missing_address(snapshot, ref, served, unserved)


def _is_address_overdue(snapshot: Snapshot, ref: Ref) -> bool:
    item = snapshot.get(ref)
    age_seconds = snapshot.age(max(get_creation_time(item), get_spec_write_time(item)))
    return not list_status_addresses(item) and age_seconds > INGRESS_DROPPED.grace


def _report_missing_address(
    snapshot: Snapshot, ref: Ref, served: Sequence[Ref], unserved: Sequence[Ref]
) -> Finding:
    evidence = [
        *(quote_event(ref, event) for event in snapshot.events(ref)[:1]),
        *controllers.find_errors_about(snapshot, ref),
    ]
    # A controller that no longer publishes addresses leaves the old ones in place, and still serves every Ingress.
    newest_served = max(get_creation_time(snapshot.get(other)) for other in served)
    may_not_publish = len(unserved) > 1 and all(
        get_creation_time(snapshot.get(other)) > newest_served for other in unserved
    )
    targets = (reference.target for reference in snapshot.derived(ReferenceIndex).of.get(ref, ()))
    is_uncertain = may_not_publish and not evidence
    return Finding.of(
        INGRESS_DROPPED,
        ref,
        f"it has no address, although {served[0]} of the same class has one"
        + (f": {evidence[0].text}" if evidence else ""),
        *evidence,
        level="warning" if is_uncertain else "problem",
        aside=is_uncertain,
        because=filter(snapshot.lacks, targets),
    )


def _check_snippets(snapshot: Snapshot, ref: Ref, *, is_unserved: bool) -> Finding | None:
    """Report a snippet that ingress-nginx rejects. The Ingress keeps any address that it had before."""
    item = snapshot.get(ref)
    controller = mapping_or_empty(snapshot.get(Ref("IngressClass", "", get_ingress_class(item))), "spec").get(
        "controller"
    )
    is_nginx = "ingress-nginx" in controller if controller else "nginx" in get_ingress_class(item)
    if not is_nginx:
        return None
    for annotation in mapping_or_empty(item, "metadata", "annotations"):
        if not (annotation.startswith(_NGINX_PREFIX) and annotation.endswith("-snippet")):
            continue
        name = annotation.removeprefix(_NGINX_PREFIX)
        rejection = snapshot.derived(_index_rejections).get(_GROUP_BY_SNIPPET.get(name, camel_case(name)))
        settings = snapshot.derived(_quote_strict_settings)
        if rejection or settings:
            return Finding.of(
                INGRESS_DROPPED,
                ref,
                f"ingress-nginx rejects the annotation {name} as too risky, and ignores Ingresses that have it",
                *filter(None, (rejection, *settings)),
                remediation="Replace the snippet with regular annotations. Set `annotations-risk-level: Critical` "
                "in the controller's ConfigMap only if you trust everyone who can create an Ingress.",
                # The log line names no Ingress, and the setting may have been changed since.
                level="problem" if is_unserved or settings else "warning",
            )
    return None


def _index_rejections(snapshot: Snapshot) -> dict[str, Evidence]:
    """Return the last logged rejection of each annotation group."""
    return {
        match[1]: quote_log(log.pod, log.container, to_single_line(line.text))
        for log in snapshot.logs
        for line in lines.parse_timestamped(log.errors)
        if (match := _RISKY_GROUP.search(line.text))
    }


def _quote_strict_settings(snapshot: Snapshot) -> list[Evidence]:
    """Return evidence that every running ingress-nginx has the strict default risk level; [] if one may not."""
    installations = {
        (ref.namespace, (int(match[1]), int(match[2])))
        for ref, pod in snapshot.of("Pod").items()
        for container in get_containers(pod)
        if (match := _NGINX_IMAGE.search(str(container.get("image")))) and is_ready(pod)
    }
    evidence: list[Evidence] = []
    for namespace, version in sorted(installations):
        settings = {
            ref: mapping_or_empty(item, "data") for ref, item in snapshot.of("ConfigMap", namespace).items()
        }
        config_maps = [ref for ref, keys in settings.items() if "allow-snippet-annotations" in keys]
        has_risk_level = any("annotations-risk-level" in keys for keys in settings.values())
        if version < _STRICT_NGINX_VERSION or has_risk_level or not config_maps:
            return []
        evidence.append(Evidence(f"keys of {config_maps[0]}", "annotations-risk-level is not set"))
    return evidence
