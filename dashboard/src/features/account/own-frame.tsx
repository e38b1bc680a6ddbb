import { useQuery, useQueryClient } from "@tanstack/react-query";
import { Outlet } from "@tanstack/react-router";
import { LogOut } from "lucide-react";
import { use, useState } from "react";
import { accountQuery, noteLoggedOut } from "@/api/account";
import { useAction } from "@/api/action";
import { door } from "@/api/door";
import { useSessionLost, useStepUp } from "@/api/private";
import { serviceQuery } from "@/api/service";
import { frame as words } from "@/lib/messages/account";
import { Button } from "@/ui/button";
import { Problem } from "@/ui/form";
import { StepUpDialog } from "@/ui/login/step-up";
import { PageTitle } from "@/ui/page-title";
import { Login } from "./entry/login";
import { type Ending, LeaveContext } from "./leaving";
import { TabLinks } from "./tab-links";
import { Waiting } from "./waiting";

const TABS = [
  ["/account", words.tabs.overview],
  ["/account/workers", words.tabs.workers],
  ["/account/payouts", words.tabs.payouts],
  ["/account/notifications", words.tabs.alerts],
  ["/account/settings", words.tabs.settings],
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
  const [ending, setEnding] = useState<Ending | null>(null);
  const leave = (why: Ending) => {
    setEnding(why);
    noteLoggedOut(queryClient);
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
  const logOut = useAction(door.logOut, {
    onDone: () => leave("left"),
    refresh: serviceQuery.queryKey,
  });
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle title={words.title} aside={<span translate="no">{name}</span>}>
        <Button aria-busy={logOut.isBusy} onClick={() => logOut.run()}>
          <LogOut size={15} aria-hidden /> {words.logOut}
        </Button>
      </PageTitle>
      <Problem>{logOut.error}</Problem>
      <TabLinks tabs={TABS} />
      <Outlet />
      <StepUpDialog door={door} request={stepUp} />
    </div>
  );
}
