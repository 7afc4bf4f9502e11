"""Repository rule: Deployments with a ReadWriteOnce volume use the Recreate strategy.

A rolling update can deadlock: the new pod waits for the volume, and the old pod keeps the volume until the new pod
is ready.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from clusterspec.bootstrap.repository.analysis import attachment, claims, known_charts, parked, pod_templates
from clusterspec.bootstrap.repository.analysis.words import is_off
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.charts import CHART_FILE
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.paths import file_name_of, folder_of, join_path
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty, walk_values

SATISFIES = "strategy Recreate"
_HABIT = "rolling updates"
"""The label under which the report lists many violations of this rule as one entry."""
_STATEFULSET_TYPES = ("statefulset", "sts")
Path = tuple[str, ...]


@dataclass(frozen=True, slots=True)
class ChartStrategy:
    """How a well-known chart configures its Deployment strategy, according to its README and values.

    ``strategy`` is the values path of the setting, and ``default`` its default. ``volume`` tests whether a release's
    values give the Deployment a PVC.
    """

    strategy: Path
    volume: Callable[[HelmRelease], bool]
    default: str = "RollingUpdate"


def _make_enabled_test(*path: str, default: bool) -> Callable[[HelmRelease], bool]:
    return lambda release: get(release.values, *path, "enabled", default=default) is True


CHART_STRATEGIES: dict[str, ChartStrategy] = {
    "gitea": ChartStrategy(("strategy", "type"), _make_enabled_test("persistence", default=True)),
    "grafana": ChartStrategy(
        ("deploymentStrategy", "type"), _make_enabled_test("persistence", default=False)
    ),
    "harbor": ChartStrategy(("updateStrategy", "type"), _make_enabled_test("persistence", default=True)),
    "matrix-synapse": ChartStrategy(
        ("synapse", "strategy", "type"), _make_enabled_test("persistence", default=True)
    ),
}
GRAFANA_INSIDE = "kube-prometheus-stack"
"""A chart that includes Grafana as a subchart, with the same values under ``grafana``."""
COMMON_LIBRARY_CHARTS = {"app-template"}
"""Charts based on the bjw-s common library, where ``controllers.NAME.strategy`` defaults to Recreate."""
NO_DEPLOYMENT_WITH_VOLUME = {
    "authentik",
    "cert-manager",
    "cert-manager-webhook-pdns",
    "cilium",
    "cloudnative-pg",
    "coredns",
    "external-dns",
    "external-secrets",
    "flux-instance",
    "flux-operator",
    "ingress-nginx",
    "kagent-crds",
    "longhorn",
    "loki",
    "loki-stack",
    "metallb",
    "metrics-server",
    "node-feature-discovery",
    "powerdns-operator",
    "prometheus-operator-crds",
    "proxmox-csi-plugin",
    "reflector",
    "reloader",
    "rook-ceph",
    "rook-ceph-cluster",
    "sealed-secrets",
    "snapshot-controller",
    "spegel",
    "tf-controller",
    "tofu-controller",
    "trust-manager",
    "vault-operator",
    "volsync",
}
"""Charts whose Deployments have no PVC: they are stateless, or use a StatefulSet."""


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report Deployments and Helm releases that combine rolling updates with a ReadWriteOnce volume."""
    pvcs = {(pvc.namespace, pvc.name): pvc for pvc in claims.list_pvcs(repo)}
    for workload in (*repo.objects, *repo.charted):
        if (workload.group, workload.kind) == ("apps", "Deployment"):
            yield from _check_deployment(repo, workload, pvcs)
    for release in (release for release in repo.releases if not _is_vendored(repo, release)):
        # Without the chart's templates, its PVC and rolling update limits can only be inferred.
        yield from (replace(finding, minor=True) for finding in _check_release(release))


def _is_vendored(repo: Repository, release: HelmRelease) -> bool:
    """Whether a release is a vendored dependency, whose Deployments were rendered with the parent chart."""
    prefix = join_path(folder_of(release.object.file), f"charts/{release.chart}")
    if release.object.kind != "Chart" or file_name_of(release.object.file) != CHART_FILE:
        return False
    return any(name.startswith((f"{prefix}-", f"{prefix}/")) for name in repo.files.names)


def _check_deployment(
    repo: Repository, workload: RenderedObject, pvcs: dict[tuple[str, str], claims.Pvc]
) -> Iterator[Violation | Undetermined]:
    if (
        workload.get("spec", "strategy", "type") == "Recreate"
        or str(workload.get("spec", "replicas", default=1)) == "0"
    ):
        return
    limits = workload.get("spec", "strategy", "rollingUpdate")
    if _stops_old_pod_first(
        get(limits, "maxSurge"), get(limits, "maxUnavailable"), workload.get("spec", "replicas")
    ):
        return
    path = (*(pod_templates.find_template_path(workload) or ()), "spec", "volumes")
    for volume in filter_mappings(workload.get(*path, default=[])):
        name = get(volume, "persistentVolumeClaim", "claimName")
        if not name:
            continue
        pvc = pvcs.get((workload.namespace, str(name))) or pvcs.get(("", str(name)))
        place = workload.at("spec", "strategy") if workload.get("spec", "strategy") else workload.at("spec")
        if pvc is None:
            yield Undetermined(
                place,
                str(workload),
                f"cannot determine whether PVC {name} can be mounted twice: no manifest defines it",
            )
        elif not {"ReadWriteMany", "ReadOnlyMany"} & set(pvc.modes):
            strategy = workload.get("spec", "strategy", "type", default="RollingUpdate")
            message = (
                f"it uses {strategy} with PVC {name}, which is {', '.join(pvc.modes) or 'ReadWriteOnce'}"
            )
            is_minor = attachment.is_never_attached(repo, pvc) and "ReadWriteOncePod" not in pvc.modes
            yield Violation(
                place, str(workload), message, SATISFIES, cause=str(place), minor=is_minor, habit=_HABIT
            )


