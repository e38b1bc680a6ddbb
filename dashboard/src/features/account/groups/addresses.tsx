import { useQuery } from "@tanstack/react-query";
import { accountQuery } from "@/api/account";
import { shortAddress } from "@/lib/address";
import { groups as messages } from "@/lib/messages/groups";
import { SelectField } from "@/ui/field";

/** The addresses that the account follows. */
export function useAddresses(): string[] {
  return useQuery(accountQuery).data?.addresses.map(({ address }) => address) ?? [];
}

/** The followed addresses as options of a select. */
export function AddressOptions() {
  return useAddresses().map((address) => (
    <option key={address} value={address} translate="no">
      {shortAddress(address)}
    </option>
  ));
}

/** Restricts a page to one address, if the account has several. An empty value selects all. */
export function AddressFilter({
  value,
  onChange,
}: {
  value: string;
  onChange: (address: string) => void;
}) {
  if (useAddresses().length < 2) return null;
  return (
    <div className="ml-auto min-w-0 max-sm:grow max-sm:basis-36">
      <SelectField
        label={messages.address}
        labelHidden
        value={value}
        onChange={(event) => onChange(event.target.value)}
      >
        <option value="">{messages.allAddresses}</option>
        <AddressOptions />
      </SelectField>
    </div>
  );
}
