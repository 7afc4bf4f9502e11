"""YAML with lines."""

from clusterspec.bootstrap.repository.reading import yamls
from clusterspec.bootstrap.repository.values import find_line, get
from clusterspec.core.jsonobjects import walk_values

TEXT = """\
# a comment
kind: A
spec:
  list:
    - name: one
    - name: two
  empty:
---
kind: B
base: &base {a: 1, b: 2}
over:
  <<: *base
  b: 3
when: 2025-12-10
on: yes
"""


def test_parsed_values_keep_their_line_numbers() -> None:
    (first, second), unread = yamls.parse_documents("file.yaml", TEXT)
    assert not unread
    assert (first.line, second.line) == (2, 9)
    assert first.at("spec", "list", 1, "name").line == 6
    assert str(first.at("spec", "list", 7)) == "file.yaml:4", (
        "what is not there has the line of what is above it"
    )
    assert get(first.body, "spec", "list", -1, "name") == "two"
    assert get(first.body, "spec", "empty", default="none") == "none"
    assert second.body["over"] == {"a": 1, "b": 3}
    assert find_line(second.body, "over", "a") == 10
    assert (second.body["when"], second.body["on"]) == ("2025-12-10", True)
    assert [path for path, value in walk_values(first.body) if value == "one"] == [
        ("spec", "list", 0, "name")
    ]


def test_documents_before_an_error_are_read() -> None:
    (document,), (unread,) = yamls.parse_documents("file.yaml", "kind: A\n---\nkind: [\n")
    assert document.body == {"kind": "A"}
    assert (unread.kind, unread.place.line) == ("yaml", 4)
    assert "it is not YAML" in unread.why


def test_a_template_is_reported_as_a_template_and_not_as_invalid_yaml() -> None:
    _, (unread,) = yamls.parse_documents("file.yaml", "kind: A\nname: {{ .Values.name }}\n")
    assert "a template rather than YAML" in unread.why


def test_a_repeated_anchor_is_accepted_and_resolves_to_its_latest_value() -> None:
    documents, unread = yamls.parse_documents(
        "f.yaml", "first: 1\n---\na: &x 1\nb: &x 2\nc: *x\n---\nlast: 1\n"
    )
    assert not unread
    assert [each.body for each in documents] == [{"first": 1}, {"a": 1, "b": 2, "c": 2}, {"last": 1}]
