"""The recorder's steps must parse back to the text that was recorded, and contain no secret."""

import re
from unittest.mock import Mock

import pytest

from clusterspec.cli import main
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.recorder.sentences import Reference, Step, Value, Writer, strip_possible_secrets
from clusterspec.journeys.recorder.transcript import Event, Transcript
from clusterspec.journeys.steps.declaration import capture_quoted, unescape_quotes
from clusterspec.journeys.steps.placeholders import expand_text

KNOWN, TYPED = "known-Secret-4711x", "typed-Secret-0815y"
BASE = "https://notes.example.org"


@pytest.fixture
def writer():
    return Writer(Redactor([("api", KNOWN)]), ["unique1234"], ["api"], lambda: [TYPED])


@pytest.mark.parametrize(
    "text",
    [
        'a "b"',
        "{name}",
        "{{name}}",
        "{credentials.api}",
        "${HOME}",
        r"C:\dir\file",
        r'\\"',
        "{ a }",
        "<b> # | ü",
    ],
)
def test_typed_text_is_read_back_unchanged(writer, text):
    notes, step = writer.format_step(Step("types {}", (Value(text),)))
    written = re.fullmatch(f"she types {capture_quoted('text')}", step)["text"]
    assert (notes, expand_text(unescape_quotes(written), {}.__getitem__)) == ([], text)


def test_trailing_backslash_is_doubled_with_a_note(writer):
    notes, step = writer.format_step(Step("types {}", (Value("a\\"),)))
    assert (len(notes), step) == (1, r'she types "a\\"')


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (Value("hunter2", "New password", is_secret=True), "{credentials.new-password}"),
        (Value(KNOWN, "Comment"), "{credentials.api}"),
        (Value(f"see {TYPED}", "Comment"), "{credentials.comment}"),
        (Value(TYPED, TYPED), "{credentials.secret}"),
        (Value("Test UNIQUE1234 and {unique}"), "Test {unique} and {unique}"),
    ],
)
def test_secrets_and_unique_words_become_placeholders(writer, value, expected):
    step = Step("fills in {} with {}", (Reference("Field"), value))
    assert writer.format_step(step)[1] == f'she fills in "Field" with "{expected}"'


@pytest.mark.parametrize("text", [f"Copy {KNOWN}", TYPED, "ghx0A1b2C3d4E5f6G7h8I9j0K", "a\x1b[31mb", "end\\"])
def test_text_with_a_secret_or_a_control_character_is_not_used_as_an_element_name(writer, text):
    assert writer.can_name("Delete unique1234")
    assert not writer.can_name(text)


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        (f"{BASE}/a?page=2#/list", '"/a?page=2#/list"'),
        (f"{BASE}/a?code=1&page=2", '"/a?page=2"'),
        (f"{BASE}/a?q={KNOWN}", '"/a"'),
        (f"{BASE}/#access_token=abc", '"/"'),
        (f"{BASE}.evil.example/a", f'"{BASE}.evil.example/a"'),
        ("https://alice:pw@other.example/", '"https://other.example/"'),
        (f"{BASE}/invite/{KNOWN}", None),
    ],
)
def test_secrets_are_removed_from_the_url_of_a_recorded_step(writer, url, expected):
    assert writer.format_step(writer.make_open_step(url, BASE))[1] == (
        f"she opens {expected}" if expected else ""
    )


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["notes.example.org"], "must begin with http://"),
        ([f'{BASE}/"'], "no space, quote or backslash"),
        (["https://alice:pw@notes.example.org"], "must not contain a user name"),
        ([BASE, "--step", "she clicks\n@disruptive"], "--step must be one line"),
        ([f"{BASE}:port"], "invalid host or port"),
        (["http://[::1"], "invalid host or port"),
        ([BASE, "--name", " "], "--name must be one line"),
    ],
)
def test_invalid_argument_is_refused_before_a_browser_starts(arguments, message, capsys):
    assert main(["record", *arguments]) == 4
    assert message in capsys.readouterr().err


@pytest.mark.parametrize("path", ["/invite/{}", "/#/reset/{}"])
def test_a_url_with_a_token_in_its_path_becomes_a_note(writer, path):
    token = "k3Jd9x0PqLm2Zt7Vb1Nw5"
    notes, step = writer.format_step(writer.make_open_step(BASE + path.format(token), BASE))
    assert (len(notes), step) == (1, "")
    assert token not in notes[0]


def test_an_invalid_inventory_is_reported_by_its_key(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr("clusterspec.probes.browser.launch.describe_obstacle", lambda **_: "")
    (tmp_path / "inventory.toml").write_text('[cluster]\nname = "app"\nprovider = "nothing"\n')
    assert main(["record", BASE, "--list", f"--inventory={tmp_path / 'inventory.toml'}"]) == 4
    assert "cluster.provider" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("rest", "expected"),
    [
        ("/invite?token=short&tab=files", "/invite?tab=files"),
        ("/invite?i=tK8invite4410Zq7Lm2Xw9Rb", "/invite"),
        ("/invite/tK8invite4410Zq7Lm2Xw9Rb/accept", "/invite/TOKEN/accept"),
        ("/#access_token=short", "/"),
        ("/#/join/tK8invite4410Zq7Lm2Xw9Rb", "/#/join/TOKEN"),
        ("/search?filter=assigned-to-me1&q=notes+from+the+year+2030", None),
    ],
)
@pytest.mark.parametrize("base", ["https://a-long-name-with-1-digit.example.org", "{extra.app.url}"])
def test_the_url_of_the_first_step_loses_only_possible_secrets(base, rest, expected):
    assert strip_possible_secrets(base + rest) == base + (expected or rest)


@pytest.mark.parametrize("is_secret", [True, False])
def test_a_typed_password_is_not_written_when_it_is_repeated_in_an_ordinary_field(is_secret):
    transcript = Transcript(Mock(find_reference=lambda _kind: Reference("Field")))
    writer = Writer(Redactor(), list_typed_secrets=transcript.list_typed_secrets)
    transcript.add(Event("fill", id="1", text="plum tree gate", is_secret=is_secret))
    transcript.add(Event("fill", id="2", text="plum tree gate"))
    assert (
        "plum" in "\n".join(writer.format_steps(transcript.list_steps(is_complete=True)))
    ) is not is_secret


def test_one_typed_secret_gets_one_name_and_another_value_gets_another():
    writer, fields = (
        Writer(Redactor(), credentials=["password"]),
        [("a", "Password"), ("a", "Repeat"), ("b", "Password")],
    )
    lines = writer.format_steps(
        [Step("types {}", (Value(text, label, is_secret=True),)) for text, label in fields]
    )
    assert [line.partition("types ")[2] for line in lines if not line.startswith("#")] == [
        f'"{{credentials.password-{number}}}"' for number in (2, 2, 3)
    ]
    assert writer.new_credentials == {"a": "password-2", "b": "password-3"}


def test_each_new_password_gets_one_name_of_its_own(writer):
    typed = [("first", "Password"), ("first", "Repeat it"), ("second", "Password"), ("third", "API")]
    steps = [Step("types {}", (Value(text, field, is_secret=True),)) for text, field in typed]
    names = [re.search(r"credentials\.([\w-]+)", writer.format_step(step)[1])[1] for step in steps]
    assert names == ["password", "password", "password-2", "api-2"]
