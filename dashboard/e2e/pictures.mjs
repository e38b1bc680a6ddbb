// Takes the manual's screenshots from a new demo pool; run it with `make screenshots`.
import { fileURLToPath } from "node:url";
import { launch, openPage, settled } from "./browser.mjs";
import { enter } from "./panel.mjs";
import { json, startPool, until } from "./pool.mjs";

const ALICE = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
const SIZE = { width: 1120, height: 760 };

/** Saves the top `height` pixels, without the space for the scroll bar. */
async function save(page, name, height) {
  await settled(page);
  await page.evaluate(() => document.fonts.ready);
  const path = fileURLToPath(new URL(`../../docs/pictures/${name}.png`, import.meta.url));
  const width = await page.evaluate(() => document.body.clientWidth);
  await page.screenshot({ path, clip: { x: 0, y: 0, width, height } });
  console.log(path);
}

const env = {
  // A node that the browser starves of processor time must not look like a lost leader.
  RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS: "2000",
  // At their usual load, the miners would flood the nodes with shares of the tests' difficulty.
  RAFTPOOL__STRATUM__STARTING_DIFFICULTY: "30",
  RAFTPOOL__STRATUM__MINIMUM_DIFFICULTY: "30",
};
const pool = await startPool(env, [], { isPlainDemo: true });
let browser;
try {
  await until("all nodes", () => pool.areReady([1, 2, 3]));
  await until(
    "a block template",
    async () => (await json(`${pool.api(1)}/api/v1/network`))?.difficulty,
  );
  browser = await launch();
  const { page } = await openPage(browser);
  await page.setViewportSize(SIZE);
  await page.goto(pool.api(1));
  await save(page, "site", 638);
  await page.goto(`${pool.api(1)}/miner/${ALICE}`);
  await save(page, "miner", 674);
  await enter(page, { pool }, 1);
  await save(page, "panel", 644);
} finally {
  await browser?.close();
  await pool.stop();
}
