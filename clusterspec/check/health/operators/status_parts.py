"""Splits any object's status into the parts that describe its current state.

A part is the status itself or a mapping nested in it, such as the status of one Gateway listener. Mappings that hold
history or desired state are skipped.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any, cast

from clusterspec.check.health.operators import descriptions
from clusterspec.check.health.operators.failure_words import camel_case
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube import argocd
from clusterspec.core.kube.status import parse_timestamp

SUMMARY_CONDITIONS = ("Ready", "Available", "Healthy")
"""The condition types that summarize a whole object, in order of preference."""
# history, previousHealth, recentMaintenance, desiredState, lastState, lastAppliedSpec, Crossplane's atProvider
_PAST_OR_DESIRED_KEY = re.compile(
    r"(?i:histor|^(?:prev|recent|past|deprecated|desire|expected|requested|target(?:state|phase|status)))|"
    r"^last(?:State|Phase)$|(?:Spec|Template)$|^(?:spec|template|events|log|inventory|atProvider|conditions)$"
)
# phase, syncStatus, currentState, overall_health
_STATE_KEY = re.compile(
    r"(?:^|[_-])(?:status|state|phase|health|result|robustness)$|(?:Status|State|Phase|Health|Result)$"
)
# finishedAt, completionTime, completeTimestamp, terminationTime, stoppedAt
_END_KEY = re.compile(
    r"(?i)(?:finish(?:ed)?|complet(?:ed?|ion)|end(?:ed)?|termination|stopped)(?:at|time|timestamp)?"
)
# startTimestamp, startedAt, startTime
_START_KEY = re.compile(r"(?i)start(?:ed)?(?:at|time|timestamp)")
_TRANSITION_KEY = re.compile("lastTransitionTime")
_SUCCEEDED = re.compile(r"(?i)succe(?:eded|ss|ssful)|completed?")
_WORKING = re.compile(
    r"(?i)ready|running|healthy|available|active|attached|ok|green|bound|deployed|operational"
)
_MAX_DEPTH = 4
_PLURAL = re.compile(r"(?<![su])s$")


@dataclass(frozen=True, slots=True)
class Part:
    """A mapping within a status. `path` holds its keys without list indexes; empty for the top level."""

    path: tuple[str, ...]
    fields: JsonObject

    def conditions(self) -> list[JsonObject]:
        """Return the last condition of each type, from a list or a map. Some controllers append duplicates."""
        raw_conditions = self.fields.get("conditions")
        all_conditions = filter_mappings(raw_conditions) or [
            {"type": name, **mapping_or_empty(condition)}
            for name, condition in mapping_or_empty(raw_conditions).items()
            if mapping_or_empty(condition)
        ]
        return list({str(condition.get("type")): condition for condition in all_conditions}.values())

    def summary(self) -> JsonObject | None:
        """Return the Ready, Available or Healthy condition."""
        by_type = {get_condition_type(condition): condition for condition in self.conditions()}
        return next((by_type[name] for name in SUMMARY_CONDITIONS if name in by_type), None)

    def states(self) -> dict[str, str]:
        """Return the fields whose names indicate a state, phase, health or result."""
        return {
            key: value
            for key, value in self.fields.items()
            if isinstance(value, str) and _STATE_KEY.search(key) and not _PAST_OR_DESIRED_KEY.search(key)
        }

    def read_end_time(self) -> str:
        """Return when the task that this part describes finished; "" if unknown."""
        return self._time(_END_KEY)

    def read_start_time(self) -> str:
        """Return when the task started; "" if unknown."""
        return self._time(_START_KEY)

    def read_transition_time(self) -> str:
        """Return when the current state began; "" if unknown."""
        return self.read_end_time() or self._time(_TRANSITION_KEY)

    def _time(self, name: re.Pattern[str]) -> str:
        times = (value for key, value in self.fields.items() if name.fullmatch(key))
        return next((str(time) for time in times if parse_timestamp(time)), "")


class CurrentStatus:
    """An object's status, without superseded operations and the fields that `[[operator]]` entries ignore.

    Attributes:
        top: the status itself.
        parts: the status and its nested mappings that describe the current state.
        summary: the Ready, Available or Healthy condition.
        is_ready: the summary condition is True.
        has_succeeded: the object is a task that reports success.
        works: a condition, phase or boolean field reports the whole object as healthy.

    """

    def __init__(self, snapshot: Snapshot, item: JsonObject) -> None:
        fields: object = mapping_or_empty(item, "status")
        for entry in descriptions.find_matching_entries(snapshot, item):
            for path in entry.ignore:
                fields = _remove_path(fields, descriptions.parse_field_path(path)[1:])
        if argocd.is_application(item) and argocd.Application(item).is_operation_overtaken:
            fields = _remove_path(fields, descriptions.parse_field_path("operationState"))
        self.top = Part((), mapping_or_empty(fields))
        self.summary = self.top.summary()
        self.is_ready = self.summary is not None and get_condition_status(self.summary) == "True"
        overall = [value for key, value in self.top.states().items() if key in {"phase", "state", "status"}]
        self.has_succeeded = any(map(_SUCCEEDED.fullmatch, overall))
        self.works = (
            self.is_ready
            or self.has_succeeded
            or any(map(_WORKING.fullmatch, self.top.states().values()))
            or any(self.top.fields.get(key) is True for key in ("ready", "readyToUse", "healthy"))
        )
        # The attempts that failed on the way to a success no longer matter.
        self.parts = [self.top] if self.has_succeeded else [*_walk_parts(self.top)]


def get_condition_type(condition: JsonObject) -> str:
    """Return the type of a condition as Kubernetes would spell it: "AppReady" for "example.org/app-ready"."""
    return camel_case(str(condition.get("type") or "").rpartition("/")[2])


def get_condition_status(condition: JsonObject) -> str:
    """Return "True", "False" or "Unknown". Argo CD's conditions have no status, and exist only while they hold."""
    return str(condition.get("status", "True")).title()


