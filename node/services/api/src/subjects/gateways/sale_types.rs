//! Payment gateway types for accounts: terms, payout methods and receipts.
//!
//! Fiat amounts are decimal strings in whole units of the currency, such as "12.34" or "1800".

use raftpool_ledger::StateError;
use raftpool_ledger::sales::{Quote, Sale, fiat_value, is_rejected};
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{ProviderName, SaleStateName};
use crate::foundation::dto::number::time_ms;

/// The terms on which the pool buys the coin. Amounts are decimal strings in `currency`, and the
/// limits apply to the amount before the fee.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayTerms {
    /// The providers that the pool offers.
    pub providers: Vec<ProviderName>,
    /// ISO 4217 code of the currency.
    pub currency: String,
    /// Price of one coin before the spread, in billionths of the currency; null if there is no
    /// current price, in which case nothing is sold.
    pub price_nano: Option<Decimal>,
    /// The spread, which is deducted from the price.
    pub spread_bps: u32,
    /// The proportional part of the fee.
    pub fee_bps: u32,
    /// The fixed part of the fee.
    pub fixed_fee: String,
    /// Minimum amount of a sale.
    pub minimum: String,
    /// Maximum amount of a sale.
    pub maximum: String,
    /// Maximum amount of the first sale to a destination.
    pub first_maximum: String,
    /// Maximum total of all miners' sales per UTC day.
    pub daily_limit: String,
}

/// How the addresses that an account owns are paid.
#[derive(Debug, Serialize, ToSchema)]
pub struct PayoutMethods {
    /// The pool's terms; null if it offers no payment gateway for the coin.
    pub terms: Option<GatewayTerms>,
    /// One item for each owned address.
    pub items: Vec<PayoutMethod>,
}

/// How one address is paid.
#[derive(Debug, Serialize, ToSchema)]
pub struct PayoutMethod {
    /// The miner's address.
    pub address: String,
    /// The chosen provider; null if the address is paid on chain.
    pub provider: Option<ProviderName>,
    /// The PayPal email address or the Stripe account ID; null without a provider, or if this node
    /// cannot decrypt it.
    pub destination: Option<String>,
    /// End of the waiting period; null once it is over.
    pub effective_at_ms: Option<u64>,
    /// Whether the balance waits for that time, as after a restore. Otherwise the address is paid on
    /// chain until then.
    pub is_balance_waiting: bool,
    /// Whether the address is paid on chain until its wallet signs for the destination.
    pub awaits_signature: bool,
    /// The time until which the balance waits for that signature instead, because payments through
    /// the provider were stopped; null if it does not wait.
    pub wallet_payouts_from_ms: Option<u64>,
    /// The sale that is due now; null if there is none.
    pub quote: Option<SaleQuote>,
    /// Why no sale is due: `no_destination`, `not_offered`, `pending`, `unsigned`, `paused`,
    /// `held`, `open`, `waiting`, `no_price`, `no_funds`, `daily_limit` or `below_minimum`; null if
    /// one is due.
    pub obstacle: Option<String>,
}

/// A sale at the current price.
#[derive(Debug, Serialize, ToSchema)]
pub struct SaleQuote {
    /// Amount of the coin.
    pub amount_atomic: Decimal,
    /// Amount that the miner would receive, in the currency of the terms.
    pub net: String,
}

/// The public part of a sale, without its destination and its fiat amounts.
#[derive(Debug, Serialize, ToSchema)]
pub struct MinerSale {
    /// Sale ID. Used as the pagination cursor.
    pub id: u64,
    /// The provider that makes the payment.
    pub provider: ProviderName,
    /// Status of the sale.
    pub status: SaleStateName,
    /// Whether it is `returned` because an operator rejected it.
    #[serde(default)]
    pub is_rejected: bool,
    /// Amount of the coin.
    pub amount_atomic: Decimal,
    /// Time at which the coins were taken from the balance.
    pub reserved_at_ms: u64,
}

impl From<Sale> for MinerSale {
    fn from(sale: Sale) -> Self {
        Self {
            id: sale.id,
            provider: sale.provider().into(),
            status: sale.state().into(),
            is_rejected: is_rejected(&sale),
            amount_atomic: sale.amount_atomic.into(),
            reserved_at_ms: sale.reserved_at_ms,
        }
    }
}

/// A sale of a miner's balance to the pool. Fiat amounts are decimal strings in `currency`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SaleReceipt {
    /// Sale ID.
    pub id: u64,
    /// The miner's address.
    pub address: String,
    /// The provider that makes the payment.
    pub provider: ProviderName,
    /// Status of the sale.
    pub status: SaleStateName,
    /// Whether it is `returned` because an operator rejected it.
    #[serde(default)]
    pub is_rejected: bool,
    /// Amount of the coin.
    pub amount_atomic: Decimal,
    /// ISO 4217 code of the currency.
    pub currency: String,
    /// Price of one coin before the spread, in billionths of the currency; null for a sale that was
    /// recovered from the provider's records.
    pub price_nano: Option<Decimal>,
    /// The spread that was deducted from the price.
    pub spread_bps: u32,
    /// Value of the coins after the spread.
    pub gross: String,
    /// The pool's fee.
    pub fee: String,
    /// Amount that the miner receives if the sale is paid.
    pub net: String,
    /// Time at which the coins were taken from the balance.
    pub reserved_at_ms: u64,
    /// Time at which the sale entered its status.
    pub changed_at_ms: u64,
    /// Time at which the sale was recorded as paid; null if it never was.
    pub paid_at_ms: Option<u64>,
    /// The provider's ID of the payment; null until it is known.
    pub provider_id: Option<String>,
    /// Why the sale has its status; may be empty.
    pub reason: String,
    /// The money that has come back since the sale was paid, oldest first.
    pub refunds: Vec<SaleRefund>,
}

