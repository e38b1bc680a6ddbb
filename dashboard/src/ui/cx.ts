/** Joins class names, skipping falsy values. */
export function cx(...names: unknown[]): string {
  return names
    .filter((name) => typeof name === "string")
    .filter(Boolean)
    .join(" ");
}
