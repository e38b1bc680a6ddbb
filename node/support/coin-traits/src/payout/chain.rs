//! A coin's payout rules and its configured daemons.

use std::sync::Arc;

use raftpool_ledger::StateError;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::LedgerView;

use super::{Daemon, DaemonError, Input, SpentTo};

/// The chain of one coin on one network.
pub trait PayoutChain: Send + Sync + 'static {
    fn params(&self) -> CoinParams;

    /// Returns the network name as it appears in the ledger's settings.
    fn network(&self) -> String;

    /// Returns the address that receives block rewards and funds payouts.
    fn pool_address(&self) -> &str;

    /// Returns the term for a topoheight in messages.
    fn position_name(&self) -> &'static str {
        "height"
    }

    /// Returns the name, for messages, of the setting that selects a wallet's daemon.
    fn wallet_daemon_setting(&self) -> &'static str {
        "its daemon address"
    }

    /// Returns whether a miner's address is any form of the pool's own address. Its balance is
    /// never paid out.
    fn is_pool(&self, address: &str) -> bool {
        self.is_same_wallet(address, self.pool_address())
    }

    /// Returns whether two addresses pay the same wallet, as far as that is visible without its keys.
    fn is_same_wallet(&self, address: &str, other: &str) -> bool {
        address == other
    }

    /// Returns the maximum fees of a block that may be settled based on a single daemon's report.
    fn unverified_fees_max_atomic(&self) -> u64;

    /// Returns the mechanism that prevents two transactions of one payout from both executing.
    fn slots(&self) -> Slots<'_>;

    /// Returns a single handle that fails over between the configured daemons.
    fn daemons(&self) -> Arc<dyn Daemon>;

    /// Returns the daemons that are currently trusted, the preferred one first.
    fn trusted_daemons(&self) -> Vec<Arc<dyn Daemon>>;

    /// Returns the name and problem of each configured daemon that is not currently trusted.
    fn untrusted_daemons(&self) -> Vec<(String, String)>;

    /// Returns the preferred daemon's sync status relative to its peers.
    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, DaemonError>>;

    /// Sends a signed transaction to every daemon and returns the status with the response text.
    fn submit<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<(SubmitStatus, String), DaemonError>>;

    /// Removes a transaction from the daemons' mempools, so that it is validated again when
    /// resubmitted.
    ///
    /// Returns `None` if daemons drop invalid transactions on their own. An error names a daemon
    /// that may still have the transaction, and the remedy.
    fn evict(&self, _tx: [u8; 32]) -> Option<BoxFuture<'_, Result<(), DaemonError>>> {
        None
    }

    /// Fetches from a wallet the data needed to recognize blocks that pay the pool, such as a view
    /// key. Fails, with the cause, if no node's wallet provides it.
    fn prepare_settlement(&self) -> BoxFuture<'_, Result<(), DaemonError>> {
        Box::pin(async { Ok(()) })
    }

    /// Checks that a transaction can pay the address, and returns the reason if none can.
    fn check_payee(&self, address: &str) -> Result<(), String>;

    /// Returns how many of the leading payees fit into one transaction, which is at least one.
    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize;

    /// Maps a transfer in a wallet's history to its payee's address in the ledger.
    fn payee_of(
        &self,
        _view: &LedgerView<'_>,
        transfer: &SpentTo,
    ) -> Result<Attribution, StateError> {
        Ok(Attribution::Certain(transfer.address.clone()))
    }

    /// Returns whether an operator may attribute the transfer to this address.
    fn may_have_paid(&self, transfer: &SpentTo, address: &str) -> bool {
        transfer.address == address
    }
}

/// The payee of a transfer in a wallet's history, with the degree of certainty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Attribution {
    /// The transfer paid this address.
    Certain(String),
    /// This is the most likely address, but another one may be indistinguishable from it.
    Guessed(String),
    /// No single address is the most likely. Contains some of the candidates.
    Unknown(Vec<String>),
}

/// The kind of slot that a chain has. A slot is a resource that only one transaction can consume.
#[derive(Clone, Copy)]
pub enum Slots<'a> {
    /// A nonce of the pool's account. One payout is open at a time.
    Nonces(&'a dyn NonceSource),
    /// A wallet output, the payout's anchor. Several payouts may be open.
    Outputs(&'a dyn OutputSource),
}

/// Nonce queries for an account-based chain.
pub trait NonceSource: Send + Sync {
    /// Returns the next nonce of the pool's account, considering only stable blocks.
    fn stable_nonce(&self) -> BoxFuture<'_, Result<u64, DaemonError>>;

    /// Returns the next nonce of the pool's account at the tip.
    fn nonce(&self) -> BoxFuture<'_, Result<u64, DaemonError>>;
}

/// Output queries for an output-based chain.
pub trait OutputSource: Send + Sync {
    /// Returns whether a mined transaction has spent the output. Mempool transactions do not count.
    fn is_spent(&self, input: Input) -> BoxFuture<'_, Result<bool, DaemonError>>;
}

/// A daemon's sync status relative to its peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SyncStatus {
    pub our_topoheight: u64,
    /// The topoheight of the daemon's best peer, if known.
    pub best_topoheight: Option<u64>,
    /// Whether the daemon has no peers although it needs some to be trusted.
    pub lacks_peers: bool,
}

/// The daemons' response to a submitted transaction. No variant proves whether it will execute.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SubmitStatus {
    /// The transaction is pending or has already executed.
    Accepted,
    /// Another transaction uses the slot, or the slot is not valid for the current chain state.
    SlotContested,
    /// The daemons may accept the transaction later.
    TryLater,
    /// The daemons reject these bytes. Repeated rejections lead to a new variant.
    Rejected,
    /// The transaction may or may not have arrived.
    Unknown,
}
