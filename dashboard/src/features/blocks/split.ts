// The ledger's division of a block reward, repeated in integers. Every division rounds down.

import type { ProofPart } from "@/api/blocks";
import type { Block } from "@/api/types";
import { isPaidPerShare } from "@/lib/earnings";

export type Split = { amount: bigint; fee: bigint; reserve: bigint; shared: bigint };

/** Uses the expected reward until the block is credited; null if there is nothing to divide. */
export function splitOf(block: Block): Split | null {
  const reward = block.amount_atomic ?? block.expected_atomic;
  if (block.status === "orphaned" || reward === null) return null;
  const amount = BigInt(reward);
  if (isPaidPerShare(block.scheme)) return { amount, fee: 0n, reserve: amount, shared: 0n };
  const fee = (amount * BigInt(block.fee_bps)) / 10_000n;
  return { amount, fee, reserve: 0n, shared: amount - fee };
}

/** A solo block has no weights: its only row is the finder's. */
export function rewardOf(block: Block, split: Split, part: ProofPart, total: bigint): bigint {
  if (block.scheme === "solo") {
    return block.miner === null || block.miner === part.miner ? split.shared : 0n;
  }
  return total === 0n ? 0n : (split.shared * BigInt(part.weight)) / total;
}

export function sumOf(parts: readonly ProofPart[], field: "weight" | "amount_atomic"): bigint {
  return parts.reduce((sum, part) => sum + BigInt(part[field]), 0n);
}

/** Whether these rows, and what the ledger recorded for the block, follow from the weights. */
export function isVerified(
  block: Block,
  split: Split,
  parts: readonly ProofPart[],
  total: bigint,
): boolean {
  const weight = sumOf(parts, "weight");
  if (weight > total) return false;
  if (parts.some((part) => rewardOf(block, split, part, total) !== BigInt(part.amount_atomic))) {
    return false;
  }
  if (block.fee_atomic !== null && BigInt(block.fee_atomic) !== split.fee) return false;
  if (!block.is_handed_out) return true;
  const credited = BigInt(block.miners_atomic ?? 0);
  if (credited + BigInt(block.rounding_atomic ?? 0) !== split.shared) return false;
  const listed = sumOf(parts, "amount_atomic");
  const isComplete = parts.length > 0 && weight === total;
  return isComplete ? listed === credited : listed <= credited;
}

/** A weight as a fraction of the total, for display only. */
export function shareOf(block: Block, weight: bigint, total: bigint): number {
  return block.scheme === "solo" ? 1 : Number(weight) / Number(total);
}
