"""Plan the bootstrap of a throwaway cluster, before the cluster exists.

The working tree is copied, and `Rewriter` edits the copy so that it cannot affect production. The plan adds what an
operator would apply by hand, the root objects and some Secrets, and lists how the copy differs from the repository.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec._throwaway import sops, working_tree
from clusterspec._throwaway.changes import Change
from clusterspec._throwaway.deployment import Deployment
from clusterspec._throwaway.placeholders import DEFAULT_DOMAIN, Placeholders
from clusterspec._throwaway.rewriting import Rewriter
from clusterspec._throwaway.sources import Redirection
from clusterspec.inventory._throwaway import Throwaway
from clusterspec.inventory.problem import UserError
from clusterspec.repository.reading import flux
from clusterspec.repository.reading.flux import Cluster
from clusterspec.repository.reading.kustomizations import to_builtin_types
from clusterspec.repository.reading.paths import folder_of
from clusterspec.repository.reading.sources import FLUX_SYSTEM, get_source_path
from clusterspec.repository.values import RenderedObject, get

ARGO_NAMESPACE = "argocd"
_SECRET_NAME = re.compile(r"([a-z0-9-]+)/([a-z0-9.-]+)")


@dataclass(frozen=True, slots=True)
class Plan:
    """The rewritten copy, and what the run must add to it.

    Attributes:
        original: What the repository would deploy.
        deployment: What the copy deploys.
        served: The folder that the Git server offers; a subfolder if the original is an OCI artifact of one.
        branches: Further branch names for the served commit.
        roots: The objects that start the bootstrap.
        secrets: The Secrets that an operator creates by hand, such as the one for decryption.
        changes: How the copy differs from the repository. The run does not test these parts.
        accepted: The objects that access systems outside the cluster with the user's permission.
        defects: The errors that the rewriting has caused. Only a plan for a draft can have any.

    """

    copy: working_tree.Copy
    original: Deployment
    deployment: Deployment
    served: Path
    branches: frozenset[str]
    roots: tuple[dict[str, Any], ...]
    secrets: tuple[dict[str, Any], ...]
    storage_classes: frozenset[str]
    changes: tuple[Change, ...]
    accepted: tuple[Change, ...]
    placeholders: Placeholders
    defects: tuple[str, ...] = ()

    @property
    def namespace(self) -> str:
        """The namespace of the GitOps controller."""
        return str(self.roots[-1]["metadata"]["namespace"])


def make_plan(checkout: Path, folder: Path, settings: Throwaway, url: str, domain: str | None = None) -> Plan:
    """Like `draft_plan`, but reject a plan with defects, whose bootstrap would fail only because of the rewriting."""
    plan = draft_plan(checkout, folder, settings, url, domain)
    if plan.defects:
        advice = "add the object that applies it to throwaway.skip, or change it in throwaway.patches"
        raise UserError(plan.defects[0], advice)
    return plan


def draft_plan(
    checkout: Path, folder: Path, settings: Throwaway, url: str, domain: str | None = None
) -> Plan:
    """Write the copy below the private `folder`, for a cluster that fetches it from `url`. Raises UserError."""
    copy = working_tree.copy_working_tree(checkout, folder / "copy")
    placeholders = Placeholders(folder, settings.secrets, domain or DEFAULT_DOMAIN)
    rewriter = Rewriter(copy, settings, placeholders, url)
    deployment = rewriter.rewrite()
    if cluster := deployment.cluster:
        roots = _build_flux_roots(cluster, rewriter.redirection)
        artifact_folder = (cluster.root.path or "").removesuffix(get_source_path(cluster.root.object))
    else:
        roots, artifact_folder = tuple(_list_argo_roots(deployment)), ""
    secrets = _build_manual_secrets(deployment, placeholders, rewriter.replaced_files)
    changes = set(_list_changes(rewriter, deployment, secrets))
    return Plan(
        copy=copy,
        original=rewriter.original,
        deployment=deployment,
        served=copy.root / artifact_folder,
        branches=frozenset(rewriter.redirection.branches),
        roots=roots,
        secrets=tuple(secrets.values()),
        storage_classes=frozenset(rewriter.storage_classes),
        changes=tuple(sorted(changes)),
        accepted=tuple(sorted(rewriter.log.accepted)),
        placeholders=placeholders,
        defects=tuple(rewriter.list_defects(deployment)),
    )


def _build_flux_roots(cluster: Cluster, redirection: Redirection) -> tuple[dict[str, Any], ...]:
    """Return the GitRepository and the root Kustomization, as `flux bootstrap` or Flux Operator would create them."""
    written = cluster.root.object
    # A root that applies itself also has a rendered version, which is preferred.
    rendered = (obj for obj in cluster.objects if flux.is_kustomization(obj) and obj.key == written.key)
    root = to_builtin_types(next(rendered, written).body)
    root["metadata"].setdefault("namespace", FLUX_SYSTEM)
    source_ref = {"name": redirection.sync_name, **root["spec"].get("sourceRef", {}), "kind": "GitRepository"}
    root["spec"] = {"interval": "10m", "prune": True, **root["spec"], "sourceRef": source_ref}
    source_namespace = source_ref.get("namespace") or root["metadata"]["namespace"]
    return redirection.build_source(source_namespace, source_ref["name"]), root


def _list_argo_roots(deployment: Deployment) -> Iterator[dict[str, Any]]:
    """Yield the root Applications, after the AppProjects in their folders."""
    folders = {folder_of(obj.file) for obj in deployment.applications}
    projects = {
        obj.name: obj
        for obj in deployment.objects
        if obj.kind == "AppProject" and folder_of(obj.file) in folders
    }
    for obj in (*projects.values(), *deployment.applications):
        manifest = to_builtin_types(obj.body)
        manifest["metadata"]["namespace"] = get(manifest, "metadata", "namespace") or ARGO_NAMESPACE
        yield manifest


def _build_manual_secrets(
    deployment: Deployment, placeholders: Placeholders, encrypted_files: Collection[str]
) -> dict[str, dict[str, Any]]:
    """Return the decryption Secrets, which are empty, and the user's test Secrets that the repository lacks."""
    values_by_name: dict[tuple[str, str], dict[str, str]] = {}
    for kustomization in deployment.cluster.kustomizations if deployment.cluster else ():
        if name := kustomization.object.get("spec", "decryption", "secretRef", "name"):
            values_by_name[kustomization.key[0], str(name)] = {}
    for entry, test_values in placeholders.given.items():
        if entry in encrypted_files:
            continue
        namespace, name = _parse_secret_name(entry)
        if not any(_creates_secret(obj, namespace, name) for obj in deployment.objects):
            values_by_name[namespace, name] = dict(test_values)
    secrets: dict[str, dict[str, Any]] = {}
    for (namespace, name), values in values_by_name.items():
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": namespace, "name": name}}
        sops.set_secret_values(secret, values)
        secrets[f"Secret {namespace}/{name}"] = secret
    return secrets


