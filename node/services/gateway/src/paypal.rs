//! The PayPal Payouts client. Each payment is a single-item batch, because one invalid item fails a
//! whole batch.
//!
//! Only `sender_batch_id` prevents a duplicate payment, and only for 30 days. `errors.rs`
//! classifies PayPal's errors, and `history.rs` reads its transaction history.

mod errors;
mod history;

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::Clock;
use serde_json::{Value, json};

use self::errors::{attribution, payment_error, success};
use crate::Money;
use crate::provider::{
    Attribution, Call, Listing, Payment, Provider, ProviderError, Record, Status,
};
use crate::transport::{
    FORM, Response, Transport, form, identifier, is_identifier, malformed, path_of,
};

pub(crate) use history::{date, parse_date};

const PAYOUTS: &str = "/v1/payments/payouts";
const PAYOUTS_SCOPE: &str = "https://uri.paypal.com/payments/payouts";
/// Marks a transaction ID from the history. PayPal cannot resolve such an ID to its batch.
const TRANSACTION_PREFIX: &str = "transaction-";
/// Keeps the email subject within PayPal's limit of 255 bytes.
const SENDER_CHARS_MAX: usize = 64;

/// A client for one PayPal business account.
pub struct PayPal {
    transport: Transport,
    basic_authorization: String,
    clock: Arc<dyn Clock>,
    /// The cached authorization header and its renewal time. PayPal rate-limits token requests.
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
        let headers =
            [("authorization", self.basic_authorization.as_str()), ("content-type", FORM)];
        let body = Some(form(&[("grant_type", "client_credentials")]));
        // If the token request fails, the actual request has certainly not been sent.
        let unavailable =
            |cause: String| ProviderError::Unavailable(format!("cannot get a token: {cause}"));
        let response = self.transport.send("/v1/oauth2/token", &headers, body).await;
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
        let lifetime_ms = body["expires_in"].as_u64().unwrap_or(0).saturating_mul(1_000);
        let renew_at_ms = now_ms.saturating_add(lifetime_ms.saturating_sub(5 * MINUTE_MS));
        let header = format!("Bearer {token}");
        *self.token.lock() = Some((header.clone(), renew_at_ms));
        Ok(header)
    }

    /// Sends a request, retrying once with a new token if PayPal has revoked the cached one.
    async fn send(&self, path: &str, body: Option<String>) -> Result<Response, ProviderError> {
        let response = self.send_once(path, body.clone()).await?;
        match response.status {
            401 => self.send_once(path, body).await,
            _ => Ok(response),
        }
    }

    async fn send_once(&self, path: &str, body: Option<String>) -> Result<Response, ProviderError> {
        let authorization = self.authorization().await?;
        let headers =
            [("authorization", authorization.as_str()), ("content-type", "application/json")];
        let response = self.transport.send(path, &headers, body).await?;
        // A token keeps the permissions that it was issued with, so discard it to pick up new ones.
        if matches!(response.status, 401 | 403) {
            *self.token.lock() = None;
        }
        Ok(response)
    }

    async fn batch(&self, reference: &str) -> Result<Value, ProviderError> {
        let response = self.send(&path_of(PAYOUTS, reference)?, None).await?;
        match response.status {
            404 => Err(ProviderError::Rejected(response.summary(&response.body["name"]))),
            _ => success(response),
        }
    }
}

