"""Finds the dependencies of a two-command rebuild: Terraform states, Git servers and backup storage.

Each must be outside the cluster. `rebuild.outside` resolves uncertain cases but cannot override an in-cluster one.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusterspec.health.backups import own_addresses, plans, stores, tools
from clusterspec.health.backups.model import Backup
from clusterspec.health.backups.objects import is_redacted, text_at, texts_at
from clusterspec.health.network.addresses import addresses
from clusterspec.health.snapshot import Snapshot
from clusterspec.inventory.problem import Problem
from clusterspec.kube import argocd, flux
from clusterspec.provisioning.rebuild import backends, live
from clusterspec.provisioning.rebuild.backends import Backend
from clusterspec.provisioning.rebuild.site import Site
from clusterspec.provisioning.rebuild.whereabouts import Map, Place
from clusterspec.text import clean

_TELLING = (
    "GitRepository",
    "OCIRepository",
    "Bucket",
    "Kustomization",
    "HelmRelease",
    "Application",
    "CronJob",
)


@dataclass(frozen=True, slots=True)
class Dependency:
    """A dependency of the rebuild. what: the subject for messages. name: its name in `rebuild.outside`."""

    what: str
    name: str
    place: Place


def of(site: Site, snapshot: Snapshot, states: Sequence[Backend]) -> list[Dependency]:
    """Return all dependencies with their locations. Raises Problem or CannotObserve."""
    telling = {*own_addresses.KINDS, *_TELLING, "PersistentVolumeClaim", *(kind for _, kind in tools.kinds())}
    if unread := sorted(kind for kind in snapshot.unread if kind.partition(".")[0] in telling):
        raise Problem(
            f"the cluster does not list {', '.join(unread)}, so its contents are unknown",
            "repair its API, or use a kubeconfig that may list everything",
        )
    known = Map(snapshot, site.inventory, live.api(site.inventory).server)
    found = (
        Dependency("this machine", "this machine", known.this_machine()),
        *(each for backend in states for each in _of_state(site, known, backend)),
        *_git_servers(site, known),
        *(each for backup in plans.backups(snapshot) for each in _of_backup(known, backup)),
    )
    return [*dict.fromkeys(found)]


def problems(site: Site, found: Sequence[Dependency]) -> Iterator[Problem]:
    """Yield a Problem for each dependency that may be destroyed with the cluster."""
    for each in found:
        said = clean(f"{each.what} {each.place.why}")
        if each.place.side == "inside":
            yield Problem(f"{said}: the destroy would delete it", "move it out of the cluster")
        elif each.place.side == "doubt" and each.name not in (site.rebuild.outside or ()):
            yield Problem(
                f"{said}: it may be destroyed with the cluster",
                f"if you know that it survives, add {json.dumps(each.name)} to rebuild.outside",
            )


def told(found: Sequence[Dependency]) -> list[str]:
    """Return one line per dependency for the plan, assuming that none is a problem."""
    word = {"doubt": "; NOT CHECKED: listed in rebuild.outside"}
    return [clean(f"{each.what} {each.place.why}{word.get(each.place.side, '')}") for each in found]


def _of_state(site: Site, known: Map, backend: Backend) -> Iterator[Dependency]:
    what = f"the state of {backend.folder} ({backend.type}, workspace {backend.workspace})"
    if backend.type == "local":
        yield Dependency(what, backend.folder, Place("outside", "is on this machine"))
    elif backend.type == "kubernetes":
        # The Terraform kubernetes backend sets these labels.
        selector = f"tfstate=true,tfstateSecretSuffix={backend.settings.get('secret_suffix')}"
        if live.api(site.inventory).list(
            "the states", "/api/v1/secrets", metadata=True, labelSelector=selector
        ):
            yield Dependency(what, backend.folder, Place("inside", "is a Secret of this cluster"))
        else:
            yield Dependency(what, backend.folder, Place("doubt", "is a Secret of some cluster"))
    elif not backend.hosts:
        yield Dependency(what, backend.folder, Place("doubt", "has no address in its settings"))
    else:
        yield from (Dependency(what, host or backend.folder, known.place(host)) for host in backend.hosts)


def _git_servers(site: Site, known: Map) -> Iterator[Dependency]:
    remote = site.checkout.remote()
    # As for Git, it is a path unless a colon comes before the first slash.
    if remote.startswith("file://") or ":" not in remote.partition("/")[0]:
        yield Dependency("the checkout's remote", "", Place("outside", "is on this machine"))
    else:
        yield from _at("the checkout's Git server", "remote", remote, known, "")
    snapshot = known.snapshot
    applied = {flux.Kustomization(item).source for item in snapshot.all("Kustomization")}
    for ref, item in snapshot.objects.items():
        if flux.is_source(item) and (ref.kind == "GitRepository" or ref in applied):
            if address := text_at(item, "spec.url", "spec.endpoint"):
                yield from _at(f"the server of the {ref}", str(ref), address, known, ref.namespace)
        elif argocd.is_application(item):
            paths = ("spec.source.repoURL", "spec.sources.repoURL", "spec.sourceHydrator.drySource.repoURL")
            for address in texts_at(item, *paths):
                yield from _at("a repository of Argo CD", str(ref), address, known, ref.namespace)


def _at(what: str, name: str, address: str, known: Map, namespace: str) -> Iterator[Dependency]:
    # A snapshot keeps the recognized hostnames of a redacted value.
    hosts = [host for host, _ in addresses(address)] if is_redacted(address) else backends.hosts_in(address)
    for host in hosts or [""]:
        yield Dependency(what, host or name, known.place(host, namespace))


def _of_backup(known: Map, backup: Backup) -> Iterator[Dependency]:
    store, name = stores.of(known.snapshot, backup), str(backup.plan)
    if store.is_snapshot:  # it has no store; the table of losses does not count it
        return
    what = f"the backup store of the {backup.plan}"
    if servers := (*store.services, *store.nodes):
        side = "doubt" if backup.guess else "inside"
        yield Dependency(what, name, Place(side, f"is the {servers[0]}"))
    elif store.is_on_node or store.claims:
        # Either may be a mount of another machine.
        where = f"is the {store.claims[0]}" if store.claims else "is a folder of a node"
        yield Dependency(what, name, Place("doubt", where))
    elif store.hosts:
        yield from (Dependency(what, host, known.place(host, backup.plan.namespace)) for host in store.hosts)
    elif store.is_elsewhere:
        yield Dependency(what, name, Place("outside", "is at a cloud provider"))
    else:
        why = f"has an unknown address (declare it with the annotation {stores.DECLARATION})"
        yield Dependency(what, name, Place("doubt", why))