def has_standard_conditions(fields: JsonObject) -> bool:
    """Return whether a mapping has a condition with one of the three statuses that Kubernetes defines."""
    statuses = {str(condition.get("status")).title() for condition in Part((), fields).conditions()}
    return not statuses.isdisjoint({"True", "False", "Unknown"})


def _is_member_name(part: Part, key: str) -> bool:
    """Return whether a key is a name that a user chose, like that of a disk, and so says nothing by itself."""
    is_collection = part.path and all(isinstance(value, dict) for value in part.fields.values())
    return bool(
        is_collection and (_PLURAL.search(part.path[-1]) or has_standard_conditions(part.fields[key]))
    )


def _walk_parts(part: Part) -> Iterator[Part]:
    yield part
    for key, value in part.fields.items() if len(part.path) < _MAX_DEPTH else ():
        if not isinstance(value, dict | list):
            continue
        if _PAST_OR_DESIRED_KEY.search(key) and not _is_member_name(part, key):
            continue
        members = filter_mappings(cast("object", value))
        for fields in members or [mapping_or_empty(cast("object", value))]:
            inner = Part((*part.path, key), fields)
            # Skip finished tasks in collections (history), and entries that describe other objects.
            is_finished_task = (members or part.path) and inner.read_end_time()
            if fields and not is_finished_task and not ("kind" in fields and "name" in fields):
                yield from _walk_parts(inner)


def _remove_path(node: object, steps: Sequence[tuple[str, str]]) -> object:
    if isinstance(node, list):
        return [_remove_path(member, steps) for member in cast("list[Any]", node)]
    if not isinstance(node, dict):
        return node
    (pattern, condition_type), remaining_steps = steps[0], steps[1:]
    filtered: JsonObject = {}
    for key, value in cast("JsonObject", node).items():
        if not fnmatchcase(key, pattern):
            filtered[key] = value
        elif condition_type and isinstance(value, list):
            filtered[key] = [
                condition
                for condition in filter_mappings(cast("object", value))
                if condition.get("type") != condition_type
            ]
        elif condition_type:
            filtered[key] = {
                name: condition
                for name, condition in mapping_or_empty(value).items()
                if name != condition_type
            }
        elif remaining_steps:
            filtered[key] = _remove_path(value, remaining_steps)
    return filtered
