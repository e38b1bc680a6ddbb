import { useInfiniteQuery, useQuery, useQueryClient } from "@tanstack/react-query";
import { lazy, Suspense, useState } from "react";
import { accountQuery } from "@/api/account";
import {
  type AccountIncentives,
  accountIncentivesQuery,
  choosePayee,
  commissionsQuery,
  requestPayeeChallenge,
  signPayee,
} from "@/api/account-incentives";
import { useAction } from "@/api/action";
import { useIncentives } from "@/api/incentives";
import { formatShortAmount } from "@/lib/amount";
import { coin, pageUrl } from "@/lib/coin";
import { common } from "@/lib/messages";
import { credits, referral as messages } from "@/lib/messages/incentives";
import { formatBasisPoints, formatCount } from "@/lib/number";
import { preloadable } from "@/lib/preload";
import { formatDay } from "@/lib/time";
import { State } from "@/ui/badge";
import { CopyLine } from "@/ui/copy";
import { Form, Note } from "@/ui/form";
import { Empty, Panel } from "@/ui/panel";
import { AddressLink } from "@/ui/pool/address";
import { Amount } from "@/ui/pool/amount";
import { PagedRows } from "@/ui/rows";
import { Section } from "@/ui/section";
import { Stat } from "@/ui/stat";
import { When } from "@/ui/when";
import { AddressChoice } from "./address-choice";

const UnsignedDestination = lazy(
  preloadable(async () => ({
    default: (await import("@/ui/signing/destination")).UnsignedDestination,
  })),
);

const ProvePayee = lazy(preloadable(() => import("./prove-payee")));

type Referrer = NonNullable<AccountIncentives["referrer"]>;

/** The account's referral code, its commission address and its commissions. */
export function ReferrerPanel({ referrer }: { referrer: Referrer | null }) {
  const { incentives, isLoading } = useIncentives();
  const terms = incentives?.referral;
  if (isLoading || (!terms && !referrer)) return null;
  const note = terms
    ? messages.terms(formatBasisPoints(terms.commission_bps), terms.lasts_days)
    : messages.off;
  const unsigned = referrer?.unsigned_payees ?? [];
  const isAwaited = unsigned.some(({ payee }) => payee === referrer?.next_payee);
  return (
    <Panel title={messages.bring} note={note} flush>
      <div className="grid gap-x-12 gap-y-5 p-5 max-sm:p-4 md:grid-cols-2">
        {terms && referrer && <Code code={referrer.code} />}
        <div className="flex min-w-0 flex-col gap-4">
          {referrer && (
            <dl className="grid grid-cols-2 gap-4">
              <Stat label={messages.came} value={formatCount(referrer.referred)} />
              <Stat
                label={messages.earned}
                value={formatShortAmount(referrer.earned_atomic)}
                unit={coin.symbol}
              />
            </dl>
          )}
          {terms && <PayeeForm payee={referrer?.payee || undefined} />}
          {unsigned.map((change) => (
            <UnsignedPayee key={change.payee} {...change} />
          ))}
          {referrer?.next_payee_from_ms && !isAwaited ? (
            <p role="status" className="text-sm text-muted">
              {messages.nextPayee} <When at_ms={referrer.next_payee_from_ms} />.{" "}
              {messages.nextPayeeCancel}
            </p>
          ) : (
            referrer?.payee === "" && !isAwaited && <Note>{messages.noPayee}</Note>
          )}
          {terms && (
            <Suspense>
              <ProvePayee />
            </Suspense>
          )}
        </div>
      </div>
      {referrer && <Commissions />}
    </Panel>
  );
}

function UnsignedPayee({ payee, signer, can_sign_here }: Referrer["unsigned_payees"][number]) {
  const queryClient = useQueryClient();
  const unsignedText = messages.unsignedPayee(payee, signer);
  return (
    <div className="[overflow-wrap:anywhere]">
      {can_sign_here ? (
        <Suspense fallback={<Note>{unsignedText}</Note>}>
          <UnsignedDestination
            words={{ ...messages.signature, unsignedText }}
            request={() => requestPayeeChallenge(payee)}
            sign={(signed) => signPayee({ payee, ...signed })}
            reload={() =>
              queryClient.invalidateQueries({ queryKey: accountIncentivesQuery.queryKey })
            }
          />
        </Suspense>
      ) : (
        <Note>
          {unsignedText} {messages.signElsewhere}
        </Note>
      )}
    </div>
  );
}

function Code({ code }: { code: string }) {
  return (
    <div className="min-w-0">
      <p className="mb-1 text-sm font-medium">{messages.link}</p>
      <CopyLine text={pageUrl(`/start?ref=${code}`)} label={messages.link} wrap />
      <p className="mt-4 mb-1 text-sm font-medium">{messages.code}</p>
      <CopyLine text={code} label={messages.code} wrap />
      <p className="mt-4 text-sm text-muted">{messages.howItWorks(code)}</p>
    </div>
  );
}

function PayeeForm({ payee }: { payee: string | undefined }) {
  const followed = useQuery(accountQuery).data?.addresses ?? [];
  // A followed address may belong to someone else, so owned addresses are offered first.
  const owned = followed.filter(({ is_owned }) => is_owned).map(({ address }) => address);
  const all = [...(payee ? [payee] : []), ...owned, ...followed.map(({ address }) => address)];
  const [chosen, setChosen] = useState<string | null>(null);
  const action = useAction(choosePayee);
  const value = chosen ?? all[0];
  if (value === undefined) return null;
  const isSaved = action.isDone && value === payee;
  return (
    <Form
      action={action}
      kind={payee ? "plain" : "primary"}
      submit={payee ? messages.change : messages.make}
      onSubmit={() => action.run(value)}
      beside={<span role="status">{isSaved && <State tone="good">{common.saved}</State>}</span>}
    >
      <AddressChoice
        label={messages.payee}
        addresses={[...new Set(all)]}
        value={value}
        onChange={setChosen}
      />
      {!owned.includes(value) && <p className="-mt-2 text-sm text-muted">{messages.notOwned}</p>}
      <p className="-mt-2 text-sm text-muted">{messages.payeeSigns}</p>
    </Form>
  );
}

function Commissions() {
  const query = useInfiniteQuery(commissionsQuery);
  return (
    <Section title={messages.commissions} wide>
      <PagedRows
        query={query}
        columns={[
          { name: credits.day, cell: ({ day }) => formatDay(day) },
          { name: messages.paidTo, cell: ({ payee }) => <AddressLink address={payee} /> },
          {
            name: credits.commission,
            isNumber: true,
            cell: (one) => <Amount atomic={one.amount_atomic} />,
          },
        ]}
        empty={<Empty title={messages.noCommission} />}
      />
    </Section>
  );
}
