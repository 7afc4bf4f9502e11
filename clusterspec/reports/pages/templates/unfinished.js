// Reloads the page of an unfinished run, and detects from the page's age that the run has stopped.
(() => {
  "use strict";
  const { written, every, silence } = document.body.dataset;
  const HOUR = 3600 * 1000;
  // The reader's clock may differ from the run's. After the first observed update, use only the reader's clock.
  const before = place.kept.seen;
  const since = !before ? Math.min(Date.now(), Date.parse(written)) : before.written === written ? before.since : Date.now();
  const opened = before?.opened ?? Date.now();
  if (Date.now() - since > silence * 1000) {
    document.body.classList.add("stopped");
    document.title = document.title.replace("Unfinished", "Stopped");
    for (const each of document.querySelectorAll(".if-alive")) each.hidden = true;
    for (const each of document.querySelectorAll(".if-stopped")) each.hidden = false;
  }
  place.watch();
  const reveal = () => {
    const target = document.getElementById(location.hash.slice(1));
    for (let at = target; at; at = at.parentElement) if (at.tagName === "DETAILS") at.open = true;
  };
  if (!before) reveal();
  addEventListener("hashchange", reveal);
  place.restore();

  // Keep reloading for a while, because the run may resume or a new one may start. A forgotten tab stops eventually.
  if (Date.now() - Math.max(since, opened) > HOUR) return;
  const wanted = document.querySelector("#reloading input");
  wanted.parentElement.hidden = false;
  // Do not reload while the reader is scrolling or has selected text.
  let scrolled = 0;
  addEventListener("scroll", () => { scrolled = Date.now(); });
  const reload = () => {
    const isBusy = Date.now() - scrolled < 1000 || !getSelection().isCollapsed;
    if (wanted.checked && !isBusy) place.reload({ seen: { written, since, opened } });
    else setTimeout(reload, 1000);
  };
  setTimeout(reload, every * 1000);
})();
