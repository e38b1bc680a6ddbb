//! Sales, in which the pool buys a miner's balance and pays through a payment gateway (guarantee
//! P3).
//!
//! The request and its idempotency key are fixed when a sale is reserved, and every call that could
//! create the payment is recorded beforehand. Coins return to a balance only on proof that nothing
//! was paid, or by an operator's decision. Fiat amounts are stored in the sale and never enter the
//! journal.

pub(crate) mod approval;
mod daily_limit;
pub(crate) mod destination;
mod fiat;
pub(crate) mod funds;
pub(crate) mod gateway;
mod idempotency;
pub(crate) mod inherited;
pub(crate) mod progress;
mod quote;
mod rate;
pub(crate) mod refund;
mod rejection;
pub(crate) mod reservation;
pub(crate) mod restore;
pub(crate) mod settings;
pub(crate) mod transition;
pub(crate) mod verify;
mod view;

pub use approval::ApprovedSale;
pub use destination::awaits_signature;
pub use fiat::{WHOLE_CURRENCIES, fiat_decimals, fiat_value, format_fiat, parse_fiat};
pub use gateway::DIFFERENCES_MAX;
pub use idempotency::key_prefix;
pub use inherited::REVIEW_BATCH_MAX;
pub use progress::{SaleStep, UNCLAIMED_MS_MAX, retry_window_ms};
pub use quote::{DueSale, OPEN_SALES_MAX, Quote};
pub use raftpool_proto::ledger::{Destination, Gateway, GatewayEvent, Refund, Sale};
pub use refund::{refunded_minor, unsettled_refund};
pub use settings::{are_terms_worse, highest_charge_bps};

use raftpool_proto::command::{Provider, SaleState};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::outcome::Rejection;
use crate::storage::version::Rule;

pub const PROVIDERS: [Provider; 2] = [Provider::Paypal, Provider::Stripe];

/// Returns the provider's identifier in the API, the configuration and the CLI.
pub fn provider_name(provider: Provider) -> &'static str {
    match provider {
        Provider::Unspecified => "unspecified",
        Provider::Paypal => "paypal",
        Provider::Stripe => "stripe",
    }
}

/// Returns the provider's display name.
pub fn provider_title(provider: Provider) -> &'static str {
    match provider {
        Provider::Unspecified => "an unknown provider",
        Provider::Paypal => "PayPal",
        Provider::Stripe => "Stripe",
    }
}

/// Parses a provider identifier, ignoring case.
pub fn parse_provider(name: &str) -> Option<Provider> {
    let has_name = |it: &Provider| provider_name(*it).eq_ignore_ascii_case(name.trim());
    PROVIDERS.into_iter().find(has_name)
}

/// Returns the state's identifier in the API and the CLI.
pub fn state_name(state: SaleState) -> &'static str {
    match state {
        SaleState::Unspecified => "unspecified",
        SaleState::Reserved => "reserved",
        SaleState::Sending => "sending",
        SaleState::Sent => "sent",
        SaleState::Unknown => "unknown",
        SaleState::Paid => "paid",
        SaleState::Returned => "returned",
        SaleState::Reversed => "reversed",
    }
}

/// Returns whether the sale's coins are neither sold nor returned to the balance.
pub fn is_open(sale: &Sale) -> bool {
    use SaleState::{Reserved, Sending, Sent, Unknown};
    matches!(sale.state(), Reserved | Sending | Sent | Unknown)
}

/// Returns whether the sale needs an operator's approval before it can be sent.
pub fn awaits_approval(sale: &Sale) -> bool {
    sale.state() == SaleState::Reserved && sale.needs_approval && sale.approval.is_none()
}

/// Returns whether the sale has ended with an operator's rejection. One that turned out to have
/// been paid nevertheless has not.
pub fn is_rejected(sale: &Sale) -> bool {
    sale.is_rejected && sale.state() == SaleState::Returned && sale.paid_at_ms == 0
}

/// Returns the value after the spread and before the pool's fee, to which the limits apply.
fn gross_minor(sale: &Sale) -> u64 {
    sale.net_minor.saturating_add(sale.fee_minor)
}

fn check_provider(number: i32) -> Result<Provider, Rejection> {
    let known = PROVIDERS.into_iter().find(|it| i32::from(*it) == number);
    known.ok_or_else(|| invalid("provider", "must be paypal or stripe"))
}

/// Records an action in the audit log, with the sale that it concerns, if any.
pub(crate) fn record_audit(
    draft: &mut Draft<'_>,
    (command, event): (&str, GatewayEvent),
    sale: Option<&Sale>,
    summary: String,
    reason: &str,
) -> Result<(), CommandError> {
    let mut entry =
        row::GatewayAudit { action: command.to_owned(), summary, ..row::GatewayAudit::default() };
    if draft.has_rule(Rule::NamedActions)? {
        entry.set_event(event);
        if let Some(sale) = sale {
            (entry.miner, entry.amount_atomic) = (sale.miner.clone(), sale.amount_atomic);
        }
    }
    Ok(audit(draft, reason, row::audit::Change::Gateway(entry))?)
}

/// Describes a sale, such as "sale 7 (12.34 USD through PayPal)".
pub(crate) fn describe(sale: &Sale) -> String {
    let net = format_fiat(sale.net_minor, &sale.currency);
    let provider = provider_title(sale.provider());
    format!("sale {} ({net} through {provider})", sale.id)
}
