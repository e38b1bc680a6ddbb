import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { accountIncentivesQuery } from "@/api/account-incentives";
import { forgetInvitation } from "@/api/invitation";
import { useReferral } from "@/api/referral";
import { referral as words } from "@/lib/messages/incentives";
import { InvitationNote } from "@/ui/incentives/invitation";

/** Guides a visitor with a referral code to prove an address and then bind it. */
export default function Invited() {
  const { referral } = useReferral();
  const { data } = useQuery({ ...accountIncentivesQuery, enabled: referral !== null });
  // Referrers may open their own link.
  if (!referral || !data || referral.code === data.referrer?.code) return null;
  if (data.addresses.length === 0 && referral.appliesAtLogin) {
    return (
      <InvitationNote code={referral.code} onDecline={forgetInvitation}>
        <Link to="/start" className="link">
          {words.toStart}
        </Link>{" "}
        {words.alreadyMining}
      </InvitationNote>
    );
  }
  const canBind = data.addresses.some((owned) => owned.referral.can_bind_until_ms !== null);
  const obstacle = data.addresses.length === 0 ? words.proveFirst : words.noneToBind;
  return (
    <InvitationNote code={referral.code} onDecline={forgetInvitation}>
      {canBind ? (
        <Link to="/account/payouts" search={{ view: "fees" }} className="link">
          {words.toBind}
        </Link>
      ) : (
        obstacle
      )}
    </InvitationNote>
  );
}
