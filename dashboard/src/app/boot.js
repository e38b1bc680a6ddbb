/**
 * Loads the site in the visitor's language. scripts/build.mjs copies the text of this function into
 * index.html, so it must not refer to anything outside itself.
 *
 * @param {Record<string, string[]>} builds For each language, its entry script and that script's imports.
 */
export function boot(builds) {
  const wanted = [...navigator.languages];
  try {
    wanted.unshift(String(JSON.parse(localStorage.getItem("raftpool.language") ?? "null")));
  } catch {}
  if (/^(\/coins\/[^/]+)?\/panel(\/|$)/.test(location.pathname)) wanted.unshift("en");
  const base = (/** @type {string} */ tag) => tag.toLowerCase().split("-")[0];
  const [language = "en"] = wanted.flatMap((tag) =>
    Object.keys(builds).filter((known) => base(known) === base(tag)),
  );
  for (const href of builds[language] ?? []) {
    const link = document.createElement("link");
    document.head.append(Object.assign(link, { rel: "modulepreload", href }));
  }
  const run = (/** @type {string} */ tag) => {
    const script = document.createElement("script");
    if (tag !== "en") script.onerror = () => run("en");
    document.head.append(Object.assign(script, { type: "module", src: builds[tag]?.[0] }));
  };
  // A script that is added by another does not wait for the body.
  document.addEventListener("DOMContentLoaded", () => run(language), { once: true });
}
