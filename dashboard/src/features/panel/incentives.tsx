// The editor of tiers, rebates by address, referrals and the bonus, and what they would have cost.

import { Trash2 } from "lucide-react";
import { ApiError } from "@/api/client";
import { useLastError } from "@/api/last-error";
import { useForecast } from "@/api/panel";
import { incentives as messages } from "@/lib/messages/panel";
import { formatCount, formatPercent } from "@/lib/number";
import { Button, IconButton } from "@/ui/button";
import { Problem } from "@/ui/form";
import { Loaded } from "@/ui/panel";
import { Amount } from "@/ui/pool/amount";
import { ADDRESS, type RulesDraft, restFields, rulesOf, TIER } from "./incentive-fields";
import { DetailItem } from "./parts";
import type { Field, PoolSettings, Typed } from "./setting-fields";
import { Inputs } from "./setting-inputs";

const TIERS = {
  ...messages.tiers,
  fields: TIER,
  rows_max: 16,
  fresh: { hashrate_min: "0", days_min: "0", rebate_bps: "0" },
};
const ADDRESSES = {
  ...messages.addresses,
  fields: ADDRESS,
  rows_max: 200,
  fresh: { address: "", rebate_bps: "0" },
};
/** The configuration's defaults. */
const USUAL_DAYS: Typed = { week: "5", month: "20" };

export function IncentivesEditor({
  draft,
  onChange,
}: {
  draft: RulesDraft;
  onChange: (draft: RulesDraft) => void;
}) {
  const { errors } = rulesOf(draft);
  return (
    <div className="flex flex-col gap-5">
      <Rows
        table={TIERS}
        rows={draft.tiers}
        errors={errors.tiers}
        onChange={(tiers) => onChange({ ...draft, tiers })}
      />
      <Rows
        table={ADDRESSES}
        rows={draft.addresses}
        errors={errors.addresses}
        onChange={(addresses) => onChange({ ...draft, addresses })}
      />
      <Inputs
        fields={restFields(draft.rest)}
        typed={draft.rest}
        errors={errors.rest}
        onChange={(rest) => {
          const days_min = rest.period !== draft.rest.period && USUAL_DAYS[rest.period ?? ""];
          onChange({ ...draft, rest: days_min ? { ...rest, days_min } : rest });
        }}
      />
    </div>
  );
}

function Rows({
  table,
  rows,
  errors,
  onChange,
}: {
  table: typeof messages.tiers & { fields: Field[]; rows_max: number; fresh: Typed };
  rows: Typed[];
  errors: Typed[];
  onChange: (rows: Typed[]) => void;
}) {
  return (
    <div className="flex flex-col gap-3 border-b border-line pb-5">
      <div>
        <h2 className="font-medium">{table.title}</h2>
        <p className="text-sm text-muted">{table.note}</p>
      </div>
      {rows.map((row, place) => {
        const name = table.row(place + 1);
        return (
          <fieldset
            key={name}
            aria-label={name}
            className="grid min-w-0 grid-cols-[1fr_auto] gap-2 rounded-lg border border-line p-3"
          >
            <Inputs
              fields={table.fields}
              typed={row}
              errors={errors[place] ?? {}}
              onChange={(typed) =>
                onChange(rows.map((other, at) => (at === place ? typed : other)))
              }
            />
            <IconButton
              label={messages.remove}
              className="mt-6"
              onClick={() => onChange(rows.filter((_, at) => at !== place))}
            >
              <Trash2 size={16} aria-hidden />
            </IconButton>
          </fieldset>
        );
      })}
      <Button
        className="self-start"
        disabled={rows.length >= table.rows_max}
        onClick={() => onChange([...rows, table.fresh])}
      >
        {table.add}
      </Button>
    </div>
  );
}

/** What the rules would have cost, or why they would be rejected. */
export function Cost({ settings }: { settings: PoolSettings }) {
  const { query, minersRead } = useForecast(settings);
  const error = useLastError(query);
  if (error instanceof ApiError && ["refused", "bad_body"].includes(error.code))
    return <Problem>{error.message}</Problem>;
  return (
    <section className="rounded-lg border border-line p-3">
      <h2 className="mb-1 font-medium">{messages.cost}</h2>
      <Loaded
        query={query}
        skeleton={<p className="text-sm text-muted">{messages.reading(formatCount(minersRead))}</p>}
      >
        {(cost) =>
          cost.fees_atomic === "0" ? (
            <p className="text-sm text-muted">{messages.noFees}</p>
          ) : (
            <dl>
              {messages.costs.map(([key, name]) => (
                <DetailItem key={key} name={name}>
                  <Amount atomic={cost[key]} />
                  <span className="inline-block w-20 text-muted">
                    {formatPercent(Number(cost[key]) / Number(cost.fees_atomic), { digits: 2 })}
                  </span>
                </DetailItem>
              ))}
              <DetailItem name={messages.withRebate}>
                {messages.of(formatCount(cost.miners_with_rebate), formatCount(cost.miners))}
              </DetailItem>
            </dl>
          )
        }
      </Loaded>
    </section>
  );
}
