//! The simulated XELIS network, with a daemon and a wallet for each node, and what the nodes send to
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::sync::Arc;

use anyhow::Context;
use parking_lot::Mutex;
use raftpool_base::time::HOUR_MS;
use raftpool_xelis_chain::{BlockHeader, BoxFuture, Hash, RpcTransport};
use raftpool_xelis_devnet::{
    Control, Devnet, DevnetConfig, Dialect, DifficultyRule, Endpoint, MAINNET_TOPOHEIGHT_GAP,
};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use crate::model::{Block, SAMPLE_BLOCKS};
use crate::runtime::{fail, note, now_ms, skip_ms};
use crate::world::World;

/// Interval between the blocks of other miners.
pub const BLOCK_TIME_MS: u64 = 1_000;
pub const STABLE_DEPTH: u64 = 8;
/// The topoheight of the genesis block.
pub const FIRST_TOPOHEIGHT: u64 = MAINNET_TOPOHEIGHT_GAP as u64;
pub const DAEMON_PORT: u16 = 8_000;
pub const WALLET_PORT: u16 = 9_000;
/// The operator's own blocks, which keep the reserve from running out by chance.
const CAPITAL_BLOCKS: u64 = 60;
/// Makes FPPS pay noticeably more than PPS.
const GAS_ATOMIC: u64 = 500_000_000;
/// More than the fee of a single transfer.
const FEE_MAX_ATOMIC: u64 = 1_000_000;
/// The seed of the operator's own wallet.
const SAVINGS: &str = "savings";

/// The pool's wallet before and after a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wallet {
    First,
    Second,
}

impl Wallet {
    fn seed(self) -> &'static str {
        match self {
            Self::First => raftpool_xelis_devnet::DEFAULT_WALLET_SEED,
            Self::Second => "second wallet",
        }
    }
}

pub struct Chain {
    pub control: Control,
    pub difficulty: u64,
    /// What the wallet held before the pool was created.
    pub capital_atomic: u64,
    /// The height of each template that a daemon has served, by work hash.
    heights: Mutex<BTreeMap<String, u64>>,
    /// Transactions that are known to have been committed to a ledger.
    pub stored: Mutex<BTreeSet<[u8; 32]>>,
    /// The wallet that new nodes are configured with.
    wallet: Mutex<Wallet>,
    _devnet: Devnet,
}

impl Chain {
    /// One share in `difficulty` is a block.
    pub async fn start(nodes: usize, difficulty: u64, dialect: Dialect) -> anyhow::Result<Self> {
        let mut config = DevnetConfig {
            difficulty: DifficultyRule::Fixed(difficulty.into()),
            block_time_ms: BLOCK_TIME_MS,
            stable_depth: STABLE_DEPTH,
            topoheight_gap: MAINNET_TOPOHEIGHT_GAP,
            daemons: nodes,
            wallets: nodes,
            spare_wallet_seed: Some(Wallet::Second.seed().to_owned()),
            dialect,
            auto_mine_every_ms: Some(BLOCK_TIME_MS),
            is_in_process: true,
            ..DevnetConfig::new(Arc::new(now_ms), rand::random())
        };
        (config.listen.daemon_port, config.listen.wallet_port) = (DAEMON_PORT, WALLET_PORT);
        let devnet = Devnet::start(config).await?;
        let control = devnet.control();
        control.produce_blocks(CAPITAL_BLOCKS, Some(&control.wallet_address()))?;
        control.produce_blocks(SAMPLE_BLOCKS as u64 - CAPITAL_BLOCKS - STABLE_DEPTH, None)?;
        control.call_contract(GAS_ATOMIC)?;
        control.produce_blocks(3 * STABLE_DEPTH, None)?;
        // Blocks that are as new as the pool would be reported as stray.
        skip_ms(HOUR_MS);
        control.produce_blocks(1, None)?;
        Ok(Self {
            capital_atomic: balance_atomic(&control, Wallet::First.seed()),
            control,
            difficulty,
            heights: Mutex::default(),
            stored: Mutex::default(),
            wallet: Mutex::new(Wallet::First),
            _devnet: devnet,
        })
    }

    pub fn wallet_atomic(&self) -> u64 {
        balance_atomic(&self.control, self.wallet().seed())
    }

    pub fn wallet(&self) -> Wallet {
        *self.wallet.lock()
    }

    pub fn use_wallet(&self, wallet: Wallet) {
        *self.wallet.lock() = wallet;
    }

    pub fn address(&self, wallet: Wallet) -> String {
        self.control.address_from_seed(wallet.seed())
    }

    /// Sends funds from the pool's wallet to a stranger.
    pub fn steal(&self, amount_atomic: u64) -> anyhow::Result<()> {
        self.transfer(self.wallet().seed(), "stranger", amount_atomic)
    }

    pub fn deposit(&self, amount_atomic: u64) -> anyhow::Result<()> {
        while balance_atomic(&self.control, SAVINGS) < amount_atomic + FEE_MAX_ATOMIC {
            self.control.produce_blocks(1, Some(&self.control.address_from_seed(SAVINGS)))?;
        }
        self.transfer(SAVINGS, self.wallet().seed(), amount_atomic)
    }

