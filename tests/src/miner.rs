//! A scripted stratum client that sends messages on behalf of a test and records every response.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use raftpool_xelis_chain::Hash;
use raftpool_xelis_pow::{Algorithm, Difficulty, Hasher, WORK_SIZE};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

use crate::switches::time_lapse;

/// One stratum connection.
pub struct ScriptedMiner {
    reader: tokio::io::Lines<BufReader<OwnedReadHalf>>,
    writer: OwnedWriteHalf,
    next_id: u64,
    next_nonce: u64,
    hasher: Hasher,
    /// The extra nonce assigned by the pool.
    pub extra_nonce: String,
    /// The pool's public key.
    pub pool_key: String,
    /// The latest job: id, timestamp, work hash, algorithm.
    pub job: Option<[String; 4]>,
    /// The latest difficulty.
    pub difficulty: u64,
    pending: HashMap<u64, ()>,
    /// Number of accepted shares.
    pub accepted: u64,
    /// Error messages of rejected shares.
    pub rejected: Vec<String>,
    /// The pool's latest notice, which explains why it closes the connection.
    close_message: String,
}

/// A nonce that was hashed with a job.
pub struct Attempt {
    pub nonce: u64,
    /// The block's hash on the chain, if this nonce solves one.
    pub block_hash: Hash,
    proof: [u8; 32],
}

impl Attempt {
    pub fn meets(&self, difficulty: u64) -> Result<bool> {
        Ok(Difficulty::from_u64(difficulty)?.target().is_met_by(&self.proof))
    }
}

impl ScriptedMiner {
    /// Connects, subscribes, authorizes, and waits for the first job.
    pub async fn connect(
        pool: SocketAddr,
        address: &str,
        worker: &str,
        password: &str,
    ) -> Result<Self> {
        let stream = TcpStream::connect(pool).await.context("connect to the pool")?;
        Self::log_in(stream, address, worker, password).await
    }

    /// Like [`Self::connect`], on a connection that is already open.
    pub async fn log_in(
        stream: TcpStream,
        address: &str,
        worker: &str,
        password: &str,
    ) -> Result<Self> {
        stream.set_nodelay(true).context("set nodelay")?;
        let (reader, writer) = stream.into_split();
        let mut miner = Self {
            reader: BufReader::new(reader).lines(),
            writer,
            next_id: 10,
            next_nonce: 0,
            hasher: Hasher::new(),
            extra_nonce: String::new(),
            pool_key: String::new(),
            job: None,
            difficulty: 0,
            pending: HashMap::new(),
            accepted: 0,
            rejected: Vec::new(),
            close_message: String::new(),
        };
        miner.send(&json!({"id":1,"method":"mining.subscribe","params":["raftpool-tests/1",["xel/v3"]]})).await?;
        miner
            .send(&json!({"id":2,"method":"mining.authorize","params":[address, worker, password]}))
            .await?;
        while miner.job.is_none() {
            miner.read_one(Duration::from_secs(20)).await?;
        }
        Ok(miner)
    }

    pub async fn send(&mut self, message: &Value) -> Result<()> {
        self.writer.write_all(format!("{message}\n").as_bytes()).await.context("send")
    }

    /// Submits a nonce for the latest job without waiting for the response. Returns the request id.
    pub async fn submit(&mut self, nonce: u64) -> Result<u64> {
        let job = self.job.as_ref().context("a job")?[0].clone();
        let id = self.next_id;
        self.next_id += 1;
        self.pending.insert(id, ());
        self.send(
            &json!({"id":id,"method":"mining.submit","params":["w", job, format!("{nonce:016x}")]}),
        )
        .await?;
        Ok(id)
    }

    /// Submits `count` nonces that this connection has not used yet.
    pub async fn submit_fresh(&mut self, count: u64) -> Result<()> {
        for _ in 0..count {
            self.next_nonce += 1;
            self.submit(self.next_nonce).await?;
        }
        Ok(())
    }

    /// Submits `count` fresh nonces and reads their responses.
    pub async fn submit_and_wait(&mut self, count: u64) -> Result<()> {
        self.submit_fresh(count).await?;
        self.read_responses().await
    }

    /// Finds a share that meets `difficulty`, submits it and reads the response. Switches to new
    /// jobs as they arrive, because an unlucky search can outlast its job.
    pub async fn mine(&mut self, difficulty: u64) -> Result<()> {
        loop {
            while self.read_within(Duration::ZERO).await?.is_some() {}
            if self.next_nonce_meets(difficulty)? {
                break;
            }
        }
        self.submit(self.next_nonce).await?;
        self.read_responses().await
    }

