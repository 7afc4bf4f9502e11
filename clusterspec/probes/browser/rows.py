"""Decides to which item of a page a control or a text belongs.

A common ancestor proves nothing: an error message and the only row of a list have one too.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

lazy from playwright.sync_api import Locator, Page

from clusterspec.probes.browser.dom import build_script
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import list_loaded_frames
lazy from clusterspec.probes.browser.data_record import Place

DELETION = re.compile(
    r"delet|remov|trash|destroy|discard|erase|purge|wipe|revoke|uninstall|(?<![a-z])(?:del|drop|bin)(?![a-z]|-?down)"
    r"|l\u00f6sch|entfern|supprim|elimin|borrar|exclu|apagar|verwijder|usu\u0144|smazat|radera|slet|poista"
    r"|\u0443\u0434\u0430\u043b|\u524a\u9664|\u5220\u9664|\u522a\u9664|\uc0ad\uc81c",
    re.IGNORECASE,
)
"""Matches the names of controls that delete, in the most common languages. It is also valid JavaScript."""
OWN_WORD = re.compile(r"u[0-9a-f]{10}|unique\d{4}")
"""The value of `{unique}`, in a run and in a recording."""
_HELPERS = r"""
    const ROW = "tr, li, [role=row], [role=listitem], [role=treeitem], [role=option]";
    const DIALOG = "dialog, [role$=dialog], [aria-modal=true], .modal";
    const HEADING = "h1, h2, h3, h4, h5, h6, [role=heading], legend, summary, [class*=title i], [class*=head i]";
    const MESSAGE_CLASS = /toast|snack|alert|flash|noti[cf]|growl|(^|[\s_-])(error|success|warning|messages?)(\s|$)/i;
    const ITEM_CLASS = /(^|[\s_-])(item|entry|card|row|list)(\s|$)/i;
    const ACTION = /^\W*(edit|view|open|show|rename|share|copy|download|details|move|more|cancel|settings)\W*$/i;
    const readClass = element => element.getAttribute("class") ?? "";
    const isMessage = element => !element.matches(`html, body, main, ${ROW}`) && element.textContent.length < 600
        && (element.matches("[role=alert], [role=status], output") || MESSAGE_CLASS.test(readClass(element)));
    const isDrawn = element => element.checkVisibility({visibilityProperty: true})
        || getComputedStyle(element).display === "contents";
    const includes = (text, part) => tidy(text).toLowerCase().includes(tidy(part).toLowerCase());
    // The smallest visible elements below `root` whose text passes a test.
    const findTexts = (root, isWanted) => {
        const children = listChildren(root).filter(each => each.nodeType === 1
            && !each.matches("script, style, textarea"));
        const found = children.flatMap(child => findTexts(child, isWanted));
        return found.length || !isWanted(root.textContent) || !isDrawn(root)
            || children.some(each => isWanted(each.textContent))
            ? found : [root];
    };
    const readShape = each => [each, ...each.children].slice(0, 2)
        .map(part => `${part.localName}.${part.classList[0]}`).join();
    const listTwins = element => [...element.parentNode?.children ?? []]
        .filter(other => other !== element && readShape(other) === readShape(element) && tidy(other.textContent));
    // The parts of `root` that could be the name of another item: no buttons, no usual actions, no own text.
    const listOtherTexts = (root, control, ownTexts) => [root, ...listDescendants(root)].filter(each => {
        const own = listChildren(each).filter(node => node.nodeType === 3).map(node => node.data).join(" ");
        const text = each.matches("img") ? "image" : takesText(each) ? readValue(each) : own;
        return /[\p{L}\p{N}]/u.test(text) && !ACTION.test(text) && isDrawn(each) && !contains(control, each)
            && !contains(each.closest("a, button, [role=button], [role^=menuitem]"), control)
            && !(each.matches("img") && (each.closest("a, button") || each.width < 40))
            && !each.closest("button:not([aria-expanded]), [aria-haspopup], .btn, select, [role=menu], script, style")
            && !ownTexts.some(part => includes(text, part));
    });
    const isOnLine = (left, right) => {
        const [one, other] = [left, right].map(each => each.getBoundingClientRect());
        return Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top)
            > Math.min(one.height, other.height) / 2
            ;
    };
