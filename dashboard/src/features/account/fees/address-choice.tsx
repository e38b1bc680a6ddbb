import { shortAddress } from "@/lib/address";
import { SelectField } from "@/ui/field";

/** One of the account's addresses. */
export function AddressChoice({
  label,
  addresses,
  value,
  onChange,
}: {
  label: string;
  addresses: string[];
  value: string;
  onChange: (address: string) => void;
}) {
  return (
    <SelectField
      label={label}
      translate="no"
      value={value}
      onChange={(event) => onChange(event.target.value)}
    >
      {addresses.map((address) => (
        <option key={address} value={address}>
          {shortAddress(address)}
        </option>
      ))}
    </SelectField>
  );
}
