"""A recording that ends early is judged as far as it goes. It is never green, and what it lacks is no problem."""

import gzip
import json
import random

import pytest

from clusterspec.check import health
from clusterspec.check.health.snapshots.omissions import Omitted
from clusterspec.cli import main
from tests.apiserver.objects import READY
from tests.unit.check.health.recordings import (
    CAUSE,
    CRASH,
    as_json,
    as_yaml,
    cluster,
    colour,
    dumped,
    left_out,
    listed,
    loaded,
    of_kind,
    tarred,
    typed,
    zipped,
)


def backwards(items):
    """What refers to something comes first, so that a cut takes away what it needs."""
    return listed(items[::-1])


def one_file_each(items, write=as_json):
    return {str(number): write(item) for number, item in enumerate(items[::-1])}


FORMS = {
    "JSON": lambda items: as_json(backwards(items)).encode(),
    "JSON in one line": lambda items: json.dumps(items[::-1]).encode(),
    "JSON in UTF-16": lambda items: as_json(backwards(items)).encode("utf-16"),
    "YAML": lambda items: as_yaml(backwards(items)).partition("\nkind: List")[0].encode(),
    "gzip": lambda items: gzip.compress(as_yaml(backwards(items)).encode()),
    "tar": lambda items: tarred(one_file_each(items), "").rstrip(b"\0"),
    "tar of YAML": lambda items: tarred(one_file_each(items, as_yaml), "").rstrip(b"\0"),
    "tar.gz": lambda items: tarred(one_file_each(items)),
    "tar.gz of one file": lambda items: tarred({"all": as_json(backwards(items))}),
    "our own": lambda items: json.dumps(health.to_json(health.snapshot_from_objects(items[::-1]))).encode(),
}


@pytest.mark.parametrize("form", FORMS)
def test_a_truncated_dump_of_a_healthy_cluster_is_unknown(tmp_path, form):
    content, colours = FORMS[form](cluster(READY)), []
    # The last bytes of a compressed tar hold only its padding.
    for end in random.Random(form).sample(range(len(content) - 40), 30):
        try:
            colours.append(colour(loaded(tmp_path, content[:end])))
        except health.Unreadable:
            assert end < len(content) * 0.7
    assert set(colours) == {"unknown"}


@pytest.mark.parametrize("form", FORMS)
def test_a_problem_before_the_truncation_is_found(tmp_path, form):
    content = FORMS[form](cluster())
    snapshot = loaded(tmp_path, content[: len(content) * 9 // 10])
    assert "CrashLoopBackOff" in [finding.reason for finding in health.list_confirmed_findings(snapshot)]
    assert "ends early" in health.from_json(health.to_json(snapshot)).incomplete


@pytest.mark.parametrize("is_in_a_tar", [False, True])
def test_a_truncated_zip_file_is_unreadable_because_its_index_is_at_the_end(tmp_path, is_in_a_tar):
    content = zipped(one_file_each(cluster(READY)))
    for end in random.Random(0).sample(range(100, len(content) - 40), 10):
        with pytest.raises(health.Unreadable, match="damaged or incomplete"):
            loaded(tmp_path, tarred({"inner": content[:end]}, "") if is_in_a_tar else content[:end])


def test_a_truncated_typed_yaml_list_still_yields_its_complete_items(tmp_path):
    items = cluster()
    text = as_yaml(typed(items[::-1], "Pod"))
    snapshot = loaded(tmp_path, text[: text.rindex("phase")])
    assert [ref.name for ref in snapshot.of("Pod")] == ["web-0"]


@pytest.mark.parametrize("write", [as_json, as_yaml])
@pytest.mark.parametrize("end", ["", "password=can", "==== END lo", "error: unexpected EOF\n"])
def test_a_dump_truncated_in_a_log_keeps_the_complete_lines(tmp_path, write, end):
    snapshot = loaded(tmp_path, write(listed(cluster())) + dumped(CRASH).partition("==== END")[0] + end)
    assert CAUSE in snapshot.logs[0].text
    assert "can" not in snapshot.logs[0].text
    assert snapshot.incomplete == "it ends within a log"


@pytest.mark.parametrize("write", [as_json, as_yaml])
@pytest.mark.parametrize(
    ("before", "after", "verdict", "lines"),
    [
        ("", "Cluster info dumped to standard output\n", "green", 0),
        ("ada@nuc:~$ kubectl cluster-info dump\n", "[ada@nuc ~]$ exit\n", "green", 2),
        ("", "That is all: thanks: a lot\n  Ada\n", "green", 2),
        ("", 'Error from server (Forbidden): pods is forbidden: User "ada"\n', "unknown", 1),
        ("", "error: You must be logged in to the server\n", "unknown", 1),
        ("", "==== START logs for cont", "unknown", 0),
    ],
)
def test_non_object_lines_around_the_objects_are_counted_as_skipped(
    tmp_path, write, before, after, verdict, lines
):
    items = cluster(READY)
    snapshot = loaded(tmp_path, before + write(listed(items)) + after)
    assert (len(snapshot.objects), colour(snapshot)) == (len(items), verdict)
    assert left_out(snapshot).get(Omitted.FOREIGN_LINE.value, 0) == lines


@pytest.mark.parametrize(
    ("write", "whole", "broken"), [(as_json, '"9090"', '"90'), (as_yaml, "'9090'", "a: b: [")]
)
def test_one_damaged_object_does_not_prevent_reading_the_others(tmp_path, write, whole, broken):
    items = cluster(READY)
    snapshot = loaded(tmp_path, write(listed(items)).replace(whole, broken))
    assert (len(snapshot.objects), colour(snapshot)) == (len(items) - 1, "unknown")
    assert "is damaged at line" in snapshot.incomplete


def test_a_file_that_lacks_its_beginning_makes_a_recording_incomplete(tmp_path):
    items = cluster(READY)
    files = {"nodes": as_json(listed(of_kind(items, "Node"))), "pods": as_json(listed(items))[-900:]}
    assert colour(loaded(tmp_path, files)) == "unknown"


def test_invalid_utf8_in_a_log_does_not_prevent_reading_the_dump(tmp_path):
    content = (as_json(listed(cluster())) + dumped(f"?\n{CRASH}")).encode().replace(b"?", b"\xff")
    assert health.list_confirmed_findings(loaded(tmp_path, content))[0].message.endswith(CAUSE)


def test_the_without_command_is_unknown_on_an_incomplete_snapshot(tmp_path, capsys):
    (tmp_path / "dump").write_text(as_json(listed(cluster(READY))) + dumped(CRASH)[:-70])
    assert main(["without", "nuc", f"--snapshot={tmp_path}/dump"]) == 2
    assert "the snapshot is incomplete: it ends within a log" in capsys.readouterr().err


def test_the_backups_command_is_unknown_on_an_incomplete_snapshot(tmp_path, capsys):
    (tmp_path / "dump").write_text(as_json(listed(cluster(READY))) + dumped(CRASH)[:-70])
    assert main(["backups", f"--snapshot={tmp_path}/dump"]) == 2
    assert "the snapshot is incomplete: it ends within a log" in "".join(capsys.readouterr())


@pytest.mark.parametrize("items", ["5", "{first: 1}", "text"])
def test_an_unrelated_file_whose_items_are_no_list_is_skipped(tmp_path, items):
    (tmp_path / "cluster.yaml").write_text(as_yaml(listed(cluster(READY))))
    (tmp_path / "values.yaml").write_text(f"kind: menu\nitems: {items}\n")
    assert colour(health.load(tmp_path)) == "green"
