//! A wallet that holds the pool's key. It builds and signs transactions but never broadcasts them.

use std::collections::BTreeSet;
use std::fmt;

use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::view::Payout;

use super::{Allowance, Input};

/// A wallet on this node or on another node.
pub trait Wallet: Send + Sync + 'static {
    /// Returns a unique name for logs and alarms.
    fn name(&self) -> String;

    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>>;

    /// Returns whether the wallet is connected to a daemon.
    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>>;

    /// Reconnects an offline wallet to a daemon.
    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>>;

    /// Returns the topoheight of the last block that the wallet has processed.
    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>>;

    /// Returns the balance at [`Self::topoheight`], including locked funds and ignoring the
    /// mempool.
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>>;

    /// Undoes the effects of earlier builds, such as cached transactions.
    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>>;

    /// Returns the executed outgoing transactions starting at nonce `from`, or at topoheight `from`
    /// if the chain has no nonces. Earlier transactions may be included.
    fn spends(&self, from: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, WalletError>>;

    /// Returns whether the wallet's history contains the entry. It does not if the wallet was
    /// restored from a later height. Only called on output-based chains.
    fn has_history_entry(&self, _entry: HistoryEntry) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(async { Ok(true) })
    }

    /// Returns the hash and topoheight of the transaction that created the oldest unspent output.
    /// Only called on output-based chains.
    fn oldest_output(&self) -> BoxFuture<'_, Result<Option<Funding>, WalletError>> {
        Box::pin(async { Ok(None) })
    }

    /// Returns whether the wallet has this unspent output, locked or not. Only called on
    /// output-based chains.
    fn has_output(&self, _output: Input) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet has no outputs")) })
    }

    /// Returns the account's next nonce according to the wallet, or `None` on an output-based
    /// chain.
    fn nonce(&self) -> BoxFuture<'_, Result<Option<u64>, WalletError>> {
        Box::pin(async { Ok(None) })
    }

    /// Reloads the balance and nonce, and rescans the history from a topoheight that the wallet has
    /// already reached. Only called on chains with nonces.
    fn rescan(&self, _from_topoheight: u64) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet cannot rescan")) })
    }

    /// Returns the fee that the chain currently requires for these transfers. `inputs` is empty
    /// until inputs are selected.
    ///
    /// Must not overestimate, because a signed payout with a lower fee is signed again.
    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>>;

    /// Builds and signs a payout, and checks that the transaction has the payout's payees, amounts
    /// and nonce.
    ///
    /// `fee_atomic` is the fee to pay if the wallet lets the caller choose. The change may be split
    /// into several outputs of the pool. The service rejects a transaction that exceeds the fee
    /// budget, omits the anchor, or spends anything other than the payout's inputs.
    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>>;

    /// Tests whether the wallet can pay the payees, by building a payout that is not in the ledger
    /// and discarding the transaction. A remote wallet never returns the transaction.
    fn probe<'a>(
        &'a self,
        payout: &'a Payout,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<(), WalletError>> {
        Box::pin(async move { self.build(payout, fee_atomic).await.map(drop) })
    }

    /// Returns what the daily limit of the wallet's host leaves for a payout, or `None` if it has no
    /// limit. If the payout takes over an `anchor`, what was signed for that anchor does not count.
    ///
    /// This only guides the planning: [`Self::build`] enforces the limit.
    fn allowance(
        &self,
        _anchor: Option<Input>,
    ) -> BoxFuture<'_, Result<Option<Allowance>, WalletError>> {
        Box::pin(async { Ok(None) })
    }

    /// Returns how the wallet's outputs limit the next payout. `taken` belong to other payouts.
    fn capacity<'a>(
        &'a self,
        _taken: &'a BTreeSet<Input>,
    ) -> BoxFuture<'a, Result<Capacity, WalletError>> {
        Box::pin(async { Ok(Capacity::default()) })
    }

    /// Selects a payout's inputs from the unlocked, stable outputs. Only called on output-based
    /// chains; see [`InputRequest::largest_first`].
    fn select_inputs<'a>(
        &'a self,
        _request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet has no outputs")) })
    }

    /// Returns the outputs that the wallet considers unspent but a daemon reports as spent, in its
    /// mempool or in a block. Only called on output-based chains.
    fn pending_inputs(&self) -> BoxFuture<'_, Result<Vec<Input>, WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet has no outputs")) })
    }
}

/// The hash and topoheight of a transaction that pays the wallet.
type Funding = ([u8; 32], u64);

/// A failed wallet call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WalletError {
    pub kind: WalletErrorKind,
    /// The error with its causes, on one line.
    pub message: String,
}

