//! Fee tiers, referrals and bonuses. Days are those of UTC, counted from the Unix epoch.
//!
//! Who is referred, and what the addresses of an account have together, is in no public type.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::names::{BonusPeriodName, SchemeName};
use super::{Decimal, Page};

/// What the pool gives back of its fees.
#[derive(Debug, Serialize, ToSchema)]
pub struct PoolIncentives {
    /// By rebate, the smallest first; the best one that a miner reaches counts.
    pub tiers: Vec<Tier>,
    /// Days over which the hashrate of a tier is averaged.
    pub hashrate_days: u64,
    /// Days among which the loyal ones are counted.
    pub loyalty_days: u64,
    /// Null: there are no referrals.
    pub referral: Option<ReferralTerms>,
    /// Null: no bonus is announced.
    pub bonus: Option<AnnouncedBonus>,
}

/// Reached by who has both the hashrate and the days.
#[derive(Debug, Serialize, ToSchema)]
pub struct Tier {
    /// Hashes per second, on average.
    pub hashrate_min: u64,
    /// Loyal days.
    pub days_min: u32,
    /// The part of the fee that is given back.
    pub rebate_bps: u32,
    /// What each offered scheme then costs.
    pub fees: Vec<SchemeFee>,
}

/// What a scheme costs with a rebate.
#[derive(Debug, Serialize, ToSchema)]
pub struct SchemeFee {
    /// Which.
    pub scheme: SchemeName,
    /// The full fee, which is taken first.
    pub fee_bps: u32,
    /// What the rebate leaves of it, as a ratio: "0.007500" is 0.75 %.
    pub effective_fee: String,
}

/// What a referrer gets.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReferralTerms {
    /// Its part of the fee that a referred miner paid after the rebate.
    pub commission_bps: u32,
    /// Days after the first share in which an address can be bound.
    pub bind_within_days: u64,
    /// Days that bring a commission.
    pub lasts_days: u64,
}

/// Who shares the pot, and when.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusTerms {
    /// After which the pot is shared.
    pub period: BonusPeriodName,
    /// The least part of the pool's work in the period.
    pub mark_bps: u32,
    /// The least days of the period with work, and with at least half of one's own average in it.
    pub days_min: u32,
    /// The part of the fees after rebates that fills the pot.
    pub fee_part_bps: u32,
    /// A smaller pot waits for the next period.
    pub pot_min_atomic: Decimal,
}

/// The bonus of the running period.
#[derive(Debug, Serialize, ToSchema)]
pub struct AnnouncedBonus {
    /// Who will share.
    pub rules: BonusTerms,
    /// The period's first day.
    pub first_day: u64,
    /// Its last day.
    pub last_day: u64,
    /// When that ends.
    pub ends_at_ms: u64,
    /// What the pot holds.
    pub pot_atomic: Decimal,
    /// The pool's work in the period so far.
    pub pool_work: Decimal,
    /// The work that reaches the mark so far.
    pub mark_work: Decimal,
}

/// The bonus of a period that is over.
#[derive(Debug, Serialize, ToSchema)]
pub struct PastBonus {
    /// Who could share.
    pub rules: BonusTerms,
    /// The period's first day.
    pub first_day: u64,
    /// Its last day, by which the bonus is known.
    pub last_day: u64,
    /// The pool's work in it.
    pub pool_work: Decimal,
    /// The work that reached the mark: `ceil(pool_work * mark_bps / 10000)`.
    pub mark_work: Decimal,
    /// The work of the addresses that share.
    pub shared_work: Decimal,
    /// How many these are.
    pub addresses: u64,
    /// What the pot held.
    pub pot_atomic: Decimal,
    /// What was paid of it: nothing when it was below its minimum. The rest stayed in it.
    pub paid_atomic: Decimal,
}

/// How a pot was shared, with all that is needed to compute it again.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusProof {
    /// Pot and work.
    pub bonus: PastBonus,
    /// The miners' parts.
    #[serde(flatten)]
    pub parts: Page<BonusShare>,
}

/// One miner's work and part.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusShare {
    /// The miner's address.
    pub miner: String,
    /// Its work in the period.
    pub work: Decimal,
    /// `floor(pot * work / shared_work)`, once that is paid.
    pub amount_atomic: Decimal,
}

/// A bonus in which a miner had a part.
#[derive(Debug, Serialize, ToSchema)]
pub struct MinerBonus {
    /// Pot and work of all.
    pub bonus: PastBonus,
    /// The miner's work in the period.
    pub work: Decimal,
    /// `floor(pot * work / shared_work)`; nothing when the pot was below its minimum.
    pub amount_atomic: Decimal,
}

/// What an address pays today.
#[derive(Debug, Serialize, ToSchema)]
pub struct FeeToday {
    /// The part of today's fees that comes back, by the work so far.
    pub rebate_bps: u32,
    /// What its scheme then costs.
    pub fee: SchemeFee,
    /// Fees that wait for the daily run.
    pub open_fees_atomic: Decimal,
}

/// What a miner pays, and why.
#[derive(Debug, Serialize, ToSchema)]
pub struct MinerIncentives {
    /// Rebate and fee.
    #[serde(flatten)]
    pub today: FeeToday,
    /// Whether an account owns other addresses beside it; false while incentives are off.
    pub is_counted_with_others: bool,
    /// Null while incentives are off, and when it is counted with others: only their account sees it.
    pub standing: Option<Standing>,
}

