"""Cluster recordings and their file format."""

import json
import lzma
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.target.inventory.problem import UserError

CORPUS = Path(__file__).resolve().parents[2] / "tests/corpus"
HEALTHY = CORPUS / "healthy"
INCIDENTS = CORPUS / "incidents"
SUFFIX = ".json.xz"
_FORMAT = 1
# The window spans a whole recording, in which the same objects recur megabytes apart.
_COMPRESSION = [{"id": lzma.FILTER_LZMA2, "preset": 6, "dict_size": 32 * 2**20}]


@dataclass(frozen=True, slots=True)
class Recording:
    """An API server's responses at one point in time.

    Attributes:
        taken: the server's ``Date`` header.
        documents: the responses to ``/api``, ``/apis`` and ``/version``.
        lists: the objects of each kind in all namespaces, by a path such as ``/apis/apps/v1/deployments``.
            Only Warning Events are kept, and CRDs lack their schemas.
        logs: with timestamps, by `log_key`.
        refusals: status and body of the lists and logs that were not served, by the same keys.
        notes: free-form metadata, such as the incidents or the ``programs`` in it.

    """

    taken: str
    documents: dict[str, JsonObject]
    lists: dict[str, list[JsonObject]]
    logs: dict[str, str] = field(default_factory=dict[str, str])
    refusals: dict[str, tuple[int, str]] = field(default_factory=dict[str, tuple[int, str]])
    notes: dict[str, Any] = field(default_factory=dict[str, Any])

    def without(self, namespaces: Collection[str]) -> Recording:
        """Return a copy without these namespaces, or any object or log line that mentions them.

        Names are matched as substrings, so they must not be ordinary words.
        """
        if not namespaces:
            return self
        mentions_namespace = re.compile("|".join(map(re.escape, namespaces))).search
        return replace(
            self,
            lists={
                path: [item for item in items if not mentions_namespace(_join_referenced_names(item))]
                for path, items in self.lists.items()
            },
            logs={
                key: "".join(line for line in lines(log) if not mentions_namespace(line))
                for key, log in self.logs.items()
                if not mentions_namespace(key)
            },
            refusals={key: refusal for key, refusal in self.refusals.items() if not mentions_namespace(key)},
        )

    def namespaces(self) -> list[str]:
        """Return the names of its namespaces."""
        return [item["metadata"]["name"] for item in self.lists.get("/api/v1/namespaces", ())]


def log_key(namespace: str, pod: str, container: str, *, previous: bool) -> str:
    """Return the name of a log in a recording."""
    return f"{namespace}/{pod}/{container}/{'previous' if previous else 'current'}"


def lines(log: str) -> list[str]:
    """Split a log into lines, keeping line endings. Like the kubelet, split only at line feeds."""
    return re.findall(r"[^\n]*\n|[^\n]+", log)


def _join_referenced_names(item: JsonObject) -> str:
    references = (
        get_mapping(item, "metadata"),
        get_mapping(item, "involvedObject"),
        get_mapping(item, "spec", "claimRef"),
    )
    return " ".join(
        f"{reference.get('namespace', '')} {reference.get('name', '')}" for reference in references
    )


def to_json(recording: Recording) -> str:
    """Serialize a recording as JSON."""
    content = {attribute.name: getattr(recording, attribute.name) for attribute in fields(recording)}
    return json.dumps({"format": _FORMAT, **content}, separators=(",", ":"))


def save(recording: Recording, file: Path) -> None:
    """Write ``NAME.json.xz``; ``xzcat FILE | jq`` reads it."""
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(lzma.compress(to_json(recording).encode(), filters=_COMPRESSION))


def load(file: Path) -> Recording:
    """Read a file that `save` wrote. Raises UserError."""
    try:
        content = json.loads(lzma.decompress(file.read_bytes()))
        if content.pop("format") != _FORMAT:
            raise UserError(f"{file} is a recording of another format", "record it again")
        content["refusals"] = {key: tuple(refusal) for key, refusal in content["refusals"].items()}
        return Recording(**content)
    except (OSError, lzma.LZMAError, ValueError, KeyError, TypeError, AttributeError) as error:
        raise UserError(f"{file} is not a recording", f"{type(error).__name__}: {error}") from error


def files(folder: Path) -> Iterator[Path]:
    """Yield the recordings of a folder, by name."""
    yield from sorted(folder.glob(f"*{SUFFIX}"))
