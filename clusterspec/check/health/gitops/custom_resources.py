"""Read the readiness of the custom resources that Flux applies. No grace period applies.

A Kustomization without `wait` is Ready regardless of these resources, and one with `wait` does not repeat their error
messages.
"""

from collections.abc import Collection, Iterator
from dataclasses import dataclass

from clusterspec.check.health.operators.reconciliation import NOT_RECONCILED
from clusterspec.check.health.operators.status_conditions import CONDITION_FAILED
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_READY
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.flux import FLUX_GROUP
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.gitops import flux

TERRAFORM_API_GROUP = "infra.contrib.fluxcd.io"
"""The API group of tofu-controller. Its objects are checked even if no Kustomization applies them."""
_GROUPS_CHECKED_ELSEWHERE = (FLUX_GROUP, ".k8s.io", "cert-manager.io", "external-secrets.io")
"""Suffixes of the API groups that have their own scenarios."""
_READY_CONDITION_TYPES = ("Ready", "Available")


@dataclass(frozen=True, slots=True)
class Conditions:
    """Custom resources grouped by readiness. `ready` and `suspended` hold "Kind NAMESPACE/NAME" strings."""

    ready: tuple[str, ...] = ()
    unready: tuple[Finding, ...] = ()
    suspended: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.ready or self.unready or self.suspended)

    def __str__(self) -> str:
        return "; ".join((*map(str, self.unready), f"{len(self.ready)} ready"))


def read_resource_conditions(
    api: Api,
    kustomizations: Collection[flux.Kustomization],
    without: tuple[str, ...] = _GROUPS_CHECKED_ELSEWHERE,
) -> Conditions:
    """Read the custom resources of these Kustomizations, with one request for each kind. Raises CannotObserve.

    API groups that end in one of the suffixes in `without` are skipped, and so are clusterspec's test objects.
    """
    applied = {key for kustomization in kustomizations for key in kustomization.objects}
    finding_by_name: dict[str, Finding | None] = {}
    suspended: list[str] = []
    for group, ref, item in _list_objects_of_applied_kinds(api, applied, without):
        is_applied = flux.object_key(ref.kind, group, ref.namespace, ref.name) in applied
        if group != TERRAFORM_API_GROUP and not (is_applied and _get_ready_condition(item)):
            continue
        name = flux.object_key(ref.kind, "", ref.namespace, ref.name)
        if get_mapping(item, "spec").get("suspend") is True:
            suspended.append(name)
        else:
            finding_by_name[name] = _check_readiness(ref, item)
    ready = sorted(name for name, finding in finding_by_name.items() if finding is None)
    unready = sorted(filter(None, finding_by_name.values()))
    return Conditions(tuple(ready), tuple(unready), tuple(sorted(suspended)))


def _list_objects_of_applied_kinds(
    api: Api, applied: set[str], skipped_groups: tuple[str, ...]
) -> Iterator[tuple[str, Ref, JsonObject]]:
    """Yield the API group, reference and manifest of each object of an applied custom kind or a Terraform kind."""
    kinds = {key.partition(" ")[0] for key in applied}
    groups = {kind.partition(".")[2] for kind in kinds} | {TERRAFORM_API_GROUP}
    for group in sorted(groups & objects.discover_group_versions(api).keys()):
        if "." not in group or group.endswith(skipped_groups):
            continue
        for kind in objects.list_stored_kinds(api, group):
            if group != TERRAFORM_API_GROUP and f"{kind.name}.{group}" not in kinds:
                continue
            path = f"{kind.group}/{kind.plural}"
            for item in api.list(f"the {kind.plural}", path, labelSelector=NON_TEST_SELECTOR):
                metadata = item["metadata"]
                yield group, Ref(kind.name, metadata.get("namespace", ""), metadata["name"]), item


def _get_ready_condition(item: JsonObject) -> JsonObject:
    """Return the object's Ready or Available condition; empty if it has neither."""
    return next(
        filter(None, (get_condition(item, name) for name in _READY_CONDITION_TYPES)), dict[str, object]()
    )


def _check_readiness(subject: Ref, item: JsonObject) -> Finding | None:
    ready = _get_ready_condition(item)
    if not ready:
        return Finding.of(NOT_RECONCILED, subject, "it has no Ready condition")
    if ready.get("status") == "True":
        return None
    # During each retry Ready is only "Progressing"; the condition of the step that failed stays.
    failed = (
        candidate
        for candidate in get_list(item, "status", "conditions")
        if "Fail" in str(candidate.get("reason"))
    )
    failure = ready if ready.get("status") == "False" else next(failed, ready)
    reason, message = str(failure.get("reason") or ""), str(failure.get("message", ""))
    advice = "Fix the error reported in the object's status. The controller's log has details."
    return Finding.of(
        CONDITION_FAILED if reason else NOT_READY, subject, message, reason=reason, remediation=advice
    )
