"""The checks of a response read its text, and pass neither on a part of the body nor on a CSRF rejection."""

import gzip
import inspect
from types import SimpleNamespace

import pytest

from clusterspec.journeys.shared import any_website
from clusterspec.journeys.steps import http_responses
from clusterspec.journeys.steps.comparisons import parse_comparison
from clusterspec.journeys.steps.csrf_checks import CSRF_ADVICE, is_csrf_scenario
from clusterspec.journeys.steps.field_filters import OTHER_SPELLING
from clusterspec.journeys.steps.http_client import Exchange, Request
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import Truncation
from clusterspec.probes.web.body_text import body_has_words
from clusterspec.probes.web.csrf import CSRF_EXPLANATION
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.pages import Page
from clusterspec.runner.fixtures import journey as journey_fixtures

URL = "https://app.example.org/"
VPS = SimpleNamespace(name="the VPS")
HTML, JSON, PLAIN = "text/HTML", "application/JSON", "text/plain"
CSRF = '{"message": "CSRF token invalid"}'
LIMIT = "its body is larger than the limit of 16 MiB"


def respond(body, content_type=None, status=200, **headers):
    headers |= {"content-type": content_type} if content_type else {}
    return Response(status, headers, body.encode() if isinstance(body, str) else body)


def truncate(start):
    return http._TruncatedResponse(200, {}, b"", 0.0, None, Truncation(LIMIT, start))


def check(response, *steps, title="", lacks_login=False):
    """Run steps of the form "PART[:SELECTOR] -> COMPARISON". Return the detail of the first failure, or "pass"."""
    request = SimpleNamespace(node=SimpleNamespace(stash=pytest.Stash()))
    written = [SimpleNamespace(name=f"the response {step.replace(' -> ', ' ')}") for step in steps]
    journey_fixtures.pytest_bdd_before_scenario(request, SimpleNamespace(name=title, steps=written))
    journey = inspect.unwrap(journey_fixtures.journey)(request, SimpleNamespace(values={}))
    exchange = Exchange(Request("DELETE", URL, None, VPS, None), response, URL, lacks_login=lacks_login)
    for step in steps:
        part, comparison = step.split(" -> ")
        kind, _, selector = part.partition(":")
        result = http_responses._evaluate(
            journey, exchange, http_responses._Part(kind, selector), parse_comparison(comparison, str)
        )
        assert result.response == Response(response.status)
        if not result.passed:
            return result.detail
        assert result.detail == ""
    return "pass"


@pytest.mark.parametrize(
    ("body", "content_type", "text", "is_shown", "is_absent"),
    [
        ("<p>Can&#39;t connect</p>", HTML, "Can't connect", True, False),
        (r'{"error": "f\u00fcr J\u00fcrgen"}', JSON, "für Jürgen", True, False),
        (r'"Can\u2019t"', None, "Can't", True, False),
        (r'{"a": "f\u00fcr"}', None, "für", True, False),
        (r'["f\u00fcr"]', None, "für", True, False),
        (r'"f\u00fcr"', PLAIN, "für", False, False),
        ("für", PLAIN, "\u00c3\u00bc", False, True),
        ("Fehler&shy;meldung", None, "Fehlermeldung", True, False),
        ("Can\u2019t", PLAIN, "Can't", True, False),
        ("Can't", PLAIN, "Can\u2019t", True, False),
        ('<img alt="R&amp;D">', HTML, "R&D", True, False),
        ("Acc<b>ess</b>\n denied", HTML, "Access denied", True, False),
        ("<a>Acc<b>ess</b></a>", "application/xml", "Access", True, False),
        ("a &amp; b", HTML, "a &amp; b", True, False),
        ("Acc<b>ess</b>", PLAIN, "Access", False, False),
        ("R&amp;D", JSON, "R&D", False, False),
        (r"f\u00fcr", HTML, "für", False, False),
        ("R&amp;amp;D", HTML, "R&D", False, False),
        ("a%20b", HTML, "a b", False, False),
        ("1<sup>2</sup>", HTML, "12", False, False),
        ("<td>1</td><td>2</td>", HTML, "12", False, True),
        ("it's", HTML, "\u2019", False, True),
        ("ab", HTML, "\u00ad", False, True),
        ("für".encode("utf-16"), f"{PLAIN}; charset=utf-8", "für", True, False),
        ("für".encode("utf-16-le"), PLAIN, "für", False, False),
        ("5 €".encode("cp1252"), f"{PLAIN}; Charset=ISO-8859-1", "5 €", True, False),
        ("für".encode("cp1252"), PLAIN, "für", False, False),
        (b"Can\x92t", PLAIN, "Can't", False, False),
        ("für", f"{PLAIN}; charset=koi8-r", "für", False, False),
        ("ошибка".encode("cp1251"), PLAIN, "error", False, True),
        ('<meta charset="koi8-r">ошибка'.encode("koi8-r"), HTML, "ошибка", True, False),
        ('<meta charset="koi8-r">ошибка', PLAIN, "ошибка", True, False),
        ('<meta charset="koi8-r">ошибка', f"{HTML}; charset=utf-8", "ошибка", True, False),
        ('<meta charset="utf-16">für', HTML, "für", True, False),
        ("für", f"{PLAIN}; charset=unknown", "für", True, False),
        ("für", f"{PLAIN}; charset=base64", "für", True, False),
        ("für", f"{PLAIN}; charset=idna", "für", True, False),
        (b"\xff ok", PLAIN, "ok", True, False),
    ],
)
def test_body_is_decoded_by_content_type_before_text_is_matched(
    body, content_type, text, is_shown, is_absent
):
    response = respond(body, content_type)
    assert (check(response, f'body -> contains "{text}"') == "pass") is is_shown
    assert (check(response, f'body -> does not contain "{text}"') == "pass") is is_absent
    assert (check(response, f"text matching:{text} -> does not exist") == "pass") is is_absent


