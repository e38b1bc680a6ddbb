// Fee tiers, referrals and bonuses, which not every pool has.

const days = (count: number, kind = "") => `${count} ${kind}${count === 1 ? "day" : "days"}`;

export const tiers = {
  hashrate: "Hashrate, 30 days",
  loyalDays: "Loyal days",
  rebate: "Rebate",
  fee: "Your fee",
  fullFee: (scheme: string, fee: string) => `${scheme}, ${fee} before the rebate`,
  rebateNote: "of the fee, by the work so far",
  byOperator: "set by the operator",
  open: "Fees since the last credit",
  openNote: "credits come after midnight (UTC)",
  title: "Fee tier",
  standing: (hashrate: string, loyal: number) =>
    `${hashrate} on average over 30 days, and ${days(loyal, "loyal ")} of the last 90.`,
  next: (rebate: string) => `To a rebate of ${rebate}`,
  best: "No tier gives a better rebate.",
  lacking: (have: string, need: string, rest: string) => `${have} of ${need}: ${rest} to go`,
  reached: (have: string, need: string) => `${have} (${need} needed)`,
  days,
  withOthers:
    "This address is counted together with others. Its owner sees their standing in the account.",
  joint: "Joint standing",
  jointNote: "The addresses that this account owns reach tiers and the bonus together.",
  noneOwned: "No owned address yet",
  noneOwnedText: "Prove under Addresses that an address is yours; following it is not enough.",
  address: "Address",
} as const;

export const credits = {
  title: "Credits by day",
  note: "Days are those of UTC; every product rounds down to an atomic unit.",
  empty: "No credit yet",
  emptyText: "A day on which you paid fees is credited after midnight (UTC).",
  day: "Day",
  standing: "Standing",
  standingOf: (hashrate: string, loyal: number) => `${hashrate}, ${days(loyal, "loyal ")}`,
  withOthers: "counted with others",
  computation: "Fees × part",
  capped: (amount: string) => `limited to the ${amount} set aside`,
  commission: "Commission",
  toReferrer: "To the referrer",
  toPot: "Into the pot",
} as const;

export const bonus = {
  title: "Bonus",
  intro:
    "A pot that is shared in proportion to work. There are no places, so splitting wins nothing.",
  names: { week: "Weekly bonus", month: "Monthly bonus" },
  sharedIn: (left: string) => `shared in ${left}`,
  endsIn: (left: string) => `period ends in ${left}`,
  due: "the period has ended",
  none: "No bonus is announced",
  pot: "Pot",
  left: "Time left",
  markSoFar: "Mark so far",
  markOf: (part: string) => `${part} of the pool’s work`,
  hashes: "hashes",
  when: {
    week: "The pot is shared after each week, Monday to Sunday (UTC), in proportion to work.",
    month: "The pot is shared after each month (UTC), in proportion to work.",
  },
  mark: (part: string) => `You need at least ${part} of the pool’s work in the period.`,
  days: (count: number) =>
    `You need ${days(count)} with work, and with at least half of your own average of the period.`,
  filled: (part: string) => `${part} of the fees after rebates go into the pot.`,
  filledByOperator: "The operator fills the pot.",
  minimum: (amount: string) => `A pot below ${amount} XEL waits for the next period.`,
  excluded: "Held addresses and the pool’s own get no part.",
  all: "The pot and past bonuses",
  progress: "Toward the bonus",
  isReached: "You qualify so far",
  isNotReached: "Not reached yet",
  work: "Work, in hashes",
  steadyDays: "Days with enough work",
  past: "Past bonuses",
  noPast: "No bonus was shared yet",
  own: "Bonuses",
  period: "Period",
  addresses: "Addresses",
  paid: "Paid",
  amount: "Amount",
  computation: "Pot × work / all",
  proof: "Computation",
  formula:
    "Each part is the pot × the address’s work / the work of all who share, rounded down to an atomic unit. Hidden addresses share, and are not listed.",
  poolWork: "Work of the pool",
  markWork: (part: string) => `Mark, ${part} of it`,
  sharedWork: "Work of all who share",
  rest: "Left in the pot",
  tooSmall: (amount: string) => `The pot was below its minimum of ${amount} XEL`,
  nobody: "Nobody qualified",
  noneListed: "No address to list",
} as const;

export const referral = {
  title: "Referral",
  text: "Whoever brought you here gets a part of the pool’s fee. It costs you nothing, and neither is told who the other is.",
  invited: "You came with the referral code",
  costsNothing: "It costs you nothing.",
  afterShare: (count: number) =>
    `Within ${days(count)} of your first share, prove your address in the settings of its page and bind the code there.`,
  proveFirst: "Prove that an address is yours, then bind the code.",
  proveAndBind: "Prove this address and bind the code",
  toBind: "Bind it to your address",
  noneToBind: "None of this account’s addresses can be bound any more.",
  decline: "Forget the code",
  field: "Referral code or link",
  until: (moment: string) => `Possible until ${moment}, and only once.`,
  bind: "Bind the code",
  which: "Address to bind",
  tooLate: "This address can no longer be bound to a code.",
  bound: (day: string, amount: string) =>
    `Bound until ${day}. It has brought your referrer ${amount} XEL.`,
  wasBound: (day: string, amount: string) =>
    `Was bound until ${day}. It brought your referrer ${amount} XEL.`,
  bring: "Refer other miners",
  terms: (part: string, count: number) =>
    `For ${days(count)} you get ${part} of the fees that a miner you referred pays after the rebate.`,
  off: "The pool pays no commissions at present.",
  followFirst: "Follow an address first, under Addresses: commissions go to its balance.",
  payee: "Address that gets the commissions",
  notOwned: "You only follow this address: make sure that it is yours.",
  make: "Make my code",
  change: "Change the address",
  code: "Your code",
  link: "Your link",
  came: "Addresses that came",
  earned: "Earned",
  commissions: "Commissions by day",
  noCommission: "No commission yet",
  paidTo: "Credited to",
} as const;

export const incentiveRules = {
  title: "What you get back",
  tiers: "Can I pay a lower fee?",
  tiersText:
    "Blocks and shares cost the full fee. After midnight (UTC) the best tier that you reach gives a part of the day’s fees back to your balance.",
  measures: (average: number, loyalty: number) =>
    `Hashrate is your average over ${days(average)}. Loyal days are those of the last ${loyalty} with work, and with at least half of that average. Addresses that one account owns are counted together.`,
  hashrateFrom: "Hashrate from",
  daysFrom: "Loyal days from",
  any: "any",
  feeOf: (scheme: string) => `${scheme} fee`,
  referrals: "What do I get for bringing others?",
  binding: (count: number) =>
    `An account makes a code and a link. The newcomer proves the address and binds it to the code, once, within ${days(count)} of the first share; until then the browser remembers the code. It costs the newcomer nothing. Your own addresses bring no commission.`,
  toCode: "Get your code",
  bonus: "Who gets the bonus?",
} as const;
