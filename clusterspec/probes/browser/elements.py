"""Find the elements of a page by the names that a user sees, with Playwright's role and label locators.

A name must match completely, so that "Delete" never clicks "Delete account". Case, typography, icons and a trailing
colon, asterisk or keyboard shortcut are ignored.
"""

lazy from playwright.sync_api import FilePayload, Locator, Page

from clusterspec.probes.browser import matches
from clusterspec.probes.browser.page_text import has_words, read_page_texts

type Kind = matches.Kind


def find_elements(
    page: Page, kind: Kind, name: str, near: str = "", *, is_selector: bool = False
) -> list[Locator]:
    """Return the best matches for a name, in any frame. More than one match means that the name is ambiguous.

    With `near`, search only the smallest row or section that contains both that text and a match. With
    `is_selector`, `name` is a CSS selector, and an invalid one raises ValueError.
    """
    return [match.locator for match in matches.find_matches(page, kind, name, near, is_selector=is_selector)]


def shows_text(page: Page, text: str) -> bool:
    """Return whether a page visibly shows a text as whole words, in any case. Text in input fields does not count.

    Raises BrowserError during a navigation.
    """
    return any(has_words(page_text, text) for page_text in read_page_texts(page))


def read_visible_text(page: Page, selector: str) -> str:
    """Return the distinct texts of the visible elements that match a selector, on one line.

    Pages often contain hidden error templates, which must not be quoted as the reason for a failure.
    """
    texts = page.locator(selector).filter(visible=True).all_inner_texts()
    return " ".join(dict.fromkeys(" ".join(text.split()) for text in texts if text.strip()))


def choose_file(element: Locator, file: FilePayload) -> None:
    """Give a file to a file input, or to the file chooser that a click on the element opens."""
    if element.evaluate("element => element.type") == "file":
        element.set_input_files(file)
        return
    with element.page.expect_file_chooser() as chooser:
        element.click()
    chooser.value.set_files(file)
