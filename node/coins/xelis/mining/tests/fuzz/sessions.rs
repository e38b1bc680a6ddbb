//! Fuzzes whole sessions. For any input, the pool must respond within size and time limits and
//! accept no share without valid proof of work.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use raftpool_stratum::Protocol;
use raftpool_testkit::fuzz;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_mining::GETWORK;
use raftpool_xelis_mining::fuzzing::{Session, has_job};
use raftpool_xelis_testkit::xatum::hash_of;
use raftpool_xelis_testkit::{MINER, Pool, bytes32, config};
use serde_json::Value;
use serde_json::value::RawValue;
use tokio::runtime::Runtime;

use super::oracle::Oracle;

/// Maximum number of lines per session.
const LINES_MAX: usize = 48;
/// The server's maximum line length.
const LINE_BYTES_MAX: usize = 16 * 1024;
/// Maximum size of the reply to any line: a job with its difficulty, or a rejection.
const REPLY_BYTES_MAX: usize = 2 * 1024;
/// Number of sessions after which the pool is recreated, because its ledger grows.
const SESSIONS_MAX: u64 = 2_000;
/// Timeout for one line, including hashing and commit.
const LINE_DEADLINE: Duration = Duration::from_secs(30);

/// Fuzzes the sessions of one protocol.
pub fn fuzz_sessions(name: &str, protocol: Protocol, corpus: Vec<Vec<u8>>) {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let runtime = builder.worker_threads(1).enable_all().build().unwrap();
    let mut pool = Some(start(&runtime));
    let mut sessions = 0;
    fuzz(name, corpus, |input| {
        sessions += 1;
        if sessions % SESSIONS_MAX == 0 {
            runtime.block_on(pool.take().unwrap().server.shutdown());
            pool = Some(start(&runtime));
        }
        let pool = pool.as_ref().unwrap();
        runtime.block_on(Script::new(pool, protocol).play(input))
    });
}

fn start(runtime: &Runtime) -> Pool {
    let mut config = config();
    config.section.starting_difficulty = 2;
    // Keep one job, with a fixed number and timestamp, for the whole session.
    config.limits.job_refresh_ms = 3_600_000_000;
    // A line's outcome must not depend on the number of earlier bad shares.
    config.section.bans.invalid_percent = 0;
    let pool = runtime.block_on(Pool::with(config));
    let deadline = std::time::Instant::now() + LINE_DEADLINE;
    while !has_job(&pool.server) {
        assert!(std::time::Instant::now() < deadline, "no job came");
        std::thread::yield_now();
    }
    pool
}

/// A session and the state of its simulated miner.
struct Script {
    session: Session,
    protocol: Protocol,
    oracle: Oracle,
    job: String,
    difficulty: u64,
    extra_nonce: [u8; 32],
    miner_key: [u8; 32],
    nonce: u64,
    outcome: Vec<String>,
}

/// The required fields of an accepted submission. Like the server, this ignores all other fields,
/// which may not even be valid Unicode, such as a lone surrogate.
#[derive(serde::Deserialize)]
struct Submission {
    data: Option<String>,
    miner_work: Option<String>,
    block_template: Option<String>,
}

impl Script {
    fn new(pool: &Pool, protocol: Protocol) -> Self {
        let session = Session::open(&pool.server, protocol, MINER);
        Self {
            extra_nonce: session.extra_nonce(),
            session,
            protocol,
            oracle: Oracle::default(),
            job: String::new(),
            difficulty: 0,
            miner_key: [0; 32],
            nonce: 0,
            outcome: Vec::new(),
        }
    }

    async fn play(mut self, input: &[u8]) -> String {
        let text = String::from_utf8_lossy(input).into_owned();
        for line in text.split('\n').take(LINES_MAX) {
            let line = self.substitute(line);
            if line.len() > LINE_BYTES_MAX {
                break;
            }
            let result = tokio::time::timeout(LINE_DEADLINE, self.session.handle_line(&line)).await;
            let reply = result.expect("a share has no response");
            let size = reply.text.len();
            assert!(size <= REPLY_BYTES_MAX, "{size} bytes answer {line:.99}");
            for output in reply.text.lines() {
                self.read(&line, output);
            }
            if let Some(reason) = reply.closed {
                self.outcome.push(reason.to_owned());
                break;
            }
        }
        // Keep the outcome coarse: collapse repetitions and use only the first few events.
        self.outcome.dedup();
        self.outcome.truncate(6);
        let accepted = self.oracle.accepted().min(3);
        format!("{accepted} {}", self.outcome.join(" "))
    }

    /// Replaces placeholders with the values that a real miner would have at this point.
    fn substitute(&mut self, line: &str) -> String {
        let mut filled = line.replace("$MINER", MINER).replace("$JOB", &self.job);
        for _ in 0..8 {
            let Some((before, after)) = filled.split_once('$') else {
                break;
            };
            let (new, rest) = if let Some(rest) = after.strip_prefix("NONCE") {
                self.nonce += 1;
                (format!("{:016x}", self.nonce), rest)
            } else if let Some(rest) = after.strip_prefix("WORK") {
                self.nonce += 1;
                self.work_text(rest)
            } else if let Some(rest) = after.strip_prefix("HASH") {
                let hash = self.next_work().map_or([0; 32], |work| hash_of(&work));
                (hex::encode(hash), rest)
            } else {
                (String::new(), after)
            };
            filled = format!("{before}{new}{rest}");
        }
        filled
    }

