//! The control interface, through which tests manipulate the network in process or over HTTP.

mod conditions;
mod http;
mod in_process;

use std::sync::Arc;

use raftpool_xelis_chain::{Address, AddressError, Hash};
use serde::{Deserialize, Serialize};

pub(crate) use http::router;

use crate::{
    chain::{Chain, ExecutedTransaction, ManipulationError, Production},
    config::DifficultyRule,
    daemon::Daemon,
    devnet::{AutoMining, DevnetError, Hosted, Network},
    dialect::Dialect,
    faults::Fault,
    key::wallet_key,
    rpc::Service,
    transaction::{Payment, address_text},
    view::View,
    wallet::Wallet,
};

/// A failed control call.
#[derive(Debug, thiserror::Error)]
pub enum ControlError {
    /// The chain rejected the manipulation.
    #[error(transparent)]
    Chain(#[from] ManipulationError),
    /// A server could not be restarted.
    #[error(transparent)]
    Devnet(#[from] DevnetError),
    #[error("daemon {index} does not exist: there are {count}, numbered from 0")]
    NoDaemon { index: usize, count: usize },
    #[error("wallet {index} does not exist: there are {count}, numbered from 0")]
    NoWallet { index: usize, count: usize },
    #[error("`{text}` is not a valid address on this network")]
    Address {
        text: String,
        #[source]
        source: AddressError,
    },
}

/// A snapshot of the network, which tests use as ground truth.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NetworkState {
    /// Height of the best block.
    pub height: u64,
    /// Topoheight of the best block.
    pub topoheight: u64,
    pub stable_height: u64,
    pub stable_topoheight: u64,
    /// Hash of the best block.
    pub top_hash: Hash,
    /// Total supply.
    pub supply_atomic: u64,
    /// The next block's base fee per KiB.
    pub base_fee_atomic: u64,
    /// Executed transactions, in execution order.
    pub executed: Vec<ExecutedTransaction>,
    pub mempool: Vec<Hash>,
    pub accounts: Vec<AccountState>,
    pub daemons: Vec<DaemonState>,
    /// Injected faults that have not been triggered yet.
    pub faults: Vec<Fault>,
}

/// A snapshot of an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountState {
    pub address: String,
    /// The account's next nonce.
    pub nonce: u64,
    /// Balance as of the best block.
    pub balance_atomic: u64,
    /// Balance at the stable topoheight.
    pub stable_balance_atomic: u64,
}

/// A snapshot of a daemon.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DaemonState {
    /// Whether the daemon is listening.
    pub is_running: bool,
    /// Whether the daemon follows the shared chain.
    pub is_synced: bool,
    /// Topoheight of the daemon's chain.
    pub topoheight: u64,
    /// Peer count, or `None` if peer-to-peer is disabled.
    pub peers: Option<u64>,
    pub dialect: Dialect,
}

/// Handle to the control interface.
#[derive(Clone)]
pub struct Control {
    network: Arc<Network>,
}

/// A copy of the chain, including its mempool.
pub struct Branch(Chain);

impl Control {
    pub(crate) fn new(network: Arc<Network>) -> Self {
        Self { network }
    }

    #[must_use]
    pub fn wallet_address(&self) -> String {
        self.text(&wallet_key(&self.network.config.wallet_seed))
    }

    /// Returns the address of the foreign miner.
    #[must_use]
    pub fn foreign_address(&self) -> String {
        self.text(&self.network.foreign_miner)
    }

    /// Derives a valid, otherwise unused address on this network from `seed`.
    #[must_use]
    pub fn address_from_seed(&self, seed: &str) -> String {
        self.text(&wallet_key(seed))
    }

    /// Produces blocks with the pending transactions. `miner` defaults to the foreign miner.
    ///
    /// # Errors
    ///
    /// Fails if the address is invalid or the clock does not allow a valid timestamp.
    pub fn produce_blocks(
        &self,
        count: u64,
        miner: Option<&str>,
    ) -> Result<Vec<Hash>, ControlError> {
        self.produce(count, miner, false, 0, None)
    }

    /// With `daemon`, the blocks use that daemon's tips and transactions.
    fn produce(
        &self,
        count: u64,
        miner: Option<&str>,
        is_empty: bool,
        ahead_ms: u64,
        daemon: Option<usize>,
    ) -> Result<Vec<Hash>, ControlError> {
        let production = Production {
            count,
            miner_key: self.miner(miner)?,
            with_transactions: !is_empty,
            ahead_ms,
        };
        let produce = |chain: &mut Chain| chain.produce(production);
        Ok(match daemon {
            Some(index) => self.daemon(index)?.service.with_chain(produce)?,
            None => self.chain(produce)?,
        })
    }

