"""Tests that start programs; the related unit tests are in tests/unit/bootstrap/repository/test_yaml.py."""

from pathlib import Path

from tests.unit.bootstrap.repository.made import repository


def test_unknown_tags_are_accepted_and_deep_nesting_does_not_crash_the_reader(tmp_path: Path) -> None:
    read = repository(tmp_path, {"a.yaml": "secret: !vault abc\n", "b.yaml": "[" * 3000 + "]" * 3000})
    assert read.documents[0].body == {"secret": "abc"}
    assert {each.place.file for each in read.unread} <= {"b.yaml"}
