"""The objects, warnings and log tails of a cluster at one moment, without secrets."""

from __future__ import annotations

import copy
import math
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, TypeVar, cast

from clusterspec.findings.ref import Ref
from clusterspec.health.settings.expectations import Expectations
from clusterspec.health.snapshots.omissions import LeftOut
from clusterspec.probes.jsonobjects import JsonObject, part

T = TypeVar("T")
EVERYWHERE = "*"
"""Among the namespaces in which a kind is complete: all of them."""
_HOMES: Mapping[str, str] = {
    kind: group
    for group, kinds in {
        "": "ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim Pod "
        "ResourceQuota Secret Service ServiceAccount",
        "apiregistration.k8s.io": "APIService",
        "apps": "DaemonSet Deployment ReplicaSet StatefulSet",
        "batch": "CronJob Job",
        "cert-manager.io": "Certificate CertificateRequest ClusterIssuer Issuer",
        "external-secrets.io": "ClusterSecretStore ExternalSecret SecretStore",
        "gateway.networking.k8s.io": "Gateway GatewayClass GRPCRoute HTTPRoute TCPRoute TLSRoute UDPRoute",
        "helm.toolkit.fluxcd.io": "HelmRelease",
        "kustomize.toolkit.fluxcd.io": "Kustomization",
        "networking.k8s.io": "Ingress IngressClass NetworkPolicy",
        "rbac.authorization.k8s.io": "ClusterRole ClusterRoleBinding Role RoleBinding",
        "source.toolkit.fluxcd.io": "Bucket GitRepository HelmChart HelmRepository OCIRepository",
        "storage.k8s.io": "StorageClass VolumeAttachment",
    }.items()
    for kind in kinds.split()
}
"""The group that may use the plain name of a kind. Longhorn has a Node, Knative a Service, k3s a HelmChart."""


def kind_of(kind: str, api_version: str | None) -> str:
    """Return the kind as a `Ref` has it. api_version: "apps/v1"; None if a reference does not say."""
    group = (api_version or "").rpartition("/")[0]
    return kind if not api_version or _HOMES.get(kind, group) == group else f"{kind}.{group}"


def ref_of(item: JsonObject) -> Ref:
    """Return the name of an object that has its kind."""
    metadata = part(item, "metadata")
    kind = kind_of(item["kind"], item.get("apiVersion"))
    return Ref(kind, metadata.get("namespace") or "", metadata["name"])


def moment(stamp: object) -> datetime | None:
    """Return a time of Kubernetes; None for anything else."""
    try:
        found = datetime.fromisoformat(str(stamp))
    except ValueError:
        return None
    return found if found.tzinfo else found.replace(tzinfo=UTC)


def last_seen(event: JsonObject) -> str:
    """Return when an Event last occurred; "" if it does not say."""
    repeated = part(event, "series").get("lastObservedTime")
    once = event.get("eventTime") or part(event, "metadata").get("creationTimestamp")
    return str(repeated or event.get("lastTimestamp") or once or "")


@dataclass(frozen=True, slots=True)
class Log:
    """The last lines of a container.

    previous: of its run before the present one. errors: a `loglines.excerpt`, if it is ready or has succeeded.
    ends_in_error: it has logged nothing but requests since the last of these.
    """

    pod: Ref
    container: str
    text: str
    previous: bool = False
    errors: str = ""
    ends_in_error: bool = False


@dataclass(frozen=True, slots=True)
class UnreadLog:
    """The log of a container that a rule would have read.

    why: a short phrase, the same for the same cause (`log_sources.Why`). detail: the API's own words, if any.
    """

    pod: Ref
    container: str
    why: str
    detail: str = ""


