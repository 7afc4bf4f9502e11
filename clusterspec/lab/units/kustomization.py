"""Create a bootstrap unit for each Flux Kustomization. Flux applies it, and the unit only waits.

A unit depends on its Kustomization's `dependsOn` entries, and on the units whose outputs (ConfigMaps of
substitution variables) the Kustomization reads. It runs in the services layer, unless the `layer` label says
otherwise.

The unit's gate passes when Flux has applied the Git server's newest commit and the workloads and HelmReleases are
ready. These are checked directly, because Flux's own condition may be an hour old.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import yaml

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube import flux
from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.lab.units import login_start, outputs, readiness, rollout
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

NAMESPACE = "flux-system"
BUILD_FAILED_PREFIX = "BuildFailed: "
"""The condition reason for a failure that only a new commit can fix."""
_OVERDUE_AFTER = timedelta(seconds=60)
_WORKLOADS = ("DaemonSet", "Deployment", "StatefulSet")


def create_units(
    more: Mapping[str, Callable[[Lab], tuple[str, ...]]],
    timeouts: Mapping[str, str],
    repository: Path = REPOSITORY,
    after: Mapping[str, tuple[str, ...]] | None = None,
) -> tuple[Unit[Lab], ...]:
    """Return a unit for each Kustomization of the repository. All mappings are keyed by Kustomization name.

    `more` holds additional readiness checks, which return the remaining problems. `timeouts` holds the key in the
    inventory's `[timeouts]` for a slow Kustomization, and `after` the dependencies that Flux does not know about.
    """
    by_name = {
        kustomization["metadata"]["name"]: kustomization for kustomization in read_kustomizations(repository)
    }
    return tuple(
        _make_unit(kustomization, more.get(name), timeouts.get(name), (after or {}).get(name, ()))
        for name, kustomization in by_name.items()
    )


def read_kustomizations(repository: Path = REPOSITORY) -> Iterator[JsonObject]:
    """Yield the Kustomizations as they are in the repository, without the root."""
    for pattern in ("*/flux-kustomization.yaml", "applications.yaml", "applications/*.yaml"):
        for file in sorted((repository / "k8s").glob(pattern)):
            yield from (
                document
                for document in yaml.safe_load_all(file.read_text())
                if document["kind"] == "Kustomization"
            )


def _make_unit(
    kustomization: JsonObject,
    extra_check: Callable[[Lab], tuple[str, ...]] | None,
    timeouts: str | None,
    after: tuple[str, ...],
) -> Unit[Lab]:
    name = kustomization["metadata"]["name"]
    layer = Layer(get_mapping(kustomization, "metadata", "labels").get("layer", Layer.SERVICES))
    source_names = (
        source["name"] for source in get_list(kustomization, "spec", "postBuild", "substituteFrom")
    )
    needs = (
        *(_unit_name(need["name"]) for need in get_list(kustomization, "spec", "dependsOn")),
        *(
            _unit_name(source_name.removesuffix(outputs.SUFFIX))
            for source_name in source_names
            if source_name.endswith(outputs.SUFFIX)
        ),
    )
    if "relying_parties" in needs:
        extra_check = partial(login_start.redirect_problems, party=name)
    return Unit(
        name=_unit_name(name),
        layer=layer,
        needs=("flux", *needs, *after),
        gate=Gate(
            observe=lambda lab: readiness_problems(lab, name) or (extra_check(lab) if extra_check else ()),
            expected=f"the Kustomization {name} is applied and healthy",
            # Kustomizations in the configuration layer also wait for public certificates.
            timeouts=timeouts or ("workload" if layer is Layer.SERVICES else "test_site"),
            abort_if=find_fatal_problem,
        ),
    )


def _unit_name(name: str) -> str:
    return name.replace("-", "_")


def readiness_problems(lab: Lab, name: str) -> tuple[str, ...]:
    """Return why a Kustomization is not applied, or which of its workloads are not complete."""
    path = f"/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/{NAMESPACE}/kustomizations/{name}"
    kustomization = lab.api().get(f"Kustomization {name}", path, optional=True)
    if reason := readiness.unready_reason(kustomization):
        # While Flux waits for the health of what it has applied, its condition names no object.
        return (
            f"{name}: {reason}",
            *(_workload_problems(lab, kustomization) if kustomization and _is_overdue(kustomization) else ()),
        )
    applied, newest = flux.Kustomization(kustomization or {}).applied, git_server.read_head_commit(lab)
    if not applied.endswith(newest):
        return (f"{name}: {applied} is applied, but the Git server has {newest}",)
    return tuple(_workload_problems(lab, kustomization or {}))


def _is_overdue(kustomization: JsonObject) -> bool:
    """Return whether a condition is over a minute old. Polling every workload sooner would slow the bootstrap."""
    changes = (
        datetime.fromisoformat(condition["lastTransitionTime"])
        for condition in get_list(kustomization, "status", "conditions")
    )
    return any(datetime.now(UTC) - change > _OVERDUE_AFTER for change in changes)


def _workload_problems(lab: Lab, owner: JsonObject) -> Iterator[str]:
    """Yield the problems of the workloads and HelmReleases that a Kustomization or HelmRelease manages."""
    workloads: dict[str, list[str]] = defaultdict(list)
    for entry in flux.list_applied_objects(owner):
        kind, namespace, name = entry.kind, entry.namespace, entry.name
        if kind in _WORKLOADS:
            workloads[namespace or owner["metadata"]["namespace"]].append(f"{kind.lower()}/{name}")
        elif kind == "HelmRelease":
            object_name, group = f"HelmRelease {namespace}/{name}", f"/apis/helm.{flux.FLUX_GROUP}/v2"
            release = lab.api().get(
                object_name, f"{group}/namespaces/{namespace}/helmreleases/{name}", optional=True
            )
            if reason := readiness.unready_reason(release):
                yield f"{object_name}: {reason}"
            yield from _workload_problems(lab, release or {})
    for namespace, names in workloads.items():
        yield from rollout.readiness_problems(lab, namespace, *names)


def find_fatal_problem(problems: tuple[str, ...]) -> str | None:
    """Return why waiting longer is pointless, or None."""
    # A build failure that mentions an outputs ConfigMap is temporary: it may predate that ConfigMap.
    invalid = (
        problem for problem in problems if BUILD_FAILED_PREFIX in problem and outputs.SUFFIX not in problem
    )
    return next(invalid, None) or rollout.find_fatal_problem(problems)
