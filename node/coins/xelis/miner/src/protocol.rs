//! The miner's side of the stratum protocol.
//!
//! Pool messages are parsed leniently: IDs may have any type, errors may be objects, arrays or
//! strings, and job IDs may be strings or numbers. Impossible values, such as a difficulty of zero,
//! are rejected.

use raftpool_xelis_pow::{Algorithm, Difficulty};
use serde_json::{Value, json};

use crate::events::Severity;

/// Request ID of the subscription, which starts every connection.
pub(crate) const SUBSCRIBE_ID: u64 = 1;
/// Request ID of the authorization.
pub(crate) const AUTHORIZE_ID: u64 = 2;
/// Request ID of the first share.
pub(crate) const FIRST_SUBMIT_ID: u64 = 10;

/// Maximum length of pool text that is stored or displayed.
const TEXT_MAX_CHARS: usize = 120;
/// Maximum length of a job ID.
const JOB_ID_BYTES_MAX: usize = 256;

/// A message from a pool.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Message {
    /// The response to the request with this ID. An error contains the pool's message.
    Response(u64, Result<Value, String>),
    SetDifficulty(Difficulty),
    Notify(Notification),
    SetExtraNonce(Identity),
    /// A ping with its request ID.
    Ping(Value),
    Print(Severity, String),
    /// The pool asks the miner to reconnect.
    Reconnect,
    UnknownMethod(String),
}

/// The parameters of `mining.notify`.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Notification {
    pub(crate) job_id: String,
    pub(crate) timestamp_ms: u64,
    pub(crate) work_hash: [u8; 32],
    pub(crate) algorithm: Algorithm,
}

/// The connection-specific parts of a work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) extra_nonce: [u8; 32],
    /// `None` in an extra nonce update that keeps the key.
    pub(crate) pool_key: Option<[u8; 32]>,
}

/// Encodes the `mining.subscribe` request.
pub(crate) fn subscribe(agent: &str) -> String {
    let algorithms = [Algorithm::V3, Algorithm::V2, Algorithm::V1].map(Algorithm::name);
    line(&json!({"id": SUBSCRIBE_ID, "method": "mining.subscribe", "params": [agent, algorithms]}))
}

/// Encodes the `mining.authorize` request.
pub(crate) fn authorize(address: &str, worker: &str, password: &str) -> String {
    let params = [address, worker, password];
    line(&json!({"id": AUTHORIZE_ID, "method": "mining.authorize", "params": params}))
}

/// Encodes a `mining.submit` request.
pub(crate) fn submit(id: u64, worker: &str, job_id: &str, nonce: u64) -> String {
    let params = [worker, job_id, &format!("{nonce:016x}")];
    line(&json!({"id": id, "method": "mining.submit", "params": params}))
}

/// Encodes the response to a ping.
pub(crate) fn pong(id: &Value) -> String {
    line(&json!({"id": id, "method": "mining.pong"}))
}

fn line(message: &Value) -> String {
    format!("{message}\n")
}

/// Parses one line. The error describes the malformed input.
pub(crate) fn parse(line: &str) -> Result<Message, String> {
    let message: Value = serde_json::from_str(line)
        .map_err(|_| format!("a line that is not JSON: {}", sanitize(line)))?;
    let Some(method) = message.get("method").and_then(Value::as_str) else {
        return parse_response(&message);
    };
    let params = message.get("params").unwrap_or(&Value::Null);
    match method {
        "mining.set_difficulty" => parse_difficulty(&params[0]).map(Message::SetDifficulty),
        "mining.notify" => parse_notification(params).map(Message::Notify),
        "mining.set_extranonce" => parse_identity(&params[0], &params[2])
            .map(Message::SetExtraNonce)
            .ok_or_else(|| "an extra nonce that is not 64 hexadecimal digits".to_owned()),
        "mining.ping" => Ok(Message::Ping(message["id"].clone())),
        "mining.print" | "client.show_message" => Ok(parse_print(params)),
        "mining.reconnect" | "client.reconnect" => Ok(Message::Reconnect),
        _ => Ok(Message::UnknownMethod(sanitize(method))),
    }
}

