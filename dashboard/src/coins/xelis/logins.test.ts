// logins.json lists what each miner sends for the commands of the start page. A Rust test parses it
// with the pool's login code. Update it with `npx vitest run src/coins/xelis/logins.test.ts --update`.

import { expect, test } from "vitest";
import type { Login, Program } from "@/lib/programs";
import { flightSheet, WALLET, WORKER_NAME } from "./hiveos";
import { PROGRAMS } from "./miners";

const ADDRESS = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
const SCHEMES = [null, "pplns", "solo", "pps", "fpps"];
const EXTRAS = [
  { difficulty: null, referral: null },
  { difficulty: 5000, referral: null },
  { difficulty: null, referral: "12e45678" },
  { difficulty: 5000, referral: "12e45678" },
];

/** The options that each miner sends as username, worker and password, from its source or manual. */
const OPTIONS: Record<string, { user: string; worker?: string; password?: string }> = {
  tnn: { user: "--wallet", worker: "--worker-name", password: "--password" },
  srbminer: { user: "--wallet", password: "--password" },
  rigel: { user: "-u", worker: "-w", password: "-p" },
  xelis_miner: { user: "--miner-address", worker: "--worker" },
  raftpool: { user: "--address", worker: "--worker", password: "--password" },
};

function sentBy(program: Program, login: Login) {
  const { id, protocol } = program;
  const endpoint = { protocol, host: "pool.example", port: 5077, is_tls: false };
  // Only double quotes are removed both by a POSIX shell and in a .bat file.
  const messages = program
    .command(endpoint, login, [{ ...endpoint, host: "backup.example" }])
    .split(" ")
    .map((word) => word.replace(/^"(.*)"$/, "$1"));
  const given = (option: string | undefined) =>
    option && messages.includes(option) ? (messages[messages.indexOf(option) + 1] ?? null) : null;
  const options = OPTIONS[id];
  return {
    program: id,
    protocol,
    user: given(options?.user),
    worker: given(options?.worker),
    password: options?.password ? (given(options.password) ?? "x") : null,
    expected: {
      address: login.address,
      worker: login.worker,
      scheme: login.scheme,
      referral: login.referral,
    },
  };
}

const ON_HIVEOS = PROGRAMS.filter(({ id }) => ["tnn", "srbminer", "rigel"].includes(id));

const logins = [...PROGRAMS, ...ON_HIVEOS.map(onHiveOs)].flatMap((program) =>
  SCHEMES.flatMap((scheme) =>
    EXTRAS.map((extras) =>
      sentBy(program, { address: ADDRESS, worker: "rig1", scheme, ...extras }),
    ),
  ),
);

/** The miner as HiveOS starts it from the flight sheet, according to its wrapper script. */
function onHiveOs(program: Program): Program {
  const command: Program["command"] = (endpoint, login, backups) => {
    const config = flightSheet(program, endpoint, login, backups)?.config ?? {};
    const line =
      config["Extra config arguments"] ??
      `-u ${config["Wallet template"]} -w ${config["Worker name"]} -p ${config.Password}`;
    expect(line).not.toContain(login.address);
    return line.replaceAll(WALLET, login.address).replaceAll(WORKER_NAME, login.worker);
  };
  return { ...program, command };
}

test.each(PROGRAMS)("$name sends the chosen scheme and the referral code", ({ id }) => {
  for (const { worker, password, expected } of logins.filter(({ program }) => program === id)) {
    const scheme = (password ?? worker)?.match(/scheme=([^,&]*)/)?.[1] ?? null;
    expect(scheme).toBe(expected.scheme);
    expect((password ?? worker)?.match(/ref=([^,&]*)/)?.[1] ?? null).toBe(expected.referral);
  }
});

test("logins.json matches the generated commands", async () => {
  await expect(`${JSON.stringify(logins, null, 2)}\n`).toMatchFileSnapshot("./logins.json");
});
