"""Read the platform's Flux objects, and create test sources and Kustomizations for a scenario."""

import contextlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import timedelta

import pytest
import yaml

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.shared.record import require_any
from clusterspec.journeys.wiring import Scratch
from clusterspec.probes.cluster.kubeapi import TEST_OBJECTS_SELECTOR
from clusterspec.probes.gitops import applied, flux, flux_settings, git, ownership
from clusterspec.probes.gitops.applied import Applied
from clusterspec.probes.gitops.flux import Download, Kustomization, Reconciled, Source
from clusterspec.probes.gitops.flux_troubles import NO_ARTIFACT
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.gitops.ownership import Holdings
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.inventory import Gitops, Inventory, LeftOut
from clusterspec.target.inventory.views import to_plain_inventory

READERS_BY_KIND: Mapping[str, Callable[[Api], tuple[Reconciled, ...]]] = {
    "source": flux.list_sources,
    "Kustomization": flux.list_kustomizations,
    "HelmRelease": flux.list_helm_releases,
}
INTERVAL = timedelta(seconds=10)
"""The reconcile interval of a scenario's own sources and Kustomizations."""
_RECONCILE_TIME = timedelta(seconds=60)
"""The time allowed for one reconciliation on a busy machine."""
# Values for the `login` argument of `ScratchFlux.source`: the platform's Git credentials, or invalid ones.
LOGIN, UNKNOWN_LOGIN = "login", "unknown-login"


def pod_manifest(name: str, image: str, probe: Mapping[str, object]) -> str:
    """Return the manifest of an idle pod that has `probe` as its readiness probe."""
    container = {"name": name, "image": image, "imagePullPolicy": "IfNotPresent", "readinessProbe": probe}
    spec = {
        "containers": [{**container, "command": ["sleep", "infinity"]}],
        "terminationGracePeriodSeconds": 0,
    }
    return yaml.safe_dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})


def build_reconcile_timeouts(interval: timedelta) -> Timeouts:
    """Return timeouts that cover one reconcile interval and the reconciliation itself."""
    return Timeouts(within=(interval + _RECONCILE_TIME).total_seconds(), every=0.5)


@dataclass(frozen=True, slots=True)
class Flux:
    """The Flux installation that applies the platform's repository.

    Attributes:
        planned: The inventory's [gitops] table.
        ours: Patterns for objects that the user installs for clusterspec itself, which do not count as drift.

    """

    api: Api
    planned: Gitops
    ours: tuple[str, ...] = ()

    @property
    def branch(self) -> str:
        """The branch with the platform's manifests. Raises LeftOut if the inventory does not set it."""
        if self.planned.branch is None:
            raise LeftOut("gitops.branch")
        return self.planned.branch

    def every(self, kind: str) -> tuple[Reconciled, ...]:
        """Return all objects of a kind ("source", "Kustomization", "HelmRelease")."""
        return READERS_BY_KIND[kind](self.api)

    def source(self) -> Source:
        """Return the GitRepository with the platform's manifests."""
        namespace, name = self.planned.namespace, self.planned.source
        repositories = [source for source in flux.list_sources(self.api) if source.kind == "GitRepository"]
        source = Ref("GitRepository", namespace, name)
        return require_any(str(source), filter_by_name(repositories, namespace, name), source)[0]

    def kustomizations(self) -> tuple[Kustomization, ...]:
        """Return all Kustomizations."""
        return require_any("Kustomization", flux.list_kustomizations(self.api))

    def downloads(self, sources: Iterable[Source]) -> list[Download]:
        """Try to download each source's artifact, and return the results.

        If only Flux can reach the artifacts, derive the results from the status messages (`said`) of the
        Kustomizations and HelmReleases instead.
        """
        downloads: list[Download] = []
        for source in sources:
            download = flux.try_artifact_download(self.api, source)
            if download.blocked:
                return self._infer_downloads()
            downloads.append(download)
        return downloads

    def _infer_downloads(self) -> list[Download]:
        releases = flux.list_helm_releases(self.api) if self.planned.helm else ()
        return [
            Download(f"{item.kind} {item.key}", item.said if item.trouble == NO_ARTIFACT else "")
            for item in (*self.kustomizations(), *releases)
        ]

    def beside_git(self) -> Holdings:
        """Return the differences between the cluster and Git, except those that the inventory allows."""
        return ownership.find_drift(self.api, self.kustomizations()).without(
            (*self.planned.unowned, *self.ours)
        )


