"""``python -m bench.argo CHECKOUT``: compare our verdicts with Argo CD's on its health check test data.

CHECKOUT is a clone of github.com/argoproj/argo-cd. Each object in ``resource_customizations`` is checked in
isolation, as by ``check --snapshot``, with the clock set to one hour after its latest timestamp.
"""

import argparse
import json
import re
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any, cast

import yaml

from clusterspec.check import health
from clusterspec.check.health.operators.status_fields import KNOWN_STATE
from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube.status import parse_timestamp

_COLOURS = ("red", "warning", "green")
_EXPECTED_COLOURS = {"Healthy": "green", "Suspended": "green", "Degraded": "red"}
_TARGET_AGREEMENT = {"Healthy": 0.99, "Degraded": 0.85}
_CLOCK_OFFSET = timedelta(hours=1)
# notAfter, renewalTime, nextScheduleTime, expiration
_FUTURE_TIME_KEY = re.compile(r"(?i)^next|notAfter|renewal|expir|valid")


@dataclass(frozen=True, slots=True)
class Case:
    """A test object. name: its file, below ``resource_customizations``. verdict: Argo CD's."""

    name: str
    verdict: str
    item: JsonObject


EvaluatedCases = Sequence[tuple[Case, tuple[Finding, ...]]]


def cases(folder: Path) -> Iterator[Case]:
    """Yield the test objects listed in every ``health_test.yaml`` below a folder."""
    for listing in sorted(folder.rglob("health_test.yaml")):
        for test in _first_document(listing)["tests"]:
            path = listing.parent / (test.get("inputPath") or test["inputpath"])
            manifest = _first_document(path)
            manifest["metadata"] = {"name": "unnamed", **(manifest.get("metadata") or {})}
            yield Case(str(path.relative_to(folder)), test["healthStatus"]["status"], manifest)


def _first_document(path: Path) -> JsonObject:
    documents = yaml.load_all(path.read_text(encoding="utf-8"), yaml.CSafeLoader)
    # The YAML loader parses timestamps, but the API returns them as strings.
    return json.loads(json.dumps(next(filter(None, documents)), default=_as_text))


def _as_text(time: date) -> str:
    return time.isoformat().replace("+00:00", "Z")


def _find_timestamps(node: object) -> Iterator[datetime]:
    if isinstance(node, dict):
        for key, value in cast("JsonObject", node).items():
            if not _FUTURE_TIME_KEY.search(key):
                yield from _find_timestamps(value)
    elif isinstance(node, list):
        for value in cast("list[Any]", node):
            yield from _find_timestamps(value)
    elif isinstance(node, str) and "T" in node and (time := parse_timestamp(node)):
        yield time


def findings(case: Case) -> tuple[Finding, ...]:
    """Check one test object in isolation and return its findings."""
    last = max(_find_timestamps([case.item["metadata"], case.item.get("status")]), default=datetime.now(UTC))
    # One object of a kind does not show that there is no other.
    return health.list_confirmed_findings(
        health.snapshot_from_objects([case.item], taken=last + _CLOCK_OFFSET, complete={})
    )


def colour(case_findings: Sequence[Finding]) -> str:
    """Return "red", "warning" or "green"."""
    if any(finding.level == "problem" for finding in case_findings):
        return "red"
    return "warning" if case_findings else "green"


def _format_table(evaluated: EvaluatedCases) -> Iterator[str]:
    counts = Counter((case.verdict, colour(case_findings)) for case, case_findings in evaluated)
    yield f"{'Argo CD says':<14}" + "".join(f"{name:>9}" for name in _COLOURS)
    for verdict in sorted({case.verdict for case, _ in evaluated}):
        yield f"{verdict:<14}" + "".join(f"{counts[verdict, name]:>9}" for name in _COLOURS)


def _format_agreement(evaluated: EvaluatedCases) -> Iterator[str]:
    for verdict, aim in _TARGET_AGREEMENT.items():
        expected_colour = _EXPECTED_COLOURS[verdict]
        results = [case_findings for case, case_findings in evaluated if case.verdict == verdict]
        by_all = sum(colour(case_findings) == expected_colour for case_findings in results)
        by_status = sum(
            colour([finding for finding in case_findings if finding.check == "conditions"]) == expected_colour
            for case_findings in results
        )
        total = max(len(results), 1)
        yield (
            f"{verdict}: {by_all / total:.1%} {expected_colour} in all scenarios, "
            f"{by_status / total:.1%} in objects-ready "
            f"alone; the aim is {aim:.0%}"
        )
    degraded = (
        case_findings
        for case, case_findings in evaluated
        if case.verdict == "Degraded" and colour(case_findings) == "red"
    )
    by_entry = sum(
        all(finding.rule is KNOWN_STATE for finding in case_findings) for case_findings in degraded
    )
    yield f"Of the Degraded that are red, {by_entry} are so by an entry of operators.toml"


def _format_disagreements(evaluated: EvaluatedCases) -> Iterator[str]:
    for case, case_findings in evaluated:
        if _EXPECTED_COLOURS.get(case.verdict, colour(case_findings)) != colour(case_findings):
            yield ": ".join(
                (f"{case.verdict}, {colour(case_findings)}", case.name, *map(str, case_findings[:1]))
            )


def main(arguments: Sequence[str] | None = None) -> int:
    """Print the confusion matrix and the agreement rates."""
    parser = argparse.ArgumentParser(prog="python -m bench.argo", description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument(
        "--list", action="store_true", help="list the objects on which clusterspec and Argo CD disagree"
    )
    options = parser.parse_args(arguments)
    folder = options.checkout / "resource_customizations"
    evaluated = [(case, findings(case)) for case in cases(folder)]
    if not evaluated:
        parser.error(f"{folder} has no health_test.yaml; name a checkout of argoproj/argo-cd")
    lines = (
        *_format_table(evaluated),
        *_format_agreement(evaluated),
        *(_format_disagreements(evaluated) if options.list else ()),
    )
    sys.stdout.write("\n".join(lines) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
