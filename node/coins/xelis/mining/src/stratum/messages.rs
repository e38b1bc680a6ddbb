//! Stratum message encoding. Parsing accepts the variations of all known miners, and output
//! satisfies the strictest of them.
//!
//! Responses are compact single-line JSON with a fixed key order, because at least one miner
//! searches the raw text instead of parsing it. IDs are echoed verbatim, whether number, string or
//! null.

use bytes::{BufMut, BytesMut};
use raftpool_ledger::text::WORKER_CHARS_MAX;
use raftpool_stratum::login::split_scheme;
use raftpool_stratum::{RequestId, RequestRejection, clean_agent, put_json};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, Value};

use crate::address::begins_like_address;

/// A parsed line from a miner.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Request {
    pub(crate) id: RequestId,
    pub(crate) call: Call,
}

/// A request's method and parameters.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Call {
    Subscribe {
        agent: String,
        /// `None` if the miner listed none.
        algorithms: Option<Vec<String>>,
    },
    Authorize {
        user: String,
        worker: Option<String>,
        password: Option<String>,
    },
    Submit(Result<Submission, &'static str>),
    Ping,
    /// A message that requires no action. The response is `true` if it has an ID.
    NoOp,
    /// A message that never gets a response.
    Ignored,
    Unknown(String),
}

/// An unverified share.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Submission {
    /// The user name sent with the share, if it starts with an address. Other names are ignored,
    /// because miners send arbitrary ones.
    pub(crate) sender: Option<Box<str>>,
    pub(crate) job: u64,
    pub(crate) nonce: u64,
}

#[derive(Deserialize)]
struct RawRequest<'a> {
    #[serde(borrow, default)]
    id: Option<&'a RawValue>,
    /// One miner uses this field for the ID of its shares.
    #[serde(borrow, default)]
    rpc_id: Option<&'a RawValue>,
    #[serde(default)]
    method: Option<String>,
    #[serde(default)]
    params: Value,
}

/// Parses one line. The error is a message for the miner.
pub(crate) fn parse(line: &str) -> Result<Request, &'static str> {
    const NO_REQUEST: &str = "the line is not a JSON request";
    // Serde would also deserialize the struct from an array.
    if !line.trim_start().starts_with('{') {
        return Err(NO_REQUEST);
    }
    let raw: RawRequest<'_> = serde_json::from_str(line).map_err(|_| NO_REQUEST)?;
    let id = RequestId::read(raw.id.or(raw.rpc_id))
        .ok_or("the id must be a number, a string or null")?;
    let params = match raw.params {
        Value::Array(params) => params,
        _ => Vec::new(),
    };
    // Miners respond to pings with a result instead of a method.
    let call = raw.method.map_or(Call::Ignored, |name| call(&name, &params));
    Ok(Request { id, call })
}

fn call(method: &str, params: &[Value]) -> Call {
    match method {
        "mining.subscribe" => subscribe(params),
        "mining.authorize" => authorize(params),
        "mining.submit" => Call::Submit(submission(params)),
        "mining.ping" => Call::Ping,
        "mining.pong" => Call::Ignored,
        "mining.hashrate"
        | "mining.extranonce.subscribe"
        | "mining.configure"
        | "mining.suggest_difficulty"
        | "mining.get_transactions"
        | "eth_submitHashrate" => Call::NoOp,
        _ => Call::Unknown(method.chars().take(64).collect()),
    }
}

fn subscribe(params: &[Value]) -> Call {
    let agent = params.first().and_then(|v| v.as_str()).unwrap_or_default();
    let names = params.iter().skip(1).find_map(Value::as_array);
    let algorithms = names.map(|names| {
        let names = names.iter().take(16).filter_map(Value::as_str);
        names.map(str::to_owned).collect()
    });
    Call::Subscribe { agent: clean_agent(agent), algorithms }
}

fn authorize(params: &[Value]) -> Call {
    let text = |index: usize| params.get(index)?.as_str().map(str::to_owned);
    let user = text(0).unwrap_or_default();
    let (worker, password) = match params.len() {
        0..=2 => (None, text(1)),
        _ => (text(1), text(2)),
    };
    Call::Authorize { user, worker, password }
}

fn submission(params: &[Value]) -> Result<Submission, &'static str> {
    let [sender, job, nonce, ..] = params else {
        return Err("a share requires three parameters: worker, job and nonce");
    };
    let job = match job {
        Value::String(text) => read_hex(text),
        Value::Number(number) => read_hex(&number.to_string()),
        _ => None,
    };
    let nonce = nonce.as_str().and_then(read_hex);
    Ok(Submission {
        sender: sender.as_str().filter(|user| has_address(user)).map(Into::into),
        job: job.ok_or("invalid job ID: expected the ID from the job notification")?,
        nonce: nonce.ok_or("the nonce must have 1 to 16 hexadecimal digits")?,
    })
}

