// A real pool for browser tests: `raftpool demo` with its simulated network, three nodes and
// miners, on free ports and in its own directory.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  globSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { request as httpRequest } from "node:http";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

/** Only ends a hung wait. Every wait has this deadline, and no test sets its own. */
export const DEADLINE_MS = 180_000;

/** The miners compete with the browser, so they hash little and get shares of low difficulty. */
const MINER_LOAD_PERCENT = 2;
const DIFFICULTIES = {
  RAFTPOOL__STRATUM__STARTING_DIFFICULTY: "12",
  RAFTPOOL__STRATUM__MINIMUM_DIFFICULTY: "12",
};
/** A node otherwise drains for five seconds when it stops, and a payout follows 20 after the last. */
const TIMERS = {
  RAFTPOOL__NODE__STOP_WAIT_MS: "0",
  RAFTPOOL__NODE__STOP_OVER_MS: "0",
  RAFTPOOL__SETTINGS__PAYOUT_INTERVAL_MS: "2000",
};
/** At this network difficulty, about every second share is a block. */
const EASY_DIFFICULTY = 24;
/** The demo's own interval, which a change of the difficulty has to repeat. */
const FOREIGN_BLOCK_EVERY_MS = 2_000;

const target = process.env.CARGO_TARGET_DIR ?? join(homedir(), ".cache/raftpool/target");
/** Only the test build has an adjustable clock. */
export const program = process.env.RAFTPOOL_PROGRAM ?? join(target, "debug/raftpool-under-test");

