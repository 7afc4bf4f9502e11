"""URLs, error bodies and page events are quoted briefly and without tokens."""

import pytest

from clusterspec.core.redaction import excerpts
from clusterspec.probes.browser.accessibility import measure_similarity
from clusterspec.probes.browser.activity import PageEvent, summarize_events
from clusterspec.probes.browser.urls import format_url
from clusterspec.probes.web.error_text import extract_error_text, is_error_document


@pytest.mark.parametrize(
    ("rest", "expected"),
    [
        ("", ""),
        ("?_task=mail&_mbox=INBOX&page=2", "?_task=mail&_mbox=INBOX&page=2"),
        ("?code=abc&state=open&tab=files", "?…&tab=files"),
        ("?id=8f3a9c1e&n1=123456&next=%2Fa%3Ftoken%3Db&k=word&bare", "?…"),
        ("#/projects/12/kQ9xZ2pLm?token=abc", "#/projects/12/…"),
        ("#access_token=abc", ""),
        ("#/access_token=abc", ""),
    ],
)
def test_formatted_url_omits_tokens_and_keeps_plain_parameters(rest, expected):
    assert format_url(f"https://app.test/{rest}") == f"https://app.test/{expected}"


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        ('{"status": "error", "errors": [{"message": "Locked", "token": "abc"}]}', "Locked"),
        ('{"title": ["is required"], "password": "abc"}', "title: is required"),
        (
            "<!DOCTYPE HTML><head><title>App</title></head><nav>Home</nav><p>Disk &amp; quota</p>",
            "Disk & quota",
        ),
        ("<html><div>Menu</div><main>Read-only</main>", "Read-only"),
        ('<html><div id="mainnav">Menu</div><div id="main">Read-only</div>', "Read-only"),
        ('{"success": 0, "errormsg": "Exists", "info": "x"}', "Exists"),
        ("<!doctype html><title>Bad Gateway</title>", "Bad Gateway"),
        ("expected <name>", "expected <name>"),
    ],
)
def test_the_error_message_is_extracted_from_a_response_body(body, expected):
    assert " ".join(extract_error_text(body).split()) == expected


@pytest.mark.parametrize(
    ("body", "is_error"),
    [
        ('{"errors": [{}]}', True),
        ('{"success": false}', True),
        ('{"status": "error"}', True),
        ('{"errors": [], "error": null, "status": {}, "ok": true}', False),
        ('["error"]', False),
        ("[" * 5000, False),
    ],
    ids=range(6),
)
def test_only_json_that_states_a_failure_is_an_error_document(body, is_error):
    assert is_error_document(body) is is_error


def test_errors_are_quoted_once_and_before_later_messages():
    events = [
        PageEvent(0, "HTTP 500 for POST /a", '{"message": "Disk is full"}', is_body=True, time=1),
        PageEvent(0, "the alert", "Error: Disk is full", time=2),
        PageEvent(0, "the alert", "Error", time=3),
        PageEvent(1, "the message", "Saving", time=4),
        PageEvent(1, "the message", "Idle", time=5),
    ]
    assert (
        summarize_events(events)
        == "the alert “Error: Disk is full”, HTTP 500 for POST /a, the message “Idle”"
    )


def test_secrets_are_redacted_from_a_quoted_response_body():
    event = PageEvent(0, "HTTP 400", f"<p>a<b>c is wrong, {'x1' * 10}</p>", is_body=True)
    with excerpts.use_replacer(lambda text: text.replace("a<b>c", "[redacted]")):
        assert event.describe() == "HTTP 400 “[redacted] is wrong, (not shown)”"


@pytest.mark.parametrize(
    ("wanted", "better", "worse"),
    [("Menu", "Sidebar menu toggle", "Mend"), ("Invite", "Invita", "Write"), ("New note", "Note", "Network")],
)
def test_a_label_with_a_shared_word_or_a_typo_ranks_as_more_similar(wanted, better, worse):
    assert measure_similarity(better, wanted) > measure_similarity(worse, wanted)
