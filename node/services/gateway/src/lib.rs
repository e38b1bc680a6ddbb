//! Payment gateways: the leader pays for sales through PayPal Payouts or Stripe Connect.
//!
//! A [`Driver`] runs one provider for one coin. The ledger decides which balances are sold and
//! which step is allowed next; the driver calls the [`Provider`] and records the result.
//!
//! | Module | Contents |
//! |---|---|
//! | `paypal`, `stripe` | The providers |
//! | `driver::reserve` | Opens the sales that are due |
//! | `driver::send` | Advances the reserved sales |
//! | `driver::reconcile` | Compares sales with the provider's list, by key |
//! | `driver::keyless` | Matches a payment by transaction ID if PayPal omits the key |
//! | `fake` | Imitates both providers for tests and the demo |
//!
//! # Invariants
//!
//! - A payment request is sent only after its attempt is committed, always with the sale's own key,
//!   and only while the provider still retains that key.
//! - Without an operator, coins return to a balance only if a sale's only effective attempt is
//!   rejected, or the provider's own record shows that the payment failed or was returned. A
//!   refund moves no coins until an operator settles it.
//! - Decisions depend on status codes and structured fields. A provider's message about a payment
//!   is never stored or logged.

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

pub use driver::{Driver, DriverDeps, Report};
pub use metrics::Metrics;
pub use money::Money;
pub use paypal::PayPal;
pub use provider::{
    Attribution, Call, ListedPayment, Listing, Payment, Provider, ProviderError, Record, Status,
};
pub use stripe::Stripe;
pub use transport::{REQUEST_TIMEOUT, Transport};
