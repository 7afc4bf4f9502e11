"""Read a page's accessibility tree, and suggest the controls in it that resemble a name."""

import difflib
import json
import re
from contextlib import suppress

lazy from playwright.sync_api import Page

from clusterspec.core.redaction import excerpts
from clusterspec.probes import deadlines
from clusterspec.probes.browser import page_secrets
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import list_loaded_frames
from clusterspec.probes.browser.urls import format_url
lazy from clusterspec.probes.browser.matches import Kind

_CLICKABLE = ("button", "link", "tab", "menuitem", "option", "checkbox", "radio", "switch", "treeitem")
_ROLES: dict[Kind, tuple[str, ...]] = {
    "button or link": _CLICKABLE,
    "element": (*_CLICKABLE, "heading", "img", "list", "region"),
    "field": ("textbox", "searchbox", "spinbutton", "combobox"),
    "list": ("combobox", "listbox"),
    "option": ("option",),
    "checkbox": ("checkbox", "radio", "switch"),
    "file field": ("button",),
}
_NODE = re.compile(r"""^ *- ('?)([a-z]+)(?: ("(?:[^"\\\n]|\\.)*"))?""", re.MULTILINE)
_LINK_TARGET = re.compile(r"^( *- /url: )(.*)", re.MULTILINE)
_OTHER_FIELD_NAMES_SCRIPT = """fields => fields
    .map(field => field.placeholder || (field.labels.length || field.ariaLabel ? "" : field.name)).filter(Boolean)"""
_TEXT_FIELDS = "textarea, input:read-write"
_TIMEOUT_MS = 5000
_MAX_SUGGESTIONS, _MAX_NAME_LENGTH = 6, 60


def read_tree(page: Page) -> str:
    """Return the tree of each frame as YAML, without secrets and without the tokens in links."""
    trees: list[str] = []
    values: list[str] = []
    for frame in list_loaded_frames(page):
        with suppress(BrowserError):  # the frame is navigating
            tree = frame.locator(":root").aria_snapshot(timeout=deadlines.scale_timeout(_TIMEOUT_MS))
            values += page_secrets.list_secret_values(frame)
            tree = _LINK_TARGET.sub(lambda match: match[1] + format_url(match[2].strip('"')), tree)
            trees.append(f"# {format_url(frame.url)}\n{tree}\n")
    # A field's value also appears, in quotes, in the accessible names of its table row and cell.
    escaped = [json.dumps(" ".join(value.split()), ensure_ascii=False)[1:-1] for value in values]
    spellings = (*values, *escaped, *(value.replace("'", "''") for value in escaped))
    return page_secrets.hide_secrets("".join(trees), spellings)


def suggest_controls(page: Page, kind: Kind, wanted: str) -> str:
    """List the controls of a kind, most similar name first, and any element of another role with that name.

    Return "" if there is nothing to suggest.
    """
    nodes = [(role, _parse_name(name, quote)) for quote, role, name in _NODE.findall(read_tree(page))]
    names = [name for role, name in nodes if role in _ROLES[kind]]
    unnamed_count = names.count("")
    if kind == "field":
        for frame in list_loaded_frames(page):
            by_attribute = (
                frame.locator(_TEXT_FIELDS).filter(visible=True).evaluate_all(_OTHER_FIELD_NAMES_SCRIPT)
            )
            names, unnamed_count = [*names, *by_attribute], unnamed_count - len(by_attribute)
    ranked = sorted(dict.fromkeys(filter(None, names)), key=lambda name: -measure_similarity(name, wanted))
    quoted = [repr(excerpts.make_page_excerpt(name, _MAX_NAME_LENGTH)) for name in ranked[:_MAX_SUGGESTIONS]]
    other_roles = {role for roles in _ROLES.values() for role in roles} - set(_ROLES[kind])
    same_name_roles = [
        role for role, name in nodes if role in other_roles and name.casefold() == wanted.casefold()
    ]
    hints = (
        f"that name belongs to an element with the role {same_name_roles[0]}" if same_name_roles else "",
        f"the most similar are {', '.join(quoted)}" if quoted else "",
        f'{unnamed_count} without a name can be used as `the element "CSS"`' if unnamed_count > 0 else "",
    )
    return "; ".join(filter(None, hints))


def measure_similarity(name: str, wanted: str) -> float:
    """Return a score in which a shared word counts more than any similarity of spelling."""
    name, wanted = name.casefold()[:200], wanted.casefold()
    words, wanted_words = (set(re.findall(r"[^\W_]+", text)) for text in (name, wanted))
    shared = len(words & wanted_words) / max(len(wanted_words), 1)
    ratio = difflib.SequenceMatcher(None, name, wanted).ratio()
    return max(shared, float(wanted in name), ratio**2) + ratio / 2


def _parse_name(literal: str, yaml_quote: str) -> str:
    with suppress(ValueError):
        name = json.loads(literal.replace("''", "'") if yaml_quote else literal)
        return re.sub(r"[\ue000-\uf8ff]", "", name).strip()
    return ""
