// Reports the user's input to the recorder. It never delays or changes an event, except for the recorder's own keys.
// An event carries a copy of the document, because the page may have changed by the time its target gets a name.
if (window.clusterspecShowHelp) return;
const DRAG_PIXELS = 12;
const ids = new WeakMap(), secretFields = new WeakSet(), lengthsBeforeInput = new WeakMap();
const getId = node => ids.get(node) ?? ids.set(node, `${Math.random()}`).get(node);
const getTarget = event => event.composedPath().find(node => node.nodeType === Node.ELEMENT_NODE);
const listen = (type, handler) => addEventListener(type, event => event.isTrusted && handler(event, getTarget(event)), true);
let press = null, pointed = null, edited = null, clickCount = 0;

const send = (kind, details = {}, marks = null) => {
    if (kind !== "fill") edited = null;
    if (kind !== "double-click") clickCount = 0;
    window.clusterspecRecord(JSON.stringify({kind, ...details}), marks ? copyDocument(new Map(marks)) : "");
};

// Code editors and terminals read keys through an invisible field, whose value is not their text.
const findFillable = node => {
    if (isTextField(node)) {
        const box = node.getBoundingClientRect();
        return node.localName === "input" || (box.width > 20 && getComputedStyle(node).opacity !== "0") ? node : null;
    }
    const editor = node.isContentEditable ? findClosest(node, "[contenteditable]") : null;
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

const sendClick = (kind, target) => {
    const control = findClosest(target, CONTROL) ?? target, input = control.control ?? control;
    const opensList = input.readOnly || input.matches("[role=combobox], [aria-haspopup], [aria-autocomplete]");
    const isFocus = input.localName === "select" || (findFillable(input) && !opensList);
    const revealer = findRevealer(target);
    send(
        isFocus && kind === "click" ? "focus" : kind,
        {id: getId(input), checked: control.localName === "input" ? null : control.ariaChecked, is_revealed: !!revealer},
        [[target, "target"], ...revealer ? [[revealer, "revealer"]] : []],
    );
};

listen("pointermove", (_, target) => { pointed = target; });
listen("pointerdown", (event, target) => {
    const {x, y} = target === document.documentElement ? {x: 0, y: 0} : target.getBoundingClientRect();
    const isScrollbar = target.clientWidth > 0 && (
        (target.scrollHeight > target.clientHeight && event.clientX - x > target.clientWidth + target.clientLeft * 2)
        || (target.scrollWidth > target.clientWidth && event.clientY - y > target.clientHeight + target.clientTop * 2));
    press = null;
    if (isScrollbar || event.button === 1 || event.button > 2) return;
    if (event.button === 0) press = {target, x: event.clientX, y: event.clientY};
    sendClick(event.button === 0 ? "click" : "right-click", target);
});
listen("click", event => { clickCount = event.detail; });
listen("dblclick", (_, target) => findFillable(target) || send("double-click"));
listen("drop", (_, target) => press && send("drag", {}, [[target, "target"]]));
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

const sendFiles = input => send(
    "upload", {id: getId(input), text: input.files[0]?.name ?? ""}, input.isConnected ? [[input, "target"]] : null);
// The events of a file field that is not in the document do not reach the window.
const click = HTMLInputElement.prototype.click;
HTMLInputElement.prototype.click = function () {
    if (this.type === "file" && !this.isConnected) this.addEventListener("input", () => sendFiles(this), {once: true});
    return click.call(this);
};

// A button can turn a password field into a text field.
const noteSecret = field => isSecretField(field) && secretFields.add(field);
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
        const details = {id: getId(field), text: field.value ?? field.innerText.trim(), is_secret: secretFields.has(field)};
        send("fill", details, edited === field ? null : [[field, "target"]]);
        edited = field;
    }
});
listen("paste", (event, target) => findFillable(target) || send("type", {text: event.clipboardData.getData("text/plain")}));

const RECORDER_KEYS = {
    F4: () => send("clean-up"),
    F8: () => {
        const selected = `${getSelection()}`.split(/[\n\t]/).map(tidy).find(Boolean);
        const text = selected || (pointed?.isConnected && listTexts(pointed)[0]) || "";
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
    if (!isTyped && !editsLines && !EDITING_KEY.test(key)) send("key", {id: getId(field), text: key});
});

window.clusterspecShowHelp = text => {
    if (window !== top || !document.body) return;
    const help = document.querySelector("clusterspec-help") ?? document.createElement("clusterspec-help");
    help.style.cssText = `all: initial; position: fixed; inset: auto 0 0 0; z-index: 2147483647; pointer-events: none;
        padding: 4px 12px; font: 13px/1.5 sans-serif; white-space: pre-wrap; color: white; background: #1b1f24cc`;
    help.textContent = text;
    if (!help.isConnected) document.documentElement.append(help);
};
