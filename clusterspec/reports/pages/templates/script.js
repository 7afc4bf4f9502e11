// Expands, collapses and filters scenarios, and opens the run under the pointer. The page is complete without it.
(() => {
  "use strict";
  const list = document.querySelector("[data-runs]");
  const runs = [...(list?.querySelectorAll("a") ?? [])];
  const series = (list?.dataset.runs ?? "").split("|").map((positions) => positions.split(","));
  const findBar = (strip, pointer) => {
    const { left, width } = strip.getBoundingClientRect();
    const cells = strip.viewBox.baseVal.width;
    const at = Math.min(cells - 1, Math.max(0, Math.floor(((pointer.clientX - left) / width) * cells)));
    const positions = series[strip.dataset.series] ?? [];
    const bar = [...strip.children].find((path) => path.isPointInStroke(new DOMPoint(at + 0.5, 9.5)));
    return { run: runs[positions[at - cells + positions.length]], verdict: bar?.getAttribute("class") };
  };
  const tip = document.getElementById("tip");
  document.addEventListener("pointermove", (event) => {
    const strip = event.target.closest?.(".strip");
    const { run, verdict } = strip ? findBar(strip, event) : {};
    tip.hidden = !run;
    if (!run) return;
    tip.textContent = `${run.textContent}: ${verdict}`;
    tip.style.left = `${Math.min(event.clientX, innerWidth - tip.offsetWidth - 8)}px`;
    tip.style.top = `${strip.getBoundingClientRect().top - tip.offsetHeight - 6}px`;
  });
  document.addEventListener("click", (event) => {
    const strip = event.target.closest?.(".strip");
    const run = strip && findBar(strip, event).run;
    if (!run) return;
    event.preventDefault();
    const scenario = strip.closest(".scenario");
    location.href = scenario ? `${run.href}#${scenario.id}` : run.href;
  });
  const tools = document.getElementById("tools");
  const scenarios = [...document.querySelectorAll("details.scenario")];
  if (!tools || scenarios.length === 0) return;
  const buttons = [...tools.querySelectorAll("[data-show]")];
  const search = tools.querySelector("input");
  const fold = document.getElementById("fold");
  const found = document.getElementById("found");
  const features = [...document.querySelectorAll("details.feature")];
  const words = new Map();
  const textOf = (scenario) => {
    if (!words.has(scenario)) {
      const feature = scenario.closest(".feature").querySelector("h3").textContent;
      words.set(scenario, `${feature} ${scenario.textContent}`.toLowerCase());
    }
    return words.get(scenario);
  };
  let shown = "";

  const apply = () => {
    const query = search.value.trim().toLowerCase();
    const narrowed = shown !== "" || query !== "";
    let count = 0;
    for (const scenario of scenarios) {
      const verdict = scenario.dataset.verdict;
      const wanted = shown === "" || verdict === shown || (shown === "planned" && verdict === "attention");
      const visible = wanted && (query === "" || query.split(/\s+/).every((word) => textOf(scenario).includes(word)));
      scenario.hidden = !visible;
      count += visible ? 1 : 0;
    }
    for (const feature of features) {
      const any = feature.querySelector("details.scenario:not([hidden])") !== null;
      feature.hidden = !any;
      if (any && narrowed) feature.open = true;
    }
    for (const chapter of document.querySelectorAll("section.chapter")) {
      chapter.hidden = chapter.querySelector("details.feature:not([hidden])") === null;
    }
    found.textContent = narrowed ? `${count} of ${scenarios.length} shown` : "";
  };

  const show = (state) => {
    shown = state;
    for (const button of buttons) button.setAttribute("aria-pressed", String(button.dataset.show === state));
    apply();
  };

  const reveal = (hash) => {
    let id = "";
    try { id = decodeURIComponent(hash.slice(1)); } catch { return; }
    const target = id && document.getElementById(id);
    if (!target) return;
    if (target.closest("[hidden]")) {
      search.value = "";
      show("");
    }
    for (let at = target; at; at = at.parentElement) if (at.tagName === "DETAILS") at.open = true;
    target.scrollIntoView();
  };

  for (const button of buttons) button.addEventListener("click", () => show(button.dataset.show));
  // A link to the current fragment causes no hashchange, although a filter may have hidden its target since.
  document.addEventListener("click", (event) => {
    const link = event.target.closest?.('a[href^="#"]');
    if (!link || event.defaultPrevented) return;
    if (link.dataset.filter && link.hash === "#specification") show(link.dataset.filter);
    reveal(link.hash);
    if ("search" in link.dataset) {
      event.preventDefault();
      search.focus();
    }
  });
  let waiting = 0;
  search.addEventListener("input", () => {
    clearTimeout(waiting);
    waiting = setTimeout(apply, 120);
  });
  fold.addEventListener("click", () => {
    const open = fold.getAttribute("aria-pressed") !== "true";
    for (const each of [...features, ...scenarios]) each.open = open || (each.classList.contains("feature") && scenarios.length <= 150);
    fold.setAttribute("aria-pressed", String(open));
    fold.textContent = open ? "Collapse all" : "Expand all";
  });
  document.addEventListener("keydown", (event) => {
    if (event.key === "/" && !event.ctrlKey && !event.metaKey && !/^(input|textarea)$/i.test(event.target.tagName)) {
      event.preventDefault();
      search.focus();
    }
  });
  window.addEventListener("hashchange", () => reveal(location.hash));
  tools.hidden = false;
  reveal(location.hash);
})();
place.restore();
