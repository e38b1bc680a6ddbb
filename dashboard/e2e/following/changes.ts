// Draws changes from the panel's OpenAPI document, so that a new endpoint is tried without an edit.

type Random = () => number;
type Schema = {
  $ref?: string;
  type?: string | string[];
  enum?: unknown[];
  oneOf?: Schema[];
  properties?: Record<string, Schema>;
  required?: string[];
};
type Operation = { requestBody?: { content: { "application/json": { schema: Schema } } } };
export type OpenApi = {
  paths: Record<string, { post?: Operation }>;
  components: { schemas: Record<string, Schema> };
};

/** Sends a request to the admin socket, and returns the response, or null if it is rejected. */
export type Admin = (path: string, body?: object) => Promise<Record<string, unknown> | null>;
export type Coin = { name: string; address: string };

export const ADMIN = "/admin/v1";
/** They only describe a change. */
const READS = /\/(preview|review|forecast)$/;
/** Most endpoints accept only some states and values. */
const ATTEMPTS = 4;

export function seeded(seed: number): Random {
  let state = seed;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const keyed = items.map((item) => ({ item, key: random() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item);
}

/** Applies a change whenever it is advanced, and yields its description. */
export async function* changes(document: OpenApi, admin: Admin, coins: Coin[], random: Random) {
  const paths = Object.keys(document.paths).filter((path) => !READS.test(path));
  const pairs = paths.flatMap((path) => coins.map((coin) => ({ path, coin })));
  for (const { path, coin } of shuffled(pairs, random)) {
    const schema = document.paths[path]?.post?.requestBody?.content["application/json"].schema;
    const prefix = `${ADMIN}/coins/${coin.name}`;
    for (let attempt = 0; schema && attempt < ATTEMPTS; attempt += 1) {
      const settings = (await admin(`${prefix}/settings`))?.settings as object;
      const body = draw(schema, document, valuesFor(coin, settings), random) as object;
      if (await admin(path.replace(ADMIN, prefix), body)) {
        yield `${path} of ${coin.name}: ${JSON.stringify(body).slice(0, 300)}`;
        break;
      }
    }
  }
}

type Values = Record<string, unknown[]>;

/** Plausible values by field name. Any other field is sent only if it is required. */
function valuesFor({ address }: Coin, settings: object): Values {
  const accounts = ["pool_fees", "reserve", "deposits", "balance", "fee_budget", "bonus"];
  const changed = [
    { pplns_fee_bps: 150 },
    { pplns_fee_bps: 40, solo_fee_bps: 70 },
    { payout_threshold_atomic: "2000000" },
    { payout_interval_ms: 7_000 },
    { miners_hidden: true },
    { miners_hidden: false },
  ];
  return {
    address: [address],
    amount_atomic: ["1000", "2500000"],
    announcement: ["Maintenance at noon", "The fee falls next week"],
    change: [{ set: { currency: "USD", price_nano: "2000000000", lifetime_ms: 86_400_000 } }],
    duration_ms: [3_600_000],
    from: accounts,
    headline: ["Mine with us"],
    is_held: [true, false],
    label: ["barn"],
    miner: [address],
    // No open page belongs to this account, which a change may log out.
    name: ["guest"],
    payout_threshold_atomic: ["3000000000000"],
    reason: ["a test"],
    role: ["viewer"],
    settings: changed.map((change) => ({ ...settings, ...change })),
    terms: ["Be fair.", "Be kind."],
    to: accounts,
  };
}

function draw(schema: Schema, document: OpenApi, values: Values, random: Random): unknown {
  const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)];
  const inner = schema.$ref
    ? document.components.schemas[schema.$ref.replace(/.*\//, "")]
    : pick(schema.oneOf ?? []);
  if (inner) return draw(inner, document, values, random);
  if (schema.enum) return pick(schema.enum);
  if (schema.type === "boolean") return random() < 0.5;
  if (schema.type === "integer") return pick([1, 2, 3]);
  if (!schema.properties) return "1";
  const fields = Object.entries(schema.properties).flatMap(([name, field]) => {
    const known = values[name];
    if (known) return [[name, pick(known)]];
    return schema.required?.includes(name) ? [[name, draw(field, document, values, random)]] : [];
  });
  return Object.fromEntries(fields);
}
