"""The event streams of several layers that one procedure applies."""

import json
from pathlib import Path

from clusterspec.bootstrap.rebuild import streams

WHEN = "2026-01-02T03:04:05.000000Z"


def message(kind: str, **more: object) -> str:
    return json.dumps({"type": kind, "@timestamp": WHEN, **more})


def ended(kind: str, address: str, action: str) -> str:
    return message(kind, hook={"resource": {"addr": address}, "action": action, "elapsed_seconds": 2})


ONE = [
    message("version"),
    ended("apply_complete", "data.a.b", "read"),
    ended("apply_complete", "a.b", "create"),
    message(
        "diagnostic",
        diagnostic={"severity": "error", "summary": "Bad", "detail": "hunter2", "address": "a.b"},
    ),
]
TWO = [message("version"), ended("apply_errored", "c.d", "delete"), '{"type": "cut']


def test_apply_log_is_reduced_to_addresses_times_and_error_summaries(tmp_path: Path) -> None:
    (tmp_path / "log").write_text("\n".join(["a script's own line", *ONE, *TWO]))
    first, second = streams.split_applies(tmp_path / "log")
    (phase,) = streams.parse_phase_events(first, "build", "01")
    assert (phase.unit, phase.seconds, phase.outcome, phase.detail) == ("a.b", 2, "ready", "create")
    assert [phase.outcome for phase in streams.parse_phase_events(second, "build", "02")] == ["failed"]
    assert streams.list_errors(first) == ["a.b: Bad"]


def test_only_a_failed_null_resource_can_be_removed_from_the_state(tmp_path: Path) -> None:
    kinds = {'vm.a["b.null_resource.c"]': "vm", "module.a.null_resource.b": "null_resource"}
    lines = [
        message("provision_errored", hook={"resource": {"addr": address, "resource_type": kind}})
        for address, kind in kinds.items()
    ]
    (tmp_path / "log").write_text("\n".join(lines))
    assert streams.failed_commands(streams.read_messages(tmp_path / "log")) == {"module.a.null_resource.b"}
