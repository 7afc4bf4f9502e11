"""A recorded clean-up comes first, starts from a known page, and can only change the scenario's own data."""

import pytest
from pytest_bdd.parser import Step as WrittenStep

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.journeys.recorder.plan import Planner
from clusterspec.journeys.recorder.sentences import CLICK, Reference, Step, Trace, Value, Writer
from clusterspec.journeys.steps import browser_pages, http_requests
from clusterspec.runner.linting import library_steps
from clusterspec.runner.linting.unbound_cleanups import find_unbound_cleanups

__all__ = ["browser_pages", "http_requests"]
BASE, OWN = "https://app.example.org", "Test unique1234"
LEFT_OUT = "# To do: this step is left out, because it could change data that is not the scenario's: "


def click(name, near="", *, at="/", is_cleanup=True, shows_own_data=True, **trace):
    trace = Trace(BASE + at, shows_own_data=shows_own_data, **trace)
    return Step(CLICK, (Reference(name, near),), is_cleanup=is_cleanup, trace=trace)


def write(*cleanup):
    writer = Writer(Redactor(), ["unique1234"])
    main = [
        Step("fills in {} with {}", (Reference("Title"), Value(OWN)), trace=Trace(f"{BASE}/")),
        click("Add", is_cleanup=False, shows_own_data=False, has_written=True),
    ]
    return writer.format_steps(Planner([*main, *cleanup], writer, f"{BASE}/", BASE).build().list_steps())


def test_cleanup_precedes_the_first_write_opens_a_page_and_checks_its_result():
    assert write(click("Delete", OWN), click("Yes", is_in_overlay=True, has_written=True)) == [
        'And afterwards, she opens "/"',
        'And afterwards, she clicks "Delete" next to "Test {unique}"',
        'And afterwards, she clicks "Yes"',
        'And afterwards, she opens "/"',
        'And afterwards, she does not see "{unique}"',
        'When she fills in "Title" with "Test {unique}"',
        'And she clicks "Add"',
    ]


@pytest.mark.parametrize(
    "steps",
    [
        [click("Remove", has_written=True), click("Close")],
        [click("Remove")],
        [click("Delete", OWN, has_written=True), click("Remove", shows_own_data=False, has_written=True)],
        [click(OWN), click("Back", at="/notes/7"), click("Remove", at="/all", has_written=True)],
        [click(OWN), click("Select", "Tax records"), click("Remove", has_written=True)],
    ],
    ids=["bare write", "bare last click", "after the data is gone", "on another page", "after another row"],
)
def test_step_that_could_change_other_data_becomes_a_comment(steps):
    assert [line for line in write(*steps) if "Remove" in line] == [f'{LEFT_OUT}she clicks "Remove".']


@pytest.mark.parametrize(
    "steps",
    [
        [click("Select", OWN), click("Remove", has_written=True)],
        [click(OWN), click("Delete", at="/notes/7"), click("Remove", at="/notes/7/delete", has_written=True)],
        [click("Select", OWN), click("Go", has_written=True), click("Remove", has_written=True)],
    ],
    ids=["selected row", "the item's pages", "confirmation page"],
)
def test_step_that_continues_from_the_own_data_is_kept(steps):
    assert 'And afterwards, she clicks "Remove"' in write(*steps)


def test_page_with_a_new_number_is_saved_in_each_run_and_must_show_the_own_data():
    lines = write(click("Delete", at="/notes/7", has_written=True))
    assert lines[:3] == [
        'And afterwards, she opens "{page}"',
        'And afterwards, she sees "{unique}"',
        'And afterwards, she clicks "Delete"',
    ]
    assert lines[-1] == r'And the page URL matching ".*/notes/[\w-]+$" is saved as "page"'


def test_page_with_a_new_number_is_reached_through_its_link_if_the_user_has_followed_one():
    lines = write(click(OWN, is_cleanup=False), click("Delete", at="/notes/7", has_written=True))
    assert lines[:2] == ['And afterwards, she opens "/"', 'And afterwards, she clicks "Test {unique}"']


def test_recording_that_writes_without_a_cleanup_says_so():
    assert write()[0] == "# To do: each run leaves its data behind; record a clean-up with F4."


@pytest.mark.parametrize(
    ("group", "is_unbound"),
    [
        (['she clicks "Delete"'], True),
        (['she sends DELETE to "{extra.app.url}/notes/1"'], True),
        (['she clicks "Delete" next to "Test {unique}"', 'she clicks "Yes"'], False),
        (['she sends DELETE to "/notes/{id}"'], False),
        (['she opens "/"'], False),
    ],
)
def test_written_cleanup_is_unbound_if_it_writes_without_the_own_data(group, is_unbound):
    texts = ['she fills in "Title" with "{unique}"', *(f"afterwards, {text}" for text in group)]
    calls = list(library_steps.find_calls(WrittenStep(text, "when", 0, 1, "When") for text in texts))
    assert len(calls) == len(texts)
    assert [step.name for step in find_unbound_cleanups(calls)] == texts[1:2] * is_unbound
