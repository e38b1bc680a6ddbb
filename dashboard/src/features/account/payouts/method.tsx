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
import { formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { formatFiat } from "@/lib/fiat";
import { sales as messages } from "@/lib/messages/sales";
import { formatBasisPoints } from "@/lib/number";
import { formatMoney, formatSalePrice, PROVIDERS } from "@/lib/sale";
import { formatMoment } from "@/lib/time";
import { trimmed } from "@/lib/typed";
import { Button } from "@/ui/button";
import { Disclosure } from "@/ui/disclosure";
import { SelectField, TextField } from "@/ui/field";
import { Form, Note, Problem } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { UnsignedDestination } from "@/ui/signing/destination";
import { DetailList, Verbatim } from "./details";
import { readOnboarding, storeOnboarding } from "./onboarding";

type Props = { method: PayoutMethod; terms: Terms | null };

export function MethodPanel({ method, terms }: Props) {
  const { address, provider, destination } = method;
  const queryClient = useQueryClient();
  const current = provider ?? "wallet";
  const isOnboarding = readOnboarding()?.address === address;
  const [chosen, choose] = useState(isOnboarding ? "stripe" : current);
  const choices = new Set([...(terms?.providers ?? []), ...(provider ? [provider] : [])]);
  const isOffered = terms?.providers.some((offered) => offered === chosen);
  const isInEffect = provider && !method.awaits_signature && !method.effective_at_ms;
  const shownTerms = terms && isOffered && (
    <>
      <Offer terms={terms} />
      {isInEffect && <Note>{messages.pending}</Note>}
    </>
  );
  return (
    <Panel title={messages.title}>
      <div className="flex flex-col gap-4">
        <div className="flex min-w-0 flex-col gap-3">
          <p>
            <span className="figure block text-[1.22rem]">{currentOf(method)}</span>
            {destination && (
              <span className="text-sm text-muted [overflow-wrap:anywhere]">
                <Verbatim>{destination}</Verbatim>
              </span>
            )}
          </p>
          {method.awaits_signature ? (
            <UnsignedDestination
              waitsUntil_ms={method.wallet_payouts_from_ms}
              request={() => requestDestinationChallenge(address)}
              sign={(signed) => signDestination(address, signed)}
              reload={() => queryClient.invalidateQueries({ queryKey: ["account"] })}
            />
          ) : (
            provider && <Note>{statusOf({ method, terms })}</Note>
          )}
          {dependsOnGateway(method) && (
            <p className="text-sm text-muted">{messages.insteadOfWaiting}</p>
          )}
        </div>
        <Disclosure title={messages.change} isOpen={!provider || isOnboarding}>
          <div className="flex min-w-0 flex-col gap-3.5">
            <SelectField
              label={messages.choice}
              value={chosen}
              onChange={(event) => choose(event.target.value as typeof chosen)}
            >
              <option value="wallet">{messages.wallet}</option>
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
        </Disclosure>
      </div>
    </Panel>
  );
}

/** The method that is paid now, which is the wallet until a chosen provider takes effect. */
function currentOf({
  provider,
  awaits_signature,
  effective_at_ms,
  is_balance_waiting,
  wallet_payouts_from_ms,
  obstacle,
}: PayoutMethod): string {
  if (!provider || obstacle === "not_offered") return messages.wallet;
  const name = PROVIDERS[provider];
  if (wallet_payouts_from_ms) return messages.onceSigned(name);
  if (awaits_signature) return messages.walletUntilSigned(name);
  if (!effective_at_ms || is_balance_waiting) return name;
  return messages.walletUntil(name, formatMoment(effective_at_ms));
}

function statusOf({ method, terms }: Props): string {
  const { quote, effective_at_ms, is_balance_waiting, obstacle } = method;
  if (effective_at_ms && is_balance_waiting)
    return messages.waitsUntil(formatMoment(effective_at_ms));
  if (effective_at_ms) return messages.pending;
  if (quote && terms) {
    const coins = `${formatShortAmount(quote.amount_atomic)} ${coin.symbol}`;
    return messages.due(coins, formatMoney(quote.net, terms.currency));
  }
  return messages.obstacles[obstacle ?? ""] ?? messages.obstacles.paused;
}

/** A due sale counts too, because only the leader knows whether the provider is reachable. */
function dependsOnGateway({ quote, obstacle, awaits_signature }: PayoutMethod): boolean {
  if (awaits_signature) return false;
  return (
    Boolean(quote) || ["paused", "no_price", "no_funds", "daily_limit"].includes(obstacle ?? "")
  );
}

/** What a coin pays now, with the terms folded below it. */
function Offer({ terms }: { terms: Terms }) {
  const { currency, price_nano } = terms;
  const money = (value: string) => formatMoney(value, currency);
  const kept = BigInt((10_000 - terms.spread_bps) * (10_000 - terms.fee_bps));
  const net_nano = price_nano && (BigInt(price_nano) * kept) / 100_000_000n;
  return (
    <div>
      <p className="font-semibold">
        {typeof net_nano === "bigint"
          ? messages.pays(coin.symbol, formatFiat(Number(net_nano) / 1e9, currency, 4))
          : messages.paysUnknown}
      </p>
      <p className="text-sm text-muted">
        {Number(terms.fixed_fee) > 0 && `${messages.lessFee(money(terms.fixed_fee))} `}
        {messages.paidFrom(money(terms.minimum))}
      </p>
      <Disclosure title={messages.terms}>
        <DetailList
          facts={[
            [messages.price(coin.symbol), price_nano && formatSalePrice(price_nano, currency)],
            [messages.spread, formatBasisPoints(terms.spread_bps)],
            [messages.fee, `${formatBasisPoints(terms.fee_bps)} + ${money(terms.fixed_fee)}`],
            [messages.firstMaximum, money(terms.first_maximum)],
            [messages.maximum, money(terms.maximum)],
            [messages.dailyLimit, money(terms.daily_limit)],
          ]}
        />
        <p className="mt-1.5 text-sm text-muted">{messages.howItWorks}</p>
      </Disclosure>
    </div>
  );
}

type FormProps = { address: string; children: ReactNode };

function WalletForm({ address }: { address: string }) {
  const action = useAction(chooseWallet);
  return <Form action={action} submit={messages.useWallet} onSubmit={() => action.run(address)} />;
}

function PayPalForm({ address, children }: FormProps) {
  const [email, setEmail] = useState("");
  const action = useAction(
    () => chooseGateway(address, { provider: "paypal", email: trimmed(email) }),
    { onDone: () => setEmail("") },
  );
  return (
    <Form action={action} submit={messages.confirm(PROVIDERS.paypal)} onSubmit={() => action.run()}>
      {children}
      <TextField
        label={messages.email}
        hint={messages.emailHint}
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
      <Form action={open} submit={messages.openStripe} onSubmit={() => open.run()}>
        {children}
        <TextField
          label={messages.country}
          hint={messages.countryHint}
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
        {messages.reopenStripe}
      </Button>
      <Button kind="quiet" onClick={() => remember(null)}>
        {messages.restart}
      </Button>
    </>
  );
  return (
    <Form
      action={confirm}
      submit={messages.confirm(PROVIDERS.stripe)}
      onSubmit={() => confirm.run()}
      beside={others}
    >
      {children}
      <Problem>{open.error}</Problem>
    </Form>
  );
}