@dataclass(frozen=True, slots=True)
class ScratchFlux:
    """Creates temporary sources and Kustomizations for one scenario.

    Git credentials are never copied, because they may be the user's own key. A source that needs them is created in
    the namespace of the platform's source and refers to the same Secret. `beside` maps the scenario's name for each
    such source to its object name.
    """

    platform: Flux
    scratch: Scratch
    git_remote: Remote
    beside: dict[str, str] = field(default_factory=dict[str, str])

    def source(self, name: str, branch: str = "", url: str = "", login: str = LOGIN) -> None:
        """Create a GitRepository, by default for the platform's repository and branch.

        If `url` is given, the source has no credentials. Otherwise, any `login` but the default gives it invalid
        ones.
        """
        planned, platform_source = self.platform.planned, self.platform.source()
        template_values = {
            "url": url or platform_source.url,
            "branch": branch or self.platform.branch,
            "interval": _format_duration(INTERVAL),
        }
        if url:
            self.scratch.apply("flux_source.yaml", name=name, **template_values)
        elif login != LOGIN:
            self.scratch.apply(
                "flux_login.yaml", name=login, data=self._make_invalid_credentials(platform_source)
            )
            self.scratch.apply("flux_source.yaml", name=name, login=login, **template_values)
        elif flux_settings.isolates_namespaces(self.platform.api, planned.namespace):
            raise LeftOut("Flux that lets a Kustomization use the source of another namespace")
        else:
            self.beside[name] = f"{self.scratch.namespace}-{name}"
            access = flux_settings.get_auth_settings(self.platform.api, platform_source)
            self.scratch.apply_in(
                planned.namespace,
                "flux_source.yaml",
                name=self.beside[name],
                access=access,
                **template_values,
            )

    def kustomization(
        self,
        name: str,
        source: str,
        path: str = "./",
        needs: str = "",
        timeout: timedelta = _RECONCILE_TIME,
        retry: timedelta = INTERVAL,
        *,
        domain: str = "",
    ) -> None:
        """Create a Kustomization in the scenario's namespace, for the `source` name that was passed to `source()`.

        `needs` names a Kustomization for `dependsOn`. `timeout` limits one reconciliation, and `retry` is the delay
        after a failed one. `domain` is substituted for `${domain}`.
        """
        namespace, source = self.place(source)
        self.scratch.apply(
            "flux_kustomization.yaml",
            namespace=self.scratch.namespace,
            name=name,
            source=source,
            source_namespace=namespace,
            path=path,
            needs=needs,
            domain=domain,
            interval=_format_duration(INTERVAL),
            timeout=_format_duration(timeout),
            retry=_format_duration(retry),
        )

    def place(self, source: str) -> tuple[str, str]:
        """Return the actual namespace and object name of a source that the scenario created."""
        if source in self.beside:
            return self.platform.planned.namespace, self.beside[source]
        return self.scratch.namespace, source

    def objects(self) -> Mapping[str, Applied]:
        """Return the ConfigMaps and pods of the scenario's namespace."""
        return applied.read_applied_objects(self.platform.api, self.scratch.namespace)

    def troubles(self, kind: str, name: str) -> tuple[str, ...]:
        """Return why a test object is not Ready, or an empty tuple if it is Ready.

        The reasons are defined in `probes.gitops.flux_troubles`.
        """
        if kind == "Kustomization":
            kustomizations = flux.list_kustomizations(self.platform.api, TEST_OBJECTS_SELECTOR)
            resources = filter_by_name(kustomizations, self.scratch.namespace, name)
        else:
            sources = flux.list_sources(self.platform.api, TEST_OBJECTS_SELECTOR)
            resources = filter_by_name(sources, *self.place(name))
        return tuple(resource.trouble for resource in resources if not resource.ready)

    def _make_invalid_credentials(self, source: Source) -> Mapping[str, str]:
        """Return Secret data with Git credentials that the server will reject."""
        if source.url.startswith("http"):
            if not flux_settings.get_auth_settings(self.platform.api, source):
                raise LeftOut("Git repository that needs a login")
            return {"username": "git", "password": "unknown"}
        if self.git_remote.known_hosts is None:
            raise LeftOut("[credentials.git-known-hosts]")
        return {"identity": git.generate_ssh_key(), "known_hosts": self.git_remote.known_hosts.read_text()}


@pytest.fixture(name="flux")
def _flux(api: Api, inventory: Inventory) -> Flux:
    """The Flux installation that applies the platform's repository."""
    probe = to_plain_inventory(inventory).probe
    return Flux(
        api, inventory.gitops, (f"DaemonSet.apps {probe.namespace}/{probe.daemonset}",) if probe else ()
    )


@pytest.fixture
def own_flux(flux: Flux, git_remote: Remote, scratch: Scratch) -> Iterator[ScratchFlux]:
    """Sources and Kustomizations of the scenario."""
    scenario_flux = ScratchFlux(flux, scratch, git_remote)
    yield scenario_flux
    # Deleting the namespace takes a while, and meanwhile a source without its branch would trigger the user's Alerts.
    for name in scenario_flux.beside.values():
        with contextlib.suppress(CannotObserve, LookupError):
            scratch.delete("GitRepository", name)


def filter_by_name[R: Reconciled](resources: Iterable[R], namespace: str, name: str) -> tuple[R, ...]:
    """Return the Flux objects with this namespace and name."""
    return tuple(
        resource for resource in resources if (resource.namespace, resource.name) == (namespace, name)
    )


def _format_duration(interval: timedelta) -> str:
    return f"{interval.total_seconds():.0f}s"
