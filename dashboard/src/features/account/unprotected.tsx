// Securing an account does not turn on the protection that an intruder has turned off.

import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { securityQuery } from "@/api/account-security";
import { securing as messages } from "@/lib/messages/securing";
import { Banner } from "@/ui/banner";
import { type Gaps, securedStore } from "./secured";

/** Keeps nothing private, because the store outlives the session. */
export function recordSecuring(effects: Gaps | undefined): void {
  const { is_second_factor_off = false, are_alerts_off = false } = effects ?? {};
  securedStore.set({ is_second_factor_off, are_alerts_off });
}

/** Says which protection is off, with a link to where it is turned on. */
export function Unprotected({ gaps }: { gaps: Gaps | null }) {
  return (
    <>
      {gaps?.is_second_factor_off && (
        <Banner tone="warn">
          {messages.off.secondFactor}{" "}
          <Link to="/account/settings" hash="security" className="link">
            {messages.off.turnOnSecondFactor}
          </Link>
        </Banner>
      )}
      {gaps?.are_alerts_off && (
        <Banner tone="warn">
          {messages.off.alerts}{" "}
          <Link to="/account/notifications" className="link">
            {messages.off.turnOnAlerts}
          </Link>
        </Banner>
      )}
    </>
  );
}

/** Reminds the owner who has logged in after securing, until the protection is on again. */
export function StillUnprotected() {
  const { data } = useQuery(securityQuery);
  if (!data) return null;
  const is_second_factor_off = !data.has_totp && data.passkeys.length === 0;
  return <Unprotected gaps={{ is_second_factor_off, are_alerts_off: data.are_alerts_off }} />;
}