    /// Sends the first wallet's funds to the second.
    pub fn sweep(&self) -> anyhow::Result<()> {
        match balance_atomic(&self.control, Wallet::First.seed()).saturating_sub(FEE_MAX_ATOMIC) {
            0 => Ok(()),
            amount_atomic => {
                self.transfer(Wallet::First.seed(), Wallet::Second.seed(), amount_atomic)
            }
        }
    }

    fn transfer(&self, from_seed: &str, to_seed: &str, amount_atomic: u64) -> anyhow::Result<()> {
        note(format_args!("{from_seed} sends {amount_atomic} to {to_seed}"));
        self.control.transfer(from_seed, to_seed, amount_atomic)?;
        Ok(())
    }

    /// Returns the ordered blocks, as an explorer shows them.
    pub async fn blocks(&self) -> anyhow::Result<Vec<Block>> {
        let pool = [Wallet::First, Wallet::Second].map(|wallet| json!(self.address(wallet)));
        let mut blocks = Vec::new();
        for topoheight in FIRST_TOPOHEIGHT..=self.control.state().topoheight {
            let params = json!({"topoheight": topoheight});
            let method = "get_block_at_topoheight";
            let request = json!({"jsonrpc": "2.0", "id": 0, "method": method, "params": params});
            let block = self.control.call(Endpoint::Daemon, 0, request).await?["result"].take();
            let number = |name| block[name].as_u64().with_context(|| format!("no {name}: {block}"));
            let is_found =
                topoheight > FIRST_TOPOHEIGHT + CAPITAL_BLOCKS && pool.contains(&block["miner"]);
            blocks.push(Block {
                hash: serde_json::from_value::<Hash>(block["hash"].clone())?.0,
                time_ms: number("timestamp")?,
                reward_atomic: number("miner_reward")?,
                fees_atomic: number("total_fees")?,
                share: is_found.then_some(number("nonce")? as usize),
            });
        }
        Ok(blocks)
    }

    /// Returns whether a job is so far behind that its block could not be paid.
    pub fn is_outdated(&self, work_hash: &str) -> bool {
        let heights = self.heights.lock();
        let tip = heights.values().max().copied().unwrap_or(0);
        heights.get(work_hash).is_none_or(|height| height + STABLE_DEPTH < tip)
    }

    fn record_template(&self, response: &Value) -> Option<()> {
        let bytes = hex::decode(response["result"]["template"].as_str()?).ok()?;
        let header = BlockHeader::decode(&bytes).ok()?;
        self.heights.lock().insert(header.work_hash().to_string(), header.height);
        Some(())
    }
}

fn balance_atomic(control: &Control, seed: &str) -> u64 {
    let wallet = control.address_from_seed(seed);
    let account = control.state().accounts.into_iter().find(|account| account.address == wallet);
    account.map_or(0, |account| account.balance_atomic)
}

/// One process's connections to its daemon and wallet.
pub struct ChainTransport {
    pub world: Arc<World>,
    pub node_id: u64,
    pub killed: CancellationToken,
}

impl ChainTransport {
    /// Guarantee P3: a transaction is committed before any daemon sees it.
    fn check_is_stored(&self, request: &Value) {
        let bytes = hex::decode(request["params"]["data"].as_str().unwrap_or_default());
        let hash = Hash::of(&bytes.unwrap_or_default());
        let has_it = |process: &Arc<crate::node::Process>| {
            process.view(|view| view.payout_id_of(&hash.0)).flatten().is_some()
        };
        let is_new = self.world.chain.stored.lock().insert(hash.0);
        if is_new && !self.world.processes().iter().any(has_it) {
            fail(format_args!("P3: node {} sent a transaction that is not stored", self.node_id));
        }
    }

    async fn call(&self, authority: &str, request: Value) -> io::Result<Value> {
        let port = authority.rsplit(':').next().and_then(|port| port.parse::<u16>().ok());
        let (endpoint, index) = match port.ok_or(ErrorKind::ConnectionRefused)? {
            port @ WALLET_PORT.. => (Endpoint::Wallet, port - WALLET_PORT),
            port => (Endpoint::Daemon, port - DAEMON_PORT),
        };
        let method = request["method"].as_str().unwrap_or_default().to_owned();
        if method == "submit_transaction" {
            self.check_is_stored(&request);
        }
        let response = self.world.chain.control.call(endpoint, index.into(), request).await?;
        match method.as_str() {
            "get_block_template" => self.world.chain.record_template(&response).unwrap_or(()),
            "rescan" => self.world.observed.lock().rescans += 1,
            "build_transaction" => self.world.reach_step(self.node_id, "inside-build"),
            "submit_transaction" => self.world.reach_step(self.node_id, "inside-send"),
            _ => {}
        }
        Ok(response)
    }
}

impl RpcTransport for ChainTransport {
    fn post(&self, authority: String, request: Value) -> BoxFuture<'_, io::Result<Vec<u8>>> {
        Box::pin(async move {
            if self.killed.is_cancelled() {
                return std::future::pending().await;
            }
            Ok(serde_json::to_vec(&self.call(&authority, request).await?)?)
        })
    }
}
