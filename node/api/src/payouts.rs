//! What only the process knows of payouts, as the binary tells it to the API: what the chain says
//! of the open one, and what a run would do now. What has happened is in the ledger.

use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::ExecutedSpend;

use crate::dto::import::PastPayments;
use crate::dto::reconcile::{StatedTransfer, UncertainTransfer};
use crate::dto::rules::{NonceInsight, Simulation};

/// What stands between the books and the chain, before it is booked.
#[derive(Debug, Clone, Default)]
pub struct Finding {
    /// Why it cannot be booked now; empty when it can.
    pub problems: Vec<String>,
    /// Transactions that the books do not have, by rising nonce.
    pub spends: Vec<ExecutedSpend>,
    /// Their transfers whose payees are guessed or unknown, each with the hash of its transaction.
    pub uncertain: Vec<(Vec<u8>, UncertainTransfer)>,
    /// What is missing or wrong in the operator's statements; nothing may be recorded unless it is empty.
    pub payee_problems: Vec<String>,
    /// What used a nonce without paying anybody, in words.
    pub unbooked: Vec<String>,
    /// The first nonce that the books do not know as used.
    pub books_nonce: u64,
    /// The account's next nonce where the chain is stable.
    pub stable_nonce: u64,
    /// The same at the top.
    pub top_nonce: u64,
    /// Up to this height the chain does not change.
    pub stable_height: u64,
    /// The same as a topoheight.
    pub stable_topoheight: u64,
    /// What the wallet holds, in atomic units.
    pub wallet_atomic: u64,
    /// What the books owe to miners, in atomic units.
    pub owed_atomic: u128,
}

/// What the chain pays for a found block, as this node's daemons say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BlockPayment {
    /// Reward and fees, in atomic units.
    pub amount_atomic: u64,
    /// The fees of it.
    pub fees_atomic: u64,
    /// Where the block lies in the chain's order.
    pub topoheight: u64,
}

/// When and against what difficulty a block was mined, as this node's daemons say.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockOrigin {
    /// The block's timestamp.
    pub mined_at_ms: u64,
    /// Big-endian.
    pub network_difficulty: Vec<u8>,
}

/// Answers that take the payout duty of this node.
pub trait PayoutInsight: Send + Sync + 'static {
    /// What the chain says of the nonce of the open payout; nothing unless this node leads and has
    /// looked at a signed payout. Answers from memory.
    fn nonce(&self) -> Option<NonceInsight>;

    /// The same for any open payout.
    fn nonce_of(&self, payout_id: u64) -> Option<NonceInsight> {
        self.nonce().filter(|seen| seen.payout_id == payout_id)
    }

    /// What a payout run would do now; nothing is proposed.
    ///
    /// # Errors
    /// A sentence for the operator, when it cannot be said.
    fn simulate(&self) -> BoxFuture<'_, Result<Simulation, String>>;

    /// Compares the ledger with the chain and the wallet, and applies what the operator has stated about
    /// payees; nothing is proposed.
    ///
    /// # Errors
    /// A sentence for the operator, when it cannot be said.
    fn reconciliation(
        &self,
        paid: Vec<StatedTransfer>,
        write_off: Vec<String>,
    ) -> BoxFuture<'_, Result<Finding, String>>;

    /// What the chain pays for good for a recorded block; nothing is proposed.
    ///
    /// # Errors
    /// A sentence for the operator, when that is not known: the block is not stable, or daemons say
    /// different things.
    fn block_payment(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockPayment, String>>;

    /// The origin of any block of the chain.
    ///
    /// # Errors
    /// A sentence for the operator, when no daemon shows the block.
    fn block_origin(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockOrigin, String>>;

    /// What the wallet holds beyond the ledger's accounts and open stray blocks, in atomic units; below
    /// zero when it holds less.
    ///
    /// # Errors
    /// A sentence for the operator, when no wallet can be asked.
    fn wallet_surplus_atomic(&self) -> BoxFuture<'_, Result<i128, String>>;

    /// What this node's wallet sent before the pool's first payout.
    ///
    /// # Errors
    /// A message for the operator, when the node has no wallet or it is not ready.
    fn past_recipients(&self) -> BoxFuture<'_, Result<PastPayments, String>>;

    /// The payouts that were abandoned by force and can no longer execute.
    ///
    /// # Errors
    /// A message for the operator, when the daemons cannot tell.
    fn defunct_payout_ids(&self) -> BoxFuture<'_, Result<Vec<u64>, String>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    /// The topoheight up to which this node has looked for blocks of the pool that the books do not
    /// have; none unless it leads and has looked. Answers from memory.
    fn looked_up_to(&self) -> Option<u64>;

    /// The topoheight up to which the chain is stable; none when no daemon answers.
    fn stable_topoheight(&self) -> BoxFuture<'_, Option<u64>>;
}
