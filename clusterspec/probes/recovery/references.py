"""What the template of a workload names and the cluster lacks. A running pod does not notice it."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from clusterspec.probes.cluster.listing import (
    Listing,
    called,
    labels_of,
    name_of,
    namespace_of,
    selects,
    values_of,
)
from clusterspec.probes.findings import Finding
from clusterspec.probes.jsonobjects import JsonObject, part, parts
from clusterspec.probes.recovery.templates import Template, claims_of, containers_of, readings
from clusterspec.probes.workloads.rollouts import NextPod

_SERVICE = re.compile(r"(?<![\w$(){}-])([a-z0-9][a-z0-9-]*)\.([a-z0-9][a-z0-9-]*)\.svc(?![\w-])")
_WEBHOOKS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
_CLASSES = {"PriorityClass": "priorityClassName", "RuntimeClass": "runtimeClassName"}


def missing_objects(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the missing ConfigMaps and their keys, accounts, claims, classes and Services. It reads no Secret."""
    listing.may_list(
        "PersistentVolumeClaim", "PersistentVolume", "ServiceAccount", "Service", "StorageClass", *_CLASSES
    )
    found = (
        each for one in templates for each in (*_values(listing, one, "ConfigMap"), *_named(listing, one))
    )
    return sorted(set(found))


def missing_secrets(listing: Listing, templates: Iterable[Template]) -> list[Finding]:
    """Return the missing Secrets and keys of Secrets, also those for pulling images."""
    found = (
        each for one in templates for each in (*_values(listing, one, "Secret"), *_pulling(listing, one))
    )
    return sorted(set(found))


def _missing(one: Template, kind: str, namespace: str, name: str) -> Finding:
    what = f"{kind} {'/'.join(filter(None, (namespace, name)))}"
    message = f"it does not exist, and the next pod of the {one.workload} needs it"
    return Finding(what, "NotFound", message, "Restore it, or stop referring to it.")


def _values(listing: Listing, one: Template, kind: str) -> Iterator[Finding]:
    for reading in readings(one.spec):
        if reading.kind != kind or reading.optional:
            continue
        source = listing.get(kind, one.namespace, reading.name)
        if source is None:
            yield _missing(one, kind, one.namespace, reading.name)
        elif reading.key and reading.key not in (values := values_of(source)):
            yield Finding(
                called(source),
                "KeyNotFound",
                f"its key {reading.key} is missing, and the next pod of the {one.workload} needs it",
                "Restore the key, or refer to one that exists.",
                (f"its keys: {', '.join(sorted(values)) or 'none'}",),
            )


def _pulling(listing: Listing, one: Template) -> Iterator[Finding]:
    for each in parts(one.spec, "imagePullSecrets"):
        if each.get("name") and listing.get("Secret", one.namespace, each["name"]) is None:
            yield _missing(one, "Secret", one.namespace, each["name"])


def _named(listing: Listing, one: Template) -> Iterator[Finding]:
    needed = [("PersistentVolumeClaim", one.namespace, name) for name in claims_of(one.spec)]
    if (account := one.spec.get("serviceAccountName", "default")) != "default":
        needed.append(("ServiceAccount", one.namespace, account))
    needed += [(kind, "", one.spec[key]) for kind, key in _CLASSES.items() if one.spec.get(key)]
    for container in containers_of(one.spec):
        texts = [*(container.get("args") or ()), *(each.get("value", "") for each in parts(container, "env"))]
        # Another namespace may be that of an optional product, or beyond what the user may see.
        named = _SERVICE.findall(" ".join(texts))
        needed += [("Service", namespace, name) for name, namespace in named if namespace == one.namespace]
    for claim in parts(one.item, "spec", "volumeClaimTemplates"):
        if name := part(claim, "spec").get("storageClassName"):
            # A class of volumes that were made by hand needs no object.
            volumes = (each for each in listing.all("PersistentVolume") if _was_not_provisioned(each))
            if not any(part(each, "spec").get("storageClassName") == name for each in volumes):
                needed.append(("StorageClass", "", name))
    yield from (_missing(one, *each) for each in needed if listing.get(*each) is None)


def _was_not_provisioned(volume: JsonObject) -> bool:
    return "pv.kubernetes.io/provisioned-by" not in part(volume, "metadata", "annotations")


def without_controller(listing: Listing) -> list[Finding]:
    """Return the pods that are meant to keep running, and that nothing would create again."""
    return [
        Finding(
            called(pod),
            "NoController",
            f"nothing creates it again if the node {pod['spec']['nodeName']} is drained or lost",
            "Run it by a Deployment or a StatefulSet.",
        )
        for pod in listing.running_pods()
        if not parts(pod, "metadata", "ownerReferences")
        and pod["spec"].get("restartPolicy", "Always") == "Always"
    ]


