import { useQuery } from "@tanstack/react-query";
import { addressesQuery } from "@/api/account";
import { useIsReadOnly } from "@/api/private";
import { followed as words } from "@/lib/messages/account";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { AddressTable } from "./table";

export function AddressesPanel() {
  const query = useQuery(addressesQuery);
  const isReadOnly = useIsReadOnly();
  return (
    <Panel title={words.title} note={!isReadOnly && words.note} flush>
      <Loaded query={query} skeleton={<RowsSkeleton rows={2} />}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty title={words.empty}>{!isReadOnly && words.emptyText}</Empty>
          ) : (
            <AddressTable items={items} isReadOnly={isReadOnly} />
          )
        }
      </Loaded>
    </Panel>
  );
}
