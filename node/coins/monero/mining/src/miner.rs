//! A small miner for the demo and for tests. It uses the same protocol as XMRig and computes one
//! hash at a time.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{FutureExt, SinkExt, StreamExt};
use raftpool_monero_chain::template::NONCE_BYTES;
use raftpool_monero_randomx::{Algorithm, HashError};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_util::codec::{Framed, LinesCodec, LinesCodecError};

use crate::hasher::Hasher;
use crate::messages::from_hex;
use crate::work::NONCE_OFFSET;

const LINE_BYTES_MAX: usize = 16 * 1024;
/// Matches XMRig's timeout, which does not work in 6.26 and 6.27.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
const RECONNECT_PAUSE: Duration = Duration::from_millis(500);

/// An error from a [`Miner`] operation.
#[derive(Debug, thiserror::Error)]
pub enum MinerError {
    /// The pool rejected the login or the share with this message.
    #[error("rejected by the pool: {0}")]
    Rejected(String),
    /// The pool is closing the connection, with this message.
    #[error("disconnected by the pool: {0}")]
    Disconnected(String),
    /// The connection failed, ended or timed out.
    #[error("cannot communicate with the pool")]
    Connection(#[from] io::Error),
    /// The pool sent a message that XMRig would not accept.
    #[error("invalid message from the pool: {0}")]
    Protocol(&'static str),
    /// The miner's own hasher failed.
    #[error(transparent)]
    Hash(#[from] HashError),
}

impl From<LinesCodecError> for MinerError {
    fn from(error: LinesCodecError) -> Self {
        match error {
            LinesCodecError::Io(error) => Self::Connection(error),
            LinesCodecError::MaxLineLengthExceeded => Self::Protocol("the line is too long"),
        }
    }
}

/// A job as received by a miner.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MinerJob {
    pub id: String,
    /// The hash input, with a zero nonce.
    pub blob: Vec<u8>,
    /// A hash is a share if its last 8 bytes, read as a little-endian number, are below this value.
    pub target: u64,
    pub height: u64,
    /// The RandomX key.
    pub seed: [u8; 32],
}

impl MinerJob {
    /// Returns the share difficulty.
    pub fn difficulty(&self) -> u64 {
        u64::MAX / self.target.max(1)
    }

    fn parse(job: &Value) -> Option<Self> {
        let blob = hex::decode(job["blob"].as_str()?).ok()?;
        let is_valid = job["algo"] == "rx/0" && blob.len() >= NONCE_OFFSET + NONCE_BYTES;
        is_valid.then_some(Self {
            target: parse_target(job["target"].as_str()?)?,
            seed: from_hex(job["seed_hash"].as_str()?)?,
            id: job["job_id"].as_str()?.to_owned(),
            blob,
            height: job["height"].as_u64()?,
        })
    }
}

/// Reads a target of four or eight bytes as one of eight.
fn parse_target(text: &str) -> Option<u64> {
    match from_hex(text) {
        Some(short) => Some(u64::MAX / u64::from(u32::MAX.checked_div(u32::from_le_bytes(short))?)),
        None => from_hex(text).map(u64::from_le_bytes),
    }
}

/// A share.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Solution {
    pub job_id: String,
    /// The nonce, in the byte order of the blob.
    pub nonce: [u8; NONCE_BYTES],
    /// The hash, or `None` if the miner has no hasher.
    pub result: Option<[u8; 32]>,
}

/// One connection to a pool.
pub struct Miner {
    lines: Framed<TcpStream, LinesCodec>,
    hasher: Option<Arc<dyn Hasher>>,
    session_id: Value,
    last_request_id: u64,
    job: MinerJob,
    next_nonce: u32,
}

impl Miner {
    /// Connects and logs in. Without a hasher every nonce is treated as a share, which is correct
    /// at difficulty 1.
    ///
    /// # Errors
    ///
    /// Returns [`MinerError::Rejected`] if the login is invalid or the pool has no jobs.
    pub async fn connect(
        pool: SocketAddr,
        login: &str,
        hasher: Option<Arc<dyn Hasher>>,
    ) -> Result<Self, MinerError> {
        let connected = timeout(RESPONSE_TIMEOUT, TcpStream::connect(pool)).await;
        let stream = connected.map_err(io::Error::from)??;
        stream.set_nodelay(true)?;
        let mut miner = Self {
            lines: Framed::new(stream, LinesCodec::new_with_max_length(LINE_BYTES_MAX)),
            hasher,
            session_id: Value::Null,
            last_request_id: 0,
            job: MinerJob::default(),
            next_nonce: 0,
        };
        let agent = concat!("raftpool-monero-miner/", env!("CARGO_PKG_VERSION"));
        let params = json!({"login": login, "pass": "x", "agent": agent, "algo": ["rx/0"]});
        let result = miner.call("login", params).await?;
        miner.session_id = result["id"].clone();
        miner.set_job(&result["job"])?;
        Ok(miner)
    }

    /// Returns the most recently received job.
    pub fn job(&self) -> &MinerJob {
        &self.job
    }

