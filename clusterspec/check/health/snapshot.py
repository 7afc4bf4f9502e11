"""The objects, warnings and log tails of a cluster at one moment, without secrets."""

import copy
import math
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from clusterspec.check.health.settings.expectations import Expectations
from clusterspec.check.health.snapshots.omissions import LeftOut
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.objects import Objects, qualify_kind
from clusterspec.core.kube.status import parse_timestamp


def last_seen(event: JsonObject) -> str:
    """Return when an Event last occurred; "" if it has no timestamp."""
    repeated = get_mapping(event, "series").get("lastObservedTime")
    once = event.get("eventTime") or get_mapping(event, "metadata").get("creationTimestamp")
    return str(repeated or event.get("lastTimestamp") or once or "")


@dataclass(frozen=True, slots=True)
class Log:
    """The tail of a container's log.

    Attributes:
        previous: Whether the log is from before the last restart, as with `kubectl logs --previous`.
        errors: An excerpt of the error lines, if the container is ready or has succeeded.
        ends_in_error: Whether nothing but access log lines follows the last error.

    """

    pod: Ref
    container: str
    text: str
    previous: bool = False
    errors: str = ""
    ends_in_error: bool = False


@dataclass(frozen=True, slots=True)
class UnreadLog:
    """A container log that a rule needed but that could not be read.

    Attributes:
        why: The cause, as one of the fixed phrases in `logs.sources.Why`.
        detail: The API server's error message, if any.

    """

    pod: Ref
    container: str
    why: str
    detail: str = ""


class Snapshot(Objects):
    """A cluster's scrubbed objects. Create one with the functions of `health.snapshots`, which redact it.

    Attributes:
        logs: the log tails of failing containers, and a few lines of others.
        unread_logs: logs that were denied, over a limit, disabled, or not in the file.
        clock_inferred: whether the snapshot time (`taken`) was estimated from the latest timestamp in a file.
            If so, objects may be older than they seem.
        left_out: the files, logs and objects of a cluster dump that were skipped.
        incomplete: why objects may be missing from a dump, such as "it ends early"; "" if it seems intact.
        warnings: all warning Events.
        absent: objects that a request by name did not find, although their kind could not be listed.
        secret_errors: why each requested Secret could not be read.
        secrets_declined: whether the user chose not to read the keys of Secrets. Like `secret_errors`, it is not saved.
        expectations: the user's settings for the cluster; they are not saved with the snapshot.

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
        self.absent = frozenset[Ref]()
        self.secret_errors: Mapping[Ref, str] = {}
        self.secrets_declined = False
        self.expectations = Expectations()
        self.warnings: list[JsonObject] = []
        self._events_by_object = defaultdict[Ref, list[JsonObject]](list)
        super().__init__(items, taken, complete, namespace=namespace, unread=unread)

    def _add(self, ref: Ref, item: JsonObject) -> None:
        if ref.kind != "Event":
            super()._add(ref, item)
            return
        involved = get_mapping(item, "involvedObject")
        kind = qualify_kind(str(involved.get("kind")), involved.get("apiVersion"))
        namespace = "" if kind == "Node" else involved.get("namespace") or ""
        self.warnings.append(item)
        self._events_by_object[Ref(kind, namespace, str(involved.get("name")))].append(item)

    def lacks(self, ref: Ref) -> bool:
        """Whether an object is known not to exist."""
        return ref in self.absent or super().lacks(ref)

    def is_unread_secret(self, secret: Ref) -> bool:
        """Whether a Secret may exist, but its keys are unknown."""
        item = self.get(secret)
        # Only the API's list of names has no UIDs. A whole Secret without keys has no `data` either.
        is_read = "data" in item or "uid" in get_mapping(item, "metadata")
        # A cluster-scoped object does not say in which namespace its controller looks.
        return not is_read and not self.lacks(secret) and bool(secret.namespace)

    def with_expectations(self, expectations: Expectations) -> Snapshot:
        """Return a copy of the snapshot that is evaluated with these expectations."""
        other = copy.copy(self)
        other.expectations, other._derived = expectations, {}  # noqa: SLF001
        return other

    def events(self, ref: Ref, *reasons: str) -> Sequence[JsonObject]:
        """Return an object's warning Events, latest first, optionally filtered by reason."""
        # An earlier object of this name has another UID. The kubelet gives a node's name as its UID.
        uid = get_mapping(self.get(ref), "metadata").get("uid")
        matching_events = (
            event
            for event in self._events_by_object.get(ref, ())
            if (not uid or get_mapping(event, "involvedObject").get("uid") in {None, "", uid, ref.name})
            and (not reasons or event.get("reason") in reasons)
        )
        return sorted(matching_events, key=last_seen)[::-1]

    def log(self, pod: Ref, container: str, *, previous: bool = False) -> str:
        """Return the last lines of a container's log; "" if there are none."""
        return self.derived(_index_logs).get((pod, container, previous), "")

    def age(self, stamp: object) -> float:
        """Return the age of a timestamp in seconds when the snapshot was taken; infinite if it is missing."""
        then = parse_timestamp(stamp)
        return (self.taken - then).total_seconds() if then else math.inf


def _index_logs(snapshot: Snapshot) -> dict[tuple[Ref, str, bool], str]:
    return {(log.pod, log.container, log.previous): log.text for log in snapshot.logs}
