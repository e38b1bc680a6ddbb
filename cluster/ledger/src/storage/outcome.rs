//! Command outcomes. A rejection is an ordinary, replicated outcome.

pub(crate) mod user;

use crate::storage::coin::{CoinId, Currency};
use user::UserRejection;

/// The result of applying one command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// A share batch was applied.
    SharesCredited {
        /// Number of credited shares.
        credited: u32,
        /// Position in the batch and reason of each rejected share.
        rejected: Vec<(u32, Rejection)>,
    },
    /// The batch was already applied, and nothing changed (guarantee P2). Some of its shares may
    /// have been rejected at that time.
    AlreadyCredited,
    /// The command took effect, now or earlier. Proposing it again changes nothing.
    Done,
    /// The command was rejected, and nothing changed.
    Rejected(Rejection),
}

/// The reason why a command, or one share of a batch, was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    /// The current settings differ from those that the change expects to replace.
    #[error(
        "the settings were changed by someone else, so your change was not applied: reload them \
         and try again"
    )]
    SettingsChanged,
    /// The records from which an operator's preview was computed have changed.
    #[error("the pool has changed since the preview, so nothing was done")]
    PreviewOutdated,
    /// A field is missing or out of range.
    #[error("{field}: {problem}")]
    Invalid {
        field: &'static str,
        /// Describes the problem and the valid values.
        problem: String,
    },
    /// The batch comes from a process that a newer process has replaced.
    #[error("batch is from epoch {epoch}, but node {node_id} is at epoch {newest}")]
    OldEpoch {
        node_id: u64,
        epoch: u64,
        /// The node's newest known epoch.
        newest: u64,
    },
    /// The batch's sequence number is below the deduplication window.
    #[error("batch {sequence} of node {node_id} is older than the deduplication window")]
    OldSequence { node_id: u64, sequence: u64 },
    #[error("the pool has no settings yet")]
    NoSettings,
    #[error("coin {0} has not been added to this pool")]
    UnknownCoin(CoinId),
    #[error("scheme {0} is not offered")]
    SchemeNotOffered(&'static str),
    /// The reserve cannot fund work under this scheme.
    #[error("the reserve that funds {0} is currently exhausted")]
    ReserveExhausted(&'static str),
    #[error("insufficient funds: {account} holds only {}", .currency.amount(*.held_atomic))]
    InsufficientFunds { account: &'static str, held_atomic: u64, currency: Currency },
    #[error("block {0} is not settled, so there is no reward to distribute")]
    BlockNotSettled(String),
    #[error("block {0} is not recorded")]
    UnknownBlock(String),
    /// The block is already settled or orphaned.
    #[error("block {0} is already final")]
    BlockFinal(String),
    /// The payout does not exist or is not open.
    #[error("payout {0} is not open")]
    PayoutNotOpen(u64),
    /// An open payout prevents a new one.
    #[error("payout {0} is still open")]
    PayoutOpen(u64),
    /// The payout ID or nonce is not the next one.
    #[error("payout {provided} is out of order: expected {expected}")]
    PayoutOutOfOrder { provided: u64, expected: u64 },
    #[error("the balance of {address} does not cover {}", .currency.amount(*.debit_atomic))]
    InsufficientBalance { address: String, debit_atomic: u64, currency: Currency },
    /// The proposer was no longer the leader when the entry was written.
    #[error("proposed in term {proposed}, but written in term {written}")]
    Fenced { proposed: u64, written: u64 },
    /// The payout has a signed variant that may have been sent, so it cannot be cancelled.
    #[error("payout {0} has a signed transaction that may have been sent")]
    PayoutSigned(u64),
    /// The payout must not be signed, and the leader plans it again.
    #[error("payout {0} contains coins that have been debited since")]
    PayoutDebited(u64),
    #[error("transaction {0} is not a variant of the payout")]
    UnknownVariant(String),
    #[error("payouts are paused")]
    PayoutsPaused,
    /// The network or the pool's address cannot change.
    #[error("{field} is {current} and cannot be changed to {provided}")]
    ImmutableSetting { field: &'static str, current: String, provided: String },
    #[error("the address has reached the limit of {tokens_max} tokens: revoke one first")]
    TooManyTokens { tokens_max: u64 },
    #[error("the address has no token {0}")]
    UnknownToken(String),
    /// The ban limit is reached. It is lower for workers without accepted work.
    #[error(
        "the limit of {limit} bans has been reached: lift some bans or wait for them to expire"
    )]
    BansFull {
        /// The limit that applies to this ban.
        limit: u64,
    },
    #[error("{0} is not banned")]
    NoBroadBan(String),
    #[error("worker \"{worker}\" of {miner} is not banned")]
    NotBanned { miner: String, worker: String },
    /// The sample does not start where the previous one ends.
    #[error(
        "the sample starts at topoheight {provided}, expected {expected}: publish the missing range, \
         or specify the number of blocks that no daemon can provide"
    )]
    NetworkSampleGap { provided: u64, expected: u64 },
    /// The sample overlaps a published one.
    #[error(
        "the sample starts at topoheight {provided}, but all blocks below {expected} are already \
         published: continue from there"
    )]
    NetworkSampleOverlap { provided: u64, expected: u64 },
    /// The stray block limit is reached, and none of the blocks is acknowledged.
    #[error(
        "the limit of {limit} stray blocks has been reached: distribute or acknowledge some first"
    )]
    StrayBlocksFull { limit: u64 },
    #[error("block {0} is not orphaned")]
    BlockNotOrphaned(String),
    #[error(
        "the miner weights of block {0} are no longer available, because it is too old or was \
         orphaned by an older version: use `raftpool block distribute` to distribute it with other \
         weights"
    )]
    BlockWeightsGone(String),
    #[error("no stray block {0} has been reported")]
    UnknownStrayBlock(String),
    /// The address has no accepted work and therefore no record.
    #[error("{0} has no accepted shares on this pool: check the address")]
    UnknownMiner(String),
    /// The session is unknown, closed or expired.
    #[error("the session has expired: verify ownership of the address again")]
    OwnerSessionExpired,
    /// The signed challenge has already opened a session.
    #[error("this message has already been used: request a new one and sign it")]
    ChallengeUsed,
    #[error(
        "the address has reached the limit of {sessions_max} concurrent sessions: use an existing \
         session or wait for one to expire"
    )]
    TooManyOwnerSessions { sessions_max: u64 },
    #[error(
        "the limit of {changes_max} changes per address per day has been reached: try again after \
         midnight UTC"
    )]
    TooManyOwnerChanges { changes_max: u64 },
    #[error(
        "the limit of {changes_max} changes per session has been reached: verify ownership of the \
         address again"
    )]
    OwnerSessionUsedUp { changes_max: u64 },
    #[error("{miner} has no recorded worker \"{worker}\"")]
    UnknownWorker { miner: String, worker: String },
    /// The address is on hold and cannot be a payee.
    #[error("{0} is on hold: exclude it, or lift the hold first")]
    AddressHeld(String),
    #[error(
        "this hold was not placed, because {author} has already put the address on hold: {reason}"
    )]
    AlreadyHeld { author: String, reason: String },
    /// A command names no hold or pause, and its author has none of them, or several.
    #[error(
        "nothing was changed, because {problem}: name the {noun} to end (`--{noun} ID`) from \
         these: {stops}"
    )]
    StopNotNamed { noun: &'static str, problem: &'static str, stops: String },
    #[error(
        "a payout of {} would exceed the daily limit of {} ({} already used today): wait until \
         midnight UTC, or raise the limit",
        .currency.amount(*.requested_atomic),
        .currency.amount(*.limit_atomic),
        .currency.amount(*.used_atomic)
    )]
    DailyLimit { requested_atomic: u64, used_atomic: u64, limit_atomic: u64, currency: Currency },
    #[error("payout {0} is awaiting operator approval")]
    NotApproved(u64),
    /// The pool's fees do not cover its part of the network fee.
    #[error(
        "the pool's fee balance of {} does not cover a fee budget of {}",
        .currency.amount(*.pool_fees_atomic),
        .currency.amount(*.requested_atomic)
    )]
    PoolFeesTooLow { requested_atomic: u64, pool_fees_atomic: u64, currency: Currency },
    #[error("command version {finalized} is finalized and cannot be lowered to {provided}")]
    VersionLowered { provided: u32, finalized: u32 },
    /// The command is allowed only while payouts are paused.
    #[error("payouts are not paused: pause them first")]
    PayoutsNotPaused,
    /// The ledger was restored or moved to another wallet, and may lack payouts that were sent.
    #[error(
        "the ledger may be missing payouts after a restore or a move to another wallet: \
         reconcile it with the chain first (`raftpool payout reconcile`)"
    )]
    PayoutsNotReconciled,
    /// A rejection that concerns users, groups, roles or notifications.
    #[error(transparent)]
    User(#[from] UserRejection),
}
