//! Fee tiers, referrals and bonuses. Days are UTC days, counted from the Unix epoch.
//!
//! No public type reveals which addresses were referred, or the combined figures of an account's
//! addresses.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::enums::{BonusPeriodName, SchemeName};
use crate::foundation::dto::{Decimal, Page};

/// The pool's incentives: fee rebates, referral commissions and the bonus.
#[derive(Debug, Serialize, ToSchema)]
pub struct PoolIncentives {
    /// Fee tiers, in ascending order of rebate. The best tier that a miner qualifies for applies.
    pub tiers: Vec<Tier>,
    /// Number of days over which hashrate is averaged for tiers.
    pub hashrate_days: u64,
    /// Length of the window in which active days are counted, in days.
    pub loyalty_days: u64,
    /// Referral terms; null if referrals are disabled.
    pub referral: Option<ReferralTerms>,
    /// The current bonus; null if none is announced.
    pub bonus: Option<AnnouncedBonus>,
}

/// A fee tier. A miner must meet both the hashrate and the active-day requirement.
#[derive(Debug, Serialize, ToSchema)]
pub struct Tier {
    /// Minimum average hashrate, in hashes per second.
    pub hashrate_min: u64,
    /// Minimum number of active days.
    pub days_min: u32,
    /// Portion of the fee that is rebated.
    pub rebate_bps: u32,
    /// The resulting fee for each offered scheme.
    pub fees: Vec<SchemeFee>,
}

/// The fee of a reward scheme with a rebate applied.
#[derive(Debug, Serialize, ToSchema)]
pub struct SchemeFee {
    /// Reward scheme.
    pub scheme: SchemeName,
    /// The full fee, which is charged before the rebate.
    pub fee_bps: u32,
    /// The fee after the rebate, as a ratio: "0.007500" is 0.75%.
    pub effective_fee: String,
}

/// Terms of the referral programme.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReferralTerms {
    /// The referrer's portion of the fee that a referred miner pays after the rebate.
    pub commission_bps: u32,
    /// Number of days after an address's first share during which a referral code can be applied.
    pub bind_within_days: u64,
    /// Number of days for which a referral earns commission.
    pub lasts_days: u64,
}

/// Eligibility rules and schedule of the bonus.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusTerms {
    /// The period after which the bonus pool is distributed.
    pub period: BonusPeriodName,
    /// Minimum portion of the pool's work in the period that is required to qualify.
    pub mark_bps: u32,
    /// Minimum number of days in the period on which the miner did work, and at least half of its
    /// own average for the period.
    pub days_min: u32,
    /// Portion of the fees, after rebates, that funds the bonus pool.
    pub fee_part_bps: u32,
    /// Minimum size of the bonus pool. A smaller amount carries over to the next period.
    pub pot_min_atomic: Decimal,
}

/// The bonus for the current period.
#[derive(Debug, Serialize, ToSchema)]
pub struct AnnouncedBonus {
    /// Eligibility rules.
    pub rules: BonusTerms,
    /// First day of the period.
    pub first_day: u64,
    /// Last day of the period.
    pub last_day: u64,
    /// End time of the period.
    pub ends_at_ms: u64,
    /// Current size of the bonus pool.
    pub pot_atomic: Decimal,
    /// The pool's work in the period so far.
    pub pool_work: Decimal,
    /// Work required to qualify, based on the pool's work so far.
    pub mark_work: Decimal,
}

/// The bonus for a completed period.
#[derive(Debug, Serialize, ToSchema)]
pub struct PastBonus {
    /// Eligibility rules that applied.
    pub rules: BonusTerms,
    /// First day of the period.
    pub first_day: u64,
    /// Last day of the period, which identifies the bonus.
    pub last_day: u64,
    /// The pool's work in the period.
    pub pool_work: Decimal,
    /// Work required to qualify: `ceil(pool_work * mark_bps / 10000)`.
    pub mark_work: Decimal,
    /// Total work of the qualifying addresses. If all miners are hidden, it is null except in those
    /// addresses' own bonuses.
    pub shared_work: Option<Decimal>,
    /// Number of qualifying addresses; null wherever `shared_work` is.
    pub addresses: Option<u64>,
    /// Size of the bonus pool.
    pub pot_atomic: Decimal,
    /// Amount paid out; zero if the bonus pool was below its minimum. The remainder stayed in the
    /// bonus pool.
    pub paid_atomic: Decimal,
}

/// The distribution of a bonus, with all inputs needed to verify it.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusProof {
    /// The bonus pool and total work.
    pub bonus: PastBonus,
    /// Each miner's portion.
    #[serde(flatten)]
    pub parts: Page<BonusShare>,
}

