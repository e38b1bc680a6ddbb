//! PayPal's transaction history: payouts, and the reversals and refunds that refer to them.
//!
//! A row's `custom_field` is optional, and PayPal documents it as only "usually" containing the
//! item's key.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use serde_json::Value;

use super::errors::success;
use super::{PayPal, TRANSACTION_PREFIX};
use crate::Money;
use crate::provider::{ListedPayment, Listing, ProviderError, Status};
use crate::transport::{PAGES_MAX, Response, form, identifier, malformed, too_many_pages};

/// The event code of a payout.
const PAYOUT_EVENT: &str = "T0001";
/// The event codes of a payout's reversal and of its refund.
const REVERSAL_EVENTS: [&str; 2] = ["T1114", "T1115"];
/// Maximum delay before a transaction appears in the history.
const LISTING_DELAY_MS: u64 = 3 * HOUR_MS;
/// PayPal lists at most 31 days in one query.
const QUERY_SPAN_MS: u64 = 30 * DAY_MS;
/// Queries with a shorter span are not split further.
const QUERY_SPAN_MS_MIN: u64 = 2_000;
/// Keeps a page within the HTTP client's size limit.
const PAGE_SIZE: &str = "100";

/// Accumulates the rows read from the history.
#[derive(Default)]
struct Rows {
    /// Deduplicated by transaction ID, because adjacent queries overlap by a second and a
    /// transaction can have several rows.
    payouts: BTreeMap<String, ListedPayment>,
    /// Transaction IDs of the reversals that have already been counted.
    reversals: BTreeSet<String>,
}

impl PayPal {
    pub(super) async fn check_history(&self) -> Result<(), ProviderError> {
        let to_ms = self.clock.now_ms().saturating_sub(DAY_MS);
        let from_ms = to_ms.saturating_sub(MINUTE_MS);
        success(self.page(PAYOUT_EVENT, from_ms, to_ms, 1).await?).map(drop)
    }

    pub(super) async fn listing(
        &self,
        key_prefix: &str,
        from_ms: u64,
        to_ms: u64,
    ) -> Result<Listing, ProviderError> {
        // PayPal rejects a query that starts after the end of its data.
        let to_ms = to_ms.min(self.clock.now_ms().saturating_sub(LISTING_DELAY_MS));
        let mut rows = Rows::default();
        let add = |info: &Value| rows.add_payout(info, key_prefix);
        let mut complete_until_ms = self.each_row(PAYOUT_EVENT, from_ms, to_ms, add).await?;
        for event in REVERSAL_EVENTS {
            let add = |info: &Value| rows.add_reversal(info);
            let until_ms = self.each_row(event, from_ms, to_ms, add).await?;
            complete_until_ms = complete_until_ms.min(until_ms);
        }
        let (keyless, payments) = rows.payouts.into_values().partition(|it| it.key.is_empty());
        Ok(Listing { payments, keyless, complete_until_ms })
    }

    /// Visits each row of an event type at least once, and returns the time up to which the rows
    /// are complete.
    async fn each_row(
        &self,
        event: &str,
        from_ms: u64,
        to_ms: u64,
        mut visit: impl FnMut(&Value) -> Result<(), ProviderError> + Send,
    ) -> Result<u64, ProviderError> {
        let (mut start_ms, mut span_ms, mut page) = (from_ms, QUERY_SPAN_MS, 1);
        let mut complete_until_ms = to_ms;
        for _ in 0..PAGES_MAX {
            if start_ms >= to_ms {
                return Ok(complete_until_ms);
            }
            let end_ms = to_ms.min(start_ms + span_ms);
            let response = self.page(event, start_ms, end_ms, page).await?;
            let is_too_large = response.body["name"] == "RESULTSET_TOO_LARGE";
            if is_too_large && end_ms - start_ms >= QUERY_SPAN_MS_MIN {
                (span_ms, page) = ((end_ms - start_ms) / 2, 1);
                continue;
            }
            let body = success(response)?;
            let details = body["transaction_details"].as_array();
            for detail in details.ok_or_else(malformed)? {
                visit(&detail["transaction_info"])?;
            }
            if let Some(refreshed_ms) = parse_date(&body["last_refreshed_datetime"]) {
                complete_until_ms = complete_until_ms.min(refreshed_ms);
            }
            if page < body["total_pages"].as_u64().unwrap_or(0) {
                page += 1;
            } else {
                // Grow the span again, so that one busy hour does not shorten all later queries.
                (start_ms, span_ms, page) = (end_ms, QUERY_SPAN_MS.min(2 * span_ms), 1);
            }
        }
        Err(too_many_pages())
    }

