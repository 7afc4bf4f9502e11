"""No way of shortening or quoting a text leaves a part of a secret, or a terminal escape."""

import pytest

from clusterspec.check.health.fields import to_single_line
from clusterspec.core import text
from clusterspec.core.redaction import excerpts
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.recorder.sentences import Writer
from clusterspec.probes.browser.activity import PageEvent
from clusterspec.target.inventory.problem import UserError

SECRET, TOKEN = "QWJZKVXQJWZVKQXJZW", "aL3rt9Token8Value7Qq6Ww"
CUTS = {
    "single line": (to_single_line, 300),
    "first line": (text.first_line, 240),
    "end": (lambda value: text.truncate_end(value, 100), 100),
    "middle": (lambda value: text.truncate_middle(value, 150)[0], 100),
    "tail": (lambda value: text.take_end(value[::-1].replace(SECRET[::-1], SECRET), 100), 100),
}
QUOTES = {
    "alert": lambda value: PageEvent(0, "the alert", value).describe(),
    "excerpt": lambda value: excerpts.make_page_excerpt(value, 300),
}


@pytest.mark.parametrize("name", CUTS)
def test_a_cut_through_a_known_secret_leaves_none_of_it(name):
    cut, position = CUTS[name]
    texts = [f"{'.' * start}{SECRET}{'.' * 900}" for start in range(position - len(SECRET) - 3, position)]
    assert any(set(cut(value)) & set(SECRET) for value in texts)
    with excerpts.use_replacer(Redactor([("s", SECRET)])._replace_known):
        assert [value for value in map(cut, texts) if set(value) & set(SECRET)] == []


@pytest.mark.parametrize("name", QUOTES)
def test_a_possible_secret_is_hidden_wherever_the_quote_ends(name):
    for start in range(170, 305):
        assert "aL3" not in QUOTES[name](f"{'.' * start} {TOKEN} and more")


@pytest.mark.parametrize(
    ("word", "is_secret"),
    [
        (TOKEN, True),
        ("550e8400-e29b-41d4-a716-446655440000", True),
        ("test-u0123456789", False),
        ("Donaudampfschifffahrtsgesellschaft", False),
        ("保存に失敗しました2回目の試行をしてくださいもう一度お試しください", False),
    ],
)
def test_quotes_and_the_recorder_agree_on_a_possible_secret(word, is_secret):
    assert {word not in quote(f"Your {word}") for quote in QUOTES.values()} == {is_secret}
    assert Writer(Redactor()).can_name(word) is not is_secret


@pytest.mark.parametrize("name", QUOTES)
def test_a_quote_has_no_terminal_escape(name):
    assert "Disk is full" in QUOTES[name]("\x1b]0;title\x07Disk \x1b[2Jis full")


def test_advice_stays_apart_from_its_error_on_one_line():
    assert text.collapse_lines(str(UserError("A is not set", "set A"))) == "A is not set; to do: set A"
