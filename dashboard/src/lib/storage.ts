// Browser storage. It may be full, blocked or contain foreign data; the page then works without it.

/** Local storage or session storage. */
export type StorageArea = "browser" | "tab";

const storageOf = (area: StorageArea) => (area === "tab" ? sessionStorage : localStorage);

/** Returns the stored value if it passes `isValid`. */
export function remembered<T>(
  key: string,
  isValid: (value: unknown) => value is T,
  area: StorageArea = "browser",
): T | null {
  try {
    const text = storageOf(area).getItem(`raftpool.${key}`);
    if (text === null) return null;
    const value: unknown = JSON.parse(text);
    return isValid(value) ? value : null;
  } catch {
    return null;
  }
}

export function remember(key: string, value: unknown, area: StorageArea = "browser"): void {
  try {
    storageOf(area).setItem(`raftpool.${key}`, JSON.stringify(value));
  } catch {
    // The value is only lost on the next visit.
  }
}

export function forget(key: string, area: StorageArea = "browser"): void {
  try {
    storageOf(area).removeItem(`raftpool.${key}`);
  } catch {
    // As above.
  }
}
