"""The text of the worst night fits every channel, and nothing in it becomes a mention, a link or a tag."""

import re
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from markdown_it import MarkdownIt
from requests.adapters import HTTPAdapter

from clusterspec.core.text import wrap_in_code_fence
from clusterspec.nightly import heartbeat, messages, notifications
from clusterspec.target.inventory import Heartbeat
from clusterspec.target.secret import Secret
from tests.unit.nightly.services import CHECK, GATUS, TOKEN, Services
from tests.unit.nightly.test_channels import RED

QUOTED = "got <nil> & <@1> from @everyone, see #1 or [this](https://example.org/a) ``` \x1b[31m\udc80"
WORST = replace(RED, reasons=tuple(f"{QUOTED} {number} {'é<&✗' * 30}" for number in range(300)))
ACTIVE = re.compile(r"@\w|#\d|://|\]\(|\x1b")
CHATS = {
    "discord": f"discord://{'1' * 18}/{'a' * 64}",
    "pushover": f"pover://{'u' * 30}@{'a' * 30}",
    "telegram": "tgram://123456789:made-up/100",
}


@pytest.fixture
def chats(watchers: Services, monkeypatch: pytest.MonkeyPatch) -> Services:
    """Every request goes to the services on loopback, with its host as the beginning of its path."""
    send = HTTPAdapter.send

    def to_loopback(self: HTTPAdapter, request: Any, **options: Any) -> Any:
        request.url = f"{watchers.url}/{request.url.partition('://')[2]}"
        return send(self, request, **{**options, "proxies": {}})

    monkeypatch.setattr(HTTPAdapter, "send", to_loopback)
    return watchers


@pytest.mark.parametrize("chat", CHATS)
def test_oversized_message_is_truncated_and_escaped_for_each_chat_service(chats: Services, chat: str) -> None:
    notifications.notify(Secret("notifications", CHATS[chat]), WORST)
    said = chats.chats[chat]
    assert len(chats.asked) == 1
    assert said.replace("\\", "").startswith("core is red: got <nil> & ")
    assert re.search(r"and (29|30)\d more lines in the report$", said)
    assert not ACTIVE.search(said)


def test_healthchecks_and_gatus_get_the_first_failure_reasons_and_the_channel_errors(
    watchers: Services,
) -> None:
    problems = ("The issues failed.",)
    heartbeat.report_outcome(
        Heartbeat("healthchecks", watchers.url, "a"), Secret("a", CHECK), WORST, problems
    )
    heartbeat.report_outcome(
        Heartbeat("gatus", watchers.url + GATUS, "a"), Secret("a", TOKEN), WORST, problems
    )
    for _, said in (watchers.pings[0], watchers.results[0]):
        assert said.startswith("core is red: got <nil>")
        assert said.endswith("more lines in the report\n- The issues failed.")
        assert not ACTIVE.search(said)


@settings(derandomize=True, deadline=None, max_examples=60)
@given(st.text("a é✗\n`@<#1>", max_size=400), st.integers(10, 300))
def test_any_text_is_truncated_to_the_limit_and_fenced_as_one_code_block(said: str, limit: int) -> None:
    fitted = messages.truncate_message(said, limit)
    assert len(fitted.encode()) <= limit
    assert fitted == said or len(said.encode()) > limit
    (block,) = MarkdownIt().parse(wrap_in_code_fence(said))
    assert (block.type, block.content) == ("fence", f"{said}\n")
