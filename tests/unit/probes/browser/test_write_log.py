"""Which failed requests count as lost writes, decided without a browser."""

import json

import pytest

from clusterspec.probes.browser import launch, refused_writes
from clusterspec.probes.browser.data_record import DataRecord, WritePattern

TEXT = 'Boil "two" eggs & tea'


def send(log, path, status, body="", *, method="POST", is_own=True):
    write = log.add_write(
        method, f"https://app.test{path}", body.encode(), action=log.action_count, is_own=is_own
    )
    write.status, write.failure, write.ended_at = status, "status" if status >= 400 else "", write.started_at
    return write


def act(log=None, text=""):
    log = log or DataRecord()
    log.begin_action()
    log.add_text(text)
    return log


def list_problems(log):
    refusals = refused_writes.list_refusals(log)
    return [refusal.write.url.removeprefix("https://app.test") for refusal in refusals]


@pytest.mark.parametrize(
    "body",
    [
        TEXT,
        json.dumps({"a": [{"b": TEXT}]}),
        "t=Boil+%22two%22+eggs+%26+tea",
        '<p>Boil "two" eggs &amp; tea</p>',
    ],
)
def test_a_client_error_counts_only_with_the_typed_text(body):
    log = act(text=TEXT)
    send(log, "/other", 404, "something else")
    send(log, "/save", 403, body)
    assert list_problems(log) == ["/save"]


def test_a_text_in_the_url_counts_until_it_has_been_sent():
    log = act(text="notes")
    send(log, "/files/notes", 403, method="MKCOL")
    send(log, "/files/notes", 403, method="MKCOL")
    assert len(list_problems(log)) == 2
    send(log, "/files/notes", 201, method="MKCOL")
    send(log, "/files/notes/preview", 404)
    assert list_problems(log) == []


def test_a_text_that_an_endpoint_got_before_it_was_typed_is_no_evidence():
    log = DataRecord()
    send(log, "/ping", 404, '{"version": 1}')
    send(act(log, "1"), "/ping", 404, '{"version": 1}')
    send(log, "/amount", 422, '{"amount": 1}')
    assert list_problems(log) == ["/amount"]


@pytest.mark.parametrize(
    ("second", "expected"),
    [("mutation { remove(id: 1) }", []), ("{ notes { id } }", ["/graphql"])],
)
def test_only_the_same_operation_makes_up_for_a_failure(second, expected):
    log = act()
    send(log, "/graphql", 500, json.dumps({"query": "mutation { remove(id: 1) }"}))
    send(log, "/graphql", 200, json.dumps({"query": second}))
    assert list_problems(log) == expected


def test_the_user_may_correct_a_refused_text():
    log = act(text="too short")
    send(log, "/save", 422, "too short")
    send(log, "/save", 200, "heartbeat")
    assert list_problems(log) == ["/save"]
    send(act(log, "long enough"), "/save", 200, "long enough")
    assert list_problems(log) == []


def test_another_origin_counts_if_the_page_authenticates_there():
    log = act()
    send(log, "/event", 500, is_own=False)
    send(log, "/api", 500, is_own=True)
    assert list_problems(log) == ["/api"]


def test_a_page_that_was_only_opened_has_no_failed_write():
    log = DataRecord()
    send(log, "/views", 500)
    assert list_problems(log) == []


@pytest.mark.parametrize(
    ("target", "status", "expected"),
    [
        ("/a/b", 0, True),
        ("POST /a/*", 500, True),
        ("https://app.test/a/b?c=d", 0, True),
        ("/a", 0, False),
        ("PUT /a/b", 0, False),
        ("/a/b", 403, False),
        ("/a/.", 0, False),
    ],
)
def test_a_pattern_selects_by_method_path_and_status(target, status, expected):
    assert WritePattern(target, status).matches(send(act(), "/a/b?c=d", 500)) is expected


@pytest.mark.parametrize(("has_shell", "is_kept"), [(True, True), (False, False)])
def test_the_full_browser_gets_a_short_tmpdir_even_without_a_window(monkeypatch, has_shell, is_kept):
    monkeypatch.setattr(launch.shutil, "which", lambda _name: has_shell)
    assert (launch.choose_tmpdir("/x" * 40, headed=False) == "/x" * 40) is is_kept
    assert launch.choose_tmpdir("/x", headed=False) == "/x"
