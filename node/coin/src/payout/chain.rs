//! A coin's rules for payouts, and its configured daemons.

use std::sync::Arc;

use raftpool_ledger::StateError;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::LedgerView;

use super::{Daemon, DaemonError, Input, SpentTo};

/// The chain of one coin on one network.
pub trait PayoutChain: Send + Sync + 'static {
    /// The coin's parameters.
    fn params(&self) -> CoinParams;

    /// The network, spelled as in the ledger's settings.
    fn network(&self) -> String;

    /// The address that blocks pay to and payouts are made from.
    fn pool_address(&self) -> &str;

    /// What messages call a topoheight.
    fn position_name(&self) -> &'static str {
        "height"
    }

    /// What messages call the setting that names a wallet's daemon.
    fn wallet_daemon_setting(&self) -> &'static str {
        "its daemon address"
    }

    /// Whether a miner's address is the pool's own in any form. Such a balance is never paid.
    fn is_pool(&self, address: &str) -> bool {
        address == self.pool_address()
    }

    /// The most fees of a block that are settled on the word of a single daemon.
    fn unverified_fees_max_atomic(&self) -> u64;

    /// What keeps two transactions of one payout from both executing.
    fn slots(&self) -> Slots<'_>;

    /// The configured daemons as one, with failover.
    fn daemons(&self) -> Arc<dyn Daemon>;

    /// Each daemon that can be trusted now, the preferred one first.
    fn opinions(&self) -> Vec<Arc<dyn Daemon>>;

    /// The name and problem of each configured daemon that cannot be trusted now.
    fn missing_opinions(&self) -> Vec<(String, String)>;

    /// How the preferred daemon compares with its peers.
    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, DaemonError>>;

    /// Sends a signed transaction to every daemon, and returns the response with its text.
    fn submit<'a>(&'a self, tx: &'a [u8]) -> BoxFuture<'a, Result<(Answer, String), DaemonError>>;

    /// Removes a transaction from the daemons' mempools, so that they validate it when it is sent again.
    /// `None` if daemons drop invalid transactions by themselves. An error names a daemon that may still
    /// have it, and the remedy.
    fn evict(&self, _tx: [u8; 32]) -> Option<BoxFuture<'_, Result<(), DaemonError>>> {
        None
    }

    /// Obtains what it takes from a wallet to tell which blocks pay the pool, such as a view key. An
    /// error means that no node's wallet provides it, and names the cause.
    fn prepare_settlement(&self) -> BoxFuture<'_, Result<(), DaemonError>> {
        Box::pin(async { Ok(()) })
    }

    /// Checks that a transaction can pay an address.
    ///
    /// # Errors
    /// When none can, with the reason.
    fn check_payee(&self, address: &str) -> Result<(), String>;

    /// How many of these payees, from the first, may share a transaction; at least one.
    fn fitting_into_transaction(&self, payees: &[(String, u64)]) -> usize;

    /// The ledger's address for a transfer in a wallet's history.
    ///
    /// # Errors
    /// When the ledger cannot be read.
    fn payee_of(
        &self,
        _view: &LedgerView<'_>,
        transfer: &SpentTo,
    ) -> Result<Attribution, StateError> {
        Ok(Attribution::Certain(transfer.address.clone()))
    }

    /// Whether an operator may name this address as the payee of such a transfer.
    fn may_have_paid(&self, transfer: &SpentTo, address: &str) -> bool {
        transfer.address == address
    }
}

/// How well a transfer in a wallet's history identifies its payee.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Attribution {
    /// It paid this address.
    Certain(String),
    /// This address is the likely one, but another may look the same.
    Guessed(String),
    /// No address is more likely than all others; these are some that fit.
    Unknown(Vec<String>),
}

/// A slot is what the chain lets only one transaction use.
#[derive(Clone, Copy)]
pub enum Slots<'a> {
    /// A nonce of the pool's account. One payout is open at a time.
    Nonces(&'a dyn NonceSource),
    /// A wallet output, the payout's anchor. Several payouts may be open.
    Outputs(&'a dyn OutputSource),
}

/// A chain of accounts.
pub trait NonceSource: Send + Sync {
    /// The next nonce of the pool's account in stable blocks.
    fn stable_nonce(&self) -> BoxFuture<'_, Result<u64, DaemonError>>;

    /// The same at the tip.
    fn nonce(&self) -> BoxFuture<'_, Result<u64, DaemonError>>;
}

/// A chain of outputs.
pub trait OutputSource: Send + Sync {
    /// Whether a transaction in a block has spent an output. One in the mempool does not count.
    fn is_spent(&self, input: Input) -> BoxFuture<'_, Result<bool, DaemonError>>;
}

/// How a daemon compares with its peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SyncStatus {
    /// Its own topoheight.
    pub our_topoheight: u64,
    /// That of its best peer, if known.
    pub best_topoheight: Option<u64>,
    /// Whether it needs peers to be trusted and has none.
    pub lacks_peers: bool,
}

/// What the daemons made of a transaction. None of it is proof of anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// It is pending, or was executed already.
    Taken,
    /// Another transaction has its slot, or the slot does not fit.
    SlotContested,
    /// They may accept it later.
    TryLater,
    /// They reject these bytes; repeated rejections lead to a new variant.
    Refused,
    /// Whether it arrived is not known.
    Unknown,
}
