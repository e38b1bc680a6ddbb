//! A scripted stratum miner.

use std::net::SocketAddr;

use raftpool_testkit::with_timeout;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_pow::{Algorithm, Difficulty, Hasher};
use serde_json::{Value, json};
use tokio::io::{
    AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, ReadHalf,
    WriteHalf,
};
use tokio::net::TcpStream;

use crate::pool::READ_TIMEOUT;

pub const PING: &str = r#"{"id":1,"method":"mining.ping"}"#;
/// A subscribe request without parameters.
pub const SUBSCRIBE: &str = r#"{"id":1,"method":"mining.subscribe"}"#;
const HELLO: &str = r#"{"id":1,"method":"mining.subscribe","params":["test/1.0",["xel/v3"]]}"#;

/// A job as parsed by a miner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientJob {
    pub id: String,
    pub timestamp_ms: u64,
    pub work_hash: [u8; 32],
    pub algorithm: String,
    pub difficulty: u64,
}

/// A client's transport: TCP or TLS.
pub trait Wire: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Wire for T {}

/// A scripted miner.
pub struct Client {
    reader: BufReader<ReadHalf<Box<dyn Wire>>>,
    pub writer: WriteHalf<Box<dyn Wire>>,
    pub extra_nonce: [u8; 32],
    pub miner_key: [u8; 32],
    pub difficulty: u64,
    pub job: Option<ClientJob>,
    /// The job that `share` submits to. Later jobs may have a higher difficulty.
    first_job: Option<String>,
    next_id: u64,
    /// Scripts are short, so one that is still reading at this time is stuck.
    deadline: tokio::time::Instant,
}

impl Client {
    pub async fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).await.unwrap();
        stream.set_nodelay(true).unwrap();
        Self::over(stream)
    }

    pub fn over(wire: impl Wire + 'static) -> Self {
        let wire: Box<dyn Wire> = Box::new(wire);
        let (reader, writer) = tokio::io::split(wire);
        Self {
            reader: BufReader::new(reader),
            writer,
            extra_nonce: [0; 32],
            miner_key: [0; 32],
            difficulty: 0,
            job: None,
            first_job: None,
            next_id: 100,
            deadline: tokio::time::Instant::now() + READ_TIMEOUT,
        }
    }

    pub async fn send(&mut self, line: &str) {
        self.send_bytes(format!("{line}\n").as_bytes()).await;
    }

    pub async fn send_bytes(&mut self, bytes: &[u8]) {
        self.writer.write_all(bytes).await.unwrap();
    }

    /// Returns the next line without its terminator, or `None` if the connection is closed.
    pub async fn raw_line(&mut self) -> Option<String> {
        let mut line = String::new();
        assert!(tokio::time::Instant::now() < self.deadline, "the script takes too long");
        let read = tokio::time::timeout_at(self.deadline, self.reader.read_line(&mut line)).await;
        match read.expect("no line came in time") {
            Ok(0) | Err(_) => None,
            Ok(_) => {
                assert!(line.ends_with('\n') && !line.ends_with("\r\n"));
                line.pop();
                Some(line)
            }
        }
    }

    pub async fn line(&mut self) -> Value {
        let line = self.raw_line().await.expect("the connection was closed");
        serde_json::from_str(&line).unwrap()
    }

    /// Reads until the server closes the connection, and returns the last line.
    pub async fn last_line(&mut self) -> Option<String> {
        let mut last = None;
        while let Some(line) = self.raw_line().await {
            last = Some(line);
        }
        last
    }

    /// Reads until the server closes the connection, and asserts that the last line contains
    /// `text`.
    pub async fn assert_closed_with(&mut self, text: &str) {
        let last = self.last_line().await.expect(text);
        assert!(last.contains(text), "no \"{text}\" in {last}");
    }

    /// Reads until the response with this ID arrives, handling notifications along the way.
    pub async fn response(&mut self, id: u64) -> Value {
        loop {
            let line = self.line().await;
            if line["method"].is_null() && line["id"] == id {
                return line;
            }
            self.handle_notification(&line);
        }
    }

    /// Sends an authorize request and waits for the response.
    pub async fn authorize(&mut self, user: &str, password: &str) -> Value {
        self.next_id += 1;
        let id = self.next_id;
        self.send(&authorization(id, user, password)).await;
        self.response(id).await
    }

    /// Logs in and waits for the first job.
    pub async fn logged_in(mut self, user: &str, password: &str) -> Self {
        self.login(user, password).await;
        self.next_job().await;
        self
    }

    pub async fn login(&mut self, user: &str, password: &str) {
        self.send_login(user, password).await;
        let subscribed = self.line().await;
        self.extra_nonce = bytes32(&subscribed["result"][1]);
        self.miner_key = bytes32(&subscribed["result"][3]);
        assert_eq!(self.line().await, json!({"id":2,"result":true}));
    }

    /// Sends subscribe and authorize requests without waiting for the responses.
    pub async fn send_login(&mut self, user: &str, password: &str) {
        let authorization = authorization(2, user, password);
        self.send(&format!("{HELLO}\n{authorization}")).await;
    }

    /// Returns whether a job arrives before the connection closes.
    pub async fn next_job_or_end(&mut self) -> bool {
        while let Some(line) = self.raw_line().await {
            if self.handle_notification(&serde_json::from_str(&line).unwrap()) {
                return true;
            }
        }
        false
    }

    pub async fn next_job(&mut self) -> ClientJob {
        assert!(self.next_job_or_end().await, "the connection was closed");
        self.job.clone().unwrap()
    }

    /// Applies a difficulty or job notification, and returns whether it was a job.
    pub fn handle_notification(&mut self, line: &Value) -> bool {
        let params = &line["params"];
        match line["method"].as_str() {
            Some("mining.set_difficulty") => self.difficulty = params[0].as_u64().unwrap(),
            Some("mining.notify") => {
                let id = params[0].as_str().unwrap();
                self.first_job.get_or_insert_with(|| id.into());
                self.job = Some(ClientJob {
                    id: id.into(),
                    timestamp_ms: u64::from_str_radix(params[1].as_str().unwrap(), 16).unwrap(),
                    work_hash: bytes32(&params[2]),
                    algorithm: params[3].as_str().unwrap().into(),
                    difficulty: self.difficulty,
                });
                return true;
            }
            _ => {}
        }
        false
    }

    pub fn work(&self, job: &ClientJob, nonce: u64) -> MinerWork {
        MinerWork {
            work_hash: job.work_hash,
            timestamp_ms: job.timestamp_ms,
            nonce,
            extra_nonce: self.extra_nonce,
            miner_key: self.miner_key,
        }
    }

    /// Returns the first nonce, starting at `from`, that meets `difficulty`, or misses it if
    /// `meets` is false.
    pub fn find_nonce(&self, job: &ClientJob, difficulty: u64, meets: bool, from: u64) -> u64 {
        solve(self.work(job, from), difficulty, meets).0.nonce
    }

    /// Sends a share and returns its request ID.
    pub async fn send_share(&mut self, job: &str, nonce: u64) -> u64 {
        self.next_id += 1;
        let id = self.next_id;
        self.send_bytes(share_line(id, job, nonce).as_bytes()).await;
        id
    }

    /// Sends a share and waits for the response.
    pub async fn submit(&mut self, job: &str, nonce: u64) -> Value {
        let id = self.send_share(job, nonce).await;
        self.response(id).await
    }

    /// Submits a share for the connection's first job.
    pub async fn share(&mut self, nonce: u64) -> Value {
        let job = self.first_job.clone().unwrap();
        self.submit(&job, nonce).await
    }
}

