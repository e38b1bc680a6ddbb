import { expect, test } from "vitest";
import type { ProofPart } from "@/api/blocks";
import type { Block } from "@/api/types";
import { RECORDED, recorded } from "@/testing/recorded";
import { isVerified, rewardOf, type Split, splitOf } from "./split";

const BLOCK = recorded("/api/v1/blocks/{hash}");
const PROOF = recorded("/api/v1/blocks/{hash}/proof");
const TOTAL = BigInt(PROOF.weights_total);
const SPLIT = splitOf(BLOCK) as Split;
const [FIRST, ...OTHERS] = PROOF.items as [ProofPart, ...ProofPart[]];

function verify(change: Partial<Block>, parts = PROOF.items, total = TOTAL) {
  const block = { ...BLOCK, ...change };
  return isVerified(block, splitOf(block) as Split, parts, total);
}

const plus = (atomic: string | null, more: bigint) => String(BigInt(atomic ?? 0) + more);

test("a real block's fee and rows are reproduced to the atomic unit", () => {
  expect(OTHERS.length).toBeGreaterThan(0);
  expect([SPLIT.fee, SPLIT.shared].map(String)).toEqual([PROOF.fee_atomic, PROOF.shared_atomic]);
  for (const part of PROOF.items) {
    expect(String(rewardOf(BLOCK, SPLIT, part, TOTAL))).toBe(part.amount_atomic);
    expect(verify({}, [part])).toBe(true);
  }
  expect(verify({})).toBe(true);
});

test("the computed row is what the ledger credited in the miner's statement", () => {
  const part = PROOF.items.find(({ miner }) => miner === RECORDED.address) as ProofPart;
  const { items } = recorded("/api/v1/miners/{address}/statement");
  const line = items.find(({ block_hash }) => block_hash === RECORDED.hash);
  expect(line?.own_amounts.mature).toBe(String(rewardOf(BLOCK, SPLIT, part, TOTAL)));
});

test("a tampered amount, weight, total or fee is detected", () => {
  expect(verify({}, [{ ...FIRST, amount_atomic: plus(FIRST.amount_atomic, -1n) }])).toBe(false);
  expect(verify({}, [{ ...FIRST, amount_atomic: plus(FIRST.amount_atomic, 1n) }])).toBe(false);
  expect(verify({}, [{ ...FIRST, weight: plus(FIRST.weight, TOTAL / 100n) }])).toBe(false);
  expect(verify({}, [FIRST], TOTAL * 2n)).toBe(false);
  expect(verify({ fee_bps: BLOCK.fee_bps + 1 })).toBe(false);
  expect(verify({ fee_atomic: plus(BLOCK.fee_atomic, 1n) })).toBe(false);
});

test("rows that are right one by one must also add up", () => {
  expect(verify({ is_handed_out: false }, [...PROOF.items, FIRST])).toBe(false);
  const miners_atomic = plus(BLOCK.miners_atomic, -1n);
  expect(verify({ miners_atomic }, [])).toBe(false);
  expect(verify({ miners_atomic, rounding_atomic: plus(BLOCK.rounding_atomic, 1n) })).toBe(false);
});

test("a block that is still being distributed is not a mismatch", () => {
  expect(verify({ is_handed_out: false, miners_atomic: "1" })).toBe(true);
});

test("the division is exact at the limits of the ledger's integers", () => {
  const [amount, total] = [2n ** 64n - 1n, 2n ** 128n - 1n];
  const split = splitOf({ ...BLOCK, amount_atomic: String(amount), fee_bps: 0 }) as Split;
  expect(rewardOf(BLOCK, split, { ...FIRST, weight: String(total / 2n) }, total)).toBe(amount / 2n);
  expect(splitOf({ ...BLOCK, amount_atomic: "9999", fee_bps: 1 })?.fee).toBe(0n);
});

test("a solo block pays its finder, hidden or not, and nobody else", () => {
  const { shared_atomic } = PROOF;
  const solo = { scheme: "solo", miners_atomic: shared_atomic, rounding_atomic: "0" } as const;
  const row = { ...FIRST, weight: "0", amount_atomic: shared_atomic };
  expect(verify({ ...solo, miner: FIRST.miner }, [row], 0n)).toBe(true);
  expect(verify({ ...solo, miner: null }, [row], 0n)).toBe(true);
  expect(verify({ ...solo, miner: "another" }, [row], 0n)).toBe(false);
});

test.each(["pps", "fpps"] as const)("all of a %s block goes to the reserve", (scheme) => {
  const { amount } = SPLIT;
  expect(splitOf({ ...BLOCK, scheme })).toEqual({ amount, fee: 0n, reserve: amount, shared: 0n });
});
