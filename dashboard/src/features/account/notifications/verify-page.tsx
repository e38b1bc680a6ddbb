// The link of a verification message. Only the account's session can verify a channel, so that
// neither a mail scanner nor the owner of a mistyped address can.

import { useQuery, useQueryClient } from "@tanstack/react-query";
import { Link, useLocation } from "@tanstack/react-router";
import { useEffect, useEffectEvent, useState } from "react";
import { handleLogin } from "@/api/account";
import { useAction } from "@/api/action";
import { authApi } from "@/api/auth";
import { confirmContact } from "@/api/notifications";
import { serviceQuery } from "@/api/service";
import { common } from "@/lib/messages";
import { notices } from "@/lib/messages/notifications";
import { Button } from "@/ui/button";
import { Card } from "@/ui/card";
import { Disclosure } from "@/ui/disclosure";
import { Note, Problem } from "@/ui/form";
import { LoginForm } from "@/ui/login/form";

const messages = notices.verify;

export default function VerifyPage() {
  const [, id, code] = /^(\d+)\.(\d{8})$/.exec(useLocation().hash) ?? [];
  const queryClient = useQueryClient();
  const service = useQuery(serviceQuery).data;
  const [hasSession, setHasSession] = useState(service?.is_logged_in !== false);
  const onLogin = async () => {
    await handleLogin(queryClient);
    setHasSession(true);
  };
  if (!code) return <Card title={messages.title} intro={notices.unsubscribe.broken} />;
  if (hasSession) return <Verification id={Number(id)} code={code} />;
  // The code comes first, because a second login ends a new account's setup period.
  return (
    <Card title={messages.title}>
      <Code code={code} />
      <Disclosure title={messages.logIn}>
        <p className="mb-3 text-sm">{messages.logInDelay}</p>
        <LoginForm door={authApi} hint={messages.nameHint} onDone={onLogin} />
      </Disclosure>
    </Card>
  );
}

function Verification({ id, code }: { id: number; code: string }) {
  const verify = useAction((typed: string) => confirmContact(id, typed));
  const run = useEffectEvent(verify.run);
  useEffect(() => {
    run(code);
  }, [code]);
  const footer = (
    <Link to="/account/notifications" className="link">
      {notices.unsubscribe.manage}
    </Link>
  );
  return (
    <Card title={messages.title} footer={footer}>
      {verify.error ? (
        <>
          <Problem>{verify.error}</Problem>
          <Button className="w-fit" onClick={() => verify.run(code)}>
            {common.retry}
          </Button>
          {/* This browser may be logged in to another account. */}
          <Code code={code} />
        </>
      ) : (
        <Note>{verify.isDone ? messages.done : messages.busy}</Note>
      )}
    </Card>
  );
}

function Code({ code }: { code: string }) {
  return (
    <>
      <p>{messages.enterCode}</p>
      <code translate="no" className="select-all text-center font-mono text-3xl font-semibold">
        {code.slice(0, 4)}-{code.slice(4)}
      </code>
      <p className="text-sm text-muted">{messages.pageClosed}</p>
    </>
  );
}
