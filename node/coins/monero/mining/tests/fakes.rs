//! A daemon that serves variations of a recorded template, and a hasher without RandomX.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use monero::consensus::{deserialize, serialize};
use parking_lot::{Condvar, Mutex};
use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::{Transport, TransportError};
use raftpool_monero_mining::Hasher;
use raftpool_monero_randomx::{Algorithm, Hash, HashError, Seed};
use serde_json::{Value, json};

/// The reward of the recorded template, which has no transactions.
pub const BASE_REWARD: u64 = 35_184_338_534_400;
/// The emission of the recorded template's parent block.
const PARENT_EMISSION: u64 = 35_184_405_643_328;

fn recorded(method: &str) -> Value {
    let mut results: Value = serde_json::from_str(include_str!("../testdata/daemon.json")).unwrap();
    results[method].take()
}

#[derive(Default)]
pub struct Chain {
    /// Block IDs of the main chain, by height.
    pub ids: Vec<[u8; 32]>,
    pub difficulty: u64,
    pub major_version: u64,
    /// `None` uses the recorded seed.
    pub seed: Option<Seed>,
    pub next_seed: Option<Seed>,
    /// If nonzero, the template has one transaction.
    pub fees: u64,
    pub has_longer_hashing_blob: bool,
    pub is_restricted: bool,
    pub is_down: bool,
    /// Whether requests hang.
    pub is_busy: bool,
    /// Whether `/get_height` fails, as behind a proxy that does not forward it.
    pub hides_height: bool,
    /// Number of `get_info` calls so far.
    pub info_calls: u32,
    /// Number of upcoming submissions that get no response.
    pub lost_submissions: u32,
    /// Number of upcoming submissions that are rejected.
    pub rejected_submissions: u32,
    pub submitted: Vec<monero::Block>,
}

impl Chain {
    /// Appends a block found outside the pool.
    pub fn grow(&mut self) {
        self.ids.push([self.ids.len() as u8; 32]);
    }

    fn tip(&self) -> [u8; 32] {
        *self.ids.last().unwrap()
    }

    fn respond(&mut self, method: &str, params: &Value) -> Result<Value, i64> {
        let mut result = recorded(method);
        match method {
            "get_info" => {
                self.info_calls += 1;
                result["height"] = json!(self.ids.len());
                result["top_block_hash"] = json!(hex::encode(self.tip()));
            }
            "get_block_template" => self.fill_template(&mut result),
            "submit_block" if self.rejected_submissions > 0 => {
                self.rejected_submissions -= 1;
                return Err(-7);
            }
            "submit_block" => {
                let blob = hex::decode(params[0].as_str().unwrap()).unwrap();
                let block: monero::Block = deserialize(&blob).unwrap();
                // The real daemon also responds OK to a sibling and to a duplicate.
                if block.header.prev_id.0 == self.tip() {
                    self.ids.push(block.id().0);
                }
                self.submitted.push(block);
            }
            "get_block_header_by_height" => {
                let height = params["height"].as_u64().unwrap();
                let id = self.ids.get(height as usize).ok_or(-2_i64)?;
                result["block_header"]["hash"] = json!(hex::encode(id));
                result["block_header"]["height"] = json!(height);
            }
            "get_coinbase_tx_sum" if !self.is_restricted => {
                result["wide_emission_amount"] = json!(format!("{PARENT_EMISSION:#x}"));
                result["wide_fee_amount"] = json!("0x5");
            }
            _ => return Err(-32601),
        }
        result["status"] = json!("OK");
        Ok(result)
    }

    fn fill_template(&self, result: &mut Value) {
        let blob = hex::decode(result["blocktemplate_blob"].as_str().unwrap()).unwrap();
        let mut block: monero::Block = deserialize(&blob).unwrap();
        block.header.major_version.0 = self.major_version;
        block.header.prev_id = monero::Hash(self.tip());
        if self.fees > 0 {
            block.tx_hashes.push(monero::Hash([7; 32]));
        }
        let mut hashing_blob = block.serialize_hashable();
        if self.has_longer_hashing_blob {
            hashing_blob.push(0);
        }
        result["blocktemplate_blob"] = json!(hex::encode(serialize(&block)));
        result["blockhashing_blob"] = json!(hex::encode(hashing_blob));
        result["height"] = json!(self.ids.len());
        result["wide_difficulty"] = json!(format!("{:#x}", self.difficulty));
        result["expected_reward"] = json!(BASE_REWARD + self.fees);
        for (field, seed) in [("seed_hash", self.seed), ("next_seed_hash", self.next_seed)] {
            if let Some(seed) = seed {
                result[field] = json!(hex::encode(seed));
            }
        }
    }
}

