// Helpers that listen.js and replica.js share, in addition to those of probes/browser/_dom.py.
const CONTROL = `button, a[href], summary, input, select, textarea, label, [contenteditable]:not([contenteditable=false]),
    [role=button], [role=link], [role=tab], [role^=menuitem], [role=option], [role=checkbox], [role=radio], [role=switch],
    [role=combobox], [role=textbox]`;
const ROW = "tr, li, [role=row], [role=listitem], [role=treeitem], [role=option]";
const UNTYPED = ["button", "submit", "reset", "image", "checkbox", "radio", "file"];
const findClosest = (node, selector) => listAncestors(node).find(each => each.matches(selector));
const isTextField = node => node.localName === "textarea" || (node.localName === "input" && !UNTYPED.includes(node.type));
const isDisplayed = node => node.checkVisibility({visibilityProperty: true}) || getComputedStyle(node).display === "contents";

// Returns the visible texts below an element, one for each text node.
const listTexts = node => {
    if (node.nodeType === Node.TEXT_NODE) return tidy(node.data) ? [tidy(node.data)] : [];
    const isRead = node.nodeType === Node.ELEMENT_NODE && isDisplayed(node) && !node.matches("textarea, select, svg");
    return isRead ? listChildren(node).flatMap(listTexts) : [];
};

// Copies the document as data: its elements, their visibility, and the icons that are part of a control's name.
// `marks` maps an element to the value of its `data-clusterspec-mark` attribute. Field values are left out.
// With marks, a long list keeps only its beginning, the marked rows, and a few rows that the target's text or
// `ownWords` occur in. The others become empty elements, which keep each row's position.
const copyDocument = (marks, ownWords = []) => {
    const marked = new Set([...marks.keys()].flatMap(listAncestors));
    const texts = [...ownWords, ...[...marks.keys()].map(node => node.textContent.trim().toLowerCase()).filter(Boolean)];
    const shorten = parent => {
        let spare = 10;
        const isKept = (child, index) => index < 60 || marked.has(child)
            || child.localName !== child.previousElementSibling?.localName
            || child.className !== child.previousElementSibling.className && !child.matches(ROW)
            || spare > 0 && texts.some(text => child.textContent.toLowerCase().includes(text)) && spare--
            || ownWords.some(word => child.textContent.toLowerCase().includes(word));
        return [...parent.childNodes].map((child, index) => [child, !marks.size || child.nodeType !== 1 || isKept(child, index)]);
    };
    const copy = (node, isHidden, inControl) => {
        if (node.nodeType === Node.TEXT_NODE) return [node.data];
        if (node.nodeType !== Node.ELEMENT_NODE || node.matches("script, style, template, noscript, clusterspec-help")) return [];
        const attributes = Object.fromEntries([...node.attributes].map(({name, value}) => [name, value.slice(0, 2000)]));
        if (isTextField(node)) delete attributes.value;
        if (marks.has(node)) attributes["data-clusterspec-mark"] = marks.get(node);
        const element = {tag: node.localName, attributes, isModal: node.matches("dialog:modal")};
        if (!isHidden) {
            const {display, visibility, cursor} = getComputedStyle(node), box = node.getBoundingClientRect();
            Object.assign(element, {display, visibility, cursor, hasBox: box.width > 0 && box.height > 0});
            isHidden = display === "none";
            inControl ||= node.matches(CONTROL);
            for (const side of inControl && !isHidden ? ["before", "after"] : []) {
                const content = /^"([^"\\]+)"$/.exec(getComputedStyle(node, `::${side}`).content);
                if (content) attributes[`data-clusterspec-${side}`] = content[1];
            }
        }
        const copyAll = parent => shorten(parent).flatMap(([child, isKept]) => isKept
            ? copy(child, isHidden, inControl) : [{tag: child.localName, attributes: {}, display: "none", children: []}]);
        element.children = node.localName === "textarea" ? [] : copyAll(node);
        if (node.shadowRoot) element.shadow = copyAll(node.shadowRoot);
        return [element];
    };
    return JSON.stringify(document.body ? copy(document.body, false, false) : []);
};