def _stops_old_pod_first(surge: object, unavailable: object, replicas: object) -> bool:
    """Whether a rolling update terminates the old pod without waiting for the new one."""
    return str(surge) in ("0", "0%") or str(unavailable) in ("100%", str(replicas or 1))


def _check_release(release: HelmRelease) -> Iterator[Violation | Undetermined]:
    chart = known_charts.name_of(release)
    if release.local:
        return  # A local chart is checked through its rendered Deployments, or is reported as unreadable.
    if chart in CHART_STRATEGIES:
        yield from _check_known_chart(release, CHART_STRATEGIES[chart])
    elif chart == GRAFANA_INSIDE:
        yield from _check_known_chart(release, CHART_STRATEGIES["grafana"], "grafana")
    elif chart in COMMON_LIBRARY_CHARTS:
        yield from _check_app_template(release)
    elif chart not in NO_DEPLOYMENT_WITH_VOLUME and (path := _find_volume_path(release)):
        reason = f"cannot determine how the external chart {chart} updates the pod with {_format_path(path)}"
        yield Undetermined(release.at(*path), str(release), reason)


def _find_volume_path(release: HelmRelease) -> tuple[str | int, ...]:
    """Return the values path that may give a Deployment a PVC, or () if there is none or Recreate is set."""
    entries = list(walk_values(release.values))
    if any(value == "Recreate" for _, value in entries):
        return ()
    for path, value in entries:
        has_volume = path[-1:] == ("persistence",) and (
            get(value, "enabled") is True or get(value, "existingClaim")
        )
        if (
            has_volume
            and not is_off(release.values, path)
            and not re.search("ReadWriteMany|(?i:statefulset)", str(get(release.values, *path[:-1])))
        ):
            return path
    return ()


def _check_known_chart(
    release: HelmRelease, chart_info: ChartStrategy, subchart: str = ""
) -> Iterator[Violation]:
    prefix = (subchart,) if subchart else ()
    if subchart:
        if get(release.values, subchart, "enabled", default=True) is False:
            return
        if get(release.values, subchart, "persistence", "enabled", default=False) is not True:
            return
    elif not chart_info.volume(release):
        return
    path = (*prefix, *chart_info.strategy)
    strategy = get(release.values, *path, default=chart_info.default)
    values = get(release.values, *prefix, default={})
    is_stateful_set = (
        values.get("useStatefulSet") is True
        or str(get(values, "persistence", "type")).lower() in _STATEFULSET_TYPES
    )
    if strategy == "Recreate" or is_stateful_set or "ReadWriteMany" in str(values.get("persistence")):
        return
    limits = get(release.values, *path[:-1], "rollingUpdate")
    if _stops_old_pod_first(get(limits, "maxSurge"), get(limits, "maxUnavailable"), values.get("replicas")):
        return
    misplaced_setting = next(
        (_format_path(at) for at, value in walk_values(release.values) if value == "Recreate"), ""
    )
    ignored = f"; {misplaced_setting} says Recreate, which the chart ignores" if misplaced_setting else ""
    yield Violation(
        release.at(*path),
        str(release),
        f"the chart {known_charts.name_of(release)} has a volume, and its Deployment uses {strategy}{ignored}",
        f"{_format_path(path)}: Recreate",
        "ignored" if misplaced_setting else "",
        habit=_HABIT,
    )


def _check_app_template(release: HelmRelease) -> Iterator[Violation]:
    controllers = mapping_or_empty(get(release.values, "controllers"))
    volumes = mapping_or_empty(get(release.values, "persistence")).values()
    if not any(_creates_rwo_pvc(mapping_or_empty(volume)) for volume in volumes):
        return
    for name, controller in controllers.items():
        rolling = (
            get(controller, "strategy") == "RollingUpdate"
            and get(controller, "type", default="deployment") == "deployment"
        )
        limits = get(controller, "rollingUpdate")
        if rolling and not _stops_old_pod_first(
            get(limits, "surge"), get(limits, "unavailable"), get(controller, "replicas")
        ):
            yield Violation(
                release.at("controllers", name, "strategy"),
                str(release),
                f"controller {name} uses RollingUpdate and has its own volume",
                SATISFIES,
                habit=_HABIT,
            )


def _creates_rwo_pvc(volume: Mapping[str, Any]) -> bool:
    if not volume or volume.get("enabled") is False or "existingClaim" in volume:
        return False
    is_pvc = volume.get("type", "persistentVolumeClaim") == "persistentVolumeClaim"
    return is_pvc and str(volume.get("accessMode", "ReadWriteOnce")) in {"ReadWriteOnce", "ReadWriteOncePod"}


def _format_path(path: tuple[str | int, ...]) -> str:
    return ".".join(map(str, path))


DECISION = Decision(
    slug="rwo-means-recreate",
    signs="claimName|persistence",
    warns=True,  # Violations are warnings by default.
    incident="rwo-rolling-deadlock",
    applies=lambda repo: (
        ""
        if repo.releases or repo.kinds("Deployment")
        else "this repository has no Deployments or Helm releases"
    ),
    check=parked.downgrade_unapplied(check),  # Findings in files that are not deployed count as minor.
)
