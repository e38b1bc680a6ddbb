import { useQuery, useQueryClient } from "@tanstack/react-query";
import { Outlet } from "@tanstack/react-router";
import { LogOut } from "lucide-react";
import { lazy, Suspense, use, useState } from "react";
import { accountQuery, handleLogout } from "@/api/account";
import { useAction } from "@/api/action";
import { authApi } from "@/api/auth";
import { useSessionLost, useStepUp } from "@/api/private";
import { serviceQuery } from "@/api/service";
import { useStore } from "@/api/store";
import { useTopic } from "@/api/stream-context";
import { frame as messages } from "@/lib/messages/account";
import { Button } from "@/ui/button";
import { Problem } from "@/ui/form";
import { StepUpDialog } from "@/ui/login/step-up";
import { PageTitle } from "@/ui/page-title";
import { Login } from "./entry/login";
import { LeaveContext, type LogoutReason } from "./logout";
import { securedStore } from "./secured";
import { TabLinks } from "./tab-links";
import { Waiting } from "./waiting";

const StillUnprotected = lazy(async () => ({
  default: (await import("./unprotected")).StillUnprotected,
}));

const TABS = [
  ["/account", messages.tabs.overview],
  ["/account/workers", messages.tabs.workers],
  ["/account/payouts", messages.tabs.payouts],
  ["/account/notifications", messages.tabs.alerts],
  ["/account/settings", messages.tabs.settings],
] as const;

/** Wraps the user's account pages. The login form renders in their place, so deep links work. */
export default function OwnFrame() {
  const queryClient = useQueryClient();
  const hasSession = useQuery(serviceQuery).data?.is_logged_in !== false;
  const query = useQuery({
    ...accountQuery,
    // Without a session the request can only fail, and the browser would log an error.
    enabled: ({ state }) => hasSession || Boolean(state.data),
  });
  useTopic(query.data?.event_topic ?? null);
  const [ending, setEnding] = useState<LogoutReason | null>(null);
  const leave = (why: LogoutReason) => {
    setEnding(why);
    if (why !== "secured") securedStore.set(null);
    handleLogout(queryClient);
  };
  useSessionLost(() => {
    if (queryClient.getQueryData(accountQuery.queryKey)) leave("lost");
  });
  if (query.data === undefined && hasSession) return <Waiting query={query} />;
  if (!query.data) return <Login ending={ending} />;
  return (
    <LeaveContext value={leave}>
      <LoggedIn key={query.data.name} name={query.data.name} />
    </LeaveContext>
  );
}

function LoggedIn({ name }: { name: string }) {
  const leave = use(LeaveContext);
  const stepUp = useStepUp();
  const isSecured = useStore(securedStore) !== null;
  const logOut = useAction(authApi.logOut, {
    onDone: () => leave("left"),
    refresh: serviceQuery.queryKey,
  });
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={messages.title} aside={<span translate="no">{name}</span>}>
        <Button aria-busy={logOut.isBusy} onClick={() => logOut.run()}>
          <LogOut size={15} aria-hidden /> {messages.logOut}
        </Button>
      </PageTitle>
      <Problem>{logOut.error}</Problem>
      <Suspense>{isSecured && <StillUnprotected />}</Suspense>
      <TabLinks tabs={TABS} />
      <Outlet />
      <StepUpDialog door={authApi} request={stepUp} />
    </div>
  );
}