    async fn page(
        &self,
        event: &str,
        from_ms: u64,
        to_ms: u64,
        page: u64,
    ) -> Result<Response, ProviderError> {
        let query = form(&[
            ("start_date", date(from_ms).as_str()),
            ("end_date", date(to_ms).as_str()),
            ("transaction_type", event),
            ("balance_affecting_records_only", "N"),
            ("page_size", PAGE_SIZE),
            ("page", page.to_string().as_str()),
        ]);
        let path = format!("/v1/reporting/transactions?{query}");
        self.send(&path, None).await
    }
}

impl Rows {
    /// Adds a row if it is a debit whose key is omitted or starts with `key_prefix`.
    fn add_payout(&mut self, info: &Value, key_prefix: &str) -> Result<(), ProviderError> {
        let key = info["custom_field"].as_str().unwrap_or_default();
        if !key.is_empty() && !key.starts_with(key_prefix) {
            return Ok(());
        }
        let (is_debit, amount) = parse_signed(&info["transaction_amount"]).ok_or_else(malformed)?;
        if !is_debit {
            return Ok(());
        }
        let id = identifier(&info["transaction_id"])?;
        let fee = parse_signed(&info["fee_amount"]).filter(|(is_debit, _)| *is_debit);
        let listed = ListedPayment {
            key: match key {
                "" => String::new(),
                _ => identifier(&info["custom_field"])?,
            },
            reference: format!("{TRANSACTION_PREFIX}{id}"),
            created_ms: parse_date(&info["transaction_initiation_date"]).ok_or_else(malformed)?,
            amount,
            fee: fee.map(|(_, fee)| fee),
            partial_reversal: None,
            status: match info["transaction_status"].as_str() {
                Some("S") => Status::Paid,
                Some("D") => Status::Returned,
                Some("V") => Status::Reversed,
                _ => Status::Pending,
            },
        };
        let is_reversed = listed.status == Status::Reversed;
        let known = self.payouts.entry(id).or_insert(listed);
        if is_reversed {
            known.status = Status::Reversed;
        }
        Ok(())
    }

    /// Applies a row if it is a completed credit that refers to one of the payouts.
    fn add_reversal(&mut self, info: &Value) -> Result<(), ProviderError> {
        let original = info["paypal_reference_id"].as_str();
        let Some(payout) = original.and_then(|id| self.payouts.get_mut(id)) else {
            return Ok(());
        };
        let (is_debit, mut amount) =
            parse_signed(&info["transaction_amount"]).ok_or_else(malformed)?;
        let counts = !is_debit
            && info["transaction_status"] == "S"
            && amount.currency == payout.amount.currency
            && !matches!(payout.status, Status::Returned | Status::Reversed);
        if !counts || !self.reversals.insert(identifier(&info["transaction_id"])?) {
            return Ok(());
        }
        let earlier = payout.partial_reversal.take().map_or(0, |it| it.thousandths);
        amount.thousandths = amount.thousandths.saturating_add(earlier);
        if amount.thousandths < payout.amount.thousandths {
            payout.partial_reversal = Some(amount)
        } else {
            payout.status = Status::Reversed
        }
        Ok(())
    }
}

/// Parses an amount into whether it is negative and its magnitude.
fn parse_signed(amount: &Value) -> Option<(bool, Money)> {
    let value = amount["value"].as_str()?;
    let magnitude = value.strip_prefix('-');
    let currency = amount["currency_code"].as_str()?;
    let money = Money::parse(currency, magnitude.unwrap_or(value))?;
    Some((magnitude.is_some(), money))
}

/// Formats a time as RFC 3339, in whole seconds.
pub(crate) fn date(time_ms: u64) -> String {
    let second = i64::try_from(time_ms / 1_000).unwrap_or(i64::MAX);
    Timestamp::from_second(second).unwrap_or(Timestamp::MAX).to_string()
}

pub(crate) fn parse_date(date: &Value) -> Option<u64> {
    let time: Timestamp = date.as_str()?.parse().ok()?;
    u64::try_from(time.as_millisecond()).ok()
}
