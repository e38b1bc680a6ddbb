import { Link } from "@tanstack/react-router";
import { Plus } from "lucide-react";
import { useState } from "react";
import type { Group, GroupFigures } from "@/api/groups";
import { useIsReadOnly } from "@/api/private";
import { groups as messages } from "@/lib/messages/groups";
import { formatCount, formatHashrate } from "@/lib/number";
import { State } from "@/ui/badge";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { GroupForm } from "./group-form";

const CHIP = {
  to: ".",
  // The fragment holds the secret of a read-only link.
  hash: true,
  resetScroll: false,
  className:
    "flex min-h-10 max-w-full shrink-0 items-center gap-2.5 rounded-lg border border-line bg-surface px-3 text-sm font-medium outline-offset-[-2px] hover:border-line-strong aria-[current]:border-accent aria-[current]:bg-accent-soft",
} as const;

/**
 * One link for each group, in a single scrolling row on a phone. `groups` ends with the workers that
 * are in none.
 */
export function GroupFilter({ groups }: { groups: Group[] }) {
  const [isCreating, setCreating] = useState(false);
  const isReadOnly = useIsReadOnly();
  const close = () => setCreating(false);
  return (
    <>
      <nav
        aria-label={messages.title}
        className="flex min-w-0 gap-2 max-sm:overflow-x-auto sm:flex-wrap"
      >
        <Link {...CHIP} search={{ group: undefined }} activeOptions={{ explicitUndefined: true }}>
          {messages.all}
        </Link>
        {groups.length > 1 &&
          groups.map(({ id, name, figures }) => (
            <Link key={id} {...CHIP} search={{ group: id }}>
              <span className="truncate">{name}</span> <Working workers={figures.workers} />{" "}
              <span className="font-normal text-muted max-sm:hidden">
                {formatHashrate(figures.hashrate)}
              </span>
            </Link>
          ))}
      </nav>
      {!isReadOnly && (
        <Button kind="quiet" onClick={() => setCreating(true)}>
          <Plus size={16} aria-hidden /> {messages.form.make}
        </Button>
      )}
      <Dialog open={isCreating} onClose={close} title={messages.form.make}>
        <p className="mb-3 text-sm text-muted">{messages.note}</p>
        <GroupForm onDone={close} />
      </Dialog>
    </>
  );
}

export function Working({ workers: { active, offline } }: { workers: GroupFigures["workers"] }) {
  const [withSome, withNone] =
    offline === 0 ? (["good", "none"] as const) : (["warn", "bad"] as const);
  return (
    <State tone={active > 0 ? withSome : withNone}>
      {messages.outOf(formatCount(active), formatCount(active + offline))}
    </State>
  );
}
