import type { ReactNode } from "react";
import { referral as messages } from "@/lib/messages/incentives";
import { Button } from "../button";

/** Reminds a visitor of their referral code; the children explain the next step. */
export function InvitationNote({
  code,
  onDecline,
  children,
}: {
  code: string;
  onDecline: () => void;
  children: ReactNode;
}) {
  return (
    <div className="panel flex flex-wrap items-center gap-x-6 gap-y-2 !border-accent px-5 py-3 max-sm:px-4">
      <p className="flex-1 basis-72">
        {messages.invited}{" "}
        <code translate="no" className="font-mono">
          {code}
        </code>
        . {messages.costsNothing} {children}
      </p>
      <Button onClick={onDecline}>{messages.decline}</Button>
    </div>
  );
}
