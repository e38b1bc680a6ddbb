// Downloads a CSV file that the node sends in parts, each naming the next in its Link header.

import { fetchFromAnyNode, fetchFromOrigin, problemOf } from "./client";
import { withShownAccount } from "./privacy";

/** A part has up to 10,000 rows, and the visitor's link may be slow. */
const PART_TIMEOUT_MS = 120_000;
const RETRIES_MAX = 5;
const RETRY_AFTER_MAX_S = 60;

/**
 * Returns the node's name for the file, and its parts with a single header row. Only the page's own
 * origin gets the session that a private file needs.
 */
export async function readCsv(
  path: string,
  isPrivate: boolean,
): Promise<{ name: string; parts: Blob[] }> {
  const parts: Blob[] = [];
  for (let url = new URL(path, location.origin); ;) {
    const response = await fetchPart(url, isPrivate ? fetchFromOrigin : fetchFromAnyNode);
    const text = await response.text();
    parts.push(new Blob([parts.length === 0 ? text : text.slice(text.indexOf("\n") + 1)]));
    const next = response.headers.get("link")?.match(/<([^>]*)>; rel="next"/)?.[1];
    if (next === undefined) {
      const name = response.headers.get("content-disposition")?.match(/filename="(.+)"/)?.[1];
      return { name: name ?? url.pathname.replace(/.*\//, ""), parts };
    }
    url = new URL(next, url);
  }
}

/** A long history can reach the rate limit, or find the node busy with other downloads. */
async function fetchPart(url: URL, send: typeof fetchFromAnyNode): Promise<Response> {
  const headers = send === fetchFromOrigin ? withShownAccount(new Headers()) : {};
  for (let retries = 0; ; retries += 1) {
    const response = await send(new Request(url, { headers }), PART_TIMEOUT_MS);
    if (response.ok) return response;
    const seconds = Number(response.headers.get("retry-after") ?? Number.NaN);
    if (retries === RETRIES_MAX || !(seconds <= RETRY_AFTER_MAX_S)) {
      throw problemOf(response.status, await response.json().catch(() => undefined));
    }
    await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
  }
}