def _parse_secret_name(entry: str) -> tuple[str, str]:
    if match := _SECRET_NAME.fullmatch(entry):
        return match[1], match[2]
    raise UserError(
        f'throwaway.secrets: "{entry}" is neither "NAMESPACE/NAME" nor an encrypted file of the repository',
        "",
    )


def _creates_secret(deployed: RenderedObject, namespace: str, name: str) -> bool:
    """Only deployed objects count: a Secret that is applied by hand often has a manifest that no controller uses."""
    if deployed.kind in {"Secret", "ExternalSecret"} and deployed.namespace in {"", namespace}:
        return str(deployed.get("spec", "target", "name", default=deployed.name)) == name
    return deployed.kind == "ClusterExternalSecret" and deployed.name == name


def _list_changes(rewriter: Rewriter, deployment: Deployment, secrets: Collection[str]) -> Iterator[Change]:
    """Yield everything in which the throwaway cluster differs from a real bootstrap of the repository."""
    yield from rewriter.log.changes
    for name in secrets:
        yield Change(name, "created by the run, not by the repository")
    for name in rewriter.storage_classes:
        yield Change(f"StorageClass {name}", "a copy of the default StorageClass")
    for unread in deployment.repository.unread:
        is_applied = unread.kind == "rendered" and (unread.renderer or not deployment.cluster)
        if is_applied:
            yield Change(f"File {unread.place.file}", f"not examined for outside writers: {unread.why}")
    deployed = set(deployment.objects)
    for output in deployment.repository.synced:
        if output.source.object in deployed and not is_automated(output.source.application):
            yield Change(str(output.source.object), "has no automated sync, so the run starts its sync")


def is_automated(application: Any) -> bool:
    """Return whether Argo CD syncs an Application by itself."""
    automated = get(application, "spec", "syncPolicy", "automated")
    return automated is not None and get(automated, "enabled") is not False
