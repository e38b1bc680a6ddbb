import { QueryClient, QueryClientProvider, useQuery, useQueryClient } from "@tanstack/react-query";
import { Outlet, useLocation } from "@tanstack/react-router";
import { lazy, Suspense, useEffect, useLayoutEffect, useState } from "react";
import { accountQuery, handleLogout } from "@/api/account";
import { keepLive } from "@/api/live";
import { readOnlyLink, useIsReadOnly, useSessionLost } from "@/api/private";
import { useTopic } from "@/api/stream-context";
import { frame as messages } from "@/lib/messages/account";
import { remember, remembered } from "@/lib/storage";
import { Card } from "@/ui/card";
import { PageTitle } from "@/ui/page-title";
import { TabLinks } from "./tab-links";
import { Waiting } from "./waiting";

const WorkersPage = lazy(() => import("./workers/page"));

const TABS = [
  ["/account/shared", messages.tabs.overview],
  ["/account/shared/workers", messages.tabs.workers],
] as const;

const isLink = (value: unknown): value is string =>
  typeof value === "string" && /^rpl_[\w-]+$/.test(value);

/**
 * Wraps the pages of a read-only link. The tab stores the secret for pages without the fragment.
 */
export default function SharedFrame() {
  const link = useLocation().hash || remembered("link", isLink, "tab");
  return isLink(link) ? <ThroughLink key={link} link={link} /> : <LinkExpired />;
}

/** Uses its own query cache, separate from that of an account logged in to this browser. */
function ThroughLink({ link }: { link: string }) {
  const defaultOptions = useQueryClient().getDefaultOptions();
  const [queryClient] = useState(() => new QueryClient({ defaultOptions }));
  useEffect(() => keepLive(queryClient), [queryClient]);
  const isInUse = useIsReadOnly();
  useLayoutEffect(() => {
    remember("link", link, "tab");
    readOnlyLink.set(link);
    return () => readOnlyLink.set(null);
  }, [link]);
  useSessionLost(() => handleLogout(queryClient));
  return (
    <QueryClientProvider client={queryClient}>
      {isInUse && <Shared link={link} />}
    </QueryClientProvider>
  );
}

function Shared({ link }: { link: string }) {
  const query = useQuery(accountQuery);
  useTopic(query.data?.event_topic ?? null);
  if (query.data === undefined) return <Waiting query={query} />;
  if (query.data === null) return <LinkExpired />;
  return (
    <div className="flex flex-col gap-5 max-sm:gap-4">
      <PageTitle
        title={messages.shared.title}
        aside={<bdi translate="no">{query.data.name}</bdi>}
        intro={messages.shared.intro}
      />
      {/* The overview is of whole addresses, which a group's link does not show. */}
      {query.data.limit?.group ? (
        <Suspense fallback={<span className="skeleton h-96 w-full rounded-[10px]" />}>
          <WorkersPage />
        </Suspense>
      ) : (
        <>
          <TabLinks tabs={TABS} hash={link} />
          <Outlet />
        </>
      )}
    </div>
  );
}

function LinkExpired() {
  return <Card title={messages.shared.over} intro={messages.shared.overText} />;
}
