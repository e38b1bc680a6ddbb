//! Incentives: what the pool gives back of its fees, as rebates, commissions and bonuses.
//!
//! Blocks and shares cost the full fee, of which `fees` sets aside for each miner the most that the
//! `rules` could give. After midnight the `run` pays out of that by each miner's `standing`, and returns
//! the rest. So nothing is credited that was not taken, and an orphan has nothing to take back.

pub(crate) mod bonus;
pub(crate) mod consent;
pub(crate) mod fees;
mod forecast;
pub(crate) mod payees;
mod period;
mod rebates;
pub(crate) mod reclaim;
pub(crate) mod referrals;
pub(crate) mod rules;
pub(crate) mod run;
mod standing;
pub(crate) mod verify;
mod view;

pub use consent::AwaitedPayee;
pub use forecast::{Cost, Forecast};
pub use period::{Period, date_of, day_of, first_day_of_year, start_ms};
pub use raftpool_proto::ledger::{Commission, Credit, CreditPhase, Referral, Referrer};
pub use referrals::{BINDING_DAYS, LOGIN_REFERRALS_VERSION, REFERRAL_DAYS};
pub use rules::{ADDRESS_REBATES_MAX, TIERS_MAX, rebate_bps, set_aside_bps};
pub use run::MINERS_PER_STEP;
pub use standing::{HASHRATE_DAYS, LOYALTY_DAYS, Progress, Standing};
pub use view::{Bonus, BonusPart, CreditRun, NextBonus};
