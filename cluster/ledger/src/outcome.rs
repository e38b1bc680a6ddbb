//! What came of a command: a value, replicated like any other, also when it is a refusal.

use crate::UserRejection;
use crate::coin::{CoinId, Currency};

/// The result of applying one command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// A batch of shares was booked.
    SharesCredited {
        /// Shares of the batch that were credited.
        credited: u32,
        /// Shares of the batch that were not, by position, with the reason.
        refused: Vec<(u32, Rejection)>,
    },
    /// The batch had been applied before; nothing changed (promise P2). Some of its shares may have been
    /// refused then.
    AlreadyCredited,
    /// The command did what it is for, now or before: proposing it again changes nothing.
    Done,
    /// The command was refused; nothing changed.
    Rejected(Rejection),
}

/// Why a command, or one share of a batch, was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// The settings are not those that a change replaces.
    #[error(
        "the settings were changed by someone else, so your change was not applied: reload them \
         and try again"
    )]
    SettingsChanged,
    /// A field is missing or out of bounds.
    #[error("{field}: {problem}")]
    Invalid {
        /// Which field.
        field: &'static str,
        /// What is wrong with it and what would be right.
        problem: String,
    },
    /// The batch comes from a process that was followed by a newer one.
    #[error("batch is from epoch {epoch}, but node {node_id} is at epoch {newest}")]
    OldEpoch {
        /// The node.
        node_id: u64,
        /// The batch's epoch.
        epoch: u64,
        /// The newest epoch seen of the node.
        newest: u64,
    },
    /// The batch's sequence lies below the window in which repetitions are recognized.
    #[error("batch {sequence} of node {node_id} is older than the deduplication window")]
    OldSequence {
        /// The node.
        node_id: u64,
        /// The batch's sequence.
        sequence: u64,
    },
    /// The pool has no settings yet.
    #[error("the pool has no settings yet")]
    NoSettings,
    /// The command names a coin that the pool does not have.
    #[error("coin {0} has not been added to this pool")]
    UnknownCoin(CoinId),
    /// The scheme is not offered.
    #[error("scheme {0} is not offered")]
    SchemeNotOffered(&'static str),
    /// The reserve does not bear work of this scheme, and PPLNS is not offered in its place.
    #[error("the reserve that funds {0} is currently exhausted, and PPLNS is not offered")]
    ReserveExhausted(&'static str),
    /// An account does not hold what was to be taken from it.
    #[error("insufficient funds: {account} holds only {}", .currency.amount(*.held_atomic))]
    InsufficientFunds {
        /// The account.
        account: &'static str,
        /// What it holds.
        held_atomic: u64,
        /// The coin's currency.
        currency: Currency,
    },
    /// The block is not settled.
    #[error("block {0} is not settled, so there is no reward to distribute")]
    BlockNotSettled(String),
    /// No such block.
    #[error("block {0} is not recorded")]
    UnknownBlock(String),
    /// The block is settled or orphaned already.
    #[error("block {0} is already final")]
    BlockFinal(String),
    /// No such payout, or it is not the open one.
    #[error("payout {0} is not open")]
    PayoutNotOpen(u64),
    /// Only one payout may be open.
    #[error("payout {0} is still open")]
    PayoutOpen(u64),
    /// The payout id or nonce is not the next one.
    #[error("payout {given} is out of order: expected {expected}")]
    PayoutOutOfOrder {
        /// What the command says.
        given: u64,
        /// What it would have to be.
        expected: u64,
    },
    /// A payee's balance does not cover the debit.
    #[error("the balance of {address} does not cover {}", .currency.amount(*.debit_atomic))]
    InsufficientBalance {
        /// The payee.
        address: String,
        /// The debit.
        debit_atomic: u64,
        /// The coin's currency.
        currency: Currency,
    },
    /// The proposer was no longer leader when the entry was written.
    #[error("proposed in term {proposed}, but written in term {written}")]
    Fenced {
        /// The proposer's term.
        proposed: u64,
        /// The entry's term.
        written: u64,
    },
    /// The payout has a signed variant: it may have been sent and cannot be undone.
    #[error("payout {0} has a signed transaction that may have been sent")]
    PayoutSigned(u64),
    /// The transaction is not one of the payout's variants.
    #[error("transaction {0} is not a variant of the payout")]
    UnknownVariant(String),
    /// Payouts are paused.
    #[error("payouts are paused")]
    PayoutsPaused,
    /// The network or the pool's address cannot change.
    #[error("{field} is {current} and cannot be changed to {given}")]
    Fixed {
        /// Which setting.
        field: &'static str,
        /// Its value.
        current: String,
        /// The value asked for.
        given: String,
    },
    /// The address has as many tokens as it may have.
    #[error("the address has reached the limit of {tokens_max} tokens: revoke one first")]
    TooManyTokens {
        /// How many it may have.
        tokens_max: u64,
    },
    /// The address has no such token.
    #[error("the address has no token {0}")]
    UnknownToken(String),
    /// There are as many bans as there may be; for a worker without accepted work the last places
    /// are not to be had.
    #[error(
        "the limit of {places} bans has been reached: lift some bans or wait for them to expire"
    )]
    BansFull {
        /// How many places there are for such a worker.
        places: u64,
    },
    /// The address or network has no ban to lift.
    #[error("{0} is not banned")]
    NoBroadBan(String),
    /// There is no ban to lift.
    #[error("worker \"{worker}\" of {miner} is not banned")]
    NotBanned {
        /// The miner's address.
        miner: String,
        /// The worker's name.
        worker: String,
    },
    /// The sample does not begin where the one before ends.
    #[error(
        "the sample starts at topoheight {given}, expected {expected}: publish the missing range, \
         or specify the number of blocks that no daemon can provide"
    )]
    NetworkSampleGap {
        /// Where the sample begins.
        given: u64,
        /// Where it would have to.
        expected: u64,
    },
    /// The sample covers blocks that another one has covered.
    #[error(
        "the sample starts at topoheight {given}, but all blocks below {expected} are already \
         published: continue from there"
    )]
    NetworkSampleOverlap {
        /// Where the sample begins.
        given: u64,
        /// Where it would have to.
        expected: u64,
    },
    /// There are as many stray blocks as there may be, and nobody has looked at any.
    #[error("the limit of {places} stray blocks has been reached: acknowledge some first")]
    StrayBlocksFull {
        /// How many places there are.
        places: u64,
    },
    /// The block was not given up.
    #[error("block {0} is not orphaned")]
    BlockNotOrphaned(String),
    /// Nobody knows any more who shares in the block.
    #[error(
        "the miner weights of block {0} are no longer available, because it is too old or was \
         orphaned by an older version: use `raftpool block distribute` to distribute it with other \
         weights"
    )]
    BlockWeightsGone(String),
    /// No such block is reported.
    #[error("no stray block {0} has been reported")]
    UnknownStrayBlock(String),
    /// The address has no accepted work, so that nothing is known of it.
    #[error("{0} has no accepted shares on this pool: check the address")]
    UnknownMiner(String),
    /// The session is unknown, closed, or has ended.
    #[error("the session has expired: verify ownership of the address again")]
    OwnerSessionOver,
    /// The signed text has opened a session before.
    #[error("this message has already been used: request a new one and sign it")]
    ChallengeUsed,
    /// The address has as many sessions as it may have.
    #[error(
        "the address has reached the limit of {sessions_max} concurrent sessions: use an existing \
         session or wait for one to expire"
    )]
    TooManyOwnerSessions {
        /// How many it may have.
        sessions_max: u64,
    },
    /// The owner has changed as much as may be on one day.
    #[error(
        "the limit of {changes_max} changes per address per day has been reached: try again after \
         midnight UTC"
    )]
    TooManyOwnerChanges {
        /// How many that is.
        changes_max: u64,
    },
    /// As much was changed with the session as may be.
    #[error(
        "the limit of {changes_max} changes per session has been reached: verify ownership of the \
         address again"
    )]
    OwnerSessionUsedUp {
        /// How many that is.
        changes_max: u64,
    },
    /// The worker has no record.
    #[error("{miner} has no recorded worker \"{worker}\"")]
    UnknownWorker {
        /// The miner's address.
        miner: String,
        /// The worker's name.
        worker: String,
    },
    /// The address is held and hence no payee.
    #[error("{0} is on hold: exclude it, or lift the hold first")]
    AddressHeld(String),
    /// The reservation would take more than a day's payouts may.
    #[error(
        "a payout of {} would exceed the daily limit of {} ({} already used today): wait until \
         midnight UTC, or raise the limit",
        .currency.amount(*.asked_atomic),
        .currency.amount(*.limit_atomic),
        .currency.amount(*.taken_atomic)
    )]
    DailyLimit {
        /// What this payout would take.
        asked_atomic: u64,
        /// What the day's payouts took already.
        taken_atomic: u64,
        /// What they may take.
        limit_atomic: u64,
        /// The coin's currency.
        currency: Currency,
    },
    /// The payout waits for an operator.
    #[error("payout {0} is awaiting operator approval")]
    NotApproved(u64),
    /// The pool's fees do not cover its part of the network fee.
    #[error(
        "the pool's fee balance of {} does not cover a fee budget of {}",
        .currency.amount(*.pool_fees_atomic),
        .currency.amount(*.asked_atomic)
    )]
    PoolFeesTooLow {
        /// The budget.
        asked_atomic: u64,
        /// What the pool has.
        pool_fees_atomic: u64,
        /// The coin's currency.
        currency: Currency,
    },
    /// A finalized version is never lowered.
    #[error("command version {finalized} is finalized and cannot be lowered to {given}")]
    VersionLowered {
        /// What the command says.
        given: u32,
        /// What is finalized.
        finalized: u32,
    },
    /// The command is only for a time when payouts are paused.
    #[error("payouts are not paused: pause them first")]
    PayoutsNotPaused,
    /// The ledger was restored or has another wallet, and may lack payouts that were sent.
    #[error(
        "the ledger may be missing payouts after a restore or a move to another wallet: \
         reconcile it with the chain first (`raftpool payout reconcile`)"
    )]
    PayoutsNotReconciled,
    /// A rule of users, their groups, roles or notices.
    #[error(transparent)]
    User(#[from] UserRejection),
}