@pytest.mark.parametrize(
    "check_text", ['body -> does not contain "{}"', "text matching:{} -> does not exist"]
)
@pytest.mark.parametrize("text", ["ошибка", "успех"])
def test_absence_of_non_ascii_text_is_unknown_in_an_undeclared_encoding(check_text, text):
    with pytest.raises(CannotObserve, match="neither UTF-8 nor in an encoding that it declares"):
        check(respond("ошибка".encode("cp1251"), PLAIN), check_text.format(text))


@pytest.mark.parametrize(
    ("body", "text", "is_found"),
    [
        ("", "", True),
        ("Fehler&shy;meldung", "Fehlermeldung", True),
        ("Acc<b>ess</b> denied", "Access denied", True),
        (r'"f\u00fcr"', "für", True),
        ("Can\u2019t", "Can't", True),
        ("a &amp; b", "a &amp; b", True),
        ('<img alt="R&amp;D">', "R&D", True),
        ("<!-- build 7 -->", "<!-- build", True),
        ("a(b)c", "(b)", True),
        ("a<!-- -->b", "ab", True),
        ("a\u00a0b", "\u00a0", True),
        ("a b", "\u00a0", False),
        ("un&shy;healthy", "healthy", False),
        ("not&nbsp;healthy", "healthy", False),
        ("not <b>healthy</b>", "healthy", False),
        ("<em>Not</em> healthy", "healthy", False),
        ("<em>Not</em> healthy", "Not healthy", True),
        ("<em>Not</em> healthy", "<em>Not</em>", True),
        ("v1.25.3", "1.25", False),
        ("(okay", "(ok", False),
    ],
)
def test_answers_with_step_matches_the_displayed_text(body, text, is_found):
    assert any_website._has_content(Page(URL, respond(body)), text) is is_found


@pytest.mark.parametrize(
    ("body", "text", "is_found"),
    [
        ("<pre>java.lang.NullPointerException</pre>", "Exception", True),
        ('{"version":"v1.25.3"}', "1.25", True),
        ("<!-- not healthy -->", "healthy", True),
        ("R&amp;D", "R&D", True),
        ("R&amp;D", "R&amp;D", True),
        ("exception", "Exception", False),
    ],
)
@pytest.mark.filterwarnings("ignore:Page.has returns")
def test_page_has_method_matches_a_case_sensitive_substring(body, text, is_found):
    assert Page(URL, respond(body)).has(text) is is_found


