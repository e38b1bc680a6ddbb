// A part of the admin panel, for the owner of the recorded pool.

import { fireEvent, screen } from "@testing-library/react";
import type { ReactNode } from "react";
import type { Read } from "@/api/panel";
import { Changes } from "@/features/panel/change";
import { recorded, recordedResponses } from "./recorded";
import { type MockResponses, renderPage, serve } from "./render";

type Options = { path?: string; operator?: Partial<Read<"/operator">> };

export function renderPanel(
  element: ReactNode,
  responses: MockResponses = {},
  options: Options = {},
) {
  const requests = serve({ ...recordedResponses(), ...responses });
  const operator = {
    ...recorded("/admin/v1/operator"),
    has_second_factor: true,
    blocked_by_second_factor: [],
    has_contact: true,
    ...options.operator,
  };
  const view = renderPage(
    <Changes operator={operator}>{element}</Changes>,
    options.path ?? "/panel",
  );
  /** The bodies that were posted to a path. */
  const posted = (path: string) =>
    requests
      .filter((request) => request.method === "POST" && request.path === `/admin/v1${path}`)
      .map(({ body }) => body);
  return { ...view, requests, posted };
}

export const set = (label: string, value: string) =>
  fireEvent.change(screen.getByLabelText(label), { target: { value } });

/** Submits the open dialog. */
export function submit(reason = "checked") {
  set("Reason", reason);
  fireEvent.submit(screen.getByLabelText("Reason"));
}
