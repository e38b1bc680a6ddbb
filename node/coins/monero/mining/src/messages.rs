//! Messages of Monero's stratum protocol, as implemented by XMRig and xmrig-proxy.
//!
//! XMRig disconnects on an error that begins with "Unauthenticated" or "Invalid job id", so share
//! rejections must not begin with either.

use std::fmt::Write;

use bytes::{BufMut, BytesMut};
use raftpool_monero_chain::template::{ExtraNonce, Nonce};
use raftpool_monero_chain::{Algorithm, BlockTemplate};
use raftpool_stratum::{RequestId, clean_agent, put_hex, put_json};
use serde::{Deserialize, Serialize};
use serde_json::json;
use serde_json::value::{RawValue, Value};

use crate::work::share_difficulty;

/// Maximum number of characters echoed from an unknown method name.
pub(crate) const METHOD_CHARS_MAX: usize = 64;

/// A request line from a miner.
#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) id: RequestId,
    pub(crate) call: Call,
}

/// The method and parameters of a request.
#[derive(Debug)]
pub(crate) enum Call {
    Login(Login),
    Submit(Result<Submit, &'static str>),
    KeepAlive,
    GetJob,
    Unknown(String),
}

#[derive(Debug)]
pub(crate) struct Login {
    pub(crate) user: String,
    pub(crate) password: Option<String>,
    pub(crate) rig_id: Option<String>,
    pub(crate) agent: String,
    /// Empty if the miner lists none.
    pub(crate) algorithms: Vec<String>,
    /// Whether the miner wants to build blocks from its own daemon's templates.
    pub(crate) is_self_select: bool,
}

impl Login {
    pub(crate) fn supports(&self, algorithm: Algorithm) -> bool {
        let names = match algorithm {
            Algorithm::RandomX => ["rx/0", "rx", "randomx", "randomx/0"],
        };
        let is_name = |listed: &String| names.iter().any(|name| listed.eq_ignore_ascii_case(name));
        self.algorithms.is_empty() || self.algorithms.iter().any(is_name)
    }
}

/// A submitted share. Its session ID is ignored because the connection identifies the miner.
#[derive(Debug)]
pub(crate) struct Submit {
    pub(crate) job_id: String,
    pub(crate) nonce: Nonce,
    pub(crate) result: Option<[u8; 32]>,
}

/// A job for one miner.
pub(crate) struct IssuedJob<'a> {
    pub(crate) template: &'a BlockTemplate,
    pub(crate) extra_nonce: ExtraNonce,
    pub(crate) difficulty: u64,
    /// The prefix of both IDs.
    pub(crate) tag: &'a str,
    pub(crate) job_id: u64,
    pub(crate) session_id: u64,
}

#[derive(Deserialize)]
struct RawRequest<'a> {
    #[serde(borrow, default)]
    id: Option<&'a RawValue>,
    method: String,
    #[serde(default)]
    params: Value,
}

/// Parses one line. The error is a message for the miner.
pub(crate) fn parse(line: &str) -> Result<Request, &'static str> {
    const NOT_A_REQUEST: &str = "the line is not a JSON request of Monero's stratum protocol";
    // `serde_json` would also accept an array as positional fields.
    if !line.trim_start().starts_with('{') {
        return Err(NOT_A_REQUEST);
    }
    let raw: RawRequest<'_> = serde_json::from_str(line).map_err(|_| NOT_A_REQUEST)?;
    let id = RequestId::read(raw.id).ok_or("the id must be a number, a string or null")?;
    let call = match raw.method.as_str() {
        "login" => Call::Login(login(&raw.params)),
        "submit" => Call::Submit(submit(&raw.params)),
        "keepalived" | "keepalive" => Call::KeepAlive,
        "getjob" => Call::GetJob,
        other => Call::Unknown(other.chars().take(METHOD_CHARS_MAX).collect()),
    };
    Ok(Request { id, call })
}

fn login(params: &Value) -> Login {
    let text = |value: &Value| value.as_str().map(str::to_owned);
    Login {
        user: text(&params["login"]).unwrap_or_default(),
        password: text(&params["pass"]),
        rig_id: text(&params["rigid"]),
        agent: clean_agent(params["agent"].as_str().unwrap_or_default()),
        algorithms: match &params["algo"] {
            Value::Array(names) => names.iter().filter_map(text).collect(),
            name => text(name).into_iter().collect(),
        },
        is_self_select: params["mode"] == "self-select",
    }
}

