//! A scripted Xatum miner that validates messages like the strictest real miner. Unknown messages
//! fail the test.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_pow::{Algorithm, Hasher};
use serde_json::Value;

use crate::tls::Transport;
use crate::{Client, MINER, Pool, solve};

/// A job as parsed by the reference miner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct XatumJob {
    pub work: MinerWork,
    pub algorithm: String,
    pub difficulty: u64,
}

impl XatumJob {
    /// Returns the first work, starting at `nonce`, that meets `difficulty`, or misses it if
    /// `meets` is false, and its hash.
    pub fn solve(&self, difficulty: u64, meets: bool, nonce: u64) -> (MinerWork, [u8; 32]) {
        solve(MinerWork { nonce, ..self.work }, difficulty, meets)
    }
}

pub fn hash_of(work: &MinerWork) -> [u8; 32] {
    let mut hasher = Hasher::new();
    hasher.hash(Algorithm::V3, &work.to_bytes()).unwrap()
}

pub fn submission(work: &MinerWork, hash: &[u8; 32]) -> String {
    let (data, hash) = (STANDARD.encode(work.to_bytes()), hex::encode(hash));
    format!(r#"submit~{{"data":"{data}","hash":"{hash}"}}"#)
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServerMessage {
    Job(XatumJob),
    Success(String),
    /// Text and level.
    Print(String, u64),
    Ping,
    Closed,
}

/// A scripted Xatum miner.
pub struct XatumClient {
    client: Client,
    pub job: Option<XatumJob>,
}

impl XatumClient {
    pub async fn send(&mut self, line: &str) {
        self.client.send(line).await;
    }

    pub async fn send_bytes(&mut self, bytes: &[u8]) {
        self.client.send_bytes(bytes).await;
    }

    /// Sends the reference miner's handshake.
    pub async fn handshake(&mut self, address: &str, worker: &str) {
        let line = format!(
            r#"shake~{{"addr":"{address}","work":"{worker}","agent":"XelMiner ALPHA","algos":["xel/2"]}}"#
        );
        self.send(&line).await;
    }

    pub async fn received(&mut self) -> ServerMessage {
        let Some(line) = self.client.raw_line().await else {
            return ServerMessage::Closed;
        };
        let (message_type, body) = line.split_once('~').expect(&line);
        let body: Value = serde_json::from_str(body).expect(&line);
        let fields = body.as_object().unwrap();
        let text = |key: &str| fields[key].as_str().expect(&line).to_owned();
        match (message_type, fields.len()) {
            ("job", 3) => {
                let blob = STANDARD.decode(text("blob")).unwrap();
                let job = XatumJob {
                    work: MinerWork::from_bytes(&blob.try_into().unwrap()),
                    algorithm: text("algo"),
                    difficulty: fields["diff"].as_u64().unwrap(),
                };
                assert_ne!(self.job.as_ref(), Some(&job), "one miner skips it");
                self.job = Some(job.clone());
                ServerMessage::Job(job)
            }
            ("success", 1) => ServerMessage::Success(text("msg")),
            ("print", 2) => {
                let level = fields["lvl"].as_u64().unwrap();
                assert!(level <= 3, "{line}");
                ServerMessage::Print(text("msg"), level)
            }
            ("ping", 0) => {
                assert_eq!(line, "ping~{}", "compared as a whole");
                ServerMessage::Ping
            }
            _ => panic!("unknown to the miner: {line}"),
        }
    }

    pub async fn next_job(&mut self) -> XatumJob {
        loop {
            match self.received().await {
                ServerMessage::Job(job) => return job,
                ServerMessage::Ping => self.send("pong~{}").await,
                ServerMessage::Success(_) => {}
                other => panic!("{other:?}"),
            }
        }
    }

    /// Sends a share and waits for the response.
    pub async fn submit(&mut self, work: &MinerWork, hash: &[u8; 32]) -> Result<(), String> {
        self.send(&submission(work, hash)).await;
        self.response().await
    }

    pub async fn response(&mut self) -> Result<(), String> {
        loop {
            match self.received().await {
                ServerMessage::Success(text) if text == "ok" => return Ok(()),
                ServerMessage::Success(text) => return Err(text),
                ServerMessage::Job(_) | ServerMessage::Ping => {}
                other => panic!("{other:?}"),
            }
        }
    }

    /// Reads until the connection closes, and asserts that the last printed message is an error
    /// that contains `expected`.
    pub async fn assert_closed_with(&mut self, expected: &str) {
        let (text, level) = self.last_print().await.expect(expected);
        assert!(text.contains(expected) && level == 3, "{expected}: {text}");
    }

    /// Reads until the connection closes, and returns the last printed message and its level.
    pub async fn last_print(&mut self) -> Option<(String, u64)> {
        let mut last = None;
        loop {
            match self.received().await {
                ServerMessage::Closed => return last,
                ServerMessage::Print(text, level) => last = Some((text, level)),
                _ => {}
            }
        }
    }
}

impl Pool {
    pub async fn xatum_client(&self, transport: Transport) -> XatumClient {
        let client = Client::over(self.wire(transport).await);
        XatumClient { client, job: None }
    }

    /// Connects a Xatum miner over TLS and waits for its first job.
    pub async fn xatum_miner(&self, worker: &str) -> XatumClient {
        let mut client = self.xatum_client(Transport::Tls).await;
        client.handshake(MINER, worker).await;
        client.next_job().await;
        client
    }
}
