"""Text, numbers, and records as JSON."""

import json
import math
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.record import codec
from clusterspec.reports.record.codec import Malformed
from clusterspec.reports.record.model import Observation, Run, Scenario, Step, Verdict
from tests.unit.reports.demonstration import demonstration
from tests.unit.reports.made import run, scenario, step


@given(st.text(st.characters()))
def test_sanitized_text_is_valid_in_utf8_and_xml(said: str) -> None:
    cleaned = text.sanitize_text(said)
    cleaned.encode()
    element = ET.Element("a")
    element.text = cleaned
    read = ET.fromstring(ET.tostring(element)).text or ""
    assert read == cleaned
    assert text.sanitize_text(cleaned) == cleaned


def test_sanitize_escapes_control_characters_and_strips_terminal_sequences() -> None:
    assert (
        text.sanitize_text("a\x00b\x1b[1;31mred\x1b[0m\r\nc\u202ed\udc80\ttab")
        == "a\\x00bred\nc\\u202ed\\udc80\ttab"
    )
    assert text.sanitize_text("link \x1b]8;;http://x\x07here\x1b]8;;\x07") == "link here"


@pytest.mark.parametrize(
    ("seconds", "said"),
    [
        (0, "0 s"),
        (0.0851, "85 ms"),
        (0.9996, "1.0 s"),
        (4.21, "4.2 s"),
        (59.96, "1 min 00 s"),
        (125, "2 min 05 s"),
        (3720, "1 h 02 min"),
    ],
)
def test_durations_are_formatted_with_a_suitable_unit(seconds: float, said: str) -> None:
    assert text.format_duration(seconds) == said


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [
        (0, (0, "s")),
        (0.5, (0.5, "s")),
        (60, (1, "min")),
        (90, (90, "s")),
        (5400, (90, "min")),
        (7200, (2, "h")),
    ],
)
def test_a_duration_gets_the_largest_unit_that_needs_no_rounding(seconds: float, expected: object) -> None:
    assert text.find_exact_unit(seconds, {1: "s", 60: "min", 3600: "h"}) == expected


def test_the_marker_of_a_truncated_text_counts_towards_the_limit() -> None:
    assert text.truncate_end("abcdef", 6) == "abcdef"
    assert text.truncate_end("abcdefg", 6) == "abcd …"
    assert text.truncate_end("abcdefg", 6, " ...") == "ab ..."


def test_sizes_are_formatted_in_binary_units() -> None:
    assert [text.format_size(each) for each in (12, 2048, 3.1 * 2**30, 5 * 2**40)] == [
        "12 bytes",
        "2.0 KiB",
        "3.1 GiB",
        "5.0 TiB",
    ]


def test_timestamps_are_formatted_and_parsed_as_utc() -> None:
    noon = datetime(2025, 12, 10, 12, 0, 0, 250_000, timezone(timedelta(hours=2)))
    assert text.format_timestamp(noon) == "2025-12-10T10:00:00.250Z"
    assert text.parse_utc_time("2025-12-10T10:00:00.250Z") == noon
    assert text.parse_utc_time("2025-12-10T10:00:00") == datetime(2025, 12, 10, 10, tzinfo=UTC)
    assert text.parse_utc_time("soon") is None
    assert text.format_display_time("soon") == "soon"


def test_text_helpers_join_lists_end_sentences_and_take_the_first_line() -> None:
    assert text.join_with_and([]) == "none"
    assert text.join_with_and(["a"]) == "a"
    assert text.join_with_and(["a", "b", "c"]) == "a, b and c"
    assert text.join_with_and(list("abcdefgh")) == "a, b, c, d, e and 3 more"
    assert text.ensure_full_stop(" it broke ") == "it broke."
    assert text.ensure_full_stop("did it?") == "did it?"
    assert text.first_line("\n \n  x\ny") == "x"
    assert len(text.first_line("x" * 1000)) == 240


def test_a_run_round_trips_through_json(tmp_path: Path) -> None:
    made = demonstration(tmp_path, Redactor())
    assert codec.from_json(Run, json.loads(json.dumps(codec.to_json(made)))) == made


def test_missing_fields_get_defaults_and_unknown_fields_are_ignored() -> None:
    read = codec.from_json(Scenario, {"id": "a", "feature": "b", "name": "c", "of the future": 1})
    assert read == Scenario("a", "b", "c")
    assert read.verdict is Verdict.UNKNOWN


def test_an_unrecognized_verdict_is_read_as_unknown() -> None:
    assert (
        codec.from_json(Step, {"keyword": "Then", "text": "x", "verdict": "PASSED"}).verdict
        is Verdict.UNKNOWN
    )


@pytest.mark.parametrize(
    ("data", "where"),
    [
        ([], "Run: Input should be an object"),
        ({"id": "a", "cluster": "b", "target": "c"}, "Run.started: Field required"),
        ({"id": 1, "cluster": "b", "target": "c", "started": "d"}, "Run.id: Input should be a valid string"),
        (
            {"id": "a", "cluster": "b", "target": "c", "started": "d", "seconds": "1"},
            "Run.seconds: Input should be a valid number",
        ),
        (
            {"id": "a", "cluster": "b", "target": "c", "started": "d", "scenarios": {}},
            "Run.scenarios: Input should be a valid array",
        ),
        (
            {"id": "a", "cluster": "b", "target": "c", "started": "d", "scenarios": [{"id": "x"}]},
            "Run.scenarios.0.feature: Field required",
        ),
        (
            {"id": "a", "cluster": "b", "target": "c", "started": "d", "facts": {"x": []}},
            "Run.facts.x",
        ),
        ({"id": "a", "cluster": "b", "target": "c", "started": "d", "schema": 99}, "the run has schema 99"),
    ],
)
def test_an_invalid_record_is_rejected_with_the_field_path(data: object, where: str) -> None:
    with pytest.raises(Malformed) as raised:
        codec.from_json(Run, data)
    assert where in str(raised.value)


def test_nan_is_written_as_zero_and_infinity_is_rejected() -> None:
    assert codec.to_json(run(seconds=math.nan))["seconds"] == 0.0
    with pytest.raises(ValueError, match="JSON"):
        codec.from_json(Step, {"keyword": "a", "text": "b", "seconds": math.inf})
    assert codec.map_text(step("Then a", seconds=math.nan), str.upper, facts=list).seconds == 0.0


def test_undecodable_bytes_are_escaped() -> None:
    assert codec.from_json(Step, {"keyword": "Then", "text": "caf\udce9"}).text == "caf\\udce9"


def test_map_text_changes_every_text_but_no_verdict() -> None:
    made = scenario("name", steps=(step("Then pass", observations=(Observation("pass", "b", "c"),)),))
    changed = codec.map_text(made, str.upper, facts=list, spare=frozenset({"feature_file"}))
    assert (changed.name, changed.verdict, changed.feature_file) == ("NAME", Verdict.PASS, made.feature_file)
    assert changed.steps[0].observations == (Observation("PASS", "B", "C"),)
    assert changed.tags == ("CONFORMANCE",)
