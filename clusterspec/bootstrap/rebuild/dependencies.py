"""Finds what a rebuild depends on: Terraform states, Git servers and backup storage.

This check applies when the user's own command destroys the cluster. Each dependency must be hosted outside the
cluster, or the destroy would delete it. If a location is uncertain ("doubt"), the user can list the dependency in
the inventory's `rebuild.outside`. That setting has no effect on a dependency known to be inside the cluster.
"""

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusterspec.bootstrap.rebuild import backends, live
from clusterspec.bootstrap.rebuild.backends import Backend
from clusterspec.bootstrap.rebuild.host_locations import AddressMap, HostLocation
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.check.health.backups import own_addresses, plans, stores, tools
from clusterspec.check.health.backups.model import Backup
from clusterspec.check.health.backups.objects import is_redacted, text_at, texts_at
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.kube import argocd, flux
from clusterspec.core.text import sanitize_text
from clusterspec.target.inventory.problem import UserError

_REQUIRED_KINDS = (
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
    """Something that must survive the destroy for the rebuild to succeed.

    `what` describes it in messages, such as "the checkout's Git server". `name` is its name in `rebuild.outside`.
    """

    what: str
    name: str
    place: HostLocation


def find_dependencies(
    site: RebuildContext, snapshot: Snapshot, states: Sequence[Backend]
) -> list[Dependency]:
    """Return all dependencies with their locations. Raises UserError or CannotObserve."""
    required_kinds = {
        *own_addresses.KINDS,
        *_REQUIRED_KINDS,
        "PersistentVolumeClaim",
        *(kind for _, kind in tools.load_kinds()),
    }
    if unread := sorted(kind for kind in snapshot.unread if kind.partition(".")[0] in required_kinds):
        raise UserError(
            f"the cluster does not list {', '.join(unread)}, so the rebuild's dependencies cannot be checked",
            "check the API server, or use a kubeconfig with permission to list all resources",
        )
    address_map = AddressMap(snapshot, site.inventory, live.connect_api(site.inventory).server)
    dependencies = [Dependency("this machine", "this machine", address_map.this_machine())]
    for backend in states:
        dependencies += _locate_state(site, address_map, backend)
    dependencies += _locate_git_servers(site, address_map)
    for backup in plans.backups(snapshot):
        dependencies += _locate_backup_store(address_map, backup)
    return [*dict.fromkeys(dependencies)]


def find_problems(site: RebuildContext, dependencies: Sequence[Dependency]) -> Iterator[UserError]:
    """Yield a UserError for each dependency that may be destroyed with the cluster."""
    for dependency in dependencies:
        description = sanitize_text(f"{dependency.what} {dependency.place.why}")
        if dependency.place.side == "inside":
            yield UserError(f"{description}: the destroy would delete it", "move it out of the cluster")
        elif dependency.place.side == "doubt" and dependency.name not in (site.rebuild.outside or ()):
            yield UserError(
                f"{description}: it may be destroyed with the cluster",
                f"if you know that it survives, add {json.dumps(dependency.name)} to rebuild.outside",
            )


def describe_dependencies(dependencies: Sequence[Dependency]) -> list[str]:
    """Return one line per dependency for the plan, assuming that none is a problem."""
    suffixes = {"doubt": "; NOT CHECKED: listed in rebuild.outside"}
    return [
        sanitize_text(f"{dependency.what} {dependency.place.why}{suffixes.get(dependency.place.side, '')}")
        for dependency in dependencies
    ]


def _locate_state(site: RebuildContext, address_map: AddressMap, backend: Backend) -> Iterator[Dependency]:
    subject = f"the state of {backend.folder} ({backend.type}, workspace {backend.workspace})"
    if backend.type == "local":
        yield Dependency(subject, backend.folder, HostLocation("outside", "is on this machine"))
    elif backend.type == "kubernetes":
        # The Terraform kubernetes backend sets these labels.
        selector = f"tfstate=true,tfstateSecretSuffix={backend.settings.get('secret_suffix')}"
        api = live.connect_api(site.inventory)
        if api.list("the states", "/api/v1/secrets", metadata=True, labelSelector=selector):
            location = HostLocation("inside", "is a Secret of this cluster")
        else:
            location = HostLocation("doubt", "is a Secret in an unidentified cluster")
        yield Dependency(subject, backend.folder, location)
    elif not backend.hosts:
        yield Dependency(subject, backend.folder, HostLocation("doubt", "has no address in its settings"))
    else:
        yield from (
            Dependency(subject, host or backend.folder, address_map.place(host)) for host in backend.hosts
        )


def _locate_git_servers(site: RebuildContext, address_map: AddressMap) -> Iterator[Dependency]:
    remote = site.checkout.remote()
    # As for Git, it is a path unless a colon comes before the first slash.
    if remote.startswith("file://") or ":" not in remote.partition("/")[0]:
        yield Dependency("the checkout's remote", "", HostLocation("outside", "is on this machine"))
    else:
        yield from _locate_address("the checkout's Git server", "remote", remote, address_map, "")
    snapshot = address_map.snapshot
    applied = {flux.Kustomization(item).source for item in snapshot.all("Kustomization")}
    for ref, item in snapshot.objects.items():
        if flux.is_source(item) and (ref.kind == "GitRepository" or ref in applied):
            if address := text_at(item, "spec.url", "spec.endpoint"):
                yield from _locate_address(
                    f"the server of the {ref}", str(ref), address, address_map, ref.namespace
                )
        elif argocd.is_application(item):
            paths = ("spec.source.repoURL", "spec.sources.repoURL", "spec.sourceHydrator.drySource.repoURL")
            for address in texts_at(item, *paths):
                yield from _locate_address(
                    "an Argo CD repository", str(ref), address, address_map, ref.namespace
                )


def _locate_address(
    subject: str, name: str, address: str, address_map: AddressMap, namespace: str
) -> Iterator[Dependency]:
    # A snapshot keeps the recognized hostnames of a redacted value.
    hosts = (
        [host for host, _ in extract_addresses(address)]
        if is_redacted(address)
        else backends.parse_hosts(address)
    )
    for host in hosts or [""]:
        yield Dependency(subject, host or name, address_map.place(host, namespace))


def _locate_backup_store(address_map: AddressMap, backup: Backup) -> Iterator[Dependency]:
    store, name = stores.locate_store(address_map.snapshot, backup), str(backup.plan)
    if store.is_snapshot:  # a volume snapshot has no backup storage to locate
        return
    subject = f"the backup store of the {backup.plan}"
    if servers := (*store.services, *store.nodes):
        side = "doubt" if backup.guess else "inside"
        yield Dependency(subject, name, HostLocation(side, f"is the {servers[0]}"))
    elif store.is_on_node or store.claims:
        # A node's folder or a PVC may be backed by a mount from another machine.
        where = f"is the {store.claims[0]}" if store.claims else "is a folder on a node"
        yield Dependency(subject, name, HostLocation("doubt", where))
    elif store.hosts:
        yield from (
            Dependency(subject, host, address_map.place(host, backup.plan.namespace)) for host in store.hosts
        )
    elif store.is_elsewhere:
        yield Dependency(subject, name, HostLocation("outside", "is at a cloud provider"))
    else:
        reason = f"has an unknown address (declare it with the annotation {stores.BACKS_UP_TO_ANNOTATION})"
        yield Dependency(subject, name, HostLocation("doubt", reason))