    /// Waits for a new job.
    pub async fn next_job(&mut self) -> Result<&MinerJob, MinerError> {
        while self.receive().await?["method"] != "job" {}
        Ok(&self.job)
    }

    /// Hashes until it finds a share for the newest job.
    pub async fn find_share(&mut self) -> Result<Solution, MinerError> {
        loop {
            while let Some(received) = self.receive().now_or_never() {
                received?;
            }
            let nonce = self.next_nonce.to_le_bytes();
            self.next_nonce = self.next_nonce.wrapping_add(1);
            let result = match self.hasher.clone() {
                Some(hasher) => Some(hash(hasher, self.job.clone(), nonce).await?),
                None => None,
            };
            let tail = result.and_then(|hash| hash.last_chunk::<8>().copied());
            if tail.is_none_or(|tail| u64::from_le_bytes(tail) < self.job.target) {
                return Ok(Solution { job_id: self.job.id.clone(), nonce, result });
            }
        }
    }

    /// Submits a share and waits for the response. The connection remains usable after
    /// [`MinerError::Rejected`].
    pub async fn submit(&mut self, solution: &Solution) -> Result<(), MinerError> {
        let params = json!({
            "id": self.session_id,
            "job_id": solution.job_id,
            "nonce": hex::encode(solution.nonce),
            "result": solution.result.map(hex::encode),
            "algo": "rx/0",
        });
        if self.call("submit", params).await?["status"] == "OK" {
            Ok(())
        } else {
            Err(MinerError::Protocol("the status is not OK"))
        }
    }

    /// Finds a share and submits it.
    pub async fn mine_share(&mut self) -> Result<(), MinerError> {
        let solution = self.find_share().await?;
        self.submit(&solution).await
    }

    async fn call(&mut self, method: &str, params: Value) -> Result<Value, MinerError> {
        self.last_request_id += 1;
        let id = self.last_request_id;
        let request = json!({"id": id, "jsonrpc": "2.0", "method": method, "params": params});
        let response = timeout(RESPONSE_TIMEOUT, self.exchange(request.to_string(), id)).await;
        let response = response.map_err(io::Error::from)??;
        match response["error"]["message"].as_str() {
            Some(message) => Err(MinerError::Rejected(message.to_owned())),
            None => Ok(response["result"].clone()),
        }
    }

    async fn exchange(&mut self, request: String, id: u64) -> Result<Value, MinerError> {
        self.lines.send(request).await?;
        loop {
            let message = self.receive().await?;
            if message["id"].as_u64() == Some(id) {
                return Ok(message);
            }
        }
    }

    /// Reads one message and switches to its job, if it has one. Cancel safe.
    async fn receive(&mut self) -> Result<Value, MinerError> {
        let Some(line) = self.lines.next().await else {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        };
        let message: Value =
            serde_json::from_str(&line?).map_err(|_| MinerError::Protocol("it is not JSON"))?;
        if message["method"] == "job" {
            self.set_job(&message["params"])?;
        }
        if message["id"].is_null()
            && let Some(reason) = message["error"]["message"].as_str()
        {
            return Err(MinerError::Disconnected(reason.to_owned()));
        }
        Ok(message)
    }

    fn set_job(&mut self, job: &Value) -> Result<(), MinerError> {
        let job = MinerJob::parse(job).ok_or(MinerError::Protocol("the job is invalid"))?;
        if job == self.job {
            return Err(MinerError::Protocol("the job is a duplicate"));
        }
        (self.job, self.next_nonce) = (job, 0);
        Ok(())
    }
}

async fn hash(
    hasher: Arc<dyn Hasher>,
    mut job: MinerJob,
    nonce: [u8; NONCE_BYTES],
) -> Result<[u8; 32], MinerError> {
    let hashed = tokio::task::spawn_blocking(move || {
        // The hasher may be shared with a node, whose current seed must not be replaced by a late
        // job's.
        if !hasher.is_ready(&job.seed) {
            hasher.set_seed(job.seed);
        }
        job.blob[NONCE_OFFSET..][..NONCE_BYTES].copy_from_slice(&nonce);
        hasher.hash(Algorithm::RandomXV1, &job.seed, &job.blob)
    });
    Ok(hashed.await.map_err(io::Error::other)??)
}

/// Mines until the future is dropped, pausing after each share. Connects to the next pool after any
/// failure other than a rejected share.
pub async fn run(
    pools: Vec<SocketAddr>,
    login: String,
    hasher: Option<Arc<dyn Hasher>>,
    pause: Duration,
) {
    for pool in pools.into_iter().cycle() {
        let error = match Miner::connect(pool, &login, hasher.clone()).await {
            Err(error) => error,
            Ok(mut miner) => loop {
                match miner.mine_share().await {
                    Ok(()) | Err(MinerError::Rejected(_)) => {}
                    Err(error) => break error,
                }
                sleep(pause).await;
            },
        };
        tracing::debug!(%pool, %error, "the Monero miner is reconnecting");
        sleep(RECONNECT_PAUSE).await;
    }
}
