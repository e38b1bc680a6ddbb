// The pages of accounts. Secrets of links stand in the fragment, which no server or proxy logs.

import { createRoute, lazyRouteComponent } from "@tanstack/react-router";
import { RANGES } from "@/lib/range";
import { rootRoute } from "./root";
import { checked, oneOf, whole } from "./search";

const ofGroups = ({ group, range }: Record<string, unknown>) =>
  checked({
    group: whole(group),
    range: oneOf(range, RANGES),
  });

const groupsPage = lazyRouteComponent(() => import("@/features/account/groups/page"));
const addressesPage = lazyRouteComponent(() => import("@/features/account/addresses/page"));

const offered = createRoute({
  getParentRoute: () => rootRoute,
  path: "/account",
  component: lazyRouteComponent(() => import("@/features/account/offered-frame")),
});

const own = createRoute({
  getParentRoute: () => offered,
  id: "own",
  component: lazyRouteComponent(() => import("@/features/account/own-frame")),
});

const shared = createRoute({
  getParentRoute: () => offered,
  path: "shared",
  component: lazyRouteComponent(() => import("@/features/account/shared-frame")),
});

const addresses = createRoute({ getParentRoute: () => own, path: "/", component: addressesPage });

const groups = createRoute({
  getParentRoute: () => own,
  path: "groups",
  validateSearch: ofGroups,
  component: groupsPage,
});

const notices = createRoute({
  getParentRoute: () => own,
  path: "notices",
  component: lazyRouteComponent(() => import("@/features/account/notices/page")),
});

const fees = createRoute({
  getParentRoute: () => own,
  path: "fees",
  component: lazyRouteComponent(() => import("@/features/account/fees/page")),
});

const security = createRoute({
  getParentRoute: () => own,
  path: "security",
  component: lazyRouteComponent(() => import("@/features/account/security/page")),
});

const access = createRoute({
  getParentRoute: () => own,
  path: "access",
  component: lazyRouteComponent(() => import("@/features/account/access/page")),
});

const data = createRoute({
  getParentRoute: () => own,
  path: "data",
  component: lazyRouteComponent(() => import("@/features/account/data/page")),
});

const sharedAddresses = createRoute({
  getParentRoute: () => shared,
  path: "/",
  component: addressesPage,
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
  component: lazyRouteComponent(() => import("@/features/account/entry/register-page")),
});

const forgot = createRoute({
  getParentRoute: () => offered,
  path: "forgot",
  component: lazyRouteComponent(() => import("@/features/account/entry/forgot-page")),
});

const reset = createRoute({
  getParentRoute: () => offered,
  path: "reset",
  component: lazyRouteComponent(() => import("@/features/account/entry/reset-page")),
});

const unsubscribe = createRoute({
  getParentRoute: () => offered,
  path: "unsubscribe",
  component: lazyRouteComponent(() => import("@/features/account/notices/unsubscribe-page")),
});

export const accountRoutes = offered.addChildren([
  own.addChildren([addresses, groups, notices, security, access, data, fees]),
  shared.addChildren([sharedAddresses, sharedGroups]),
  register,
  forgot,
  reset,
  unsubscribe,
]);
