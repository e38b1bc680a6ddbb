// The admin panel.

import { coin } from "@/coins/current";

export const count = (number: number, one: string) => `${number} ${one}${number === 1 ? "" : "s"}`;

export const frame = {
  title: "Admin panel",
  intro: "Log in with an operator account.",
  sections: "Sections",
  loaded: "Loaded",
  refresh: "Refresh",
  logOut: "Log out",
  elsewhere: "The admin panel is served at a separate address. Ask the pool owner for it.",
  noMajority:
    "This node cannot reach a majority of the nodes. Run “raftpool status” on it to see which are down. If the others are running, open the admin panel on one of them.",
  notRefreshed: "A part of this page cannot be refreshed.",
  unknown: "Section not found.",
  cancel: "Cancel",
  reason: "Reason",
  reasonKept: (isRequired: boolean) =>
    `${isRequired ? "" : "Optional. "}Kept permanently in the audit log, with your username. Give a ticket number, and no personal data.`,
  approved: "Approved in the panel",
  reasonPublic: "Visible to miners. Include no personal data.",
  nothingYet: "No results so far.",
  more: "Show more",
};

export const confirmation = {
  title: "Preview",
  outdated: "This has changed since you opened it.",
  nothingDone:
    "Nothing was done, because the pool has changed. Read the new preview, and confirm again.",
  wouldFail: (cause: string) => `This would fail. ${cause}`,
  incomplete: "Fill in all fields.",
};

export const search = {
  title: "Search results",
  label: "Search the pool",
  placeholder: "Address, transaction, worker, IP, username or email",
  submit: "Search",
  matched: "Match",
  nothing:
    "Nothing found. Try a part of an address or a worker’s name, the start of a username or a transaction ID, or a whole email address. An IP address is known while it is connected, and for a day after a rejection.",
  mistyped:
    "This address is mistyped or incomplete, or belongs to another network. To find the miner anyway, search for its first or its last ten characters.",
  emailWithheld: "Searching by email address needs the Support role.",
};

export const months = { month: "Month (UTC)", export: "Export CSV" };

export const roles = { viewer: "Viewer", support: "Support", cashier: "Cashier", owner: "Owner" };

export const columns = {
  actions: "Actions",
  address: "Address",
  amount: "Amount",
  balance: "Balance",
  by: "By",
  name: "Name",
  reason: "Reason",
  state: "Status",
  until: "Expires",
  when: "Time",
  worker: "Worker",
};

export const typed = {
  noNumber: (digits: number) =>
    `Enter a number of 0 or more, such as ${digits === 0 ? "1500" : "12.5"}.`,
  tooPrecise: (digits: number) =>
    digits === 0 ? "Enter a whole number." : `Enter at most ${count(digits, "decimal place")}.`,
  ambiguous: (readings: string[]) => `This number is ambiguous. Enter ${readings.join(" or ")}.`,
  tooLarge: "This number is too large.",
};

