// A real pool for the browser: `raftpool demo` with its simulated network, three nodes and miners,
// on free ports and in a directory of its own.
import { execFile, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";

const START_DEADLINE_MS = 120_000;
const STOP_DEADLINE_MS = 30_000;

const target = process.env.CARGO_TARGET_DIR ?? join(homedir(), ".cache/raftpool/target");
/** The shipped program has no clock that a test can move. */
export const program = process.env.RAFTPOOL_PROGRAM ?? join(target, "debug/raftpool-under-test");

/** Asks again until `probe` gives something, or says what was waited for. */
export async function until(what, probe, deadline_ms = 60_000) {
  const end = Date.now() + deadline_ms;
  for (;;) {
    const found = await probe();
    if (found) return found;
    if (Date.now() > end) throw new Error(`waited ${deadline_ms} ms for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

export async function json(url) {
  const response = await fetch(url, { signal: AbortSignal.timeout(10_000) });
  return response.ok ? response.json() : null;
}

/** Starts a pool whose nodes have `env` as well, with `more` options of the demo; `stop` ends it and removes what it wrote. */
export async function startPool(env, more = []) {
  const directory = mkdtempSync(join(tmpdir(), "raftpool-browser-"));
  const clock = join(directory, "clock");
  let ahead_ms = 0;
  // For every process that the tests start.
  process.env.RAFTPOOL_TEST_CLOCK_FILE = clock;
  // The tests create their own accounts and incentives.
  const options = ["--plain", "--load=25", "--no-sample-data", ...more];
  const child = spawn(program, ["demo", "--directory", directory, ...options], {
    env: { ...process.env, ...env },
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
  // The simulated network says where its wallet is, and whose.
  const network = () => JSON.parse(readFileSync(join(directory, "network.json"), "utf8"));
  const operatorFile = join(directory, "operator.json");
  const isServing = (id) => (addresses(id)?.stratum.length ?? 0) > 0;
  await until(
    "the demo to serve",
    () => {
      if (child.exitCode !== null) throw new Error(`the demo ended: ${output}`);
      return [1, 2, 3].every(isServing) && existsSync(operatorFile);
    },
    START_DEADLINE_MS,
  );
  return {
    directory,
    api: (id) => `http://${addresses(id).api}`,
    panel: (id) => `http://${addresses(id).panel}`,
    config: (id) => join(directory, `node-${id}`, "raftpool.toml"),
    operator: () => JSON.parse(readFileSync(operatorFile, "utf8")),
    areReady: async (ids) =>
      (await Promise.all(ids.map(addresses).map((node) => node && isReady(node)))).every(Boolean),
    run,
    stratum: (id) => addresses(id).stratum[0],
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
      await until("the nodes to accept the time", async () =>
        (await Promise.all([1, 2, 3].map(hasAccepted))).every(Boolean),
      );
    },
    kill: (id) => run(["demo", "kill", String(id), "--directory", directory]),
    stop: async () => {
      child.kill("SIGINT");
      const ended = new Promise((resolve) => child.once("exit", resolve));
      const timer = setTimeout(() => child.kill("SIGKILL"), STOP_DEADLINE_MS);
      if (child.exitCode === null) await ended;
      clearTimeout(timer);
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

async function isReady({ api }) {
  return Boolean(await json(`http://${api}/readyz`).catch(() => null));
}

/** Runs the program to its end, and gives what it printed. */
function run(args, input = "", env = {}) {
  return new Promise((resolve, reject) => {
    const options = { env: { ...process.env, ...env } };
    const child = execFile(program, args, options, (error, output) =>
      error ? reject(error) : resolve(output),
    );
    // A program that reads nothing may be gone already.
    child.stdin.on("error", () => {}).end(input);
  });
}

/** A miner of one's own; the function it gives ends it. */
export function startMiner(pool, address, worker) {
  const args = ["miner", `--pool=${pool}`, `--address=${address}`, `--worker=${worker}`];
  const child = spawn(program, [...args, "--threads=1", "--load=50"], { stdio: "ignore" });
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