pub fn authorization(id: u64, user: &str, password: &str) -> String {
    format!(r#"{{"id":{id},"method":"mining.authorize","params":["{user}","{password}"]}}"#)
}

/// Encodes a share, including the line terminator.
pub fn share_line(id: u64, job: &str, nonce: u64) -> String {
    let params = format!(r#"["w","{job}","{nonce:016x}"]"#);
    format!("{{\"id\":{id},\"method\":\"mining.submit\",\"params\":{params}}}\n")
}

/// Encodes a batch of shares, using their nonces as request IDs.
pub fn share_lines(job: &str, nonces: std::ops::Range<u64>) -> String {
    nonces.map(|nonce| share_line(nonce, job, nonce)).collect()
}

/// Increments the nonce until `work` meets `difficulty`, or misses it if `meets` is false. Returns
/// the work and its hash.
pub fn solve(mut work: MinerWork, difficulty: u64, meets: bool) -> (MinerWork, [u8; 32]) {
    let target = Difficulty::from_u64(difficulty).unwrap().target();
    let mut hasher = Hasher::new();
    loop {
        let hash = hasher.hash(Algorithm::V3, &work.to_bytes()).unwrap();
        if target.is_met_by(&hash) == meets {
            return (work, hash);
        }
        work.nonce += 1;
    }
}

/// Returns all data received until the stream closes.
pub async fn read_until_closed(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let mut text = Vec::new();
    let _ = with_timeout(stream.read_to_end(&mut text)).await;
    String::from_utf8_lossy(&text).into_owned()
}

pub fn bytes32(value: &Value) -> [u8; 32] {
    hex::decode(value.as_str().unwrap()).unwrap().try_into().unwrap()
}

pub fn is_accepted(response: &Value) -> bool {
    response["result"] == true && response.get("error").is_none()
}

#[track_caller]
pub fn assert_rejected(response: &Value, code: i64, text: &str) {
    let (actual_code, message) = rejection(response);
    assert!(actual_code == code && message.contains(text), "{response}");
}

/// Returns the code and message of an error response.
pub fn rejection(response: &Value) -> (i64, String) {
    assert!(response["result"].is_null(), "{response}");
    let error = &response["error"];
    assert!(error.as_object().unwrap().contains_key("data"), "{response}");
    (error["code"].as_i64().unwrap(), error["message"].as_str().unwrap().to_owned())
}
