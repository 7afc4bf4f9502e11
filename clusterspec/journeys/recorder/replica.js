// Rebuilds a copied document in an empty page, and proposes names for its elements. Python checks each proposal.
const MARK = "data-clusterspec-mark";
const ACTIVE_ATTRIBUTE = /^(on|src|style$|data$|poster$|background$|autofocus$|xlink:|is$)/i;
const ACTIVE_TAG = /^(script|style|link|meta|base|frame|object|embed)$/i;
const GENERATED = /\d{3}|[:.]|[a-f\d]{8}|^(css|sc|jss|ng|svelte|ember|mat|mui|radix|react)[-_\d]|^_|[-_]\d+$/i;
const STATE_CLASS = /active|focus|hover|select|open|show|visible|expanded|current|dirty|touched|valid|empty/i;
const icons = new CSSStyleSheet();
icons.replaceSync(["before", "after"].map(side => `[data-clusterspec-${side}]::${side} {content: attr(data-clusterspec-${side})}`).join(""));
const listAll = root => [...root.querySelectorAll("*")].flatMap(node => [node, ...node.shadowRoot ? listAll(node.shadowRoot) : []]);
const findMarked = mark => listAll(document).find(node => node.getAttribute(MARK) === mark);

const rebuild = copy => {
    const modals = [];
    const build = source => {
        if (typeof source === "string") return source;
        const node = document.createElement(/^[a-z][\w-]*$/i.test(source.tag) && !ACTIVE_TAG.test(source.tag) ? source.tag : "span");
        for (const [name, value] of Object.entries(source.attributes)) {
            if (!ACTIVE_ATTRIBUTE.test(name) && /^[a-z_][\w.:-]*$/i.test(name)) node.setAttribute(name, value);
        }
        const size = source.hasBox ? {padding: "1px"} : {width: 0, height: 0, padding: 0, border: 0};
        Object.assign(node.style, {display: source.display, visibility: source.visibility, cursor: source.cursor}, size);
        node.append(...source.children.map(build));
        if (source.shadow) {
            node.attachShadow({mode: "open"}).append(...source.shadow.map(build));
            node.shadowRoot.adoptedStyleSheets = [icons];
        }
        if (source.isModal) modals.push(node);
        return node;
    };
    document.adoptedStyleSheets = [icons];
    document.documentElement.replaceChildren(...JSON.parse(copy).map(build));
    for (const dialog of modals) {
        dialog.removeAttribute("open");
        dialog.showModal();
    }
};

const findFileButton = field => listAncestors(field).slice(1, 3).find(each => listTexts(each).length === 1) ?? field;

const listNames = (target, control) => {
    const node = control ?? target, root = node.getRootNode();
    const readAll = nodes => nodes.filter(Boolean).flatMap(listTexts).join(" ");
    const labels = [
        readAll([...node.labels ?? []]),
        readAll((node.getAttribute("aria-labelledby") ?? "").split(" ").map(id => root.getElementById(id))),
    ];
    // A transparent file field has the name of the text that it lies on.
    if (node.type === "file") labels.push(...listTexts(findFileButton(node)).slice(0, 2));
    const isField = isTextField(node) || node.isContentEditable || node.matches("select, [role=combobox]");
    const texts = isField ? [] : [readAll([node]), node.innerText, ...listTexts(target).slice(0, 3), ...listTexts(node).slice(0, 3)];
    if (!control && !texts.some(Boolean)) {
        // The icon of a clickable row stands for the row.
        const row = listAncestors(target).slice(0, 4).find(each => each.style.cursor === "pointer" && listTexts(each).length);
        if (row) return {names: listTexts(row).slice(0, 2), row};
    }
    const value = node.matches("input[type=submit], input[type=button], input[type=reset]") ? node.value : "";
    const attributes = ["placeholder", "alt", "title", "name"].map(name => node.getAttribute(name));
    if (!control) attributes.push(listAncestors(target).slice(0, 4).find(each => each.title)?.title);
    return {names: [...labels, ...texts, value, node.ariaLabel, node.querySelector("[alt]")?.alt, ...attributes]};
};

// Returns the texts around an element, the nearest first, which `next to` can use.
const listNeighbours = node => {
    const texts = [], own = listTexts(node);
    for (const ancestor of listAncestors(node).slice(1, -1)) {
        const below = listTexts(ancestor);
        if (below.length >= 80) break;
        texts.push(...below);
    }
    return [...new Set(texts)].filter(text => !own.includes(text));
};

