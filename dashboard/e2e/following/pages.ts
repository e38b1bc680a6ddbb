// Keeps pages open, and compares each with a fresh load of it.

import type { Page } from "playwright-core";

/** What time alone changes: durations, moving averages and estimates, and the chain's height. */
const CLOCKS = [
  /[\d.,]+\s*[kMGT]?H\/s/g,
  /(in |about |under |less than )*([\d.,]+\s(ms|s|min|h|d|days?)\b\s?)+(ago)?/g,
  /\b\d\d:\d\d(:\d\d)?\b/g,
  /(?<=Height\s+)[\d,]+/gi,
];

/** Runs in the page. */
function textOfPage(): string {
  // Confirmations count the chain's blocks, which never rest.
  const confirmations = [...document.querySelectorAll("th")]
    .filter(({ textContent }) => textContent === "Confirmations")
    .flatMap((th) =>
      [...(th.closest("table")?.rows ?? [])].flatMap((row) => row.cells[th.cellIndex] ?? []),
    );
  const times = [
    ...document.querySelectorAll<HTMLElement>("time, [aria-live].sr-only"),
    ...confirmations,
  ];
  for (const time of times) time.style.display = "none";
  const text = document.body.innerText;
  for (const time of times) time.style.display = "";
  return text;
}

async function linesOf(page: Page): Promise<string[]> {
  const text = await page.evaluate(textOfPage);
  const masked = CLOCKS.reduce((rest, clock) => rest.replace(clock, "~"), text);
  return masked.split("\n").flatMap((line) => line.replace(/\s+/g, " ").trim() || []);
}

/** These pages estimate earnings from the block reward, which falls a little with every block. */
const ESTIMATING = /^(\/coins\/\w+)?\/(calculator)?$/;
const ESTIMATE_TOLERANCE = 0.01;

function isSame(shown: string, wanted: string, url: string): boolean {
  if (!ESTIMATING.test(new URL(url).pathname)) return shown === wanted;
  const [parts, others] = [shown.split(/(\d+\.\d+)/), wanted.split(/(\d+\.\d+)/)];
  const isClose = (part: string, at: number) =>
    part === others[at] || Math.abs(Number(part) / Number(others[at]) - 1) < ESTIMATE_TOLERANCE;
  return parts.length === others.length && parts.every(isClose);
}

export async function load(page: Page, url: string): Promise<void> {
  await page.goto(url);
  await page.waitForFunction(
    () => document.querySelector("main h1, main h2") && !document.querySelector("main .skeleton"),
  );
}

/** Returns the lines in which an open page differs from a fresh load, or null if it does not. */
export async function difference(open: Page): Promise<string | null> {
  const fresh = await open.context().newPage();
  try {
    await load(fresh, open.url());
    let [shown, wanted] = [[""], [""]];
    // A part without a placeholder may still be loading.
    for (const pause_ms of [0, 300, 1_000]) {
      await fresh.waitForTimeout(pause_ms);
      [shown, wanted] = await Promise.all([linesOf(open), linesOf(fresh)]);
      if (isSame(shown.join("\n"), wanted.join("\n"), open.url())) return null;
    }
    const only = (lines: string[], others: string[]) => lines.filter((it) => !others.includes(it));
    const lines = { open: only(shown, wanted), fresh: only(wanted, shown) };
    return `${open.url()}: ${JSON.stringify(lines)}`;
  } finally {
    await fresh.close();
  }
}
