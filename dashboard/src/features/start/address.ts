// The address that the start page's command pays, and where it came from.

import { useState } from "react";
import { checkAddress } from "@/lib/address";
import { setOwnAddress, useOwnAddress } from "@/lib/own-address";
import { trimmed } from "@/lib/typed";

/** `linked` is the address in the page's URL, which anybody may have chosen. */
export function usePayoutAddress(linked: string | undefined, prefix: string | undefined) {
  const own = useOwnAddress();
  const [text, setText] = useState(linked ?? own ?? "");
  const parse = (input = "") => {
    const check = checkAddress(input, prefix);
    return check.ok ? check.address : null;
  };
  const address = parse(text);
  const change = (next: string) => {
    setText(next);
    const typed = parse(next);
    // Deleting a character of the link's address and restoring it is not typing that address.
    const isRestored = typed === parse(linked) && trimmed(text) !== "";
    if (typed !== null && !isRestored) setOwnAddress(typed);
    else if (typed === null && address === own) setOwnAddress(null);
  };
  const isFromLink = address !== null && address === parse(linked) && address !== own;
  return { text, change, isFromLink };
}
