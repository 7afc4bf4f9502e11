"""Library steps neither pass without evidence, nor raise a false alarm, nor show a secret."""

from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.steps import object_fields, placeholders
from clusterspec.journeys.steps.browser_sessions import BrowserSessions
from clusterspec.journeys.steps.canaries import CHECK_STEP, CREATE_STEP
from clusterspec.journeys.steps.comparisons import parse_comparison, search_field
from clusterspec.journeys.steps.http_client import Exchange, is_secret_name
from clusterspec.journeys.steps.http_requests import send_request
from clusterspec.journeys.steps.http_responses import check_response
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.workloads import check_command_output
from clusterspec.probes.web.http import Response
from clusterspec.runner.collection.definitions import is_defined
from clusterspec.runner.linting.canary_collection import relies_on_skipped_setup
from clusterspec.target.secret import Secret
from tests.unit.journeys.test_library import parse_steps

POD, VALUE = Ref("Pod", "wiki", "wiki"), "amber-heron-compass"
STATUS = {
    "items": [{"type": "Degraded", "status": "True", "age": 1}, {"type": "Ready", "age": 5}],
    "none": [],
}
BASIC, LOGIN = '"alice" uses basic authentication', '"alice" is signed in to "https://git.test"'
GET, HEADER = 'she sends GET to "/a"', 'the request header "Authorization" is "{credentials.git}"'


@pytest.fixture
def journey():
    return Journey(MagicMock(values={}), str, Secret)


@pytest.mark.parametrize(
    ("field", "passing", "failing"),
    [
        ("items[?type=='Degraded'].status", 'is "True"', 'is not "True"'),
        ("items[?type=='Degraded']", "exists", "does not exist"),
        ("items[?type=='Lost']", "does not exist", "exists"),
        ("items | [?type=='Lost']", "does not exist", "exists"),
        ("items[?type=='Lost'].status", "is empty", 'is not "True"'),
        ("items[].type", 'matches "^Ready$"', 'does not match "^Ready$"'),
        ("items[].age", "is at most 5", "is at least 5"),
        ("items[].age", 'is "[1, 5]"', "is 1"),
        ("none", "exists", "does not exist"),
        ("typo[].age", "does not exist", "is empty"),
    ],
)
def test_a_filter_result_is_compared_element_by_element(field, passing, failing):
    value = search_field(f"status.{field}", {"status": STATUS})
    assert [parse_comparison(written, str).holds(value) for written in (passing, failing)] == [True, False]


def test_list_value_is_rejected_in_a_url_path():
    with pytest.raises(ValueError, match="is a list"):
        placeholders.expand_url("/notes/{id}", lambda _name: [7])


def test_placeholder_is_rejected_in_a_su_script():
    with pytest.raises(ValueError, match="the shell would interpret"):
        placeholders.expand_argv("su git -c 'gitea {name}'", str)


@pytest.mark.parametrize(("comparison", "save_as"), [("exists", None), (None, "checksum")])
def test_empty_command_output_fails_exists_and_cannot_be_saved(journey, comparison, save_as):
    with pytest.raises(AssertionError, match="the command output"):
        check_command_output(journey, [(POD, "")], comparison, save_as)


@pytest.mark.parametrize(("name", "shown"), [("token", "[redacted: token]"), ("version", VALUE)])
def test_a_token_from_a_command_is_redacted(journey, name, shown):
    check_command_output(journey, [(POD, VALUE)], None, name)
    assert journey.hide_secrets(journey.get_value(name)) == shown


def test_indexed_token_field_is_recognized_as_a_secret_name():
    assert is_secret_name("items[].token | [0]")
    assert not is_secret_name("items[].name | [0]")


