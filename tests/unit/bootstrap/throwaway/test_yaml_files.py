"""Saving a file does not change what Kubernetes reads from it."""

import json

import pytest
import yaml

from clusterspec.bootstrap.throwaway.rewrite import editing, yaml_files


def rewrite(text):
    return yaml_files.format_documents(yaml_files.parse(text))


@pytest.mark.parametrize(
    "scalar", ["on", "no", "0o755", "0755", "1e3", "1.10", "12:30", "2020-01-01", "${PORT}"]
)
def test_rewriting_keeps_the_text_of_a_scalar_and_whether_it_is_quoted(scalar):
    assert rewrite(f"plain: {scalar}\nquoted: '{scalar}'\n") == f'plain: {scalar}\nquoted: "{scalar}"\n'


@pytest.mark.parametrize(
    "text",
    [
        "a: |\n  one\n    two\n\nb: |+\n  kept\n\n",
        'a: " lead\\n\\ttab \\n"\nb: ""\nc: ~\nd: "null"\n',
        "a: one\n  two\n\n  three\n",
        '"on": 1\n"8080": x\nü: 😀\n',
        "a: !!str 12\nb: !!int '12'\nc: []\nd: {}\n",
        "base: &base {a: 1, b: 2}\nmerged: {b: 3, <<: *base}\nlist: {<<: [*base, {a: 9, c: 4}]}\n",
        "- op: add\n---\n---\nkind: A\n",
    ],
)
def test_rewriting_a_document_keeps_its_values(text):
    assert list(yaml.safe_load_all(rewrite(text))) == list(filter(None, yaml.safe_load_all(text)))


def test_a_repeated_anchor_has_its_latest_value():
    assert yaml_files.parse("a: &x one\nb: *x\nc: &x two\nd: *x\n") == [
        {"a": "one", "b": "one", "c": "two", "d": "two"}
    ]


def test_a_change_to_an_alias_leaves_the_anchor_alone():
    (document,) = yaml_files.parse("a: &x {key: one}\nb: *x\n")
    document["b"]["key"] = "two"
    assert document["a"] == {"key": "one"}


@pytest.mark.parametrize("text", ["a: [", "a: *missing", "a: {{ template }}", "[" * 5000])
def test_invalid_yaml_is_parsed_as_no_documents(text):
    assert yaml_files.parse_if_valid(text) == []


def test_a_json_file_is_rewritten_as_json():
    text = '{\n\t"port": 80, "text": "80", "on": true, "none": null}'
    assert json.loads(yaml_files.format_file("a.json", yaml_files.parse(text))) == json.loads(text)


def test_a_list_object_is_expanded_into_its_items():
    documents = yaml_files.parse("kind: List\nitems: [{kind: A}]\n---\nkind: AllowList\n---\n- text\n")
    assert [manifest["kind"] for manifest in yaml_files.iter_manifests(documents)] == ["A", "AllowList"]


def test_a_merge_joins_lists_of_tables_by_name_and_replaces_other_lists():
    target = {"env": [{"name": "A", "value": "1"}, {"name": "B"}], "args": ["x"]}
    editing.merge_fields(target, {"env": [{"name": "A", "value": "2"}, {"name": "C"}], "args": ["y"]})
    assert target == {"env": [{"name": "A", "value": "2"}, {"name": "B"}, {"name": "C"}], "args": ["y"]}


@pytest.mark.parametrize(
    ("pointer", "left"), [("/a~1b/0", [2]), ("/a~1b/2", None), ("/a~1b/0/x", None), ("/a/b", None)]
)
def test_a_json_pointer_removes_a_field_only_if_it_exists(pointer, left):
    manifest = {"a/b": [1, 2]}
    assert editing.remove_field(manifest, pointer) == bool(left)
    assert manifest == {"a/b": left or [1, 2]}
