import { Link, useLocation } from "@tanstack/react-router";
import { useEffect, useEffectEvent } from "react";
import { useAction } from "@/api/action";
import { confirmContact } from "@/api/notifications";
import { common } from "@/lib/messages";
import { notices } from "@/lib/messages/notifications";
import { Button } from "@/ui/button";
import { Note, Problem } from "@/ui/form";
import { Panel } from "@/ui/panel";

const messages = notices.verify;

/** The link of a verification message. It needs the account's session, which a mail scanner lacks. */
export default function VerifyPage() {
  const [, id, code] = /^(\d+)\.(\d{8})$/.exec(useLocation().hash) ?? [];
  const verify = useAction((typed: string) => confirmContact(Number(id), typed));
  const run = useEffectEvent(verify.run);
  useEffect(() => {
    if (code) run(code);
  }, [code]);
  const error = code ? verify.error : notices.unsubscribe.broken;
  return (
    <Panel title={messages.title}>
      <div className="flex flex-col gap-3">
        {error ? (
          <Problem>{error}</Problem>
        ) : (
          <Note>{verify.isDone ? messages.done : messages.busy}</Note>
        )}
        {code && verify.error && (
          <Button className="w-fit" onClick={() => verify.run(code)}>
            {common.retry}
          </Button>
        )}
        <Link to="/account/notifications" className="link w-fit">
          {notices.unsubscribe.manage}
        </Link>
      </div>
    </Panel>
  );
}
