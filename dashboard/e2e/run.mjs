// The site in a browser, against real pools of three nodes. The arguments name flows or groups of
// flows.ts, as in `npm run browser -- accounts panel`; `--list` prints the groups.

import { rmSync } from "node:fs";
import { after, afterEach, before, beforeEach, describe } from "node:test";
import { startBalancer } from "./balancer.mjs";
import { launch, shots } from "./browser.mjs";
import { GROUPS } from "./flows.ts";
import { startMailbox } from "./mailbox.mjs";
import { json, startPool, until } from "./pool.mjs";

/** The demo's miners: Alice has two workers, and Bob has one. */
const MINERS = [
  "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca",
  "xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c",
];
const WORKERS = 3;

const wanted = process.argv.slice(2);
if (wanted[0] === "--list") {
  console.log(Object.keys(GROUPS).join("\n"));
  process.exit(0);
}
const names = new Set(
  Object.entries(GROUPS).flatMap(([name, { flows }]) => [name, ...Object.keys(flows)]),
);
const unknown = wanted.find((name) => !names.has(name));
if (unknown) {
  console.error(`invalid flow "${unknown}": expected one of ${[...names].join(", ")}`);
  process.exit(2);
}

const fixture = { browser: null, pool: null, balancer: null, mailbox: null, startPool: start };
const failed = [];
let apis = [];

describe("dashboard", { concurrency: false }, () => {
  before(async () => {
    if (wanted.length === 0) rmSync(shots, { recursive: true, force: true });
    fixture.balancer = await startBalancer(() => apis);
    fixture.mailbox = await startMailbox();
    fixture.browser = await launch();
  });
  after(async () => {
    await fixture.browser?.close();
    fixture.balancer?.stop();
    fixture.mailbox?.stop();
  });
  for (const [groupName, { flows, startsPool, isOptional }] of Object.entries(GROUPS)) {
    const isWhole = wanted.length === 0 ? !isOptional : wanted.includes(groupName);
    const selected = Object.keys(flows).filter((name) => isWhole || wanted.includes(name));
    for (const name of selected) {
      const isLast = name === selected.at(-1);
      describe(name, () => declareFlow(name, flows[name], { startsPool, isLast }));
    }
  }
});

process.on("exit", () => {
  if (failed.length > 0) console.error(`failed flows: ${failed.join(", ")}`);
});

/** A timeout ends its flow, and the flow after any failure gets a new pool. */
function declareFlow(name, tests, { startsPool, isLast }) {
  // It stays empty if the flow's preparation fails.
  const outcomes = [];
  let timedOut = null;
  before(async () => {
    if (startsPool) return;
    // The demo restarts any node that the previous flow killed.
    if (fixture.pool) return allNodes();
    await start();
    await payOnce(fixture.pool);
  });
  beforeEach(() => {
    if (timedOut) throw new Error(`not run, because "${timedOut}" timed out`);
  });
  afterEach((test) => {
    outcomes.push(test.passed);
    if (test.error?.cause?.name === "TimeoutError") timedOut = test.name;
  });
  tests(fixture);
  after(async () => {
    const hasPassed = outcomes.length > 0 && outcomes.every(Boolean);
    if (!hasPassed) failed.push(name);
    if (hasPassed && !isLast) return;
    const { pool } = fixture;
    fixture.pool = null;
    await pool?.stop();
  });
}

const allNodes = () => until("all nodes", () => fixture.pool.areReady([1, 2, 3]));

/** Starts the fixture's pool with these demo options, and waits until its nodes are ready. */
async function start(options) {
  const env = {
    ...fixture.mailbox.env,
    RAFTPOOL__ACCOUNTS__URL: fixture.balancer.url,
    // A node that the browser starves of processor time must not look like a lost leader. A killed
    // leader is still replaced at once, because its port refuses connections.
    RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS: "2000",
  };
  fixture.pool = await startPool(env, options);
  apis = [1, 2, 3].map(fixture.pool.api);
  await allNodes();
}

/** Gives the pages every worker, a settled block, fees and a confirmed payout to show. */
async function payOnce(pool) {
  const items = async (path) => (await json(`${pool.api(1)}/api/v1${path}`))?.items ?? [];
  await pool.findBlock();
  await pool.untilStable("a first payout", async () =>
    (await items("/payouts")).some(({ status }) => status === "confirmed"),
  );
  await until("a share of every worker", async () => {
    const workers = await Promise.all(MINERS.map((it) => items(`/miners/${it}/workers`)));
    return workers.flat().filter(({ shares }) => shares > 0).length >= WORKERS;
  });
}
