"""Query Loki or VictoriaLogs for log lines by labels, text and time window."""

import json
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Protocol

from clusterspec.core.durations import extract_seconds
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, require_object_list
from clusterspec.probes.observability.servers import Server, parse_unix_time, parse_yaml_config, sum_samples
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web.bodies import parse_json

_NANO = 10**9
_PAGE_SIZE = 5000
"""Loki's default `max_entries_limit_per_query`."""
_LIMIT_ERROR = re.compile(r"max entries limit per query exceeded.*> ([1-9]\d*)\)")
_QUERY_RANGE_PATH = "/loki/api/v1/query_range"
_COMPLETE_ONLY = {"allow_partial_response": "false"}
"""A VictoriaLogs cluster can be configured to leave out the storage nodes that are down."""


@dataclass(frozen=True, slots=True)
class Question:
    """A query for at most `most` log lines that contain `text`.

    A label value of None matches any value. `start` and the exclusive `end` are Unix times.
    """

    labels: Mapping[str, str | None]
    start: float
    end: float
    text: str = ""
    most: int = 50_000


@dataclass(frozen=True, slots=True)
class Line:
    """A log line. `at` is its Unix time in nanoseconds."""

    at: int
    text: str
    labels: Mapping[str, str] = field(default_factory=dict[str, str])


class Store(Protocol):
    """A log store. Every method raises `servers.Failed` without a usable response."""

    @property
    def server(self) -> Server:
        """The store's HTTP server."""
        ...

    def lines(self, question: Question) -> list[Line]:
        """Return matching lines, oldest first. If more than `most` match, the store chooses which."""
        ...

    def values(self, label: str, start: float, end: float) -> frozenset[str]:
        """Return the values of a label in a window."""
        ...

    def counts(self, labels: Sequence[str], start: float, end: float) -> Mapping[tuple[str, ...], float]:
        """Return the number of lines in a window, by the values of these labels; "" stands for a missing one."""
        ...

    def retention(self) -> float | None:
        """Return the configured retention in seconds; None if unlimited."""
        ...

    def dropped(self) -> Mapping[str, float]:
        """Return the number of lines that the store has rejected since it started, by reason."""
        ...


def tenant_headers(kind: str, tenant: str | None) -> dict[str, str]:
    """Return the headers that choose a tenant."""
    if tenant and kind == "victorialogs":
        return dict(zip(("AccountID", "ProjectID"), tenant.split(":"), strict=True))
    return {"X-Scope-OrgID": tenant} if tenant else {}


def make_log_store(kind: str, server: Server) -> Store:
    """Return the store of this product."""
    return Loki(server) if kind == "loki" else VictoriaLogs(server)


@dataclass(frozen=True, slots=True)
class Loki:
    """Loki 2.6 or later. See `Store`."""

    server: Server

    def lines(self, question: Question) -> list[Line]:
        """Return the matching lines, oldest first, fetching them page by page.

        Each page starts at the timestamp of the previous page's last line, because several lines may share it.
        """
        lines, size, start = list[Line](), min(_PAGE_SIZE, question.most), int(question.start * _NANO)
        while len(lines) < question.most:
            page, size = self._fetch_page(question, start, size)
            known = Counter(_key(line) for line in lines[-size:] if line.at == start)
            lines += _skip_known(page, known)
            if len(page) < size:
                break
            if page[-1].at == start and len(lines) < question.most:
                reason = f"{size} lines have the same timestamp, and Loki returns at most that many in one response"
                raise CannotObserve("all lines", self.server.vantage.name, reason)
            start = page[-1].at
        return lines[: question.most]

    def _fetch_page(self, question: Question, start: int, size: int) -> tuple[list[Line], int]:
        """Return a page, and the size that the server allows."""
        labels = question.labels.items()
        selector = ",".join(
            f'{key}=~".+"' if value is None else f"{key}={_quote(value)}" for key, value in labels
        )
        query = f"{{{selector}}}" + (f" |= {_quote(question.text)}" if question.text else "")
        end = int(question.end * _NANO)
        reply = self.server.ask(
            _QUERY_RANGE_PATH, query=query, start=start, end=end, limit=size, direction="forward"
        )
        if reply.status == 400 and (limit := _LIMIT_ERROR.search(reply.text)) and int(limit[1]) < size:  # noqa: PLR2004
            return self._fetch_page(question, start, int(limit[1]))
        streams = get_list(self.server.parsed(_QUERY_RANGE_PATH, reply), "data", "result")
        lines = (
            Line(int(entry[0]), entry[1], stream["stream"])
            for stream in streams
            for entry in stream["values"]
        )
        return sorted(lines, key=lambda line: line.at), size

    def values(self, label: str, start: float, end: float) -> frozenset[str]:
        """See `Store.values`. The index may also have values from around the window."""
        path = f"/loki/api/v1/label/{label}/values"
        return frozenset(
            self.server.json(path, start=int(start * _NANO), end=int(end * _NANO)).get("data") or ()
        )

    def counts(self, labels: Sequence[str], start: float, end: float) -> Mapping[tuple[str, ...], float]:
        """See `Store.counts`."""
        lines = f'count_over_time({{{labels[0]}=~".+"}}[{end - start:.0f}s])'
        query = f"sum by ({', '.join(labels)}) ({lines})"
        response = self.server.json("/loki/api/v1/query", query=query, time=int(end * _NANO))
        return {
            tuple(series["metric"].get(label, "") for label in labels): float(series["value"][1])
            for series in get_list(response, "data", "result")
        }

    def retention(self) -> float | None:
        """Return the shortest global retention or lookback limit in seconds, ignoring tenant and stream overrides."""
        return self._get_shortest_retention(only_deleting=False)

    def deletes_after(self) -> float | None:
        """Return the age in seconds at which Loki deletes lines; None if it never does.

        A query limit may still hide older lines.
        """
        return self._get_shortest_retention(only_deleting=True)

    def _get_shortest_retention(self, *, only_deleting: bool) -> float | None:
        config = parse_yaml_config(self.server.text("/config"))
        limits, tables = get_mapping(config, "limits_config"), get_mapping(config, "table_manager")
        # Loki with the target "all" runs no table manager, even if one is configured. With other targets, a separate
        # pod may run it.
        targets = str(config.get("target", "")).split(",")
        managed = "all" not in targets or "table-manager" in targets
        deleting = (
            get_mapping(config, "compactor").get("retention_enabled") and limits.get("retention_period"),
            managed and tables.get("retention_deletes_enabled") and tables.get("retention_period"),
        )
        hiding = (
            limits.get("max_query_lookback"),
            get_mapping(config, "chunk_store_config").get("max_look_back_period"),
        )
        periods = deleting if only_deleting else (*deleting, *hiding)
        return min((extract_seconds(period) for period in periods if extract_seconds(period)), default=None)

    def dropped(self) -> Mapping[str, float]:
        """See `Store.dropped`."""
        return _sum_by_reason(self.server, "loki_discarded_samples_total")


