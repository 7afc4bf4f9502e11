// Preserves the scroll position and expanded sections when a live report reloads or becomes the final report.
const place = (() => {
  "use strict";
  const CONTROLS = "a, summary, input";
  const kept = history.state ?? {};
  // A details element without an id is identified by its index within the nearest ancestor that has one.
  const folds = () => {
    const numbers = new Map();
    return [...document.querySelectorAll("details")].map((fold) => {
      const { id } = fold.closest("[id]");
      numbers.set(id, (numbers.get(id) ?? 0) + 1);
      return [`${id} ${numbers.get(id)}`, fold];
    });
  };
  const isShown = (element) => element.getClientRects().length > 0 && !element.parentElement.closest("details:not([open])");
  const written = new Map();
  let handBack = 0;

  const restore = () => {
    if (!kept.folds) return;
    for (const [key, fold] of folds()) fold.open = kept.folds[key] ?? fold.open;
    const anchor = kept.anchor && document.getElementById(kept.anchor);
    for (let at = anchor?.parentElement; at; at = at.parentElement) if (at.tagName === "DETAILS") at.open = true;
    // A category on the final page has only an estimated height until it is near the viewport.
    anchor?.closest(".chapter")?.style.setProperty("content-visibility", "visible");
    const scroll = () => {
      anchor?.scrollIntoView();
      if (anchor) scrollBy(0, anchor.getBoundingClientRect().top - kept.top);
      else scrollTo(0, kept.y);
    };
    scroll();
    const [around, number] = kept.focus ?? [];
    document.getElementById(around)?.querySelectorAll(CONTROLS)[number]?.focus({ preventScroll: true });
    // The browser keeps scrolling to the URL fragment until the page has loaded.
    addEventListener("load", () => {
      scroll();
      // Needed for a manual reload. If set any earlier, the browser would also apply it to the current load.
      handBack = setTimeout(() => { history.scrollRestoration = "auto"; }, 1000);
    });
    history.replaceState(null, "");
  };

  // Save only the sections that the reader toggled, so that a category that starts failing still expands.
  const watch = () => {
    for (const [key, fold] of folds()) written.set(key, fold.open);
  };

  const reload = (more) => {
    const changed = folds().filter(([key, fold]) => fold.open !== written.get(key) || key in (kept.folds ?? {}));
    const above = [...document.querySelectorAll("main [id]")].filter((each) => isShown(each) && each.getBoundingClientRect().top <= 80);
    const anchor = scrollY > 0 ? above.at(-1) : undefined;
    const focused = document.activeElement;
    const around = focused?.closest("[id]");
    clearTimeout(handBack);
    history.scrollRestoration = "manual";
    history.replaceState({
      ...more,
      folds: Object.fromEntries(changed.map(([key, fold]) => [key, fold.open])),
      anchor: anchor?.id,
      top: anchor?.getBoundingClientRect().top,
      y: scrollY,
      focus: around ? [around.id, [...around.querySelectorAll(CONTROLS)].indexOf(focused)] : undefined,
    }, "");
    location.reload();
  };
  return { kept, restore, watch, reload };
})();
