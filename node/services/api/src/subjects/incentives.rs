//! Fee tiers, referrals and bonuses.

pub(crate) mod forecast;
pub(crate) mod public;
pub(crate) mod readers;
pub(crate) mod referral_code;
pub mod types;