@pytest.mark.parametrize(
    ("response", "step", "expected"),
    [
        (respond("ok"), 'body -> is "ok"', "pass"),
        (respond("ok"), 'body -> is "no"', ", and the body is “ok”"),
        (respond("ok"), 'body -> is not "ok"', ", and the body is “ok”"),
        (respond("%6fk"), 'body -> is not "ok"', f"; {OTHER_SPELLING}, and the body is “%6fk”"),
        (respond("%6fk"), 'body -> does not match "ok"', f"; {OTHER_SPELLING}, and the body is “%6fk”"),
        (
            respond("%6fk"),
            "text matching:ok -> does not exist",
            ' with the text matching "ok" in another spelling',
        ),
        (respond("ok"), "text matching:o(k) -> does not exist", ', and the text matching "o(k)" is “k”'),
        (respond("ok"), "text matching:o(x)? -> does not exist", "pass"),
        (respond("ok"), 'text matching:ok -> is "ok"', "pass"),
        (respond("ok"), "text matching:no -> exists", ' without the text matching "no"'),
        (respond("no", status=400), "header:ETag -> exists", ' without the header "ETag": “no”'),
        (respond("", etag="J\u00c3\u00bcrgen"), 'header:ETag -> is "Jürgen"', "pass"),
        (respond("", etag="a"), "header:a -> does not exist", "pass"),
        (
            respond("", etag="a%20b"),
            'header:ETag -> does not contain "a b"',
            f'; {OTHER_SPELLING}, and the header "ETag" is “a%20b”',
        ),
        (respond('{"a": "it\u2019s"}'), 'field:a -> contains "it\'s"', "pass"),
        (respond('{"a": "x"}'), 'field:a -> contains "\u00ad"', ', and the field "a" is “x”'),
        (respond('{"a": "x"}'), 'field:a -> contains "y"', ', and the field "a" is “x”'),
        (respond('{"a": "xy"}'), 'field:a -> is "x"', ', and the field "a" is “xy”'),
        (respond('{"a": "\u00c3\u00bc"}'), 'field:a -> is "ü"', ', and the field "a" is “\u00c3\u00bc”'),
        (respond('{"a": 1}'), "field:a -> is not 1", ', and the field "a" is 1'),
        (respond('{"a": 1}'), "field:a -> is not 2", "pass"),
        (respond('{"a": 1}'), "field:a -> is 2", ', and the field "a" is 1'),
        (respond('{"token": "x"}'), "field:token -> is empty", ', and the field "token" is (not shown)'),
        (
            respond('["%61"]'),
            "field:[?@=='a'] -> does not exist",
            f"; {OTHER_SPELLING}, and the field \"[?@=='a']\" is []",
        ),
        (respond('["b"]'), "field:[?@=='a'] -> does not exist", "pass"),
        (respond("no"), "field:a -> does not exist", " with a body that is not JSON: “no”"),
        (respond("1"), "field:length(@) -> is 0", " with JSON of another structure: “1”"),
        (respond(b"%PDF-1.7"), 'body -> is not "a"', "pass"),
        (
            respond("", status=300),
            'body -> does not contain "a"',
            ", which does not prove an absence; if this status is intended, check it first",
        ),
        (respond("", status=500), "status -> is 500", "pass"),
        (respond("", status=500), 'status -> matches "^[25]"', "pass"),
        (respond("", status=500), "status -> is 200", ""),
        (
            respond("", status=500),
            "status -> is not 503",
            "; a server error only passes a step that expects it",
        ),
        (
            respond("", status=500),
            "status -> is at least 400",
            "; a server error only passes a step that expects it",
        ),
    ],
)
def test_a_failed_check_names_its_cause(response, step, expected):
    assert check(response, step) == expected


def test_an_expected_status_makes_an_error_page_checkable():
    assert check(respond("gone", status=404), "status -> is 404", 'body -> does not contain "a"') == "pass"
    assert "not prove" in check(respond("gone", status=404), 'body -> is "gone"', 'body -> is not "a"')


@pytest.mark.parametrize("status", [401, 403])
def test_denial_check_fails_if_the_user_sent_no_credential(status):
    advice = "; the user sent no credential, so sign in first or write `an anonymous user`"
    assert check(respond("", status=status), f"status -> is {status}", lacks_login=True) == advice
    assert check(respond("", status=status), f"status -> is {status}") == "pass"


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        ("status -> is 200", "pass"),
        ("header:ETag -> does not exist", "pass"),
        ('body -> contains "für"', "pass"),
        ('body -> does not contain "für"', ", and the body is “für \ufffd”"),
    ],
)
def test_truncated_response_is_checked_if_the_part_that_was_read_suffices(step, expected):
    assert check(truncate("für ü".encode()[:-1]), step) == expected


@pytest.mark.parametrize(
    "step",
    [
        'body -> contains "end"',
        'body -> does not contain "end"',
        'body -> does not match "end"',
        'body -> is "start"',
        'body -> is not "start"',
        'body -> matches "start$"',
        "field:a -> does not exist",
        "text matching:end -> does not exist",
    ],
)
def test_check_that_needs_the_truncated_part_is_unknown(step):
    with pytest.raises(CannotObserve, match=LIMIT):
        check(truncate(b"start"), step)


