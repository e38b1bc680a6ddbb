//! The coin's price in a fiat currency.

use raftpool_ledger::command;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;

/// The price of one coin in a fiat currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Price {
    /// ISO 4217 code of the currency, such as "USD".
    pub currency: String,
    /// Price of one whole coin, in billionths of the currency.
    pub price_nano: Decimal,
    /// Time at which the price was observed or set.
    pub set_at_ms: u64,
    /// Time from which the price must no longer be used.
    pub expires_at_ms: u64,
}

impl From<command::Price> for Price {
    fn from(price: command::Price) -> Self {
        Self {
            currency: price.currency,
            price_nano: price.price_nano.into(),
            set_at_ms: price.set_at_ms,
            expires_at_ms: price.expires_at_ms,
        }
    }
}

impl From<Price> for command::Price {
    fn from(price: Price) -> Self {
        Self {
            currency: price.currency,
            // On overflow, saturate: the ledger rejects `u64::MAX` as out of range.
            price_nano: u64::try_from(price.price_nano.0).unwrap_or(u64::MAX),
            set_at_ms: price.set_at_ms,
            expires_at_ms: price.expires_at_ms,
        }
    }
}

/// Response of `GET /admin/v1/price`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PriceStatus {
    /// The price in use.
    pub current: Option<Price>,
    /// The last accepted price of the feed, which may have expired.
    pub feed: Option<Price>,
    /// A later price of the feed that waits for an operator.
    pub held: Option<Price>,
    /// The manual price, which may have expired.
    pub manual: Option<Price>,
}

/// Request body of `POST /admin/v1/price`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceRequest {
    /// Author of the change; the admin panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The change.
    pub change: PriceChange,
}

/// An operator's change of the price.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum PriceChange {
    /// Set a manual price.
    Set {
        /// ISO 4217 code of the currency.
        currency: String,
        /// Price of one whole coin, in billionths of the currency.
        price_nano: Decimal,
        /// Time for which the price is valid.
        lifetime_ms: u64,
        /// Whether to set it although it is far from the last known price, or in another currency.
        #[serde(default)]
        is_confirmed: bool,
    },
    /// Accept this held price.
    Accept(Price),
    /// Remove the manual price.
    Clear,
}
