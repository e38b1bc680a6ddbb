// Fee tiers, referrals and bonuses, which not every pool has.

import { coin } from "@/coins/current";

const days = (count: number) => `${count} ${count === 1 ? "day" : "days"}`;
const activeDays = (count: number) => `${count} active ${count === 1 ? "day" : "days"}`;

export const tiers = {
  hashrate: "30-day hashrate",
  loyalDays: "Active days",
  rebate: "Rebate",
  fee: "Your fee",
  fullFee: (scheme: string, fee: string) => `${scheme}, ${fee} before the rebate`,
  rebateNote: "of the fee, based on work so far",
  byOperator: "set by the operator",
  open: "Fees paid since last credit",
  openNote: (rebate: string) => `${rebate} of this is returned after midnight (UTC)`,
  title: "Fee tier",
  standing: (hashrate: string, loyal: number) =>
    `Your 30-day average hashrate is ${hashrate}, with ${activeDays(loyal)} in the last 90 days.`,
  next: (rebate: string) => `Next tier: ${rebate} rebate`,
  best: "You have the highest rebate.",
  lacking: (have: string, need: string, rest: string) => `${have} of ${need}: ${rest} to go`,
  reached: (have: string, need: string) => `${have} (${need} needed)`,
  days,
  withOthers:
    "This address is combined with other addresses. Its owner can see the combined tier in their account.",
  joint: "Your tier",
  jointNote: "All addresses that this account owns count together towards fee tiers and the bonus.",
  noneOwned: "No owned addresses yet",
  noneOwnedText:
    "Prove ownership of an address on the Overview tab. Tracking an address is not enough.",
  tracked: "Tracked addresses",
  trackedNote: "These addresses do not count towards this account’s tier.",
  address: "Address",
} as const;

export const credits = {
  title: "Daily credits",
  get note() {
    return `Days are in UTC. Amounts are rounded down to ${coin.decimals} decimal places.`;
  },
  empty: "No credits yet",
  emptyText: "Credits for each day on which you paid fees are added after midnight (UTC).",
  day: "Day",
  standing: "Activity",
  standingOf: (hashrate: string, loyal: number) => `${hashrate}, ${activeDays(loyal)}`,
  withOthers: "combined with other addresses",
  computation: "Fees × rebate rate",
  capped: (amount: string) => `capped at the ${amount} set aside`,
  commission: "Commission",
  toReferrer: "To referrer",
  toPot: "To bonus pool",
} as const;

export const bonus = {
  title: "Bonus",
  intro:
    "The bonus pool is distributed in proportion to work. There is no ranking, so splitting your hashrate across addresses gives no advantage.",
  names: { week: "Weekly bonus", month: "Monthly bonus" },
  line: (name: string, pot: string, when: string) => `${name}: ${pot}, ${when}`,
  sharedIn: (left: string) => `paid in ${left}`,
  endsIn: (left: string) => `period ends in ${left}`,
  due: "period ended",
  none: "No bonus is scheduled",
  pot: "Bonus pool",
  left: "Time left",
  markSoFar: "Minimum work so far",
  markOf: (part: string) => `${part} of the pool’s work`,
  hashes: "hashes",
  when: {
    week: "The bonus pool is distributed after each week (Monday to Sunday, UTC) in proportion to work.",
    month: "The bonus pool is distributed after each month (UTC) in proportion to work.",
  },
  mark: (part: string) => `To qualify, you need at least ${part} of the pool’s work in the period.`,
  days: (count: number) =>
    `You need ${days(count)} on which you mined at least half of your own daily average for the period.`,
  filled: (part: string) => `The bonus pool receives ${part} of the fees after rebates.`,
  filledByOperator: "The operator funds the bonus pool.",
  minimum: (amount: string) =>
    `A bonus pool below ${amount} ${coin.symbol} rolls over to the next period.`,
  excluded: "The pool’s own address is not eligible.",
  countsFrom: (day: string) => `Work counts from ${day}`,
  all: "Current and past bonuses",
  progress: "Bonus progress",
  isReached: "You currently qualify",
  isNotReached: "You do not qualify yet",
  work: "Work (hashes)",
  steadyDays: "Qualifying days",
  outOfReach: (have: string, need: string) => `${have} of ${need}: the period ends too soon`,
  past: "Past bonuses",
  noPast: "No bonuses paid yet",
  own: "Bonuses",
  period: "Period",
  addresses: "Addresses",
  paid: "Paid",
  amount: "Amount",
  computation: "Bonus pool × work / total",
  proof: "Calculation",
  get formula() {
    return `Each amount is the bonus pool × the address’s work / the total qualifying work, rounded down to ${coin.decimals} decimal places. Hidden addresses receive their bonus but are not listed.`;
  },
  poolWork: "Total pool work",
  markWork: (part: string) => `Minimum work (${part} of total)`,
  sharedWork: "Total qualifying work",
  rest: "Remaining in bonus pool",
  tooSmall: (amount: string) => `The bonus pool was below the minimum of ${amount} ${coin.symbol}`,
  nobody: "No addresses qualified",
  noneListed: "The recipients are hidden",
} as const;

