// boot.js: starts a page. It is the same for all versions, because nodes of two of them can answer during an upgrade:
// files that one node lacks are asked for until another one has sent them, and stay in the browser's cache.
// Not here: the page.
(() => {
  const root = document.documentElement;
  const { build, main } = root.dataset;
  const memory = 'castle.loads';
  try {
    // Before anything is shown, lest the page flash in other colours.
    const { theme, colours } = JSON.parse(localStorage.getItem('castle.choices') ?? '{}');
    if (theme) root.dataset.theme = theme;
    if (colours) root.dataset.colours = colours;
  } catch {
    // Without storage the page follows the system.
  }

  /** @param {HTMLLinkElement} link */
  async function fetchOnce({ href }) {
    for (let tries = 0; tries < 30; tries += 1) {
      const answer = await fetch(href).catch(() => undefined);
      if (answer?.ok) return void (await answer.blob());
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  /** Loads the page anew once its files are there; five times at most. */
  async function again() {
    const count = Number(sessionStorage.getItem(memory) ?? 0);
    if (count >= 5) return;
    sessionStorage.setItem(memory, String(count + 1));
    await Promise.all([...links()].map(fetchOnce));
    location.reload();
  }

  /** @returns {NodeListOf<HTMLLinkElement>} */
  const links = () => document.querySelectorAll('link[href^="/web/"]');

  import(`/web/${build}/${main}`).then(
    () => {
      if ([...links()].some((link) => link.rel === 'stylesheet' && !link.sheet)) return again();
      sessionStorage.removeItem(memory);
    },
    (error) => {
      console.warn(error);
      return again();
    },
  );
})();
