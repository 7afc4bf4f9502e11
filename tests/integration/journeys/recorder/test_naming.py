"""Record single actions in a headless browser, and check how their elements are named."""

import pytest
from playwright.sync_api import sync_playwright

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.recorder.naming import Replica
from clusterspec.journeys.recorder.recording import Recording
from clusterspec.journeys.recorder.sentences import Writer
from clusterspec.journeys.recorder.transcript import Transcript
from clusterspec.probes.browser import elements, launch
from clusterspec.runner.recorder import _read_application_name

OWN = "Test unique1234"
LONG_LIST = "".join(
    f"<tr><td>Item {number}<td><button {'id=it' * (number == 2500)}>Delete</button>" for number in range(3000)
)
CASES = {
    "only row": (
        f"<main><div><button id=it>Delete</button> <span>{OWN}</span></div></main>",
        'clicks "Delete" next to "Test {unique}"',
    ),
    "toolbar above the only row": (
        f"<div><button id=it>Delete all</button><ul><li>{OWN}</ul></div>",
        'clicks "Delete all"',
    ),
    "row of the owner": (
        f"<ul><li><b>{OWN}</b><li><b>Taxes</b> <button id=it>Delete</button></ul>",
        'clicks "Delete"',
    ),
    "icon with a title": (
        '<div title="New folder"><p id=it style="height: 20px"></div>',
        'clicks "New folder"',
    ),
    "long list": (f"<table>{LONG_LIST}</table>", 'clicks "Delete" next to "Item 2500"'),
    "icon without a name": (
        '<p><button><i class="fa-pen"></i></button><button data-it><i class="fa-star"></i></button>',
        'clicks the element "button:has(.fa-star)"',
    ),
    "editor in a frame": (
        """<iframe id=it class=editor></iframe><script>it.contentDocument.designMode = "on"</script>""",
        'clicks the element "#it"',
    ),
}


@pytest.fixture(scope="module")
def browser():
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=launch.find_program(headed=False))


def record(browser, html, act):
    writer = Writer(Redactor(), ["unique1234"])
    with browser.new_context(offline=True) as context, browser.new_context(offline=True) as other:
        page, replica = context.new_page(), Replica(other.new_page(), writer)
        page.set_content(html)
        transcript = Transcript(replica)
        recording = Recording(context, replica, transcript, writer, "")
        recording.start(["unique1234"])
        act(page)
        page.evaluate("0")  # delivers the pending events
        recording.is_stopped = True
        recording.follow(lambda: None, str)
        return [writer.format_step(step)[1] for step in transcript.list_steps(is_complete=True)]


@pytest.mark.parametrize("name", CASES)
def test_clicked_element_is_named_with_the_own_row_only_if_it_belongs_to_it(browser, name):
    html, expected = CASES[name]
    assert record(browser, html, lambda page: page.click("#it, [data-it]")) == [f"she {expected}"]


@pytest.mark.parametrize(
    ("rows", "count"),
    [
        ("<ul><li><b>Own</b><li><b>Taxes</b><button>Delete</button></ul>", 0),
        (
            "<div><b>Own</b><button hidden>Delete</button></div><div><b>Taxes</b><button>Delete</button></div>",
            0,
        ),
        ("<ul><li><b>Own</b><button>Delete</button><li><b>Taxes</b><button>Delete</button></ul>", 1),
        ("<table><tr><td>Own<tr><td><button>Delete</button></table>", 0),
        ("<div><b>Own</b></div><div><b>Taxes</b><button>Delete</button></div>", 0),
        ("<div><b>Own</b></div><div><button>Copy</button><button>Delete</button></div>", 1),
    ],
)
def test_next_to_never_finds_the_control_of_another_row(browser, rows, count):
    with browser.new_page() as page:
        page.set_content(f"<div>{rows}</div>")
        assert len(elements.find_elements(page, "button or link", "Delete", "Own")) == count


@pytest.mark.parametrize(
    ("title", "path", "expected"),
    [("phpMyAdmin 5.2.1deb1", "/", "phpMyAdmin"), ("Users", "/users", ""), ("Users", "/", "Users")],
)
def test_application_name_is_neither_a_version_nor_the_name_of_the_page(browser, title, path, expected):
    with browser.new_page() as page:
        html = f"<title>{title}</title><h1>{title}</h1>"
        page.route("**", lambda route: route.fulfill(body=html, content_type="text/html"))
        page.goto(f"http://app.test{path}")
        assert _read_application_name(page, Writer(Redactor(), [])) == expected


@pytest.mark.parametrize(("rest", "expected"), [("is now live", " is now live"), ("was added at 10:41", "")])
def test_expectation_has_the_whole_sentence_unless_it_changes(browser, rest, expected):
    def expect(page):
        page.hover("em")
        page.keyboard.press("F8")

    assert record(browser, f"<p><em>{OWN}</em> {rest}</p>", expect) == [
        f'she sees "Test {{unique}}{expected}"'
    ]
