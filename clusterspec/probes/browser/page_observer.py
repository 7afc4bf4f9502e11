"""The script that watches a page for changes, alerts and the bodies of failed requests."""

from clusterspec.probes.browser.dom import build_script

# Runs in every frame before the page's own scripts. It records in `window[STATE]` when the DOM last changed, and
# reports each new text of an element that looks like an alert or a toast through the console, which needs no round
# trip. `PageActivity` receives these reports. A text is an "error" if both its style (a class such as "danger")
# and its words suggest one. One of these signs is enough in an alert or a toast, or after user input.
OBSERVER_SCRIPT = build_script(r"""() => {
    if (window[STATE]) return;
    const log = console.debug.bind(console), setTimer = setTimeout.bind(window), now = Date.now;
    const report = (kind, text) => log(`clusterspec:${kind}:${text.slice(0, 5000)}`);
    const ERROR_CLASSES = ["error", "danger", "negative", "invalid", "fail"];
    const NOTICE_CLASSES = ["toast", "snack", "alert", "flash", "notif", "notice", "noty", "growl", "warning"];
    const LIVE = "[role=alert], [role=alertdialog], [role=status], [aria-live=assertive], [aria-live=polite]";
    const NOTICE = [LIVE, ...[...ERROR_CLASSES, ...NOTICE_CLASSES].map(word => `[class*=${word} i]`)].join();
    const POLITE = "[role=status], [aria-live=polite]", ERROR_MESSAGE = /error|invalid-feedback|negative message/i;
    const NOTICE_TAG = /-(toast|snackbar|alert|notification)\b/;
    const NO_NOTICE = "a, button, [role=button], nav, [role=navigation], [role=menu], [contenteditable], textarea";
    const [ERROR_CLASS, NOTICE_CLASS] = [ERROR_CLASSES, NOTICE_CLASSES].map(words => RegExp(words.join("|"), "i"));
    // A utility class with a condition, such as "invalid:border-red", says nothing about the element.
    const readStyle = element => ["class", "variant", "alert-type", "data-type"]
        .map(name => element.getAttribute(name)).join(" ").replace(/\S*[:[]\S*/g, "");
    const isNotice = element => element.matches(LIVE) || NOTICE_TAG.test(element.localName)
        || NOTICE_CLASS.test(readStyle(element));
    const ERROR_TEXT = /error|fail|could ?n.t|can ?n.t|can.t|unable|denied|invalid|went wrong|not allowed|refused/i;
    const texts = new Map(), changedRoots = new Set();
    let isScheduled = false, lastInput = "", lateScan;
    const add = element => {
        if (texts.has(element) || element.matches("html, body, h1, h2, h3, h4") || element.closest(NO_NOTICE)) return;
        if (texts.size < 500 || element.matches(LIVE)) texts.set(element, "");
    };
    const scan = () => {
        isScheduled = false;
        for (const root of changedRoots) for (const element of root.querySelectorAll(NOTICE))
            if (isNotice(element) || ERROR_CLASS.test(readStyle(element))) add(element);
        changedRoots.clear();
        for (const [element, previous] of texts) {
            if (!element.isConnected) {
                texts.delete(element);
                continue;
            }
            const isDrawn = element.checkVisibility({opacityProperty: true}) || NOTICE_TAG.test(element.localName);
            const isShort = isDrawn && element.textContent.length < 20000;
            const text = isShort ? tidy(readText(element, "button, textarea, select, [contenteditable]")) : "";
            texts.set(element, text);
            if (text === previous || !/\p{L}{2}/u.test(text)) continue;
            if (text.length > 400 && element.role !== "alert") continue;
            // A form may have the class of its error, which is then in another element.
            if ([...element.querySelectorAll("input, select, textarea")].some(takesText)) continue;
            // One sign alone is often just a red label.
            const signs = ERROR_CLASS.test(readStyle(element)) + ERROR_TEXT.test(text);
            const style = readStyle(element.closest("[class*=success i]") ?? element);
            const isSuccess = !signs && (/success|positive/i.test(style) || /(?<!not )\bsuccessful/i.test(text));
            const isError = signs > 1 || (signs && (lastInput || isNotice(element)));
            const isStatus = /(\.{3}|\u2026)$/.test(text)
                || element.role !== "alert" && (element.matches(POLITE) || /\binfo/i.test(style));
            const kind = isError ? "error" : isSuccess || isStatus ? "success" : "notice";
            const isRed = ERROR_CLASS.test(readStyle(element)), isGreen = !isRed && /success|positive/i.test(style);
            const isMessage = listAncestors(element).slice(0, 3).some(each => !each.matches("html, body")
                && isNotice(each))
                || ERROR_MESSAGE.test(readStyle(element));
            report(isGreen ? "success" : `${kind}${isMessage ? "+message" : ""}${isRed ? "+red" : ""}`, text);
        }
    };
    // Whether an element has appeared since the user first acted on this page, or the user has not acted on it.
    const added = new WeakSet(), isNew = element => !lastInput || listAncestors(element).some(each => added.has(each));
    const state = {changedAt: 0, restructuredAt: 0, scan, isNew};
    Object.defineProperty(window, STATE, {value: state});
    const schedule = () => {
        if (!isScheduled) setTimer(scan, 80);
        isScheduled = true;
        // A toast that fades in becomes visible without another mutation.
        clearTimeout(lateScan);
        lateScan = setTimer(scan, 500);
    };
    const noteChanges = records => {
        if (records.length) state.changedAt = now();
        for (const {type, target, addedNodes} of records) {
            changedRoots.add(target.getRootNode());
            if (type !== "attributes") state.restructuredAt = state.changedAt;
            if (lastInput) addedNodes.forEach(node => added.add(node));
            // Without a role or a class, only the words of new text tell an error.
            for (const node of !lastInput ? [] : type === "characterData" ? [target] : addedNodes) {
                const element = node.nodeType === 1 ? node : node.parentElement, text = node.textContent;
                if (element && text.length < 400 && ERROR_TEXT.test(text)) add(element);
            }
        }
        for (const root of changedRoots) if (!root.querySelectorAll) changedRoots.delete(root);
        schedule();
    };
    const observer = new MutationObserver(noteChanges);
    const observe = root => {
        observer.observe(root, {subtree: true, childList: true, attributes: true, characterData: true});
        changedRoots.add(root);
        if (NOTICE_TAG.test(root.host?.localName)) add(root.host);
        return root;
    };
    observe(document);
    const attachShadow = Element.prototype.attachShadow;
    Element.prototype.attachShadow = function (options) { return observe(attachShadow.call(this, options)); };
    addEventListener("DOMContentLoaded", () => { listRoots().forEach(observe); scan(); });
    // During a navigation, Chromium drops console messages from "pagehide". A removed frame gets no "beforeunload".
    for (const type of ["beforeunload", "pagehide"])
        addEventListener(type, () => { noteChanges(observer.takeRecords()); scan(); });
    for (const type of ["pointerdown", "keydown", "input"])
        addEventListener(type, () => { lastInput = type; }, true);
    for (const type of ["input", "copy", "scroll", "toggle", "play", "pause", "hashchange", "focusin"])
        addEventListener(type, () => {
            if (type !== "focusin" || isEditable(getFocused())) state.changedAt = now();
        }, true);
    addEventListener("invalid", ({target}) => {
        const label = tidy(target.labels?.[0]?.innerText || target.ariaLabel || target.name);
        // A refused form moves the focus to the field. Scripts also check fields while the user types.
        if (lastInput && lastInput !== "input")
            setTimer(() => getFocused() === target && report("error", `${label}: ${target.validationMessage}`));
    }, true);
    // Chromium keeps the body of an uncached response only if the page reads it, and many pages ignore an error's.
    // It also discards the body if the page reloads at once, so the page reports it too.
    const reportBody = (url, type, text) => /json|text|xml/.test(type ?? "text") && report("body", `${url} ${text}`);
    window.fetch = new Proxy(fetch, {apply: (...call) => Reflect.apply(...call).then(response => {
        if (response.status >= 400) response.clone().text()
            .then(text => reportBody(response.url, response.headers.get("content-type"), text), () => {});
        return response;
    })});
    // This listener precedes those of the page, which may remove the frame.
    window.XMLHttpRequest = new Proxy(XMLHttpRequest, {construct: (...call) => {
        const request = Reflect.construct(...call);
        request.addEventListener("readystatechange", () => request.readyState === 4 && request.status >= 400
            && typeof request.response === "string"
            && reportBody(request.responseURL, request.getResponseHeader("content-type"), request.response));
        return request;
    }});
    // A listener for Playwright's "dialog" event would have to answer the dialog.
    for (const name of ["alert", "confirm", "prompt"]) {
        const open = window[name].bind(window);
        window[name] = (...args) => {
            state.changedAt = state.restructuredAt = now();
            report(name === "alert" ? "alert+message" : name, String(args[0] ?? ""));
            return open(...args);
        };
    }
}""")
