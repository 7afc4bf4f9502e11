"""Plan the bootstrap of a throwaway cluster, before the cluster exists.

The working tree is copied, and `Rewriter` edits the copy so that it cannot affect production. The plan adds what an
operator would apply by hand, the root objects and some Secrets, and lists how the copy differs from the repository.
"""

import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository.against import revision
from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.flux import Cluster
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.reading.paths import folder_of
from clusterspec.bootstrap.repository.reading.sources import FLUX_SYSTEM, get_source_path
from clusterspec.bootstrap.repository.simulation.steps import CRD
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.applications import Layout, list_changed
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, name_release
from clusterspec.bootstrap.throwaway.planning.selection import Request, Selection
from clusterspec.bootstrap.throwaway.planning.step_sources import advise_crd_step
from clusterspec.bootstrap.throwaway.planning.viability import Obstacle, Viability
from clusterspec.bootstrap.throwaway.rewrite import sops, working_tree
from clusterspec.bootstrap.throwaway.rewrite.changes import Change
from clusterspec.bootstrap.throwaway.rewrite.placeholders import ANY_NAMESPACE, DEFAULT_DOMAIN, Placeholders
from clusterspec.bootstrap.throwaway.rewrite.rewriting import Rewriter
from clusterspec.bootstrap.throwaway.rewrite.sources import Redirection
from clusterspec.bootstrap.throwaway.rewrite.variables import read_with_variables
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.kube import argocd
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway

ARGO_NAMESPACE = "argocd"
_SECRET_NAME = re.compile(r"([a-z0-9-]+|\*)/([a-z0-9.-]+)")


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
        viability: What could run without the selection.
        node_labels: The labels that the workloads select.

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
    defects: tuple[str, ...]
    selection: Selection
    viability: Viability
    node_labels: Mapping[str, str]

    @property
    def namespace(self) -> str:
        """The namespace of the GitOps controller."""
        return str(self.roots[-1]["metadata"]["namespace"])

    def check_defects(self) -> None:
        """Raise UserError if the bootstrap would fail only because of the rewriting."""
        if self.defects:
            advice = "add the object that applies it to throwaway.skip, or change it in throwaway.patches"
            raise UserError("\n  ".join(self.defects), advice)


def make_plan(
    checkout: Path,
    folder: Path,
    settings: Throwaway,
    url: str,
    domain: str | None = None,
    request: Request | None = None,
) -> Plan:
    """Write the copy below the private `folder`, for a cluster that fetches it from `url`. Raises UserError."""
    placeholders = Placeholders(folder, settings.secrets, domain or DEFAULT_DOMAIN)
    rewriter = Rewriter(
        working_tree.copy_working_tree(checkout, folder / "copy"), settings, placeholders, url
    )
    request = request or Request(settings.applications)
    if request.changed_since is not None:
        tree = export_revision(checkout, request.changed_since, folder / "revision")
        earlier = read_layout(tree, folder / "earlier", rewriter.original.root, placeholders, rewriter.copy)
        # Its applications would look removed, which leaves nothing to test.
        for unread in rewriter.original.list_new_errors(earlier.deployment):
            raise UserError(f"{unread.place} no longer renders: {unread.why}", "correct it")
        request = replace(request, names=tuple(list_changed(earlier, rewriter.layout)), is_derived=True)
    plan = build_plan(rewriter, request)
    plan.check_defects()
    return plan


def export_revision(checkout: Path, reference: str, folder: Path) -> Path:
    """Write the files of the merge base with a Git revision to a new folder. Raises UserError."""
    try:
        revision.write(checkout, revision.find(checkout, reference), folder)
    except revision.NoRevision as error:
        raise UserError(str(error), "") from None
    return folder


