import { type Group, type GroupFigures, UNGROUPED } from "@/api/groups";
import { LOCALE } from "@/lib/locale";
import { groups as messages } from "@/lib/messages/groups";

/** Rack 2 comes before rack 10. */
const BY_NAME = new Intl.Collator(LOCALE, { numeric: true });

/** The groups sorted by name, followed by the pseudo-group of ungrouped workers. */
export function listGroups(groups: { items: Group[]; ungrouped: GroupFigures }): Group[] {
  const rest = { id: UNGROUPED, name: messages.ungrouped, prefixes: [], figures: groups.ungrouped };
  return [...groups.items.toSorted((a, b) => BY_NAME.compare(a.name, b.name)), rest];
}