pub struct FakeDaemon {
    name: &'static str,
    lender: Option<u64>,
    pub chain: Mutex<Chain>,
}

impl FakeDaemon {
    /// Creates a daemon with one block and a difficulty too high for any share to be a block.
    pub fn new(name: &'static str) -> Arc<Self> {
        Self::lent_by(name, None)
    }

    pub fn lent_by(name: &'static str, lender: Option<u64>) -> Arc<Self> {
        let chain = Mutex::new(Chain {
            ids: vec![[0; 32]],
            difficulty: 1 << 60,
            major_version: 16,
            ..Chain::default()
        });
        Arc::new(Self { name, lender, chain })
    }

    fn serve(&self, path: &str, body: &[u8]) -> Result<Bytes, TransportError> {
        let request: Value = serde_json::from_slice(body).unwrap();
        let (method, mut chain) = (request["method"].as_str().unwrap_or(path), self.chain.lock());
        if chain.is_down {
            return Err(TransportError::NotSent("connection refused".to_owned()));
        }
        if method == "/get_height" && !chain.hides_height {
            let hash = hex::encode(chain.tip());
            let response = json!({"status": "OK", "height": chain.ids.len(), "hash": hash});
            return Ok(response.to_string().into());
        }
        if method == "submit_block" && chain.lost_submissions > 0 {
            chain.lost_submissions -= 1;
            return Err(TransportError::OutcomeUnknown("timed out".to_owned()));
        }
        let response = match chain.respond(method, &request["params"]) {
            Ok(result) => json!({"result": result}),
            Err(code) => json!({"error": {"code": code, "message": "failed"}}),
        };
        Ok(response.to_string().into())
    }
}

impl Transport for FakeDaemon {
    fn name(&self) -> &str {
        self.name
    }

    fn lender(&self) -> Option<u64> {
        self.lender
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        if self.chain.lock().is_busy {
            return Box::pin(std::future::pending());
        }
        Box::pin(std::future::ready(self.serve(path, &body)))
    }
}

#[derive(Default)]
pub struct HasherState {
    pub current: Option<Seed>,
    pub previous: Option<Seed>,
    pub next: Option<Seed>,
    pub is_down: bool,
    /// Errors that the next calls return.
    pub failures: VecDeque<HashError>,
    /// The hashes of recorded shares, by nonce.
    pub recorded: HashMap<Vec<u8>, Hash>,
    /// Makes each call wait for [`FakeHasher::resume`].
    pub is_paused: bool,
    /// How long each call takes.
    pub hash_time: std::time::Duration,
    /// The nonces of all calls, in order.
    pub nonces: Vec<Vec<u8>>,
}

/// Hashes with BLAKE3 and tracks seeds like the real hasher.
#[derive(Default)]
pub struct FakeHasher(pub Mutex<HasherState>, Condvar);

impl FakeHasher {
    pub fn resume(&self) {
        self.0.lock().is_paused = false;
        self.1.notify_all();
    }
}

impl Hasher for FakeHasher {
    fn set_seed(&self, seed: Seed) {
        let mut state = self.0.lock();
        if state.current != Some(seed) {
            state.previous = state.current.replace(seed);
        }
    }

    fn prepare(&self, next_seed: Seed) {
        self.0.lock().next = Some(next_seed);
    }

    fn is_ready(&self, seed: &Seed) -> bool {
        let state = self.0.lock();
        !state.is_down && [state.current, state.previous, state.next].contains(&Some(*seed))
    }

    fn hash(&self, _: Algorithm, seed: &Seed, blob: &[u8]) -> Result<Hash, HashError> {
        if !self.is_ready(seed) {
            return Err(HashError::NotReady);
        }
        let hash_time = self.0.lock().hash_time;
        std::thread::sleep(hash_time);
        let mut state = self.0.lock();
        state.nonces.push(blob[39..43].to_vec());
        self.1.wait_while(&mut state, |state| state.is_paused);
        if let Some(failure) = state.failures.pop_front() {
            return Err(failure);
        }
        let recorded = state.recorded.get(&blob[39..43]).copied();
        Ok(recorded.unwrap_or(*blake3::keyed_hash(seed, blob).as_bytes()))
    }
}
