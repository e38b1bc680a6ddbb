//! Emulators of stratum miners.

use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_pow::{Difficulty, Hasher};
use serde_json::{Value, json};

use super::lines::Lines;
use super::{Disconnected, Kind, ShareResponse};
use crate::Wire;

/// A job as parsed by a miner.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Job {
    id: String,
    timestamp_ms: u64,
    work_hash: [u8; 32],
    /// The difficulty in effect when the job arrived.
    difficulty: u64,
}

/// A connected miner.
pub struct Emulator {
    kind: Kind,
    lines: Lines,
    extra_nonce: [u8; 32],
    miner_key: [u8; 32],
    /// The latest difficulty set by the pool.
    pub difficulty: u64,
    job: Option<Job>,
    /// Number of shares sent.
    sent: u64,
    nonce: u64,
}

/// The miner's interpretation of a line.
enum Event {
    /// The response to the last share.
    Response(ShareResponse),
    Job,
    Ignored,
}

impl Emulator {
    /// Logs in like the emulated miner and waits for the first job.
    pub async fn login(
        kind: Kind,
        wire: Box<dyn Wire>,
        address: &str,
        worker: &str,
    ) -> Result<Self, Disconnected> {
        let mut miner = Self {
            kind,
            lines: Lines::over(wire),
            extra_nonce: [0; 32],
            miner_key: [0; 32],
            difficulty: 0,
            job: None,
            sent: 0,
            nonce: 0,
        };
        match kind {
            Kind::AuthorizesFirst => miner.authorize_first(address, worker).await?,
            _ => miner.subscribe_first(address, worker).await?,
        }
        miner.next_job().await?;
        if kind == Kind::TnnMiner2026 {
            miner.wait_for_difficulty().await?;
        }
        assert!(miner.difficulty > 0, "the difficulty comes before the job");
        Ok(miner)
    }

    async fn subscribe_first(&mut self, address: &str, worker: &str) -> Result<(), Disconnected> {
        let (subscribe, authorize) = login_requests(self.kind, address, worker);
        if self.kind == Kind::LuminousMiner {
            self.lines.send(&format!("{subscribe}\n{authorize}")).await?;
        } else {
            self.lines.send(&subscribe.to_string()).await?;
        }
        let first = self.next_line().await?;
        self.read_subscription(&first, &subscribe["id"]);
        if self.kind != Kind::LuminousMiner {
            self.lines.send(&authorize.to_string()).await?;
        }
        // Some miners treat the next line as the authorize response, so nothing may precede it.
        let second = self.next_line().await?;
        let error = match self.kind {
            Kind::NiceHash => ",\"error\":null",
            _ => "",
        };
        let expected = format!("{{\"id\":{},\"result\":true{error}}}", authorize["id"]);
        assert_eq!(second, expected);
        Ok(())
    }

    async fn next_line(&mut self) -> Result<String, Disconnected> {
        match self.kind {
            Kind::TnnMiner2026 => self.lines.next_with_fresh_buffer().await,
            _ => self.lines.next().await,
        }
    }

    /// Waits for a difficulty. Until then the miner's threads spin, even if they have a job.
    async fn wait_for_difficulty(&mut self) -> Result<(), Disconnected> {
        while self.difficulty == 0 {
            self.read().await?;
        }
        Ok(())
    }