const listSelectors = node => {
    const quote = value => `'${value.replace(/['\\"{}\n]/g, character => `\\${character.charCodeAt(0).toString(16)} `)}'`;
    // These still say what an element is, unlike its position.
    const listLastResorts = element => {
        const tag = element.localName, icon = element.querySelector("img[alt], i[class], svg[class], span[class*=icon]");
        const iconClass = [...icon?.classList ?? []].findLast(name => /^[a-z][\w]*-[\w-]+$/i.test(name) && !GENERATED.test(name));
        const attributes = [...element.attributes]
            .filter(({name, value}) => /^(data-(?!clusterspec)[\w-]+|formcontrolname|for|value|type)$/.test(name)
                && /^[\w #./-]{1,40}$/.test(value) && !/\d/.test(value));
        const address = /^[^#&]*\?[^#&\d]+(?=[&#]|$)/.exec(element.getAttribute("href") ?? "");
        return [
            ...attributes.map(({name, value}) => `${tag}[${name}=${quote(value)}]`),
            ...address ? [`${tag}[href^=${quote(address[0])}]`] : [],
            ...icon?.alt ? [`${tag}:has(img[alt=${quote(icon.alt)}])`] : iconClass ? [`${tag}:has(.${iconClass})`] : [],
        ];
    };
    const describe = element => {
        const attribute = name => element.getAttribute(name) ? [`${element.localName}[${name}=${quote(element.getAttribute(name))}]`] : [];
        const classes = [...element.classList].filter(name => /^[a-z][\w-]*$/i.test(name) && !GENERATED.test(name) && !STATE_CLASS.test(name));
        return [
            ...["data-testid", "data-test-id", "data-test", "data-cy"].flatMap(attribute),
            .../^[a-z][\w-]*$/i.test(element.id) && !GENERATED.test(element.id) ? [`#${element.id}`] : [],
            ...["name", "aria-label", "title", "placeholder"].flatMap(attribute),
            ...classes.slice(0, 4).map(name => `${element.localName}.${name}`),
            ...element.getAttribute("href")?.includes("?") ? [] : attribute("href"),
            ...element === node ? listLastResorts(element) : [],
        ];
    };
    const getOwner = element => element.parentElement ?? element.getRootNode().host;
    const owners = [];
    for (let owner = getOwner(node); owner && owner !== document.documentElement; owner = getOwner(owner)) owners.push(owner);
    const own = describe(node), outer = owners.flatMap(describe).slice(0, 8);
    const position = element => {
        const siblings = [...element.parentNode.children].filter(other => other.localName === element.localName);
        return `${element.localName}${siblings.length > 1 ? `:nth-of-type(${siblings.indexOf(element) + 1})` : ""}`;
    };
    const paths = owners.map((owner, index) => [
        describe(owner)[0] ?? position(owner), ...owners.slice(0, index).reverse().map(position), position(node)].join(" > "));
    return [...own, ...outer.flatMap(prefix => [...own.slice(0, 4), node.localName].map(suffix => `${prefix} ${suffix}`)), ...paths];
};

// `exact` keeps the marked element itself, such as the row that must be hovered.
const findControl = (target, exact) => exact ? null : findClosest(target, CONTROL) ?? null;
const propose = (mark, exact) => {
    const target = findMarked(mark);
    if (!target) return null;
    const control = findControl(target, exact), {names, row} = listNames(target, control);
    // The parts of an icon have no identity of their own.
    const node = control ?? row ?? listAncestors(target).findLast(each => each.localName === "svg") ?? target;
    for (const other of listAll(document)) other.removeAttribute("data-clusterspec-chosen");
    node.setAttribute("data-clusterspec-chosen", "");
    return {
        names: [...new Set(names.map(tidy).filter(Boolean))],
        neighbours: listNeighbours(node),
        selectors: listSelectors(node),
        field: takesText(node) ? describeField(node) : null,
        opens_list: node.matches("input, [role=combobox], [aria-haspopup]"),
        is_option: !!findClosest(node, "[role=option], [role=listbox]"),
    };
};

// Returns whether using `found` has the same effect as using the element of the last proposal.
const isChosen = found => {
    const chosen = listAll(document).find(node => node.hasAttribute("data-clusterspec-chosen"));
    const control = findClosest(found, CONTROL);
    if (found === chosen || chosen.control === found || (found.localName === "label" && found.control === chosen)) return true;
    if (/^(\/|http)/.test(found.getAttribute("href") ?? "")) {
        if (found.getAttribute("href") === chosen.getAttribute("href")) return true;
    }
    if (chosen.type === "file") return found.type !== "file" && contains(findFileButton(chosen), found);
    if (chosen.matches(CONTROL)) return contains(chosen, found) && control === chosen;
    return contains(chosen, found) || (contains(found, chosen) && listTexts(found).length <= 1);
};

// Marks the visible controls and headings, those of a dialog and of the main content first.
const markControls = () => {
    const classify = node => {
        if (node.matches("input[type=file]")) return "file field";
        if (!isDisplayed(node) || node.style.height === "0px" || node.disabled || findClosest(node, "[aria-hidden=true], [inert]")) return "";
        if (node.matches("h1, h2, [role=heading], [role=alert]")) return "text";
        if (node.title && !findClosest(node, `${CONTROL}, iframe`) && !listTexts(node).length) return "button or link";
        if (!node.matches(CONTROL) || node.localName === "label") return "";
        if (node.matches("[type=checkbox], [type=radio], [role=checkbox], [role=radio], [role=switch]")) return "checkbox";
        if ((isTextField(node) && !node.readOnly) || node.matches("[contenteditable], [role=textbox]")) return "field";
        return node.matches("select, [role=combobox]") ? "list" : "button or link";
    };
    const rank = node => findClosest(node, "dialog, [role$=dialog]") ? 0
        : findClosest(node, "nav, aside, footer, [role=navigation], [role=banner], [role=contentinfo]") ? 2 : 1;
    const controls = listAll(document).map(node => ({node, kind: classify(node)})).filter(({kind}) => kind);
    return controls.sort((left, right) => rank(left.node) - rank(right.node)).map(({node, kind}, index) => {
        node.setAttribute(MARK, index);
        const text = kind === "text" ? listTexts(node)[0] : [...node.options ?? []].find(option => option.value)?.label;
        return {mark: `${index}`, kind, text: text ?? ""};
    });
};

window.replica = {rebuild, propose, isChosen, markControls};
