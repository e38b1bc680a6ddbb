import { useQuery, useQueryClient } from "@tanstack/react-query";
import {
  type MinerSettings,
  removeDestination,
  requestDestinationChallenge,
  settingsQuery,
  signDestination,
} from "@/api/ownership";
import { minerQuery } from "@/api/queries";
import { useChange } from "@/api/settings-change";
import { destination as messages } from "@/lib/messages/destination";
import { PROVIDERS } from "@/lib/sale";
import { formatAbsolute } from "@/lib/time";
import { State } from "@/ui/badge";
import { Button } from "@/ui/button";
import { ChangeNote } from "@/ui/change-note";
import { Problem } from "@/ui/form";
import { Section } from "@/ui/section";
import { UnsignedDestination } from "@/ui/signing/destination";

type Props = { address: string; destination: NonNullable<MinerSettings["destination"]> };

/** The PayPal or Stripe account that is paid instead of the wallet. */
export function DestinationSection({ address, destination }: Props) {
  const { provider, account, awaits_signature, effective_at_ms } = destination;
  const queryClient = useQueryClient();
  const { queryKey } = settingsQuery(address);
  const miner = useQuery(minerQuery(address)).data;
  const removal = useChange(address, (_: null) => removeDestination(address));
  return (
    <Section title={messages.title} text={messages.text}>
      <div className="flex flex-col gap-3">
        <p className="[overflow-wrap:anywhere]">
          {PROVIDERS[provider]}{" "}
          {account ? (
            <bdi translate="no" className="font-medium">
              {account}
            </bdi>
          ) : (
            messages.unreadable
          )}
        </p>
        {awaits_signature ? (
          <UnsignedDestination
            waitsUntil_ms={miner?.wallet_payouts_from_ms}
            request={() => requestDestinationChallenge(address)}
            sign={(signed) => signDestination(address, signed)}
            reload={() => queryClient.invalidateQueries({ queryKey })}
          />
        ) : (
          <State tone={effective_at_ms ? "busy" : "good"} className="!whitespace-normal">
            {effective_at_ms ? messages.pending(formatAbsolute(effective_at_ms)) : messages.active}
          </State>
        )}
        <Button className="self-start" onClick={() => removal.send(null)}>
          {messages.remove}
        </Button>
        <Problem>{removal.error}</Problem>
        <ChangeNote change={removal} />
      </div>
    </Section>
  );
}
