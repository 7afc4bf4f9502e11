"""Install Flux, which applies the platform's repository. Ready when the root Kustomization is applied."""

from collections.abc import Mapping
from datetime import UTC, datetime

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import kustomization, rollout, settings
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.lab.units.layer_02_services import repository
from clusterspec.lab.units.layer_02_services.flux_definitions import CONTROLLERS, SIMULATED_CONTROLLER
from clusterspec.lab.units.layer_02_services.platform_secrets import read_base64
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

ROOT_KUSTOMIZATION = "flux-system"
"""The name of the namespace, the GitRepository, the root Kustomization and the Secret with the deploy key."""
_RECONCILE_ANNOTATION = "reconcile.fluxcd.io/requestedAt"
_SOURCE = (
    f"/apis/source.toolkit.fluxcd.io/v1/namespaces/{ROOT_KUSTOMIZATION}/gitrepositories/{ROOT_KUSTOMIZATION}"
)


def start(lab: Lab) -> None:
    """Install Flux with the platform's settings."""
    install(lab, settings.build_flux_variables(lab))


def install(lab: Lab, values: Mapping[str, str]) -> None:
    """Apply the Flux controllers, the substitution variables, the GitRepository and the root Kustomization."""
    git_credentials = {
        "identity": read_base64(lab.persistent / "deploy"),
        "identity.pub": read_base64(lab.persistent / "deploy.pub"),
        "known_hosts": read_base64(repository.known_hosts(lab)),
    }
    manifests = (
        lab.kustomize("flux", *CONTROLLERS, controllers=CONTROLLERS),
        lab.render("flux_settings.yaml", settings=values, access=git_credentials),
        git_server.SYNC_MANIFEST.read_text(),
    )
    lab.apply("\n---\n".join(manifests))
    _request_reconcile(lab)


def _request_reconcile(lab: Lab) -> None:
    """Request an immediate fetch if the GitRepository is behind the Git server."""
    git_repository = lab.api().get(f"GitRepository {ROOT_KUSTOMIZATION}", _SOURCE) or {}
    revision = str(get_mapping(git_repository, "status", "artifact").get("revision", ""))
    if revision and not revision.endswith(git_server.read_head_commit(lab)):
        lab.kubectl(
            "annotate",
            "--overwrite",
            f"--namespace={ROOT_KUSTOMIZATION}",
            f"gitrepository/{ROOT_KUSTOMIZATION}",
            f"{_RECONCILE_ANNOTATION}={datetime.now(UTC).isoformat()}",
        )


def readiness_problems(lab: Lab) -> tuple[str, ...]:
    """Return which controllers are not ready, or why the repository's newest commit is not applied."""
    names = (f"deployment/{controller}" for controller in (*CONTROLLERS, SIMULATED_CONTROLLER))
    return rollout.readiness_problems(lab, ROOT_KUSTOMIZATION, *names) or kustomization.readiness_problems(
        lab, ROOT_KUSTOMIZATION
    )


UNIT: Unit[Lab] = Unit(
    name="flux",
    layer=Layer.SERVICES,
    needs=(
        "nodes",
        "coredns",
        "chart_repository",
        "acme",
        "upstream_registry",
        "sealed_files",
        "sealing_key",
        "flux_definitions",
        "platform_secrets",
        "repository",
    ),
    start=start,
    gate=Gate(
        observe=readiness_problems,
        expected="Flux has applied the latest commit of the platform's repository",
        timeouts="workload",
        abort_if=rollout.find_fatal_problem,
    ),
)
