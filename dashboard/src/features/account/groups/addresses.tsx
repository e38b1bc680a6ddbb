import { useQuery } from "@tanstack/react-query";
import { accountQuery } from "@/api/account";
import { shortAddress } from "@/lib/address";

/** The addresses that the account follows. */
export function useAddresses(): string[] {
  return useQuery(accountQuery).data?.addresses.map(({ address }) => address) ?? [];
}

/** The same as choices of a list. */
export function AddressOptions() {
  return useAddresses().map((address) => (
    <option key={address} value={address} translate="no">
      {shortAddress(address)}
    </option>
  ));
}
