import { useState } from "react";
import type { Owned } from "@/api/account-incentives";
import { useAction } from "@/api/action";
import { clearInvitation, useInvitation } from "@/api/invitation";
import { bindReferral } from "@/api/ownership";
import { referral as messages } from "@/lib/messages/incentives";
import { Note } from "@/ui/form";
import { BindForm, describeBinding } from "@/ui/incentives/binding";
import { Panel } from "@/ui/panel";
import { AddressLink } from "@/ui/pool/address";
import { AddressChoice } from "./address-choice";

/** The addresses that are bound to a referrer, and a form for those that can still be bound. */
export function ReferredPanel({ addresses }: { addresses: Owned[] }) {
  const invitation = useInvitation();
  const [chosen, setChosen] = useState("");
  const open = addresses.filter(({ referral }) => referral.can_bind_until_ms !== null);
  const next = open.find(({ address }) => address === chosen) ?? open[0];
  const action = useAction((code: string) => bindReferral(next?.address ?? "", code), {
    onDone: clearInvitation,
  });
  if (!next && !addresses.some(({ referral }) => referral.binding)) return null;
  return (
    <Panel title={messages.title} note={messages.text}>
      <div className="flex flex-col gap-3">
        {addresses.map(
          ({ address, referral: { binding, can_bind_until_ms } }) =>
            binding && (
              <Note key={address}>
                <AddressLink address={address} />: {describeBinding(binding)}{" "}
                {can_bind_until_ms !== null && messages.replaceable}
              </Note>
            ),
        )}
        {next?.referral.can_bind_until_ms && (
          <BindForm
            invitation={invitation}
            until_ms={next.referral.can_bind_until_ms}
            action={action}
          >
            <AddressChoice
              label={messages.which}
              addresses={open.map(({ address }) => address)}
              value={next.address}
              onChange={setChosen}
            />
          </BindForm>
        )}
      </div>
    </Panel>
  );
}
