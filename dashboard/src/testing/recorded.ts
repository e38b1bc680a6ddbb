// Responses of a real node, for tests to build their data from. node/services/api/tests/it/recording.rs
// records them, describes the pool, and fails when they are out of date.

import type { paths as PanelPaths } from "@/api/panel-schema";
import type { paths as PublicPaths } from "@/api/schema";
import recording from "../../responses.json";

type Paths = PublicPaths & PanelPaths;
type RecordedPath = keyof typeof recording.responses;
type Body<P extends RecordedPath> = Paths[P]["get"] extends {
  responses: { 200: { content: { "application/json": infer T } } };
}
  ? T
  : never;

/** The values of `{address}`, `{worker}` and `{hash}` in the recorded paths. */
export const RECORDED = recording.parameters;

/** A copy of the response to a GET request, by its path in the OpenAPI document. */
export function recorded<P extends RecordedPath>(path: P): Body<P> {
  return responses()[path] as unknown as Body<P>;
}

/** All responses by their actual paths, for `serve`. */
export function recordedResponses(): Record<string, unknown> {
  const parameters: Record<string, string> = RECORDED;
  const fill = (path: string) => path.replace(/\{(\w+)\}/g, (_, name) => parameters[name] ?? "");
  const entries = Object.entries(responses());
  return Object.fromEntries(entries.map(([path, body]) => [fill(path), body]));
}

/** A page takes its clock from the pool, and the tests choose their times by this machine's. */
function responses() {
  const all = structuredClone(recording.responses);
  all["/api/v1/pool"].node.now_ms = Date.now();
  return all;
}