/// One miner's work and portion of a bonus.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusShare {
    /// The miner's address.
    pub miner: String,
    /// The miner's work in the period.
    pub work: Decimal,
    /// The miner's portion, once paid: `floor(pot * work / shared_work)`.
    pub amount_atomic: Decimal,
}

/// A bonus that a miner qualified for.
#[derive(Debug, Serialize, ToSchema)]
pub struct MinerBonus {
    /// The bonus pool and total work.
    pub bonus: PastBonus,
    /// The miner's work in the period.
    pub work: Decimal,
    /// The miner's portion, `floor(pot * work / shared_work)`; zero if the bonus pool was below its
    /// minimum.
    pub amount_atomic: Decimal,
}

/// Today's fee and rebate for an address.
#[derive(Debug, Serialize, ToSchema)]
pub struct FeeToday {
    /// Portion of today's fees that will be rebated, based on the work so far.
    pub rebate_bps: u32,
    /// The resulting fee for the address's reward scheme.
    pub fee: SchemeFee,
    /// Fees that the daily incentive run has not processed yet.
    pub open_fees_atomic: Decimal,
}

/// A miner's fee, rebate and tier status.
#[derive(Debug, Serialize, ToSchema)]
pub struct MinerIncentives {
    /// Rebate and fee.
    #[serde(flatten)]
    pub today: FeeToday,
    /// Whether the address is counted together with other addresses that the same account owns;
    /// false if incentives are disabled.
    pub is_counted_with_others: bool,
    /// Tier status. Null if incentives are disabled, or if the address is counted with others, in
    /// which case only the owning account can see it.
    pub standing: Option<IncentiveProgress>,
}

/// Progress towards fee tiers and the bonus, including today's work so far.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Standing)]
pub struct IncentiveProgress {
    /// Number of addresses that are counted together.
    pub addresses: u32,
    /// Average hashrate, in hashes per second.
    pub hashrate: u64,
    /// Number of active days: days with work, and with at least half of the average hashrate of
    /// that day or a later one.
    pub loyal_days: u32,
    /// Rebate of the best tier reached. The operator may have set a higher rebate for an address.
    pub tier_rebate_bps: u32,
    /// Tiers with a higher rebate, in ascending order of rebate.
    pub next_tiers: Vec<NextTier>,
    /// Progress towards the bonus; null if none is announced.
    pub bonus: Option<BonusProgress>,
}

/// A tier that has not been reached yet.
#[derive(Debug, Serialize, ToSchema)]
pub struct NextTier {
    /// Required hashrate, in hashes per second.
    pub hashrate_min: u64,
    /// Required number of active days.
    pub days_min: u32,
    /// Rebate of the tier.
    pub rebate_bps: u32,
    /// Additional hashrate needed, in hashes per second.
    pub hashrate_lacking: u64,
    /// Additional active days needed.
    pub days_lacking: u32,
}

/// Progress in the current bonus period. Work of addresses on hold does not count.
#[derive(Debug, Serialize, ToSchema)]
pub struct BonusProgress {
    /// Work in the period so far.
    pub work: Decimal,
    /// Work required to qualify.
    pub mark_work: Decimal,
    /// Number of qualifying days so far.
    pub days: u32,
    /// Required number of qualifying days.
    pub days_min: u32,
    /// Whether both requirements are met. The required work rises until the period ends.
    pub is_reached: bool,
}

/// A miner's incentive credits for one day.
#[derive(Debug, Serialize, ToSchema)]
pub struct DayCredit {
    /// The credited day.
    pub day: u64,
    /// Fees of that day, and of earlier days that had no daily incentive run.
    pub fee_atomic: Decimal,
    /// Portion of those fees that was set aside for incentives.
    pub set_aside_atomic: Decimal,
    /// Whether the address was counted together with other addresses of an account.
    pub is_counted_with_others: bool,
    /// Average hashrate, in hashes per second. Null for a day without fees. If addresses were
    /// counted together, it is null for everyone except the owning account.
    pub hashrate: Option<u64>,
    /// Number of active days; null if `hashrate` is null.
    pub loyal_days: Option<u32>,
    /// Portion of the fees that is rebated.
    pub rebate_bps: u32,
    /// The rebate: `floor(fee * rebate_bps / 10000)`, limited to the amount set aside.
    pub rebate_atomic: Decimal,
    /// Referral commissions paid to this address.
    pub commission_atomic: Decimal,
}

/// A day's incentive credits, with the details that only the owning account can see.
#[derive(Debug, Serialize, ToSchema)]
pub struct FullCredit {
    /// Fees and rebate.
    #[serde(flatten)]
    pub credit: DayCredit,
    /// Number of addresses that were counted together; null if `hashrate` is null.
    pub addresses: Option<u32>,
    /// Commission that the pool paid to the address's referrer.
    pub to_referrer_atomic: Decimal,
    /// Amount that the pool added to the bonus pool.
    pub to_pot_atomic: Decimal,
}