"""
_BELONGS_SCRIPT = build_script(
    "(controls, [text, ownTexts, isStrict]) => {"
    + _HELPERS
    + r"""
    const belongs = (control, anchor, common) => {
        const below = node => listAncestors(node).slice(0, listAncestors(node).indexOf(common));
        const [toControl, toAnchor] = [below(control).slice(1), below(anchor)], branch = toAnchor.at(-1);
        const others = each => listOtherTexts(each, control, [text, ...ownTexts])
            .filter(other => !contains(anchor, other));
        const isTwin = each => each.localName === control.localName && readClass(each) === readClass(control)
            && each.textContent === control.textContent;
        if (toControl.some(each => each.matches(ROW) && others(each).length)) return false;
        // The text's own item has the same control, which appears only under the pointer.
        if (branch && !contains(anchor, control) && listDescendants(branch).some(each => isTwin(each)
            && !isDrawn(each))) return false;
        if (!isStrict || contains(anchor, control) || contains(control, anchor)) return true;
        if (toAnchor.some(isMessage)) return false;
        if (!others(common).length && !toControl.some(each => each.matches("tr"))) return true;
        if (toAnchor.some(each => each.matches(ROW))) return false;
        let item = common;
        while (item.parentElement && tidy(item.parentElement.textContent) === tidy(item.textContent)
            && !item.matches(`${ROW}, ${DIALOG}`) && !listTwins(item).length) item = item.parentElement;
        const groups = toControl.filter(each => others(each).length);
        const block = toAnchor.find(each => getComputedStyle(each).display !== "inline");
        const isInSentence = !!block && !block.matches("td, th") && listChildren(block)
            .some(node => node.nodeType === 3 && /\p{L}/u.test(node.data) && block !== anchor);
        if (item.matches(DIALOG) || (item.matches(ROW) && !isInSentence)) return true;
        if (isInSentence || groups.some(each => listTwins(each).includes(branch))) return false;
        const twins = listTwins(item).filter(twin => listDescendants(twin).some(isTwin));
        if (twins.length) return true;
        const isBefore = (left, right) => !!(left.compareDocumentPosition(right) & Node.DOCUMENT_POSITION_FOLLOWING);
        if (isBefore(control, anchor) && others(common).some(other => isBefore(other, control))) return false;
        if (isOnLine(anchor, control) && !groups.length) return true;
        // A heading owns what follows it, unless that looks like an item itself.
        const isItem = each => each.matches("article") || ITEM_CLASS.test(readClass(each))
            || others(each).some(other => other.closest(HEADING) && contains(each, other.closest(HEADING)));
        return toAnchor.some(each => each.matches(HEADING)) && !groups.some(isItem)
            && !others(common).some(other => isOnLine(other, control) && !isOnLine(anchor, control));
    };
    return controls.map(control => {
        for (const common of listAncestors(control)) {
            const anchors = findTexts(common, each => tidy(each) === tidy(text));
            if (anchors.length) return anchors.some(anchor => belongs(control, anchor, common));
        }
        return !isStrict;
    });
}"""
)
_DESCRIBE_TARGET_SCRIPT = build_script(
    "(control, [ownTexts, deletion]) => {"
    + _HELPERS
    + r"""
    const isDeletion = text => RegExp(deletion, "i").test(text), ancestors = listAncestors(control);
    const isOwn = text => ownTexts.some(part => includes(text, part));
    const listOwn = root => findTexts(root, isOwn)
        .filter(each => !listAncestors(each).some(outer => isMessage(outer) && !contains(outer, control)));
    const others = each => listOtherTexts(each, control, ownTexts);
    const dialog = ancestors.find(each => each.matches(`${DIALOG}, [role=menu]`));
    const isItem = each => each.matches(`${ROW}, article`) ||
        /(^|[\s_-])(item|entry|card)(\s|$)/i.test(readClass(each));
    const row = ancestors.slice(1, dialog ? ancestors.indexOf(dialog) : -2).find(each => {
        const isMarked = isItem(each);
        if (each.textContent.length > 2000) return false;
        const texts = others(each)
            .filter(other => !other.closest("nav, [role=toolbar], [class*=toolbar i], [class*=menu i]"));
        return (isMarked && listOwn(each).length) || texts.some(other => isMarked || isOnLine(other, control));
    });
    const button = control.closest("a, button, [role=button]") ?? control;
    const hints = [button, ...listDescendants(button).slice(0, 5)].flatMap(each =>
        ["class", "id", "name", "title", "aria-label", "alt", "value"].map(name => each.getAttribute(name)));
    const address = (button.getAttribute("href") ?? button.form?.getAttribute("action") ?? "").split(/[/?&]/).slice(-3);
    const fields = listRoots().flatMap(root => [...root.querySelectorAll("input, textarea")])
        .filter(field => takesText(field) && field.type !== "search" && isDrawn(field));
    const isOwnRow = !!row && row.matches(ROW) && listOwn(row).length > 0;
    return {
        deletes: isDeletion([button.textContent.slice(0, 80), ...hints, ...address].join(" "))
            || (!!row && !/\p{L}/u.test([button.textContent, button.ariaLabel, button.title, button.value].join(""))),
        is_in_dialog: !!dialog,
        is_in_own_item: row ? isOwnRow : !!dialog && listOwn(dialog).length > 0,
        is_in_other_item: !!row && !listOwn(row).length
            && (isItem(row) || listTwins(row).some(twin => listOwn(twin).length)),
        is_beside_other_text: !!row && !listOwn(row).length,
        explains_deletion: !!row && others(row).some(other => isDeletion(other.textContent)),
        is_on_own_page: isOwn(document.title) || fields.some(field => isOwn(field.value))
            || listOwn(document.body).some(each => each.closest("h1, h2, h3") && !each.closest(ROW)),
    };
}"""
)
_LOCATE_SCRIPT = build_script(
    "text => {"
    + _HELPERS
    + r"""
    const all = document.body ? findTexts(document.body, each => includes(each, text)) : [];
    const found = all.filter(each => !each.isContentEditable && !listAncestors(each).some(isMessage));
    const isListed = each => each.matches(`${ROW}, article`) || (each.classList.length > 0
        && listTwins(each).length > 0);
    const item = found.map(each => listAncestors(each).find(outer => outer.matches(ROW))
        ?? listAncestors(each).slice(0, 4).find(isListed))
        .find(each => each && window[STATE]?.isNew(each));
    const neighbours = (item ? [...item.parentNode.children] : [])
        .filter(other => other !== item && other.localName === item.localName && !other.querySelector("th"))
        .map(other => readText(other, "button, textarea, select").split("\n").map(tidy)
            .find(line => /\p{L}{2}/u.test(line)));
    return [found.length ? "content" : all.length ? "message" : "nowhere", neighbours.filter(Boolean).slice(0, 50)];
}"""
)


def check_membership(controls: Locator, name: str, text: str) -> list[bool]:
    """Return for each control whether it belongs to the item or the section with a text.

    A control that deletes, or that is looked for next to `{unique}`, needs positive evidence.
    """
    own_words = OWN_WORD.findall(text.lower())
    return controls.evaluate_all(_BELONGS_SCRIPT, [text, own_words, bool(own_words or DELETION.search(name))])


def describe_target(control: Locator, own_texts: Sequence[str]) -> dict[str, Any]:
    """Return whether a control `deletes` and `is_in_dialog`, and the facts of `data_verdicts.Target` about its page."""
    return control.evaluate(_DESCRIBE_TARGET_SCRIPT, [own_texts, DELETION.pattern])


def locate_text(page: Page, text: str) -> tuple[Place, tuple[str, ...]]:
    """Return where a page shows a text, and the other items of the list to which it was added, if any."""
    best: Place = "nowhere"
    for frame in list_loaded_frames(page):
        with suppress(BrowserError):  # the frame is navigating
            place, neighbours = frame.evaluate(_LOCATE_SCRIPT, text)
            if place == "content":
                return place, tuple(neighbours)
            best = place if place == "message" else best
    return best, ()