@dataclass(frozen=True, slots=True)
class VictoriaLogs:
    """VictoriaLogs. See `Store`."""

    server: Server

    def lines(self, question: Question) -> list[Line]:
        """See `Store.lines`."""
        filters = [
            _format_window(question.start, question.end),
            *(
                f"{_quote(key)}:{'*' if value is None else f'={_quote(value)}'}"
                for key, value in question.labels.items()
            ),
            # A phrase would match whole words only.
            *([f"_msg:~{_quote(re.escape(question.text))}"] if question.text else ()),
        ]
        path = "/select/logsql/query"
        reply = self.server.ask(path, query=f"{' '.join(filters)} | limit {question.most}", **_COMPLETE_ONLY)
        try:
            rows = _parse_rows(reply.text)
            lines = [Line(_parse_nanoseconds(row.pop("_time")), row.pop("_msg", ""), row) for row in rows]
        except ValueError, KeyError:
            raise self.server.unusable(path, reply) from None
        if reply.status != 200:  # noqa: PLR2004
            raise self.server.unusable(path, reply)
        return sorted(lines, key=lambda line: line.at)

    def values(self, label: str, start: float, end: float) -> frozenset[str]:
        """See `Store.values`."""
        response = self.server.json(
            "/select/logsql/field_values", query=_format_window(start, end), field=label, **_COMPLETE_ONLY
        )
        return frozenset(entry["value"] for entry in get_list(response, "values"))

    def counts(self, labels: Sequence[str], start: float, end: float) -> Mapping[tuple[str, ...], float]:
        """See `Store.counts`."""
        path, by = "/select/logsql/query", ", ".join(map(_quote, labels))
        reply = self.server.ask(
            path, query=f"{_format_window(start, end)} | stats by ({by}) count() as lines", **_COMPLETE_ONLY
        )
        if reply.status != 200:  # noqa: PLR2004
            raise self.server.unusable(path, reply)
        try:
            rows = _parse_rows(reply.text)
            return {tuple(row.get(label, "") for label in labels): float(row["lines"]) for row in rows}
        except ValueError, KeyError:
            raise self.server.unusable(path, reply) from None

    def retention(self) -> float | None:
        """See `Store.retention`. A number without a unit is months."""
        period = self.flags().get("retentionPeriod", "")
        return extract_seconds(period) or extract_seconds(f"{period}M") or None

    def flags(self) -> Mapping[str, str]:
        """Return the server's command-line flags and their values."""
        return {
            sample.labels["name"]: sample.labels["value"] for sample in self.server.metrics().get("flag", ())
        }

    def dropped(self) -> Mapping[str, float]:
        """See `Store.dropped`."""
        return _sum_by_reason(self.server, "vl_rows_dropped_total")


def _sum_by_reason(server: Server, metric: str) -> dict[str, float]:
    samples = server.metrics().get(metric, [])
    reasons = {sample.labels.get("reason", "") for sample in samples}
    return {
        reason: sum_samples(sample for sample in samples if sample.labels.get("reason", "") == reason)
        for reason in reasons
    }


def _key(line: Line) -> tuple[object, ...]:
    return line.at, line.text, *sorted(line.labels.items())


def _skip_known(page: list[Line], known: Counter[tuple[object, ...]]) -> Iterator[Line]:
    for line in page:
        if known and known[key := _key(line)] > 0:
            known[key] -= 1
        else:
            yield line


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def _format_window(start: float, end: float) -> str:
    first, last = (
        f"{datetime.fromtimestamp(timestamp, UTC):%Y-%m-%dT%H:%M:%S.%fZ}" for timestamp in (start, end)
    )
    return f"_time:[{first}, {last})"


def _parse_rows(text: str) -> list[JsonObject]:
    """Return the JSON object of each line. Raises ValueError for anything else."""
    # Not splitlines, which also splits at characters that JSON does not escape.
    return require_object_list([parse_json(row) for row in text.split("\n") if row])


def _parse_nanoseconds(text: str) -> int:
    whole, _, fraction = text.removesuffix("Z").partition(".")
    return int(parse_unix_time(f"{whole}Z")) * _NANO + int(fraction.ljust(9, "0"))
