"""Logs from a support bundle or a dump, served as the API would serve them."""

import re
from collections.abc import Mapping
from datetime import datetime, timedelta

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.logs.lines import Line
from clusterspec.check.health.logs.sources import NotRead, Run, Why
from clusterspec.check.health.logs.timestamps import parse_timestamp
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.kube.status import parse_timestamp as parse_api_timestamp
from clusterspec.core.text import sanitize_text

_KUBELET_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)")
_STREAM = re.compile(r"std(?:out|err) ([FP])(?: |$)")
"""The stream marker in the CRI log format. P marks a partial line."""
_MAX_LINES = 5000
_ENTRY_LINES = 20
"""Maximum number of lines without a timestamp that can continue an entry, as in a traceback."""
_COLLECTION_SECONDS = 900
"""A timestamp without a zone that is this far ahead of the snapshot is assumed to be local time."""


class FileLogs:
    """A `LogSource` backed by `texts`, the log tails with or without kubelet timestamps."""

    def __init__(self, snapshot: Snapshot, texts: Mapping[Run, str]) -> None:
        self._snapshot, self._texts = snapshot, texts
        self._parsed: dict[Run, tuple[list[str], list[Line] | None]] = {}

    def read_at(self, run: Run) -> datetime | None:
        """Return the later of the snapshot time and the last line's time; None without timestamps."""
        lines = self._parse_log(run)[1]
        return None if lines is None else max([self._snapshot.taken, *(line.at for line in lines[-1:])])

    def read(self, run: Run, **options: int | str) -> str:
        """Return the tail of a log, applying the tail and time options of the `pods/log` API. Raises `NotRead`."""
        texts, lines = self._parse_log(run)
        tail = int(options["tailLines"])
        if not options.keys() & {"timestamps", "sinceSeconds", "sinceTime"}:
            return "\n".join(texts[-tail:])
        now = self.read_at(run)
        if lines is None or now is None:
            raise NotRead(Why.NO_TIMES)
        since = parse_api_timestamp(options.get("sinceTime"))
        if "sinceSeconds" in options:
            since = now - timedelta(seconds=int(options["sinceSeconds"]))
        selected = (line for line in lines[-tail:] if since is None or line.at >= since)
        stamped = "timestamps" in options
        return "\n".join(f"{line.at.isoformat()} {line.text}" if stamped else line.text for line in selected)

    def unused(self) -> list[Run]:
        """Return the logs that have lines, and were not read."""
        return [run for run, text in self._texts.items() if run not in self._parsed and text.strip()]

    def _parse_log(self, run: Run) -> tuple[list[str], list[Line] | None]:
        """Return a log's plain lines, and its timestamped lines if it has timestamps."""
        if run not in self._texts:
            raise NotRead(Why.NOT_IN_FILE)
        if run not in self._parsed:
            texts = [
                text for text in sanitize_text(self._texts[run]).splitlines()[-_MAX_LINES:] if text.strip()
            ]
            lines = _parse_kubelet_timestamps(texts)
            if lines is None:
                self._parsed[run] = texts, self._parse_application_timestamps(run, texts)
            else:
                self._parsed[run] = [line.text for line in lines], lines
        return self._parsed[run]

    def _parse_application_timestamps(self, run: Run, texts: list[str]) -> list[Line] | None:
        snapshot_time = self._snapshot.taken
        lines: list[Line] = []
        has_zone, untimed_line_count = False, 0
        for text in texts:
            if timestamp := parse_timestamp(text, snapshot_time):
                lines.append(Line(timestamp[0], text))
                has_zone, untimed_line_count = timestamp[1], 0
            elif lines:
                lines.append(Line(lines[-1].at, text))
                untimed_line_count += not text[0].isspace()
        if not lines or untimed_line_count > _ENTRY_LINES:
            return None
        may_be_local_time = (
            self._sets_time_zone(run) or self._snapshot.age(lines[-1].at) < -_COLLECTION_SECONDS
        )
        return lines if has_zone or not may_be_local_time else None

    def _sets_time_zone(self, run: Run) -> bool:
        """Whether the container sets TZ. Otherwise its clock is UTC."""
        specs = (
            spec for spec in get_containers(self._snapshot.get(run.pod)) if spec["name"] == run.container
        )
        return any(
            variable.get("name") == "TZ" for spec in specs for variable in filter_mappings(spec.get("env"))
        )


def _parse_kubelet_timestamps(texts: list[str]) -> list[Line] | None:
    lines: list[Line] = []
    partial_line = ""
    for text in texts:
        stamp, _, rest = text.partition(" ")
        at = parse_api_timestamp(stamp) if _KUBELET_TIME.fullmatch(stamp) else None
        if at is None:
            return None
        stream = _STREAM.match(rest)
        partial_line += rest[stream.end() :] if stream else rest
        if not stream or stream[1] == "F":
            lines.append(Line(at, partial_line))
            partial_line = ""
    return lines
