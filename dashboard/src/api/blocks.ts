// A block's published weights and rewards.

import { infiniteQueryOptions, queryOptions } from "@tanstack/react-query";
import { client, dataOf } from "./client";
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
    changesWith: ["settings", "averages"],
    initialPageParam: null as string | null,
    queryFn: ({ pageParam, signal }) => {
      const query = {
        // The digits are sent as they are; a number would round large amounts.
        amount_atomic: amount_atomic as unknown as number,
        limit: 100,
        ...(miner === undefined ? {} : { miner }),
        ...(pageParam === null ? {} : { after: pageParam }),
      };
      const params = { path: { hash }, query };
      return dataOf(client.GET("/api/v1/blocks/{hash}/proof", { params, signal }));
    },
    getNextPageParam: (page) => page.next_after ?? null,
  });

const CREDIT_KINDS = ["block_settled", "block_distributed"];

/** What a miner's statement shows for a credited block. The journal says where to find the line. */
export const blockCreditQuery = (block: number, address: string) =>
  queryOptions({
    queryKey: ["credit", block, address],
    changesWith: ["funds"],
    queryFn: async ({ signal }) => {
      const journal = await dataOf(
        client.GET("/api/v1/journal", { params: { query: { block, limit: 100 } }, signal }),
      );
      const isCredit = (entry: { kind: string; block_number: number | null }) =>
        entry.block_number === block && CREDIT_KINDS.includes(entry.kind);
      // A block with many miners is credited in several entries, and a reversed one again later.
      for (const { index } of journal.items.filter(isCredit).reverse()) {
        const params = { path: { address }, query: { before: index + 1, limit: 1 } };
        const { items } = await dataOf(
          client.GET("/api/v1/miners/{address}/statement", { params, signal }),
        );
        const line = items.find(isCredit);
        if (line) return line.own_amounts.mature ?? "0";
      }
      return "0";
    },
  });
