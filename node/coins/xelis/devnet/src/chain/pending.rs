//! Validates submitted transactions and admits them to the mempool.

use std::sync::Arc;

use raftpool_xelis_chain::Hash;

use super::Chain;
use crate::{
    fees,
    transaction::{Purpose, Transaction},
};

/// The reason why a transaction is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransactionRejection {
    /// The transaction has already been executed.
    #[error("TX {0} is already in blockchain")]
    AlreadyInBlockchain(Hash),
    #[error("Tx {0} already in mempool")]
    AlreadyInMempool(Hash),
    /// Another transaction with the same account and nonce is pending.
    #[error("Tx nonce {0} already used")]
    NonceAlreadyUsed(u64),
    /// The account has pending transactions, and the nonce is neither within their range nor
    /// directly after it.
    #[error("Invalid nonce: {nonce} is not in range [{minimum}-{maximum}]")]
    NonceOutsideMempool {
        nonce: u64,
        /// Lowest pending nonce.
        minimum: u64,
        /// Highest pending nonce.
        maximum: u64,
    },
    /// The nonce is not the account's next one.
    #[error("Invalid TX {hash} nonce, got {actual} expected {expected}")]
    InvalidNonce { hash: Hash, actual: u64, expected: u64 },
    /// The bytes were changed after signing.
    #[error("Invalid signature")]
    InvalidSignature,
    #[error("Invalid Tx fee, expected at least {}, got {}", format_coins(*.expected_atomic), format_coins(*.actual_atomic))]
    InvalidFee { expected_atomic: u64, actual_atomic: u64 },
    /// The sender mined a block between the stable height and the reference.
    #[error(
        "transaction has an invalid reference: block height {height} is higher than stable height {stable_height}"
    )]
    InvalidReferenceHeight {
        /// Height of the reference block.
        height: u64,
        stable_height: u64,
    },
    /// The reference is above the chain's topoheight.
    #[error("Invalid reference topoheight {0}, it is higher than the current topoheight {1}")]
    InvalidReferenceTopoheight(u64, u64),
    /// The transaction pays its own sender, has no payments, or has a fee above its limit.
    #[error("Invalid transaction format")]
    InvalidFormat,
    /// The sender's balance does not cover the transaction.
    #[error("Error while verifying proof: not enough funds")]
    InvalidProof,
}

impl TransactionRejection {
    /// Returns the error kind for the daemon's response.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Self::AlreadyInBlockchain(_) => "TX_ALREADY_IN_BLOCKCHAIN",
            Self::AlreadyInMempool(_) => "TX_ALREADY_IN_MEMPOOL",
            Self::NonceAlreadyUsed(_) => "TX_NONCE_ALREADY_USED",
            Self::NonceOutsideMempool { .. } => "INVALID_TX_NONCE_MEMPOOL_CACHE",
            Self::InvalidNonce { .. } => "INVALID_NONCE",
            Self::InvalidSignature => "INVALID_SIGNATURE",
            Self::InvalidFee { .. } => "INVALID_TX_FEE",
            Self::InvalidReferenceHeight { .. } => "INVALID_REFERENCE_BLOCK_HEIGHT",
            Self::InvalidReferenceTopoheight(..) => "INVALID_REFERENCE_TOPOHEIGHT",
            Self::InvalidFormat => "INVALID_FORMAT",
            Self::InvalidProof => "TX_PROOF_VERIFICATION_ERROR",
        }
    }
}

impl Chain {
    /// Validates a transaction and adds it to the mempool.
    ///
    /// # Errors
    ///
    /// Returns the first violated rule, in the order in which the official daemon checks them.
    pub fn submit_transaction(
        &mut self,
        transaction: Transaction,
    ) -> Result<Hash, TransactionRejection> {
        self.check_nonce(&transaction)?;
        self.check_transaction(&transaction)?;
        let hash = transaction.hash;
        self.add_to_mempool(Arc::new(transaction));
        Ok(hash)
    }

    /// Adds a transaction to the mempool without validation.
    pub(super) fn add_to_mempool(&mut self, transaction: Arc<Transaction>) {
        let first_seen_s = self.now_ms() / 1_000;
        self.transactions.insert(transaction.hash, Arc::clone(&transaction));
        self.mempool.add(Arc::clone(&transaction), first_seen_s);
        self.emit_added_to_mempool(&transaction, first_seen_s);
        self.emit_new_template();
    }

