"""Omit or trim the objects that access systems outside the cluster, unless `throwaway.accept` lists them."""

import json
from collections.abc import Iterator
from typing import Any

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES, to_builtin_types
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, is_within
from clusterspec.bootstrap.repository.reading.sources import normalize_repo_url
from clusterspec.bootstrap.repository.values import Document, RenderedObject, get
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, name_release
from clusterspec.bootstrap.throwaway.rewrite import editing, outside, secret_stores, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.changes import ChangeLog
from clusterspec.bootstrap.throwaway.rewrite.editing import Editor
from clusterspec.bootstrap.throwaway.rewrite.trimming import Trimmer
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import walk_values
from clusterspec.core.text import join_with_and

RAW_DISKS = "raw disks"


def classify_release(table: outside.Table, release: HelmRelease) -> str:
    """Return the table's description of a remote chart. A local chart is classified by its objects instead."""
    if release.rendered is not None:
        return ""
    if table == "outside" and (release.chart, release.namespace) == ("coredns", "kube-system"):
        return outside.explain_writer({"kind": "ConfigMap", "metadata": {"name": "coredns"}})
    by_values = outside.explain_writer(release.values) if table == "outside" else ""
    by_chart_name = outside.classify_name(table, release.chart)
    return by_chart_name or by_values or outside.classify_image(table, release.values)


def list_unavailable(deployment: Deployment) -> Iterator[tuple[str, str]]:
    """Yield the releases and objects that a throwaway cluster cannot run, each with what it needs."""
    for release in deployment.releases:
        if need := classify_release("unavailable", release):
            yield name_release(release), need
    for obj in deployment.objects:
        if (obj.source or obj.template) and obj.kind != "CustomResourceDefinition":
            is_workload = obj.kind in {"Deployment", "StatefulSet", "DaemonSet", "Job"}
            by_image = outside.classify_containers("unavailable", obj.body) if is_workload else ""
            if need := outside.classify_kind("unavailable", obj.body) or by_image:
                yield str(obj), need


def _classify_foreign_sources(deployment: Deployment) -> dict[str, str]:
    """Classify the objects that apply another repository, whose manifests cannot be read, by its name."""
    repository = deployment.repository
    urls = [(source.object, source.text("repoURL")) for source in repository.foreign]
    sources = {(obj.kind, obj.name): obj.get("spec", "url") for obj in deployment.objects}
    for obj in filter(flux.is_kustomization, deployment.objects):
        url = str(sources.get((obj.get("spec", "sourceRef", "kind"), obj.get("spec", "sourceRef", "name"))))
        if normalize_repo_url(url) not in repository.addresses:
            urls.append((obj, url))
    reasons = ((str(obj), outside.classify_name("outside", normalize_repo_url(url))) for obj, url in urls)
    return {name: why for name, why in reasons if why}


def _list_subjects(deployment: Deployment) -> Iterator[tuple[str, RenderedObject | HelmRelease, Any, str]]:
    """Yield (name, release or object, content, reason to omit it entirely or "")."""
    for release in deployment.releases:
        yield name_release(release), release, release.values, classify_release("outside", release)
    foreign = _classify_foreign_sources(deployment)
    for obj in deployment.objects:
        yield (
            str(obj),
            obj,
            obj.body,
            outside.explain_writer(deployment.resolve_cluster(obj.body)) or foreign.get(str(obj), ""),
        )


def isolate(
    deployment: Deployment, editor: Editor, log: ChangeLog, trimmer: Trimmer, *, may_trim: bool
) -> list[str]:
    """Trim or omit each object with outside access, unless it is accepted. Return the affected names.

    The first pass (`may_trim`) removes only the offending settings where possible, and leaves secret stores to
    `secret_stores`. Later passes omit every object that still has outside access.
    """
    affected_names: list[str] = []
    for name, subject, body, omit_reason in _list_subjects(deployment):
        needs_replacement = secret_stores.describe_replacement(body)
        # A secret store or ACME issuer is replaced by the caller in the first pass, or kept if it is accepted.
        if needs_replacement and (may_trim or log.is_accepted(name)):
            continue
        # A dry run on a copy, to learn which settings would be removed.
        removed = [] if omit_reason else trimmer.trim(to_builtin_types(body))
        if not (omit_reason or removed or needs_replacement):
            continue  # It has no outside access.
        settings = join_with_and(removed) if removed else "service outside the cluster"
        if log.accept(name, omit_reason or f"keeps its {settings}"):
            continue  # The user allows its outside access.
        if omit_reason and may_trim and name in log.patched:
            continue  # The next render shows whether the user's patch has made it harmless.
        affected_names.append(name)
        if removed and may_trim:
            obj = subject if isinstance(subject, RenderedObject) else subject.object
            if obj.api_version:  # `isolate_files` trims the values of a chart without a manifest
                editor.edit(obj, trimmer.trim)
            log.record(name, f"deployed without its {settings}", is_outside=True)
        else:
            _leave_out(subject, deployment, editor, log)
            why = (
                f"it {omit_reason}" if omit_reason else f"its {settings} cannot be removed from its manifest"
            )
            log.record_left_out(name, why, is_outside=True)
    return affected_names