def read_layout(
    tree: Path, folder: Path, root: str, placeholders: Placeholders, later: working_tree.Copy | None = None
) -> Layout:
    """Render a tree with the same generated values as a plan, for `list_changed`. Raises UserError."""
    copy = working_tree.copy_working_tree(tree, folder / "copy", later)
    sops.replace_encrypted_values(copy, placeholders)
    try:
        return Layout(read_with_variables(copy, root, placeholders))
    except UserError as error:
        raise UserError(
            f"the earlier revision cannot be compared: {error.says}", "select with --application"
        ) from None


def build_plan(rewriter: Rewriter, request: Request) -> Plan:
    """Rewrite a copy, and return its plan even if it has defects. Raises UserError."""
    copy, placeholders = rewriter.copy, rewriter.placeholders
    rendered, viability, selection = rewriter.rewrite(request)
    if cluster := rendered.cluster:
        source, root = _build_flux_roots(cluster, rewriter.redirection)
        roots = (*_list_root_variables(root, rendered, rewriter), source, root)
        artifact_folder = (cluster.root.path or "").removesuffix(get_source_path(cluster.root.object))
    else:
        roots, artifact_folder = tuple(_list_argo_roots(rendered)), ""
    deployment = _drop_undeployed(rendered, rewriter.log.gone)
    secrets = _build_manual_secrets(viability, deployment, placeholders, rewriter.replaced_files)
    changes = {*_list_changes(rewriter, deployment, secrets), *_list_selection_changes(selection)}
    obstacles = (
        *(() if selection.applications else [_explain_lack_of_applications(rewriter.layout)]),
        *(_add_crd_step(obstacle, rewriter.original) for obstacle in selection.obstacles),
        *_list_self_hosted_sources(deployment, rewriter),
        *_list_deadlocks(Layout(rewriter.restrict(deployment), rewriter.layout), rewriter.original),
    )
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
        defects=tuple(rewriter.list_defects(rendered)),
        selection=replace(selection, obstacles=obstacles),
        viability=viability,
        node_labels=rewriter.node_labels,
    )


def _drop_undeployed(deployment: Deployment, gone: Collection[str]) -> Deployment:
    """The render of an Argo CD repository also has the objects of the Applications that are left out."""
    if deployment.cluster:
        return deployment
    members = Layout(deployment).members
    objects, releases = (
        {id(m.object) for m in members},
        {id(release) for m in members for release in m.releases},
    )
    return replace(
        deployment,
        objects=tuple(obj for obj in deployment.objects if id(obj) in objects or str(obj) not in gone),
        releases=tuple(r for r in deployment.releases if id(r) in releases or name_release(r) not in gone),
    )


def _list_self_hosted_sources(deployment: Deployment, rewriter: Rewriter) -> Iterator[Obstacle]:
    """The hostnames of the repository lead to the new cluster's ingress, where its registry is empty or absent."""
    hosts = rewriter.original.list_hosts() - {*rewriter.settings.external_hosts}
    sources = (obj for obj in deployment.objects if obj.group == "source.toolkit.fluxcd.io")
    by_host = {re.sub(r"^\w+://([^/@]*@)?|[:/].*", "", str(obj.get("spec", "url"))): obj for obj in sources}
    for host in sorted(hosts & by_host.keys()):
        yield Obstacle(
            f"{by_host[host]} downloads from {host}, which the cluster itself serves",
            f"if the run may download from production, add to [throwaway]: external_hosts = [{json.dumps(host)}]",
        )


def _add_crd_step(obstacle: Obstacle, original: Deployment) -> Obstacle:
    """A release may have the CRDs that nothing creates, but skip them."""
    group = obstacle.target.name if obstacle.target and obstacle.target.kind == CRD else ""
    if step := group and advise_crd_step(original, group):
        return replace(obstacle, advice=f"install them in your bootstrap, and {step}", late_crds=group)
    return obstacle