/// Returns whether `user` starts with an address rather than a rig name, which may also contain a
/// colon.
fn has_address(user: &str) -> bool {
    let (_, user) = split_scheme(user);
    begins_like_address(user) && user.len() > WORKER_CHARS_MAX
}

/// Parses 1 to 16 hexadecimal digits in either case, with or without `0x`.
fn read_hex(text: &str) -> Option<u64> {
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")).unwrap_or(text);
    let valid = (1..=16).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_hexdigit());
    u64::from_str_radix(digits, 16).ok().filter(|_| valid)
}

/// Appends a success response. `with_error` adds `"error":null`, which one marketplace requires
/// although the protocol discourages it.
pub(crate) fn write_result(
    out: &mut BytesMut,
    id: &RequestId,
    result: &impl Serialize,
    with_error: bool,
) {
    out.put_slice(b"{\"id\":");
    out.put_slice(id.as_bytes());
    out.put_slice(b",\"result\":");
    put_json(out, result);
    out.put_slice(if with_error { b",\"error\":null}\n" } else { b"}\n" });
}

/// Appends an error response. The error is an object, because an array breaks at least one miner.
pub(crate) fn write_error(out: &mut BytesMut, id: &RequestId, rejection: &RequestRejection) {
    out.put_slice(b"{\"id\":");
    out.put_slice(id.as_bytes());
    out.put_slice(b",\"result\":null,\"error\":{\"code\":");
    put_json(out, &rejection.code);
    out.put_slice(b",\"message\":");
    put_json(out, &rejection.message);
    out.put_slice(b",\"data\":null}}\n");
}

/// Appends the difficulty of the next job, as an integer.
pub(crate) fn write_set_difficulty(out: &mut BytesMut, difficulty: u64) {
    out.put_slice(b"{\"id\":null,\"method\":\"mining.set_difficulty\",\"params\":[");
    put_json(out, &difficulty);
    out.put_slice(b"]}\n");
}

/// Appends a ping. The ID is always 1: miners expect an unsigned integer, and one treats any ID
/// starting with 4 as a share response.
pub(crate) fn write_ping(out: &mut BytesMut) {
    out.put_slice(b"{\"id\":1,\"method\":\"mining.ping\"}\n");
}

/// Appends the response to a miner's ping.
pub(crate) fn write_pong(out: &mut BytesMut, id: &RequestId) {
    out.put_slice(b"{\"id\":");
    out.put_slice(id.as_bytes());
    out.put_slice(b",\"method\":\"mining.pong\"}\n");
}

/// The severity of a `mining.print` message.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Level {
    Warning = 1,
    Error = 2,
}

/// Appends a message that the miner displays to its user.
pub(crate) fn write_print(out: &mut BytesMut, level: Level, message: &str) {
    out.put_slice(b"{\"id\":null,\"method\":\"mining.print\",\"params\":[");
    put_json(out, &(level as u8));
    out.put_slice(b",");
    put_json(out, &message);
    out.put_slice(b"]}\n");
}

/// Appends a job. The last parameter, which tells the miner to drop its current job, is always true
/// because one miner ignores the job otherwise.
pub(crate) fn write_notify(
    out: &mut BytesMut,
    job: u64,
    timestamp_ms: u64,
    work_hash: &[u8; 32],
    algorithm: &str,
) {
    let line = format!(
        "{{\"id\":null,\"method\":\"mining.notify\",\"params\":[\"{job:016x}\",\"{timestamp_ms:016x}\",\"{}\",\"{algorithm}\",true]}}\n",
        hex::encode(work_hash),
    );
    out.put_slice(line.as_bytes());
}

/// Copies a notification from [`write_notify`], with another ID and timestamp.
pub(crate) fn copy_notify(out: &mut BytesMut, notification: &[u8], id: u64, timestamp_ms: u64) {
    const START: &[u8] = br#"{"id":null,"method":"mining.notify","params":[""#;
    const SEPARATOR: &[u8] = br#"",""#;
    const DIGITS: usize = 16;
    out.put_slice(START);
    raftpool_stratum::put_hex(out, &id.to_be_bytes());
    out.put_slice(SEPARATOR);
    raftpool_stratum::put_hex(out, &timestamp_ms.to_be_bytes());
    out.put_slice(&notification[START.len() + DIGITS + SEPARATOR.len() + DIGITS..]);
}

#[cfg(test)]
mod tests;
