"""In generated layouts with the owner's items beside ours, a clean-up never finds the owner's control."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusterspec.probes.browser import data_verdicts, rows
from clusterspec.probes.browser.data_record import DataRecord
from clusterspec.probes.browser.matches import find_matches, hover_to_reveal
from tests.unit.probes.browser.places import World

UNIQUE = "u0123456789"
OURS = f"Jar {UNIQUE}"
LISTS = [
    ("<table>{}</table>", "<tr><td>{title}<td>2 KB<td>{actions}"),
    ("<ul>{}</ul>", "<li>{title} {actions}"),
    ("<div role=grid>{}</div>", "<div role=row><div>{title}</div><div>{actions}</div></div>"),
    ("<div>{}</div>", "<div>{title} {actions}</div>"),
    ("{}", "<div style='display: flex'><div>{title}</div><div>{actions}</div></div>"),
    ("{}", "<div class=card><h3>{title}</h3><div class=body><p>Today</p><div>{actions}</div></div></div>"),
    ("<section>{}</section>", "<article><header>{title}</header><footer>{actions}</footer></article>"),
]
TITLES = ["<span>{}</span>", "<a href=#>{}</a>", "<b><span>{}</span></b>"]
ACTIONS = [
    "<button {}>Delete</button>",
    "<a href=#>Edit</a> <a href=# {}>Delete</a>",
    "<form><button>Copy</button><button {}>Delete</button></form>",
]
ECHOES = [
    "",
    "<p class=notice>Could not save <strong>{}</strong></p>",
    "<p>Nicht gespeichert: <b>{}</b></p>",
    "<div role=alert><span>{}</span></div>",
    "<div><code>{}</code></div>",
    "<ul><li><span>{}</span></ul>",
    "<h2>{}</h2>",
]
PAGES = [
    "<div>{}</div>",
    "<main><section>{}</section></main>",
    "<article>{}</article>",
    "<div class=card>{}</div>",
]


@pytest.fixture(scope="module")
def page(browser):
    with browser.visitor(World({})) as visitor:
        yield visitor.page


@st.composite
def layouts(draw, ours):
    (outer, row), title, actions = (draw(st.sampled_from(choices)) for choices in (LISTS, TITLES, ACTIONS))
    names = draw(st.permutations([*["Tax records", "Jar"][: draw(st.integers(1, 2))], *[OURS] * bool(ours)]))
    items = "".join(
        row.format(
            title=title.format(name),
            actions=actions.format("id=ours" if name == OURS else "")
            if name != OURS or ours == "usable"
            else "",
        )
        for name in names
    )
    parts = draw(st.permutations([draw(st.sampled_from(ECHOES)).format(OURS), outer.format(items)]))
    return draw(st.sampled_from(PAGES)).format("".join(parts))


def list_found(page):
    return [match.tag.partition("#")[2] for match in find_matches(page, "button or link", "Delete", OURS)]


@settings(max_examples=150, derandomize=True)
@given(layouts("") | layouts("without a control"))
def test_the_owners_control_is_never_next_to_our_text(page, layout):
    page.set_content(layout)
    assert list_found(page) == []


@settings(max_examples=60, derandomize=True)
@given(layouts("usable"))
def test_our_own_control_is_found(page, layout):
    page.set_content(layout)
    assert list_found(page) == ["ours"]


@settings(max_examples=60, derandomize=True)
@given(layouts(""))
def test_a_deletion_that_names_no_item_is_refused_after_a_failed_write(page, layout):
    page.set_content(layout)
    facts = rows.describe_target(page.get_by_text("Delete").first, [UNIQUE])
    assert facts.pop("deletes")
    del facts["is_in_dialog"]
    assert not data_verdicts.may_delete(DataRecord(UNIQUE), data_verdicts.Target(**facts))


@pytest.mark.parametrize(
    "style", ["display: none", "visibility: hidden", "content-visibility: hidden; display: block"]
)
def test_hovering_reveals_only_the_control_of_our_row(page, style):
    row = "<li><b>{}</b> <span><button {}>Delete</button></span>"
    items = row.format("Tax records", "") + row.format(OURS, "id=ours")
    page.set_content(f"<style>li:not(:hover) span {{{style}}}</style><ul>{items}</ul>")
    page.get_by_text("Tax records").hover()
    assert "" not in list_found(page)
    hover_to_reveal(page, "button or link", "Delete", OURS, is_selector=False)
    assert list_found(page) == ["ours"]
