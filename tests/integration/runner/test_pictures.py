"""A screenshot and an accessibility tree hide whatever the quoted text of a page hides."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

import pytest

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.browser import accessibility
from clusterspec.probes.browser.session import Browser, Visitor
from clusterspec.runner.evidence import captures, screenshots
from tests.unit.probes.browser.places import World, site

TOKEN = "hvs.CAESIGx0b2tlbi1vZi1hLXBlcnNvbg"
KNOWN = Redactor([("the token of a person", TOKEN)])
PNG = b"\x89PNG"
STYLE = "<style>* {font: 16px monospace !important; caret-color: transparent}</style>"
SHADOW = """<div id=host style="font: 16px monospace"></div>
    <script>host.attachShadow({mode: "open"}).innerHTML = "<p>%s</p>"</script>"""


@contextmanager
def shown(browser: Browser, page: str) -> Iterator[Visitor]:
    def answer(_method: str, _path: str, _body: str) -> tuple[int, Mapping[str, str], str]:
        return 200, {}, f"<title>Vault</title>{page}"

    with site(answer) as port, browser.visitor(World({"vault.example": port})) as visitor:
        visitor.open("http://vault.example/")
        visitor.page.wait_for_load_state()
        yield visitor


def take_pair(browser, page, first, second):
    """Return the screenshot and the tree of a page with each of two texts."""
    results = []
    for text in (first, second):
        with shown(browser, STYLE + page % text) as visitor:
            picture = screenshots.take_screenshot(visitor.page, KNOWN)
            assert picture.startswith(PNG), picture
            results.append((picture, accessibility.read_tree(visitor.page)))
    return results


@pytest.mark.parametrize(
    "page",
    [
        "<meta charset=utf-8><p>\N{KEY} Your key is %s, as requested.</p>",
        "<p>Your key is <b>k7Qw2</b><i>%s</i>.</p>",
        "<input name=copy size=50 value=%s>",
        "<textarea>%s</textarea>",
        "<select><option>%s</select>",
        "<style>p::after {content: attr(data-key)}</style><p data-key=%s></p>",
        "<svg width=600><text y=20>%s</text></svg>",
        SHADOW,
        "<iframe width=600 srcdoc='<tt>%s</tt>'></iframe>",
    ],
)
def test_a_possible_token_is_hidden_and_an_ordinary_word_is_not(browser, page):
    first, second = take_pair(browser, page, "k7Qw2zR9mX4vB8nL3pT6yH1c", "D5fG0sJa8uE2iO4tW6bN1xZ3")
    assert first == second
    first, second = take_pair(browser, page, "apples", "lemons")
    assert first[0] != second[0]


@pytest.mark.parametrize(
    "page",
    [
        "<input name=token value=%s>",
        "<input type=password value=%s>",
        "<label>API key <input value=%s></label>",
        "<table><tr><td>Passphrase<td><input value=%s></table>",
        "<span id=a>Private key</span><p><textarea aria-labelledby=a>%s</textarea>",
        "<input id=secret value=%s><p id=p></p><script>p.append(secret.value)</script>",
    ],
)
def test_the_value_of_a_secret_field_is_hidden(browser, page):
    first, second = take_pair(browser, page, "Tulip", "Anvil")
    assert first == second


def test_a_field_that_only_describes_a_secret_stays_readable(browser):
    first, second = take_pair(browser, "<label>Token name <input value=%s></label>", "Tulip", "Anvil")
    assert first[0] != second[0]
    assert "Tulip" in first[1]


def test_a_square_picture_is_masked_only_beside_a_secret(browser):
    square = "<canvas width=99 height=99 style='background: %s'></canvas>"
    first, second = take_pair(browser, f"<p>{TOKEN}</p>{square}", "red", "blue")
    assert first[0] == second[0]
    first, second = take_pair(browser, square, "red", "blue")
    assert first[0] != second[0]


def test_a_screenshot_is_withheld_if_its_text_turns_out_to_be_a_secret(browser):
    with shown(browser, "<p>correct-horse-key") as visitor:
        capture = captures.capture_page(visitor.page, Redactor())
    assert capture.release(Redactor([("key", "correct-horse-key")])) == "The page shows a secret: key"


@pytest.mark.parametrize(
    "page",
    [
        "<p>Welcome",
        "<p>Welcome<script>const token = 1</script>",
        f"<input type=hidden name=_csrf value={TOKEN}>",
    ],
)
def test_a_page_without_a_visible_secret_gets_a_screenshot(browser: Browser, page: str) -> None:
    with shown(browser, page) as visitor:
        taken = screenshots.take_screenshot(visitor.page, KNOWN)
    assert isinstance(taken, bytes)
    assert taken.startswith(PNG)


@pytest.mark.parametrize(
    ("page", "name"),
    [
        ("<p>Key: <span>jbsw</span> <span>y3dp</span> <span>ehpk</span> <span>3pxp</span>", "seed"),
        ("<table><tr><td>JBSW<td>Y3DP<tr><td>EHPK<td>3PXP</table>", "seed"),
        ("<canvas data-qr=JBSWY3DPEHPK3PXP></canvas>", "seed"),
        ("<a href='otpauth://totp/a?secret=MFRGGZDFMZTWQ2LK'>Add</a>", "a TOTP seed"),
    ],
)
def test_a_page_with_a_totp_seed_gets_no_screenshot(browser: Browser, page: str, name: str) -> None:
    known = Redactor(
        [("seed", "otpauth://totp/a?secret=JBSWY3DPEHPK3PXP"), ("password", "correct horse&battery")]
    )
    with shown(browser, page) as visitor:
        assert screenshots.take_screenshot(visitor.page, known) == f"The page shows a secret: {name}"


def test_a_known_secret_is_masked_in_any_spelling(browser):
    pictures = []
    for secret in ("correct horse&battery", "another mouse&trapped"):
        with shown(
            browser, f"{STYLE}<p style='text-transform: uppercase'>{secret.replace('&', '&amp;')}"
        ) as visitor:
            pictures.append(screenshots.take_screenshot(visitor.page, Redactor([("password", secret)])))
    assert pictures[0] == pictures[1]
    assert pictures[0].startswith(PNG)


def test_a_closed_page_has_no_screenshot(browser: Browser) -> None:
    with shown(browser, "<p>Welcome") as visitor:
        visitor.page.close()
        assert (
            screenshots.take_screenshot(visitor.page, KNOWN)
            == "The screenshot could not be taken: TargetClosedError"
        )
