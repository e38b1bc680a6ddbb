import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { accountIncentivesQuery } from "@/api/account-incentives";
import { clearInvitation } from "@/api/invitation";
import { useReferral } from "@/api/referral";
import { referral as messages } from "@/lib/messages/incentives";
import { InvitationNote } from "@/ui/incentives/invitation";

/** Guides a visitor with a referral code to prove an address and then bind it. */
export default function Invited() {
  const { referral } = useReferral();
  const { data } = useQuery({ ...accountIncentivesQuery, enabled: referral !== null });
  // Referrers may open their own link.
  if (!referral || !data || referral === data.referrer?.code) return null;
  if (data.addresses.length === 0) {
    return (
      <InvitationNote code={referral} onDecline={clearInvitation}>
        <Link to="/start" className="link">
          {messages.toStart}
        </Link>{" "}
        {messages.alreadyMining}
      </InvitationNote>
    );
  }
  const canBind = data.addresses.some((owned) => owned.referral.can_bind_until_ms !== null);
  return (
    <InvitationNote code={referral} onDecline={clearInvitation}>
      {canBind ? (
        <Link to="/account/payouts" search={{ view: "fees" }} className="link">
          {messages.toBind}
        </Link>
      ) : (
        messages.noneToBind
      )}
    </InvitationNote>
  );
}