    /// Encodes the newest job's work with a new nonce. A following `^N` flips bit N.
    fn work_text<'a>(&self, rest: &'a str) -> (String, &'a str) {
        let mut bytes = self.next_work().map_or([0; 112], |work| work.to_bytes());
        let mut rest = rest;
        if let Some(after) = rest.strip_prefix('^') {
            let digits = after.bytes().take_while(u8::is_ascii_digit).count().min(4);
            let bit: usize = after[..digits].parse().unwrap_or(0);
            bytes[bit / 8 % 112] ^= 1 << (bit % 8);
            rest = &after[digits..];
        }
        let text = match self.protocol {
            GETWORK => hex::encode(bytes),
            _ => STANDARD.encode(bytes),
        };
        (text, rest)
    }

    fn next_work(&self) -> Option<MinerWork> {
        let mut work = self.oracle.newest()?;
        // Halving the counter produces occasional duplicate shares.
        work.nonce = self.nonce / 2;
        Some(work)
    }

    /// Parses one line of the pool's output as a miner would.
    fn read(&mut self, line: &str, output: &str) {
        if let Some((message_type, body)) =
            output.split_once('~').filter(|_| !output.starts_with('{'))
        {
            let body: Value = serde_json::from_str(body).expect(output);
            self.read_xatum(line, message_type, &body);
            return;
        }
        match self.protocol {
            GETWORK => {
                let message: Value = serde_json::from_str(output).expect(output);
                self.read_getwork(line, &message);
            }
            _ => self.read_stratum(line, &without_id(output)),
        }
    }

    fn read_xatum(&mut self, line: &str, message_type: &str, body: &Value) {
        match message_type {
            "job" => {
                let work = work_of(STANDARD.decode(body["blob"].as_str().unwrap()).unwrap());
                self.oracle.job(work, body["diff"].as_u64().unwrap());
            }
            "success" if body["msg"] == "ok" => {
                let sent = line.split_once('~').filter(|_| !line.trim_start().starts_with('{'));
                let sent: Submission =
                    serde_json::from_str(sent.map_or(line, |sent| sent.1)).unwrap();
                let data = sent.data.unwrap();
                let data = STANDARD_NO_PAD.decode(data.trim_end_matches('='));
                self.oracle.accept(&work_of(data.unwrap()));
            }
            _ => {}
        }
        self.record_outcome(message_type, body["msg"].as_str());
    }

    fn read_getwork(&mut self, line: &str, message: &Value) {
        if let Some(job) = message.get("new_job") {
            let work = work_of(hex::decode(job["miner_work"].as_str().unwrap()).unwrap());
            let difficulty = job["difficulty"].as_str().unwrap().parse().unwrap();
            self.oracle.job(work, difficulty);
        } else if message == "block_accepted" {
            let sent: Submission = serde_json::from_str(line).unwrap();
            let work = sent.miner_work.or(sent.block_template);
            let work = hex::decode(work.unwrap()).unwrap();
            self.oracle.accept(&work_of(work));
            self.record_outcome("accepted", None);
        } else {
            self.record_outcome("rejected", message["block_rejected"].as_str());
        }
    }

    fn read_stratum(&mut self, line: &str, message: &Value) {
        let params = &message["params"];
        match message["method"].as_str() {
            Some("mining.set_difficulty") => self.difficulty = params[0].as_u64().unwrap(),
            Some("mining.notify") => {
                params[0].as_str().unwrap().clone_into(&mut self.job);
                let timestamp = params[1].as_str().unwrap();
                let work = MinerWork {
                    work_hash: bytes32(&params[2]),
                    timestamp_ms: u64::from_str_radix(timestamp, 16).unwrap(),
                    nonce: 0,
                    extra_nonce: self.extra_nonce,
                    miner_key: self.miner_key,
                };
                self.oracle.job(work, self.difficulty);
            }
            Some(other) => self.record_outcome(other, None),
            None => self.read_response(line, message),
        }
    }

    fn read_response(&mut self, line: &str, message: &Value) {
        if let Some(key) = message["result"].get(3) {
            self.miner_key = bytes32(key);
        }
        let sent: Value = serde_json::from_str(line).unwrap_or_default();
        if sent["method"] == "mining.submit" && message["result"] == true {
            let nonce = sent["params"][2].as_str().unwrap();
            let nonce = nonce.trim_start_matches("0x").trim_start_matches("0X");
            let mut work = self.oracle.newest().expect("accepted before any job");
            work.nonce = u64::from_str_radix(nonce, 16).unwrap();
            self.oracle.accept(&work);
        }
        self.record_outcome("answer", message["error"]["message"].as_str());
    }

    /// Records only a prefix of the message, because the rest may echo the input.
    fn record_outcome(&mut self, kind: &str, message: Option<&str>) {
        let message: String = message.unwrap_or_default().chars().take(16).collect();
        self.outcome.push(format!("{kind}:{message}"));
    }
}

fn work_of(bytes: Vec<u8>) -> MinerWork {
    MinerWork::from_bytes(&bytes.try_into().unwrap())
}

/// Parses a stratum line without its ID. The ID is echoed verbatim, so it is valid JSON but may be
/// an out-of-range number.
fn without_id(output: &str) -> Value {
    let parts: BTreeMap<String, Box<RawValue>> = serde_json::from_str(output).expect(output);
    let parts = parts.into_iter().filter(|(key, _)| key != "id");
    let parts = parts.map(|(key, raw)| (key, serde_json::from_str(raw.get()).expect(output)));
    Value::Object(parts.collect())
}
