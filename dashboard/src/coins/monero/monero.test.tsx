import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test, vi } from "vitest";
import { checkAddress, shortAddress } from "@/lib/address";
import { prefixOf, selectCoin } from "@/lib/coin";
import { openSite } from "@/testing/coins";
import { OWNED } from "@/testing/owner";
import monero from ".";
import miners from "./miners";
import signing from "./signing";

const MONERO = { name: "monero", display_name: "Monero", symbol: "XMR", decimals: 12 };
const API = "/api/v1/coins/monero";
// Created by monero-wallet-rpc.
const STANDARD =
  "47Amm36YGKF8dtWAKNyyjMcSPoxvgZ25G31FjDCJKU2nBCDanRzuJTtNaRqVQMAKdDDRzSy3X7B4RjkuX3VRDMY7TPhUXC6";
const SUBADDRESS =
  "82VNeUaGjmygLSy1ohkQJNFFBX4WwAerES98JR8sNzAW7ZYeTgfuUrj94cdRWRHXQXGJeWgVRygNyHi2e4vJmys1RhQQXsB";
const INTEGRATED =
  "4GsSmqv2sam8dtWAKNyyjMcSPoxvgZ25G31FjDCJKU2nBCDanRzuJTtNaRqVQMAKdDDRzSy3X7B4RjkuX3VRDMY7fz3PSfL2A4nGPVXRSS";
const SIGNATURE =
  "SigV27bRSse9LwKkJWBy4JJ8znvXLTAYjEfFH5WS2uduca7s4CqyeSmE3hPnjgadn5YY1xFXLsrPgjqQNEFyiwGSTVuni";

const type = async (label: string | RegExp, value: string) =>
  fireEvent.change(await screen.findByLabelText(label), { target: { value } });

test("addresses of each kind are accepted, also wrapped or in a payment link", () => {
  selectCoin(MONERO, monero);
  for (const address of [STANDARD, SUBADDRESS, INTEGRATED]) {
    const wrapped = ` ${address.slice(0, 60)}\n${address.slice(60)}`;
    for (const typed of [address, wrapped, `monero:${address}?tx_amount=1`]) {
      expect(checkAddress(typed)).toEqual({ ok: true, address });
    }
  }
  for (const wrong of [STANDARD.slice(0, -1), `${STANDARD}1`, STANDARD.replace("A", "0"), OWNED]) {
    expect(checkAddress(wrong).ok, wrong).toBe(false);
  }
  expect(shortAddress(STANDARD)).toBe("47Amm36Y…PhUXC6");
});

test("any single mistyped character is reported, and the start page offers no command", async () => {
  selectCoin(MONERO, monero);
  const mistype = (address: string, at: number) =>
    address.slice(0, at) + (address[at] === "z" ? "y" : "z") + address.slice(at + 1);
  for (const address of [STANDARD, SUBADDRESS, INTEGRATED]) {
    for (let at = 1; at < address.length; at += 1) {
      const problem = monero.words.problems.mistyped;
      expect(checkAddress(mistype(address, at))).toEqual({ ok: false, problem });
    }
  }
  await openSite("/coins/monero/start", [MONERO]);
  await type("Your Monero address", mistype(STANDARD, 40));
  await screen.findByText(/the checksum does not match/);
  expect(screen.queryByText(new RegExp(`xmrig .*${STANDARD.slice(0, 30)}`))).toBeNull();
});

test("every pool of an XMRig command has the login and its own TLS option", () => {
  const at = { protocol: "stratum", host: "a", port: 1, is_tls: false };
  const login = { address: "4A", worker: "rig1", difficulty: 5000, scheme: "solo" };
  const options = "-u 4A.rig1 -p d=5000,scheme=solo -k";
  const pools = `-o a:1 ${options} -o b:1 ${options} --tls`;
  expect(
    miners.programs.map(({ command }) => command(at, login, [{ ...at, host: "b", is_tls: true }])),
  ).toEqual([`xmrig ${pools}`, `xmrig-proxy --bind 0.0.0.0:3333 ${pools}`]);
});

test("a signature keeps its case and is found in what the wallet prints", () => {
  for (const typed of [SIGNATURE, `{"result": {"signature": "${SIGNATURE}"}}`]) {
    expect(signing.checkSignature(typed)).toEqual({ ok: true, signature: SIGNATURE });
  }
  for (const wrong of [SIGNATURE.slice(0, -1), `${SIGNATURE}1`, "ab".repeat(64)]) {
    expect(signing.checkSignature(wrong).ok, wrong).toBe(false);
  }
});

test("a Monero address in the search of XELIS leads to Monero's page", async () => {
  await openSite("/", [MONERO]);
  await type("Find a miner by address", STANDARD);
  await screen.findByRole("list", { name: "Coin" });
  const assign = vi.fn();
  vi.stubGlobal("location", { ...location, assign });
  fireEvent.click(screen.getByRole("button", { name: "Show miner" }));
  await waitFor(() => expect(assign).toHaveBeenCalledWith(`/coins/monero/miner/${STANDARD}`));
  expect(screen.getByLabelText("Find a miner by address").getAttribute("aria-invalid")).not.toBe(
    "true",
  );
});

test("a XELIS address on Monero's start page leads to the start page of XELIS", async () => {
  await openSite("/coins/monero/start", [MONERO]);
  await type("Your Monero address", OWNED);
  const link = await screen.findByRole("link", { name: /This is a XELIS address/ });
  expect(link.getAttribute("href")).toBe(`/start?address=${OWNED}`);
});

test("a password is reset with a Monero wallet", async () => {
  const { asked } = await openSite("/coins/monero/account/forgot", [MONERO], {
    [`${API}/account/service`]: { state: "on", password_chars_min: 10 },
    [`POST ${API}/account/reset/preview`]: { removed: [], restored: [], kept: [] },
    [`POST ${API}/account/`]: { text: "Ann's reset", expires_at_ms: Date.now() + 600_000 },
  });
  await type("Username", "ann");
  await type(/address/i, STANDARD);
  fireEvent.click(screen.getByRole("button", { name: "Get message to sign" }));
  await type("Signature", SIGNATURE);
  expect(document.body.textContent).toContain("printf %s 'Ann'\\''s reset' > message.txt");
  expect(document.body.textContent).toMatch(/Trezor.*cannot sign.*ask the pool operator/);
  fireEvent.submit(screen.getByLabelText("Signature"));
  await type("New password", "kettle marble orbit seventeen");
  fireEvent.submit(screen.getByLabelText("New password"));
  await waitFor(() =>
    expect(asked.filter(({ method }) => method === "POST")).toMatchObject([
      { body: { purpose: "reset", address: STANDARD } },
      { path: `${API}/account/reset/preview` },
      { body: { wallet: { address: STANDARD, signature: SIGNATURE } } },
    ]),
  );
});

test("as the default coin, Monero has the paths without a prefix", async () => {
  const block = { id: "default-coin", type: "application/json", text: JSON.stringify(MONERO) };
  document.head.append(Object.assign(document.createElement("script"), block));
  const { asked } = await openSite("/coins/monero/blocks", [], {
    "/api/v1/coins": { coins: [MONERO] },
  });
  await screen.findByRole("heading", { level: 1, name: "Blocks" });
  expect(location.pathname).toBe("/blocks");
  expect(asked.filter(({ path }) => path.startsWith(API))).toEqual([]);
  expect(checkAddress(STANDARD).ok).toBe(true);
  expect(prefixOf("xelis")).toBe("/coins/xelis");
  expect(document.body.textContent).not.toMatch(/xel/i);
});
