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
    "flex min-h-10 max-w-full items-center gap-2.5 rounded-lg border border-line bg-surface px-3 text-sm font-medium hover:border-line-strong aria-[current]:border-accent aria-[current]:bg-accent-soft",
} as const;

/** One link for each group. `groups` ends with the workers that are in none. */
export function GroupFilter({ groups }: { groups: Group[] }) {
  const [isCreating, setCreating] = useState(false);
  const isReadOnly = useIsReadOnly();
  const close = () => setCreating(false);
  return (
    <>
      <nav aria-label={messages.title} className="flex min-w-0 flex-1 basis-64 flex-wrap gap-2">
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
        {!isReadOnly && (
          <Button kind="quiet" onClick={() => setCreating(true)}>
            <Plus size={16} aria-hidden /> {messages.form.make}
          </Button>
        )}
      </nav>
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
