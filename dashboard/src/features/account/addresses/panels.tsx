import { useQuery } from "@tanstack/react-query";
import { addressesQuery } from "@/api/account";
import { useIsReadOnly } from "@/api/private";
import { followed as messages } from "@/lib/messages/account";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { AddressTable } from "./table";

export function AddressesPanel() {
  const query = useQuery(addressesQuery);
  const isReadOnly = useIsReadOnly();
  return (
    <Panel title={messages.title} note={!isReadOnly && messages.note} flush>
      <Loaded query={query} skeleton={<RowsSkeleton rows={2} />}>
        {({ items }) =>
          items.length === 0 ? (
            <Empty title={messages.empty}>{!isReadOnly && messages.emptyText}</Empty>
          ) : (
            <AddressTable items={items} isReadOnly={isReadOnly} />
          )
        }
      </Loaded>
    </Panel>
  );
}