    /// Produces a sibling of the best block, which the next block merges.
    pub fn produce_side_block(&self, miner: Option<&str>) -> Result<Hash, ControlError> {
        let miner_key = self.miner(miner)?;
        Ok(self.chain(|chain| chain.produce_sibling_of_top(miner_key))?)
    }

    /// Returns a copy of the chain for [`Self::switch_to`].
    pub fn branch(&self) -> Branch {
        Branch(self.chain(|chain| chain.clone()))
    }

    /// Replaces the chain with another branch, and extends that until it is the longer one.
    pub fn switch_to(&self, branch: Branch) -> Result<(), ControlError> {
        Ok(self.chain(|chain| chain.switch_to(branch.0, self.network.foreign_miner))?)
    }

    /// Removes the last `count` ordered blocks.
    pub fn rewind(&self, count: u64, return_to_mempool: bool) -> Result<(), ControlError> {
        Ok(self.chain(|chain| chain.rewind(count, return_to_mempool))?)
    }

    /// Permanently orphans a block by building a branch that overtakes it.
    ///
    /// # Errors
    ///
    /// Fails if the block is unknown or stable.
    pub fn orphan(&self, hash: Hash) -> Result<Vec<Hash>, ControlError> {
        Ok(self.chain(|chain| chain.orphan(hash, self.network.foreign_miner))?)
    }

    /// Builds a longer branch that is ordered before the last `depth` heights, and merges the two.
    pub fn reorder(&self, depth: u64) -> Result<Vec<Hash>, ControlError> {
        Ok(self.chain(|chain| chain.reorder(depth, self.network.foreign_miner))?)
    }

    /// Partitions a daemon with a frozen copy of the chain, or reconnects it. Closes its client
    /// connections.
    pub async fn set_synced(&self, daemon: usize, is_synced: bool) -> Result<(), ControlError> {
        let service = Arc::clone(&self.daemon(daemon)?.service);
        if is_synced {
            service.reconnect();
        } else if service.is_synced() {
            let mut isolated = self.chain(|chain| chain.clone());
            isolated.reseed(
                self.network.config.seed ^ (daemon as u64 + 1) ^ isolated.topoheight() << 16,
            );
            service.partition(View::new(isolated, Arc::clone(&self.network.changed)));
        }
        if service.is_running() {
            self.disconnect_clients(self.daemon(daemon)?).await;
            self.start_daemon(daemon).await?;
        }
        Ok(())
    }

    /// Stops a daemon. Its port refuses connections, and it loses the transactions that no peer
    /// has.
    pub async fn stop_daemon(&self, daemon: usize) -> Result<(), ControlError> {
        let daemon = self.daemon(daemon)?;
        self.disconnect_clients(daemon).await;
        daemon.service.lose_mempool();
        Ok(())
    }

    async fn disconnect_clients(&self, daemon: &Hosted<Daemon>) {
        daemon.service.set_running(false);
        for wallet in &self.network.wallets {
            wallet.service.check_connection(false);
        }
        daemon.stop().await;
    }

    /// Restarts a stopped daemon on the same port.
    pub async fn start_daemon(&self, daemon: usize) -> Result<(), ControlError> {
        let daemon = self.daemon(daemon)?;
        daemon.start().await?;
        daemon.service.set_running(true);
        Ok(())
    }

    /// Stops a wallet and clears its cache of built transactions.
    pub async fn stop_wallet(&self, wallet: usize) -> Result<(), ControlError> {
        let wallet = self.wallet(wallet)?;
        wallet.stop().await;
        // A wallet's cache does not outlive its process.
        wallet.service.clear_cache();
        Ok(())
    }

    /// Restarts a stopped wallet on the same port.
    pub async fn start_wallet(&self, wallet: usize) -> Result<(), ControlError> {
        let wallet = self.wallet(wallet)?;
        wallet.service.check_connection(true);
        Ok(wallet.start().await?)
    }

    /// Sets whether a wallet reports that it is connected to its daemon.
    pub fn set_wallet_online(&self, wallet: usize, is_online: bool) -> Result<(), ControlError> {
        self.wallet(wallet)?.service.set_online(is_online);
        Ok(())
    }

    /// Expires all pending transactions on the whole network, and returns their number.
    pub fn drop_mempool(&self) -> usize {
        for daemon in &self.network.daemons {
            daemon.service.drop_unannounced();
        }
        self.chain(Chain::drop_mempool)
    }

    /// Sets whether transactions reverted by a reorder or an orphan return to the mempool (the
    /// default) or are dropped.
    pub fn return_to_mempool(&self, is_returned: bool) {
        self.chain(|chain| chain.rules.returns_to_mempool = is_returned);
    }

    /// Sets whether transactions are excluded from templates and produced blocks.
    pub fn stall_execution(&self, is_stalled: bool) {
        self.chain(|chain| chain.execution_is_stalled = is_stalled);
    }