/** Polls `probe` until it returns a value. The timeout error names `what`. */
export async function until(what, probe) {
  const end = Date.now() + DEADLINE_MS;
  for (;;) {
    const found = await probe();
    if (found) return found;
    if (Date.now() > end) {
      // Playwright's timeouts have the same name.
      throw new DOMException(`waited ${DEADLINE_MS} ms for ${what}`, "TimeoutError");
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

export async function json(url) {
  const response = await fetch(url, { signal: AbortSignal.timeout(DEADLINE_MS) });
  return response.ok ? response.json() : null;
}

async function post(url, body) {
  const response = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(DEADLINE_MS),
  });
  if (!response.ok) throw new Error(`cannot post to ${url}: ${await response.text()}`);
  return response.json();
}

/**
 * Starts a pool with extra node environment `env` and demo options `more`. `stop` ends it and
 * deletes its files. `isPlainDemo` keeps the demo's sample data, its timers and its miners' load.
 */
export async function startPool(env, more = [], { isPlainDemo = false } = {}) {
  const directory = mkdtempSync(join(tmpdir(), "raftpool-browser-"));
  const clock = join(directory, "clock");
  let ahead_ms = 0;
  // For every process that the tests start.
  process.env.RAFTPOOL_TEST_CLOCK_FILE = clock;
  const options = ["--plain", ...more];
  if (!isPlainDemo) {
    // The tests create their own accounts and incentives, and decide when blocks are found.
    options.push(`--load=${MINER_LOAD_PERCENT}`, "--no-sample-data", "--keep-difficulty");
  }
  const child = spawn(program, ["demo", "--directory", directory, ...options], {
    env: { ...process.env, ...DIFFICULTIES, ...(!isPlainDemo && TIMERS), ...env },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (data) => {
      output = `${output}${data}`.slice(-4_000);
    });
  }
  const addresses = (id) => {
    try {
      return JSON.parse(readFileSync(join(directory, `node-${id}`, "addresses.json"), "utf8"));
    } catch {
      return null;
    }
  };
  // The simulated network's file has its wallet's URL and address.
  const network = () => JSON.parse(readFileSync(join(directory, "network.json"), "utf8"));
  const operatorFile = join(directory, "operator.json");
  const isServing = (id) => (addresses(id)?.stratum.length ?? 0) > 0;
  const ended = new Promise((resolve) => child.once("exit", resolve));
  let resting = [];
  /** Suspends or resumes the miners, and the demo itself, which mines Monero and restarts nodes. */
  const setMining = (isMining) => {
    if (!isMining) resting = [child.pid, ...minersOf(child.pid)];
    const running = resting.filter((pid) => existsSync(`/proc/${pid}`));
    for (const pid of running) process.kill(pid, isMining ? "SIGCONT" : "SIGSTOP");
    if (isMining) resting = [];
  };
  const stop = async () => {
    setMining(true);
    child.kill("SIGINT");
    const timer = setTimeout(() => child.kill("SIGKILL"), DEADLINE_MS);
    await ended;
    clearTimeout(timer);
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  };
  await until("the demo to serve", () => {
    if (child.exitCode !== null) throw new Error(`the demo ended: ${output}`);
    return [1, 2, 3].every(isServing) && existsSync(operatorFile);
  }).catch(async (error) => {
    await stop();
    throw error;
  });
  const kill = (id) => run(["demo", "kill", String(id), "--directory", directory]);
  return {
    directory,
    api: (id) => `http://${addresses(id).api}`,
    panel: (id) => `http://${addresses(id).panel}`,
    config: (id) => join(directory, `node-${id}`, "raftpool.toml"),
    operator: () => JSON.parse(readFileSync(operatorFile, "utf8")),
    areReady: async (ids) =>
      (await Promise.all(ids.map(addresses).map((node) => node && isReady(node)))).every(Boolean),
    run,
    admin: (path, body) => requestAdmin(join(directory, "node-1"), path, body),
    setMining,
    stratum: (id) => addresses(id).stratum[0],
    /** Calls the simulated network's control interface. */
    control: (call, body = {}) => post(`${network().control}/control/${call}`, body),
    networkState: () => json(`${network().control}/control/state`),
    fundWallet: (amount_atomic) =>
      post(`${network().control}/control/fund_wallet`, { amount_atomic }),
    wallet: () => ({
      url: `${network().wallet}/json_rpc`,
      address: network().pool_address,
      user: "pool",
      password: readFileSync(join(directory, "wallet-password"), "utf8").trim(),
    }),
    // The nodes accept the new time once the chain has a stable block of it.
    advanceClock: async (by_ms) => {
      ahead_ms += by_ms;
      writeFileSync(`${clock}.new`, String(ahead_ms));
      renameSync(`${clock}.new`, clock);
      const time_ms = Date.now() + ahead_ms;
      const hasAccepted = async (id) => {
        const pool = await json(`http://${addresses(id)?.api}/api/v1/pool`).catch(() => null);
        return pool?.node.now_ms >= time_ms;
      };
      await until("the nodes to accept the time", async () => {
        await produceBlocks(network());
        return (await Promise.all([1, 2, 3].map(hasAccepted))).every(Boolean);
      });
    },
    /** Mines until the pool has one more block. */
    findBlock: async () => {
      const totals = async () => (await json(`http://${addresses(1).api}/api/v1/pool`))?.totals;
      const { blocks } = await until("the pool's totals", totals);
      const isFound = async () => (await totals())?.blocks > blocks;
      await withEasyBlocks(network(), () => until("a block", isFound));
    },
    withEasyBlocks: (steps) => withEasyBlocks(network(), steps),
    untilStable: (what, probe, id = 1) =>
      untilStable(network(), `http://${addresses(id).api}`, what, probe),
    kill,
    /** Kills a node, and suspends the demo so that it cannot restart the node during `steps`. */
    withoutNode: async (id, steps) => {
      child.kill("SIGSTOP");
      try {
        await kill(id);
        await steps();
      } finally {
        child.kill("SIGCONT");
      }
    },
    stop,
  };
}

function minersOf(pid) {
  const read = (file) => readFileSync(file, "utf8");
  const children = globSync(`/proc/${pid}/task/*/children`).flatMap(
    (file) => read(file).match(/\d+/g) ?? [],
  );
  return children.filter((id) => read(`/proc/${id}/cmdline`).includes("\0miner\0")).map(Number);
}

/** Sends a read, or a change if it has a body, to a node's admin socket. Null means a rejection. */
async function requestAdmin(directory, path, body) {
  const [socketPath] = globSync(join(directory, "**/admin.sock"));
  const headers = { "content-type": "application/json" };
  const sent = httpRequest({ socketPath, path, ...(body && { method: "POST", headers }) });
  sent.end(body && JSON.stringify({ author: "test", ...body }));
  const [response] = await once(sent, "response", { signal: AbortSignal.timeout(DEADLINE_MS) });
  const content = await text(response);
  return response.statusCode < 300 ? JSON.parse(content || "{}") : null;
}

/** Adds other miners' blocks. A block is stable below 24 more, which otherwise takes 48 seconds. */
function produceBlocks({ control }) {
  return post(`${control}/control/produce_blocks`, { count: 2 });
}

/** Runs `steps` while the pool finds a block every few seconds, which it otherwise rarely does. */
async function withEasyBlocks(network, steps) {
  const { control, daemon } = network;
  const setDifficulty = async (difficulty) => {
    await post(`${control}/control/auto_mine`, { every_ms: FOREIGN_BLOCK_EVERY_MS, difficulty });
    // A new block makes the nodes fetch a template with this difficulty.
    await produceBlocks(network);
  };
  const request = { jsonrpc: "2.0", id: 1, method: "get_difficulty" };
  const { result } = await post(`${daemon}/json_rpc`, request);
  await setDifficulty(EASY_DIFFICULTY);
  try {
    return await steps();
  } finally {
    await setDifficulty(Number(result.difficulty));
  }
}

/** Like `until`, and extends the chain while a block or a payout waits to become stable. */
function untilStable(network, api, what, probe) {
  const has = async (list, wanted) =>
    (await json(`${api}/api/v1/${list}?limit=5`))?.items.some(({ status }) => status === wanted);
  return until(what, async () => {
    const found = await probe();
    if (!found && ((await has("blocks", "maturing")) || (await has("payouts", "signed")))) {
      await produceBlocks(network);
    }
    return found;
  });
}

async function isReady({ api }) {
  return Boolean(await json(`http://${api}/readyz`).catch(() => null));
}

/** Runs the program to completion and returns its output. */
function run(args) {
  return new Promise((resolve, reject) => {
    // `pool apply` would otherwise restore the file's payout interval.
    const options = { env: { ...process.env, ...TIMERS } };
    const child = execFile(program, args, options, (error, output) =>
      error ? reject(error) : resolve(output),
    );
    // A program that does not read stdin may have exited already.
    child.stdin.on("error", () => {}).end();
  });
}

/** Starts a miner and returns a function that stops it. */
export function startMiner(pool, address, worker, ...options) {
  const args = [
    "miner",
    `--pool=${pool}`,
    `--address=${address}`,
    `--worker=${worker}`,
    ...options,
  ];
  const child = spawn(program, [...args, "--threads=1", `--load=${2 * MINER_LOAD_PERCENT}`], {
    stdio: "ignore",
  });
  return () => child.kill("SIGKILL");
}

/** A simulated wallet with a key other than the pool's; `stop` ends it. */
export async function startWallet(pool, seed) {
  const file = join(pool.directory, `wallet-${seed}.json`);
  const ports = ["daemon", "wallet", "control"].map((server) => `--${server}-port=0`);
  const args = ["devnet", ...ports, `--wallet-seed=${seed}`, `--addresses-file=${file}`];
  const child = spawn(program, [...args, "--exit-on-stdin-close"], {
    stdio: ["pipe", "ignore", "ignore"],
  });
  await until("another wallet", () => existsSync(file));
  const { wallet, pool_address } = JSON.parse(readFileSync(file, "utf8"));
  return {
    url: `${wallet}/json_rpc`,
    address: pool_address,
    user: "pool",
    password: "pool",
    stop: () => child.kill("SIGKILL"),
  };
}
