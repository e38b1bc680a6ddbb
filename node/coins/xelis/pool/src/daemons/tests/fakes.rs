//! A fake daemon whose calls can be controlled by tests, and sample chain data.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_xelis_chain::{
    Address, BlockHeader, BoxFuture, ChainBlock, ChainError, ChainInfo, ChainReader, Execution,
    Hash, MiningDaemon, Network, OrderedBlock, PayoutDaemon, SubmitBlockResponse,
    SubmitTransactionResponse, SyncStatus, Template,
};
use raftpool_xelis_pow::{Algorithm, Difficulty};
use tokio::sync::watch;

/// The group's generator, which is a valid public key.
const POOL_KEY: &str = "e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76";

pub(super) fn pool() -> Address {
    let mut key = [0; 32];
    hex::decode_to_slice(POOL_KEY, &mut key).expect("hex");
    Address::from_key(key, Network::Devnet).expect("a valid key")
}

pub(super) fn header(height: u64) -> BlockHeader {
    BlockHeader {
        version: 3,
        height,
        timestamp_ms: 1_700_000_000_000,
        nonce: u64::MAX,
        extra_nonce: [7; 32],
        tips: vec![Hash([1; 32]), Hash([2; 32])],
        transactions: vec![Hash([3; 32])],
        miner_key: *pool().public_key(),
    }
}

pub(super) fn template(height: u64) -> Template {
    let header = header(height);
    Template {
        work_hash: header.work_hash(),
        algorithm: Algorithm::V3,
        height,
        topoheight: height + 10,
        difficulty: "340282366920938463463374607431768211457".parse().expect("above 128 bits"),
        miner_reward_atomic: 43_869_008,
        header,
    }
}

pub(super) fn info(height: u64) -> ChainInfo {
    ChainInfo {
        network: Network::Devnet,
        height,
        topoheight: height + 10,
        stable_height: height - 24,
        stable_topoheight: height - 14,
        difficulty: Difficulty::from_u64(12_345).expect("above zero"),
        top_block_hash: Hash([4; 32]),
        block_time_target_ms: 5_000,
        miner_reward_atomic: 43_869_008,
        pruned_topoheight: Some(3),
        version: "1.23.0-fake".into(),
    }
}

pub(super) fn block(hash: Hash) -> ChainBlock {
    ChainBlock {
        hash,
        height: 77,
        miner: pool().as_str().to_owned(),
        difficulty: Difficulty::MIN,
        timestamp_ms: 5,
        ordered: Some(OrderedBlock {
            topoheight: 80,
            miner_reward_atomic: 40,
            total_fees_atomic: 2,
        }),
    }
}

pub(super) fn ordered_blocks(first_topoheight: u64, last_topoheight: u64) -> Vec<ChainBlock> {
    let at = |topoheight: u64| ChainBlock {
        ordered: Some(OrderedBlock {
            topoheight,
            miner_reward_atomic: 40,
            total_fees_atomic: topoheight,
        }),
        ..block(Hash::of(&topoheight.to_be_bytes()))
    };
    (first_topoheight..=last_topoheight).map(at).collect()
}

pub(super) fn execution() -> Execution {
    Execution { block_hash: Hash([9; 32]), topoheight: 81 }
}

pub(super) fn unreachable() -> ChainError {
    ChainError::NoHealthyDaemon { problems: vec![("fake".into(), "it is off".into())] }
}

pub(super) fn lost(method: &'static str) -> ChainError {
    ChainError::TimedOut { endpoint: "daemon fake".into(), method, timeout_ms: 1 }
}

#[derive(Clone)]
pub(super) struct DaemonState {
    pub(super) height: u64,
    /// Replaces the difficulty of [`info`].
    pub(super) difficulty: Option<Difficulty>,
    /// Replaces the newest block of [`info`].
    pub(super) top_block_hash: Option<Hash>,
    pub(super) peers_topoheight: Option<u64>,
    /// Every call fails with an unambiguous error.
    pub(super) is_off: bool,
    /// Whether lookups of blocks and transactions find them.
    pub(super) has_data: bool,
    /// The response to block submissions, or `None` to simulate a lost response.
    pub(super) block_response: Option<SubmitBlockResponse>,
    /// The response to transaction submissions, or `None` to simulate a lost response.
    pub(super) transaction_response: Option<SubmitTransactionResponse>,
}

