"""Check that Flux sources contain the artifacts, paths, bases, modules and charts that objects need."""

from collections.abc import Iterator
from typing import Any

from clusterspec.bootstrap.repository.analysis import spelling
from clusterspec.bootstrap.repository.decision import Violation
from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.deliveries import ARTIFACT_KIND, ArtifactContent, ClusterSources
from clusterspec.bootstrap.repository.reading.paths import folder_of, join_path
from clusterspec.bootstrap.repository.reading.sources import get_source_path
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get

_EXPECTED = "a source that delivers it"
_TERRAFORM_GROUP = "infra.contrib.fluxcd.io"


def find_missing_content(repo: Repository) -> Iterator[Violation]:
    """Report each path that an object needs and its source artifact definitely lacks."""
    for supply in repo.supplies:
        reported = {(defect.place, defect.found) for defect in supply.undelivered}
        other_defects = (
            defect for defect in supply.deliveries.defects() if (defect.place, defect.found) not in reported
        )
        for defect in (*supply.undelivered, *other_defects):
            yield Violation(
                defect.place, defect.object, defect.found, _EXPECTED, cause=defect.found, unread=defect.unread
            )
        for obj in supply.objects:
            if field_path := _source_ref_path(obj):
                yield from _check_source_reference(repo, supply, obj, field_path)


def _source_ref_path(obj: RenderedObject) -> tuple[str, ...]:
    if obj.kind == "HelmRelease":
        return ("spec", "chartRef") if obj.get("spec", "chartRef") else ("spec", "chart", "spec", "sourceRef")
    has_source_ref = flux.is_kustomization(obj) or (obj.kind, obj.group) == ("Terraform", _TERRAFORM_GROUP)
    return ("spec", "sourceRef") if has_source_ref else ()


def _check_source_reference(
    repo: Repository, supply: ClusterSources, obj: RenderedObject, field_path: tuple[str, ...]
) -> Iterator[Violation]:
    """Check that the source referenced at ``field_path`` contains the object's chart or Terraform code."""
    reference: Any = obj.get(*field_path)
    if get(reference, "kind") not in (ARTIFACT_KIND, "GitRepository"):
        return
    delivery = supply.deliveries.resolve_source(reference, obj)
    if delivery is None:
        yield from _check_missing_generator(repo, supply, obj, field_path)
    elif delivery.defects:
        return
    elif obj.kind == "Terraform":
        yield from _check_terraform(repo, obj, delivery)
    elif (chart := obj.get("spec", "chart", "spec", "chart")) is not None:
        # A chart that is missing from the repository is already reported as unread.
        path = join_path("", str(chart))
        if path in repo.files.folders and delivery.lacks(join_path(path, "Chart.yaml")):
            message = f"its source does not deliver the chart {path}"
            yield Violation(obj.at("spec", "chart", "spec", "chart"), str(obj), message, _EXPECTED)


def _check_missing_generator(
    repo: Repository, supply: ClusterSources, obj: RenderedObject, field_path: tuple[str, ...]
) -> Iterator[Violation]:
    """Report an artifact that no ArtifactGenerator produces.

    Any controller may create an artifact, so it is reported only if its name looks like a typo, or if the artifact
    existed before the Git change that is being checked.
    """
    name, place = str(obj.get(*field_path, "name")), obj.at(*field_path)
    similar = sorted(other for other in supply.deliveries.artifacts if spelling.is_one_edit_away(name, other))
    earlier = repo.earlier.supplies if repo.earlier else ()
    if similar or any(name in old_supply.deliveries.artifacts for old_supply in earlier):
        message = f"no ArtifactGenerator produces its source {name}" + "".join(
            f"; similar name: {other}" for other in similar[:1]
        )
        unread = next((unreadable for unreadable in repo.unread if unreadable.place == place), None)
        yield Violation(place, str(obj), message, "the name of an artifact", cause=name, unread=unread)


def _check_terraform(repo: Repository, obj: RenderedObject, delivery: ArtifactContent) -> Iterator[Violation]:
    """Check that the source contains a Terraform object's folder and the local modules that it calls."""
    root = get_source_path(obj)
    pending_folders, seen = [root], {root}
    while pending_folders:
        folder = pending_folders.pop()
        if delivery.lacks(folder):
            message = (
                f"its source does not deliver the {'path' if folder == root else 'module'} {folder or '.'}"
            )
            yield Violation(obj.at("spec", "path"), str(obj), message, _EXPECTED, cause=message)
        files = {file for path, file in delivery.files.items() if folder_of(path) == folder}
        for block in repo.blocks:
            module_source = (
                str(block.body.get("source")) if block.kind == "module" and block.file in files else ""
            )
            if (
                module_source.startswith(("./", "../"))
                and (module := join_path(folder, module_source)) not in seen
            ):
                seen.add(module)
                pending_folders.append(module)
