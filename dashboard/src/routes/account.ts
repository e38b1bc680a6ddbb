// The pages of accounts. Secrets of links stand in the fragment, which no server or proxy logs.

import { createRoute, redirect } from "@tanstack/react-router";
import { lazyPage, preloadedPage } from "@/app/lazy-page";
import { checkAddress } from "@/lib/address";
import { RANGES } from "@/lib/range";
import { rootRoute } from "./root";
import { checked, oneOf, whole } from "./search";

const ofOverview = ({ range }: Record<string, unknown>) => checked({ range: oneOf(range, RANGES) });

const ofGroups = ({ group, range }: Record<string, unknown>) =>
  checked({
    group: whole(group),
    range: oneOf(range, RANGES),
  });

/** The address of an "Alert me" link. */
const ofAlerts = ({ track }: Record<string, unknown>) => {
  const check = typeof track === "string" ? checkAddress(track) : null;
  return checked({ track: check?.ok ? check.address : undefined });
};

const groupsPage = preloadedPage(() => import("@/features/account/groups/page"));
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

const workers = createRoute({ getParentRoute: () => own, path: "workers", component: workersPage });

const groups = createRoute({
  getParentRoute: () => own,
  path: "groups",
  validateSearch: ofGroups,
  component: groupsPage,
});

const notices = createRoute({
  getParentRoute: () => own,
  path: "notifications",
  validateSearch: ofAlerts,
  component: preloadedPage(() => import("@/features/account/notices/page")),
});

/** The page's former URL, which emails from earlier releases link to. */
const formerNotices = createRoute({
  getParentRoute: () => offered,
  path: "notices",
  beforeLoad: () => {
    throw redirect({ to: "/account/notifications", replace: true });
  },
});

const fees = createRoute({
  getParentRoute: () => own,
  path: "fees",
  component: preloadedPage(() => import("@/features/account/fees/page")),
});

const payouts = createRoute({
  getParentRoute: () => own,
  path: "payouts",
  validateSearch: ({ sale }: Record<string, unknown>) => checked({ sale: whole(sale) }),
  component: lazyPage(() => import("@/features/account/payouts/page")),
});

const security = createRoute({
  getParentRoute: () => own,
  path: "security",
  component: preloadedPage(() => import("@/features/account/security/page")),
});

const access = createRoute({
  getParentRoute: () => own,
  path: "access",
  component: preloadedPage(() => import("@/features/account/access/page")),
});

const data = createRoute({
  getParentRoute: () => own,
  path: "data",
  component: preloadedPage(() => import("@/features/account/data/page")),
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
  component: workersPage,
});

const sharedGroups = createRoute({
  getParentRoute: () => shared,
  path: "groups",
  validateSearch: ofGroups,
  component: groupsPage,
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
  getParentRoute: () => own,
  path: "verify",
  component: preloadedPage(() => import("@/features/account/notices/verify-page")),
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
  component: preloadedPage(() => import("@/features/account/notices/unsubscribe-page")),
});

export const accountRoutes = offered.addChildren([
  own.addChildren([
    overview,
    workers,
    groups,
    notices,
    verify,
    security,
    access,
    data,
    fees,
    payouts,
  ]),
  shared.addChildren([sharedOverview, sharedWorkers, sharedGroups]),
  formerNotices,
  register,
  alerts,
  forgot,
  reset,
  unsubscribe,
]);
