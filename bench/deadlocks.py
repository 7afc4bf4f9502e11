"""Score the check for bootstrap deadlocks on the public commits in ``deadlocks.toml``."""

import argparse
import subprocess
import tempfile
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from clusterspec.bootstrap.repository.decision import Violation
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.rules.manifests.bootstrap_has_no_deadlock import DECISION

CASES = Path(__file__).with_suffix(".toml")


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Check each commit once. ``--repository`` is a folder with a clone named OWNER+NAME of each repository."""
    if args.repository is None:
        raise OSError("--repository is missing")
    cases, figures = tomllib.loads(CASES.read_text(encoding="utf-8")), dict[str, float]()
    for group in ("known", "further", "development", "blind", "fresh"):
        reported_count = cleared_count = 0
        for case in cases[group]:
            clone, commit = args.repository / case["repository"].replace("/", "+"), case["commit"]
            is_reported = _reports_deadlock(_list_errors(clone, f"{commit}^"), case["expected"])
            is_cleared = is_reported and not _reports_deadlock(_list_errors(clone, commit), case["expected"])
            reported_count, cleared_count = reported_count + is_reported, cleared_count + is_cleared
            outcome = "named" if is_cleared else "also reported after the fix" if is_reported else "missed"
            print(f"{case['repository']} {commit}: {outcome}", flush=True)  # noqa: T201
        figures[f"{group} fixes named, of {len(cases[group])}"] = reported_count
        figures[f"{group} fixes named, and not reported after the fix"] = cleared_count
    errors = [
        f"{case['repository']}: {error}"
        for case in cases["maintained"]
        for error in _list_errors(args.repository / case["repository"].replace("/", "+"), case["commit"])
    ]
    print(*errors, sep="\n")  # noqa: T201
    yield figures | {"errors in maintained repositories": len(errors)}


def _reports_deadlock(errors: Sequence[str], expected: Sequence[str]) -> bool:
    return any(all(word in error for word in expected) for error in errors)


def _list_errors(clone: Path, revision: str) -> list[str]:
    archive = subprocess.run(["git", "-C", clone, "archive", revision], capture_output=True, check=False)
    if archive.returncode:
        raise OSError(f"{clone}: {archive.stderr.decode(errors='replace').strip()}")
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        repository = read(Path(folder), kinds=("yaml", "rendered"))
        findings = (finding for finding in DECISION.check(repository) if isinstance(finding, Violation))
        return sorted({finding.found for finding in findings if not finding.note})
