import { useQuery } from "@tanstack/react-query";
import { Link, useSearch } from "@tanstack/react-router";
import { ArrowLeft } from "lucide-react";
import { useState } from "react";
import { groupsQuery, UNGROUPED } from "@/api/groups";
import { groups as words } from "@/lib/messages/groups";
import { SelectField } from "@/ui/field";
import { Note } from "@/ui/form";
import { Loaded } from "@/ui/panel";
import { AddressOptions, useAddresses } from "./addresses";
import { GroupDetail } from "./detail";
import { GroupsPanel } from "./groups-panel";
import { WorkersPanel } from "./workers-panel";

/** All groups with all workers, or one group with its own. */
export default function GroupsPage() {
  const { group: id } = useSearch({ strict: false });
  const [address, setAddress] = useState("");
  const hasSeveral = useAddresses().length > 1;
  const within = address === "" ? {} : { address };
  const query = useQuery(groupsQuery(within));
  return (
    <>
      <div className="flex items-center gap-4 empty:hidden">
        {id !== undefined && (
          <Link
            to="."
            search={{}}
            activeOptions={{ exact: true }}
            className="link inline-flex min-h-6 shrink-0 items-center gap-1.5 text-sm"
          >
            <ArrowLeft size={15} aria-hidden /> {words.back}
          </Link>
        )}
        {hasSeveral && (
          <div className="ml-auto">
            <SelectField
              label={words.address}
              labelHidden
              value={address}
              onChange={(event) => setAddress(event.target.value)}
            >
              <option value="">{words.allAddresses}</option>
              <AddressOptions />
            </SelectField>
          </div>
        )}
      </div>
      <Loaded query={query} skeleton={<span className="skeleton h-96 w-full rounded-[10px]" />}>
        {({ items, ungrouped, is_complete }) => {
          const rest = { id: UNGROUPED, name: words.ungrouped, prefixes: [], figures: ungrouped };
          const groups = [...items.toSorted((a, b) => BY_NAME.compare(a.name, b.name)), rest];
          const group = groups.find((known) => known.id === id);
          if (id !== undefined && !group) return <Note>{words.missing}</Note>;
          return (
            <>
              {!is_complete && <Note>{words.incomplete}</Note>}
              {group ? (
                <GroupDetail group={group} within={within} />
              ) : (
                <GroupsPanel groups={groups} />
              )}
              <WorkersPanel key={`${id} ${address}`} groups={groups} group={id} within={within} />
            </>
          );
        }}
      </Loaded>
    </>
  );
}

/** Rack 2 comes before rack 10. */
const BY_NAME = new Intl.Collator(undefined, { numeric: true });
