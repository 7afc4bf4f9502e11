"""Finds a name or selector with which a step matches exactly one element.

Candidates are tried with the steps' own element search on a replica of the page: a script-free copy in a hidden
browser. The real page has usually changed by then, as a result of the click.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Literal, NamedTuple

lazy from playwright.sync_api import Frame, Page

from clusterspec.journeys.recorder.sentences import Reference, Writer
from clusterspec.probes.browser import elements, page_secrets
from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.matches import find_matches

_MAX_NAME_LENGTH = 80
_MAX_NEIGHBOURS = _MAX_SELECTORS = 8
_CHANGING_TEXT = re.compile(r"\b\d+\b|\b(?:ago|now|today|yesterday)\b", re.IGNORECASE)
"""Counters and times, which are different in the next run."""
_ARIA_NAME = re.compile(r"""- '?\w+ "([^"\\]+)\"""")


def wrap_script(script: str) -> str:
    """Return one expression that runs a script with the helpers of `dom.js`."""
    return "({})()".format(build_script(f"() => {{\n{read_script('dom.js')}\n{script}\n}}"))


def read_script(name: str) -> str:
    """Return a JavaScript file of this package."""
    return Path(__file__).with_name(name).read_text(encoding="utf-8")


class ListedControl(NamedTuple):
    """A control or heading marked in the replica. `text` is the heading's text, or a list's first option."""

    mark: str
    kind: elements.Kind | Literal["text"]
    text: str


