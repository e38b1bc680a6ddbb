//! A scripted pool for tests.

use std::time::Duration;

use raftpool_testkit::{free_address, with_timeout};
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_miner::{MinerConfig, PoolAddress, Timing};
use raftpool_xelis_pow::{Algorithm, Difficulty, Hasher};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::TcpListener;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

const EXTRA_NONCE: [u8; 32] = [0x5a; 32];
const POOL_KEY: [u8; 32] = [0xc3; 32];
const WORK_HASH: [u8; 32] = [0x77; 32];
const TIMESTAMP_MS: u64 = 0x0197_26d9_7f49;

pub struct Pool {
    listener: TcpListener,
}

impl Pool {
    pub async fn bind() -> Self {
        Self { listener: TcpListener::bind(free_address()).await.unwrap() }
    }

    /// Listens on the address of a pool that was dropped.
    pub async fn bind_to(address: &PoolAddress) -> Self {
        let listener = TcpListener::bind((address.host(), address.port())).await.unwrap();
        Self { listener }
    }

    pub fn address(&self) -> PoolAddress {
        let address = self.listener.local_addr().unwrap();
        address.to_string().parse().unwrap()
    }

    pub async fn accept(&self) -> Peer {
        let (stream, _) = with_timeout(self.listener.accept()).await.unwrap();
        let (reader, writer) = stream.into_split();
        Peer { lines: BufReader::new(reader).lines(), writer, hasher: Hasher::new() }
    }

    /// Accepts a miner, completes the handshake and sends the job "first".
    pub async fn accept_and_log_in(&self, difficulty: u64) -> Peer {
        let mut peer = self.accept().await;
        peer.read_handshake().await;
        peer.respond_to_subscribe().await;
        peer.send(json!({"id": 2, "result": true})).await;
        peer.set_difficulty(difficulty).await;
        peer.notify("first").await;
        peer
    }
}

/// Returns a miner configuration with short delays.
pub fn config(pools: &[&Pool]) -> MinerConfig {
    MinerConfig {
        pools: pools.iter().map(|pool| pool.address()).collect(),
        address: "xet:miner".to_owned(),
        worker: "rig".to_owned(),
        password: "x".to_owned(),
        threads: 2,
        agent: "raftpool-test/1".to_owned(),
        nonce_seed: u64::MAX - 3,
        throttle: None,
        timing: Timing {
            backoff_min: Duration::from_millis(5),
            backoff_max: Duration::from_millis(20),
            return_interval: Duration::from_millis(20),
            ..Timing::default()
        },
    }
}

/// A submitted share.
#[derive(Debug)]
pub struct Share {
    pub id: Value,
    pub worker: String,
    pub job_id: String,
    pub nonce: u64,
}

/// The pool's side of one connection.
pub struct Peer {
    lines: Lines<BufReader<OwnedReadHalf>>,
    writer: OwnedWriteHalf,
    hasher: Hasher,
}

impl Peer {
    pub async fn send(&mut self, message: Value) {
        self.send_bytes(format!("{message}\n").as_bytes()).await;
    }

    pub async fn send_bytes(&mut self, bytes: &[u8]) {
        // A disconnect is detected by the next read.
        let _ = self.writer.write_all(bytes).await;
    }

    pub async fn read(&mut self) -> Value {
        self.try_read().await.expect("the miner is still there")
    }

    /// Returns `None` if the miner has disconnected.
    pub async fn try_read(&mut self) -> Option<Value> {
        let line = with_timeout(self.lines.next_line()).await;
        Some(serde_json::from_str(&line.ok()??).expect("every line is JSON"))
    }

    pub async fn expect_end(&mut self) {
        while self.try_read().await.is_some() {}
    }

    pub async fn read_handshake(&mut self) {
        let subscribe = self.read().await;
        assert_eq!(subscribe["method"], "mining.subscribe");
        assert_eq!(subscribe["params"][0], "raftpool-test/1");
        assert_eq!(subscribe["params"][1], json!(["xel/v3", "xel/v2", "xel/v1"]));
        let authorize = self.read().await;
        assert_eq!(authorize["method"], "mining.authorize");
        assert_eq!(authorize["params"], json!(["xet:miner", "rig", "x"]));
    }

    pub async fn respond_to_subscribe(&mut self) {
        let result = json!(["", hex::encode(EXTRA_NONCE), 32, hex::encode(POOL_KEY)]);
        self.send(json!({"id": 1, "result": result})).await;
    }

    pub async fn set_difficulty(&mut self, difficulty: u64) {
        let params = json!([difficulty]);
        self.send(json!({"id": null, "method": "mining.set_difficulty", "params": params})).await;
    }

    pub async fn notify(&mut self, job_id: &str) {
        let timestamp = format!("{TIMESTAMP_MS:016x}");
        let params = json!([job_id, timestamp, hex::encode(WORK_HASH), "xel/v3", true]);
        self.send(json!({"id": null, "method": "mining.notify", "params": params})).await;
    }

    pub async fn read_share(&mut self) -> Share {
        let message = self.read().await;
        assert_eq!(message["method"], "mining.submit", "{message}");
        let text = |index: usize| message["params"][index].as_str().unwrap().to_owned();
        let nonce = text(2);
        assert_eq!(nonce.len(), 16, "the nonce is padded");
        Share {
            id: message["id"].clone(),
            worker: text(0),
            job_id: text(1),
            nonce: u64::from_str_radix(&nonce, 16).unwrap(),
        }
    }

    pub async fn accept_share(&mut self, share: &Share) {
        self.send(json!({"id": share.id, "result": true})).await;
    }

    /// Verifies a share's proof of work, as a pool does.
    pub fn is_valid(&mut self, share: &Share, difficulty: u64) -> bool {
        let work = MinerWork {
            work_hash: WORK_HASH,
            timestamp_ms: TIMESTAMP_MS,
            nonce: share.nonce,
            extra_nonce: EXTRA_NONCE,
            miner_key: POOL_KEY,
        };
        let hash = self.hasher.hash(Algorithm::V3, &work.to_bytes()).unwrap();
        Difficulty::from_u64(difficulty).unwrap().target().is_met_by(&hash)
    }
}