@pytest.mark.parametrize(
    ("variable", "field", "save_as", "is_shown"),
    [
        ("DB_PASSWORD", "env[0].value", "saved", False),
        ("BOT_TOKEN", "env[?name=='BOT_TOKEN'].value | [0]", "saved", False),
        ("MODE", "env[0].value", "token", False),
        ("MODE", "env[?name=='MODE'].value | [0]", "saved", True),
    ],
)
def test_a_secret_in_an_object_is_not_shown(monkeypatch, journey, variable, field, save_as, is_shown):
    monkeypatch.setattr(object_fields.resources, "find_served_kinds", lambda *_: [MagicMock(namespaced=True)])
    api = SimpleNamespace(get=lambda *_, **__: {"env": [{"name": variable, "value": VALUE}]})
    results = []

    def eventually(observe, *_, **__):
        results.append(observe())

    object_fields.check_field(journey, eventually, api, field, "Pod", "wiki/wiki", None, save_as, None)
    assert journey.get_value(save_as) == VALUE
    assert [VALUE in str(*results), VALUE in journey.hide_secrets(VALUE)] == [is_shown] * 2


def test_a_page_counts_as_existing_only_if_another_user_has_opened_it(journey):
    sessions, session = BrowserSessions(journey, None, MagicMock(), {}, may_sign_out=False), MagicMock()
    session.window.status, session.window.page.url = 200, "https://git.test/notes"
    journey.act_as("alice")
    sessions.open_url(session, "https://git.test/notes")
    assert not sessions.was_opened_by_another_user("https://git.test/notes")
    journey.act_as("bob")
    assert sessions.was_opened_by_another_user("https://git.test/notes")


def test_prose_that_begins_with_afterwards_is_not_a_step():
    assert not is_defined("afterwards, nobody finds the runbooks.")
    assert is_defined(f"afterwards, {GET}")


@pytest.mark.parametrize(
    ("before", "creating", "checking", "is_mistake"),
    [
        ([], [BASIC], [GET], True),
        ([], [HEADER], [GET], True),
        ([], [LOGIN], ['"alice" opens "/a"'], True),
        ([], ['the base URL is "https://git.test"'], [GET], True),
        ([BASIC], ['"bob" sends POST to "/a"'], [GET], True),
        ([BASIC], ['the request header "Content-Type" is "image/png"'], [GET], False),
        ([], [LOGIN], [LOGIN, GET], False),
        ([], [BASIC, HEADER], ['an anonymous user sends GET to "/a"'], False),
        ([BASIC], ['"bob" uses basic authentication'], ['"alice" sends GET to "/a"'], False),
    ],
)
def test_canary_check_that_relies_on_skipped_setup_steps_is_detected(
    tmp_path, before, creating, checking, is_mistake
):
    text = "\n".join(f"And {step}" for step in (*before, CREATE_STEP, *creating, CHECK_STEP, *checking))
    assert relies_on_skipped_setup(parse_steps(tmp_path, text)) is is_mistake


def test_cleanup_request_fails_on_a_308_redirect_but_not_on_303(journey):
    def send_delete(status):
        client = SimpleNamespace(send=lambda request: Exchange(request, Response(status), request.url))
        omitted = dict.fromkeys(("user", "anonymous", "place", "follows", "body_format"))
        send_request(journey, client, MagicMock(), None, method="DELETE", url="http://git.test/a", **omitted)

    journey.record.is_cleaning_up = True
    send_delete(303)
    with pytest.raises(AssertionError, match="HTTP 308"):
        send_delete(308)


@pytest.mark.parametrize(
    ("status", "arguments", "message"),
    [
        (502, ("status", None, "is not 200"), "only passes a step that expects it"),
        (200, ("field", "[?name=='lost']", "exists"), r"is \[\]"),
    ],
)
def test_unexpected_server_error_or_empty_filter_result_fails_the_check(journey, status, arguments, message):
    exchange = Exchange(MagicMock(url="https://git.test"), Response(status, body=b'[{"name": "a"}]'), "")
    with pytest.raises(AssertionError, match=message):
        check_response(journey, SimpleNamespace(last=exchange), None, *arguments, None)
