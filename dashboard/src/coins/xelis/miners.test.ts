import { expect, test } from "vitest";
import {
  type Endpoint,
  endpointFor,
  endpointsOf,
  hostPort,
  isWorkerName,
  passwordOf,
} from "@/lib/programs";
import { getworkName, PROGRAMS } from "./miners";

const at = (change: Partial<Endpoint> = {}): Endpoint => ({
  protocol: "stratum",
  host: "pool.example",
  port: 5077,
  is_tls: false,
  ...change,
});
const login = { address: "xel:abc", worker: "rig1", difficulty: null, scheme: null };
const line = (id: string, change: Partial<typeof login> = {}, backups: Endpoint[] = []) =>
  PROGRAMS.find((program) => program.id === id)?.command(at(), { ...login, ...change }, backups);

test("each program gets its own command", () => {
  expect(line("tnn")).toBe(
    "tnn-miner --xel --stratum --daemon-address pool.example --port 5077 --wallet xel:abc --worker-name rig1",
  );
  expect(line("raftpool", {}, [at({ host: "b.example" })])).toBe(
    "raftpool miner --pool pool.example:5077 --pool b.example:5077 --address xel:abc --worker rig1",
  );
  expect(line("srbminer")).toContain("--wallet xel:abc.rig1 --password x");
});

test("options are passed in the form that each program supports", () => {
  const options = { difficulty: 5000 as never, scheme: "solo" as never };
  expect(passwordOf({ ...login, ...options })).toBe("d=5000,scheme=solo");
  expect(line("rigel", options)).toContain("-p d=5000,scheme=solo");
  expect(line("tnn", options)).toContain("--password d=5000,scheme=solo");
  expect(line("xelis_miner", options)).toContain('--worker "rig1?d=5000&scheme=solo"');
});

test("SRBMiner gets backup pools separated by commas, unless they could lose the scheme", () => {
  const backups = [at({ host: "b.example" })];
  expect(line("srbminer", {}, backups)).toContain("--pool pool.example:5077,b.example:5077 ");
  expect(line("srbminer", { scheme: "solo" as never }, backups)).not.toContain("b.example");
});

test("a node without a suitable port has no endpoint for a program", () => {
  const tnn = PROGRAMS.find(({ id }) => id === "tnn");
  if (!tnn) throw new Error("there is no program");
  expect(endpointFor(tnn, [at({ is_tls: true }), at({ port: 1 })])?.port).toBe(1);
  expect(endpointFor(tnn, [at({ is_tls: true }), at({ protocol: "getwork" })])).toBeNull();
});

test("hosts that are IPv6 addresses get brackets", () => {
  expect(hostPort(at({ host: "2001:db8::1" }))).toBe("[2001:db8::1]:5077");
});

test("worker names cannot contain shell metacharacters", () => {
  for (const good of ["rig1", "a", "gpu_3-b"]) expect(isWorkerName(good), good).toBe(true);
  for (const bad of ["", "a b", "a;reboot", "$(x)", "ä", "x".repeat(33)]) {
    expect(isWorkerName(bad), bad).toBe(false);
  }
});

test("a port for plain and TLS connections yields two endpoints on the known host", () => {
  const offered = { protocol: "stratum", host: null, port: 5077, encryption: "both" } as const;
  const node = (api_url: string | null) => ({ api_url, endpoints: [offered] });
  expect(endpointsOf(node("https://a.example:8000"), "page.example")).toMatchObject([
    { host: "a.example", is_tls: false },
    { host: "a.example", is_tls: true },
  ]);
  expect(endpointsOf(node(null), "page.example")[0]?.host).toBe("page.example");
});

test("the official miner sends a token after the worker name", () => {
  expect(getworkName("cellar", "rpt_x")).toBe('"cellar?token=rpt_x"');
  expect(getworkName(null, "rpt_x")).toBe('"rig1?token=rpt_x"');
});
