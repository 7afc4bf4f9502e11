// Reports the user's input to the recorder. It never delays or changes an event, except for the recorder's own keys.
// An event carries a copy of the document, because the page may have changed by the time its target gets a name.
if (window.clusterspecShowHelp) return;
const DRAG_PIXELS = 12, MAX_FILE_BYTES = 5 * 2 ** 20;
const ids = new WeakMap(), secretFields = new WeakSet(), lengthsBeforeInput = new WeakMap();
const getId = node => ids.get(node) ?? ids.set(node, `${Math.random()}`).get(node);
const getTarget = event => event.composedPath().find(node => node.nodeType === Node.ELEMENT_NODE);
const listeners = [];
const attachListeners = () => listeners.forEach(([type, listener]) => addEventListener(type, listener, true));
const listen = (type, handler) => {
    listeners.push([type, event => event.isTrusted && handler(event, getTarget(event))]);
    attachListeners();
};
// `document.open()`, with which editors write their frames, removes all listeners but no observers.
new MutationObserver(attachListeners).observe(document, {childList: true});
let press = null, pointed = null, edited = null, focused = null, clickCount = 0;

// The scenario's own data has one of `OWN_WORDS`, which the recorder defines before this script.
const isOwn = text => OWN_WORDS.some(word => (text ?? "").toLowerCase().includes(word));
const HEADING = "h1, h2, h3, h4, [role=heading]", DIALOG = "dialog, [role$=dialog], [aria-modal=true], .modal";
const listOwnTexts = roots => roots.flatMap(root => {
    const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT), nodes = [];
    while (walker.nextNode()) if (isOwn(walker.currentNode.data)) nodes.push(walker.currentNode);
    return nodes.filter(({parentElement: parent}) => parent && isShown(parent)
        && !findClosest(parent, "clusterspec-help, textarea, [role=alert], [role=status], [aria-live], [class*=toast i], [class*=flash i]"));
});

// Returns the own text that identifies the row or section of an element. A toolbar above a list has none, even if the
// list has only that row.
const findOwnSection = (node, ownTexts) => {
    const ancestors = listAncestors(node), row = findClosest(node, ROW);
    const section = ancestors.find(each => ownTexts.some(text => contains(each, text)));
    const isOneOfMany = each => each.matches(ROW) || each.matches("div, article, section") && [...each.parentNode.children]
        .some(other => other !== each && other.localName === each.localName && other.className === each.className
            && !contains(other, node) && tidy(other.textContent));
    for (const text of section ? ownTexts.filter(text => contains(section, text)) : []) {
        const isInRow = !!row && contains(row, text), isHeading = !!findClosest(text, HEADING);
        const between = listAncestors(text).filter(each => !ancestors.includes(each));
        const isSmall = !row && !section.matches("html, body, main, [role=main]") && section.textContent.length < 500;
        if (isInRow || ((isSmall || isHeading) && !between.some(isOneOfMany) && !row)) return {
            own_texts: [text.data, text.parentElement.textContent].map(tidy).join("\n"),
            own_row: isInRow && row.matches("tr, li") ? row.localName : "",
            is_own_row: isInRow || (isSmall && !isHeading && !findClosest(node, DIALOG)),
        };
    }
    return {};
};

const describeScene = node => {
    const roots = listRoots(), ownTexts = listOwnTexts(roots);
    const fields = roots.flatMap(root => [...root.querySelectorAll("input, textarea")]).filter(isTextField);
    const isLayer = each => {
        const {position, zIndex} = getComputedStyle(each);
        return /^(fixed|absolute)$/.test(position) && zIndex >= 100;
    };
    return {
        ...findOwnSection(node, ownTexts),
        shows_own_data: ownTexts.length > 0,
        is_about_own_data: isOwn(document.title) || fields.some(field => isOwn(field.value) && field.type !== "search" && isShown(field))
            || ownTexts.some(text => findClosest(text, `h1, h2, ${DIALOG}`) && !findClosest(text, `${ROW}, article`)),
        is_in_overlay: !!findClosest(node, `${DIALOG}, [role=menu]`)
            || !findClosest(node, "nav, header, aside") && listAncestors(node).some(isLayer),
    };
};

const send = (kind, details = {}, marks = null) => {
    // Once a rich-text editor has been formatted or left, replacing its text would lose the formatting.
    if (kind !== "fill" && edited?.isContentEditable) lengthsBeforeInput.set(edited, 1);
    if (kind !== "fill") edited = null;
    if (kind !== "focus") focused = null;
    if (kind !== "double-click") clickCount = 0;
    const scene = marks ? describeScene(marks[0][0]) : {};
    window.clusterspecRecord(JSON.stringify({kind, ...details, ...scene}), marks ? copyDocument(new Map(marks), OWN_WORDS) : "");
};

