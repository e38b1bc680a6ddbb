// The one group or address to which a read-only link can be limited.

import { useQuery } from "@tanstack/react-query";
import type { LinkLimit } from "@/api/account-security";
import { groupsQuery } from "@/api/groups";
import { shortAddress } from "@/lib/address";
import { access } from "@/lib/messages/account";
import { Tag } from "@/ui/badge";
import { SelectField } from "@/ui/field";
import { useAddresses } from "../groups/addresses";

const messages = access.limit;

/** Only the names are needed, and the figures that come with them are costly. */
function useGroups() {
  return useQuery(groupsQuery()).data?.items ?? [];
}

export function LimitField({
  limit,
  onChange,
}: {
  limit: LinkLimit | null;
  onChange: (limit: LinkLimit | null) => void;
}) {
  const groups = useGroups();
  const addresses = useAddresses();
  const options: [LinkLimit | null, string][] = [[null, messages.all]];
  for (const { id, name } of groups) options.push([{ group: id }, messages.group(name)]);
  for (const address of addresses) {
    options.push([{ address }, messages.address(shortAddress(address))]);
  }
  const { all, group, address } = messages.hints;
  return (
    <SelectField
      label={messages.label}
      hint={limit === null ? all : limit.group ? group : address}
      value={JSON.stringify(limit)}
      onChange={(event) => onChange(JSON.parse(event.target.value))}
    >
      {options.map(([option, name]) => (
        <option key={JSON.stringify(option)} value={JSON.stringify(option)}>
          {name}
        </option>
      ))}
    </SelectField>
  );
}

export function LimitTag({ limit }: { limit: LinkLimit | null | undefined }) {
  const group = useGroups().find(({ id }) => id === limit?.group);
  if (!limit) return <Tag>{messages.all}</Tag>;
  return (
    <Tag>
      <span className="whitespace-normal">
        {limit.address
          ? messages.address(shortAddress(limit.address))
          : messages.group(group?.name ?? "")}
      </span>
    </Tag>
  );
}
