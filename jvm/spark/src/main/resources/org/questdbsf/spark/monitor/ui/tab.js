// Loads the page again every two seconds, and swaps in its new content.
(function () {
  "use strict";
  const ID = "questdb-sf";

  async function refresh() {
    const answer = await fetch(location.href, { cache: "no-store" });
    const fresh = new DOMParser().parseFromString(await answer.text(), "text/html").getElementById(ID);
    if (!fresh) {
      throw new Error("another page answered");
    }
    const shown = document.getElementById(ID);
    // Somebody may be copying a message.
    if (getSelection().isCollapsed) {
      const open = new Set([...shown.querySelectorAll("details[open]")].map((one) => one.id));
      fresh.querySelectorAll("details").forEach((one) => (one.open = open.has(one.id)));
      shown.replaceWith(fresh);
    }
  }

  function later() {
    setTimeout(async function () {
      const warning = document.getElementById("sf-stale");
      warning.hidden = await refresh().then(() => true, () => false);
      later();
    }, 2000);
  }

  later();
})();