/// What tiers and bonus ask about, with today's work so far.
#[derive(Debug, Serialize, ToSchema)]
pub struct Standing {
    /// How many addresses are counted together.
    pub addresses: u32,
    /// Hashes per second, on average.
    pub hashrate: u64,
    /// Days with work, and with at least half of that average.
    pub loyal_days: u32,
    /// The rebate of the best tier that is reached; the operator may have set a better one.
    pub tier_rebate_bps: u32,
    /// The tiers that would give more, the smallest rebate first.
    pub next_tiers: Vec<NextTier>,
    /// Null: no bonus is announced.
    pub bonus: Option<BonusProgress>,
}

/// A tier that is not reached.
#[derive(Debug, Serialize, ToSchema)]
pub struct NextTier {
    /// Hashes per second that it asks for.
    pub hashrate_min: u64,
    /// Loyal days that it asks for.
    pub days_min: u32,
    /// What it gives back.
    pub rebate_bps: u32,
    /// Hashes per second that are lacking.
    pub hashrate_lacking: u64,
    /// Loyal days that are lacking.
    pub days_lacking: u32,
}

/// The running period so far. The work of held addresses does not count.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusProgress {
    /// Work in it.
    pub work: Decimal,
    /// The work that reaches the mark.
    pub mark_work: Decimal,
    /// Days that count.
    pub days: u32,
    /// Days that are needed.
    pub days_min: u32,
    /// Whether both are reached; the mark rises until the period ends.
    pub is_reached: bool,
}

/// What came of one day for a miner.
#[derive(Debug, Serialize, ToSchema)]
pub struct DayCredit {
    /// The day that is credited.
    pub day: u64,
    /// Its fees, and those of days before it that had no run.
    pub fee_atomic: Decimal,
    /// What was set aside of them.
    pub set_aside_atomic: Decimal,
    /// Whether other addresses of an account were counted with it.
    pub is_counted_with_others: bool,
    /// Hashes per second, on average; null for a day without fees, and for all but the account whose
    /// addresses were counted together.
    pub hashrate: Option<u64>,
    /// Loyal days; null with the hashrate.
    pub loyal_days: Option<u32>,
    /// The part of the fees that is given back.
    pub rebate_bps: u32,
    /// `floor(fee * rebate_bps / 10000)`, and no more than was set aside.
    pub rebate_atomic: Decimal,
    /// What it got as the payee of referrers.
    pub commission_atomic: Decimal,
}

/// A day's credit as the owning account sees it.
#[derive(Debug, Serialize, ToSchema)]
pub struct FullCredit {
    /// Fees and rebate.
    #[serde(flatten)]
    pub credit: DayCredit,
    /// How many addresses were counted together; null with the hashrate.
    pub addresses: Option<u32>,
    /// What the pool passed on to the address's referrer.
    pub to_referrer_atomic: Decimal,
    /// What the pool put into the pot.
    pub to_pot_atomic: Decimal,
}

/// Whether an address was referred, for its owner.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnReferral {
    /// Null: it was never bound to a code.
    pub binding: Option<Binding>,
    /// Until when a code is taken; null when it has one, it is too late, or there are no referrals.
    pub can_bind_until_ms: Option<u64>,
}

/// The days on which the fees of an address bring its referrer a commission.
#[derive(Debug, Serialize, ToSchema)]
pub struct Binding {
    /// The first one.
    pub first_day: u64,
    /// The last one.
    pub last_day: u64,
    /// When that ends.
    pub ends_at_ms: u64,
    /// What the referrer has got.
    pub commission_atomic: Decimal,
}

/// The body that names a referrer.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BindReferral {
    /// The code, or a link with `ref=CODE`; case, blanks and hyphens do not count.
    pub code: String,
}

/// Where an account stands, and what its code has brought.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountIncentives {
    /// Of the addresses that it owns, together; null without any, and while incentives are off.
    pub standing: Option<Standing>,
    /// The addresses that it owns.
    pub addresses: Vec<OwnedIncentives>,
    /// Null until it makes a code.
    pub referrer: Option<OwnReferrer>,
}

/// An address that an account owns.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnedIncentives {
    /// Which.
    pub address: String,
    /// Rebate and fee.
    #[serde(flatten)]
    pub today: FeeToday,
    /// Whether it was referred.
    pub referral: OwnReferral,
}

/// An account as a referrer.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnReferrer {
    /// What newcomers bind their addresses to.
    pub code: String,
    /// The address that gets the commissions.
    pub payee: String,
    /// Addresses that were ever bound to it.
    pub referred: u64,
    /// All commissions so far.
    pub earned_atomic: Decimal,
}

/// The body that says where commissions go.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChoosePayee {
    /// An address that the account follows.
    pub payee: String,
}

/// What one day brought a referrer, of all whom it referred together.
#[derive(Debug, Serialize, ToSchema)]
pub struct DayCommission {
    /// The day that is credited.
    pub day: u64,
    /// The address that got it.
    pub payee: String,
    /// The sum.
    pub amount_atomic: Decimal,
}

/// Incentives in the export of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct ExportedIncentives {
    /// Standing, referrals and code.
    #[serde(flatten)]
    pub account: AccountIncentives,
    /// Newest first, of 10,000 days at most.
    pub commissions: Vec<DayCommission>,
}