def without_renewal(listing: Listing) -> Iterator[Finding]:
    """Yield the Secrets of cert-manager that an Ingress or a pod uses, and that no Certificate or several write."""
    used = {
        (namespace_of(item), each.get("secretName"))
        for item in listing.all("Ingress")
        for each in parts(item, "spec", "tls")
    }
    used |= {
        (namespace_of(pod), each.name) for pod in listing.running_pods() for each in readings(pod["spec"])
    }
    for secret in listing.all("Secret"):
        notes, place = part(secret, "metadata", "annotations"), (namespace_of(secret), name_of(secret))
        copied = any("reflect" in key or "replicat" in key for key in notes)
        if "cert-manager.io/certificate-name" not in notes or place not in used or copied:
            continue
        writers = [
            name_of(one)
            for one in listing.all("Certificate")
            if (namespace_of(one), one["spec"]["secretName"]) == place
        ]
        if len(writers) > 1:
            message = f"the Certificates {', '.join(writers)} replace each other's certificate in it"
            yield Finding(called(secret), "SeveralCertificates", message, "Give each a Secret of its own.")
        elif not writers and not any(map(_copies, parts(secret, "metadata", "ownerReferences"))):
            message = "it is in use, and no Certificate will renew it"
            yield Finding(
                called(secret), "NotRenewed", message, "Restore the Certificate, or the Ingress' annotation."
            )


def _copies(owner: JsonObject) -> bool:
    return owner.get("kind") != "Certificate"


def webhooks(listing: Listing) -> list[tuple[JsonObject, JsonObject]]:
    """Return every admission webhook with its configuration."""
    return [
        (item, each) for kind in _WEBHOOKS for item in listing.all(kind) for each in parts(item, "webhooks")
    ]


def refusals(listing: Listing, next_pods: Iterable[NextPod]) -> Iterator[Finding]:
    """Yield the quota or the webhook that refuses a next pod, or else its workload."""
    listing.may_list(*_WEBHOOKS)
    for one in (each for each in next_pods if each.refused):
        culprit, reason = one.workload, "NextPodRefused"
        if one.quota:
            culprit, reason = (
                f"ResourceQuota {one.workload.split()[1].partition('/')[0]}/{one.quota}",
                "QuotaExceeded",
            )
        elif one.webhook:
            culprit = next(
                (called(item) for item, each in webhooks(listing) if each["name"] == one.webhook), culprit
            )
        message = f"the API refuses the next pod of the {one.workload}: {one.refused}"
        yield Finding(culprit, reason, message, "Mend the template, or what refuses it.")


def webhooks_in_their_own_way(listing: Listing) -> list[Finding]:
    """Return the webhooks that must admit their own pods: once all of these are gone, none is created again."""
    listing.may_list("Namespace", "Service", "Pod")
    found: list[Finding] = []
    for item, webhook in webhooks(listing):
        named = part(webhook, "clientConfig", "service")
        if not named or webhook.get("failurePolicy") == "Ignore" or webhook.get("matchConditions"):
            continue
        if not any(map(_is_for_new_pods, parts(webhook, "rules"))):
            continue
        namespace = listing.get("Namespace", "", named["namespace"]) or {}
        service = listing.get("Service", named["namespace"], named["name"]) or {}
        selector = part(service, "spec", "selector")
        own = [
            name_of(pod)
            for pod in listing.running_pods()
            if namespace_of(pod) == named["namespace"]
            and selector
            and selects({"matchLabels": selector}, labels_of(pod))
            and selects(part(webhook, "objectSelector"), labels_of(pod))
        ]
        if own and selects(part(webhook, "namespaceSelector"), labels_of(namespace)):
            found.append(
                Finding(
                    called(item),
                    "WebhookBlocksItself",
                    f"{webhook['name']} must admit its own pods, and refuses every pod while none of them runs",
                    f"Leave the namespace {named['namespace']} out by the webhook's namespaceSelector.",
                    (f"its pods: {', '.join(own)}",),
                )
            )
    return found


def _is_for_new_pods(rule: JsonObject) -> bool:
    wanted = {"operations": {"CREATE", "*"}, "apiGroups": {"", "*"}, "resources": {"pods", "*", "*/*"}}
    matches = all(not words.isdisjoint(rule.get(key) or ()) for key, words in wanted.items())
    return matches and rule.get("scope") != "Cluster"
