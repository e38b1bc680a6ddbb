// Browser storage. It may be full, blocked or contain foreign data; the page then works without it.

/** Local storage or session storage. */
export type Place = "browser" | "tab";

const storageOf = (place: Place) => (place === "tab" ? sessionStorage : localStorage);

/** Returns the stored value if it passes `isValid`. */
export function remembered<T>(
  key: string,
  isValid: (value: unknown) => value is T,
  place: Place = "browser",
): T | null {
  try {
    const text = storageOf(place).getItem(`raftpool.${key}`);
    if (text === null) return null;
    const value: unknown = JSON.parse(text);
    return isValid(value) ? value : null;
  } catch {
    return null;
  }
}

export function remember(key: string, value: unknown, place: Place = "browser"): void {
  try {
    storageOf(place).setItem(`raftpool.${key}`, JSON.stringify(value));
  } catch {
    // The value is only lost on the next visit.
  }
}

export function forget(key: string, place: Place = "browser"): void {
  try {
    storageOf(place).removeItem(`raftpool.${key}`);
  } catch {
    // As above.
  }
}
