//! PayPal Payouts. Each payment is a batch of one item, because one invalid item fails a whole batch.
//!
//! Only `sender_batch_id` prevents a second payment, and only for 30 days.
//! The history's `custom_field` is optional, and is described as only "usually" holding the item's key.

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use parking_lot::Mutex;
use raftpool_ledger::Clock;
use serde_json::{Value, json};

use crate::provider::{Call, Listed, Listing, Payment, Provider, ProviderError, Record, Status};
use crate::transport::{
    FORM, PAGES_MAX, Response, Transport, form, identifier, is_identifier, malformed, path_of,
    too_many_pages,
};
use crate::{DAY_MS, HOUR_MS, MINUTE_MS, Money};

const PAYOUTS: &str = "/v1/payments/payouts";
const PAYOUTS_SCOPE: &str = "https://uri.paypal.com/payments/payouts";
/// The event code of a payout in the transaction history.
const PAYOUT_EVENT: &str = "T0001";
/// Marks an ID from the history, from which PayPal offers no way to the batch.
const TRANSACTION_PREFIX: &str = "transaction-";
/// How long a transaction may take to appear in the history.
const LISTING_DELAY_MS: u64 = 3 * HOUR_MS;
/// PayPal lists at most 31 days in one query.
const QUERY_SPAN_MS: u64 = 30 * DAY_MS;
/// Keeps a page within the HTTP client's size limit.
const PAGE_SIZE: &str = "100";

/// A client of one PayPal business account.
pub struct PayPal {
    transport: Transport,
    basic_authorization: String,
    clock: Arc<dyn Clock>,
    /// The authorization header and when to renew it. PayPal rate-limits requests for tokens.
    token: Mutex<Option<(String, u64)>>,
}

impl PayPal {
    /// The production API.
    pub const LIVE_URL: &str = "https://api-m.paypal.com";
    /// The sandbox API, which moves no real money.
    pub const SANDBOX_URL: &str = "https://api-m.sandbox.paypal.com";

    /// Creates a client without contacting PayPal.
    pub fn new(transport: Transport, client_id: &str, secret: &str, clock: Arc<dyn Clock>) -> Self {
        let credentials = STANDARD.encode(format!("{client_id}:{secret}"));
        Self {
            transport,
            basic_authorization: format!("Basic {credentials}"),
            clock,
            token: Mutex::default(),
        }
    }

    async fn authorization(&self) -> Result<String, ProviderError> {
        let (now_ms, cached) = (self.clock.now_ms(), self.token.lock().clone());
        if let Some((header, _)) = cached.filter(|(_, renew_at_ms)| now_ms < *renew_at_ms) {
            return Ok(header);
        }
        let headers = [
            ("authorization", self.basic_authorization.as_str()),
            ("content-type", FORM),
        ];
        let body = Some(form(&[("grant_type", "client_credentials")]));
        // Whatever happens to this request, the one that needs the token has not been sent.
        let unavailable =
            |cause: String| ProviderError::Unavailable(format!("cannot get a token: {cause}"));
        let response = self
            .transport
            .send("/v1/oauth2/token", &headers, body)
            .await;
        let response = response.map_err(|error| unavailable(error.to_string()))?;
        let (body, summary) = (&response.body, response.summary(&response.body["error"]));
        let token = match (response.status, body["access_token"].as_str()) {
            (200, Some(token)) => token,
            (401 | 403, _) => return Err(ProviderError::Denied(summary)),
            _ => return Err(unavailable(summary)),
        };
        let lacks_payouts = |scopes: &str| !scopes.split(' ').any(|it| it == PAYOUTS_SCOPE);
        if body["scope"].as_str().is_some_and(lacks_payouts) {
            return Err(ProviderError::Denied("the app cannot use Payouts".into()));
        }
        let lifetime_ms = body["expires_in"]
            .as_u64()
            .unwrap_or(0)
            .saturating_mul(1_000);
        let renew_at_ms = now_ms.saturating_add(lifetime_ms.saturating_sub(5 * MINUTE_MS));
        let header = format!("Bearer {token}");
        *self.token.lock() = Some((header.clone(), renew_at_ms));
        Ok(header)
    }

    /// Repeats the request once with a new token if PayPal has revoked the cached one.
    async fn send(&self, path: &str, body: Option<String>) -> Result<Response, ProviderError> {
        let response = self.send_once(path, body.clone()).await?;
        if response.status != 401 {
            return Ok(response);
        }
        *self.token.lock() = None;
        self.send_once(path, body).await
    }

    async fn send_once(&self, path: &str, body: Option<String>) -> Result<Response, ProviderError> {
        let authorization = self.authorization().await?;
        let headers = [
            ("authorization", authorization.as_str()),
            ("content-type", "application/json"),
        ];
        self.transport.send(path, &headers, body).await
    }

    async fn batch(&self, reference: &str) -> Result<Value, ProviderError> {
        let response = self.send(&path_of(PAYOUTS, reference)?, None).await?;
        match response.status {
            404 => Err(ProviderError::Rejected(
                response.summary(&response.body["name"]),
            )),
            _ => success(response),
        }
    }