class Snapshot:
    """It redacts nothing itself: `take`, `load` and `of_objects` make one.

    Attributes:
        taken: when; ages are counted from here.
        namespace: the only one that was looked at; "" for all.
        complete: for each kind, the namespaces in which it has all its objects. Elsewhere an absent one is unknown.
        unread: why the API did not list a kind.
        logs: the ends of those of failing containers, and a few lines of others.
        unread_logs: those that were refused, beyond a limit, switched off, or not in the file.
        clock_inferred: `taken` is only the latest time in a file, so the newest objects may be older than they seem.
        left_out: the files, logs and objects of a recording that are not in it.
        incomplete: why a recording may have lost objects: "it ends early"; "" if nothing shows that.
        expectations: what the owner says of the cluster; it is not saved with the snapshot.

    """

    def __init__(
        self,
        items: Iterable[JsonObject],
        taken: datetime,
        complete: Mapping[str, Iterable[str]],
        *,
        namespace: str = "",
        unread: Mapping[str, str] | None = None,
        logs: Iterable[Log] = (),
        unread_logs: Iterable[UnreadLog] = (),
        clock_inferred: bool = False,
    ) -> None:
        self.taken, self.namespace, self.unread = taken, namespace, dict(unread or {})
        self.complete = {kind: frozenset(places) for kind, places in complete.items()}
        self.logs, self.unread_logs = tuple(logs), tuple(unread_logs)
        self.clock_inferred = clock_inferred
        self.left_out: tuple[LeftOut, ...] = ()
        self.incomplete = ""
        self.expectations = Expectations()
        self.objects: dict[Ref, JsonObject] = {}
        self.warnings: list[JsonObject] = []
        self._kinds = defaultdict[tuple[str, str | None], dict[Ref, JsonObject]](dict)
        self._about = defaultdict[Ref, list[JsonObject]](list)
        self._derived: dict[object, Any] = {}
        for item in items:
            self._add(item)

    def _add(self, item: JsonObject) -> None:
        ref = ref_of(item)
        if ref.kind == "Event":
            about = part(item, "involvedObject")
            kind = kind_of(str(about.get("kind")), about.get("apiVersion"))
            within = "" if kind == "Node" else about.get("namespace") or ""
            self.warnings.append(item)
            self._about[Ref(kind, within, str(about.get("name")))].append(item)
            return
        if self.objects.get(ref, item).get("apiVersion") != item.get("apiVersion"):
            ref = Ref(f"{ref.kind}.{str(item.get('apiVersion')).rpartition('/')[0]}", ref.namespace, ref.name)
        self.objects[ref] = self._kinds[ref.kind, None][ref] = item
        self._kinds[ref.kind, ref.namespace][ref] = item

    def __repr__(self) -> str:
        return f"Snapshot({len(self.objects)} objects)"

    def expecting(self, expectations: Expectations) -> Snapshot:
        """Return the same objects, to be judged by what their owner says."""
        other = copy.copy(self)
        other.expectations, other._derived = expectations, {}  # noqa: SLF001
        return other

    def get(self, ref: Ref) -> JsonObject:
        """Return an object; empty if the snapshot does not have it."""
        return self.objects.get(ref) or {}

    def of(self, kind: str, namespace: str | None = None) -> Mapping[Ref, JsonObject]:
        """Return the objects of a kind; namespace: only those in it."""
        return self._kinds.get((kind, namespace), {})

    def knows(self, kind: str, namespace: str = EVERYWHERE) -> bool:
        """Whether it has all objects of a kind in a namespace."""
        return not self.complete.get(kind, frozenset()).isdisjoint((EVERYWHERE, namespace))

    def lacks(self, ref: Ref) -> bool:
        """Whether an object is known not to exist."""
        return ref not in self.objects and self.knows(ref.kind, ref.namespace)

    def events(self, ref: Ref, *reasons: str) -> Sequence[JsonObject]:
        """Return the warnings about an object, the latest first; reasons: only with one of these."""
        # An earlier object of this name has another UID. The kubelet gives a node's name as its UID.
        uid = part(self.get(ref), "metadata").get("uid")
        own = (
            event
            for event in self._about.get(ref, ())
            if (not uid or part(event, "involvedObject").get("uid") in {None, "", uid, ref.name})
            and (not reasons or event.get("reason") in reasons)
        )
        return sorted(own, key=last_seen)[::-1]

    def log(self, pod: Ref, container: str, *, previous: bool = False) -> str:
        """Return the last lines of a container; "" if there are none."""
        return self.derived(_logs).get((pod, container, previous), "")

    def age(self, stamp: object) -> float:
        """Return the seconds from a time to the snapshot; infinite if there is no time."""
        then = moment(stamp)
        return (self.taken - then).total_seconds() if then else math.inf

    def derived(self, derive: Callable[[Snapshot], T]) -> T:
        """Return the result of a pure function of the snapshot, which is called only once."""
        if derive not in self._derived:
            self._derived[derive] = derive(self)
        return cast("T", self._derived[derive])


def _logs(snapshot: Snapshot) -> dict[tuple[Ref, str, bool], str]:
    return {(log.pod, log.container, log.previous): log.text for log in snapshot.logs}