fn submit(params: &Value) -> Result<Submit, &'static str> {
    let job_id = params["job_id"].as_str();
    let nonce = params["nonce"].as_str().and_then(from_hex);
    let result = match &params["result"] {
        Value::Null => None,
        result => {
            let hash = result.as_str().and_then(from_hex);
            Some(hash.ok_or("the result must be 64 hexadecimal digits")?)
        }
    };
    Ok(Submit {
        job_id: job_id.ok_or("a share requires a job_id")?.to_owned(),
        nonce: nonce.ok_or("the nonce must be 8 hexadecimal digits")?,
        result,
    })
}

/// Decodes exactly `N` bytes from hex.
pub(crate) fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let mut bytes = [0; N];
    hex::decode_to_slice(text, &mut bytes).ok()?;
    Some(bytes)
}

fn begin_response(out: &mut BytesMut, id: &RequestId) {
    out.put_slice(br#"{"id":"#);
    out.put_slice(id.as_bytes());
    out.put_slice(br#","jsonrpc":"2.0","#);
}

fn write_result(out: &mut BytesMut, id: &RequestId, put_result: impl FnOnce(&mut BytesMut)) {
    begin_response(out, id);
    out.put_slice(br#""error":null,"result":"#);
    put_result(out);
    out.put_slice(b"}\n");
}

pub(crate) fn write_status(out: &mut BytesMut, id: &RequestId, status: &str) {
    write_result(out, id, |out| put_json(out, &json!({"status": status})));
}

/// Writes the login response. The `nicehash` extension is not offered: it would reserve the last
/// nonce byte, which xmrig-proxy uses to split a job among its miners.
pub(crate) fn write_login(out: &mut BytesMut, id: &RequestId, job: &IssuedJob<'_>) {
    write_result(out, id, |out| {
        out.put_slice(br#"{"id":"#);
        put_id(out, job.tag, job.session_id);
        out.put_slice(br#","job":"#);
        put_job(out, job);
        out.put_slice(br#","extensions":["algo","keepalive"],"status":"OK"}"#);
    });
}

/// Writes the response to `getjob`.
pub(crate) fn write_requested_job(out: &mut BytesMut, id: &RequestId, job: &IssuedJob<'_>) {
    write_result(out, id, |out| put_job(out, job));
}

/// Writes a job notification.
pub(crate) fn write_job(out: &mut BytesMut, job: &IssuedJob<'_>) {
    out.put_slice(br#"{"jsonrpc":"2.0","method":"job","params":"#);
    put_job(out, job);
    out.put_slice(b"}\n");
}

/// Appends a job object. A broadcast encodes one for every miner, so it builds no strings.
fn put_job(out: &mut BytesMut, job: &IssuedJob<'_>) {
    let template = job.template;
    out.put_slice(br#"{"blob":""#);
    put_hex(out, template.work(&job.extra_nonce).blob());
    out.put_slice(br#"","job_id":"#);
    put_id(out, job.tag, job.job_id);
    out.put_slice(br#","target":""#);
    put_hex(out, &share_difficulty(job.difficulty).target());
    out.put_slice(br#"","algo":"#);
    put_json(out, &template.algorithm.name());
    out.put_slice(br#","height":"#);
    put_json(out, &template.height);
    out.put_slice(br#","seed_hash":""#);
    put_hex(out, &template.seed_hash.0);
    out.put_slice(br#"","id":"#);
    put_id(out, job.tag, job.session_id);
    out.put_u8(b'}');
}

fn put_id(out: &mut BytesMut, tag: &str, number: u64) {
    write!(out, "\"{tag}{number:x}\"").expect("the buffer grows as needed");
}

pub(crate) fn write_error(out: &mut BytesMut, id: &RequestId, message: &str) {
    // xmrig-proxy copies the message into its own JSON without escaping it.
    let sanitize = |c: char| match c {
        '"' => '\'',
        '\\' => '/',
        _ if c.is_control() => ' ',
        _ => c,
    };
    let message: String = message.chars().map(sanitize).collect();
    begin_response(out, id);
    if id.is_null() {
        // XMRig shows an error without an ID only if it has a method.
        out.put_slice(br#""method":"error","#);
    }
    out.put_slice(br#""error":{"code":-1,"message":"#);
    put_json(out, &message);
    out.put_slice(b"}}\n");
}

pub(crate) fn write_notification(out: &mut BytesMut, method: &str, params: &impl Serialize) {
    out.put_slice(br#"{"jsonrpc":"2.0","method":"#);
    put_json(out, &method);
    out.put_slice(br#","params":"#);
    put_json(out, params);
    out.put_slice(b"}\n");
}
