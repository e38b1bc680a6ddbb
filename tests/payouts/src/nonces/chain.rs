//! A fake chain with a linear block order, one paying account and its nonces, a mempool, executed
//! transactions, and reorgs above the stable height.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::LazyLock;

use raftpool_xelis_chain::{Address, Hash, SubmitTransactionResponse};

use super::fixtures::address;
use crate::START_MS;

/// Number of heights below the tip that can still change.
pub const STABILITY: u64 = 24;

/// The lowest salt of transactions not built by the pool's wallet.
pub const FOREIGN_SALT: u64 = 1_000_000_000;

/// A transaction from the pool's account, sent by the pool or by another holder of its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tx {
    pub nonce: u64,
    pub fee: u64,
    pub salt: u64,
    pub reference: u64,
    pub transfers: Vec<(String, u64)>,
}

impl Tx {
    pub fn encode(&self) -> Vec<u8> {
        let transfers: Vec<String> =
            self.transfers.iter().map(|(address, amount)| format!("{address}={amount}")).collect();
        let Self { nonce, fee, salt, reference, .. } = self;
        format!("{nonce}|{fee}|{salt}|{reference}|{}", transfers.join(",")).into_bytes()
    }

    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let text = std::str::from_utf8(bytes).ok()?;
        let parts: Vec<&str> = text.split('|').collect();
        let [nonce, fee, salt, reference, transfers] = parts[..] else {
            return None;
        };
        let transfer = |part: &str| {
            let (address, amount) = part.split_once('=')?;
            Some((address.to_owned(), amount.parse().ok()?))
        };
        Some(Self {
            nonce: nonce.parse().ok()?,
            fee: fee.parse().ok()?,
            salt: salt.parse().ok()?,
            reference: reference.parse().ok()?,
            transfers: transfers.split(',').map(transfer).collect::<Option<_>>()?,
        })
    }

    pub fn hash(&self) -> Hash {
        Hash(*blake3::hash(&self.encode()).as_bytes())
    }

    /// Returns what it takes from the account, including the fee.
    pub fn outgoing(&self) -> u64 {
        self.fee + self.transfers.iter().map(|(_, amount)| amount).sum::<u64>()
    }
}

#[derive(Debug, Clone)]
pub struct FakeBlock {
    pub hash: Hash,
    pub miner: String,
    pub reward: u64,
    pub fees: u64,
    pub executed: Vec<Tx>,
    /// What its other transactions send to the pool's wallet.
    pub deposit: u64,
    /// The height, if it differs from the position because the block has a sibling.
    pub height: Option<u64>,
    /// Whether it was mined before the pool was created.
    pub is_old: bool,
    /// The number of the wallet that sent its transactions.
    pub sender: u64,
    /// The chain's `time_ms` when it was mined.
    pub mined_at_ms: u64,
}

/// A block's index in `blocks` is its topoheight, and also its height unless the block overrides
/// it.
#[derive(Default, Clone)]
pub struct FakeChain {
    pub blocks: Vec<FakeBlock>,
    pub mempool: BTreeMap<Hash, Tx>,
    /// The height and miner of blocks that the daemon stores but has not ordered.
    pub unordered: HashMap<Hash, (u64, String)>,
    /// Salts of transactions that the daemon rejects permanently.
    pub rejected_salts: BTreeSet<u64>,
    /// Transactions with a lower fee stay in the mempool.
    pub fee_min: u64,
    /// Number of upcoming submissions that get a "try later" response.
    pub try_later: u32,
    /// The highest topoheight that the daemon reports.
    pub view_limit: Option<u64>,
    /// The peers' best topoheight, if P2P is enabled.
    pub peers_top: Option<u64>,
    /// The daemon serves mainnet instead of the pool's network.
    pub is_mainnet: bool,
    pub has_no_peers: bool,
    /// The lowest position that the daemon has not pruned.
    pub pruned: Option<u64>,
    /// The name of another configured daemon that is unavailable.
    pub unavailable_daemon: Option<&'static str>,
    /// Whether the daemon has lost its index of executed transactions.
    pub has_no_index: bool,
    /// The response to the next submission, bypassing validation.
    pub forced_response: Option<SubmitTransactionResponse>,
    /// All transactions ever submitted.
    pub submitted: Vec<Tx>,
    /// The number of the pool's current wallet.
    pub wallet: u64,
    /// Whether a transaction that exceeds the balance is rejected.
    pub checks_funds: bool,
    /// The time of the wallets' hosts and histories, which the ledger's clock does not affect.
    pub time_ms: u64,
    counter: u64,
}

