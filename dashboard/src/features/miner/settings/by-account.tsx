import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { accountQuery } from "@/api/account";
import { authApi } from "@/api/auth";
import { useStepUp } from "@/api/private";
import { settings as messages } from "@/lib/messages";
import { State } from "@/ui/badge";
import { buttonClass } from "@/ui/button";
import { StepUpDialog } from "@/ui/login/step-up";
import { RowsSkeleton } from "@/ui/panel";

/** The settings if the account owns the address; otherwise the ownership proof. */
export default function ByAccount({
  address,
  proof,
  children,
}: {
  address: string;
  proof: ReactNode;
  children: ReactNode;
}) {
  const { data: account, isFetched } = useQuery(accountQuery);
  const stepUp = useStepUp();
  if (!isFetched) return <RowsSkeleton />;
  if (!account?.addresses.some((one) => one.address === address && one.is_owned)) return proof;
  return (
    <>
      <div className="flex flex-wrap items-center justify-between gap-x-6 gap-y-2 px-5 py-4 max-sm:px-4">
        <State tone="good" className="!whitespace-normal">
          {messages.session.ofAccount(account.name)}
        </State>
        <Link to="/account" className={buttonClass()}>
          {messages.session.toAccount}
        </Link>
      </div>
      {children}
      <StepUpDialog door={authApi} request={stepUp} />
    </>
  );
}
