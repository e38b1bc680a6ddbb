import { clearInvitation } from "@/api/invitation";
import { useReferral } from "@/api/referral";
import { referral as messages } from "@/lib/messages/incentives";
import { InvitationNote } from "@/ui/incentives/invitation";

/** Tells a visitor who came by a referral link that the code needs a proof of ownership. */
export function Invited() {
  const { referral } = useReferral();
  if (!referral) return null;
  return (
    <div className="px-5 pt-5 max-sm:px-4">
      <InvitationNote code={referral} onDecline={clearInvitation}>
        {messages.maybeApplied} {messages.proveFirst}
      </InvitationNote>
    </div>
  );
}
