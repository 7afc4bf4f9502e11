"""JavaScript helpers that traverse a page as it is rendered, following shadow roots and slots."""

SECRET_FIELDS = (
    "input[type=password], [name*=password i], [name*=token i], [name*=secret i], [id*=token i], [id*=secret i], "  # noqa: S105 - a selector
    "[autocomplete*=password], [autocomplete=one-time-code], [name*=otp i], [data-clusterspec-secret]"
)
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
