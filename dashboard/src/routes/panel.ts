// The operators' panel, which has a layout and a listener of its own.

import { createRoute } from "@tanstack/react-router";
import { lazyPage } from "@/app/lazy-page";
import { RANGES } from "@/lib/range";
import { rootRoute } from "./root";
import { checked, oneOf } from "./search";

/** The router reads digits as a number. */
const textOf = (value: unknown) =>
  typeof value === "string" || typeof value === "number" ? String(value) : undefined;

const panel = createRoute({
  getParentRoute: () => rootRoute,
  path: "/panel",
  validateSearch: ({ q, id, tab, range }: Record<string, unknown>) =>
    checked({ q: textOf(q), id: textOf(id), tab: textOf(tab), range: oneOf(range, RANGES) }),
  component: lazyPage(() => import("@/features/panel/page")),
});

const section = createRoute({
  getParentRoute: () => panel,
  path: "$section",
});

export const panelRoutes = panel.addChildren([section]);
