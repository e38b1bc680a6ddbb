//! An emulator of Xatum miners.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::lines::Lines;
use super::{Disconnected, ShareResponse};
use crate::Wire;

/// The offset of the nonce in the work.
const NONCE: std::ops::Range<usize> = 40..48;

/// Emulates the reference miner, which knows four message types, matches pings byte for byte and
/// keeps mining after a share.
pub struct XatumEmulator {
    lines: Lines,
    /// The difficulty of the newest job.
    pub difficulty: u64,
    work: Vec<u8>,
    nonce: u64,
}

enum Event {
    Job,
    Response(ShareResponse),
    Ignored,
}

impl XatumEmulator {
    /// Sends the handshake and waits for the first job.
    pub async fn login(
        wire: Box<dyn Wire>,
        address: &str,
        worker: &str,
    ) -> Result<Self, Disconnected> {
        let mut miner =
            Self { lines: Lines::over(wire), difficulty: 0, work: Vec::new(), nonce: 0 };
        let shake = json!({
            "addr": address, "work": worker, "agent": "XelMiner ALPHA", "algos": ["xel/2"],
        });
        miner.lines.send(&format!("shake~{shake}")).await?;
        while !matches!(miner.read().await?, Event::Job) {}
        Ok(miner)
    }

    /// Submits a share without hashing it, and waits for the response.
    pub async fn share(&mut self) -> Result<ShareResponse, Disconnected> {
        self.nonce += 1;
        let mut work = self.work.clone();
        work[NONCE].copy_from_slice(&self.nonce.to_be_bytes());
        // An all-zero hash meets every difficulty, but proves nothing.
        let share = json!({"data": STANDARD.encode(work), "hash": "0".repeat(64)});
        self.lines.send(&format!("submit~{share}")).await?;
        loop {
            if let Event::Response(response) = self.read().await? {
                return Ok(response);
            }
        }
    }

    async fn read(&mut self) -> Result<Event, Disconnected> {
        let line = self.lines.next().await?;
        let (message_type, body) = line.split_once('~').expect("a word and a tilde");
        let body: Value = serde_json::from_str(body).expect("JSON behind the tilde");
        match message_type {
            "job" => {
                assert_eq!(body["algo"], "xel/2", "{line}");
                self.difficulty = body["diff"].as_u64().expect("an integer");
                let blob = body["blob"].as_str().expect("a text");
                let work = STANDARD.decode(blob).expect("base64");
                assert!(work.len() == 112 && work != self.work, "{line}");
                self.work = work;
                Ok(Event::Job)
            }
            "success" => Ok(Event::Response(match body["msg"].as_str() {
                Some("ok") => ShareResponse::Accepted,
                reason => ShareResponse::Rejected(reason.expect("a text").to_owned()),
            })),
            "ping" => {
                assert_eq!(line, "ping~{}", "compared as a whole");
                self.lines.send("pong~{}").await?;
                Ok(Event::Ignored)
            }
            "print" => {
                assert!(body["msg"].is_string() && body["lvl"].as_u64() <= Some(3), "{line}");
                Ok(Event::Ignored)
            }
            _ => panic!("unknown to the miner: {line}"),
        }
    }
}
