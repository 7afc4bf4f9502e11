"""What Flux reconciles: the platform, and a scenario's own sources and Kustomizations in its namespace."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import TypeVar

import pytest
import yaml

from clusterspec.inventory import Gitops, Planned
from clusterspec.probes.cluster.kubeapi import OURS
from clusterspec.probes.gitops import applied, flux, git, ownership
from clusterspec.probes.gitops.applied import Applied
from clusterspec.probes.gitops.flux import Kustomization, Reconciled, Source
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.gitops.ownership import Holdings
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.waiting import Timeouts
from clusterspec.steps.vocabulary.record import existing
from clusterspec.steps.wiring import Scratch

R = TypeVar("R", bound=Reconciled)
KINDS: Mapping[str, Callable[[Api], tuple[Reconciled, ...]]] = {
    "source": flux.sources,
    "Kustomization": flux.kustomizations,
    "HelmRelease": flux.helm_releases,
}
INTERVAL = timedelta(seconds=10)
"""Of a scenario's own sources and Kustomizations."""
_WORK = timedelta(seconds=60)
"""For the work of Flux itself, on a busy machine."""
LOGIN, UNKNOWN_LOGIN = "login", "unknown-login"


def pod_manifest(name: str, image: str, probe: Mapping[str, object]) -> str:
    """Return the manifest of a pod that does nothing. probe: its readiness probe."""
    container = {"name": name, "image": image, "imagePullPolicy": "IfNotPresent", "readinessProbe": probe}
    spec = {
        "containers": [{**container, "command": ["sleep", "infinity"]}],
        "terminationGracePeriodSeconds": 0,
    }
    return yaml.safe_dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})


def within(interval: timedelta) -> Timeouts:
    """Return the timeouts for what Flux does once in an interval."""
    return Timeouts(within=(interval + _WORK).total_seconds(), every=0.5)


@dataclass(frozen=True, slots=True)
class Flux:
    """Flux, as it applies the platform's repository. planned: the inventory's table [gitops]."""

    api: Api
    planned: Gitops

    def every(self, kind: str) -> tuple[Reconciled, ...]:
        """Return all objects of a kind ("source", "Kustomization", "HelmRelease")."""
        return KINDS[kind](self.api)

    def source(self) -> Source:
        """Return the GitRepository with the platform's manifests."""
        space, name = self.planned.namespace, self.planned.source
        found = [one for one in flux.sources(self.api) if one.kind == "GitRepository"]
        return existing(f"GitRepository {space}/{name}", called(found, space, name))[0]

    def kustomizations(self) -> tuple[Kustomization, ...]:
        """Return all Kustomizations."""
        return existing("Kustomization", flux.kustomizations(self.api))

    def beside_git(self) -> Holdings:
        """Return what differs from Git, without what the inventory allows."""
        return ownership.beside_git(self.api, self.kustomizations()).without(self.planned.unowned)


@dataclass(frozen=True, slots=True)
class OwnFlux:
    """Creates sources and Kustomizations, with the inventory's login at the Git server."""

    platform: Flux
    scratch: Scratch
    git_remote: Remote

    def source(self, name: str, branch: str = "", url: str = "", login: str = LOGIN) -> None:
        """Create a GitRepository, by default of the platform's branch."""
        self.scratch.apply("flux_login.yaml", name=login, data=self._login(known=login == LOGIN))
        where = {"url": url or self.platform.source().url, "branch": branch or self.platform.planned.branch}
        self.scratch.apply("flux_source.yaml", name=name, login=login, interval=_written(INTERVAL), **where)

    def kustomization(
        self, name: str, source: str, path: str = "./", needs: str = "", timeout: timedelta = _WORK
    ) -> None:
        """Create a Kustomization."""
        about = {"name": name, "source": source, "path": path, "needs": needs}
        lasts = {"interval": _written(INTERVAL), "timeout": _written(timeout)}
        self.scratch.apply("flux_kustomization.yaml", namespace=self.scratch.namespace, **about, **lasts)

    def objects(self) -> Mapping[str, Applied]:
        """Return the ConfigMaps and pods of the scenario's namespace."""
        return applied.applied(self.platform.api, self.scratch.namespace)

    def troubles(self, kind: str, name: str) -> tuple[str, ...]:
        """Return why the scenario's object is not Ready (`probes.gitops.flux_troubles`); nothing while it is."""
        listed = flux.kustomizations if kind == "Kustomization" else flux.sources
        found = called(listed(self.platform.api, OURS), self.scratch.namespace, name)
        return tuple(one.trouble for one in found if not one.ready)

    def _login(self, *, known: bool) -> Mapping[str, str]:
        remote = self.git_remote
        if remote.token is not None:
            return {"username": "git", "password": remote.token.read_text().strip() if known else "unknown"}
        hosts = {} if remote.known_hosts is None else {"known_hosts": remote.known_hosts.read_text()}
        return {"identity": remote.key.read_text() if known and remote.key else git.unknown_key(), **hosts}


@pytest.fixture(name="flux")
def _flux(api: Api, inventory: Planned) -> Flux:
    """Flux, as it applies the platform's repository."""
    return Flux(api, inventory.gitops)


@pytest.fixture
def own_flux(flux: Flux, git_remote: Remote, scratch: Scratch) -> OwnFlux:
    """Sources and Kustomizations in the scenario's namespace."""
    return OwnFlux(flux, scratch, git_remote)


def called(found: Iterable[R], namespace: str, name: str) -> tuple[R, ...]:
    """Return those with this name."""
    return tuple(one for one in found if (one.namespace, one.name) == (namespace, name))


def _written(interval: timedelta) -> str:
    return f"{interval.total_seconds():.0f}s"
