//! Payment gateways: the leader pays for sales through PayPal Payouts or Stripe Connect.
//!
//! A [`Driver`] runs one provider for one coin. The ledger decides what is sold and what may happen
//! next; the driver calls the [`Provider`] and records what it learns. A request that can create a
//! payment is sent only after its attempt is committed, and always with the sale's own key.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod driver;
pub mod fake;
mod metrics;
mod money;
mod paypal;
mod provider;
mod stripe;
mod transport;

pub use driver::{Alarm, AlarmKind, Driver, DriverParts};
pub use metrics::Metrics;
pub use money::Money;
pub use paypal::PayPal;
pub use provider::{
    Attribution, Call, Listed, Listing, Payment, Provider, ProviderError, Record, Status,
};
pub use stripe::Stripe;
pub use transport::{REQUEST_TIMEOUT, Transport};

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
const DAY_MS: u64 = 24 * HOUR_MS;
