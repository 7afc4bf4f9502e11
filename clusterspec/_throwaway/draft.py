"""Draft the `[throwaway]` table from the repository alone."""

from __future__ import annotations

import json
import tempfile
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from clusterspec._throwaway import installing, outside, serving, yaml_files
from clusterspec._throwaway.deployment import Deployment, SeveralRoots, name_release
from clusterspec._throwaway.isolating import classify_release
from clusterspec._throwaway.placeholders import DEFAULT_DOMAIN
from clusterspec._throwaway.plan import Plan, draft_plan
from clusterspec.inventory._throwaway import Throwaway
from clusterspec.repository.reading.clusters import decode_data
from clusterspec.repository.values import RenderedObject, get, iter_mappings
from clusterspec.text import join_with_and, pluralize, sanitize_text

_DEVICE_RESOURCES = (
    "nvidia.com/",
    "amd.com/",
    "gpu.intel.com/",
    "squat.ai/",
    "devic.es/",  # codespell:ignore devic
)
_KIND_STORAGE_CLASS = "standard"


@dataclass(frozen=True, slots=True)
class ThrowawayDraft:
    """The TOML text of the table, and the lines for the terminal."""

    text: str
    notes: list[str]


def draft_settings(checkout: Path) -> ThrowawayDraft:
    """Rewrite a temporary copy as a run would, and describe the result. Raises UserError."""
    try:
        return _draft(checkout, Throwaway(), [])
    except SeveralRoots as several:
        first, *others = sorted(several.choices, key=lambda root: "prod" not in root)
        return _draft(checkout, Throwaway(root=first), others)


def _draft(checkout: Path, settings: Throwaway, other_roots: list[str]) -> ThrowawayDraft:
    with tempfile.TemporaryDirectory(prefix="clusterspec-draft-") as folder:
        plan = draft_plan(checkout, Path(folder), settings, serving.make_url())
        installation = installing.find_installation(plan.deployment)
    deployment = plan.deployment
    unavailable = dict(sorted(_list_unavailable(deployment)))
    outside_access = {
        change.subject: change.what
        for change in plan.changes
        if change.is_outside and change.subject not in unavailable
    }
    lines = list(_format_head(deployment, other_roots, installation))
    lines += _format_list(
        "domains", "Pods resolve every name in these zones to the ingress.", _guess_domains(deployment)
    )
    lines += _format_list("skip", "A throwaway cluster cannot provide what these objects need.", unavailable)
    classes = dict.fromkeys(sorted(_list_missing_classes(deployment, unavailable) - plan.storage_classes), "")
    lines += _format_list(
        "storage_classes", "These become copies of the cluster's default StorageClass.", classes
    )
    comment = "These reach the outside. Remove the # before an object only if it may act on production."
    lines += _format_list("accept", comment, outside_access, prefix="# ")
    variables = list(_format_variables(plan))
    notes = [
        f"throwaway cluster: {deployment.controller} deploys {deployment.root}",
        *(f"  skipped: {name} ({why})" for name, why in unavailable.items()),
        *(f"  {name}: {what}" for name, what in outside_access.items()),
    ]
    notes += (f"  to do: add a skip or a patch: {defect}" for defect in plan.defects)
    if variables:
        notes.append("  to do: check the generated variables under [throwaway.secrets], such as the domain")
    notes.append(
        f"  {pluralize(len(plan.changes) + len(unavailable), 'item')} will be reported as not tested"
    )
    return ThrowawayDraft("\n".join([*lines, *variables, ""]), [*map(sanitize_text, notes)])


def _format_head(deployment: Deployment, other_roots: list[str], installation: list[str]) -> Iterator[str]:
    yield "[throwaway]"
    yield f"root = {_quote(deployment.root)}"
    if other_roots:
        yield f"# Other roots: {sanitize_text(join_with_and(other_roots))}"
    if installation:
        yield f"install = [{_quote(installation[0])}]"
    elif deployment.cluster:
        yield "# The repository has no manifests of Flux, so a run needs the flux CLI."
    else:
        yield '# install = ["https://…/install.yaml"]  # required: the manifests that install Argo CD'


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _format_list(key: str, comment: str, entries: Mapping[str, str], prefix: str = "") -> list[str]:
    lines = (
        f"    {prefix}{_quote(name)},{why and f'  # {sanitize_text(why)}'}".replace("\n", " ")
        for name, why in entries.items()
    )
    return [f"# {comment}", f"{key} = [", *lines, "]"] if entries else []


