// What a hashrate earns on average.

import { SPAN } from "./time";

/** The chain as the API reports it. */
export type Chain = {
  difficulty: string | null;
  next_reward_atomic: string | null;
  average_fees_atomic: string;
};

/** PPS and FPPS work is paid from the reserve, whether or not it finds a block. */
export const isPaidPerShare = (scheme: string | null | undefined) =>
  scheme === "pps" || scheme === "fpps";

/** Expected atomic units a day after the pool's fee; null while the reward is unknown. */
export function dailyEarnings(hashrate: number, chain: Chain, fee_bps: number): bigint | null {
  const difficulty = BigInt(chain.difficulty ?? 0);
  const hashes = Math.round((hashrate * SPAN.DAY) / SPAN.SECOND);
  if (difficulty === 0n || chain.next_reward_atomic === null || !Number.isFinite(hashes)) {
    return null;
  }
  const reward = BigInt(chain.next_reward_atomic) + BigInt(chain.average_fees_atomic);
  return (reward * BigInt(hashes) * BigInt(10_000 - fee_bps)) / (difficulty * 10_000n);
}

/** Expected time until `hashrate` finds a block, in milliseconds. */
export function expectedBlockTime(
  hashrate: number | null,
  networkDifficulty: number | null,
): number {
  if (!hashrate || !networkDifficulty) return Number.POSITIVE_INFINITY;
  return (networkDifficulty / hashrate) * 1000;
}
