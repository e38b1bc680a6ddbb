import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { accountIncentivesQuery } from "@/api/account-incentives";
import { useIncentives } from "@/api/incentives";
import { forgetInvitation, useInvitation } from "@/api/invitation";
import { referral as words } from "@/lib/messages/incentives";
import { InvitationNote } from "@/ui/incentives/invitation";

/** Leads whoever came by a referral link to prove an address, and then to bind it. */
export function Invited() {
  const code = useInvitation();
  const enabled = Boolean(useIncentives().incentives?.referral) && code !== null;
  const { data } = useQuery({ ...accountIncentivesQuery, enabled });
  // A referrer tries its own link.
  if (!enabled || !data || code === data.referrer?.code) return null;
  const canBind = data.addresses.some(({ referral }) => referral.can_bind_until_ms !== null);
  const obstacle = data.addresses.length === 0 ? words.proveFirst : words.noneToBind;
  return (
    <InvitationNote code={code} onDecline={forgetInvitation}>
      {canBind ? (
        <Link to="/account/fees" className="link">
          {words.toBind}
        </Link>
      ) : (
        obstacle
      )}
    </InvitationNote>
  );
}
