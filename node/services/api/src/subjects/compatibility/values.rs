//! Amounts, times and responses in the formats of the original APIs.

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use jiff::Timestamp;
use raftpool_ledger::coin::Currency;
use serde_json::Value;

use crate::foundation::problem::INDEX_HEADER;
use crate::foundation::{At, Problem, entity_tag, json, problem};

pub(super) type Reply = Result<Response, Problem>;

/// Converts an amount to whole coins. The result prints exactly if it has at most 15 digits.
pub(super) fn coins(currency: Currency, atomic: impl Into<u128>) -> f64 {
    atomic.into() as f64 / currency.one_atomic() as f64
}

/// Like [`coins`], for a signed balance change.
pub(super) fn signed_coins(currency: Currency, atomic: i64) -> f64 {
    atomic as f64 / currency.one_atomic() as f64
}

/// Parses a decimal string from `/api/v1`.
pub(super) fn number(text: &str) -> Option<f64> {
    text.parse().ok()
}

/// Formats a time as ISO 8601 in UTC.
pub(super) fn iso_time(time_ms: u64) -> Option<String> {
    let time = Timestamp::from_millisecond(i64::try_from(time_ms).ok()?).ok()?;
    Some(time.to_string())
}

/// Converts a time to seconds since the Unix epoch.
pub(super) fn unix_time(time_ms: u64) -> u64 {
    time_ms / 1_000
}

/// Returns an explorer link, if the operator configured a template.
pub(super) fn link(template: Option<&str>, placeholder: &str, value: &str) -> Option<String> {
    template.map(|template| template.replace(placeholder, value))
}

/// Builds a response without null fields. The log index is sent only in a header, because many
/// bodies are arrays.
pub(super) fn respond(At { index, mut value, .. }: At<Value>) -> Reply {
    remove_nulls(&mut value);
    let body = json::to_text(&value).map_err(|error| {
        tracing::error!(%error, "failed to serialize an API response");
        Problem::new(problem::LEDGER_UNREADABLE, "failed to serialize the response")
    })?;
    let headers = [
        (INDEX_HEADER, HeaderValue::from(index)),
        (header::CONTENT_TYPE, HeaderValue::from_static("application/json")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-cache")),
        (header::ETAG, entity_tag(body.as_bytes())),
    ];
    Ok((headers, body).into_response())
}

/// Typed clients can decode a missing number, but not always a null one.
fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}
