// The account routes. Link secrets are in the fragment, which no server or proxy logs.

import { createRoute } from "@tanstack/react-router";
import { preloadedPage } from "@/app/lazy-page";
import { checkAddress } from "@/lib/address";
import { RANGES } from "@/lib/range";
import { rootRoute } from "./root";
import { checked, oneOf, whole } from "./search";

const ofOverview = ({ range }: Record<string, unknown>) => checked({ range: oneOf(range, RANGES) });

const ofWorkers = ({ group, range }: Record<string, unknown>) =>
  checked({
    group: whole(group),
    range: oneOf(range, RANGES),
  });

/** The address of an "Alert me" link. */
const ofAlerts = ({ track }: Record<string, unknown>) => {
  const check = typeof track === "string" ? checkAddress(track) : null;
  return checked({ track: check?.ok ? check.address : undefined });
};

const workersPage = preloadedPage(() => import("@/features/account/workers/page"));
const overviewPage = preloadedPage(() => import("@/features/account/overview/page"));

const offered = createRoute({
  getParentRoute: () => rootRoute,
  path: "/account",
  component: preloadedPage(() => import("@/features/account/offered-frame")),
});

const own = createRoute({
  getParentRoute: () => offered,
  id: "own",
  component: preloadedPage(() => import("@/features/account/own-frame")),
});

const shared = createRoute({
  getParentRoute: () => offered,
  path: "shared",
  component: preloadedPage(() => import("@/features/account/shared-frame")),
});

const overview = createRoute({
  getParentRoute: () => own,
  path: "/",
  validateSearch: ofOverview,
  component: overviewPage,
});

const workers = createRoute({
  getParentRoute: () => own,
  path: "workers",
  validateSearch: ofWorkers,
  component: workersPage,
});

const notifications = createRoute({
  getParentRoute: () => own,
  path: "notifications",
  validateSearch: ofAlerts,
  component: preloadedPage(() => import("@/features/account/notifications/page")),
});

const payouts = createRoute({
  getParentRoute: () => own,
  path: "payouts",
  validateSearch: ({ sale, view }: Record<string, unknown>) =>
    checked({ sale: whole(sale), view: oneOf(view, ["fees"]) }),
  component: preloadedPage(() => import("@/features/account/payouts/page")),
});

const settings = createRoute({
  getParentRoute: () => own,
  path: "settings",
  component: preloadedPage(() => import("@/features/account/settings-page")),
});

const sharedOverview = createRoute({
  getParentRoute: () => shared,
  path: "/",
  validateSearch: ofOverview,
  component: overviewPage,
});

const sharedWorkers = createRoute({
  getParentRoute: () => shared,
  path: "workers",
  validateSearch: ofWorkers,
  component: workersPage,
});

const register = createRoute({
  getParentRoute: () => offered,
  path: "register",
  validateSearch: ofAlerts,
  component: preloadedPage(() => import("@/features/account/entry/register-page")),
});

const alerts = createRoute({
  getParentRoute: () => offered,
  path: "alerts",
  validateSearch: ofAlerts,
  component: preloadedPage(() => import("@/features/account/entry/alerts-page")),
});

const verify = createRoute({
  getParentRoute: () => offered,
  path: "verify",
  component: preloadedPage(() => import("@/features/account/notifications/verify-page")),
});

const forgot = createRoute({
  getParentRoute: () => offered,
  path: "forgot",
  component: preloadedPage(() => import("@/features/account/entry/forgot-page")),
});

const reset = createRoute({
  getParentRoute: () => offered,
  path: "reset",
  component: preloadedPage(() => import("@/features/account/entry/reset-page")),
});

const unsubscribe = createRoute({
  getParentRoute: () => offered,
  path: "unsubscribe",
  component: preloadedPage(() => import("@/features/account/notifications/unsubscribe-page")),
});

export const accountRoutes = offered.addChildren([
  own.addChildren([overview, workers, payouts, notifications, settings]),
  shared.addChildren([sharedOverview, sharedWorkers]),
  register,
  alerts,
  verify,
  forgot,
  reset,
  unsubscribe,
]);