/// Parses the subscription result, which consists of the session, the extra nonce, its length and
/// the pool's key.
pub(crate) fn parse_subscription(result: &Value) -> Option<Identity> {
    parse_identity(&result[1], &result[3]).filter(|identity| identity.pool_key.is_some())
}

fn parse_identity(extra_nonce: &Value, pool_key: &Value) -> Option<Identity> {
    Some(Identity {
        extra_nonce: hex_array(extra_nonce)?,
        pool_key: match pool_key {
            Value::Null => None,
            key => Some(hex_array(key)?),
        },
    })
}

fn parse_response(message: &Value) -> Result<Message, String> {
    let id = match message.get("id") {
        Some(Value::Number(id)) => id.as_u64(),
        Some(Value::String(id)) => id.parse().ok(),
        _ => None,
    };
    let error = &message["error"];
    let error = (!error.is_null()).then(|| error_text(error));
    match (id, error) {
        (Some(id), Some(error)) => Ok(Message::Response(id, Err(error))),
        (Some(id), None) => Ok(Message::Response(id, Ok(message["result"].clone()))),
        (None, Some(error)) => Ok(Message::Print(Severity::Error, error)),
        (None, None) => {
            Err(format!("neither a request nor a response: {}", sanitize(&message.to_string())))
        }
    }
}

fn error_text(error: &Value) -> String {
    let text = match error {
        Value::String(text) => Some(text.as_str()),
        Value::Array(parts) => parts.get(1).and_then(Value::as_str),
        _ => error.get("message").and_then(Value::as_str),
    };
    text.map_or_else(|| sanitize(&error.to_string()), sanitize)
}

fn parse_difficulty(value: &Value) -> Result<Difficulty, String> {
    let difficulty = match value {
        Value::Number(number) => match (number.as_u64(), number.as_f64()) {
            (Some(whole), _) => Difficulty::from_u64(whole).ok(),
            // Some pools write whole numbers with a decimal point.
            (None, Some(number)) if number >= 1.0 && number.fract() == 0.0 => {
                Difficulty::from_u128(number as u128).ok()
            }
            _ => None,
        },
        Value::String(text) => text.parse().ok(),
        _ => None,
    };
    difficulty.ok_or_else(|| format!("a difficulty of {}", sanitize(&value.to_string())))
}

fn parse_notification(params: &Value) -> Result<Notification, String> {
    let job_id = match &params[0] {
        Value::String(id) if !id.is_empty() && id.len() <= JOB_ID_BYTES_MAX => id.clone(),
        Value::Number(id) => id.to_string(),
        _ => return Err("a job without a valid ID".to_owned()),
    };
    let job_error = |problem: &str| format!("job {} {problem}", sanitize(&job_id));
    let timestamp = params[1].as_str().filter(|digits| digits.len() <= 16);
    let timestamp_ms = timestamp
        .and_then(|digits| u64::from_str_radix(digits, 16).ok())
        .ok_or_else(|| job_error("without a hexadecimal timestamp"))?;
    let work_hash =
        hex_array(&params[2]).ok_or_else(|| job_error("without a work hash of 64 digits"))?;
    let algorithm = params[3].as_str().ok_or_else(|| job_error("without an algorithm"))?;
    let algorithm = algorithm.parse().map_err(|error| job_error(&format!("with an {error}")))?;
    Ok(Notification { job_id, timestamp_ms, work_hash, algorithm })
}

fn parse_print(params: &Value) -> Message {
    let (level, text) = match &params[0] {
        Value::String(text) => (0, text.as_str()),
        level => (level.as_u64().unwrap_or(0), params[1].as_str().unwrap_or_default()),
    };
    let severity = match level {
        1 => Severity::Warning,
        2 => Severity::Error,
        3 => Severity::Debug,
        _ => Severity::Info,
    };
    Message::Print(severity, sanitize(text))
}

fn hex_array(value: &Value) -> Option<[u8; 32]> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(value.as_str()?, &mut bytes).ok()?;
    Some(bytes)
}

/// Truncates a pool's text and removes control characters, so that it is safe to print to a
/// terminal.
pub(crate) fn sanitize(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(TEXT_MAX_CHARS).collect()
}

#[cfg(test)]
mod tests;
