import { bech32 } from "@scure/base";
import { expect, test } from "vitest";
import { checkAddress as checkTyped, shortAddress } from "@/lib/address";
import vectors from "../../../../node/coins/xelis/chain/testdata/addresses.json";
import { checkAddress } from "./address";

test("every address of the vectors is accepted on its own network only", () => {
  for (const { address, hrp } of vectors.valid) {
    const other = hrp === "xel" ? "xet" : "xel";
    expect(checkAddress(address, hrp), address).toMatchObject({ ok: true });
    expect(checkAddress(address, other), address).toEqual({ ok: false, problem: "wrong_network" });
  }
  expect(vectors.valid.length).toBeGreaterThan(5);
});

test("every invalid vector is rejected, except for surrounding whitespace", () => {
  for (const { address, why } of vectors.invalid) {
    const is_blank = address.trim() !== address;
    expect(checkAddress(address).ok, why).toBe(is_blank);
  }
});

test("integrated addresses are accepted whole", () => {
  expect(vectors.integrated).not.toHaveLength(0);
  for (const { address, hrp } of vectors.integrated) {
    expect(checkAddress(address)).toEqual({ ok: true, address, prefix: hrp });
  }
});

test("a typo is distinguished from an address of another network", () => {
  const address = vectors.valid[0]?.address ?? "";
  expect(checkAddress(address.slice(0, -1))).toEqual({ ok: false, problem: "mistyped" });
  expect(checkAddress(address.toUpperCase())).toEqual({ ok: false, problem: "upper_case" });
  expect(checkAddress(address.slice(4))).toEqual({ ok: false, problem: "no_prefix" });
  expect(checkTyped("   ")).toEqual({ ok: false, problem: "Enter an address." });
});

test("only the first colon separates the prefix from the data", () => {
  const address = vectors.valid[0]?.address ?? "";
  const bytes = bech32.decodeToBytes(address.replace(":", "1"), false).bytes;
  // Standard bech32 accepts this, with the prefix "xel1q".
  const nested = bech32.encode("xel1q", bech32.toWords(bytes), false).replace("1", ":");
  expect(checkAddress(nested)).toEqual({ ok: false, problem: "mistyped" });
  expect(checkAddress(address.replace(":", "1"))).toEqual({ ok: false, problem: "no_prefix" });
});

test("invisible characters in a pasted address are ignored", () => {
  const address = vectors.valid[0]?.address ?? "";
  const copied = `\u200b${address.slice(0, 30)}\r\n ${address.slice(30)}\u00a0`;
  expect(checkAddress(copied)).toMatchObject({ ok: true, address });
});

test("a short address keeps both ends", () => {
  const address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
  expect(shortAddress(address)).toBe("xel:vs3mfy…nkdufz");
});