impl Provider for PayPal {
    fn check(&self) -> Call<'_, ()> {
        // The token proves access to Payouts, and the query proves that reconciliation can work.
        Box::pin(self.check_history())
    }

    fn pay<'a>(&'a self, payment: &'a Payment) -> Call<'a, String> {
        Box::pin(async move {
            let currency = &payment.amount.currency;
            let value = payment.amount.text(decimals(currency));
            let value = value.ok_or_else(|| ProviderError::Rejected("fractional amount".into()))?;
            let (subject, note) = message(&payment.sender);
            let request = json!({
                "sender_batch_header": {"sender_batch_id": payment.key, "email_subject": subject},
                "items": [{
                    "recipient_type": "EMAIL",
                    "receiver": payment.destination,
                    "amount": {"currency": currency, "value": value},
                    "sender_item_id": payment.key,
                    "note": note,
                }],
            });
            let response = self.send(PAYOUTS, Some(request.to_string())).await?;
            match duplicate_key_detail(&response) {
                Some(detail) => first_batch(detail).ok_or(ProviderError::KeyUsed),
                None if response.is_success() => {
                    identifier(&response.body["batch_header"]["payout_batch_id"])
                }
                None => Err(payment_error(&response)),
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
        Box::pin(self.listing(key_prefix, from_ms, to_ms))
    }
}

/// Strips the history prefix from a reference. Other references are returned unchanged.
pub(crate) fn transaction_id(reference: &str) -> &str {
    reference.strip_prefix(TRANSACTION_PREFIX).unwrap_or(reference)
}

fn decimals(currency: &str) -> u32 {
    match currency {
        "HUF" | "JPY" | "TWD" => 0,
        _ => 2,
    }
}

/// Returns the subject and note for PayPal's email. Only the note may contain non-ASCII characters.
fn message(sender: &str) -> (String, String) {
    let printable = sender.chars().filter(|it| !it.is_control());
    let name: String = printable.take(SENDER_CHARS_MAX).collect();
    let subject = if name.is_ascii() {
        format!("Payment from {name}")
    } else {
        "Payment from your mining pool".to_owned()
    };
    (subject, format!("{name} has bought your mining balance."))
}

/// Returns the error detail with which PayPal rejects a reused key.
fn duplicate_key_detail(response: &Response) -> Option<&Value> {
    let details = response.body["details"].as_array()?;
    let is_about_key = |detail: &&Value| {
        let field = detail["field"].as_str();
        field.is_some_and(|field| field.eq_ignore_ascii_case("SENDER_BATCH_ID"))
    };
    details.iter().find(is_about_key)
}

/// Extracts the original batch's ID from the link. The link is not followed, so that the token is
/// never sent to a host named in a response.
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
        (Some("RETURNED" | "FAILED" | "BLOCKED"), _) | (None, "DENIED" | "CANCELED") => {
            Status::Returned
        }
        // REFUNDED means that the recipient had the money and sent it back.
        (Some("REFUNDED" | "REVERSED"), _) => Status::Reversed,
        _ => Status::Pending,
    };
    let payment = match item {
        Value::Null => None,
        _ => Some(payment_of(header, &item["payout_item"]).ok_or_else(malformed)?),
    };
    let error = identifier(&item["errors"]["name"]).unwrap_or_default();
    let code = identifier(&item["transaction_status"]).or(identifier(&header["batch_status"]))?;
    let is_ordinary = matches!(code.as_str(), "PENDING" | "PROCESSING" | "SUCCESS");
    Ok(Record {
        reference: reference.to_owned(),
        transaction_id: identifier(&item["transaction_id"]).ok(),
        payment,
        status,
        fee: money(&item["payout_item_fee"]),
        attribution: match code.as_str() {
            _ if item.is_null() => Attribution::Pool,
            "RETURNED" => Attribution::Destination,
            _ => attribution(&error),
        },
        cause: match (error.is_empty(), is_ordinary) {
            (true, true) => String::new(),
            (true, false) => code,
            (false, _) => format!("{code} {error}"),
        },
    })
}

fn payment_of(header: &Value, item: &Value) -> Option<Payment> {
    Some(Payment {
        key: header["sender_batch_header"]["sender_batch_id"].as_str()?.to_owned(),
        destination: item["receiver"].as_str()?.to_owned(),
        amount: money(&item["amount"])?,
        sender: String::new(),
    })
}

fn money(amount: &Value) -> Option<Money> {
    Money::parse(amount["currency"].as_str()?, amount["value"].as_str()?)
}
