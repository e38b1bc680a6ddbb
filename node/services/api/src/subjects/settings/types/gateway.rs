//! The `[settings.gateway]` configuration section.

use raftpool_ledger::command::{GatewaySettings, Provider};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::values::Input::{Money, Number, SomeOf, Text};
use super::values::{SettingField, several};
use crate::foundation::choice::Choice;
use crate::foundation::input::trimmed;

/// The default spread on a sale of this amount covers PayPal's fee.
const DEFAULT_MIN_MINOR: u64 = 2_000;

/// `[settings.gateway]`
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GatewaySection {
    /// Providers that miners can choose: "paypal" and "stripe". An empty list disables sales.
    /// Buying coins may require a licence, and Stripe prohibits mining businesses without its
    /// written consent.
    #[serde(deserialize_with = "several")]
    providers: Vec<Choice<Provider>>,
    /// Three-letter code of the currency. The coin's price must be in the same currency.
    currency: String,
    /// Spread that is deducted from the price, in hundredths of a percent; at most 2000.
    spread_bps: u32,
    /// Proportional part of the fee, in hundredths of a percent; at most 2000.
    fee_bps: u32,
    /// Fixed part of the fee, in the currency's smallest unit, such as cents.
    fee_minor: u64,
    /// Minimum amount of a sale before the fee, in the currency's smallest unit. Defaults to 2000,
    /// or to `first_max_minor` if that is lower.
    min_minor: Option<u64>,
    /// Maximum amount of the first sale to a destination, in the currency's smallest unit.
    first_max_minor: u64,
    /// Maximum amount of a sale, in the currency's smallest unit.
    max_minor: u64,
    /// Maximum total of all sales per UTC day, in the currency's smallest unit.
    daily_limit_minor: u64,
    /// Sales above this amount, in the currency's smallest unit, require operator approval. With 0,
    /// every sale does.
    approval_above_minor: u64,
}

impl GatewaySection {
    /// Returns whether the section describes a pool without terms.
    pub(super) fn is_unset(&self) -> bool {
        Option::<Box<GatewaySettings>>::from(self.clone()).is_none()
    }
}

impl Default for GatewaySection {
    fn default() -> Self {
        let mut section = Self::from(None);
        section.min_minor = None;
        section
    }
}

impl From<GatewaySection> for Option<Box<GatewaySettings>> {
    /// A pool with the defaults has no terms.
    fn from(section: GatewaySection) -> Self {
        let mut providers: Vec<i32> = section.providers.into_iter().map(i32::from).collect();
        providers.sort_unstable();
        providers.dedup();
        let terms = GatewaySettings {
            providers,
            currency: trimmed(&section.currency).to_ascii_uppercase(),
            spread_bps: section.spread_bps,
            fee_bps: section.fee_bps,
            fee_minor: section.fee_minor,
            min_minor: section.min_minor.unwrap_or(DEFAULT_MIN_MINOR.min(section.first_max_minor)),
            first_max_minor: section.first_max_minor,
            max_minor: section.max_minor,
            daily_limit_minor: section.daily_limit_minor,
            approval_above_minor: section.approval_above_minor,
        };
        (terms != default_terms()).then(|| Box::new(terms))
    }
}

impl From<Option<Box<GatewaySettings>>> for GatewaySection {
    fn from(stored: Option<Box<GatewaySettings>>) -> Self {
        let terms = stored.map_or_else(default_terms, |terms| *terms);
        let providers = terms.providers().map(Choice).collect();
        Self {
            providers,
            currency: terms.currency,
            spread_bps: terms.spread_bps,
            fee_bps: terms.fee_bps,
            fee_minor: terms.fee_minor,
            min_minor: Some(terms.min_minor),
            first_max_minor: terms.first_max_minor,
            max_minor: terms.max_minor,
            daily_limit_minor: terms.daily_limit_minor,
            approval_above_minor: terms.approval_above_minor,
        }
    }
}

/// Returns the panel's form fields for the section. A dot in a key separates the section from its
/// field.
#[rustfmt::skip]
pub(super) fn fields(group: &'static str) -> Vec<SettingField> {
    const PROVIDERS: &[(&str, &str)] = &[("paypal", "PayPal"), ("stripe", "Stripe")];
    let rows = [
        ("gateway.providers", SomeOf(PROVIDERS), "Providers offered",
            "Buying coins may require a licence, and Stripe requires its written consent."),
        ("gateway.currency", Text, "Currency", "Must be the currency of the coin’s price."),
        ("gateway.spread_bps", Number(2), "Exchange fee (%)", ""),
        ("gateway.fee_bps", Number(2), "Payment fee (%)", ""),
        ("gateway.fee_minor", Money, "Fixed payment fee", ""),
        ("gateway.min_minor", Money, "Minimum payment", ""),
        ("gateway.first_max_minor", Money, "Maximum first payment", ""),
        ("gateway.max_minor", Money, "Maximum payment", ""),
        ("gateway.daily_limit_minor", Money, "Daily budget", ""),
        ("gateway.approval_above_minor", Money, "Approve payments above", ""),
    ];
    Vec::from(rows.map(|(key, input, label, hint)| {
        SettingField { group, key, input, label: label.to_owned(), hint }
    }))
}

fn default_terms() -> GatewaySettings {
    GatewaySettings {
        currency: "USD".into(),
        spread_bps: 200,
        min_minor: DEFAULT_MIN_MINOR,
        first_max_minor: 2_000,
        max_minor: 50_000,
        daily_limit_minor: 100_000,
        ..GatewaySettings::default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn pool_without_terms_shows_the_default_minimum_and_any_other_is_stored() {
        assert_eq!(json!(GatewaySection::from(None))["min_minor"], 2_000);
        for (min_minor, expected) in [(2_000, None), (500, Some(500))] {
            let section = GatewaySection::deserialize(json!({"min_minor": min_minor})).unwrap();
            let stored = Option::<Box<GatewaySettings>>::from(section);
            assert_eq!(stored.map(|terms| terms.min_minor), expected);
        }
    }
}
