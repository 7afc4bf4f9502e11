"""What a run prints while it runs, and the durations that are made of it."""

import json

import pytest

from bench import durations
from clusterspec.target.progress import reference
from tests.collection.conftest import FEATURE, STEPS

LATE = """\
    from clusterspec.target.secret import Secret
    from clusterspec.runner.display.progress import log_detail
    log_detail(pytestconfig, "it has read hunter2-hunter2")
    Secret("late", "hunter2-hunter2")
    assert kettle["degrees"] > 900, "[red]cold[/red] \\x1b[2J hunter2-hunter2"
"""


def test_a_log_has_units_phases_and_failures_but_no_line_for_a_scenario_that_passes(suite):
    suite.add(
        "water/kettle",
        FEATURE.replace("It is hot", "It is cold"),
        STEPS.replace(
            'hot(kettle):\n    assert kettle["degrees"] > 90\n', f"hot(kettle, pytestconfig):\n{LATE}"
        ),
    )
    suite.add("water/pot", FEATURE.replace("conformance", "disruptive"))
    lines = suite.run().stdout.lines
    begin = lines.index("building the lab: 0 of 3 units ready")
    assert [" ".join(each.split()) for each in lines[begin + 1 : begin + 9]] == [
        "00-persistent-auth/keys ready 0.2 s",
        "01-infrastructure/etcd ready 0.2 s",
        "02-services/metallb ready 0.2 s",
        "conformance: 0 of 1 scenarios finished",
        "FAIL It is cold [water-kettle-3]: [red]cold[/red] [redacted: late]",
        "Step: Then it is hot (features/water/kettle.feature:6)",
        "disruptive: 0 of 1 scenarios finished",
        "removing the lab: after a second Ctrl-C, the next run removes it",
    ]
    (details,) = suite.root.glob("reports/out/runs/*/progress.log")
    assert f"; details: {details.relative_to(suite.root)}" in lines[-1]
    assert "it has read [redacted: late]" in details.read_text()
    assert "PASS It is hot [water-pot-3]" in details.read_text()


def test_a_first_run_uses_the_shipped_durations_and_can_update_them(suite, monkeypatch):
    shipped = reference.ReferenceTimings(
        reference.benchmark_machine(), 120.0, scenarios={"water-kettle-3": 480.0}
    )
    file, load = suite.root / "reference.json", reference.load
    monkeypatch.setattr(reference, "load", lambda: shipped)
    monkeypatch.setattr(reference, "FILE", file)
    monkeypatch.setattr("clusterspec.target.progress.display._MIN_OBSERVED_SECONDS", 0.0)
    suite.add("water/kettle")
    # Durations of other scenarios, as a check of a repository leaves them, must not be taken for all.
    suite.write("cache/clusterspec/durations/fake.json", json.dumps({"decision-one": 0.1}))
    suite.write(
        "cache/clusterspec/logs/durations.json", json.dumps({"etcd": {"seconds": 9, "packages": [0, 7]}})
    )
    assert "building the lab: 0 of 3 units ready, about 10 min left" in suite.run().stdout.lines
    assert durations.main([str(suite.root / "reports/out")]) == 0
    renewed = load(file)
    assert renewed.artifacts == {"etcd": reference.Artifact(9, [0, 7])}
    assert (sorted(renewed.units), sorted(renewed.commands)) == (
        ["etcd", "keys", "metallb"],
        ["lab-up", "run"],
    )
    assert renewed.scenarios["water-kettle-3"] < 480


def test_reference_durations_are_not_updated_from_an_incomplete_run(suite, capsys, monkeypatch):
    monkeypatch.setattr(reference, "FILE", suite.root / "reference.json")
    suite.add("water/kettle")
    assert suite.run("--trouble", "broken").ret == pytest.ExitCode.TESTS_FAILED
    assert durations.main([str(suite.root / "reports/out")]) == 1
    assert "is no complete run on a new lab" in capsys.readouterr().err


def test_no_time_estimate_is_shown_while_a_long_phase_has_no_durations(suite):
    def outline(tag, rows):
        table = "".join(f"      | {each} |\n" for each in ("row", *range(rows)))
        text = FEATURE.replace("conformance", tag).replace(
            "Scenario: It is hot", "Scenario Outline: <row> is hot"
        )
        return f"{text}\n    Examples:\n{table}"

    suite.add("water/kettle", outline("conformance", 12))
    suite.add("water/pot", outline("disruptive", 11))
    known = {f"water-kettle-3[{each}]": 60.0 for each in range(12)}
    suite.write("cache/clusterspec/durations/fake.json", json.dumps(known))
    assert "conformance: 0 of 12 scenarios finished" in suite.run().stdout.lines
