"""Reworded messages keep the digests that earlier releases wrote to baselines."""

import ast
import hashlib
import json
from pathlib import Path

import pytest

from clusterspec.bootstrap.repository import baseline
from clusterspec.bootstrap.repository.decision import Undetermined
from clusterspec.bootstrap.repository.rules.infrastructure.pools_are_exact import _describe_invalid_range
from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.reports.exports import sarif
from clusterspec.reports.exports.baseline_wording import SHARED, load_rewordings, restore_released_wording
from clusterspec.reports.record.model import Violation

REWORDINGS = [
    (rule, entry["current"], entry["released"])
    for rule, entries in load_rewordings().items()
    for entry in entries
]


def compute_digest(rule: str, message: str) -> str:
    return baseline.build_entry(
        rule, Undetermined(FileLocation("app.yaml"), "Deployment web", message)
    ).digest


def fill_wildcards(pattern: str) -> str:
    for number in range(pattern.count("*")):
        pattern = pattern.replace("*", f"value{number}", 1)
    return pattern


def test_sample_messages_keep_their_digests() -> None:
    """Each sample is a rule, a message in its current wording, and the digest from before it was reworded."""
    lines = Path(__file__).with_name("baseline_digests.jsonl").read_text(encoding="utf-8").splitlines()
    samples = [json.loads(line) for line in lines]
    assert samples
    assert [[rule, message, compute_digest(rule, message)] for rule, message, _ in samples] == samples


@pytest.mark.parametrize("suffix", ["", " (and 2 more: a, b)"])
def test_a_reworded_message_keeps_its_sarif_fingerprint(suffix) -> None:
    violation = Violation("waivers", "a.toml", 1, "web", f"is not needed any more: remove it{suffix}")
    released = f"waivers\0a.toml\0web\0is not needed any more: take it away{suffix}"
    assert sarif._fingerprint(violation) == hashlib.sha256(released.encode()).hexdigest()[:32]


def test_every_rewording_maps_back_to_its_released_text() -> None:
    for section, current, released in REWORDINGS:
        rule = "targets-exist" if section == SHARED else section
        assert restore_released_wording(rule, fill_wildcards(current)) == fill_wildcards(released)


def test_the_current_wording_of_every_entry_is_in_the_source() -> None:
    literals = "\n".join(
        node.value
        for file in Path(baseline.__file__).parent.rglob("*.py")
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8")))
        if isinstance(node, ast.Constant) and isinstance(node.value, str)
    )
    fragments = {fragment for _, current, _ in REWORDINGS for fragment in current.split("*")}
    assert {fragment for fragment in fragments if fragment not in literals} == set()


def test_a_helm_error_that_resembles_another_rules_message_is_unchanged() -> None:
    message = "the chart web is not rendered: 10.0.0/8 is not a valid CIDR"
    assert restore_released_wording("charts-render", message) == message


@pytest.mark.parametrize(
    ("text", "problem", "released"),
    [
        ("10.0.3.5/28", "has host bits set", "has host bits"),
        ("10.0.3.0/33", "is not a valid CIDR", "has host bits"),
        ("10.0.300.0/24", "is not a valid CIDR", "has host bits"),
        ("10.0.3.4-10.0.3.20/24", "is not a valid CIDR", "has host bits"),
        ("10.0.3.4-20", "is not a valid IP address or range", "is no network and no range"),
    ],
)
def test_an_invalid_pool_range_names_its_problem_and_keeps_its_digest(
    text: str, problem: str, released: str
) -> None:
    message = _describe_invalid_range(text)
    assert message == f"{text} {problem}"
    assert (
        compute_digest("pools-are-exact", message)
        == hashlib.sha256(f"{text} {released}".encode()).hexdigest()[:12]
    )
