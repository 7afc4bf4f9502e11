"""Tracks the parts of a cluster dump that were skipped or damaged."""

from collections import defaultdict
from dataclasses import dataclass
from enum import Enum

from clusterspec.core.text import first_line, sanitize_text

_MAX_NAMES_KEPT = 20


class Omitted(Enum):
    """The type of a skipped part and the reason. Snapshots store these strings."""

    WITHOUT_KIND = "object", "the kind is not stated, and neither place nor fields tell it"
    WITHOUT_NAME = "object", "there is no name"
    MANIFEST = "manifest", "no uid, time of creation or status shows that a cluster has stored it"
    STRAY_LOG = "log", "the path names no container of the file, or no run of it that is read"
    OTHER_LOG = "log", "of each workload only one pod is read, and an earlier run only after a failure"
    DAMAGED = "file", "neither JSON nor YAML as kubectl writes them"
    UNOPENED = "file", "a link, or it cannot be opened"
    BEYOND_LIMIT = "file", "beyond the limit of size"
    BESIDE_SNAPSHOT = "file", "only the snapshot beside it is read"
    NO_OBJECTS = "file", "no Kubernetes object, and no log of a container"
    FOREIGN_LINE = "line", "text outside of the objects"


@dataclass(frozen=True, slots=True)
class LeftOut:
    """The parts of a dump that were skipped for the same reason.

    `noun` is their type, such as "file" or "log". `names` holds only the first few of the `count` parts.
    """

    noun: str
    why: str
    count: int
    names: tuple[str, ...] = ()


class Omissions:
    """Collects skipped and damaged parts while a dump is read."""

    def __init__(self) -> None:
        self._names = defaultdict[Omitted, list[str]](list)
        self._damage: dict[str, str] = {}

    def add(self, reason: Omitted, *names: str) -> None:
        """Record one skipped part per name."""
        self._names[reason] += names

    def record_damage(self, name: str, how: str) -> None:
        """Record that a file ("" for the whole dump) is damaged. `how` is a phrase such as "ends early"."""
        self._damage.setdefault(name, how)

    @property
    def incomplete(self) -> str:
        """A description of the damage that may have lost objects; "" if no damage was recorded."""
        if not self._damage:
            return ""
        name = min(self._damage, key=len)
        more = f" (and {len(self._damage) - 1:,} more)" if name and len(self._damage) > 1 else ""
        return f"{_sanitize_name(name) or 'it'} {self._damage[name]}{more}"

    @property
    def left_out(self) -> tuple[LeftOut, ...]:
        """The skipped parts, most important first."""
        return tuple(
            LeftOut(
                *reason.value,
                len(names),
                tuple(_sanitize_name(name) for name in names[:_MAX_NAMES_KEPT] if name),
            )
            for reason in Omitted
            if (names := self._names.get(reason))
        )


def _sanitize_name(name: str) -> str:
    return first_line(sanitize_text(name.encode(errors="replace").decode()))
