//! The words of the stratum dialect: requests as tolerant as its miners are different, answers
//! as strict as the strictest of them needs.
//!
//! Answers are compact JSON on one line with their keys in a fixed order, because at least one
//! miner searches the raw text instead of parsing it. Ids are repeated exactly as they were
//! written: number, string or null.

use bytes::{BufMut, BytesMut};
use raftpool_ledger::text::WORKER_CHARS_MAX;
use raftpool_stratum::login::split_scheme;
use raftpool_stratum::{Refusal, RequestId, clean_agent, put_json};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, Value};

use crate::address::begins_like_address;

/// One line of a miner.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Request {
    pub(crate) id: RequestId,
    pub(crate) call: Call,
}

/// What a miner asks for.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Call {
    Subscribe {
        agent: String,
        /// `None`: the miner named none.
        algorithms: Option<Vec<String>>,
    },
    Authorize {
        user: String,
        worker: Option<String>,
        password: Option<String>,
    },
    Submit(Result<Submission, &'static str>),
    Ping,
    /// An answer to something of ours, or a message that needs nothing done: `true` is answered
    /// when it has an id.
    Harmless,
    /// A message that is never answered.
    Ignored,
    Unknown(String),
}

/// A share as it came in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Submission {
    /// The user name it came under, if that begins with an address. Other names say nothing: miners
    /// send all sorts of them.
    pub(crate) sender: Option<Box<str>>,
    pub(crate) job: u64,
    pub(crate) nonce: u64,
}

#[derive(Deserialize)]
struct RawRequest<'a> {
    #[serde(borrow, default)]
    id: Option<&'a RawValue>,
    /// How one miner calls the id of its shares.
    #[serde(borrow, default)]
    rpc_id: Option<&'a RawValue>,
    #[serde(default)]
    method: Option<String>,
    #[serde(default)]
    params: Value,
}

/// Reads one line.
///
/// # Errors
/// A sentence for the miner, when the line is no request at all.
pub(crate) fn parse(line: &str) -> Result<Request, &'static str> {
    const NO_REQUEST: &str = "the line is not a JSON request";
    // The JSON library would also read an array as the fields in their order.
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
    // Miners answer our pings with a result instead of a method.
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
        | "eth_submitHashrate" => Call::Harmless,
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

/// Whether a name begins with an address and not with the name of a rig, which may have a colon too.
fn has_address(user: &str) -> bool {
    let (_, user) = split_scheme(user);
    begins_like_address(user) && user.len() > WORKER_CHARS_MAX
}

/// 1 to 16 hexadecimal digits in any case, with or without `0x`.
fn read_hex(text: &str) -> Option<u64> {
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")).unwrap_or(text);
    let valid = (1..=16).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_hexdigit());
    u64::from_str_radix(digits, 16).ok().filter(|_| valid)
}

/// Appends a good answer. `with_error` adds `"error":null`, which one marketplace insists on and
/// the dialect advises against.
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

/// Appends a bad answer. The error is an object: an array makes at least one miner fail.
pub(crate) fn write_refusal(out: &mut BytesMut, id: &RequestId, refusal: &Refusal) {
    out.put_slice(b"{\"id\":");
    out.put_slice(id.as_bytes());
    out.put_slice(b",\"result\":null,\"error\":{\"code\":");
    put_json(out, &refusal.code);
    out.put_slice(b",\"message\":");
    put_json(out, &refusal.message);
    out.put_slice(b",\"data\":null}}\n");
}

/// Appends the difficulty of the job that follows, as an integer.
pub(crate) fn write_set_difficulty(out: &mut BytesMut, difficulty: u64) {
    out.put_slice(b"{\"id\":null,\"method\":\"mining.set_difficulty\",\"params\":[");
    put_json(out, &difficulty);
    out.put_slice(b"]}\n");
}

/// Appends a ping. The id is always 1: miners want an unsigned integer, and one of them takes
/// every id that begins with a 4 for the answer to a share.
pub(crate) fn write_ping(out: &mut BytesMut) {
    out.put_slice(b"{\"id\":1,\"method\":\"mining.ping\"}\n");
}

/// Appends the answer to a miner's ping.
pub(crate) fn write_pong(out: &mut BytesMut, id: &RequestId) {
    out.put_slice(b"{\"id\":");
    out.put_slice(id.as_bytes());
    out.put_slice(b",\"method\":\"mining.pong\"}\n");
}

/// How a miner shows a line to its owner.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Level {
    Warning = 1,
    Error = 2,
}

/// Appends a line the miner shows to its owner.
pub(crate) fn write_print(out: &mut BytesMut, level: Level, message: &str) {
    out.put_slice(b"{\"id\":null,\"method\":\"mining.print\",\"params\":[");
    put_json(out, &(level as u8));
    out.put_slice(b",");
    put_json(out, &message);
    out.put_slice(b"]}\n");
}

/// Appends a job. The last parameter tells the miner to drop its present job and is always true:
/// one miner ignores every other job.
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

#[cfg(test)]
mod tests;