    async fn authorize_first(&mut self, address: &str, worker: &str) -> Result<(), Disconnected> {
        let user = format!("{address}.{worker}");
        let authorize = json!({"id": "a", "method": "mining.authorize", "params": [user, "x"]});
        self.lines.send(&authorize.to_string()).await?;
        assert_eq!(self.lines.next().await?, r#"{"id":"a","result":true}"#);
        let subscribe = json!({"id": null, "method": "mining.subscribe", "params": []});
        self.lines.send(&subscribe.to_string()).await?;
        let reply = self.lines.next().await?;
        self.read_subscription(&reply, &Value::Null);
        Ok(())
    }

    fn read_subscription(&mut self, line: &str, id: &Value) {
        assert!(line.starts_with(&format!("{{\"id\":{id},\"result\":[")), "{line}");
        match self.kind {
            Kind::NiceHash => assert!(line.ends_with(",\"error\":null}"), "{line}"),
            _ => assert!(!line.contains("error"), "{line}"),
        }
        let reply: Value = serde_json::from_str(line).expect("a line is JSON");
        assert!(reply["result"][2].is_u64(), "{line}");
        self.extra_nonce = bytes32(&reply["result"][1]);
        self.miner_key = bytes32(&reply["result"][3]);
    }

    pub async fn next_job(&mut self) -> Result<(), Disconnected> {
        while !matches!(self.read().await?, Event::Job) {}
        Ok(())
    }

    /// Submits a share for the newest job and waits for the response. If `solves` is set, the share
    /// meets the job's difficulty.
    pub async fn share(&mut self, solves: bool) -> Result<ShareResponse, Disconnected> {
        let mut job = self.job.clone().expect("a miner that logged in has a job");
        if self.kind == Kind::TnnMiner2026 {
            // This miner applies the latest difficulty to all jobs.
            job.difficulty = self.difficulty;
        }
        self.nonce += 1;
        if solves {
            self.nonce = self.solve(&job);
        }
        let nonce = self.nonce;
        self.submit(&job.id, nonce).await
    }

    /// Submits a share for a nonexistent job. Every miner must be able to parse the rejection.
    pub async fn share_for_unknown_job(&mut self) -> Result<ShareResponse, Disconnected> {
        self.submit("0000000000000bad", 1).await
    }

    async fn submit(&mut self, job: &str, nonce: u64) -> Result<ShareResponse, Disconnected> {
        self.sent += 1;
        let id = self.share_id();
        let worker = match self.kind {
            Kind::MoMiner => "mom",
            _ => "worker",
        };
        let params = json!([worker, job, format!("{nonce:016x}")]);
        let share = request(self.kind, id, "mining.submit", params);
        self.lines.send(&share.to_string()).await?;
        loop {
            if let Event::Response(response) = self.read().await? {
                return Ok(response);
            }
        }
    }

    fn share_id(&self) -> u64 {
        match self.kind {
            Kind::BernMiner => 4,
            Kind::TnnMiner | Kind::TnnMiner2026 => 7,
            Kind::LuminousMiner => 9_007_199_254_740_993_000,
            _ => 10 + self.sent,
        }
    }

    fn solve(&self, job: &Job) -> u64 {
        let target = Difficulty::from_u64(job.difficulty).expect("a difficulty above 0").target();
        let mut hasher = Hasher::new();
        let mut work = MinerWork {
            work_hash: job.work_hash,
            timestamp_ms: job.timestamp_ms,
            nonce: self.nonce,
            extra_nonce: self.extra_nonce,
            miner_key: self.miner_key,
        };
        loop {
            let hash = hasher.hash(self.kind.algorithm(), &work.to_bytes());
            if target.is_met_by(&hash.expect("every work has a hash")) {
                return work.nonce;
            }
            work.nonce += 1;
        }
    }

    async fn read(&mut self) -> Result<Event, Disconnected> {
        let line = self.next_line().await?;
        if self.kind == Kind::BernMiner {
            return Ok(self.search(&line));
        }
        let message: Value = match serde_json::from_str(&line) {
            // This miner prints an error for a partial line and continues.
            Err(_) if self.kind == Kind::TnnMiner2026 => return Ok(Event::Ignored),
            message => message.expect("a line is JSON"),
        };
        match message["method"].as_str() {
            Some("mining.set_difficulty") => {
                let difficulty = &message["params"][0];
                assert!(difficulty.as_u64() > Some(0), "{line}");
                self.difficulty = difficulty.as_u64().unwrap_or_default();
                Ok(Event::Ignored)
            }
            Some("mining.notify") => {
                self.store_job(&message);
                Ok(Event::Job)
            }
            Some("mining.ping") => {
                assert!(message["id"].is_u64(), "{line}");
                let pong = json!({"id": message["id"], "method": "mining.pong"});
                self.lines.send(&pong.to_string()).await?;
                Ok(Event::Ignored)
            }
            // One miner stores this value in the wrong place, so the pool must never send it.
            Some("mining.set_extranonce") => panic!("{line}"),
            Some(_) => Ok(Event::Ignored),
            None => Ok(self.read_response(&message, &line)),
        }
    }

    /// Classifies a line by substring search, as BernMiner does.
    fn search(&mut self, line: &str) -> Event {
        if line.contains(r#""id":4"#) {
            let is_rejected = line.contains("\"error\":{");
            return Event::Response(if is_rejected {
                ShareResponse::Rejected(line.to_owned())
            } else {
                assert_eq!(line, r#"{"id":4,"result":true}"#);
                ShareResponse::Accepted
            });
        }
        let message: Value = serde_json::from_str(line).expect("a line is JSON");
        if line.contains(r#""method":"mining.set_difficulty""#) {
            self.difficulty = message["params"][0].as_u64().expect("an integer");
        }
        if line.contains(r#""method":"mining.notify""#) {
            let timestamp = message["params"][1].as_str().expect("a text");
            assert_eq!(timestamp.len(), 16, "decoded as bytes, never padded");
            self.store_job(&message);
            return Event::Job;
        }
        Event::Ignored
    }

    fn read_response(&self, message: &Value, line: &str) -> Event {
        if message["id"].as_u64() != Some(self.share_id()) {
            return Event::Ignored;
        }
        let error = &message["error"];
        if message["result"] == json!(true) {
            let is_quiet = self.kind == Kind::NiceHash || !line.contains("error");
            assert!(is_quiet && error.is_null(), "{line}");
            return Event::Response(ShareResponse::Accepted);
        }
        // One miner fails on an array, and another displays the message.
        let reason = error["message"].as_str().expect("an object with a message");
        assert!(error["code"].is_i64(), "{line}");
        Event::Response(ShareResponse::Rejected(reason.to_owned()))
    }

    fn store_job(&mut self, message: &Value) {
        let params = &message["params"];
        let id = params[0].as_str().expect("a job's id is a text");
        assert!(id.len() <= 16 && id.bytes().all(|b| b.is_ascii_hexdigit()), "{id}");
        assert_eq!(params[4], json!(true), "other jobs are ignored");
        let algorithm = params[3].as_str().expect("an algorithm");
        let spelling = match self.kind {
            Kind::TnnMiner => "xel/1",
            Kind::BernMiner => "xel/v2",
            _ => "xel/v3",
        };
        assert_eq!(algorithm, spelling);
        let timestamp = params[1].as_str().expect("a timestamp");
        self.job = Some(Job {
            id: id.to_owned(),
            timestamp_ms: u64::from_str_radix(timestamp, 16).expect("hexadecimal"),
            work_hash: bytes32(&params[2]),
            difficulty: self.difficulty,
        });
    }
}

/// Returns a miner's subscribe and authorize requests.
fn login_requests(kind: Kind, address: &str, worker: &str) -> (Value, Value) {
    let three = json!([address, worker, "x"]);
    let two = |password| json!([format!("{address}.{worker}"), password]);
    let (subscribe, authorize) = match kind {
        // Its algorithm list is unknown, and the parameter is optional.
        Kind::BernMiner => (json!(["BernMiner/1.0"]), three),
        Kind::TnnMiner => (json!(["tnn-miner/0.5", ["xel/1"]]), three),
        Kind::TnnMiner2026 => (json!(["tnn-miner/0.6", ["xel/v3"]]), three),
        Kind::LuminousMiner => (json!(["luminousminer", ["xel/v3"]]), three),
        Kind::MoMiner => (json!(["mo-miner/1.0", ["xel/2", "xel/3", "XEL/V3"]]), three),
        Kind::SrbMiner => (json!(["SRBMiner-MULTI/2.8"]), two("d=5")),
        Kind::Rigel => (json!(["Rigel/1.23", ["xel/v3"]]), three),
        Kind::OneZeroMiner => (json!(["onezerominer/1.3.3", ["xel/v3"]]), three),
        Kind::BzMiner => (json!(["BzMiner"]), two("x")),
        Kind::NiceHash => (json!(["NiceHash/1.0.0"]), two("x")),
        Kind::AuthorizesFirst => unreachable!("it says hello the other way round"),
    };
    let id = if kind == Kind::BernMiner { 0 } else { 1 };
    (
        request(kind, id, "mining.subscribe", subscribe),
        request(kind, id + 1, "mining.authorize", authorize),
    )
}

fn request(kind: Kind, id: u64, method: &str, params: Value) -> Value {
    let mut request = json!({"id": id, "method": method, "params": params});
    if kind == Kind::MoMiner {
        request["jsonrpc"] = json!("2.0");
    }
    request
}

fn bytes32(value: &Value) -> [u8; 32] {
    let bytes = hex::decode(value.as_str().expect("a text")).expect("hexadecimal");
    bytes.try_into().expect("32 bytes")
}