    /// Adds stable funds to the wallet without mining them. The state file does not keep them.
    pub fn fund_wallet(&self, amount_atomic: u64) {
        let key = wallet_key(&self.network.config.wallet_seed);
        self.chain(|chain| chain.endow(key, amount_atomic));
    }

    /// Spends the wallet's next nonce on a payment that the pool did not request, and mines it.
    pub fn foreign_spend(&self, amount_atomic: u64) -> Result<Hash, ControlError> {
        self.transfer(&self.network.config.wallet_seed, "foreign payee", amount_atomic)
    }

    /// Like [`Self::foreign_spend`], between the wallets of any two seeds.
    pub fn transfer(
        &self,
        from_seed: &str,
        to_seed: &str,
        amount_atomic: u64,
    ) -> Result<Hash, ControlError> {
        let source = wallet_key(from_seed);
        let payment = Payment::plain(wallet_key(to_seed), amount_atomic);
        let miner_key = self.network.foreign_miner;
        self.chain(|chain| {
            let hash = chain.spend_elsewhere(source, payment)?;
            chain.produce(Production::of(1, miner_key))?;
            Ok(hash)
        })
    }

    /// Injects a fault.
    pub fn fault(&self, fault: Fault) {
        self.network.faults.add(fault);
    }

    /// Removes the faults that have not been triggered yet.
    pub fn clear_faults(&self) {
        self.network.faults.clear();
    }

    /// Starts or stops producing foreign blocks at an interval. The miner's clock is ahead by
    /// `ahead_ms`.
    pub fn auto_mine(&self, every_ms: Option<u64>, ahead_ms: u64) {
        let mining = every_ms.map(|every_ms| AutoMining { every_ms, ahead_ms });
        self.network.auto_mining.send_replace(mining);
    }

    /// Sets a fixed difficulty for new blocks.
    pub fn set_difficulty(&self, difficulty: u128) {
        self.chain(|chain| {
            chain.rules.difficulty = DifficultyRule::Fixed(difficulty.max(1));
            chain.emit_new_template();
        });
    }

    /// Returns a snapshot of the network.
    #[must_use]
    pub fn state(&self) -> NetworkState {
        let daemons = self.network.daemons.iter().map(|daemon| DaemonState {
            is_running: daemon.service.is_running(),
            is_synced: daemon.service.is_synced(),
            topoheight: daemon.service.view().with(|chain| chain.topoheight()),
            peers: daemon.service.peers(),
            dialect: daemon.service.dialect(),
        });
        let daemons = daemons.collect();
        let faults = self.network.faults.pending();
        self.chain(|chain| NetworkState {
            height: chain.height(),
            topoheight: chain.topoheight(),
            stable_height: chain.stable_height(),
            stable_topoheight: chain.stable_topoheight(),
            top_hash: chain.top_hash(),
            supply_atomic: chain.supply_atomic(),
            base_fee_atomic: chain.next_base_fee_atomic(),
            executed: chain.executed_transactions(),
            mempool: chain.mempool().iter().map(|entry| entry.transaction.hash).collect(),
            accounts: self.accounts(chain),
            daemons,
            faults,
        })
    }

    fn accounts(&self, chain: &Chain) -> Vec<AccountState> {
        let stable = chain.stable_topoheight();
        let accounts = chain.accounts().iter().map(|(key, nonce, balance_atomic)| AccountState {
            address: self.text(&key),
            nonce,
            balance_atomic,
            stable_balance_atomic: chain.accounts().balance_at(&key, stable),
        });
        accounts.collect()
    }

    fn chain<T>(&self, action: impl FnOnce(&mut Chain) -> T) -> T {
        self.network.shared.with(action)
    }

    fn text(&self, key: &[u8; 32]) -> String {
        address_text(key, self.network.config.network)
    }

    fn miner(&self, address: Option<&str>) -> Result<[u8; 32], ControlError> {
        let Some(text) = address else {
            return Ok(self.network.foreign_miner);
        };
        Address::parse(text, self.network.config.network)
            .map(|address| *address.public_key())
            .map_err(|source| ControlError::Address { text: text.to_owned(), source })
    }

    fn daemon(&self, index: usize) -> Result<&Hosted<Daemon>, ControlError> {
        let count = self.network.daemons.len();
        let daemon = self.network.daemons.get(index);
        daemon.ok_or(ControlError::NoDaemon { index, count })
    }

    fn wallet(&self, index: usize) -> Result<&Hosted<Wallet>, ControlError> {
        let count = self.network.wallets.len();
        let wallet = self.network.wallets.get(index);
        wallet.ok_or(ControlError::NoWallet { index, count })
    }
}