/// Referral status of an address, visible to its owner.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnReferral {
    /// The referral; null if no referral code has ever been applied.
    pub binding: Option<Binding>,
    /// Deadline for applying a referral code; null if the owner has already applied one, the
    /// deadline has passed, or referrals are disabled. A code from a miner's login can be replaced.
    pub can_bind_until_ms: Option<u64>,
}

/// The period during which an address's fees earn its referrer a commission.
#[derive(Debug, Serialize, ToSchema)]
pub struct Binding {
    /// First day of the period.
    pub first_day: u64,
    /// Last day of the period.
    pub last_day: u64,
    /// End time of the period.
    pub ends_at_ms: u64,
    /// Commission that the referrer has earned so far.
    pub commission_atomic: Decimal,
}

/// Request body for applying a referral code.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BindReferral {
    /// The code, or a link that contains `ref=CODE`. Case, spaces and hyphens are ignored.
    pub code: String,
}

/// An account's tier status and referral earnings.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountIncentives {
    /// Combined tier status of the addresses that the account owns; null if it owns none or
    /// incentives are disabled.
    pub standing: Option<IncentiveProgress>,
    /// The addresses that the account owns.
    pub addresses: Vec<OwnedIncentives>,
    /// Referrer details; null until the account creates a referral code.
    pub referrer: Option<OwnReferrer>,
}

/// Incentives of an address that an account owns.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnedIncentives {
    /// Wallet address.
    pub address: String,
    /// Rebate and fee.
    #[serde(flatten)]
    pub today: FeeToday,
    /// Referral status of the address.
    pub referral: OwnReferral,
}

/// An account's referral code and earnings.
#[derive(Debug, Serialize, ToSchema)]
pub struct OwnReferrer {
    /// The referral code that new miners apply to their addresses.
    pub code: String,
    /// The address that receives the commissions in this coin; empty if none has been chosen or it
    /// was removed from the account.
    pub payee: String,
    /// The address that replaces `payee` after the delay; null if no change is pending.
    pub next_payee: Option<String>,
    /// Time at which `next_payee` takes effect, unless it is still in `unsigned_payees`.
    pub next_payee_from_ms: Option<u64>,
    /// The new payees that await a signature, if they or their signers are addresses of this coin.
    pub unsigned_payees: Vec<UnsignedPayee>,
    /// Total number of addresses that have applied the code.
    pub referred: u64,
    /// Total commissions earned.
    pub earned_atomic: Decimal,
}

/// A new commission address that has no effect until a wallet signs for it.
#[derive(Debug, Serialize, ToSchema)]
pub struct UnsignedPayee {
    /// The new address.
    pub payee: String,
    /// The address whose wallet must sign: the previous payee, or that of another coin if the new
    /// address is the first in its coin.
    pub signer: String,
    /// Whether the signer is an address of this coin; otherwise, sign through its own coin's endpoints.
    pub can_sign_here: bool,
}

/// Request body for confirming a new commission address.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignedPayee {
    /// The new address.
    pub payee: String,
    /// The challenge, exactly as it was issued.
    pub text: String,
    /// The signer's signature, as the wallet returned it.
    pub signature: String,
}

/// Request body of `POST /admin/v1/users/confirm-payee`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PayeeConfirmation {
    pub author: String,
    pub reason: String,
    /// Username.
    pub name: String,
    /// The new commission address that the account has chosen, in any coin.
    pub payee: String,
}

/// Request body for choosing the address that receives commissions.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChoosePayee {
    /// An address of this coin that the account tracks.
    pub payee: String,
}

/// A referrer's total commission from all referrals for one day.
#[derive(Debug, Serialize, ToSchema)]
pub struct DayCommission {
    /// The credited day.
    pub day: u64,
    /// The address that received the commission.
    pub payee: String,
    /// Total commission.
    pub amount_atomic: Decimal,
}

/// The incentives section of an account export.
#[derive(Debug, Serialize, ToSchema)]
pub struct ExportedIncentives {
    /// Tier status, referrals and referral code.
    #[serde(flatten)]
    pub account: AccountIncentives,
    /// Daily commissions, newest first; at most 10,000 days.
    pub commissions: Vec<DayCommission>,
}

/// Whether a referral code can be used.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReferralCodeStatus {
    /// Whether the pool offers referrals and the code belongs to an active account.
    pub is_valid: bool,
    /// Whether `ref=CODE` in a miner's login applies the code to a new address. It equals
    /// `is_valid`.
    pub applies_at_login: bool,
}
