import { coin } from "@/coins/current";
import { byCode } from "../translation";

export const reference = {
  title: "API",
  intro:
    "All data on this site comes from a public REST API, which is the same on every node. No API key is required.",
  download: "OpenAPI document",
  base: "Base URL",
  conventions: {
    title: "Conventions",
    get items() {
      return [
        `Amounts (_atomic) are decimal strings in atomic units: 1 ${coin.symbol} is ${10n ** BigInt(coin.decimals)}. Work and difficulty are also decimal strings, because they do not fit in a float.`,
        "Timestamps (_ms) are milliseconds since the Unix epoch. Hashes are 64 hex digits. Ratios are decimal strings, rounded down.",
        "Every response includes the log index at which it was read (the index field and the x-raftpool-index header). Pass it to another node as min_index= to make that node wait until it has caught up.",
        "To paginate, pass next_before as ?before= for lists sorted by time, and next_after as ?after= for lists sorted by name.",
        "Errors use application/problem+json, with a machine-readable code and a human-readable detail.",
      ];
    },
  },
  parameters: "Parameters",
  required: "required",
  answers: "Responses",
  body: "Request body",
  fields: "Response fields",
  curl: "Copy command",
  search: "Filter by path or keyword",
  nothing: "No matching endpoints.",
  groups: /* @__PURE__ */ byCode({
    pool: "Pool",
    network: "Network",
    nodes: "Nodes",
    blocks: "Blocks",
    payouts: "Payouts",
    miners: "Miners",
    owners: "Address owners",
    accounts: "Accounts",
    groups: "Worker groups",
    notices: "Notifications",
    books: "Ledger",
    events: "Events",
    sessions: "Sessions",
  }),
  statuses: /* @__PURE__ */ byCode({
    "200": "Success",
    "201": "Created",
    "202": "Accepted",
    "204": "Success, no content",
    "400": "Invalid parameter, path or request body",
    "401": "Authentication required, or invalid signature",
    "403": "Permission denied for this session or token, or reauthentication required",
    "404": "Not found",
    "409": "Rejected by the ledger; the response gives the reason",
    "429": "Rate limit exceeded",
    "503": "This node is unavailable; try another node",
    "504": "The outcome is unknown; check before retrying",
  }),
} as const;