export const payouts = {
  title: "Payouts",
  number: (id: number) => `Payout ${id}`,
  payout: "Payout",
  payees: "Recipients",
  debit: "Debited",
  transfer: "Transfer",
  transaction: "Transaction",
  running: "Payouts are running",
  paused: "Payouts are paused",
  pause: {
    label: "Pause",
    title: "Pause payouts",
  },
  resume: { label: "Resume", title: "Resume payouts" },
  addPause: { label: "Add a pause" },
  endPause: { label: "End pause" },
  untilAllEnd: "They resume when every pause has ended.",
  pausedBy: { audit: "The audit", restore: "A restore", wallet_move: "A wallet move" },
  states: {
    reserved: "Reserved",
    signed: "Signed",
    confirmed: "Confirmed",
    released: "Cancelled",
    abandoned: "Abandoned",
  },
  waits: "Awaiting approval",
  sum: (amount: string, payees: number, symbol = coin.symbol) =>
    `${amount} ${symbol} to ${count(payees, "recipient")}`,
  minersPayFee: (debit: string) =>
    `With the network fee, ${debit} ${coin.symbol} is debited from their balances.`,
  poolPaysFee: "The pool pays the network fee.",
  moved: (amount: string) => `${amount} ${coin.symbol} moved by an operator`,
  movedTotal: (amount: string, symbol = coin.symbol) =>
    `${amount} ${symbol} of this was moved by an operator.`,
  movedBy: (amount: string, author: string, from: string, to: string) =>
    `${amount} ${coin.symbol} of this was moved by ${author} from ${from} to ${to}.`,
  movedIndirectly: (amount: string, to: string) =>
    `${amount} ${coin.symbol} of this was moved by an operator to ${to}, through a block, a bonus, fees, a returned payment or an old move. Check the audit log.`,
  approvals: (given: number, needed: number) => `${given} of ${count(needed, "approval")}`,
  approvedBy: "Approved by",
  decision: "Decision",
  decidedBy: (decision: string, author: string) => `${decision} by ${author}`,
  thePool: "the pool",
  rejected: "Rejected",
  notSent: "Not sent",
  returned: "Returned",
  another: "A second operator must also approve.",
  approve: (id: number) => ({
    label: "Approve",
    title: `Approve payout ${id}`,
  }),
  reject: (id: number) => ({
    label: "Reject",
    title: `Reject payout ${id}`,
  }),
  release: (id: number) => ({
    label: "Cancel payout",
    title: `Cancel payout ${id}`,
    dismiss: "Keep payout",
  }),
  next: "Next payout",
  nextNote: "Preview the next payout without changing anything.",
  simulate: "Simulate",
  nobody: "No miners would be paid.",
  wouldWait: "The payout would require approval.",
  incomplete: "Not all miners were checked.",
  leftOut: (miners: number) => `Excluded: ${count(miners, "miner")}`,
  leftOutReasons: {
    below_threshold: "Below minimum payout",
    held: "On hold",
    daily_limit: "Daily limit",
    quarantined: "Rejected by the wallet",
    fee_too_high: "Fee too high",
    pool_itself: "Pool’s own address",
    no_room: "Payout is full",
    gateway: "Paid through a gateway",
    moved: "Moved funds wait",
    not_planned: "Not planned",
  },
  holds: "Holds",
  noHolds: "No addresses are on hold.",
  hold: {
    label: "Hold payouts",
  },
  holdAny: "Hold an address",
  unhold: { label: "Remove hold" },
  history: "History",
  sent: "Past payouts",
  noHistory: "No payouts yet.",
};

export const miners = {
  title: "Miners",
  one: "Miner",
  back: "All miners",
  publicPage: "Public page",
  banned: "A ban applies to this miner. See “Bans” below.",
  noShares: "This address has no accepted shares on this pool.",
  changes: "Adjustments and other changes",
  none: "No miners found.",
  paid: "Paid",
  lastShare: "Last share",
  held: "On hold",
  blocks: "Blocks",
  luck: (found: number, expected: string, probability: string) =>
    `${found} found, ${Number(expected).toFixed(1)} expected (probability ${probability})`,
  terms: "Payout settings",
  threshold: "Minimum payout",
  scheme: "Scheme",
  poolDefault: "Pool default",
  get ownThreshold() {
    return `Minimum payout (${coin.symbol})`;
  },
  thresholdHint: "Leave empty to use the pool default.",
  pay: "Pay balance",
  setTerms: "Edit payout settings",
  unchanged: "Change the minimum payout or the scheme.",
  accounts: "Accounts with this address",
};

export const accounts = {
  title: "Accounts",
  one: "Account",
  back: "All accounts",
  show: "Show",
  filters: [
    ["all", "All"],
    ["operators", "Operators"],
    ["pending", "Pending"],
  ] as const,
  none: "No accounts found.",
  role: "Role",
  noRole: "None",
  factor: "2FA",
  yes: "Enabled",
  no: "Disabled",
  created: "Registered",
  active: "Active",
  suspended: "Suspended",
  pending: "Awaiting approval",
  lastActive: "Last active",
  totp: "Authenticator app",
  passkeys: "Passkeys",
  sessions: "Active sessions",
  locked: "Lockout expires",
  access: "Access",
  addresses: "Addresses",
  referralCode: "Referral code",
  referrals: (coin: string) => `Referrals (${coin})`,
  commissions: (referred: number, earned: string) => `${referred} referred, ${earned} earned`,
  noAddresses: "This account does not track any addresses.",
  owned: "Owned (verified by signature)",
  followed: "Tracked",
  own: "You cannot change your own account here. Ask another owner or use the command line.",
  ownersOnly: "Only an owner can change an operator’s account.",
  setRole: {
    label: "Change role",
  },
  suspend: {
    label: "Suspend",
  },
  resume: { label: "Reactivate" },
  approve: {
    label: "Approve",
    defaultReason: frame.approved,
  },
  unlock: { label: "Unlock" },
  logOut: {
    label: "End sessions",
  },
  resetFactors: {
    label: "Reset 2FA",
  },
  remove: {
    label: "Delete",
  },
};