class Replica:
    """An empty page in which the copy of a frame's document is rebuilt."""

    def __init__(self, page: Page, writer: Writer) -> None:
        self._page, self._writer = page, writer
        self._source: Frame | None = None
        self._is_loaded = False
        self._proposal: dict[str, Any] = {}  # replica.js's candidates for the chosen element
        self._own_texts: Sequence[str] = ()
        self._own_row = ""
        page.evaluate(wrap_script(read_script("replica.js")))

    def load(self, document: str, source: Frame | None = None) -> None:
        """Rebuild a copied document, unless it is "". `source` is the frame that it came from."""
        self._source, self._is_loaded = source, bool(document)
        if document:
            self._page.evaluate("copy => replica.rebuild(copy)", document)

    def set_own_section(self, texts: Sequence[str], row_tag: str) -> None:
        """Make later names include one of the texts of the scenario's own row, even if they are unambiguous now."""
        self._own_texts, self._own_row = self._rank(texts), row_tag

    def wait(self, milliseconds: float) -> None:
        """Let Playwright deliver the events of all browsers for a while."""
        self._page.wait_for_timeout(milliseconds)

    def list_controls(self) -> list[ListedControl]:
        """Mark and return the controls and headings."""
        return [ListedControl(**control) for control in self._page.evaluate("replica.markControls()")]

    def choose(self, mark: str, *, exact: bool = False) -> bool:
        """Choose the control that contains a marked element, or `exact`ly that element. False if there is none."""
        script = "([mark, exact]) => replica.propose(mark, exact)"
        self._proposal = (self._is_loaded and self._page.evaluate(script, [mark, exact])) or {}
        return bool(self._proposal)

    @property
    def is_secret_field(self) -> bool:
        """Whether the chosen element takes a password or a token."""
        return bool(field := self._proposal["field"]) and page_secrets.Field(*field).is_secret

    @property
    def opens_list(self) -> bool:
        """Whether a click on the chosen element may open a list of options."""
        return self._proposal["opens_list"]

    @property
    def is_option(self) -> bool:
        """Whether the chosen element belongs to the options of a list."""
        return self._proposal["is_option"]

    def find_name(self, kind: elements.Kind) -> Reference | None:
        """Return an unambiguous name of the chosen element, with a neighbouring text if it needs one."""
        ambiguous: list[str] = []
        for name in self._list_names():
            if not find_matches(self._page, kind, name):
                continue
            if reference := self._find_in_own_section(Reference(name, kind=kind)):
                return reference
            ambiguous.append(name)
        neighbours = self._rank(self._proposal["neighbours"])[:_MAX_NEIGHBOURS]
        candidates = (Reference(name, near, kind=kind) for name in ambiguous[:2] for near in neighbours)
        return next(filter(None, map(self._confirm, candidates)), None)

    def find_selector(self, kind: elements.Kind) -> Reference | None:
        """Return a CSS selector that matches only the chosen element."""
        # Without the text, a later run could use the user's own data in the same place, and even delete it.
        conditions = _list_conditions(filter(self._writer.is_unique, self._rank(self._proposal["names"])))
        selectors = [
            selector + condition
            for condition in (*conditions, "")
            for selector in self._proposal["selectors"]
        ]
        candidates = (
            Reference(selector=selector, kind=kind) for selector in filter(self._writer.can_name, selectors)
        )
        return next(filter(None, map(self._find_in_own_section, candidates)), None)

    def find_reference(self, kind: elements.Kind) -> Reference | None:
        """Return the chosen element's name, or else a selector."""
        reference = self.find_name(kind) or self.find_selector(kind)
        if reference and self._own_row and not self._writer.is_unique(repr(reference)):
            # `next to` needs an element whose whole text it is, but a selector also finds a part of a row's text.
            candidates = (
                Reference(selector=f"{self._own_row}{condition} {selector}", kind=kind)
                for condition in _list_conditions(self._own_texts)
                for selector in filter(self._writer.can_name, self._proposal["selectors"][:_MAX_SELECTORS])
            )
            return next(filter(None, map(self._confirm, candidates)), reference)
        return reference

    def _find_in_own_section(self, reference: Reference) -> Reference | None:
        """Confirm a reference next to the scenario's own text or, failing that, on its own."""
        is_own = self._writer.is_unique(reference.name + reference.selector)
        candidates = (replace(reference, near=text) for text in (*(() if is_own else self._own_texts), ""))
        return next(filter(None, map(self._confirm, candidates)), None)

    def _confirm(self, reference: Reference) -> Reference | None:
        """Return a reference with the details for a replay, if it finds the chosen element and no other."""
        kind, near = reference.kind, reference.near
        try:
            matches = find_matches(
                self._page,
                kind,
                reference.selector or reference.name,
                near,
                is_selector=bool(reference.selector),
            )
        except ValueError:  # an unusual tag name
            return None
        if len(matches) != 1 or not matches[0].locator.evaluate("found => replica.isChosen(found)"):
            return None
        if reference.name and self._is_found_in_another_frame(kind, reference.name, near):
            return None
        # A selector by position could find another item in a later run.
        selectors = [selector for selector in self._proposal["selectors"] if ":nth-" not in selector]
        return replace(
            reference,
            tag=matches[0].locator.evaluate("found => found.localName"),
            neighbours=tuple(filter(self._writer.can_name, self._proposal["neighbours"][:_MAX_NEIGHBOURS])),
            selectors=tuple(filter(self._writer.can_name, selectors[:_MAX_SELECTORS])),
        )

    def _list_names(self) -> Iterator[str]:
        names = self._rank(self._proposal["names"])
        yield from names
        # The computed name also covers nested images and the titles of icons.
        tree = self._page.locator("[data-clusterspec-chosen]").aria_snapshot()
        yield from self._rank(
            [name for name in _ARIA_NAME.findall(tree.partition("\n")[0]) if name not in names]
        )

    def _rank(self, texts: Sequence[str]) -> list[str]:
        """Trim icon glyphs, and return the usable texts: this recording's own data first, changing texts last."""
        cleaned = (re.sub(r"^[\s\ue000-\uf8ff]+|[\s:*\ue000-\uf8ff]+$", "", text) for text in texts)
        usable = [text for text in dict.fromkeys(cleaned) if 0 < len(text) <= _MAX_NAME_LENGTH]
        usable.sort(key=lambda text: (not self._writer.is_unique(text), bool(_CHANGING_TEXT.search(text))))
        return list(filter(self._writer.can_name, usable))

    def _is_found_in_another_frame(self, kind: elements.Kind, name: str, near: str = "") -> bool:
        """Return whether a step would stop at a frame that comes before the source."""
        if self._source is None or self._source.parent_frame is None:
            return False
        with suppress(BrowserError):  # the page has moved on
            matches = elements.find_elements(self._source.page, kind, name, near)
            return bool(matches) and matches[0].element_handle(timeout=1000).owner_frame() != self._source
        return False


def _list_conditions(texts: Iterable[str]) -> list[str]:
    """Return at most one CSS condition that requires one of the texts."""
    return [f":has-text('{text}')" for text in texts if not re.search(r"['\\]", text)][:1]
