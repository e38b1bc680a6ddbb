import { useCoins } from "@/api/coins";
import { useLinks } from "@/api/links";
import { AddressSearch } from "@/ui/pool/address-search";

/** The content of the header's search, which is loaded when it is needed. */
export default function HeaderSearch() {
  return (
    <div ref={focusField}>
      <AddressSearch prefix={useLinks().prefix} coins={useCoins()} />
    </div>
  );
}

function focusField(element: HTMLElement | null): void {
  element?.querySelector("input")?.focus();
}