export const money = {
  title: "Finance",
  groups: { miners: "Miners", pool: "Pool", sources: "Sources of funds" },
  accounts: {
    mature: "Miner balances",
    in_flight: "Sending",
    selling: "In open gateway payments",
    sold: "Sold to the pool",
    bought: "Bought from miners",
    exchanged: "Paid for in fiat",
    undistributed: "Awaiting distribution",
    immature: "Confirming blocks",
    paid: "Paid",
    network_fees: "Network fees paid",
    fees_pplns: "PPLNS fee balance",
    fees_solo: "Solo fee balance",
    fees_pps: "PPS fee balance",
    fees_fpps: "FPPS fee balance",
    reserve: "Reserve",
    rounding: "Rounding",
    donations: "Donations",
    incentives: "Set aside for incentives",
    bonus: "Bonus pool",
    fee_budget: "Set aside for network fees",
    network_fees_pool: "Network fees paid by the pool",
    losses: "Losses",
    income: "Settled blocks",
    expected: "Expected block rewards",
    deposits: "Deposits",
    reconciled: "Reconciled",
    debt: "Miner debt",
  } as Record<string, string>,
  reserve: "Reserve",
  holds: "Current balance",
  required: "Required balance",
  ruin: "Risk of ruin",
  notKnown: "Not known yet",
  noneEnough: "No amount is sufficient",
  levels: { safe: "Safe", low: "Low", exhausted: "Exhausted", stopped: "Stopped" },
  move: {
    label: "Move funds",
  },
  adjust: {
    label: "Adjust balance",
  },
  reverse: {
    label: "Reverse",
    title: "Reverse this move",
  },
  direction: "Adjustment",
  directions: { credit: "Credit the miner", debit: "Debit the miner" },
  skipWalletCheck: "Skip the wallet balance check",
  allowDebt: "Record what has already left as debt",
  from: "From",
  to: "To",
  get amount() {
    return `Amount (${coin.symbol})`;
  },
  strays: "Stray blocks",
  straysNote: "Blocks that paid the pool wallet but are not recorded in the ledger.",
  unlistedStrays: (number: number) => `The list omits ${count(number, "further block")}.`,
  noStrays: "No stray blocks.",
  block: "Block",
  height: "Height",
  acknowledge: "Acknowledge",
  distribute: {
    label: "Distribute",
    title: "Distribute a stray block",
  },
  distributeAll: {
    label: "Distribute all",
    title: "Distribute all stray blocks",
    hint: "Every unacknowledged block is distributed under one scheme. First distribute any that was found under another scheme, and acknowledge any that the pool did not mine.",
  },
  unscanned: (number: number) =>
    `This node has not scanned the last ${count(number, "stable block")}, so more stray blocks may appear.`,
  noPreview: "There is no preview to confirm.",
  rewardOf: (number: number) => `Reward of ${count(number, "block")}`,
  remaining: (number: number) => `Repeat this for the remaining ${count(number, "block")}.`,
  foundUnder: "Reward scheme",
  presumedScheme: "Automatic",
  distributedAs: "Distributed as",
  finder: "Finder's address",
  minedAt: "Mined",
  weightsAt: "Weights as of",
  credited: (number: number) => `Credited to ${count(number, "miner")}`,
  repaid: "Paid to other addresses before the restore",
  alreadyPaid: (amount: string) =>
    `${amount} ${coin.symbol} of this was already paid before the restore`,
  confirm: {
    label: "Confirm a block",
    hint: "Use this for a block that cannot settle because only one daemon has confirmed its fees. Enter the total reward, including fees, from an independent source.",
  },
  hash: "Block hash",
};

const AT_MOST_ALL = "Enter at most 100%.";

