// Validation of search parameters. Invalid ones are dropped, so a mistyped link opens the default
// page instead of breaking it.

/** The value if it is one of `known`. */
export function oneOf<T extends string>(value: unknown, known: readonly T[]): T | undefined {
  return known.find((item) => item === value);
}

/** The value if it is a whole number. */
export function whole(value: unknown): number | undefined {
  return typeof value === "number" && Number.isSafeInteger(value) ? value : undefined;
}

/**
 * Makes every validated field optional. Undefined fields are kept, because they override the raw
 * values from the URL, which would otherwise pass through.
 */
export function checked<T extends Record<string, unknown>>(fields: T): { [K in keyof T]?: T[K] } {
  return fields;
}
