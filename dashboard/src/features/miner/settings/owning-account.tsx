import { useQuery } from "@tanstack/react-query";
import { evictAccount, settingsQuery } from "@/api/ownership";
import { useChange } from "@/api/settings-change";
import { settings as messages } from "@/lib/messages";
import { Button } from "@/ui/button";
import { ChangeNote } from "@/ui/change-note";
import { Section } from "@/ui/section";

/** Shows a wallet session the account that owns the address, and offers to evict it. */
export function OwningAccountSection({ address }: { address: string }) {
  const isOwned = useQuery(settingsQuery(address)).data?.is_owned_by_account;
  const change = useChange(address, (_: null) => evictAccount(address));
  if (!isOwned) return null;
  return (
    <Section title={messages.account.title} text={messages.account.text}>
      <Button onClick={() => change.send(null)}>{messages.account.remove}</Button>
      <div className="mt-2 min-h-6">
        {change.error ? <p role="alert">{change.error}</p> : <ChangeNote change={change} />}
      </div>
    </Section>
  );
}
