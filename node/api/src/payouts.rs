//! Live payout state that the binary provides to the API: the chain's view of open payouts, and
//! what a payout run would do now. Payout history is in the ledger.

pub(crate) mod admin;
pub mod admin_types;
pub(crate) mod public;
pub(crate) mod readers;
pub(crate) mod reconcile;
pub mod reconcile_types;
pub mod types;

use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::ExecutedSpend;

use crate::finance::import_types::PastPayments;
use crate::payouts::admin_types::{NonceInsight, Simulation};
use crate::payouts::reconcile_types::{StatedTransfer, UncertainTransfer};

/// The differences between the ledger and the chain, before they are recorded.
#[derive(Debug, Clone, Default)]
pub struct ReconciliationReport {
    /// Reasons that the differences cannot be recorded now. Empty if they can.
    pub problems: Vec<String>,
    /// Transactions that are missing from the ledger, in ascending nonce order.
    pub spends: Vec<ExecutedSpend>,
    /// Transfers of those transactions whose payees are guessed or unknown, each with its
    /// transaction hash.
    pub uncertain: Vec<(Vec<u8>, UncertainTransfer)>,
    /// Errors and omissions in the operator's statements. Nothing may be recorded unless this is
    /// empty.
    pub payee_problems: Vec<String>,
    /// Descriptions of transactions that used a nonce without paying anyone.
    pub non_payments: Vec<String>,
    /// The first nonce that the ledger considers unused.
    pub ledger_nonce: u64,
    /// The account's next nonce at the stable height.
    pub stable_nonce: u64,
    /// The account's next nonce at the chain tip.
    pub top_nonce: u64,
    /// The height up to which the chain is final.
    pub stable_height: u64,
    /// The topoheight up to which the chain is final.
    pub stable_topoheight: u64,
    /// The wallet's balance.
    pub wallet_atomic: u64,
    /// The total that the ledger owes to miners.
    pub owed_atomic: u128,
}

/// The chain's payment for a found block, according to this node's daemons.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockPayment {
    /// The reward plus fees.
    pub amount_atomic: u64,
    /// The fee portion of the amount.
    pub fees_atomic: u64,
    pub topoheight: u64,
}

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
    fn nonce(&self) -> Option<NonceInsight>;

    /// Like [`Self::nonce`], but for the given open payout.
    fn nonce_of(&self, payout_id: u64) -> Option<NonceInsight> {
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
        paid: Vec<StatedTransfer>,
        write_off: Vec<String>,
    ) -> BoxFuture<'_, Result<ReconciliationReport, String>>;

    /// Returns the chain's final payment for a recorded block. Proposes nothing.
    ///
    /// # Errors
    ///
    /// Returns a message for the operator if the block is not stable or the daemons disagree.
    fn block_payment(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockPayment, String>>;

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

    /// Returns the topoheight up to which this node has scanned for stray blocks, from memory.
    /// Returns `None` unless it is the leader and has scanned.
    fn scanned_topoheight(&self) -> Option<u64>;

    /// Returns the stable topoheight, or `None` if no daemon responds.
    fn stable_topoheight(&self) -> BoxFuture<'_, Option<u64>>;
}
