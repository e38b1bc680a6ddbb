//! Converts between coins and money at the pool's buying price.

use raftpool_proto::command::GatewaySettings;

use super::fiat_decimals;
use crate::payments::price::NANO;
use crate::storage::arithmetic::{WHOLE_BPS, basis_points};

/// The value of an atomic unit in minor units, after the spread.
#[derive(Clone, Copy)]
pub(super) struct Rate {
    /// The price before the spread.
    pub(super) price_nano: u64,
    numerator: u128,
    denominator: u128,
}

impl Rate {
    /// Rounds the price after the spread down to a billionth.
    pub(super) fn new(terms: &GatewaySettings, price_nano: u64, one_atomic: u64) -> Self {
        let kept_bps = WHOLE_BPS.saturating_sub(terms.spread_bps);
        let nano_per_minor = NANO / 10_u64.pow(fiat_decimals(&terms.currency));
        Self {
            price_nano,
            numerator: basis_points(price_nano, kept_bps).into(),
            denominator: u128::from(one_atomic) * u128::from(nano_per_minor),
        }
    }

    /// Returns what the pool pays for coins, rounded down.
    pub(super) fn value_minor(self, amount_atomic: u64) -> u64 {
        let value = u128::from(amount_atomic) * self.numerator / self.denominator;
        u64::try_from(value).unwrap_or(u64::MAX)
    }

    /// Returns the least money that buys at least these coins.
    pub(super) fn cost_minor(self, amount_atomic: u64) -> u64 {
        let cost = (u128::from(amount_atomic) * self.numerator).div_ceil(self.denominator);
        u64::try_from(cost).unwrap_or(u64::MAX)
    }

    /// Returns the fewest coins that have this value, or `None` if no amount has.
    pub(super) fn amount_atomic(self, value_minor: u64) -> Option<u128> {
        let scaled = u128::from(value_minor).checked_mul(self.denominator)?;
        (self.numerator > 0).then(|| scaled.div_ceil(self.numerator))
    }
}
