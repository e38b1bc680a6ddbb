// Decodes the compact event stream, in which a value is a patch of its predecessor.

/** New values by JSON pointer. */
type Patch = Record<string, unknown>;
type Patched = { patch?: Patch; address?: string; change?: string; items?: Patched[] };

const SUBJECTS: Record<string, string> = { blocks: "block", payouts: "payout" };

/** Returns a function that restores the full data of each event of one connection. */
export function createDecoder(): (name: string, data: unknown) => unknown {
  const latest = new Map<string, unknown>();
  const restore = (key: string, patch: Patch) => {
    let value = latest.get(key);
    for (const [pointer, part] of Object.entries(patch)) {
      value = replaced(value, pointer.split("/").slice(1), part);
    }
    latest.set(key, value);
    return value;
  };
  return (name, data) => {
    const { patch, address, items } = (data ?? {}) as Patched;
    if (patch) return restore(address ?? name, patch);
    const subject = SUBJECTS[name];
    if (!subject || !items) return data;
    return {
      items: items.map(({ patch = {}, ...item }) => ({
        ...item,
        [subject]: restore(item.change ?? name, patch),
      })),
    };
  };
}

/** Copies along the path, because earlier values are in the query cache. */
function replaced(value: unknown, [key, ...rest]: string[], part: unknown): unknown {
  if (key === undefined) return part;
  const parent = value as Record<string, unknown>;
  const copy = Array.isArray(value) ? [...value] : { ...parent };
  return Object.assign(copy, { [key]: replaced(parent[key], rest, part) });
}