/// Call counts by method.
type Counts = BTreeMap<&'static str, usize>;

pub(super) struct FakeDaemon {
    pub(super) state: Mutex<DaemonState>,
    /// The method whose calls are blocked, if any.
    held: watch::Sender<Option<&'static str>>,
    started: Mutex<Counts>,
    finished: Mutex<Counts>,
}

impl FakeDaemon {
    pub(super) fn new(height: u64) -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::new(DaemonState {
                height,
                difficulty: None,
                top_block_hash: None,
                peers_topoheight: None,
                is_off: false,
                has_data: true,
                block_response: Some(SubmitBlockResponse::Accepted),
                transaction_response: Some(SubmitTransactionResponse::Accepted),
            }),
            held: watch::Sender::new(None),
            started: Mutex::default(),
            finished: Mutex::default(),
        })
    }

    pub(super) fn set(&self, change: impl FnOnce(&mut DaemonState)) {
        change(&mut self.state.lock());
    }

    /// Blocks calls to `method` until the hold is changed or removed.
    pub(super) fn hold(&self, method: Option<&'static str>) {
        self.held.send_replace(method);
    }

    /// Returns the number of calls to `method` that started.
    pub(super) fn started(&self, method: &str) -> usize {
        self.started.lock().get(method).copied().unwrap_or(0)
    }

    /// Returns the number of calls to `method` that were executed.
    pub(super) fn finished(&self, method: &str) -> usize {
        self.finished.lock().get(method).copied().unwrap_or(0)
    }

    fn call<'a, T: Send + 'a>(
        &'a self,
        method: &'static str,
        run: impl FnOnce(&DaemonState) -> Result<T, ChainError> + Send + 'a,
    ) -> BoxFuture<'a, Result<T, ChainError>> {
        Box::pin(async move {
            *self.started.lock().entry(method).or_default() += 1;
            let mut held = self.held.subscribe();
            let _ = held.wait_for(|held| *held != Some(method)).await;
            let state = self.state.lock().clone();
            if state.is_off {
                return Err(unreachable());
            }
            *self.finished.lock().entry(method).or_default() += 1;
            run(&state)
        })
    }
}

impl ChainReader for FakeDaemon {
    fn name(&self) -> String {
        "fake".into()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        self.call("info", |state| {
            let usual = info(state.height);
            Ok(ChainInfo {
                difficulty: state.difficulty.unwrap_or(usual.difficulty),
                top_block_hash: state.top_block_hash.unwrap_or(usual.top_block_hash),
                ..usual
            })
        })
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        self.call("sync_status", |state| {
            Ok(SyncStatus {
                our_topoheight: state.height + 10,
                best_topoheight: state.peers_topoheight,
                peers: 3,
            })
        })
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        self.call("block", move |state| Ok(state.has_data.then(|| block(hash))))
    }
}

impl MiningDaemon for FakeDaemon {
    fn template<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        self.call("template", |state| Ok(template(state.height + 1)))
    }

    fn submit_block<'a>(
        &'a self,
        _: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        self.call("submit_block", |state| {
            let response = state.block_response.clone();
            response.ok_or_else(|| lost("submit_block"))
        })
    }
}

impl PayoutDaemon for FakeDaemon {
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>> {
        self.call("ordered_blocks", move |_| Ok(ordered_blocks(first_topoheight, last_topoheight)))
    }

    fn nonce<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        self.call("nonce", |state| Ok(state.height + 1_000))
    }

    fn stable_nonce<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        self.call("stable_nonce", |state| Ok(state.height + 999))
    }

    fn submit_transaction<'a>(
        &'a self,
        _: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>> {
        self.call("submit_transaction", |state| {
            let response = state.transaction_response.clone();
            response.ok_or_else(|| lost("submit_transaction"))
        })
    }

    fn execution(&self, _: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>> {
        self.call("execution", |state| Ok(state.has_data.then(execution)))
    }

    fn is_pending(&self, _: Hash) -> BoxFuture<'_, Result<bool, ChainError>> {
        self.call("is_pending", |state| Ok(state.has_data))
    }
}
