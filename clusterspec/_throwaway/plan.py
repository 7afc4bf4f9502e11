"""Plan the bootstrap of a throwaway cluster, before the cluster exists.

The cluster deploys a copy of the user's repository, which is rewritten so that it cannot affect production.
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
    """Write the copy below the private `folder`, for a cluster that fetches it from `url`. Raises UserError."""
    plan = draft_plan(checkout, folder, settings, url, domain)
    for defect in plan.defects:
        # The bootstrap would fail for a reason that the repository does not have.
        raise UserError(
            defect, "add the object that applies it to throwaway.skip, or change it in throwaway.patches"
        )
    return plan


def draft_plan(
    checkout: Path, folder: Path, settings: Throwaway, url: str, domain: str | None = None
) -> Plan:
    """Like `make_plan`, but return a plan even if it has defects."""
    copy = working_tree.copy_working_tree(checkout, folder / "copy")
    placeholders = Placeholders(folder, settings.secrets, domain or DEFAULT_DOMAIN)
    rewriter = Rewriter(copy, settings, placeholders, url)
    deployment = rewriter.rewrite()
    served = copy.root
    if cluster := deployment.cluster:
        root = _build_flux_root(cluster, rewriter.redirection.sync_name)
        reference = root["spec"]["sourceRef"]
        namespace = reference.get("namespace") or root["metadata"]["namespace"]
        roots = (rewriter.redirection.build_source(namespace, reference["name"]), root)
        served /= (cluster.root.path or "").removesuffix(get_source_path(cluster.root.object))
    else:
        roots = tuple(_list_argo_roots(deployment))
    secrets = _list_manual_secrets(deployment, placeholders, rewriter.replaced_files)
    changes = {
        *rewriter.log.changes,
        *(Change(name, "created by the run, not by the repository") for name in secrets),
        *(
            Change(f"StorageClass {name}", "a copy of the default StorageClass")
            for name in rewriter.storage_classes
        ),
        *_list_unread(deployment),
        *_list_manual_syncs(deployment),
    }
    return Plan(
        copy=copy,
        original=rewriter.original,
        deployment=deployment,
        served=served,
        branches=frozenset(rewriter.redirection.branches),
        roots=roots,
        secrets=tuple(secrets.values()),
        storage_classes=frozenset(rewriter.storage_classes),
        changes=tuple(sorted(changes)),
        accepted=tuple(sorted(rewriter.log.accepted)),
        placeholders=placeholders,
        defects=tuple(rewriter.list_defects(deployment)),
    )


def _build_flux_root(cluster: Cluster, source_name: str) -> dict[str, Any]:
    """Return the root Kustomization, completed with what `flux bootstrap` or Flux Operator would add."""
    written = cluster.root.object
    applied = (obj for obj in filter(flux.is_kustomization, cluster.objects) if obj.key == written.key)
    root = to_builtin_types(next(applied, written).body)
    root["metadata"].setdefault("namespace", FLUX_SYSTEM)
    root["spec"] = {"interval": "10m", "prune": True, **root["spec"]}
    root["spec"]["sourceRef"] = {
        "name": source_name,
        **root["spec"].get("sourceRef", {}),
        "kind": "GitRepository",
    }
    return root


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


def _list_manual_secrets(
    deployment: Deployment, placeholders: Placeholders, files: Collection[str]
) -> dict[str, dict[str, Any]]:
    """Return the decryption Secrets, which are empty, and the user's test Secrets that the repository lacks."""
    kustomizations = deployment.cluster.kustomizations if deployment.cluster else ()
    values_by_name: dict[tuple[str, str], dict[str, str]] = {
        (member.key[0], str(name)): {}
        for member in kustomizations
        if (name := member.object.get("spec", "decryption", "secretRef", "name"))
    }
    # A Secret that the operator applies by hand often has a manifest, too, which no controller deploys.
    provided = {
        (obj.namespace, str(obj.get("spec", "target", "name", default=obj.name)))
        for obj in deployment.objects
        if obj.kind in {"Secret", "ExternalSecret"}
    }
    provided |= {("", obj.name) for obj in deployment.objects if obj.kind == "ClusterExternalSecret"}
    for entry in (entry for entry in placeholders.given if entry not in files):
        if not (match := _SECRET_NAME.fullmatch(entry)):
            raise UserError(
                f'throwaway.secrets: "{entry}" is neither "NAMESPACE/NAME" nor an encrypted file of the repository',
                "",
            )
        if provided.isdisjoint({(match[1], match[2]), ("", match[2])}):
            values_by_name[match[1], match[2]] = dict(placeholders.given[entry])
    secrets: dict[str, dict[str, Any]] = {}
    for (namespace, name), values in values_by_name.items():
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": namespace, "name": name}}
        sops.set_secret_values(secret, values)
        secrets[f"Secret {namespace}/{name}"] = secret
    return secrets


def _list_unread(deployment: Deployment) -> Iterator[Change]:
    for unread in deployment.repository.unread:
        if unread.kind == "rendered" and (unread.renderer or not deployment.cluster):
            yield Change(f"File {unread.place.file}", f"not examined for outside writers: {unread.why}")


def _list_manual_syncs(deployment: Deployment) -> Iterator[Change]:
    deployed = {*deployment.objects}
    for output in deployment.repository.synced:
        if output.source.object in deployed and not is_automated(output.source.application):
            owner: RenderedObject = output.source.object
            yield Change(str(owner), "has no automated sync, so the run starts its sync")


def is_automated(application: Any) -> bool:
    """Return whether Argo CD syncs an Application by itself."""
    automated = get(application, "spec", "syncPolicy", "automated")
    return automated is not None and get(automated, "enabled") is not False
