import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { paymentProofQuery } from "@/api/ownership";
import { minerPayoutsQuery } from "@/api/queries";
import { formatAmount } from "@/lib/amount";
import { adapter } from "@/lib/coin";
import { paymentProof as messages } from "@/lib/messages/payment-proof";
import { formatAbsolute } from "@/lib/time";
import { CopyLine } from "@/ui/copy";
import { SelectField } from "@/ui/field";
import { Note } from "@/ui/form";
import { LoadMore } from "@/ui/load-more";
import { Loaded } from "@/ui/panel";
import { Section } from "@/ui/section";
import { Step } from "@/ui/step";

/** Shows the transaction key of a payout that the owner selects. */
export function PaymentProofSection({ address }: { address: string }) {
  const query = useInfiniteQuery(minerPayoutsQuery(address));
  const [id, setId] = useState("");
  return (
    <Section title={messages.title} text={messages.text}>
      <Loaded query={query} skeleton={<span className="skeleton h-16 w-full" />}>
        {({ pages }) => {
          const items = pages
            .flatMap((page) => page.items)
            .filter(({ payout }) => payout.status === "confirmed");
          if (items.length === 0 && !query.hasNextPage) return <Note>{messages.none}</Note>;
          return (
            <div className="flex flex-col gap-3">
              <SelectField
                label={messages.payout}
                value={id}
                onChange={(event) => setId(event.target.value)}
              >
                <option value="">{messages.choose}</option>
                {items.map(({ payout, transfer_atomic }) => (
                  <option key={payout.id} value={payout.id}>
                    {formatAbsolute(payout.reserved_at_ms)} · {formatAmount(transfer_atomic)}
                  </option>
                ))}
              </SelectField>
              <LoadMore query={query} />
              {id !== "" && <TransactionKey address={address} id={Number(id)} />}
            </div>
          );
        }}
      </Loaded>
    </Section>
  );
}

function TransactionKey({ address, id }: { address: string; id: number }) {
  const query = useQuery(paymentProofQuery(address, id));
  return (
    <Loaded query={query} skeleton={<span className="skeleton h-36 w-full" />}>
      {({ proof }) => {
        if (proof === null) return <Note>{messages.noKey}</Note>;
        const command = adapter.checkPayment?.(proof.tx_hash, proof.tx_key, address);
        return (
          <>
            <Step title={messages.hash}>
              <CopyLine text={proof.tx_hash} label={messages.copyHash} />
            </Step>
            <Step title={messages.key}>
              <CopyLine text={proof.tx_key} label={messages.copyKey} />
            </Step>
            {command && (
              <Step title={messages.command}>
                <CopyLine text={command} label={messages.copyCommand} />
              </Step>
            )}
            <Note>{messages.warning}</Note>
          </>
        );
      }}
    </Loaded>
  );
}