/// The kinds of wallet failure that the service handles differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WalletErrorKind {
    /// The wallet attributed the failure to a payee. The payees are then probed without a retry.
    Payee,
    /// The wallet timed out. A smaller transaction may help.
    TooSlow,
    /// The spendable balance may be too low, although the reported one is not.
    ShortOfFunds,
    /// The transaction exceeds what the daily limit of the wallet's host leaves.
    DailyLimit(Allowance),
    /// That limit needs a transaction that the history lacks, and that followed this topoheight.
    HistoryGap(u64),
    Unreachable,
    /// The wallet rejected this node's credentials with the given HTTP status.
    Denied(u16),
    Other,
}

impl WalletError {
    pub fn other(message: impl Into<String>) -> Self {
        Self { kind: WalletErrorKind::Other, message: message.into() }
    }
}

impl fmt::Display for WalletError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for WalletError {}

/// A signed payout transaction that has not been broadcast.
pub struct SignedTransaction {
    pub tx_hash: [u8; 32],
    /// The serialized transaction.
    pub bytes: Vec<u8>,
    pub fee_atomic: u64,
    /// Position of the chain state that the transaction's proofs refer to.
    pub reference_topoheight: u64,
    /// The spent outputs. Empty on a chain with nonces.
    pub inputs: Vec<Input>,
    /// The payment proof key, if the coin needs one; at most 32 KiB. It is stored with the variant
    /// and shown only to the operator and the payees.
    pub coin_data: Vec<u8>,
}

/// An entry that a complete wallet history must contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistoryEntry {
    pub kind: EntryKind,
    /// The transaction hash, or the block hash for a reward.
    pub hash: [u8; 32],
    pub topoheight: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EntryKind {
    /// A transaction that spent from the wallet.
    Spend,
    /// A block that paid the wallet.
    Reward,
    /// Any transaction that created an output of the wallet, including change.
    Income,
}

/// An outgoing transaction in a wallet's history.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WalletSpend {
    pub hash: [u8; 32],
    /// Zero on an output-based chain.
    pub nonce: u64,
    /// The spent outputs. Empty on a chain with nonces.
    pub inputs: Vec<Input>,
    /// The position at which the transaction executed.
    pub topoheight: u64,
    /// The total sent to others, excluding the fee and change.
    pub amount_atomic: u64,
    pub fee_atomic: u64,
    /// The recipients, if the wallet knows them.
    pub transfers: Vec<SpentTo>,
}

/// One transfer of a [`WalletSpend`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpentTo {
    /// The address as it appears in the wallet's history.
    pub address: String,
    /// The data of an integrated address, as JSON text.
    pub data: Option<String>,
    pub amount_atomic: u64,
}

/// The limits that a wallet's outputs set for the next payout. The default sets none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Capacity {
    /// The number of payees that leaves room for the change outputs that later payouts need.
    pub payees_max: Option<usize>,
    /// The most that one transaction can spend once the outputs that are not taken are stable.
    pub spendable_soon_atomic: u64,
    /// The most that one transaction could spend if no output were taken either, if the wallet has
    /// more outputs than fit into one.
    pub transaction_max_atomic: Option<u64>,
}

/// Requirements for a payout's inputs.
#[derive(Debug, Clone, Copy)]
pub struct InputRequest<'a> {
    /// The sum of the transfers plus the fee budget.
    pub amount_atomic: u64,
    /// An output that must be the first input, because an abandoned payout may still spend it.
    pub anchor: Option<Input>,
    /// Outputs that belong to other payouts.
    pub taken: &'a BTreeSet<Input>,
}

/// The result of input selection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selection {
    /// Inputs that cover the amount. The first is the anchor.
    Inputs(Vec<Input>),
    /// The amount cannot be covered now, because the remaining funds are locked or used by other
    /// payouts.
    Short {
        /// The maximum that one transaction can spend now, or 0 if the requested anchor is
        /// unavailable.
        spendable_atomic: u64,
    },
}

impl InputRequest<'_> {
    /// Selects up to `inputs_max` of the spendable `(output, amount)` pairs, largest first, until
    /// they cover the amount.
    ///
    /// A requested anchor comes first regardless of its amount, and the wallet must then be forced
    /// to spend it.
    pub fn largest_first(&self, mut outputs: Vec<(Input, u64)>, inputs_max: usize) -> Selection {
        outputs.retain(|(input, _)| !self.taken.contains(input));
        outputs.sort_by_key(|&(input, amount)| (Some(input) != self.anchor, !amount, input));
        if self.anchor.is_some() && self.anchor != outputs.first().map(|(input, _)| *input) {
            outputs.clear();
        }
        let (mut inputs, mut spendable_atomic) = (Vec::new(), 0_u64);
        for (input, amount_atomic) in outputs.into_iter().take(inputs_max) {
            inputs.push(input);
            spendable_atomic = spendable_atomic.saturating_add(amount_atomic);
            if spendable_atomic >= self.amount_atomic {
                return Selection::Inputs(inputs);
            }
        }
        Selection::Short { spendable_atomic }
    }
}
