// Types of API responses. They derive from the queries, so they match the OpenAPI document.

import type {
  blockCountsQuery,
  blocksQuery,
  connectQuery,
  incidentsQuery,
  minerPayoutsQuery,
  minerQuery,
  networkQuery,
  nodesQuery,
  payoutsQuery,
  poolQuery,
  rewardsQuery,
  statementQuery,
  workerQuery,
  workersQuery,
} from "./queries";

// biome-ignore lint/suspicious/noExplicitAny: only the answer's type matters here.
export type ResponseOf<Q extends { queryFn?: any }> = Awaited<
  ReturnType<Exclude<Q["queryFn"], undefined>>
>;

export type Pool = ResponseOf<typeof poolQuery>;
export type PoolSettings = NonNullable<Pool["settings"]>;
export type Nodes = ResponseOf<typeof nodesQuery>;
export type PoolNode = Nodes["items"][number];
export type Blocks = ResponseOf<ReturnType<typeof blocksQuery>>;
export type Block = Blocks["items"][number];
export type BlockCounts = ResponseOf<ReturnType<typeof blockCountsQuery>>;
export type Payouts = ResponseOf<typeof payoutsQuery>;
export type Payout = Payouts["items"][number];
export type Miner = Omit<ResponseOf<ReturnType<typeof minerQuery>>, "index" | "ledger_time_ms">;
export type Workers = ResponseOf<ReturnType<typeof workersQuery>>;
export type Worker = Workers["items"][number];
export type WorkerDetail = ResponseOf<ReturnType<typeof workerQuery>>;
export type Session = WorkerDetail["sessions"][number];
export type Reward = ResponseOf<ReturnType<typeof rewardsQuery>>["items"][number];
export type StatementLine = ResponseOf<ReturnType<typeof statementQuery>>["items"][number];
export type Network = ResponseOf<typeof networkQuery>;
export type MinerPayout = ResponseOf<ReturnType<typeof minerPayoutsQuery>>["items"][number];

export type Incident = ResponseOf<typeof incidentsQuery>["items"][number];
export type Connect = ResponseOf<typeof connectQuery>;
