// The public routes. Pages are loaded lazily, and their search parameters are validated here.

import { createRoute } from "@tanstack/react-router";
import { preloadedPage } from "@/app/lazy-page";
import { RANGES } from "@/lib/range";
import { accountRoutes } from "./account";
import { panelRoutes } from "./panel";
import { rootRoute } from "./root";
import { checked, oneOf, whole } from "./search";

type Search = Record<string, unknown>;
const BLOCK_STATES = ["maturing", "settled", "orphaned"] as const;
const MINER_TABS = ["workers", "earnings", "payouts", "settings"] as const;
const EARNINGS_VIEWS = ["rewards", "statement", "fees"] as const;
const ADDRESS_LENGTH_MAX = 512;

const addressIn = (value: unknown) =>
  typeof value === "string" && value.length <= ADDRESS_LENGTH_MAX ? value : undefined;

const home = createRoute({
  getParentRoute: () => rootRoute,
  path: "/",
  validateSearch: (search: Search) => checked({ range: oneOf(search.range, RANGES) }),
  component: preloadedPage(() => import("@/features/home/page")),
});

const start = createRoute({
  getParentRoute: () => rootRoute,
  path: "/start",
  validateSearch: (search: Search) => checked({ address: addressIn(search.address) }),
  component: preloadedPage(() => import("@/features/start/page")),
});

const miner = createRoute({
  getParentRoute: () => rootRoute,
  path: "/miner/$address",
  validateSearch: ({ range, tab, view }: Search) =>
    checked({
      range: oneOf(range, RANGES),
      tab: oneOf(tab, MINER_TABS),
      view: oneOf(view, EARNINGS_VIEWS),
    }),
  component: preloadedPage(() => import("@/features/miner/page")),
});

const worker = createRoute({
  getParentRoute: () => rootRoute,
  path: "/miner/$address/$worker",
  validateSearch: (search: Search) => checked({ range: oneOf(search.range, RANGES) }),
  component: preloadedPage(() => import("@/features/miner/worker-page")),
});

const blocks = createRoute({
  getParentRoute: () => rootRoute,
  path: "/blocks",
  validateSearch: (search: Search) => checked({ state: oneOf(search.state, BLOCK_STATES) }),
  component: preloadedPage(() => import("@/features/blocks/page")),
});

const block = createRoute({
  getParentRoute: () => rootRoute,
  path: "/blocks/$hash",
  validateSearch: (search: Search) => checked({ miner: addressIn(search.miner) }),
  component: preloadedPage(() => import("@/features/blocks/block-page")),
});

const payouts = createRoute({
  getParentRoute: () => rootRoute,
  path: "/payouts",
  component: preloadedPage(() => import("@/features/payouts/page")),
});

const bonus = createRoute({
  getParentRoute: () => rootRoute,
  path: "/bonus",
  validateSearch: (search: Search) => checked({ day: whole(search.day) }),
  component: preloadedPage(() => import("@/features/bonus/page")),
});

const calculator = createRoute({
  getParentRoute: () => rootRoute,
  path: "/calculator",
  component: preloadedPage(() => import("@/features/calculator/page")),
});

const status = createRoute({
  getParentRoute: () => rootRoute,
  path: "/status",
  component: preloadedPage(() => import("@/features/status/page")),
});

const reference = createRoute({
  getParentRoute: () => rootRoute,
  path: "/api",
  component: preloadedPage(() => import("@/features/reference/page")),
});

const rules = createRoute({
  getParentRoute: () => rootRoute,
  path: "/rules",
  component: preloadedPage(() => import("@/features/rules/page")),
});

const terms = createRoute({
  getParentRoute: () => rootRoute,
  path: "/terms",
  component: preloadedPage(() => import("@/features/terms/page")),
});

export const routeTree = rootRoute.addChildren([
  home,
  start,
  miner,
  worker,
  blocks,
  block,
  payouts,
  bonus,
  calculator,
  status,
  reference,
  rules,
  terms,
  accountRoutes,
  panelRoutes,
]);