def _explain_lack_of_applications(layout: Layout) -> Obstacle:
    deployment = layout.deployment
    files = {obj.file for obj in (*deployment.applications, *(member.object for member in layout.members))}
    causes = [
        f"{entry.place}: {entry.why}" for entry in deployment.repository.unread if entry.place.file in files
    ]
    causes += (
        f"{member.object} has a templatePatch, which is not evaluated"
        for member in layout.members
        if member.object.get("spec", "templatePatch")
    )
    return Obstacle(
        f"the root {deployment.root} leads to no application{f': {causes[0]}' if causes else ''}",
        "set throwaway.root to the manifests that your bootstrap applies, or complete them in throwaway.patches",
    )


def _list_deadlocks(layout: Layout, original: Deployment) -> Iterator[Obstacle]:
    for deadlock in layout.simulation.deadlocks:
        if deadlock.certain and all(layout.get_unit(step.stage) for step, _ in deadlock.chain if step.stage):
            links = " → ".join(need.text for _, need in deadlock.chain if need.text)
            targets = {need.target.kind: need.target for _, need in reversed(deadlock.chain) if need.target}
            advice = f"the repository needs {deadlock.advice}"
            group = targets[CRD].name if CRD in targets else ""
            if step := group and advise_crd_step(original, group):
                advice += f"; if your bootstrap installs these CRDs before the controller, {step}"
            yield Obstacle(f"the bootstrap deadlocks: {links}", advice, targets.get("Secret"), step and group)


def _list_selection_changes(selection: Selection) -> Iterator[Change]:
    others = sorted({application.name for application in selection.applications} - {*selection.deployed})
    if selection.requested and others:
        yield Change(
            pluralize(len(others), "other application"),
            f"not selected: {join_with_and(others, limit=len(others))}",
        )
    for target in selection.substituted:
        if target.kind in {"IngressClass", "GatewayClass"}:
            yield Change(
                f"{target.kind} {target.name or '(default)'}",
                "its routes are served by Traefik, a substitute",
            )


def _build_flux_roots(cluster: Cluster, redirection: Redirection) -> tuple[dict[str, Any], dict[str, Any]]:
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


def _list_root_variables(
    root: dict[str, Any], rendered: Deployment, rewriter: Rewriter
) -> Iterator[dict[str, Any]]:
    """Yield the objects from which the root takes variables. It cannot start without them, even to apply them."""
    objects = {str(obj): obj for obj in (*rewriter.original.objects, *rendered.objects)}
    for entry in filter_mappings(get(root, "spec", "postBuild", "substituteFrom")):
        name = f"{entry.get('kind')} {root['metadata']['namespace']}/{entry.get('name')}"
        if name in objects and entry.get("optional") is not True:
            rewriter.log.record(name, "applied before the root, which needs it")
            yield to_builtin_types(objects[name].body)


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
    viability: Viability, deployment: Deployment, placeholders: Placeholders, encrypted_files: Collection[str]
) -> dict[str, dict[str, Any]]:
    """Return the decryption Secrets, which are empty, and the user's test Secrets that the repository lacks."""
    values_by_name: dict[tuple[str, str], dict[str, str]] = {}
    for kustomization in deployment.cluster.kustomizations if deployment.cluster else ():
        if name := kustomization.object.get("spec", "decryption", "secretRef", "name"):
            values_by_name[kustomization.key[0], str(name)] = {}
    all_namespaces = {item.namespace for item in (*deployment.objects, *deployment.releases)} - {""}
    for entry in (entry for entry in placeholders.given if entry not in encrypted_files):
        pattern, name = _parse_secret_name(entry)
        for namespace in sorted(all_namespaces) if pattern == ANY_NAMESPACE else [pattern]:
            writers = (
                obj for obj in viability.layout.deployment.objects if _creates_secret(obj, namespace, name)
            )
            # Without values, an entry can only mean that the Secret exists before its writer does.
            if not (placeholders.given[entry] and any(writers)):
                generated = {key: placeholders.generate(key) for key in sorted(viability.expected_keys[name])}
                values_by_name[namespace, name] = generated | placeholders.find_given(namespace, name)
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
        application = argocd.Application({**output.source.application})
        if output.source.object in deployed and not application.is_automated:
            yield Change(str(output.source.object), "has no automated sync, so the run starts its sync")
