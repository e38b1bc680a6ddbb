// The admin panel: the login form, or the sections once logged in.

import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useParams } from "@tanstack/react-router";
import { lazy, type ReactNode, Suspense, useEffect, useState } from "react";
import { authApi } from "@/api/auth";
import { ApiError, isMissing } from "@/api/client";
import { useStaleSince } from "@/api/connection";
import { useLastError } from "@/api/last-error";
import { operatorQuery, PANEL_KEY, panelCoinsQuery } from "@/api/panel";
import { clearPrivateData, PRIVATE } from "@/api/privacy";
import { useSessionLost } from "@/api/private";
import { serviceQuery } from "@/api/service";
import { StreamContext, useStream } from "@/api/stream-context";
import { coin, loadAdapter, samePageIn, selectCoin, splitPath } from "@/lib/coin";
import { coins as coinWords, connection } from "@/lib/messages";
import { frame as messages } from "@/lib/messages/panel";
import { formatClock } from "@/lib/time";
import { Card } from "@/ui/card";
import { CoinList } from "@/ui/coins";
import { Warning } from "@/ui/form";
import { LoginForm } from "@/ui/login/form";
import { Loaded, RowsSkeleton } from "@/ui/panel";
import { Changes } from "./change";
import { Frame, Header } from "./frame";

const Invitee = lazy(async () => ({ default: (await import("./invitee")).Invitee }));

export default function PanelPage() {
  const { section } = useParams({ strict: false });
  return section === "invitation" ? (
    <Suspense>
      <Invitee />
    </Suspense>
  ) : (
    <Session />
  );
}

function Session() {
  const queryClient = useQueryClient();
  const service = useQuery({ ...serviceQuery, retry: false });
  const [knownOut, setOut] = useState<boolean | null>(null);
  // Without a session, a request for the operator can only fail, and the browser would log an error.
  const isOut = knownOut ?? (service.data?.is_panel === true && !service.data.is_logged_in);
  useSessionLost(() => setOut(true));
  useEffect(() => {
    if (isOut) clearPrivateData(queryClient);
  }, [isOut, queryClient]);
  if (!service.isFetched) {
    return (
      <Outside>
        <RowsSkeleton rows={3} cells={1} />
      </Outside>
    );
  }
  if (!isOut)
    return (
      <WithCoin>
        <Inside onOut={() => setOut(true)} />
      </WithCoin>
    );
  return (
    <Outside>
      <LoginForm door={authApi} onDone={() => setOut(false)} />
    </Outside>
  );
}

/** Selects the coin that the URL names. Only an operator who is logged in can list the coins. */
function WithCoin({ children }: { children: ReactNode }) {
  const queryClient = useQueryClient();
  const { name } = splitPath(location.pathname);
  const query = useQuery({
    queryKey: [...PANEL_KEY, "coin", name],
    changesWith: "nothing",
    meta: PRIVATE,
    enabled: name !== coin.name,
    queryFn: async () => {
      const [{ coins }, adapter] = await Promise.all([
        queryClient.fetchQuery(panelCoinsQuery),
        loadAdapter(name),
      ]);
      const found = coins.find((known) => known.name === name);
      if (found) selectCoin(found, adapter);
      return coins;
    },
    retry: false,
  });
  // Reading the result subscribes to it, so this renders again once the coin is selected.
  const { data } = query;
  const error = useLastError(query);
  if (name === coin.name) return children;
  if (isMissing(error)) return <Outside>{messages.elsewhere}</Outside>;
  return (
    <Outside>
      {data && <p>{coinWords.unknown}</p>}
      <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={1} />}>
        {(coins) => <CoinList coins={coins} hrefOf={samePageIn} />}
      </Loaded>
    </Outside>
  );
}

function Inside({ onOut }: { onOut: () => void }) {
  const query = useQuery(operatorQuery);
  const operator = query.data;
  const error = useLastError(query);
  const stream = useStream(operator ? "panel" : null);
  const staleSince_ms = useStaleSince();
  const isCutOff = error instanceof ApiError && error.code === "not_confirmed";
  const age = staleSince_ms !== null && connection.dataFrom(formatClock(staleSince_ms));
  const warning = (isCutOff || age) && (
    <Warning>
      {isCutOff ? messages.noMajority : messages.notRefreshed} {age && `${age}.`}
    </Warning>
  );
  if (operator) {
    return (
      <StreamContext value={stream}>
        <Changes key={operator.name} operator={operator}>
          <Frame warning={warning} onOut={onOut} />
        </Changes>
      </StreamContext>
    );
  }
  if (isMissing(error)) return <Outside>{messages.elsewhere}</Outside>;
  return (
    <Outside>
      {warning}
      <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={1} />}>
        {() => null}
      </Loaded>
    </Outside>
  );
}

function Outside({ children }: { children: ReactNode }) {
  return (
    <>
      <Header />
      <main className="p-3.5">
        <Card title={messages.title} intro={messages.intro}>
          {children}
        </Card>
      </main>
    </>
  );
}
