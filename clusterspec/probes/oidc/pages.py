"""Extract elements, forms and text from an HTML page."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from html.parser import HTMLParser
from typing import NamedTuple
from urllib.parse import urljoin

_VOID_TAGS = frozenset(
    "area base br col embed hr img input link meta param source track wbr".split()  # noqa: SIM905 - as HTML lists them
)
_INVISIBLE_TAGS = frozenset({"script", "style", "template"})


@dataclass(frozen=True, slots=True)
class Element:
    """An HTML element. `text` is all its visible text, including that of its children, on one line."""

    tag: str
    attributes: Mapping[str, str]
    text: str = ""


@dataclass(frozen=True, slots=True)
class Form:
    """An HTML form with its absolute `action` URL and its prefilled `fields`, which may hold secrets."""

    action: str
    fields: Mapping[str, str] = field(repr=False)


class _RawElement(NamedTuple):
    tag: str
    attributes: dict[str, str]
    texts: list[str]


class _Reader(HTMLParser):
    def __init__(self) -> None:
        super().__init__(convert_charrefs=True)
        self.all_elements: list[_RawElement] = []
        self.open_elements: list[_RawElement] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.handle_startendtag(tag, attrs)
        if tag not in _VOID_TAGS:
            self.open_elements.append(self.all_elements[-1])

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.all_elements.append(_RawElement(tag, {name: value or "" for name, value in attrs}, []))

    def handle_endtag(self, tag: str) -> None:
        for index in reversed(range(len(self.open_elements))):
            if self.open_elements[index].tag == tag:
                del self.open_elements[index:]
                return

    def handle_data(self, data: str) -> None:
        if not any(element.tag in _INVISIBLE_TAGS for element in self.open_elements):
            for element in self.open_elements:
                element.texts.append(data)


def parse_elements(html: str) -> tuple[Element, ...]:
    """Return the elements of a page in their order; broken HTML is read as far as possible."""
    reader = _Reader()
    # Unlike a browser, the parser would skip all that follows an unclosed "<![CDATA[".
    reader.feed(html.replace("<![", "<! ["))
    reader.close()
    return tuple(
        Element(tag, attributes, " ".join("".join(text).split()))
        for tag, attributes, text in reader.all_elements
    )


def extract_text(html: str, *selectors: str) -> str:
    """Return the text of the first element with one of these ids, classes or tags, tried in their order."""
    page = parse_elements(html)
    for selector in selectors:
        for element in page:
            names = {
                element.tag,
                element.attributes.get("id", ""),
                *element.attributes.get("class", "").split(),
            }
            if selector in names and element.text:
                return element.text
    return ""


def find_form(html: str, url: str, identifier: str) -> Form | None:
    """Return the form with this ID, or None. `url` is the page's URL, used to resolve a relative action."""
    page = parse_elements(html)
    for index, element in enumerate(page):
        if element.tag == "form" and element.attributes.get("id") == identifier:
            end = next((n for n in range(index + 1, len(page)) if page[n].tag == "form"), len(page))
            fields = {
                control.attributes["name"]: control.attributes.get("value", "")
                for control in page[index + 1 : end]
                if control.tag == "input"
                and control.attributes.get("name")
                and control.attributes.get("type") not in {"checkbox", "radio", "submit", "button"}
            }
            return Form(urljoin(url, element.attributes.get("action", "")), fields)
    return None
