import { Link } from "@tanstack/react-router";
import { useIncentives } from "@/api/incentives";
import { forgetInvitation, useInvitation } from "@/api/invitation";
import { referral as words } from "@/lib/messages/incentives";
import { InvitationNote } from "@/ui/incentives/invitation";

/** Leads whoever came by a referral link to the settings, where the code is bound. */
export function Invited({ address }: { address: string }) {
  const code = useInvitation();
  const { incentives } = useIncentives();
  if (code === null || !incentives?.referral) return null;
  return (
    <InvitationNote code={code} onDecline={forgetInvitation}>
      <Link
        to="/miner/$address"
        params={{ address }}
        search={{ tab: "settings" }}
        hash="tabs"
        className="link"
      >
        {words.proveAndBind}
      </Link>
    </InvitationNote>
  );
}
