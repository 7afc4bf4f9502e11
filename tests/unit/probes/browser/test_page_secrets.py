"""The spans that a screenshot masks are those that the text hides, and a trace hides them too."""

import io
import json
import zipfile

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.browser import page_secrets, page_traces
from clusterspec.probes.browser.urls import format_url

TOKEN, KNOWN = "k7Qw2zR9mX4vB8nL3pT6yH1c", "plum kettle orbit"
REDACTOR = Redactor([("password", KNOWN)])


@given(st.lists(st.sampled_from([TOKEN, KNOWN, "Tulip", "Key:", "jar", "(not shown)", "\x1b", "\n"])))
def test_no_secret_is_outside_the_spans(words):
    characters = list(text := " ".join(words))
    for start, end in page_secrets.find_hidden_spans(text, ["Tulip"], REDACTOR.text):
        characters[start:end] = "#" * (end - start)
    assert not {*"".join(characters).replace("#", " ").split()} & {TOKEN, "Tulip", *KNOWN.split()}


def test_only_the_secret_is_in_the_span():
    assert page_secrets.find_hidden_spans(f"Key {TOKEN} made", [], REDACTOR.text) == [(4, 28)]


def test_a_trace_loses_tokens_and_pictures_but_keeps_its_own_identifiers():
    page, digest = f"page@{'1a' * 16}", f"{'2b' * 20}.html"
    line = {"pageId": page, "_sha1": digest, "html": ["P", {"title": TOKEN}, f"Key {TOKEN}"]}
    with zipfile.ZipFile(buffer := io.BytesIO(), "w") as trace:
        trace.writestr("trace.trace", json.dumps(line))
        trace.writestr(f"resources/{digest}", f"<p>{TOKEN} {KNOWN}</p>")
        trace.writestr("resources/code.png", "pixels")
    with zipfile.ZipFile(io.BytesIO(page_traces.redact_page_trace(buffer.getvalue(), REDACTOR))) as kept:
        assert kept.namelist() == ["trace.trace", f"resources/{digest}"]
        assert json.loads(kept.read("trace.trace")) == {
            **line,
            "html": ["P", {"title": "not-shown-0"}, "Key not-shown-0"],
        }
        assert kept.read(f"resources/{digest}") == b"<p>not-shown-0 [redacted: password]</p>"


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("route=/sql", "route=/sql"),
        ("name=Jar+u0123456789", "name=Jar+u0123456789"),
        ("token=/sql", "…"),
        (f"route=/reset/{TOKEN}", "…"),
    ],
)
def test_a_url_keeps_what_tells_pages_apart(query, expected):
    assert format_url(f"https://app.test/?{query}") == f"https://app.test/?{expected}"
