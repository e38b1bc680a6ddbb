/**
 * Loads the site in the visitor's language, and tells a browser that is too old. scripts/build.mjs
 * copies the text of this function into index.html, so it must not refer to anything outside itself.
 * The build lowers its syntax to ES2015, and it must call nothing newer.
 *
 * @param {Record<string, string[]>} builds For each language, its entry script and that script's imports.
 * @param {Record<string, string>} outdated For each language, the sentence for an old browser.
 */
export function boot(builds, outdated) {
  const wanted = [...navigator.languages];
  try {
    wanted.unshift(String(JSON.parse(localStorage.getItem("raftpool.language") ?? "null")));
  } catch {}
  if (/^(\/coins\/[^/]+)?\/panel(\/|$)/.test(location.pathname)) wanted.unshift("en");
  const base = (/** @type {string} */ tag) => tag.toLowerCase().split("-")[0];
  const language =
    wanted
      .map((tag) => Object.keys(builds).find((known) => base(known) === base(tag)))
      .find(Boolean) ?? "en";
  for (const href of builds[language] ?? []) {
    const link = document.createElement("link");
    document.head.appendChild(Object.assign(link, { rel: "modulepreload", href }));
  }
  const run = (/** @type {string} */ tag) => {
    const script = document.createElement("script");
    if (tag !== "en") script.onerror = () => run("en");
    document.head.appendChild(Object.assign(script, { type: "module", src: builds[tag]?.[0] }));
  };
  // The first arrived in the oldest Safari and Firefox of lib/browsers.json, the second in its Chrome.
  const isSupported =
    typeof CSS.registerProperty === "function" &&
    CSS.supports("color", "color-mix(in srgb, red, red)");
  const start = () => {
    if (!isSupported) {
      const note = Object.assign(document.createElement("p"), { textContent: outdated[language] });
      note.setAttribute("role", "alert");
      // An old browser may ignore the stylesheet.
      note.style.cssText = "margin:0;padding:1em;background:#faefd8;color:#16201d";
      document.body.insertBefore(note, document.body.firstChild);
    }
    // Much of the site still works in a browser that is only a little too old.
    run(language);
  };
  // A script that is added by another does not wait for the body.
  document.addEventListener("DOMContentLoaded", start, { once: true });
}
