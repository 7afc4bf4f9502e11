// Shows the age of each result by the reader's clock, and says so if the page should have been replaced by now.
(() => {
  "use strict";
  const HOUR = 3600 * 1000;
  const STALE_AFTER = 26 * HOUR;
  const describe = (age) =>
    age < 2 * HOUR ? `${Math.floor(age / 60000)} min` : age < 48 * HOUR ? `${Math.floor(age / HOUR)} h` : `${Math.floor(age / (24 * HOUR))} days`;
  const update = () => {
    for (const label of document.querySelectorAll("[data-age]")) {
      const age = Math.max(0, Date.now() - Date.parse(label.dataset.age));
      if (Number.isNaN(age)) continue;
      const isStale = label.classList.contains("stale") || ("expires" in label.dataset && age > STALE_AFTER);
      label.classList.toggle("stale", isStale);
      label.textContent = ` (${describe(age)} ago${isStale ? ", stale" : ""})`;
    }
    const notice = document.getElementById("overdue");
    if (!notice || !(Date.now() > Date.parse(notice.dataset.after))) return;
    // A run's own page is never replaced, so its age says nothing about later runs.
    const isPermanent = /\/runs\/\d{8}T\d{6}Z-[0-9a-f]+\/[^/]*$/.test(location.pathname);
    const age = describe(Date.now() - Date.parse(notice.dataset.last));
    notice.hidden = false;
    notice.textContent = isPermanent ? `This page shows the state of ${age} ago.` : `The runs have stopped: the last one began ${age} ago, so this page may be out of date.`;
    document.body.classList.toggle("overdue", !isPermanent);
  };
  update();
  setInterval(update, 60000);
})();
