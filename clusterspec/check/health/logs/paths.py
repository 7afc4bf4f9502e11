"""Matches a log file to a pod and container by the names in its path.

Each collector has its own layout: POD/CONTAINER.log, logs-POD-CONTAINER-TIME-prev.log, POD/logs/CONTAINER.txt,
POD/CONTAINER/CONTAINER/logs/current.log, …_logs_POD_-c_CONTAINER, and the kubelet's NAMESPACE_POD_UID/CONTAINER/0.log.
One name can be a substring of another, so the text around a match must be accounted for.

The files come from a support bundle or cluster dump. Filler is path text that identifies nothing, such as "logs",
"stdout" or a hash.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.logs import talos_paths
from clusterspec.check.health.logs.sources import Run
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.objects import ref_of

_FIELD_END = re.compile(r"[/_\s]")
"""Separators that cannot occur in a Kubernetes name."""
_FIELD = re.compile(r"[^/_\s]+")
_WORD = re.compile(r"[A-Za-z0-9]+")
_MAX_NAME_LENGTH = 253
_NAME_PLACEHOLDER = "\0"
"""The placeholder for a recognized name."""
_LOG_WORD = re.compile(r"(?i)(?<![a-z])(?:pod|container)?logs?(?![a-z])")
_FILLER = re.compile(
    r"(?i)(?:pod|container)?logs?|pods?|containers?|c|txt|out|stdout|current|insecure|prev|previous|"
    r"\d{6,}|[0-9a-f]{12,}"
)
_TIME = re.compile(r"(?<![0-9a-z])(?:\d{4}-\d\d-\d\d|\d{8}(?=T))(?:[T_ -]\d\d(?:[:._-]?\d\d){1,2}Z?)?")
_PREVIOUS = re.compile(r"(?i)(?<![a-z])prev(?:ious)?(?![a-z])|_-p(?:_|$)|\.log\.1$")
_NUMBERED_RUN = re.compile(r"/(\d+)\.log$")
_NOT_A_COMPLETE_LOG = re.compile(r"(?i)(?<![a-z])(?:errors?|describe|rotated)(?![a-z])|\.log\.\d\d")
_STATED_NAMESPACE = re.compile(r"(?:pods/logs/|(?:^|/)(?:namespaces|ns)/|--namespace_|_-n_)([a-z0-9-]+)[/_]")
_GENERATED = re.compile(r"-[bcdfghjklmnpqrstvwxz2456789]{5}$")
"""A generated pod name suffix. A name that has one is not the tail of another pod's name."""


class Match(NamedTuple):
    """A candidate log for a path. `doubt` is a sort key of penalties; the lowest is the best match."""

    doubt: tuple[int, ...]
    run: Run
    is_ambiguous: bool = False
    """Whether the path also fits a healthy container, so that the file only counts if it has errors."""


def is_log_path(path: str) -> bool:
    """Whether the last three components of a path contain a word such as "log" or "logs"."""
    return bool(_LOG_WORD.search("/".join(path.split("/")[-3:])))