impl FakeChain {
    pub fn new() -> Self {
        let mut chain = Self { time_ms: START_MS, ..Self::default() };
        chain.mine(STABILITY + 1);
        chain
    }

    /// Creates a branch that shares no blocks with [`FakeChain::new`].
    pub fn with_other_hashes() -> Self {
        let mut chain = Self { counter: 1 << 32, ..Self::default() };
        chain.mine(STABILITY + 1);
        chain
    }

    /// Returns the top topoheight as reported by the daemon.
    pub fn top(&self) -> u64 {
        let top = self.blocks.len() as u64 - 1;
        self.view_limit.map_or(top, |limit| limit.min(top))
    }

    pub fn stable(&self) -> u64 {
        self.top().saturating_sub(STABILITY)
    }

    pub fn mine(&mut self, blocks: u64) {
        for _ in 0..blocks {
            self.push("somebody".into(), 1000);
        }
    }

    /// Mines a block for the pool, and returns its hash and height.
    pub fn mine_for_pool(&mut self, reward: u64) -> (Hash, u64) {
        let hash = self.push(self.pool().as_str().into(), reward);
        (hash, self.blocks.len() as u64 - 1)
    }

    /// Mines a block in which somebody sends coins to the pool's wallet.
    pub fn deposit(&mut self, amount: u64) {
        self.mine(1);
        self.blocks.last_mut().unwrap().deposit = amount;
    }

    /// Appends a block that executes all eligible mempool transactions.
    fn push(&mut self, miner: String, reward: u64) -> Hash {
        let mut executed: Vec<Tx> = Vec::new();
        let all = self.blocks.len() as u64;
        loop {
            let nonce = self.nonce_at(all) + executed.len() as u64;
            let is_ready = |tx: &Tx| tx.nonce == nonce && tx.fee >= self.fee_min;
            let ready = self.mempool.iter().find(|(_, tx)| is_ready(tx));
            let Some((hash, tx)) = ready.map(|(hash, tx)| (*hash, tx.clone())) else {
                break;
            };
            self.mempool.remove(&hash);
            executed.push(tx);
        }
        let used = self.nonce_at(all) + executed.len() as u64;
        self.mempool.retain(|_, tx| tx.nonce >= used);
        self.counter += 1;
        let hash = Hash(*blake3::hash(&self.counter.to_be_bytes()).as_bytes());
        let fees = 7 * executed.len() as u64;
        self.blocks.push(FakeBlock {
            is_old: false,
            sender: self.wallet,
            mined_at_ms: self.time_ms,
            hash,
            miner,
            reward,
            fees,
            executed,
            deposit: 0,
            height: None,
        });
        hash
    }

    /// Returns the block at `position`, if the daemon serves it.
    pub fn visible(&self, position: u64) -> Option<&FakeBlock> {
        let is_visible = position <= self.top() && self.pruned.is_none_or(|from| position >= from);
        let block = self.blocks.get(usize::try_from(position).ok()?);
        block.filter(|_| is_visible)
    }

    /// Executes a transaction by another holder of the pool's key.
    pub fn foreign_spend(&mut self) {
        self.send("thief", 1);
    }

    pub fn send(&mut self, to: &str, amount: u64) {
        self.send_all(vec![(to.into(), amount)]);
    }

    pub fn send_all(&mut self, transfers: Vec<(String, u64)>) {
        let nonce = self.nonce_at(self.blocks.len() as u64);
        self.counter += 1;
        let salt = FOREIGN_SALT + self.counter;
        let tx = Tx { nonce, fee: 1, salt, reference: 0, transfers };
        self.mempool.clear();
        self.mempool.insert(tx.hash(), tx);
        self.mine(1);
    }

    /// Replaces the newest blocks. Their transactions return to the mempool or are dropped.
    pub fn reorder(&mut self, depth: u64, keeps_transactions: bool) {
        let depth = depth.min(STABILITY - 1);
        for _ in 0..depth {
            let Some(block) = self.blocks.pop() else {
                break;
            };
            for tx in block.executed.into_iter().filter(|_| keeps_transactions) {
                self.mempool.insert(tx.hash(), tx);
            }
        }
        let kept = std::mem::take(&mut self.mempool);
        self.mine(depth);
        self.mempool = kept;
    }