def _guess_domains(deployment: Deployment) -> dict[str, str]:
    parents = Counter(host.partition(".")[2] for host in deployment.list_hosts())
    return {parent: "" for parent, count in sorted(parents.items()) if count > 1 and "." in parent}


def _list_unavailable(deployment: Deployment) -> Iterator[tuple[str, str]]:
    for release in deployment.releases:
        if need := classify_release("unavailable", release) or _find_device(release.values):
            yield name_release(release), f"needs {need}"
    for obj in deployment.objects:
        has_manifest = obj.source or obj.template
        if has_manifest and obj.kind != "CustomResourceDefinition" and (need := _find_unmet_need(obj)):
            yield str(obj), f"needs {need}"


def _find_unmet_need(obj: RenderedObject) -> str:
    if need := outside.classify_kind("unavailable", obj.body):
        return need
    if obj.kind in {"Deployment", "StatefulSet", "DaemonSet", "Job"}:
        return outside.classify_containers("unavailable", obj.body) or _find_device(obj.body)
    provisioner = str(obj.get("provisioner")) if obj.kind == "StorageClass" else ""
    return "raw disks" if "ceph" in provisioner or "longhorn" in provisioner else ""


def _find_device(body: object) -> str:
    limits = (
        key for mapping in yaml_files.iter_nested_mappings(body) for key in get(mapping, "limits", default={})
    )
    return next((f"the device {key}" for key in limits if key.startswith(_DEVICE_RESOURCES)), "")


def _list_missing_classes(deployment: Deployment, skipped: Mapping[str, str]) -> set[str]:
    """Return the StorageClasses that PVCs request and that no deployed manifest defines."""
    bodies = [*(obj.body for obj in deployment.objects), *(release.values for release in deployment.releases)]
    requested = {name for body in bodies for name in _list_requested_classes(body)}
    provided = {_KIND_STORAGE_CLASS}
    for obj in deployment.objects:
        if obj.kind == "StorageClass" and str(obj) not in skipped:
            provided.add(obj.name)
        elif obj.kind == "PersistentVolume":
            provided.add(obj.get("spec", "storageClassName"))
    for release in deployment.releases:
        if release.chart in {"openebs", "local-path-provisioner"}:  # these charts create their own classes
            values = str(release.values)
            provided.update(name for name in requested if name in values or release.chart.startswith(name))
    return requested - provided


def _list_requested_classes(body: object) -> Iterator[str]:
    """Yield the valid StorageClass names in a manifest or in Helm values, which excludes variables."""
    for mapping in yaml_files.iter_nested_mappings(body):
        name = mapping.get("storageClassName") or mapping.get("storageClass")
        if (
            isinstance(name, str)
            and name == name.lower()
            and name.replace("-", "").replace(".", "").isalnum()
        ):
            yield name


def _format_variables(plan: Plan) -> Iterator[str]:
    """Yield the generated values that Flux substitutes into manifests, as commented TOML for the user to correct."""
    deployment = plan.deployment
    generated = {change.subject for change in plan.changes if "placeholders" in change.what}
    sources = {
        (obj.namespace, source.get("name"))
        for obj in deployment.objects
        for source in iter_mappings(obj.get("spec", "postBuild", "substituteFrom"))
    }
    for obj in {str(obj): obj for obj in deployment.objects if str(obj) in generated}.values():
        settings = {
            key: value for key, value in decode_data(obj).items() if value and _is_setting(value, plan)
        }
        if settings and (obj.namespace, obj.name) in sources:
            yield f"\n# Flux substitutes these generated values. Replace {DEFAULT_DOMAIN} by your domain."
            yield f"# [throwaway.secrets.{_quote(f'{obj.namespace}/{obj.name}')}]"
            yield from (f"# {_quote(key)} = {_quote(value)}" for key, value in settings.items())


def _is_setting(value: str, plan: Plan) -> bool:
    is_secret = value == plan.placeholders.password or "\n" in value or "AGE-SECRET" in value
    return not is_secret