/// Money of a paid sale that the recipient or the provider has sent back.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SaleRefund {
    /// The amount, in the sale's currency.
    pub amount: String,
    /// Time at which the pool learned of it.
    pub reported_at_ms: u64,
    /// Time at which an operator settled it; null until then.
    pub settled_at_ms: Option<u64>,
    /// Amount of the coin that was credited for it.
    pub credited_atomic: Decimal,
}

/// Request body of `PUT /api/v1/account/addresses/{address}/payout-method`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChoosePayoutMethod {
    /// The provider.
    pub provider: ProviderName,
    /// For PayPal: the email address of the PayPal account.
    #[serde(default)]
    pub email: Option<String>,
    /// For Stripe: the ticket of a completed onboarding.
    #[serde(default)]
    pub ticket: Option<String>,
}

/// Request body of `POST /api/v1/account/addresses/{address}/stripe-onboarding`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct StartOnboarding {
    /// Two-letter ISO 3166 code of the miner's country; defaults to the pool's country.
    #[serde(default)]
    pub country: Option<String>,
    /// The ticket of an earlier onboarding, to continue it.
    #[serde(default)]
    pub ticket: Option<String>,
}

/// A link to Stripe's onboarding form.
#[derive(Serialize, ToSchema)]
pub struct OnboardingLink {
    /// The link, which works once and for a few minutes.
    pub url: String,
    /// Identifies the Stripe account in later requests of the same user.
    pub ticket: String,
}

/// The section of an account export about payment gateways.
#[derive(Debug, Serialize, ToSchema)]
pub struct ExportedSales {
    /// The payout method of each owned address.
    pub methods: Vec<PayoutMethod>,
    /// The account's sales from its addresses.
    pub sales: Vec<SaleReceipt>,
}

impl GatewayTerms {
    /// Returns the current terms, or `None` if no provider is offered.
    pub(crate) fn read(view: &LedgerView<'_>, now_ms: u64) -> Result<Option<Self>, StateError> {
        let terms = view.gateway_settings()?;
        let providers: Vec<_> = terms.providers().map(ProviderName::from).collect();
        if providers.is_empty() {
            return Ok(None);
        }
        let price = view.current_price(now_ms)?;
        let price = price.filter(|price| price.currency == terms.currency);
        let value = |minor| fiat_value(minor, &terms.currency);
        Ok(Some(Self {
            providers,
            currency: terms.currency.clone(),
            price_nano: price.map(|price| price.price_nano.into()),
            spread_bps: terms.spread_bps,
            fee_bps: terms.fee_bps,
            fixed_fee: value(terms.fee_minor),
            minimum: value(terms.min_minor),
            maximum: value(terms.max_minor),
            first_maximum: value(terms.first_max_minor),
            daily_limit: value(terms.daily_limit_minor),
        }))
    }
}

impl SaleQuote {
    pub(crate) fn new(quote: Quote, currency: &str) -> Self {
        Self {
            amount_atomic: quote.amount_atomic.into(),
            net: fiat_value(quote.net_minor, currency),
        }
    }
}

impl From<Sale> for SaleReceipt {
    fn from(sale: Sale) -> Self {
        let value = |minor| fiat_value(minor, &sale.currency);
        let refunds = sale.refunds.iter().map(|refund| SaleRefund {
            amount: value(refund.amount_minor),
            reported_at_ms: refund.reported_at_ms,
            settled_at_ms: time_ms(refund.settled_at_ms),
            credited_atomic: refund.credited_atomic.into(),
        });
        Self {
            refunds: refunds.collect(),
            id: sale.id,
            provider: sale.provider().into(),
            status: sale.state().into(),
            is_rejected: is_rejected(&sale),
            amount_atomic: sale.amount_atomic.into(),
            price_nano: (sale.price_nano > 0).then(|| sale.price_nano.into()),
            spread_bps: sale.spread_bps,
            gross: value(sale.fee_minor.saturating_add(sale.net_minor)),
            fee: value(sale.fee_minor),
            net: value(sale.net_minor),
            reserved_at_ms: sale.reserved_at_ms,
            changed_at_ms: sale.changed_at_ms,
            paid_at_ms: time_ms(sale.paid_at_ms),
            address: sale.miner,
            currency: sale.currency,
            provider_id: Some(sale.provider_id).filter(|id| !id.is_empty()),
            reason: sale.reason,
        }
    }
}
