//! What the providers charged the pool. It is paid in currency, so no ledger account has it.

use std::collections::BTreeMap;
use std::time::Duration;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::sales::fiat_value;
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::enums::ProviderName;
use crate::foundation::export::Month;
use crate::foundation::summary::Summary;
use crate::foundation::{Problem, Reader};

/// Minimum time between two scans of the sales.
const FEES_TTL: Duration = Duration::from_secs(1);
/// The months that began within this time are reported.
const PERIOD_MS: u64 = 365 * DAY_MS;
/// Number of sales that are in memory at once.
const BATCH_SALES: usize = 500;

/// What a provider charged for the sales of one month, including those that were returned. Stripe
/// bills separately, and reports no fees.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct ProviderFees {
    /// The month (UTC) in which the sales were paid, or else reserved, such as "2026-11".
    pub month: String,
    /// The provider.
    pub provider: ProviderName,
    /// The sum, as a decimal string in `currency`.
    pub amount: String,
    /// ISO 4217 code of the currency.
    pub currency: String,
}

/// Shares one scan between all requests.
pub(crate) struct FeesCache(Summary<Vec<ProviderFees>>);

impl Default for FeesCache {
    fn default() -> Self {
        Self(Summary::new(FEES_TTL))
    }
}

impl FeesCache {
    /// Returns the fees of the last twelve months, newest first.
    pub(crate) async fn get(
        &self,
        reader: &Reader,
        min_index: Option<u64>,
    ) -> Result<Vec<ProviderFees>, Problem> {
        Ok(self.0.get(reader, min_index, scan).await?.value.clone())
    }
}

fn scan(view: &LedgerView<'_>) -> Result<Vec<ProviderFees>, StateError> {
    let since_ms = view.time_ms()?.saturating_sub(PERIOD_MS);
    let incomplete_month = Month::of(since_ms);
    let mut sums_minor = BTreeMap::new();
    let mut sales = view.sales(None, BATCH_SALES)?;
    while sales.iter().any(|sale| sale.changed_at_ms >= since_ms) {
        for sale in sales.iter().filter(|sale| sale.attempts > 0 || sale.paid_at_ms > 0) {
            let month = Month::of(sale.paid_at_ms.max(sale.reserved_at_ms));
            let sum_minor =
                sums_minor.entry((month, sale.provider(), sale.currency.clone())).or_default();
            *sum_minor = sale.provider_fee_minor.saturating_add(*sum_minor);
        }
        sales = view.sales(sales.last().map(|sale| sale.id), BATCH_SALES)?;
    }
    Ok(sums_minor
        .into_iter()
        .rev()
        .filter(|((month, ..), _)| *month > incomplete_month)
        .map(|((month, provider, currency), sum_minor)| ProviderFees {
            month: month.to_string(),
            provider: provider.into(),
            amount: fiat_value(sum_minor, &currency),
            currency,
        })
        .collect())
}
