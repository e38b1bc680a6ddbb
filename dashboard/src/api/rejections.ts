// Why the pool rejects a miner whose shares do not reach the ledger.

import { queryOptions } from "@tanstack/react-query";
import { forCoin } from "@/lib/coin";
import { fetchOrNull } from "./client";
import { otherBases } from "./nodes";
import type { components } from "./schema";

type Rejections = components["schemas"]["Refusals"];

export type Rejection = {
  at_ms: number;
  /** What the node told the miner, in English. */
  message: string;
  /** Null if only the visitor's IP address is known. */
  worker: string | null;
  /** The API's code. For shares, it is the most frequent one. */
  reason: string;
  isOfShare: boolean;
};

const RESPONSE_TIMEOUT_MS = 4_000;
const SAME_EVENT_MS = 1_000;

/**
 * The last rejection of each worker, and of the visitor's IP address, newest first. Each node knows
 * only its own, and a rig may use any node.
 */
export const rejectionsQuery = (address: string) =>
  queryOptions({
    queryKey: ["rejections", address],
    changesWith: ["miner", "history"],
    queryFn: async ({ signal }) => {
      const path = forCoin(`/api/v1/miners/${encodeURIComponent(address)}/refusals`);
      const request = new Request(new URL(path, location.origin), { signal });
      const read = async (base: string): Promise<Rejection[]> => {
        const response = await fetchOrNull(base + path, request, RESPONSE_TIMEOUT_MS);
        return response?.ok ? listOf(await response.json()) : [];
      };
      const replies = await Promise.allSettled(["", ...otherBases()].map(read));
      const all = replies.flatMap((reply) => (reply.status === "fulfilled" ? reply.value : []));
      // A rejected login is recorded for both, and the worker's record says more.
      const rank = ({ at_ms, worker }: Rejection) => at_ms + (worker === null ? 0 : SAME_EVENT_MS);
      return all
        .sort((a, b) => rank(b) - rank(a))
        .filter(({ worker }, index) => all.findIndex((it) => it.worker === worker) === index);
    },
  });

function listOf({ items, from_your_ip }: Rejections): Rejection[] {
  const mostFrequent = (counts: Record<string, number>) =>
    Object.entries(counts).sort(([, a], [, b]) => b - a)[0]?.[0];
  return [
    ...items.map(({ name, last_at_ms, last_words, last_login_reason, rejects, logins }) => {
      const ofShares = last_login_reason ? undefined : mostFrequent(rejects);
      return {
        at_ms: last_at_ms,
        message: last_words,
        worker: name,
        reason: ofShares ?? last_login_reason ?? mostFrequent(logins) ?? "other",
        isOfShare: ofShares !== undefined,
      };
    }),
    ...from_your_ip.map(({ last_at_ms, last_message, reason }) => ({
      at_ms: last_at_ms,
      message: last_message,
      worker: null,
      reason,
      isOfShare: false,
    })),
  ];
}