// Code editors and terminals read keys through an invisible field, whose value is not their text.
const findFillable = node => {
    if (isTextField(node)) {
        const box = node.getBoundingClientRect();
        return node.localName === "input" || (box.width > 20 && getComputedStyle(node).opacity !== "0") ? node : null;
    }
    const editor = node.isContentEditable ? findClosest(node, "[contenteditable]") : null;
    if (editor === document.body) return null;  // the editor is a whole frame, which has no name
    if (editor && !lengthsBeforeInput.has(editor)) lengthsBeforeInput.set(editor, tidy(editor.innerText).length);
    return editor && lengthsBeforeInput.get(editor) === 0 && editor.children.length < 2 ? editor : null;
};

// Returns the ancestor that a style sheet requires to be hovered before this element is displayed.
const findRevealer = target => {
    const listRules = owner => {
        try {
            return [...owner.cssRules].flatMap(rule => [rule, ...rule.cssRules ? listRules(rule) : []]);
        } catch {
            return [];  // a style sheet from another origin
        }
    };
    for (const {selectorText, style} of [...target.getRootNode().styleSheets ?? []].flatMap(listRules)) {
        if (!selectorText?.includes(":hover") || !(style.display || style.visibility)) continue;
        for (const selector of selectorText.split(",")) {
            const hovered = /^(.*?:hover)\S*\s+\S/.exec(selector.trim())?.[1];
            try {
                if (hovered && target.closest(selector)) return target.closest(hovered);
            } catch {}  // a comma inside :is() has split the selector
        }
    }
    return null;
};

const sendClick = (kind, target, isFocusNeeded = false) => {
    if (window.frameElement && (document.body?.isContentEditable || document.designMode === "on")) {
        return parent.clusterspecSendClick?.(kind, frameElement);
    }
    if (target.type === "file") return send("focus", {id: getId(target)});
    const control = findClosest(target, CONTROL) ?? target, input = control.control ?? control;
    const opensList = input.readOnly || input.matches("[role=combobox], [aria-haspopup], [aria-autocomplete]");
    const isFocus = !isFocusNeeded && (input.localName === "select" || (findFillable(input) && !opensList));
    if (isFocus && kind === "click") {
        focused = input;
        return send("focus", {id: getId(input)});
    }
    const revealer = findRevealer(target);
    send(
        kind,
        {id: getId(input), checked: control.localName === "input" ? null : control.ariaChecked, is_revealed: !!revealer},
        [[target, "target"], ...revealer ? [[revealer, "revealer"]] : []],
    );
};

window.clusterspecSendClick = sendClick;

listen("pointermove", (_, target) => { pointed = target; });
listen("pointerdown", (event, target) => {
    const {x, y} = target === document.documentElement ? {x: 0, y: 0} : target.getBoundingClientRect();
    const isScrollbar = target.clientWidth > 0 && target.localName !== "input" && (
        (target.scrollHeight > target.clientHeight && event.clientX - x > target.clientWidth + target.clientLeft * 2)
        || (target.scrollWidth > target.clientWidth && event.clientY - y > target.clientHeight + target.clientTop * 2));
    press = null;
    if (isScrollbar || event.button === 1 || event.button > 2) return;
    if (event.button === 0) press = {target, x: event.clientX, y: event.clientY};
    sendClick(event.button === 0 ? "click" : "right-click", target);
});
listen("click", event => { clickCount = event.detail; });
listen("dblclick", (_, target) => findFillable(target) || send("double-click"));
listen("drop", (event, target) => event.dataTransfer?.files.length
    ? send("dropped-file") : press && send("drag", {}, [[target, "target"]]));
listen("pointerup", event => {
    if (!press || Math.hypot(event.clientX - press.x, event.clientY - press.y) < DRAG_PIXELS) return;
    if (tidy(`${getSelection()}`) || findFillable(press.target)) return send("selection");
    if (contains(findClosest(press.target, CONTROL), getTarget(event)) && !findClosest(press.target, "[draggable]")) return;
    // A script may move the dragged element, or a copy of it, along with the pointer.
    const text = tidy(press.target.textContent);
    const below = press.target.getRootNode().elementsFromPoint(event.clientX, event.clientY)
        .find(node => !contains(press.target, node) && !(text && tidy(node.textContent) === text));
    if (below) send("drag", {}, [[below, "target"]]);
});

const sendFiles = input => {
    const [file, ...others] = input.files, id = getId(input), reader = new FileReader();
    send("upload", {id, text: file?.name ?? "", has_more: others.length > 0}, input.isConnected ? [[input, "target"]] : null);
    reader.onload = () => send("file", {id, text: reader.result.split(",").pop()});
    if (file?.size <= MAX_FILE_BYTES) reader.readAsDataURL(file);
};
addEventListener("click", event => getTarget(event)?.type === "file" && send("chooser"), true);
// The events of a file field that is not in the document do not reach the window.
for (const name of ["click", "showPicker"]) {
    const open = HTMLInputElement.prototype[name];
    HTMLInputElement.prototype[name] = function () {
        if (this.type === "file") send("chooser");
        if (this.type === "file" && !this.isConnected) this.addEventListener("input", () => sendFiles(this), {once: true});
        return open.call(this);
    };
}

