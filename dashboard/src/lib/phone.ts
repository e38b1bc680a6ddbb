import { useSyncExternalStore } from "react";

/** The widths to which Tailwind's `max-sm` applies. */
const PHONE = "(max-width: 39.999rem)";

function subscribe(onChange: () => void) {
  const media = matchMedia(PHONE);
  media.addEventListener("change", onChange);
  return () => media.removeEventListener("change", onChange);
}

/** For a part that moves to another panel on a phone, which CSS alone cannot do. */
export function useIsPhone(): boolean {
  return useSyncExternalStore(subscribe, () => matchMedia(PHONE).matches);
}
