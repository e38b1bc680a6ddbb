//! Incentives: rebates, commissions and bonuses, paid out of pool fees.
//!
//! Blocks and shares are charged the full fee, from which `fees` sets aside, per miner, the maximum
//! that the `rules` could pay. After midnight, the daily `run` pays from that amount according to
//! each miner's `tier_metrics` and returns the remainder. Only collected fees are ever credited, so
//! an orphaned block requires no clawback.

pub(crate) mod bonus;
mod forecast;
mod rebates;
pub(crate) mod referrals;
pub(crate) mod rules;
pub(crate) mod run;
mod tier_metrics;
pub(crate) mod verify;
mod view;

pub use crate::accounting::fees::set_aside_bps;
pub use crate::mining::referred::REFERRAL_DAYS;
pub use crate::storage::period::{Period, date_of, day_of, first_day_of_year, start_ms};
pub use forecast::{Cost, Forecast};
pub use raftpool_proto::ledger::{Commission, Credit, CreditPhase, Referral, Referrer};
pub use referrals::BINDING_DAYS;
pub use rules::{ADDRESS_REBATES_MAX, TIERS_MAX, rebate_bps};
pub use run::MINERS_PER_STEP;
pub use tier_metrics::{HASHRATE_DAYS, LOYALTY_DAYS, Progress, TierMetrics};
pub use view::{Bonus, BonusPart, CreditRun, NextBonus};
