"""Check that Flux sources contain the artifacts, paths, bases, modules and charts that objects need."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from clusterspec.repository.decision import Violation
from clusterspec.repository.reading import flux
from clusterspec.repository.reading.deliveries import ARTIFACT, Delivery, Supply
from clusterspec.repository.reading.paths import folder_of, join
from clusterspec.repository.reading.sources import path_of
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _spelling
from clusterspec.repository.values import Object, get

_WANTED = "a source that delivers it"
_TERRAFORM = "infra.contrib.fluxcd.io"


def lacking(repo: Repository) -> Iterator[Violation]:
    """Report each path that an object needs and its source artifact definitely lacks."""
    for supply in repo.supplies:
        explained = {(each.place, each.found) for each in supply.undelivered}
        unused = (each for each in supply.deliveries.defects() if (each.place, each.found) not in explained)
        for each in (*supply.undelivered, *unused):
            yield Violation(
                each.place, each.object, each.found, _WANTED, cause=each.found, unread=each.unread
            )
        for one in supply.objects:
            if steps := _steps_to_source(one):
                yield from _of_user(repo, supply, one, steps)


def _steps_to_source(one: Object) -> tuple[str, ...]:
    if one.kind == "HelmRelease":
        return ("spec", "chartRef") if one.get("spec", "chartRef") else ("spec", "chart", "spec", "sourceRef")
    is_user = flux.is_kustomization(one) or (one.kind, one.group) == ("Terraform", _TERRAFORM)
    return ("spec", "sourceRef") if is_user else ()


def _of_user(repo: Repository, supply: Supply, one: Object, steps: tuple[str, ...]) -> Iterator[Violation]:
    reference: Any = one.get(*steps)
    if get(reference, "kind") not in (ARTIFACT, "GitRepository"):
        return
    delivery = supply.deliveries.of(reference, one)
    if delivery is None:
        yield from _without_generator(repo, supply, one, steps)
    elif delivery.defects:
        return
    elif one.kind == "Terraform":
        yield from _of_terraform(repo, one, delivery)
    elif (chart := one.get("spec", "chart", "spec", "chart")) is not None:
        # A chart that is missing from the repository is already reported as unread.
        path = join("", str(chart))
        if path in repo.files.folders and delivery.lacks(join(path, "Chart.yaml")):
            found = f"its source does not deliver the chart {path}"
            yield Violation(one.at("spec", "chart", "spec", "chart"), str(one), found, _WANTED)


def _without_generator(
    repo: Repository, supply: Supply, one: Object, steps: tuple[str, ...]
) -> Iterator[Violation]:
    """Report a missing artifact only if its name is a typo or the change removed it: any controller may create it."""
    name, place = str(one.get(*steps, "name")), one.at(*steps)
    alike = sorted(other for other in supply.deliveries.artifacts if _spelling.is_one_slip_away(name, other))
    earlier = repo.earlier.supplies if repo.earlier else ()
    if alike or any(name in each.deliveries.artifacts for each in earlier):
        found = f"no ArtifactGenerator makes its source {name}" + "".join(
            f", and there is {other}" for other in alike[:1]
        )
        unread = next((each for each in repo.unread if each.place == place), None)
        yield Violation(place, str(one), found, "the name of an artifact", cause=name, unread=unread)


def _of_terraform(repo: Repository, one: Object, delivery: Delivery) -> Iterator[Violation]:
    """Check that the source contains a Terraform object's folder and the local modules that it calls."""
    root = path_of(one)
    waiting, seen = [root], {root}
    while waiting:
        folder = waiting.pop()
        if delivery.lacks(folder):
            found = (
                f"its source does not deliver the {'path' if folder == root else 'module'} {folder or '.'}"
            )
            yield Violation(one.at("spec", "path"), str(one), found, _WANTED, cause=found)
        files = {file for path, file in delivery.files.items() if folder_of(path) == folder}
        for block in repo.blocks:
            called = str(block.body.get("source")) if block.kind == "module" and block.file in files else ""
            if called.startswith(("./", "../")) and (module := join(folder, called)) not in seen:
                seen.add(module)
                waiting.append(module)