    async fn history(&self, from_ms: u64, to_ms: u64, page: u64) -> Result<Value, ProviderError> {
        let query = form(&[
            ("start_date", date(from_ms).as_str()),
            ("end_date", date(to_ms).as_str()),
            ("transaction_type", PAYOUT_EVENT),
            ("balance_affecting_records_only", "N"),
            ("page_size", PAGE_SIZE),
            ("page", page.to_string().as_str()),
        ]);
        let path = format!("/v1/reporting/transactions?{query}");
        success(self.send(&path, None).await?)
    }
}

impl Provider for PayPal {
    fn check(&self) -> Call<'_, ()> {
        Box::pin(async move {
            // The token proves access to Payouts, and the query proves that reconciliation can work.
            let to_ms = self.clock.now_ms().saturating_sub(DAY_MS);
            let from_ms = to_ms.saturating_sub(MINUTE_MS);
            self.history(from_ms, to_ms, 1).await.map(drop)
        })
    }

    fn pay<'a>(&'a self, payment: &'a Payment) -> Call<'a, String> {
        Box::pin(async move {
            let currency = &payment.amount.currency;
            let value = payment.amount.text(decimals(currency));
            let value = value.ok_or_else(|| ProviderError::Rejected("fractional amount".into()))?;
            let request = json!({
                "sender_batch_header": {"sender_batch_id": payment.key},
                "items": [{
                    "recipient_type": "EMAIL",
                    "receiver": payment.destination,
                    "amount": {"currency": currency, "value": value},
                    "sender_item_id": payment.key,
                }],
            });
            let response = self.send(PAYOUTS, Some(request.to_string())).await?;
            match duplicate(&response) {
                Some(detail) => first_batch(detail).ok_or(ProviderError::KeyUsed),
                None => identifier(&success(response)?["batch_header"]["payout_batch_id"]),
            }
        })
    }

    /// PayPal cannot search by key; repeating the payment returns the first batch instead.
    fn find<'a>(&'a self, _key: &'a str) -> Call<'a, Option<String>> {
        Box::pin(async { Ok(None) })
    }

    fn look_up<'a>(&'a self, reference: &'a str) -> Call<'a, Option<Record>> {
        Box::pin(async move {
            if reference.starts_with(TRANSACTION_PREFIX) {
                return Ok(None);
            }
            record(reference, &self.batch(reference).await?).map(Some)
        })
    }

    fn cancel<'a>(&'a self, reference: &'a str) -> Call<'a, ()> {
        Box::pin(async move {
            let item = identifier(&self.batch(reference).await?["items"][0]["payout_item_id"])?;
            let path = format!("/v1/payments/payouts-item/{item}/cancel");
            success(self.send(&path, Some(String::new())).await?).map(drop)
        })
    }

    fn list<'a>(&'a self, key_prefix: &'a str, from_ms: u64, to_ms: u64) -> Call<'a, Listing> {
        Box::pin(async move {
            // PayPal rejects a query that starts after the end of its data.
            let to_ms = to_ms.min(self.clock.now_ms().saturating_sub(LISTING_DELAY_MS));
            let mut listing = Listing {
                complete_until_ms: to_ms,
                ..Listing::default()
            };
            let mut seen = BTreeSet::new();
            let (mut start_ms, mut page) = (from_ms, 1);
            for _ in 0..PAGES_MAX {
                if start_ms >= to_ms {
                    return Ok(listing);
                }
                let end_ms = to_ms.min(start_ms + QUERY_SPAN_MS);
                let body = self.history(start_ms, end_ms, page).await?;
                for detail in body["transaction_details"]
                    .as_array()
                    .ok_or_else(malformed)?
                {
                    let info = &detail["transaction_info"];
                    // Adjacent queries overlap by a second, and a transaction can have several rows.
                    if let Some(listed) = listed(info, key_prefix)?
                        && seen.insert(listed.reference.clone())
                    {
                        match listed.key.is_empty() {
                            true => listing.keyless.push(listed),
                            false => listing.payments.push(listed),
                        }
                    }
                }
                if let Some(refreshed_ms) = parse_date(&body["last_refreshed_datetime"]) {
                    listing.complete_until_ms = listing.complete_until_ms.min(refreshed_ms);
                }
                (start_ms, page) = match page < body["total_pages"].as_u64().unwrap_or(0) {
                    true => (start_ms, page + 1),
                    false => (end_ms, 1),
                };
            }
            Err(too_many_pages())
        })
    }
}

/// A reference from the history as PayPal shows it. Any other reference is returned unchanged.
pub(crate) fn transaction_id(reference: &str) -> &str {
    reference
        .strip_prefix(TRANSACTION_PREFIX)
        .unwrap_or(reference)
}

fn decimals(currency: &str) -> u32 {
    match currency {
        "HUF" | "JPY" | "TWD" => 0,
        _ => 2,
    }
}

