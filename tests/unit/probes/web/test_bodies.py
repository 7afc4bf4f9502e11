"""Responses that exceed a limit keep their status, and no check passes on the part that was read."""

from dataclasses import replace

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.core.json_limits import JsonTooDeep, load_first_json, load_json
from clusterspec.probes.network import greeting
from clusterspec.probes.outcomes import CannotObserve, Malformed, TimedOut
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import fail_if_stalled, read_available, read_json_object
from clusterspec.probes.web.pages import Page


@pytest.fixture
def fetch_unfinished(here, talking):
    def fetch(head):
        def talk(connection):
            connection.recv(999)
            connection.sendall(b"HTTP/1.1 200 OK\r\n" + head)
            connection.recv(1)

        return http.get(here, f"http://127.0.0.1:{talking(talk)}/", timeout=0.5)

    return fetch


def test_a_body_of_exactly_the_limit_is_complete(here, web):
    web.replies["/"] = (200, b"12345")
    assert http.get(here, web.url, max_bytes=5).body == b"12345"


@pytest.mark.parametrize(
    "read",
    [lambda reply: reply.body, lambda reply: reply.text, read_json_object],
    ids=["body", "text", "JSON"],
)
def test_a_body_over_the_size_limit_keeps_its_status_but_cannot_be_read(here, web, read):
    web.replies["/"] = (404, b"{}   ")
    response = replace(http.get(here, web.url, max_bytes=4), seconds=1.0)
    assert (response.status, response.headers["content-length"]) == (404, "5")
    assert fail_if_stalled(response) is response
    with pytest.raises(CannotObserve, match="HTTP 404: its body is larger than the limit"):
        read(response)


def test_a_truncated_page_can_be_described_and_recorded(here, web):
    web.replies["/"] = (200, b"<p>private text")
    page = Page(web.url, http.get(here, web.url, max_bytes=10))
    assert "larger than the limit" in str(page)
    assert page.barrier.kind == "none"
    assert "private" not in str(facts.encode(page))
    assert facts.decode(facts.encode(page.response)).status == 200


@pytest.mark.parametrize(
    "head",
    [b"\r\nstart", b"Content-Length: 99\r\n\r\nstart", b"Transfer-Encoding: chunked\r\n\r\n5\r\nstart\r\n"],
    ids=["until closed", "length", "chunked"],
)
def test_a_stalled_body_keeps_its_status_and_counts_as_a_timeout(fetch_unfinished, head):
    response = fetch_unfinished(head)
    assert (response.status, read_available(response)) == (200, b"start")
    assert Page("http://wiki.test/", response).barrier.kind == "unclear"
    with pytest.raises(CannotObserve, match=r"did not end within the limit of 0\.5 s"):
        response.json()
    assert fail_if_stalled(response) == TimedOut()
    assert str(fail_if_stalled(response)) == "HTTP 200, but the body did not end within 0.5 s"


def test_a_body_that_cannot_be_decompressed_is_not_checked(here, talking):
    def talk(connection):
        connection.recv(999)
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Encoding: compress\r\nContent-Length: 2\r\n\r\nab")

    with pytest.raises(CannotObserve, match="Content-Encoding compress"):
        _ = http.get(here, f"http://127.0.0.1:{talking(talk)}/").text


@pytest.mark.parametrize(("opening", "closing"), [("[", "]"), ('{"a":', "}")])
@pytest.mark.parametrize("load", [load_json, load_first_json])
def test_json_nested_deeper_than_100_levels_is_rejected(opening, closing, load):
    assert load(f"{opening * 100}1{closing * 100}")
    for depth in (101, 100_000):
        with pytest.raises(JsonTooDeep, match="limit of 100 levels"):
            load(f"{opening * depth}1{closing * depth}")


def test_a_deeply_nested_json_greeting_is_malformed():
    assert isinstance(greeting.parse(200, b"[" * 100_000), Malformed)


def test_a_download_of_20_mib_is_complete_by_default(here, web):
    web.replies["/"] = (200, bytes(20 * 2**20))
    assert len(http.get(here, web.url).body) == 20 * 2**20


@pytest.mark.parametrize(
    ("body", "expected"), [(b"status: healthy", True), (b"unhealthy", True), (b"status: down", False)]
)
def test_has_finds_a_text_even_inside_a_word(body, expected):
    assert Page("https://app.test/", http.Response(200, {}, body)).has("healthy") is expected