def _leave_out(
    subject: RenderedObject | HelmRelease, deployment: Deployment, editor: Editor, log: ChangeLog
) -> None:
    """Omit a release or object. A generated object has no manifest, so its Kustomization is omitted instead."""
    if isinstance(subject, HelmRelease):
        editor.leave_out_release(subject)
    elif not editor.leave_out(subject):
        for parent in filter(flux.is_kustomization, deployment.objects):
            if f"{parent.namespace}/{parent.name}" == subject.renderer and editor.leave_out(parent):
                log.record_left_out(str(parent), f"it generates {subject}")


def isolate_files(
    copy: Copy,
    deployment: Deployment,
    editor: Editor,
    log: ChangeLog,
    trimmer: Trimmer,
    replacer: secret_stores.Replacer,
) -> None:
    """Edit the documents that are not rendered as objects: values files, patches and unread manifests.

    The cluster may still render them. A document is skipped if it seems to belong to an accepted object: by its kind
    and name, as a values file of an accepted release, or because an accepted object contains the same values.
    """
    accepted = [obj for obj in deployment.objects if log.is_accepted(str(obj))]
    releases = [release for release in deployment.releases if log.is_accepted(name_release(release))]
    accepted_names = [(obj.kind, get(obj.source.body, "metadata", "name")) for obj in accepted if obj.source]
    accepted_values_files = {layer.at().file for release in releases for layer in release.layers}
    accepted_text = json.dumps([*(obj.body for obj in accepted), *(release.values for release in releases)])
    rendered = {obj.source for obj in deployment.objects}
    for document in deployment.repository.documents:
        body, kind = document.body, get(document.body, "kind")
        has_accepted_values = document.file in accepted_values_files and (not kind or get(body, "helmCharts"))
        has_accepted_name = (str(kind), get(body, "metadata", "name", default="")) in accepted_names
        if document in rendered or has_accepted_values or has_accepted_name:
            continue
        chart = get(body, "spec", "chart", "spec", "chart", default="")
        if kind and (
            outside.explain_writer(deployment.resolve_cluster(body))
            or outside.classify_name("outside", str(chart))
        ):
            editor.edit_document(document, editing.mark_left_out)
        elif secret_stores.describe_replacement(body):
            editor.edit_document(document, replacer.replace)
        elif _needs_trimming(document, accepted, trimmer):
            editor.edit_document(document, trimmer.trim)
    _trim_unparsed_files(copy, deployment, trimmer, accepted_text)


def _trim_unparsed_files(copy: Copy, deployment: Deployment, trimmer: Trimmer, accepted_text: str) -> None:
    parsed = {document.file for document in deployment.repository.documents}
    parsed -= {unread.place.file for unread in deployment.repository.unread if unread.kind == "yaml"}
    for name, text in copy.iter_texts():
        if name not in parsed and (new := trimmer.trim_file(name, text, keep=accepted_text)) != text:
            copy.write(name, new)


def _may_come_from(obj: RenderedObject, document: Document) -> bool:
    """Return whether a document that is not rendered by itself may contribute to an object."""
    kind = get(document.body, "kind")
    if isinstance(document.body, list) or file_name_of(document.file) in KUSTOMIZATION_FILE_NAMES:
        return True
    if kind:
        return obj.kind == kind
    return obj.source is None and is_within(document.file, folder_of(obj.file))


def _needs_trimming(document: Document, accepted: list[RenderedObject], trimmer: Trimmer) -> bool:
    """A document is spared if accepted objects have every value that it would lose: it is probably their patch."""
    trimmed = to_builtin_types(document.body)
    if not trimmer.trim(trimmed):
        return False
    accepted_text = json.dumps([obj.body for obj in accepted if _may_come_from(obj, document)])
    removed = [
        json.dumps(value)[1:-1]
        for _, old, _ in yaml_files.iter_differences(document.body, trimmed)
        for _, value in walk_values(old)
        if isinstance(value, str)
    ]
    return not removed or any(value not in accepted_text for value in removed)
