"""The text steps find what Chromium displays."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Page

from clusterspec.probes.browser import elements
from clusterspec.probes.browser.page_text import may_have_words, read_page_texts
from clusterspec.probes.browser.session import Browser
from tests.unit.probes import logins
from tests.unit.probes.logins import FRONT, Web
from tests.unit.probes.sites import sites

CONTENT = """<style>.new::before { content: "Generated" }</style>
<p>Can&rsquo;t&nbsp;connect</p> <p>Fehler&shy;meldung</p> <p>Ju&#x308;rgen</p> <p>un<wbr>healthy</p>
<p>Acc<b>ess</b>
   <a href=/>denied</a></p> <p>first<br>second</p> <p><span>Status</span><span>failed</span></p>
<p>Twice&amp;#39;s</p> <p class=new></p> <table><tr><td>ta<td>ble</table>
<p>Vis<span hidden>Concealed</span>ible</p> <p style="visibility: hidden">Unseen</p>
<p style="height: 0; overflow: hidden">Collapsed</p> <div style="display: contents">Unboxed</div>
<details><summary>Summary</summary>Folded</details> <script>"Scripted"</script>
<input value=Typed> <textarea>Drafted</textarea> <div contenteditable>Edited</div> <input type=submit value=Send>
<select><option>Chosen<option>Offered</select>
<div><template shadowrootmode=open>Shadow <slot></slot></template>slotted</div>
<iframe srcdoc="Framed"></iframe> <iframe hidden srcdoc="Unframed"></iframe>
<button>Don&rsquo;t sa&shy;ve&hellip;</button> <label>Gro&#x308;&szlig;e / "kB" <input></label>
<iframe loading=lazy src=/lazy style="display: block; margin-top: 50000px"></iframe>"""
SHOWN = (
    *("Can't connect", "Fehlermeldung", "Jürgen", "unhealthy", "Access denied", "first second", "Visible"),
    *("Unboxed", "Summary", "Send", "Shadow slotted", "Framed"),
)
AMBIGUOUS = ("Status failed", "Twice's", "Generated", "Chosen")
ABSENT = (
    *(
        "meldung",
        "healthy",
        "table",
        "Concealed",
        "Unseen",
        "Collapsed",
        "Folded",
        "Scripted",
        "Typed",
        "Drafted",
    ),
    *("Edited", "Offered", "Unframed"),
)


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Page]:
    with (
        sites(tmp_path_factory.mktemp("sites"), logins.HOSTS, Web({FRONT: logins.page(CONTENT)})) as servers,
        Browser(tmp_path_factory.mktemp("browser"), servers.roots) as browser,
        browser.visitor(servers) as visitor,
    ):
        visitor.page.goto(FRONT)
        yield visitor.page


def test_a_positive_step_finds_only_displayed_text(page: Page) -> None:
    assert tuple(text for text in (*SHOWN, *AMBIGUOUS, *ABSENT) if elements.shows_text(page, text)) == SHOWN


def test_a_negative_step_also_finds_ambiguously_displayed_text(page: Page) -> None:
    page_texts = list(read_page_texts(page, with_generated=True))
    found = [
        text
        for text in (*SHOWN, *AMBIGUOUS, *ABSENT)
        if any(may_have_words(page_text, text) for page_text in page_texts)
    ]
    assert found == [*SHOWN, *AMBIGUOUS]


def test_a_control_is_found_by_its_full_name_typed_with_plain_punctuation(page: Page) -> None:
    assert len(elements.find_elements(page, "button or link", "Don't save...")) == 1
    assert len(elements.find_elements(page, "field", 'Größe / "kB"')) == 1
    assert elements.find_elements(page, "button or link", "Don't") == []