export const settings = {
  title: "Settings",
  subjects: {
    fees: "Fees",
    payouts: "Payouts",
    incentives: "Incentives",
    gateways: "Gateways",
    advanced: "Advanced",
  },
  twoApprovals:
    "Two approvals are required, so some changes, such as raising a fee or a limit, need the command line.",
  /** By key, for the settings whose limits the node states in stored units. */
  limits: {
    pplns_fee_bps: AT_MOST_ALL,
    solo_fee_bps: AT_MOST_ALL,
    pps_fee_bps: AT_MOST_ALL,
    fpps_fee_bps: AT_MOST_ALL,
    donation_bps: AT_MOST_ALL,
    pplns_window_milli: "Enter 0.001 to 100 blocks.",
    reserve_ruin_per_million: "Enter 0.0001% to 50%.",
    incentives:
      "These incentives could exceed fee income. Lower the rebates, the commission, the bonus or the donation.",
    "incentives.tiers": "A tier can require at most 90 active days.",
    "incentives.bonus.days_min":
      "The bonus can require at most 7 days of a week, or 28 of a month.",
    "incentives.bonus.mark_bps": "The minimum work for the bonus can be at most 100%.",
    "gateway.spread_bps": "Enter at most 20%.",
    "gateway.fee_bps": "Enter at most 20%.",
    "gateway.min_minor": "Must be more than the payment fees. Raise it, or lower the fees.",
    "gateway.daily_limit_minor": "Must be at least the maximum payment.",
  } as Record<string, string>,
  notSetUp: "The pool has no settings yet.",
  schemes: { pplns: "PPLNS", solo: "Solo", pps: "PPS", fpps: "FPPS" },
  unset: "Not set",
  setting: "Setting",
  before: "Before",
  after: "After",
  changed: (number: number) => `${count(number, "setting")} changed`,
  invalid: (label: string, tab: string) =>
    label === tab ? `Fix the values under ${tab}` : `Fix “${label}” under ${tab}`,
  overtaken:
    "The settings have changed since you started editing. Discard your changes to load the current values.",
  discard: "Discard",
  review: { label: "Review", title: "Change settings", submit: "Apply" },
};

export const incentives = {
  tiers: {
    title: "Fee tiers",
    note: "Tiers are based on the 30-day average hashrate and the active days in the last 90 days. The best tier that a miner qualifies for applies.",
    add: "Add tier",
    row: (number: number) => `Tier ${number}`,
  },
  addresses: {
    title: "Rebates by address",
    note: "An address’s rebate applies unless its tier gives a higher one.",
    add: "Add address",
    row: (number: number) => `Address ${number}`,
  },
  remove: "Remove",
  hashrate: "Minimum hashrate (kH/s)",
  loyalDays: "Minimum active days",
  rebate: "Rebate (% of the fee)",
  address: columns.address,
  twice: "This address already has a rebate.",
  back: (percent: string) => `${percent}% rebate`,
  tier: (percent: string, hashrate: string, days: number) =>
    `${percent}% rebate from ${hashrate} kH/s and ${count(days, "active day")}`,
  referral: {
    label: "Referral commission (%)",
    hint: "Percentage of the fee after the rebate. Set to 0 to disable referrals.",
  },
  bonus: "Bonus",
  periods: { "": "None", week: "Weekly", month: "Monthly" },
  feePart: {
    label: "Fees added to bonus pool (%)",
    hint: "Calculated after rebates. You can also fund the bonus pool under Finance.",
  },
  mark: {
    label: "Minimum work for bonus (%)",
    hint: "Percentage of the pool’s work in the period.",
  },
  days: {
    label: "Minimum days for bonus",
    hint: "With fewer than 3 days, hashrate rented for one day can also qualify.",
  },
  potMin: {
    get label() {
      return `Minimum bonus pool (${coin.symbol})`;
    },
    hint: "A smaller bonus pool rolls over to the next period.",
  },
  cost: "Estimated cost over the last 30 full days",
  reading: (miners: string) => `Reading the ledger: ${miners} miners so far.`,
  noFees: "No cost: the pool collected no fees in this period.",
  costs: [
    ["fees_atomic", "Fees collected"],
    ["rebates_atomic", "Rebates"],
    ["commissions_atomic", "Commissions"],
    ["pot_atomic", "Added to bonus pool"],
    ["total_atomic", "Total"],
    ["at_most_atomic", "Maximum (all miners with the best rebate and a referrer)"],
  ] as const,
  withRebate: "Miners with a rebate",
  of: (some: string, all: string) => `${some} of ${all}`,
};

export const audit = {
  title: "Audit log",
  none: "No changes found.",
  what: "Action",
  about: "Details",
  reversed: "Reversed",
  values: (number: number) => `Show ${count(number, "value")}`,
};
