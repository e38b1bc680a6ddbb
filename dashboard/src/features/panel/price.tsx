// The coin's price: where it comes from, and an owner's changes to it.

import type { ReactNode } from "react";
import { type Read, type Schemas, useRead } from "@/api/panel";
import { formatExactPrice } from "@/lib/fiat";
import { price as words } from "@/lib/messages/panel-finance";
import { SPAN } from "@/lib/time";
import { State } from "@/ui/badge";
import { TextField } from "@/ui/field";
import { Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { useNow, When } from "@/ui/when";
import { ChangeButton, useMay, useOperator } from "./change";
import { Override } from "./funds";
import { Fact } from "./parts";
import { durationOf, fiatOf } from "./units";

const NANO_DIGITS = 9;

export function Price() {
  const query = useRead("/price");
  const { role } = useOperator();
  const isRestricted = !useMay("/price") && role === "owner";
  return (
    <Panel
      title={words.title}
      note={`${words.note} ${isRestricted ? words.restricted : ""}`}
      actions={query.data && <SetButton {...query.data} />}
    >
      <Loaded query={query} skeleton={<RowsSkeleton rows={1} cells={1} />}>
        {({ current, manual, feed, held }) => (
          <>
            {!current && <p>{words.none}</p>}
            <dl>
              {manual && (
                <Origin name={words.origins.manual} price={manual} current={current}>
                  <ChangeButton
                    path="/price"
                    {...words.clear}
                    body={() => ({ change: "clear" as const })}
                  />
                </Origin>
              )}
              {feed && <Origin name={words.origins.feed} price={feed} current={current} />}
              {held && (
                <Origin name={words.origins.held} price={held} current={null}>
                  <ChangeButton
                    path="/price"
                    {...words.accept(formatExactPrice(held))}
                    body={() => ({ change: { accept: held } })}
                  />
                </Origin>
              )}
            </dl>
          </>
        )}
      </Loaded>
    </Panel>
  );
}

function Origin({
  name,
  price,
  current,
  children,
}: {
  name: string;
  price: Schemas["Price"];
  current: Schemas["Price"] | null;
  children?: ReactNode;
}) {
  const isInUse = current?.set_at_ms === price.set_at_ms && current.price_nano === price.price_nano;
  const hasExpired = price.expires_at_ms <= useNow();
  return (
    <Fact name={name}>
      <span className="flex flex-wrap items-center justify-end gap-x-4">
        {isInUse && <State tone="good">{words.inUse}</State>}
        <b className="font-semibold">{formatExactPrice(price)}</b>
        <span className="text-muted">
          {hasExpired ? words.expired : words.expires} <When at_ms={price.expires_at_ms} />
        </span>
        {children}
      </span>
    </Fact>
  );
}

function SetButton({ current, manual, feed }: Read<"/price">) {
  return (
    <ChangeButton
      path="/price"
      {...words.set}
      body={(field) => {
        const currency = field("currency").toUpperCase();
        const set = {
          currency,
          price_nano: String(fiatOf(field("price"), currency, NANO_DIGITS)),
          lifetime_ms: durationOf(field("hours"), SPAN.HOUR),
          is_confirmed: field("force") !== "",
        };
        return { change: { set } };
      }}
    >
      <TextField
        name="price"
        label={words.amount}
        required
        inputMode="decimal"
        autoComplete="off"
      />
      <TextField
        name="currency"
        label={words.currency}
        defaultValue={(current ?? manual ?? feed)?.currency ?? "USD"}
        required
      />
      <TextField
        name="hours"
        label={words.lifetime}
        defaultValue="24"
        required
        inputMode="decimal"
      />
      <Override label={words.confirm} />
    </ChangeButton>
  );
}
