"""The objects, warnings and log tails of a cluster at one moment, without secrets."""

from __future__ import annotations

import copy
import math
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from clusterspec.findings.ref import Ref
from clusterspec.health.settings.expectations import Expectations
from clusterspec.health.snapshots.omissions import LeftOut
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.kube.objects import Objects, kind_of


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


class Snapshot(Objects):
    """Objects without their values. It redacts nothing itself: `take`, `load` and `of_objects` make one.

    Attributes:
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
        self.logs, self.unread_logs = tuple(logs), tuple(unread_logs)
        self.clock_inferred = clock_inferred
        self.left_out: tuple[LeftOut, ...] = ()
        self.incomplete = ""
        self.expectations = Expectations()
        self.warnings: list[JsonObject] = []
        self._about = defaultdict[Ref, list[JsonObject]](list)
        super().__init__(items, taken, complete, namespace=namespace, unread=unread)

    def _add(self, ref: Ref, item: JsonObject) -> None:
        if ref.kind != "Event":
            super()._add(ref, item)
            return
        about = part(item, "involvedObject")
        kind = kind_of(str(about.get("kind")), about.get("apiVersion"))
        within = "" if kind == "Node" else about.get("namespace") or ""
        self.warnings.append(item)
        self._about[Ref(kind, within, str(about.get("name")))].append(item)

    def expecting(self, expectations: Expectations) -> Snapshot:
        """Return the same objects, to be judged by what their owner says."""
        other = copy.copy(self)
        other.expectations, other._derived = expectations, {}  # noqa: SLF001
        return other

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


def _logs(snapshot: Snapshot) -> dict[tuple[Ref, str, bool], str]:
    return {(log.pod, log.container, log.previous): log.text for log in snapshot.logs}