class LogPathMatcher:
    """Matches file paths against the pods in a support bundle or dump."""

    def __init__(self, items: Iterable[JsonObject]) -> None:
        self._pods = defaultdict[str, list[JsonObject]](list)
        self._namespaces = set[str]()
        self._nodes: list[JsonObject] = []
        for item in items:
            metadata = item["metadata"]
            self._namespaces.add(
                metadata["name"] if item["kind"] == "Namespace" else metadata.get("namespace")
            )
            if item["kind"] == "Pod":
                self._pods[metadata["name"]].append(item)
            elif item["kind"] == "Node":
                self._nodes.append(item)

    def match(self, path: str) -> Match | None:
        """Return the container log that a path belongs to; None if there is none, or if two fit equally well."""
        if talos_path := talos_paths.LOG_PATH_PATTERN.search(path):
            pods = (pod for same_name_pods in self._pods.values() for pod in same_name_pods)
            if talos_log := talos_paths.match_log(talos_path, pods, self._nodes):
                return Match((0,), *talos_log)
        matches = sorted(set(self._list_matches(path)))
        best = [match for match in matches if match.doubt == matches[0].doubt]
        return best[0] if len(best) == 1 else None

    def _list_matches(self, path: str) -> Iterator[Match]:
        for start, name in self._find_pod_names(path):
            for pod in self._pods[name]:
                for container in ("", *(spec["name"] for spec in get_containers(pod))):
                    is_mentioned = not container or container in path[start + len(name) :]
                    if is_mentioned and (match := self._score_match(path, start, pod, container)):
                        yield match

    def _find_pod_names(self, path: str) -> Iterator[tuple[int, str]]:
        for field in _FIELD.finditer(path):
            words = [
                *_WORD.finditer(path, field.start(), min(field.end(), field.start() + 2 * _MAX_NAME_LENGTH))
            ]
            for number, first in enumerate(words):
                names = (path[first.start() : last.end()] for last in words[number:])
                yield from ((first.start(), name) for name in names if name in self._pods)

    def _score_match(self, path: str, start: int, pod: JsonObject, container: str) -> Match | None:
        """Score a path as the log of one container; None if it cannot be. A "" container is the pod's only one.

        In "dump/logs-web-0-app-prev.log", the pod name at `start` is "web-0", `prefix` is "logs-", and `after` is
        "-app-prev.log". Known names are masked, and any other text that is not filler counts against the match.
        """
        ref, specs = ref_of(pod), filter_mappings(mapping_or_empty(pod, "spec").get("containers"))
        before = path[:start]
        known_names = (ref.name, container, ref.namespace, mapping_or_empty(pod, "metadata").get("uid") or "")
        after, name_counts = _mask_names(path[start + len(ref.name) :], known_names)
        if not (name_counts[container] if container else len(specs) == 1):
            return None
        name_counts[container] -= 1  # the container may have the same name as the namespace
        prefix, prefix_name_counts = _mask_names(_FIELD_END.split(before)[-1], (ref.namespace,))
        in_namespace = (
            name_counts[ref.namespace] > 0
            or bool(prefix_name_counts)
            or ref.namespace in _FIELD.findall(before)
        )
        if self._is_in_other_namespace(path, f"{before} {after}", ref.namespace, named=in_namespace):
            return None
        after = _TIME.sub("", after)
        previous = _is_previous(after, pod, container)
        fields = _FIELD.findall(_NAME_PLACEHOLDER + _PREVIOUS.sub(" ", _NUMBERED_RUN.sub("/log", after)))
        unexplained = [field for field in fields if not _is_filler(field)]
        file_name_start = before.rpartition("/")[2]
        is_complete_log = not _NOT_A_COMPLETE_LOG.search(prefix + after) and "describe" not in file_name_start
        is_part_of_longer_name = any(_NAME_PLACEHOLDER in field for field in unexplained)
        is_tail_of_other_pod = not (_is_filler(prefix) or _GENERATED.search(ref.name))
        if previous is None or not is_complete_log or is_part_of_longer_name or is_tail_of_other_pod:
            return None
        # Unknown text is tolerated only in a path that names the container and says "log".
        if container and unexplained and not _LOG_WORD.search(file_name_start + after):
            return None
        if not container and (unexplained or not is_log_path(path)):
            return None
        length = len(ref.name) + len(container) + bool(container)
        # Prefer the least unknown text, then a path with the namespace, then no unknown prefix, then the longest names.
        penalties = (len(unexplained), not in_namespace, not _is_filler(prefix), -length)
        return Match(penalties, Run(ref, container or specs[0]["name"], previous))

    def _is_in_other_namespace(self, path: str, rest: str, namespace: str, *, named: bool) -> bool:
        """Whether a path belongs to a pod of the same name in another namespace, which the dump may omit.

        `rest` is the path without the pod's name. `named` says whether the path mentions `namespace`.
        """
        if stated := _STATED_NAMESPACE.findall(path):
            return namespace not in stated
        return not named and not self._namespaces.isdisjoint(_FIELD.findall(rest))


def _mask_names(text: str, names: Iterable[str]) -> tuple[str, Counter[str]]:
    """Replace whole-word occurrences of the names with a placeholder, and count them."""
    longest_first = "|".join(map(re.escape, sorted(filter(None, names), key=len, reverse=True))) or "(?!)"
    name = re.compile(rf"(?<![A-Za-z0-9])(?:{longest_first})(?![A-Za-z0-9])")
    return name.sub(_NAME_PLACEHOLDER, text), Counter(name.findall(text))


def _is_filler(field: str) -> bool:
    return all(map(_FILLER.fullmatch, _WORD.findall(field)))


def _is_previous(rest: str, pod: JsonObject, container: str) -> bool | None:
    """Return True for the previous container instance's log, False for the current one, and otherwise None."""
    if not (numbered := _NUMBERED_RUN.search(rest)):
        return bool(_PREVIOUS.search(rest))
    # The kubelet names a log by the number of restarts before it.
    status = mapping_or_empty(pod, "status")
    statuses = (
        *filter_mappings(status.get("containerStatuses")),
        *filter_mappings(status.get("initContainerStatuses")),
    )
    restarts = next((entry.get("restartCount", 0) for entry in statuses if entry.get("name") == container), 0)
    return {restarts: False, restarts - 1: True}.get(int(numbered[1][:9]))