fn success(response: Response) -> Result<Value, ProviderError> {
    if response.is_success() {
        return Ok(response.body);
    }
    let name = &response.body["name"];
    let summary = response.summary(name);
    Err(match (response.status, name.as_str().unwrap_or_default()) {
        (401 | 403, _) => ProviderError::Denied(summary),
        (429, _) => ProviderError::Unavailable(summary),
        (400 | 422, "INSUFFICIENT_FUNDS") => ProviderError::InsufficientFunds,
        (400 | 422, "VALIDATION_ERROR" | "INVALID_REQUEST" | "DUPLICATE_ITEM") => {
            ProviderError::Rejected(summary)
        }
        _ => ProviderError::Unknown(summary),
    })
}

/// The error detail with which PayPal rejects a key that it has seen.
fn duplicate(response: &Response) -> Option<&Value> {
    let details = response.body["details"].as_array()?;
    let is_about_key = |detail: &&Value| {
        let field = detail["field"].as_str();
        field.is_some_and(|field| field.eq_ignore_ascii_case("SENDER_BATCH_ID"))
    };
    details.iter().find(is_about_key)
}

/// Takes only the ID from the link, so that the token never goes to a host that a response names.
fn first_batch(detail: &Value) -> Option<String> {
    let (_, id) = detail["link"][0]["href"].as_str()?.split_once(PAYOUTS)?;
    let id = id.strip_prefix('/')?;
    is_identifier(id).then(|| id.to_owned())
}

fn record(reference: &str, batch: &Value) -> Result<Record, ProviderError> {
    let (header, item) = (&batch["batch_header"], &batch["items"][0]);
    let batch_status = header["batch_status"].as_str().ok_or_else(malformed)?;
    // A batch's SUCCESS means only that it was processed.
    let status = match (item["transaction_status"].as_str(), batch_status) {
        (Some("SUCCESS"), _) => Status::Paid,
        (Some("UNCLAIMED"), _) => Status::Unclaimed,
        (Some("RETURNED" | "FAILED" | "BLOCKED" | "REFUNDED"), _)
        | (None, "DENIED" | "CANCELED") => Status::Returned,
        (Some("REVERSED"), _) => Status::Reversed,
        _ => Status::Pending,
    };
    let payment = match item {
        Value::Null => None,
        _ => Some(payment_of(header, &item["payout_item"]).ok_or_else(malformed)?),
    };
    Ok(Record {
        reference: reference.to_owned(),
        transaction_id: identifier(&item["transaction_id"]).ok(),
        payment,
        status,
        fee: money(&item["payout_item_fee"]),
        is_pool_at_fault: item.is_null() || item["errors"]["name"] == "INSUFFICIENT_FUNDS",
    })
}

fn payment_of(header: &Value, item: &Value) -> Option<Payment> {
    Some(Payment {
        key: header["sender_batch_header"]["sender_batch_id"]
            .as_str()?
            .to_owned(),
        destination: item["receiver"].as_str()?.to_owned(),
        amount: money(&item["amount"])?,
    })
}

fn money(amount: &Value) -> Option<Money> {
    Money::parse(amount["currency"].as_str()?, amount["value"].as_str()?)
}

/// The history shows a fee as a negative amount.
fn charged(fee: &Value) -> Option<Money> {
    let value = fee["value"].as_str()?.strip_prefix('-')?;
    Money::parse(fee["currency_code"].as_str()?, value)
}

/// `None` unless the row is a debit whose key has this prefix or is omitted.
fn listed(info: &Value, key_prefix: &str) -> Result<Option<Listed>, ProviderError> {
    let key = info["custom_field"].as_str().unwrap_or_default();
    if !key.is_empty() && !key.starts_with(key_prefix) {
        return Ok(None);
    }
    let amount = &info["transaction_amount"];
    let value = amount["value"].as_str().ok_or_else(malformed)?;
    let Some(debit) = value.strip_prefix('-') else {
        return Ok(None);
    };
    let currency = amount["currency_code"].as_str().ok_or_else(malformed)?;
    Ok(Some(Listed {
        key: match key {
            "" => String::new(),
            _ => identifier(&info["custom_field"])?,
        },
        reference: format!(
            "{TRANSACTION_PREFIX}{}",
            identifier(&info["transaction_id"])?
        ),
        created_ms: parse_date(&info["transaction_initiation_date"]).ok_or_else(malformed)?,
        amount: Money::parse(currency, debit).ok_or_else(malformed)?,
        fee: charged(&info["fee_amount"]),
        partial_reversal: None,
        status: match info["transaction_status"].as_str() {
            Some("S") => Status::Paid,
            Some("D") => Status::Returned,
            Some("V") => Status::Reversed,
            _ => Status::Pending,
        },
    }))
}

/// RFC 3339, in whole seconds.
pub(crate) fn date(time_ms: u64) -> String {
    let second = i64::try_from(time_ms / 1_000).unwrap_or(i64::MAX);
    Timestamp::from_second(second)
        .unwrap_or(Timestamp::MAX)
        .to_string()
}

pub(crate) fn parse_date(date: &Value) -> Option<u64> {
    let time: Timestamp = date.as_str()?.parse().ok()?;
    u64::try_from(time.as_millisecond()).ok()
}
