// A block's published weights and rewards.

import { infiniteQueryOptions } from "@tanstack/react-query";
import { client, dataOf } from "./client";
import { PAGE_ROWS } from "./queries";
import type { components } from "./schema";

export type BlockProof = components["schemas"]["BlockProof"];
export type ProofPart = components["schemas"]["ProofPart"];

/**
 * The listed miners, or only `miner`, who may be hidden. The request names the amount, so that a
 * block that is credited meanwhile is not compared with the proof of another amount.
 */
export const blockProofQuery = (hash: string, amount_atomic: string, miner?: string) =>
  infiniteQueryOptions({
    queryKey: ["proof", hash, amount_atomic, miner],
    initialPageParam: null as string | null,
    queryFn: ({ pageParam, signal }) => {
      const query = {
        // The digits are sent as they are; a number would round large amounts.
        amount_atomic: amount_atomic as unknown as number,
        limit: PAGE_ROWS,
        ...(miner === undefined ? {} : { miner }),
        ...(pageParam === null ? {} : { after: Number(pageParam) }),
      };
      const params = { path: { hash }, query };
      return dataOf(client.GET("/api/v1/blocks/{hash}/proof", { params, signal }));
    },
    getNextPageParam: (page) => page.next_after ?? null,
  });
