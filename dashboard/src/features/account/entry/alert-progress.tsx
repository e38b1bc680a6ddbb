import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { accountQuery } from "@/api/account";
import { type ContactAdded, contactsQuery, type TelegramLink } from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { Card } from "@/ui/card";
import { Note, Problem, Warning } from "@/ui/form";
import { CodeForm } from "../notifications/code-form";
import { OpenTelegram } from "../notifications/telegram-link";

const messages = notices.setup;

export type PendingChannel = ContactAdded | TelegramLink;

/** Waits until the visitor has verified the channel, here or in another tab or app. */
export function AlertProgress({
  address,
  name,
  channel,
}: {
  address: string;
  name: string;
  channel: PendingChannel;
}) {
  const contacts = useQuery(contactsQuery).data?.items;
  const addresses = useQuery(accountQuery).data?.addresses;
  const isOn = contacts?.some(({ id, state }) => id === channel.id && state === "on");
  const isTracked = addresses?.some((tracked) => tracked.address === address);
  const footer = (
    <Link to="/account/notifications" search={{ track: address }} className="link">
      {notices.unsubscribe.manage}
    </Link>
  );
  return (
    <Card title={messages.title} intro={messages.created(name)} footer={footer}>
      {isTracked === false && <Warning>{messages.untracked}</Warning>}
      {isOn ? <Note>{notices.verify.done}</Note> : <NextStep channel={channel} />}
    </Card>
  );
}

function NextStep({ channel }: { channel: PendingChannel }) {
  if ("url" in channel) return <OpenTelegram url={channel.url} />;
  const { result, words: reason } = channel.sending;
  if (result === "failed") return <Problem>{messages.notSent(reason ?? "")}</Problem>;
  return (
    <div>
      <Note>{messages.checkMail}</Note>
      <CodeForm id={channel.id} />
    </div>
  );
}
