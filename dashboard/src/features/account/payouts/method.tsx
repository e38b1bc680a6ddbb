// An address's payout method, and the form that changes it below the terms that it accepts.

import { useQueryClient } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import {
  chooseGateway,
  chooseWallet,
  type PayoutMethod,
  startOnboarding,
  type Terms,
} from "@/api/account-sales";
import { useAction } from "@/api/action";
import { requestDestinationChallenge, signDestination } from "@/api/ownership";
import { formatAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { sales as words } from "@/lib/messages/sales";
import { formatBasisPoints } from "@/lib/number";
import { formatMoney, formatSalePrice, PROVIDERS } from "@/lib/sale";
import { formatAbsolute } from "@/lib/time";
import { trimmed } from "@/lib/typed";
import { Button } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { Form, Note, Problem } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { UnsignedDestination } from "@/ui/signing/destination";
import { Facts, Verbatim } from "./facts";
import { readOnboarding, storeOnboarding } from "./onboarding";

type Props = { method: PayoutMethod; terms: Terms | null };

export function MethodPanel({ method, terms }: Props) {
  const { address, provider, destination } = method;
  const queryClient = useQueryClient();
  const current = provider ?? "wallet";
  const [chosen, choose] = useState(readOnboarding()?.address === address ? "stripe" : current);
  const choices = new Set([...(terms?.providers ?? []), ...(provider ? [provider] : [])]);
  const isOffered = terms?.providers.some((offered) => offered === chosen);
  const shownTerms = terms && isOffered && <TermsList terms={terms} />;
  return (
    <Panel title={words.title}>
      <div className="grid gap-x-12 gap-y-5 md:grid-cols-2">
        <div className="flex min-w-0 flex-col gap-3">
          <Facts
            facts={[
              [words.current, provider ? PROVIDERS[provider] : words.wallet],
              [words.destination, destination && <Verbatim>{destination}</Verbatim>],
            ]}
          />
          {method.awaits_signature ? (
            <UnsignedDestination
              request={() => requestDestinationChallenge(address)}
              sign={(signed) => signDestination(address, signed)}
              reload={() => queryClient.invalidateQueries({ queryKey: ["account"] })}
            />
          ) : (
            <Note>{statusOf({ method, terms })}</Note>
          )}
          {dependsOnGateway(method) && <Note>{words.insteadOfWaiting}</Note>}
        </div>
        <div className="flex min-w-0 flex-col gap-3.5">
          <SelectField
            label={words.choice}
            value={chosen}
            onChange={(event) => choose(event.target.value as typeof chosen)}
          >
            <option value="wallet">{words.wallet}</option>
            {[...choices].map((choice) => (
              <option key={choice} value={choice}>
                {PROVIDERS[choice]}
              </option>
            ))}
          </SelectField>
          {chosen === "wallet" && provider && <WalletForm address={address} />}
          {chosen === "paypal" && shownTerms && (
            <PayPalForm address={address}>{shownTerms}</PayPalForm>
          )}
          {chosen === "stripe" && shownTerms && (
            <StripeForm address={address}>{shownTerms}</StripeForm>
          )}
        </div>
      </div>
    </Panel>
  );
}

function statusOf({ method, terms }: Props): string {
  const { quote, effective_at_ms, obstacle } = method;
  if (effective_at_ms) return words.pending(formatAbsolute(effective_at_ms));
  if (quote && terms) {
    const coins = `${formatAmount(quote.amount_atomic)} ${coin.symbol}`;
    return words.due(coins, formatMoney(quote.net, terms.currency));
  }
  const code = method.provider ? (obstacle ?? "") : "no_destination";
  return words.obstacles[code] ?? words.obstacles.paused;
}

/** A due sale counts too, because only the leader knows whether the provider is reachable. */
function dependsOnGateway({ quote, obstacle, awaits_signature }: PayoutMethod): boolean {
  if (awaits_signature) return false;
  return Boolean(quote) || ["paused", "no_price", "daily_limit"].includes(obstacle ?? "");
}

function TermsList({ terms }: { terms: Terms }) {
  const { currency, price_nano } = terms;
  const money = (value: string) => formatMoney(value, currency);
  return (
    <>
      <Facts
        facts={[
          [
            words.price(coin.symbol),
            price_nano ? formatSalePrice(price_nano, currency) : words.noPrice,
          ],
          [words.spread, formatBasisPoints(terms.spread_bps)],
          [words.fee, `${formatBasisPoints(terms.fee_bps)} + ${money(terms.fixed_fee)}`],
          [words.minimum, money(terms.minimum)],
          [words.firstMaximum, money(terms.first_maximum)],
          [words.maximum, money(terms.maximum)],
          [words.dailyLimit, money(terms.daily_limit)],
        ]}
      />
      <p className="text-sm text-muted">{words.howItWorks}</p>
    </>
  );
}

type FormProps = { address: string; children: ReactNode };

function WalletForm({ address }: { address: string }) {
  const action = useAction(chooseWallet);
  return <Form action={action} submit={words.useWallet} onSubmit={() => action.run(address)} />;
}

function PayPalForm({ address, children }: FormProps) {
  const [email, setEmail] = useState("");
  const action = useAction(
    () => chooseGateway(address, { provider: "paypal", email: trimmed(email) }),
    { onDone: () => setEmail("") },
  );
  return (
    <Form action={action} submit={words.confirm(PROVIDERS.paypal)} onSubmit={() => action.run()}>
      {children}
      <TextField
        label={words.email}
        hint={words.emailHint}
        inputMode="email"
        autoComplete="email"
        autoCapitalize="none"
        spellCheck={false}
        required
        value={email}
        onChange={(event) => setEmail(event.target.value)}
      />
    </Form>
  );
}

function StripeForm({ address, children }: FormProps) {
  const [country, setCountry] = useState("");
  const [ticket, setTicket] = useState(() => {
    const stored = readOnboarding();
    return stored?.address === address ? stored.ticket : null;
  });
  const remember = (next: string | null) => {
    storeOnboarding(next === null ? null : { address, ticket: next });
    setTicket(next);
  };
  const open = useAction(() => startOnboarding(address, { country, ticket }), {
    onDone: (link) => {
      remember(link.ticket);
      location.assign(link.url);
    },
  });
  const confirm = useAction(() => chooseGateway(address, { provider: "stripe", ticket }), {
    onDone: () => remember(null),
  });
  if (ticket === null) {
    return (
      <Form action={open} submit={words.openStripe} onSubmit={() => open.run()}>
        {children}
        <TextField
          label={words.country}
          hint={words.countryHint}
          autoComplete="country"
          value={country}
          onChange={(event) => setCountry(event.target.value)}
        />
      </Form>
    );
  }
  const others = (
    <>
      <Button aria-busy={open.isBusy} onClick={() => open.run()}>
        {words.reopenStripe}
      </Button>
      <Button kind="quiet" onClick={() => remember(null)}>
        {words.restart}
      </Button>
    </>
  );
  return (
    <Form
      action={confirm}
      submit={words.confirm(PROVIDERS.stripe)}
      onSubmit={() => confirm.run()}
      beside={others}
    >
      {children}
      <Problem>{open.error}</Problem>
    </Form>
  );
}
