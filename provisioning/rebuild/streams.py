"""The event streams of OpenTofu and Terraform, as phases of the timeline.

Only addresses, actions, times and summaries leave a stream: other fields may contain secrets. The format:
https://developer.hashicorp.com/terraform/internals/machine-readable-ui.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise
from pathlib import Path
from typing import Any, cast

from clusterspec.provisioning.events import Outcome, PhaseEvent

_ENDS = {"apply_complete": Outcome.READY, "apply_errored": Outcome.FAILED}
_NO_WORK = frozenset({"read", "noop", "move", "import", "remove", "forget", "open", "renew", "close"})
"""Actions that a plan lists, and that change no object. A data source is one if it is read during the apply."""
_RUNS_ONLY_COMMANDS = ("null_resource", "terraform_data")
Stream = Sequence[Mapping[str, Any]]
"""The messages of one or more commands."""


@dataclass(slots=True)
class Streams:
    """The streams of an unedited procedure, which applies several layers.

    Each `apply` truncates the file that `-json-into` names. So a file is renamed as soon as it exists: its writer keeps
    it open, and the next `apply` creates another one.
    """

    folder: Path
    taken: list[Path] = field(default_factory=list[Path])

    @property
    def into(self) -> Path:
        """The file for `-json-into`."""
        return self.folder / "stream.jsonl"

    def forget(self) -> None:
        """Ignore streams left by an earlier run of the procedure, but keep their files."""
        self.tick()
        self.taken.clear()

    def tick(self) -> int:
        """Collect a new stream file, if any, and return the total size of all streams."""
        if self.into.exists():
            number = sum(1 for _ in self.folder.glob("stream-*.jsonl"))
            self.taken.append(self.into.rename(self.folder / f"stream-{number}.jsonl"))
        return sum(path.stat().st_size for path in self.taken)


def messages(log: Path) -> Stream:
    """Parse a stream's JSON messages, skipping other lines and truncated ones."""
    parsed_messages: list[Mapping[str, Any]] = []
    with log.open(encoding="utf-8", errors="replace") as lines:
        for line in lines:
            try:
                message = json.loads(line) if line.startswith("{") else None
            except ValueError:
                continue
            if isinstance(message, dict) and "type" in message:
                parsed_messages.append(cast("Mapping[str, Any]", message))
    return parsed_messages


def split_applies(log: Path) -> Iterator[Stream]:
    """The stream of each `apply` in a log: each begins with the tool's version."""
    all_messages = messages(log)
    starts = [number for number, message in enumerate(all_messages) if message["type"] == "version"]
    for start, end in pairwise([*starts, len(all_messages)]):
        yield all_messages[start:end]


def phases(stream: Stream, build: str, layer: str) -> Iterator[PhaseEvent]:
    """One phase for each resource that was created, changed, replaced or deleted."""
    events: dict[str, PhaseEvent] = {}
    for message in stream:
        outcome = _ENDS.get(message["type"])
        if outcome and (hook := message["hook"])["action"] not in _NO_WORK:
            seconds = float(hook.get("elapsed_seconds", 0))
            ended = datetime.fromisoformat(message["@timestamp"]).timestamp()
            address = hook["resource"]["addr"]
            started, action = ended - seconds, hook["action"]
            if first_half := events.get(address):
                started, seconds, action = first_half.started, ended - first_half.started, "replace"
            events[address] = PhaseEvent(build, layer, address, started, seconds, outcome, action)
    yield from events.values()


def errors(stream: Stream) -> list[str]:
    """The summaries of the errors, each with its resource. The details stay in the log: they quote commands."""
    summaries: list[str] = []
    for message in stream:
        diagnostic = message.get("diagnostic", {})
        if message["type"] == "diagnostic" and diagnostic.get("severity") == "error":
            address = diagnostic.get("address")
            summaries.append(
                f"{address}: {diagnostic.get('summary')}" if address else str(diagnostic.get("summary"))
            )
    return summaries


def failed_commands(stream: Stream) -> frozenset[str]:
    """Return the addresses of command-only resources whose provisioner failed."""
    resources = (message["hook"]["resource"] for message in stream if message["type"] == "provision_errored")
    return frozenset(
        resource["addr"] for resource in resources if resource["resource_type"] in _RUNS_ONLY_COMMANDS
    )


def list_unfinished_addresses(stream: Stream) -> list[str]:
    """The addresses of the resources whose change began and did not succeed, sorted."""
    begun, complete = (
        {message["hook"]["resource"]["addr"] for message in stream if message["type"] == kind}
        for kind in ("apply_start", "apply_complete")
    )
    return sorted(begun - complete)


def list_planned_addresses(stream: Stream) -> frozenset[str]:
    """The addresses that an `apply` meant to change: they tell which layer a stream belongs to."""
    changes = (message["change"] for message in stream if message["type"] == "planned_change")
    return frozenset(change["resource"]["addr"] for change in changes if change.get("action") not in _NO_WORK)


def is_complete(stream: Stream) -> bool:
    """Whether an `apply` has reached its end."""
    summaries = (message.get("changes", {}) for message in stream if message["type"] == "change_summary")
    return any(summary.get("operation") in {"apply", "destroy"} for summary in summaries)
