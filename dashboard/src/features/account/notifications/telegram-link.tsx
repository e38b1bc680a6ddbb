import { useState } from "react";
import { useAction } from "@/api/action";
import { createTelegramLink } from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { Button, buttonClass } from "@/ui/button";
import { Problem } from "@/ui/form";

const messages = notices.telegram;

/** A real link, because browsers block a window that a script opens after a request. */
export function OpenTelegram({ url }: { url: string }) {
  return (
    <div className="flex flex-col items-start gap-2">
      <a href={url} target="_blank" rel="noreferrer" className={buttonClass("primary")}>
        {messages.open}
      </a>
      <p role="status" className="text-sm text-muted">
        {messages.pressStart}
      </p>
    </div>
  );
}

/** Creates a start link on request, and then offers it. */
export function ConnectTelegram() {
  const [url, setUrl] = useState<string>();
  const create = useAction(createTelegramLink, { onDone: (link) => setUrl(link.url) });
  if (url) return <OpenTelegram url={url} />;
  return (
    <div className="flex flex-col items-start gap-2">
      <Button aria-busy={create.isBusy} onClick={() => create.run()}>
        {messages.connect}
      </Button>
      <Problem>{create.error}</Problem>
    </div>
  );
}
