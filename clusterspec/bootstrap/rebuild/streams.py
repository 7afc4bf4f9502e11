"""Parses the JSON logs (streams) of OpenTofu and Terraform into events for a rebuild's timeline.

Only addresses, actions, times and summaries are extracted, because other fields may contain secrets. The format is
described at https://developer.hashicorp.com/terraform/internals/machine-readable-ui.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise
from pathlib import Path
from typing import Any, cast

from clusterspec.core.json_limits import load_json
from clusterspec.target.events import Outcome, PhaseEvent

_OUTCOME_BY_MESSAGE_TYPE = {"apply_complete": Outcome.READY, "apply_errored": Outcome.FAILED}
_NO_CHANGE_ACTIONS = frozenset(
    {"read", "noop", "move", "import", "remove", "forget", "open", "renew", "close"}
)
"""Planned actions that change no infrastructure, such as reading a data source during the apply."""
_COMMAND_ONLY_TYPES = ("null_resource", "terraform_data")
Stream = Sequence[Mapping[str, Any]]
"""The messages of one or more commands."""


@dataclass(slots=True)
class StreamCollector:
    """Collects the streams of the user's unmodified bootstrap script, which runs `apply` several times.

    Each `apply` truncates the file passed to `-json-into`. The file is therefore renamed as soon as it exists: the
    running `apply` keeps writing to it, and the next `apply` creates a new file.

    `taken` lists the files that have been collected and renamed so far.
    """

    folder: Path
    taken: list[Path] = field(default_factory=list[Path])

    @property
    def into(self) -> Path:
        """The file for `-json-into`."""
        return self.folder / "stream.jsonl"

    def forget(self) -> None:
        """Ignore streams left by an earlier run of the bootstrap script, but keep their files."""
        self.tick()
        self.taken.clear()

    def tick(self) -> int:
        """Collect a new stream file, if any, and return the total size of all streams."""
        if self.into.exists():
            number = sum(1 for _ in self.folder.glob("stream-*.jsonl"))
            self.taken.append(self.into.rename(self.folder / f"stream-{number}.jsonl"))
        return sum(path.stat().st_size for path in self.taken)


def read_messages(log: Path) -> Stream:
    """Parse a stream's JSON messages, skipping other lines and truncated ones."""
    parsed_messages: list[Mapping[str, Any]] = []
    with log.open(encoding="utf-8", errors="replace") as lines:
        for line in lines:
            try:
                message = load_json(line) if line.startswith("{") else None
            except ValueError:
                continue
            if isinstance(message, dict) and "type" in message:
                parsed_messages.append(cast("Mapping[str, Any]", message))
    return parsed_messages


def split_applies(log: Path) -> Iterator[Stream]:
    """The stream of each `apply` in a log: each begins with the tool's version."""
    all_messages = read_messages(log)
    starts = [number for number, message in enumerate(all_messages) if message["type"] == "version"]
    for start, end in pairwise([*starts, len(all_messages)]):
        yield all_messages[start:end]


def parse_phase_events(stream: Stream, build: str, layer: str) -> Iterator[PhaseEvent]:
    """Yield an event for each created, changed, replaced or deleted resource, labelled with `build` and `layer`."""
    events: dict[str, PhaseEvent] = {}
    for message in stream:
        outcome = _OUTCOME_BY_MESSAGE_TYPE.get(message["type"])
        if outcome and (hook := message["hook"])["action"] not in _NO_CHANGE_ACTIONS:
            seconds = float(hook.get("elapsed_seconds", 0))
            ended = datetime.fromisoformat(message["@timestamp"]).timestamp()
            address = hook["resource"]["addr"]
            started, action = ended - seconds, hook["action"]
            if first_half := events.get(address):
                started, seconds, action = first_half.started, ended - first_half.started, "replace"
            events[address] = PhaseEvent(build, layer, address, started, seconds, outcome, action)
    yield from events.values()


def list_errors(stream: Stream) -> list[str]:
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
        resource["addr"] for resource in resources if resource["resource_type"] in _COMMAND_ONLY_TYPES
    )


def list_unfinished_addresses(stream: Stream) -> list[str]:
    """The addresses of the resources whose change began and did not succeed, sorted."""
    begun, complete = (
        {message["hook"]["resource"]["addr"] for message in stream if message["type"] == kind}
        for kind in ("apply_start", "apply_complete")
    )
    return sorted(begun - complete)


def list_planned_addresses(stream: Stream) -> frozenset[str]:
    """Return the addresses that an `apply` planned to change. They identify the stream's Terraform root module."""
    changes = (message["change"] for message in stream if message["type"] == "planned_change")
    return frozenset(
        change["resource"]["addr"] for change in changes if change.get("action") not in _NO_CHANGE_ACTIONS
    )


def is_complete(stream: Stream) -> bool:
    """Whether an `apply` has reached its end."""
    summaries = (message.get("changes", {}) for message in stream if message["type"] == "change_summary")
    return any(summary.get("operation") in {"apply", "destroy"} for summary in summaries)