export const referral = {
  title: "Referral",
  text: "Your referrer earns a portion of the pool fee at no cost to you. Neither of you can see who the other is.",
  invited: "You were referred with the code",
  costsNothing: "Using it is free.",
  inCommand:
    "The command below includes it, and it applies at the first share of an address that is new to this pool.",
  maybeApplied: "If this address’s first share included the code, it is already applied.",
  toStart: "Start mining with the code.",
  alreadyMining: "If you already mine here, prove ownership of your address and apply the code.",
  replaceable: "The code came from a miner’s login. You can replace it once.",
  howItWorks: (code: string) =>
    `Your link opens the start page with ref=${code} in the miner’s password. The code applies at the first share of an address that is new to this pool, including exchange addresses. A miner who has already started must prove ownership of the address to apply it.`,
  proveFirst: "Prove ownership of an address, then apply the code.",
  toBind: "Apply it to your address",
  noneToBind: "None of this account’s addresses is still eligible for a referral code.",
  decline: "Discard code",
  field: "Referral code or link",
  until: (moment: string) => `You can apply one code, until ${moment}.`,
  bind: "Apply code",
  which: "Apply to address",
  tooLate: "This address is no longer eligible for a referral code.",
  bound: (day: string, amount: string) =>
    `Referral active until ${day}. Your referrer has earned ${amount} ${coin.symbol}.`,
  wasBound: (day: string, amount: string) =>
    `Referral ended on ${day}. Your referrer earned ${amount} ${coin.symbol}.`,
  bring: "Refer other miners",
  terms: (part: string, count: number) =>
    `You earn ${part} of the fees that each referred miner pays after rebates, for ${days(count)}.`,
  off: "The pool does not currently pay referral commissions.",
  provePayee:
    "To add a commission address, sign with its wallet. It does not need to mine. A tracked address needs no signature.",
  payee: "Commission address",
  nextPayee: "The new commission address takes effect",
  nextPayeeCancel: "To cancel the change, save the current address again.",
  payeeSigns:
    "Changing the address later requires a signature from its wallet, or the pool operator’s help.",
  unsignedPayee: (payee: string, signer: string) =>
    `Commissions go to ${payee} only after the wallet of ${signer} signs. If that wallet cannot sign, contact the pool operator. If you did not choose this address, do not sign, and secure your account.`,
  signElsewhere: "To sign, switch this page to that wallet’s coin.",
  signature: {
    unsigned: "Awaiting your wallet’s signature",
    review: "Review and sign",
    signTitle: "Confirm commission address",
    signText:
      "Your signature sends your commissions to the address that the message names. Sign only if that address is yours.",
    submit: "Confirm address",
  },
  noPayee: "No commission address is set. Select one.",
  notOwned: "You track this address but have not proved ownership. Make sure that it is yours.",
  make: "Create referral code",
  change: "Change address",
  code: "Your code",
  link: "Your link",
  came: "Referrals",
  earned: "Earned",
  commissions: "Daily commissions",
  noCommission: "No commissions yet",
  paidTo: "Credited to",
} as const;

export const incentiveRules = {
  title: "Rebates and rewards",
  tiers: "Can I pay a lower fee?",
  tiersText:
    "The full fee is charged on blocks and shares. After midnight (UTC), part of the day’s fees is returned to your balance, based on the best tier that you qualify for.",
  measures: (average: number, loyalty: number) =>
    `Hashrate is your average over ${days(average)}. Active days are the days in the last ${loyalty} on which you mined at least half of that average. They stay active if you grow up to a thousandfold. Addresses owned by the same account are combined.`,
  hashrateFrom: "Minimum hashrate",
  daysFrom: "Minimum active days",
  any: "any",
  feeOf: (scheme: string) => `${scheme} fee`,
  referrals: "How do referrals work?",
  binding: (count: number) =>
    `Create a referral code and link in your account. The link adds the code to the miner’s password, and it applies at the first share of a new address. Within ${days(count)} of that share, the address’s owner can also apply or replace a code by proving ownership. An address has only one code, at no cost to the miner. You earn no commission on your own addresses.`,
  toCode: "Get your code",
  bonus: "Who qualifies for the bonus?",
} as const;