// A button can turn a password field into a text field.
const noteSecret = field => isMarkedSecret(field) && secretFields.add(field);
listen("focusin", (_, target) => {
    if (target.isContentEditable) lengthsBeforeInput.delete(findClosest(target, "[contenteditable]"));
    noteSecret(findFillable(target) ?? target);
});
listen("input", (_, target) => {
    const marks = [[target, "target"]], id = getId(target), field = findFillable(target);
    if (target.type === "file") sendFiles(target);
    else if (target.localName === "select") send("select", {id, text: target.selectedOptions[0]?.label ?? ""}, marks);
    else if (["checkbox", "radio"].includes(target.type)) {
        send("check", {id, checked: `${target.checked}`, has_focus: target.matches(":focus-visible")}, marks);
    } else if (field) {
        noteSecret(field);
        const details = {id: getId(field), text: field.value ?? field.innerText.replace(/\u00a0/g, " ").replace(/^\n+|\n+$/g, ""), is_secret: secretFields.has(field), names: listFieldNames(field).join("\n")};
        send("fill", details, edited === field ? null : [[field, "target"]]);
        edited = field;
    }
});
listen("paste", (event, target) => findFillable(target) || send("type", {text: event.clipboardData.getData("text/plain")}));

// Returns an element's first text with the rest of its sentence, unless that has a number, which may change.
const readPhrase = node => {
    const [text] = listTexts(node), block = listAncestors(node).find(each => getComputedStyle(each).display !== "inline");
    const line = text && block && readText(block, "textarea, button").split("\n").map(tidy).find(each => each.includes(text));
    const isSentence = line?.length < 120 && !node.closest("a") && !block.querySelector("a") && !/\d/.test(line.replace(text, ""));
    return isSentence ? line : text;
};

const RECORDER_KEYS = {
    F4: () => send("clean-up"),
    F7: () => send("undo"),
    F8: () => {
        const selected = `${getSelection()}`.split(/[\n\t]/).map(tidy).find(Boolean);
        const text = selected || (pointed?.isConnected && readPhrase(pointed)) || "";
        send("expect", {text, is_selected_by_clicks: !!selected && clickCount > 1});
        getSelection().removeAllRanges();
    },
    F9: () => pointed && send("hover", {}, [[pointed, "target"]]),
};
const IGNORED_KEY = /^(Shift|Control|Alt|AltGraph|Meta|CapsLock|NumLock|Dead|Process|Unidentified|F5|F11|F12)$/;
const BROWSER_SHORTCUT = /^((Control|Meta)\+[lrtwv]|Alt\+(ArrowLeft|ArrowRight|Tab|F4))$/;
const EDITING_KEY = /(Backspace|Delete|Home|End|Insert|ArrowLeft|ArrowRight|(Control|Meta)\+(Shift\+)?[acxyz])$/i;
listen("keydown", (event, target) => {
    if (!event.key || IGNORED_KEY.test(event.key) || event.isComposing) return;
    if (RECORDER_KEYS[event.key] && !event.altKey) {
        event.preventDefault();
        event.stopImmediatePropagation();
        return RECORDER_KEYS[event.key]();
    }
    const field = findFillable(target), isCharacter = [...event.key].length === 1;
    const modifiers = ["Control", "Alt", "Meta", "Shift"].filter(name => event.getModifierState(name));
    const isTyped = isCharacter && (event.getModifierState("AltGraph") || modifiers.every(name => name === "Shift"));
    const key = [...modifiers, event.key === " " ? "Space" : event.key].join("+");
    const isToggle = target.matches("select, input[type=checkbox], input[type=radio]");
    if (BROWSER_SHORTCUT.test(key) || (isToggle && /^(.|Space|Arrow\w+)$/.test(key))) return;
    if (/^(Enter|Space)$/.test(key) && !field && target.matches("button, a[href], summary, input, [role=button]") && !isToggle) {
        return sendClick("click", target);
    }
    if (!field) return isTyped ? send("type", {text: event.key}) : send("key", {text: key});
    // These keys only edit the value, which the input event reports.
    const editsLines = field.localName === "textarea" && /^(Shift\+)?(Enter|Arrow\w+)$/.test(key);
    if (isTyped || editsLines || EDITING_KEY.test(key)) return;
    if (focused === field) sendClick("click", field, true);  // no "fills in" has moved the focus
    if (field.isContentEditable) lengthsBeforeInput.set(field, 1);
    send("key", {id: getId(field), text: key});
});

window.clusterspecShowHelp = text => {
    if (window !== top || !document.body) return;
    const help = document.querySelector("clusterspec-help") ?? document.createElement("clusterspec-help");
    help.style.cssText = `all: initial; position: fixed; inset: auto 0 0 0; z-index: 2147483647; pointer-events: none;
        padding: 4px 12px; font: 13px/1.5 sans-serif; white-space: pre-wrap; color: white; background: #1b1f24cc`;
    help.textContent = text;
    if (!help.isConnected) document.documentElement.append(help);
};
