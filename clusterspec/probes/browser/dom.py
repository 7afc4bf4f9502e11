"""JavaScript helpers that traverse a page as it is rendered, following shadow roots and slots."""

_HELPERS = r"""
    const STATE = Symbol.for("clusterspec");
    const tidy = text => (text ?? "").replace(/\s+/g, " ").trim();
    const listAncestors = node => {
        const ancestors = [];
        for (; node; node = node.assignedSlot ?? node.parentNode ?? node.host)
            if (node.nodeType === 1) ancestors.push(node);
        return ancestors;
    };
    const contains = (outer, inner) => listAncestors(inner).includes(outer);
    const listChildren = node => [
        ...node.shadowRoot?.childNodes ?? (node.assignedNodes?.().length ? node.assignedNodes() : node.childNodes)
    ];
    const listDescendants = node => listChildren(node)
        .flatMap(child => child.nodeType === 1 ? [child, ...listDescendants(child)] : []);
    const listRoots = (root = document) => [
        root, ...[...root.querySelectorAll("*")].flatMap(each => each.shadowRoot ? listRoots(each.shadowRoot) : [])
    ];
    const isShown = element => {
        const box = element.getBoundingClientRect();
        return box.width > 0 && box.height > 0
            && element.checkVisibility({opacityProperty: true, visibilityProperty: true});
    };
    const readText = (node, skipped = "textarea") => {
        if (node.nodeType === 3) return node.data.replace(/\s+/g, " ");
        if (node.nodeType !== 1 || node.matches(skipped)) return "";
        const {display, visibility} = getComputedStyle(node);
        if (visibility !== "visible" || (display !== "contents" && !node.checkVisibility())) return "";
        const text = listChildren(node).map(child => readText(child, skipped)).join("");
        return /^(inline|contents)$/.test(display) && node.localName !== "br" ? text : `\n${text}\n`;
    };
    const getFocused = () => {
        let element = document.activeElement;
        while (element?.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
        return element ?? document.documentElement;
    };
    const isEditable = element => element.matches(":read-write") || !!element.editContext;
    const readValue = element => String(element.isContentEditable ? element.innerText : element.value ?? "");
    const takesText = element => element.matches("textarea, [contenteditable]:not([contenteditable=false])")
        || element.localName === "input"
            && !/^(hidden|checkbox|radio|submit|button|reset|image|file)$/.test(element.type);
    const isMarkedSecret = field => field.matches(`input[type=password], [autocomplete*=password],
        [autocomplete=one-time-code], [autocomplete=cc-number], [autocomplete=cc-csc], [data-clusterspec-secret]`);
    const listFieldNames = field => {
        const ids = field.getAttribute("aria-labelledby")?.split(" ") ?? [];
        const labels = [...field.labels ?? [], ...ids.map(id => field.getRootNode().getElementById?.(id))]
            .filter(Boolean);
        // Many forms put a label before its field without connecting them.
        const before = listAncestors(field).slice(0, 3).map(each => each.previousElementSibling).find(Boolean);
        const isCaption = before?.textContent.length < 60 && !before.querySelector("input, textarea");
        const texts = (labels.length || !isCaption ? labels : [before])
            .map(each => readText(each, "textarea, select, button"));
        const attributes = ["aria-label", "placeholder", "title", "name", "id"].map(name => field.getAttribute(name));
        return [...texts, ...attributes].map(tidy).filter(Boolean);
    };
    const describeField = field => [readValue(field), listFieldNames(field), isMarkedSecret(field)];
    const listDialogs = () => listRoots()
        .flatMap(root => [...root.querySelectorAll(
            "dialog[open], [role=dialog], [role=alertdialog], [aria-modal=true], .modal")])
        .filter(dialog => {
            const box = dialog.getBoundingClientRect();
            return isShown(dialog) && box.right > 0 && box.left < innerWidth && box.bottom > 0 && box.top < innerHeight;
        })
        .sort((left, right) => left.matches(":modal") - right.matches(":modal"))
        .reverse();
    const nameDialog = dialog => {
        const title = dialog.getRootNode().getElementById(dialog.getAttribute("aria-labelledby"))
            ?? listDescendants(dialog).find(each => each.matches("h1, h2, h3, h4, h5, [role=heading]"));
        return tidy(dialog.ariaLabel) || (title && tidy(readText(title)))
            || readText(dialog).split("\n").map(tidy).find(Boolean) || "(unnamed)";
    };
    const describeTag = element => element.localName + (element.id ? `#${element.id}` : "")
        + [...element.classList].slice(0, 2).map(name => `.${name}`).join("");
"""


def build_script(function: str) -> str:
    """Return a function for Playwright's `evaluate` that can use the helpers."""
    return f"(...args) => {{{_HELPERS} return ({function})(...args); }}"