def test_a_match_at_the_very_end_of_a_truncated_body_is_unknown():
    assert body_has_words(truncate(b"status ok"), "status")
    with pytest.raises(CannotObserve, match=LIMIT):
        body_has_words(truncate(b"status ok"), "ok")


@pytest.mark.parametrize(
    "step", ['body -> does not contain "secret"', "text matching:secret -> does not exist"]
)
def test_a_negative_text_check_on_a_compressed_body_is_unknown(step):
    with pytest.raises(CannotObserve, match="its body is a gzip file, whose compressed text is not searched"):
        check(respond(gzip.compress(b"secret " * 9, mtime=0)), step)


@pytest.mark.parametrize(
    "step",
    ["status -> is 403", "status -> is not 200", "status -> is at least 400", 'body -> contains "invalid"'],
)
def test_a_csrf_rejection_makes_a_permission_check_unknown(step):
    with pytest.raises(CannotObserve) as raised:
        check(respond(CSRF, status=403), step, title="A guest with a CSRF token cannot delete")
    reason = f"{CSRF_EXPLANATION} (HTTP 403); {CSRF_ADVICE}"
    assert str(raised.value) == str(CannotObserve(f"the permissions for DELETE {URL}", VPS.name, reason))


def test_a_failed_write_names_the_csrf_rejection():
    assert check(respond(CSRF, status=403), "status -> is 201") == f": “{CSRF}”; {CSRF_EXPLANATION}"
    assert check(respond(CSRF, status=403), 'body -> does not contain "CSRF"').endswith(CSRF_EXPLANATION)


@pytest.mark.parametrize(
    ("status", "title", "steps"),
    [
        (403, "", ['body -> contains "CSRF"', "status -> is 403", "status -> is at least 400"]),
        (403, "", ['field:message -> is "CSRF token invalid"', "status -> is 403"]),
        (403, "", ["status -> is 403", 'body -> contains "CSRF token"']),
        (403, "A write without a CSRF token is rejected", ["status -> is 403"]),
        (403, "", ['header:Server -> is "app"', "field:message -> exists"]),
        (419, "", ["status -> is 419"]),
    ],
)
def test_a_scenario_about_csrf_passes_on_the_rejection(status, title, steps):
    assert check(respond(CSRF, status=status, server="app"), *steps, title=title) == "pass"


@pytest.mark.parametrize(
    "steps",
    [
        ['the request header "X-CSRF-Token" is "{csrf}"', "the response status is 403"],
        ['the response body contains "_csrf"', "the response status is 403"],
        ['the response body does not contain "CSRF"', "the response status is 403"],
        ["the response status is 403", 'the response body contains "CSRF"', "the response status is 403"],
    ],
)
def test_mentioning_a_csrf_token_does_not_make_a_permission_test_a_csrf_scenario(steps):
    assert not is_csrf_scenario("A guest cannot delete", steps)


def serve(monkeypatch, response):
    def request(vantage, _method, url, *, verify, **_):
        assert (vantage, url, verify) == (VPS, URL, "ca.pem")
        return response

    monkeypatch.setattr(http, "request", request)


@pytest.mark.parametrize(
    ("status", "body", "message"),
    [
        (401, CSRF, f"whether {URL} denies access from the VPS.*{CSRF_EXPLANATION}"),
        (403, CSRF, f"whether {URL} denies access from the VPS.*{CSRF_EXPLANATION}"),
        (200, "<title>Sign in</title>", f"whether the application serves {URL} from the VPS.*login page"),
    ],
)
def test_an_ambiguous_response_makes_status_and_login_checks_unknown(monkeypatch, status, body, message):
    serve(monkeypatch, respond(body, status=status))
    with pytest.raises(CannotObserve, match=message):
        any_website._fetch_status(VPS, URL, "ca.pem", status)
    with pytest.raises(CannotObserve, match="requires a login"):
        any_website._fetch_login(VPS, URL, "ca.pem", "")


@pytest.mark.parametrize(
    ("status", "body", "expected", "result_type"),
    [
        (403, "Forbidden", 403, Response),
        (419, CSRF, 419, Response),
        (200, "<title>Sign in</title>", 403, Response),
        (200, "<title>Sign in</title><button>Sign in</button>", 200, Page),
    ],
)
def test_a_response_with_the_expected_status_is_accepted_unless_it_is_a_login_page(
    monkeypatch, status, body, expected, result_type
):
    serve(monkeypatch, respond(body, status=status))
    assert type(any_website._fetch_status(VPS, URL, "ca.pem", expected)) is result_type
