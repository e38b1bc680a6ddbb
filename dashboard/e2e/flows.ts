// Every flow of the browser tests, in groups that each have a pool and a Rust test.

import { accessTests } from "./access.mjs";
import { accountTests, loginTests } from "./accounts.mjs";
import { alertTests } from "./alerts.mjs";
import { banTests } from "./bans.mjs";
import { brandingTests } from "./branding.mjs";
import { confirmationTests } from "./confirmations.mjs";
import { failoverTests } from "./failover.mjs";
import { fiatTests } from "./fiat.mjs";
import { financeTests } from "./finance.mjs";
import { firstShareTests } from "./first-share.mjs";
import { followingTests } from "./following.mjs";
import { gatewayTests } from "./gateways.mjs";
import { incentiveTests } from "./incentives.mjs";
import { invitationTests } from "./invitations.mjs";
import { languageTests } from "./languages.mjs";
import { minerTests } from "./miner.mjs";
import { otherBrowserTests } from "./other-browsers.mjs";
import { outageTests } from "./outage.mjs";
import { overviewTests } from "./overview.mjs";
import { ownershipTests } from "./ownership.mjs";
import { pageTests } from "./pages.mjs";
import { panelTests } from "./panel.mjs";
import { publicTests } from "./public.mjs";
import { recoveryTests } from "./recovery.mjs";
import { statementTests } from "./statement.mjs";
import { supportTests } from "./support.mjs";
import { translationTests } from "./translated.mjs";
import { undoTests } from "./undo.mjs";

/** Declares a flow's tests for the fixture of run.mjs. */
export type Flow = (fixture: never) => void;

export type Group = {
  /** They run in this order, so one that kills a node or moves the clock comes late. */
  flows: Record<string, Flow>;
  /** Set if the flow calls `startPool` itself. Otherwise it gets a pool that has paid once. */
  startsPool?: true;
  /** Set if it needs other browsers than Chromium, and therefore runs only when it is named. */
  isOptional?: true;
};

/**
 * Flows share a pool only to save its start, and each must also pass alone. A group can register ten
 * accounts a day, which is the limit for one network.
 */
export const GROUPS: Record<string, Group> = {
  main: {
    flows: { pages: pageTests, public: publicTests, login: loginTests, failover: failoverTests },
  },
  site: {
    flows: {
      statement: statementTests,
      "first-share": firstShareTests,
      overview: overviewTests,
      translated: translationTests,
      languages: languageTests,
      branding: brandingTests,
      outage: outageTests,
    },
  },
  users: { flows: { accounts: accountTests, alerts: alertTests } },
  days: { flows: { miner: minerTests, recovery: recoveryTests } },
  rewards: { flows: { ownership: ownershipTests, incentives: incentiveTests } },
  operators: {
    flows: {
      fiat: fiatTests,
      invitations: invitationTests,
      bans: banTests,
      finance: financeTests,
      panel: panelTests,
    },
  },
  gateways: { flows: { gateways: gatewayTests }, startsPool: true },
  access: { flows: { access: accessTests }, startsPool: true },
  undo: { flows: { undo: undoTests }, startsPool: true },
  confirmations: { flows: { confirmations: confirmationTests }, startsPool: true },
  support: { flows: { support: supportTests }, startsPool: true },
  following: { flows: { following: followingTests }, startsPool: true },
  "other-browsers": { flows: { "other-browsers": otherBrowserTests }, isOptional: true },
};
