//! A wallet that holds the pool's key. It builds and signs, and never sends.

use std::collections::BTreeSet;
use std::fmt;

use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::view::Payout;

use super::Input;

/// This node's wallet, or another node's.
pub trait Wallet: Send + Sync + 'static {
    /// A unique name, for logs and alarms.
    fn name(&self) -> String;

    /// Its own address.
    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>>;

    /// Whether it follows a daemon.
    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>>;

    /// Connects an offline wallet to a daemon again.
    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>>;

    /// The last block that it has processed.
    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>>;

    /// The balance as of that block, including locked funds and ignoring the mempool.
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>>;

    /// Undoes the effects of earlier builds, such as cached transactions or frozen outputs.
    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>>;

    /// The executed outgoing transactions from a nonce on, or from a topoheight on if the chain has no
    /// nonces. Earlier ones may be included.
    fn spends(&self, from: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, WalletError>>;

    /// Whether its history has an entry, which it lacks if it was restored from a later height. Only
    /// called on a chain of outputs.
    fn knows(&self, _entry: HistoryEntry) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(async { Ok(true) })
    }

    /// The transaction that created its oldest unspent output, with its topoheight. Only called on a chain
    /// of outputs.
    fn oldest_output(&self) -> BoxFuture<'_, Result<Option<Funding>, WalletError>> {
        Box::pin(async { Ok(None) })
    }

    /// The account's next nonce as the wallet has it; `None` on a chain of outputs.
    fn nonce(&self) -> BoxFuture<'_, Result<Option<u64>, WalletError>> {
        Box::pin(async { Ok(None) })
    }

    /// Makes it read its balance and nonce again, and its history from a topoheight that it has reached.
    /// Only called on a chain with nonces.
    fn rescan(&self, _from_topoheight: u64) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet cannot rescan")) })
    }

    /// The fee that the chain requires now for these transfers. `inputs` is empty until they are chosen.
    /// It must not overestimate: a signed payout with a lower fee is signed again.
    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>>;

    /// Builds and signs a payout, and checks that the result has its payees, amounts and nonce.
    ///
    /// `fee_atomic` is the fee to pay if the wallet lets the caller choose. The transaction may split its
    /// change into several outputs of the pool. The service rejects it if it exceeds the fee budget, omits
    /// the anchor, or spends anything but the payout's inputs.
    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>>;

    /// Builds a payout that is not in the ledger and discards the transaction, to find out whether the
    /// wallet can pay its payees. Another node's wallet does not return the transaction at all.
    fn probe<'a>(
        &'a self,
        payout: &'a Payout,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<(), WalletError>> {
        Box::pin(async move { self.build(payout, fee_atomic).await.map(drop) })
    }

    /// Chooses the inputs of a payout among outputs that are unlocked and stable. Only called on a chain
    /// of outputs; see [`InputRequest::largest_first`].
    fn select_inputs<'a>(
        &'a self,
        _request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet has no outputs")) })
    }

    /// The outputs that the wallet considers unspent, but that a daemon reports as spent in its mempool or
    /// in a block. Only called on a chain of outputs.
    fn pending_inputs(&self) -> BoxFuture<'_, Result<Vec<Input>, WalletError>> {
        Box::pin(async { Err(WalletError::other("the wallet has no outputs")) })
    }
}

/// The hash and topoheight of a transaction that pays the wallet.
type Funding = ([u8; 32], u64);

/// A failed call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WalletError {
    /// What can be done about it.
    pub kind: WalletErrorKind,
    /// The error with its causes, on one line.
    pub message: String,
}

/// The kinds of failure that the service tells apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WalletErrorKind {
    /// The wallet named a reason that lies in a payee. The payees are then probed without a retry.
    Payee,
    /// It did not respond in time; a smaller transaction may help.
    TooSlow,
    /// It was not reached.
    Unreachable,
    /// It rejected this node's credentials with this HTTP status.
    Denied(u16),
    /// Anything else.
    Other,
}

impl WalletError {
    /// A failure of no particular kind.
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

/// A payout's transaction, signed and not sent.
pub struct SignedTransaction {
    /// Its hash.
    pub tx_hash: [u8; 32],
    /// The bytes to send.
    pub bytes: Vec<u8>,
    /// The fee that it pays.
    pub fee_atomic: u64,
    /// Position of the chain state that its proofs refer to.
    pub reference_topoheight: u64,
    /// The outputs that it spends; empty on a chain with nonces.
    pub inputs: Vec<Input>,
    /// The key that proves the payment, if the coin needs one; at most 32 KiB. It is stored with the
    /// variant, and shown only to the operator and the payees.
    pub coin_data: Vec<u8>,
}

/// Something that the history of a complete wallet has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistoryEntry {
    /// What it is.
    pub kind: EntryKind,
    /// The hash of the transaction, or for a reward that of the block.
    pub hash: [u8; 32],
    /// Its position in the chain.
    pub topoheight: u64,
}

/// The kinds of [`HistoryEntry`].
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
    /// Its hash.
    pub hash: [u8; 32],
    /// Its nonce; 0 on a chain of outputs.
    pub nonce: u64,
    /// The outputs that it spent; empty on a chain with nonces.
    pub inputs: Vec<Input>,
    /// Where it was executed.
    pub topoheight: u64,
    /// The total sent to others, without the fee and without change.
    pub amount_atomic: u64,
    /// Its fee.
    pub fee_atomic: u64,
    /// Whom it paid, if the wallet knows.
    pub transfers: Vec<SpentTo>,
    /// What it did if it was not a transfer.
    pub other_use: Option<String>,
}

/// One transfer of such a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpentTo {
    /// The address as the history shows it.
    pub address: String,
    /// The data of an integrated address, as JSON text.
    pub data: Option<String>,
    /// The amount.
    pub amount_atomic: u64,
}

/// What the inputs of a payout must satisfy.
#[derive(Debug, Clone, Copy)]
pub struct InputRequest<'a> {
    /// The transfers plus the fee budget.
    pub amount_atomic: u64,
    /// An output that must be the first input, because an abandoned payout may still spend it.
    pub anchor: Option<Input>,
    /// Outputs that belong to other payouts.
    pub taken: &'a BTreeSet<Input>,
}

/// The result of choosing inputs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selection {
    /// These cover the amount. The first is the anchor.
    Inputs(Vec<Input>),
    /// The other funds are locked or taken for now.
    Short {
        /// The most that one transaction can spend now; 0 if the requested anchor is unavailable.
        spendable_atomic: u64,
    },
}

impl InputRequest<'_> {
    /// Chooses at most `inputs_max` of the spendable outputs with their amounts, largest first, until
    /// they cover the amount.
    ///
    /// A requested anchor comes first whatever its amount; the wallet must then be made to spend it.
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
