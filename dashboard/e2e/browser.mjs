// Launches Chromium, and opens pages that record their errors.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";
import { DEADLINE_MS } from "./pool.mjs";

// The headless shell needs much less processor time than the complete browser.
const PROGRAMS = ["chromium-headless-shell", "chromium"];
const directories = [...(process.env.PATH ?? "").split(":"), "/snap/bin"];
const candidates = PROGRAMS.flatMap((name) => directories.map((it) => join(it, name)));
const executablePath = process.env.RAFTPOOL_CHROMIUM ?? candidates.find(existsSync);
export const shots = join(dirname(fileURLToPath(import.meta.url)), "shots");

/** No test reads the pictures, so they are saved only on request. */
export const savesShots = process.env.RAFTPOOL_SCREENSHOTS === "on";

/** Saves a picture for people to review. */
export async function screenshot(page, name, options) {
  if (!savesShots) return;
  await page.screenshot({ path: join(shots, `${name}.png`), ...options });
}

export const VIEWS = {
  desktop: { viewport: { width: 1280, height: 900 } },
  phone: { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true },
};

export function launch() {
  // Chromium's sandbox does not work as root. Only our own pages are opened.
  const args = process.getuid?.() === 0 ? ["--no-sandbox"] : [];
  return chromium.launch({ executablePath, args, timeout: DEADLINE_MS });
}

/**
 * Runs before the page's scripts. Records layout shifts, their sources, and when the data arrives.
 */
function observe() {
  const seen = { shift: 0, moved: [], dataAt_ms: null };
  const describe = ({ node, previousRect: from, currentRect: to }) => {
    const element = node?.nodeType === Node.TEXT_NODE ? node.parentElement : node;
    const text = element?.textContent?.trim().slice(0, 40);
    const size = ({ x, y, width, height }) => [x, y, width, height].map(Math.round).join(" ");
    return `<${element?.localName} class="${element?.className}"> "${text}": ${size(from)} -> ${size(to)}`;
  };
  Object.assign(window, { raftpoolSeen: seen });
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      if (entry.hadRecentInput) continue;
      seen.shift += entry.value;
      seen.moved.push(`${entry.value.toFixed(4)}:`, ...entry.sources.map(describe));
    }
  }).observe({ type: "layout-shift", buffered: true });
  const poll = () => {
    const main = document.querySelector("main");
    if (seen.dataAt_ms === null && main?.querySelector("h1") && !main.querySelector(".skeleton")) {
      seen.dataAt_ms = performance.now();
    }
  };
  new MutationObserver(poll).observe(document, { childList: true, subtree: true });
}

/** Opens a page in a new context and collects its errors. */
export async function openPage(
  browser,
  { view = "desktop", theme = "light", locale = "en-GB" } = {},
) {
  const context = await browser.newContext({
    ...VIEWS[view],
    colorScheme: theme,
    locale,
    reducedMotion: "reduce",
  });
  context.setDefaultTimeout(DEADLINE_MS);
  const page = await context.newPage();
  const browserErrors = [];
  page.on("console", (message) => {
    if (message.type() === "error") browserErrors.push(message.text());
  });
  page.on("pageerror", (error) => browserErrors.push(error.message));
  await page.addInitScript(observe);
  return { page, browserErrors, close: () => context.close() };
}

/** Waits until the page has loaded all its data. */
export async function settled(page) {
  await page.waitForFunction(
    () => document.querySelector("main h1, main h2") && !document.querySelector("main .skeleton"),
  );
}

export async function measures(page) {
  return page.evaluate(() => ({
    paint_ms: performance.getEntriesByName("first-contentful-paint")[0]?.startTime ?? null,
    data_ms: window.raftpoolSeen.dataAt_ms,
    shift: window.raftpoolSeen.shift,
    moved: window.raftpoolSeen.moved,
    overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
  }));
}