    /// Drops all pending transactions, as daemons do when they expire, and returns their number.
    pub fn drop_mempool(&mut self) -> usize {
        let count = self.mempool.len();
        for pending in self.mempool.iter() {
            let hash = pending.transaction.hash;
            if !self.blocks_of_transaction.contains_key(&hash) {
                self.transactions.remove(&hash);
            }
        }
        self.mempool.clear();
        self.emit_new_template();
        count
    }

    fn check_nonce(&self, transaction: &Transaction) -> Result<(), TransactionRejection> {
        let (hash, draft) = (transaction.hash, &transaction.draft);
        if self.executed_in.contains_key(&hash) {
            return Err(TransactionRejection::AlreadyInBlockchain(hash));
        }
        if self.mempool.get(&hash).is_some() {
            return Err(TransactionRejection::AlreadyInMempool(hash));
        }
        let Some(pending) = self.mempool.for_account(&draft.source) else {
            let expected = self.accounts.next_nonce(&draft.source);
            return if draft.nonce == expected {
                Ok(())
            } else {
                Err(TransactionRejection::InvalidNonce { hash, actual: draft.nonce, expected })
            };
        };
        if pending.contains_key(&draft.nonce) {
            return Err(TransactionRejection::NonceAlreadyUsed(draft.nonce));
        }
        let minimum = pending.keys().next().copied().unwrap_or(0);
        let maximum = pending.keys().next_back().copied().unwrap_or(0);
        if draft.nonce < minimum || draft.nonce > maximum + 1 {
            return Err(TransactionRejection::NonceOutsideMempool {
                nonce: draft.nonce,
                minimum,
                maximum,
            });
        }
        Ok(())
    }

    fn check_transaction(&self, transaction: &Transaction) -> Result<(), TransactionRejection> {
        let draft = &transaction.draft;
        let pays_itself = draft.payments.iter().any(|payment| payment.destination == draft.source);
        let is_over_limit = draft.fee_atomic > draft.fee_limit_atomic;
        if draft.payments.is_empty() || pays_itself || is_over_limit {
            return Err(TransactionRejection::InvalidFormat);
        }
        self.check_reference(transaction)?;
        // Admission ignores congestion. A transaction that pays less than the current base fee
        // stays pending.
        let expected_atomic = self.minimum_fee_atomic(transaction, fees::FEE_PER_KIB_ATOMIC);
        if draft.fee_limit_atomic < expected_atomic {
            let actual_atomic = draft.fee_atomic;
            return Err(TransactionRejection::InvalidFee { expected_atomic, actual_atomic });
        }
        if !transaction.signature_is_valid() {
            return Err(TransactionRejection::InvalidSignature);
        }
        if self.available_atomic(&draft.source) < draft.reserved_atomic() {
            return Err(TransactionRejection::InvalidProof);
        }
        Ok(())
    }

    /// Rejects a reference above the stable height if the sender mined a block in between.
    fn check_reference(&self, transaction: &Transaction) -> Result<(), TransactionRejection> {
        let reference = transaction.draft.reference_topoheight;
        let Some(ordered) = self.ordered(reference) else {
            return Err(TransactionRejection::InvalidReferenceTopoheight(
                reference,
                self.topoheight(),
            ));
        };
        let (height, stable_height) = (self.height_of(&ordered.hash), self.stable_height());
        let has_mined = |topoheight: u64| {
            self.ordered(topoheight)
                .and_then(|ordered| self.block(&ordered.hash))
                .is_some_and(|block| block.header.miner_key == transaction.draft.source)
        };
        if height > stable_height && (self.stable_topoheight + 1..=reference).any(has_mined) {
            return Err(TransactionRejection::InvalidReferenceHeight { height, stable_height });
        }
        Ok(())
    }

    /// Returns a transaction's minimum fee in the current state, given the base fee per KiB.
    pub(super) fn minimum_fee_atomic(&self, transaction: &Transaction, per_kib_atomic: u64) -> u64 {
        let size = transaction.bytes.len();
        if transaction.draft.purpose != Purpose::Transfers {
            return fees::minimum_fee_atomic(size, 0, 0, per_kib_atomic);
        }
        let payments = &transaction.draft.payments;
        let new_accounts = self.accounts.count_new(payments, self.topoheight());
        fees::minimum_fee_atomic(size, payments.len(), new_accounts, per_kib_atomic)
    }
}

/// Formats an amount as in the daemon's error messages.
fn format_coins(amount_atomic: u64) -> String {
    format!("{}.{:08}", amount_atomic / 100_000_000, amount_atomic % 100_000_000)
}