    /// Submits a nonce that does not solve a block, and reads the response. The share difficulty
    /// must be 1.
    pub async fn withhold_blocks(&mut self, network_difficulty: u64) -> Result<()> {
        while self.next_nonce_meets(network_difficulty)? {}
        self.submit(self.next_nonce).await?;
        self.read_responses().await
    }

    fn next_nonce_meets(&mut self, difficulty: u64) -> Result<bool> {
        self.hash_next_nonce()?.meets(difficulty)
    }

    /// Hashes the latest job with a nonce that this connection has not used yet.
    pub fn hash_next_nonce(&mut self) -> Result<Attempt> {
        let (algorithm, work) = self.next_work()?;
        let proof = self.hasher.hash(algorithm, &work)?;
        Ok(Attempt { nonce: self.next_nonce, block_hash: Hash::of(&work), proof })
    }

    /// Submits a share that a node in a time lapse takes for a block, or not, without waiting for
    /// the response. Returns its block hash.
    pub async fn submit_mock(&mut self, is_block: bool) -> Result<Hash> {
        loop {
            let hash = Hash::of(&self.next_work()?.1);
            if time_lapse::is_block(hash.0[0]) == is_block {
                self.submit(self.next_nonce).await?;
                return Ok(hash);
            }
        }
    }

    fn next_work(&mut self) -> Result<(Algorithm, [u8; WORK_SIZE])> {
        let [_, timestamp, work_hash, algorithm] = self.job.as_ref().context("a job")?;
        let mut work = [0; WORK_SIZE];
        hex::decode_to_slice(work_hash, &mut work[..32]).context("work hash")?;
        hex::decode_to_slice(timestamp, &mut work[32..40]).context("timestamp")?;
        hex::decode_to_slice(&self.extra_nonce, &mut work[48..80]).context("extra nonce")?;
        hex::decode_to_slice(&self.pool_key, &mut work[80..]).context("pool key")?;
        let algorithm: Algorithm = algorithm.parse()?;
        self.next_nonce += 1;
        work[40..48].copy_from_slice(&self.next_nonce.to_be_bytes());
        Ok((algorithm, work))
    }

    /// Returns the number of shares that await a response.
    pub fn pending(&self) -> u64 {
        self.pending.len() as u64
    }

    /// Reads and handles one message, failing on timeout.
    pub async fn read_one(&mut self, deadline: Duration) -> Result<Value> {
        let message = tokio::time::timeout(deadline, self.read()).await;
        message.context("no message in time")?
    }

    /// Like `read_one`, but returns `None` on timeout.
    pub async fn read_within(&mut self, wait: Duration) -> Result<Option<Value>> {
        let message = tokio::time::timeout(wait, self.read()).await;
        message.ok().transpose()
    }

    async fn read(&mut self) -> Result<Value> {
        let line = self.reader.next_line().await;
        let closed = || format!("the pool closed the connection{}", self.close_message);
        let line = line.with_context(closed)?.with_context(closed)?;
        let message: Value = serde_json::from_str(&line).with_context(|| line.clone())?;
        self.handle_message(&message)?;
        Ok(message)
    }

    /// Reads until every share has a response.
    pub async fn read_responses(&mut self) -> Result<()> {
        while !self.pending.is_empty() {
            self.read_one(Duration::from_secs(20)).await?;
        }
        Ok(())
    }

    fn handle_message(&mut self, message: &Value) -> Result<()> {
        match message["method"].as_str() {
            Some("mining.notify") => {
                let text = |index: usize| {
                    message["params"][index].as_str().map(String::from).context("notify")
                };
                self.job = Some([text(0)?, text(1)?, text(2)?, text(3)?]);
            }
            Some("mining.set_difficulty") => {
                self.difficulty = message["params"][0].as_u64().context("difficulty")?;
            }
            Some("mining.print") => self.close_message = format!(": {}", message["params"][1]),
            Some(_) => {}
            None => self.handle_response(message)?,
        }
        Ok(())
    }

    fn handle_response(&mut self, message: &Value) -> Result<()> {
        match message["id"].as_u64() {
            Some(1) => {
                self.extra_nonce = message["result"][1].as_str().context("extra nonce")?.into();
                self.pool_key = message["result"][3].as_str().context("pool key")?.into();
            }
            Some(2) if message["result"] != json!(true) => bail!("not authorized: {message}"),
            Some(2) => {}
            Some(id) => {
                if self.pending.remove(&id).is_none() {
                    bail!("a response without a request: {message}");
                }
                if message["result"] == json!(true) {
                    self.accepted += 1
                } else {
                    self.rejected.push(message["error"]["message"].to_string())
                }
            }
            None => self.close_message = format!(": {}", message["error"]["message"]),
        }
        Ok(())
    }
}
