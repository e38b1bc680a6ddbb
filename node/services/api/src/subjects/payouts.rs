//! Live payout state that the binary provides to the API: the chain's view of open payouts, and
//! what a payout run would do now. Payout history is in the ledger.

pub(crate) mod admin;
pub mod admin_types;
pub(crate) mod export;
pub(crate) mod public;
pub(crate) mod readers;
pub mod reconcile;
pub mod types;

use raftpool_ledger::cluster::BoxFuture;
use raftpool_payout::{Payment, Reconciliation, Statements};

use crate::payouts::admin_types::{NonceStatus, PastPayments, Simulation};

/// A block's mining time and network difficulty, according to this node's daemons.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockOrigin {
    /// The block's timestamp.
    pub mined_at_ms: u64,
    /// Big-endian.
    pub network_difficulty: Vec<u8>,
}

/// Queries that are served by this node's payout task.
pub trait PayoutInspector: Send + Sync + 'static {
    /// Returns the on-chain status of the open payout's nonce, from memory. Returns `None` unless
    /// this node is the leader and has checked a signed payout.
    fn nonce(&self) -> Option<NonceStatus>;

    /// Like [`Self::nonce`], but for the given open payout.
    fn nonce_of(&self, payout_id: u64) -> Option<NonceStatus> {
        self.nonce().filter(|status| status.payout_id == payout_id)
    }

    /// Simulates a payout run without proposing anything.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the run cannot be simulated.
    fn simulate(&self) -> BoxFuture<'_, Result<Simulation, String>>;

    /// Compares the ledger with the chain and the wallet, applying the operator's statements about
    /// payees. Proposes nothing.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the comparison is not possible.
    fn reconciliation(
        &self,
        statements: Statements,
    ) -> BoxFuture<'_, Result<Reconciliation, String>>;

    /// Returns the chain's final payment for a recorded block. Proposes nothing.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the block is not stable or the daemons disagree.
    fn block_payment(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Payment, String>>;

    /// Returns the origin of any block on the chain.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if no daemon has the block.
    fn block_origin(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockOrigin, String>>;

    /// Returns the wallet's balance beyond the ledger's accounts and open stray blocks. A shortfall
    /// is negative.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if no wallet is available.
    fn wallet_surplus_atomic(&self) -> BoxFuture<'_, Result<i128, String>>;

    /// Returns the payments that this node's wallet sent before the pool's first payout.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the node has no wallet or it is not ready.
    fn past_recipients(&self) -> BoxFuture<'_, Result<PastPayments, String>>;

    /// Returns the payouts that were abandoned by force and can no longer execute.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the daemons cannot determine this.
    fn defunct_payout_ids(&self) -> BoxFuture<'_, Result<Vec<u64>, String>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns the miners' addresses that belong to the pool's wallet.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if this node does not run the coin with that wallet.
    fn own_addresses(&self) -> BoxFuture<'_, Result<Vec<String>, String>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// Returns the topoheight up to which this node has scanned for stray blocks, from memory.
    /// Returns `None` unless it is the leader and has scanned.
    fn scanned_topoheight(&self) -> Option<u64>;

    /// Returns the stable topoheight, or `None` if no daemon responds.
    fn stable_topoheight(&self) -> BoxFuture<'_, Option<u64>>;
}