    /// Replaces all blocks above `height`, however stable, with more empty ones.
    pub fn fork(&mut self, height: u64) {
        self.switch_to(self.blocks[..=height as usize].to_vec());
    }

    /// Makes another branch the longest.
    pub fn switch_to(&mut self, branch: Vec<FakeBlock>) {
        let top = self.top();
        self.blocks = branch;
        self.mempool.clear();
        self.mine(top.saturating_sub(self.top()) + 1);
    }

    pub fn pool(&self) -> Address {
        static WALLETS: LazyLock<[Address; 2]> = LazyLock::new(|| [0, u64::MAX].map(address));
        WALLETS[self.wallet as usize].clone()
    }

    pub fn lacks(&self, amount: u64) -> bool {
        self.checks_funds && amount > self.balance()
    }

    /// Returns the next nonce after the blocks below position `end`.
    fn nonce_at(&self, end: u64) -> u64 {
        self.blocks
            .iter()
            .take(end as usize)
            .filter(|block| block.sender == self.wallet)
            .map(|block| block.executed.len() as u64)
            .sum()
    }

    pub fn nonce(&self) -> u64 {
        self.nonce_at(self.top() + 1)
    }

    pub fn stable_nonce(&self) -> u64 {
        self.nonce_at(self.stable() + 1)
    }

    /// Returns the hash and topoheight of the block that executed `tx`, if the daemon reports it.
    pub fn execution(&self, tx: Hash) -> Option<(Hash, u64)> {
        let mut visible = self.blocks.iter().zip(0..=self.top());
        visible
            .find(|(block, _)| block.executed.iter().any(|executed| executed.hash() == tx))
            .map(|(block, topoheight)| (block.hash, topoheight))
            .filter(|_| !self.has_no_index)
    }

    pub fn executed(&self) -> impl Iterator<Item = &Tx> {
        self.blocks.iter().flat_map(|block| &block.executed)
    }

    pub fn balance(&self) -> u64 {
        let pool = self.pool();
        let mine = self.blocks.iter().filter(|block| block.miner == pool.as_str());
        let income: u64 = mine.map(|block| block.reward + block.fees).sum();
        let own = self.blocks.iter().filter(|block| block.sender == self.wallet);
        let income = income + own.clone().map(|block| block.deposit).sum::<u64>();
        income.saturating_sub(own.flat_map(|block| &block.executed).map(Tx::outgoing).sum())
    }

    /// Applies the daemon's checks in the same order (protocol facts, section 6.3).
    pub fn submit(&mut self, bytes: &[u8]) -> SubmitTransactionResponse {
        use SubmitTransactionResponse as A;
        let error = |kind: &str| (kind.to_owned(), "says the fake daemon".to_owned());
        let Some(tx) = Tx::decode(bytes) else {
            let (kind, message) = error("INVALID_TRANSACTION");
            return A::Rejected { kind, message };
        };
        self.submitted.push(tx.clone());
        if let Some(response) = self.forced_response.take() {
            return response;
        }
        let hash = tx.hash();
        if self.executed().any(|executed| *executed == tx) {
            return A::AlreadyExecuted;
        }
        if self.mempool.contains_key(&hash) {
            return A::AlreadyPending;
        }
        if self.mempool.values().any(|pending| pending.nonce == tx.nonce) {
            let (kind, message) = error("TX_NONCE_ALREADY_USED");
            return A::NonceConflict { kind, message };
        }
        if tx.nonce != self.nonce_at(self.blocks.len() as u64) {
            let (kind, message) = error("INVALID_NONCE");
            return A::NonceConflict { kind, message };
        }
        if self.try_later > 0 {
            self.try_later -= 1;
            let (kind, message) = error("INVALID_REFERENCE_BLOCK_HEIGHT");
            return A::TryLater { kind, message };
        }
        if self.rejected_salts.contains(&tx.salt) || self.lacks(tx.outgoing()) {
            let (kind, message) = error("INVALID_TX_FEE");
            return A::Rejected { kind, message };
        }
        self.mempool.insert(hash, tx);
        A::Accepted
    }
}
