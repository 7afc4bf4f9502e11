"""Make Flux and Argo CD in a throwaway cluster fetch the rewritten copy of the repository instead of the original."""

import hashlib
import re
from collections.abc import Iterator
from functools import partial
from typing import Any

from clusterspec.bootstrap.repository.reading import argo, flux
from clusterspec.bootstrap.repository.reading.clusters import decode_data
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.reading.paths import join_path
from clusterspec.bootstrap.repository.reading.pushed_folders import FOLDER_ANNOTATION
from clusterspec.bootstrap.repository.reading.sources import FLUX_SYSTEM, get_source_path, normalize_repo_url
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment
from clusterspec.bootstrap.throwaway.rewrite import resource_sets, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.changes import ChangeLog
from clusterspec.bootstrap.throwaway.rewrite.editing import Editor
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy

BRANCH = "main"
FLUX_SOURCE_KINDS = ("GitRepository", "OCIRepository", "Bucket")
_BRANCH_NAME = re.compile(r"\w[\w.-]*(/\w[\w.-]*)*")


class Redirection:
    """Points references to the original repository at the copy at `url`. OCI and Bucket sources become Git sources."""

    def __init__(self, original: Deployment, url: str) -> None:
        self._url = url
        repository = original.repository
        syncs = [sync for document in repository.documents if (sync := _get_operator_sync(document.body))]
        urls = [
            *(str(sync["url"]) for sync in syncs),
            # `repository.addresses` lacks the URL of an Application that applies the top folder.
            *(output.source.text("repoURL") for output in repository.synced if output.objects),
        ]
        self._addresses = {*repository.addresses, *map(normalize_repo_url, urls)} - {""}
        flux_sources = [obj for obj in repository.written if self._is_flux_source(obj)]
        # The kind and name of each Flux source that fetches the original repository.
        self._original_sources = {(obj.kind, obj.name) for obj in flux_sources}
        root_path = get_source_path(original.cluster.root.object) if original.cluster else None
        root_sync_names = (
            sync.get("name")
            for sync in syncs
            if join_path("", str(sync.get("path")).lstrip("/")) == root_path
        )
        self.sync_name = str(next(filter(None, root_sync_names), FLUX_SYSTEM))
        """The name of the source that `flux bootstrap` or Flux Operator creates."""
        # If no manifest defines that source, its kind is unknown, so references to any kind must match.
        if not any(obj.name == self.sync_name for obj in flux_sources):
            self._original_sources |= {(kind, self.sync_name) for kind in FLUX_SOURCE_KINDS}
        self.branches = {
            revision
            for output in original.repository.synced
            if self._is_original_url(output.source.text("repoURL"))
            and _BRANCH_NAME.fullmatch(revision := output.source.text("targetRevision"))
        } - {"HEAD"}
        """The revisions that Applications follow. The served repository has a branch for each."""

    def _is_original_url(self, url: object) -> bool:
        return isinstance(url, str) and normalize_repo_url(url) in self._addresses

    def _is_flux_source(self, obj: RenderedObject) -> bool:
        written_url = get(obj.source.body, "spec", "url") if obj.source else None
        urls = (obj.get("spec", "url"), written_url)
        return obj.kind in FLUX_SOURCE_KINDS and any(map(self._is_original_url, urls))

    def edit_manifests(self, deployment: Deployment, editor: Editor, log: ChangeLog) -> None:
        """Edit Flux' sources and Argo CD's Applications, and leave out their credentials."""
        deployed = {id(obj) for obj in deployment.objects}
        for obj in (*deployment.repository.written, *deployment.objects):
            if self._is_flux_source(obj):
                folder = deployment.repository.source_folders.get(obj.at(), "")
                editor.edit(obj, partial(self._convert_source, folder=folder))
                if obj.kind != "GitRepository" and id(obj) in deployed:
                    log.record_replaced(str(obj), "replaced by a GitRepository for the copy")
            elif _is_argo_secret(obj) and self._is_original_url(decode_data(obj).get("url")):
                if editor.leave_out(obj) and id(obj) in deployed:
                    log.record_left_out(str(obj), "it has the credentials for the real repository")
            elif obj.kind == "AppProject" and self._allow_in_project(to_builtin_types(obj.body)):  # dry run
                editor.edit(obj, self._allow_in_project)
            elif not obj.template and (argo.is_application(obj) or self._has_oci_or_bucket_ref(obj)):
                editor.edit(obj, self._edit_references)
            if flux.is_kustomization(obj) and obj.get("spec", "decryption"):
                editor.edit(obj, _remove_decryption)
            if id(obj) in deployed and (replaced := resource_sets.get_replaced_name(obj)):
                log.record(replaced, f"expanded by the run, and applied by {obj}")

    def _has_oci_or_bucket_ref(self, obj: RenderedObject) -> bool:
        return obj.group.endswith("fluxcd.io") and any(
            self._is_oci_or_bucket_ref(mapping) for mapping in yaml_files.iter_nested_mappings(obj.body)
        )

    def _is_oci_or_bucket_ref(self, mapping: dict[str, Any]) -> bool:
        kind = str(mapping.get("kind"))
        return kind != "GitRepository" and (kind, str(mapping.get("name"))) in self._original_sources

    def _convert_source(self, manifest: dict[str, Any], folder: str) -> None:
        kept = {key: value for key, value in get(manifest, "spec", default={}).items() if key == "ignore"}
        manifest.update(self.build_source("", ""), metadata=manifest["metadata"])
        manifest["spec"].update(kept)
        if folder:
            yaml_files.ensure_mapping(manifest, "metadata", "annotations")[FOLDER_ANNOTATION] = folder
            manifest["spec"]["ref"] = {"branch": name_branch(folder)}

    def _allow_in_project(self, manifest: dict[str, Any]) -> bool:
        """Let an AppProject use the copy, whose commits are unsigned. Return whether the manifest changed."""
        spec = get(manifest, "spec", default={})
        allowed = get(spec, "sourceRepos", default=[])
        # A wildcard may have matched the original. `replace_in_texts` handles exact URLs.
        is_allowed = bool({self._url, "*"} & {*map(str, allowed)})
        is_added = not is_allowed and any("*" in str(entry) for entry in allowed)
        if is_added:
            spec["sourceRepos"] = [*allowed, self._url]
        return bool(spec.pop("signatureKeys", None)) or is_added

    def _edit_references(self, manifest: dict[str, Any]) -> None:
        for mapping in yaml_files.iter_nested_mappings(manifest):
            if self._is_oci_or_bucket_ref(mapping):
                mapping["kind"] = "GitRepository"
                mapping.pop("apiVersion", None)
            elif self._is_original_url(mapping.get("repoURL")):
                mapping["repoURL"] = self._url
                mapping.update(dict.fromkeys({"targetRevision", "revision"} & mapping.keys(), BRANCH))

    def replace_in_texts(self, deployment: Deployment, copy: Copy) -> None:
        """Replace the URLs in Helm templates, values and patches from which Applications are made."""
        addresses = {
            normalize_repo_url(url)
            for output in deployment.repository.synced
            if self._is_original_url(url := output.source.text("repoURL"))
        }
        if not addresses:
            return
        forms = (
            rf"{re.escape(host)}(?::\d+)?[:/]{re.escape(path)}"
            for host, _, path in (address.partition("/") for address in sorted(addresses))
        )
        # Without the first condition, a long word such as embedded binary data takes quadratic time.
        pattern = re.compile(
            rf"(?i)(?<!\w)(?:\w+://(?:[^\s/@]+@)?|\w+@)(?:{'|'.join(forms)})(?:\.git)?/?(?![\w./?-])"
        )
        for name, text in copy.iter_texts():
            if pattern.search(text):
                copy.write(name, pattern.sub(self._url, text))

    def list_remaining(self, deployment: Deployment) -> Iterator[RenderedObject]:
        """Yield the objects that would still fetch the original repository."""
        bodies = [(obj, obj.body) for obj in deployment.objects]
        for obj, body in (*bodies, *((release.object, release.values) for release in deployment.releases)):
            urls = [
                get(body, "spec", "url")
                if obj.kind in FLUX_SOURCE_KINDS
                else _get_operator_sync(body).get("url")
            ]
            is_helm_values = body is not obj.body
            if is_helm_values or argo.is_application(obj):
                mappings = yaml_files.iter_nested_mappings(body.get("spec", body))
                urls += (mapping.get("repoURL") for mapping in mappings)
            if any(map(self._is_original_url, urls)):
                yield obj

    def build_source(self, namespace: str, name: str) -> dict[str, Any]:
        """Return a GitRepository for the copy."""
        return {
            "apiVersion": "source.toolkit.fluxcd.io/v1",
            "kind": "GitRepository",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"interval": "10m", "url": self._url, "ref": {"branch": BRANCH}},
        }


def name_branch(folder: str) -> str:
    """Return the branch of the copy that has only the content of a folder, as an OCI artifact of it would."""
    return f"folder-{hashlib.sha256(folder.encode(errors='replace')).hexdigest()[:12]}"


def _remove_decryption(manifest: dict[str, Any]) -> None:
    """The copy has no encrypted file, so its Kustomizations need neither a key nor a cloud identity."""
    get(manifest, "spec", default={}).pop("decryption", None)


def _get_operator_sync(body: Any) -> dict[str, Any]:
    """Return the source that Flux Operator syncs, from a FluxInstance or its Helm values; empty if there is none."""
    if get(body, "kind") == "FluxInstance":
        sync = get(body, "spec", "sync", default={})
    else:
        sync = get(get(body, "spec", "values", default=body), "instance", "sync", default={})
    return sync if sync.get("url") else {}


def _is_argo_secret(obj: RenderedObject) -> bool:
    return obj.kind == "Secret" and bool(obj.get("metadata", "labels", "argocd.argoproj.io/secret-type"))
