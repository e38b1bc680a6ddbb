//! Payloads of the event stream.

use serde::Serialize;
use utoipa::ToSchema;

use crate::blocks::types::Block;
use crate::foundation::dto::enums::{EntryKindName, ResetReasonName};
use crate::miners::types::Miner;
use crate::payouts::types::PayoutSummary;
use crate::workers::types::Worker;

/// `event: hello`, the first event of every stream.
#[derive(Debug, Serialize, ToSchema)]
pub struct Hello {
    /// ID of the responding node.
    pub node_id: u64,
    /// Log index of the events that follow immediately.
    pub index: u64,
    /// Identifies the running binary and the site that it serves. A page from a different build
    /// reloads.
    pub build: String,
}

/// `event: reset`: events may have been missed, so the client must fetch all data again.
#[derive(Debug, Serialize, ToSchema)]
pub struct Reset {
    /// Log index from which the stream continues.
    pub index: u64,
    /// Reason for the reset.
    pub reason: ResetReasonName,
}

/// `event: ping`, sent when the stream has been idle.
#[derive(Debug, Serialize, ToSchema)]
pub struct Ping {
    /// Log index up to which all events have been sent.
    pub index: u64,
}

/// `event: subjects`: data without events of its own has changed, and should be fetched again.
#[derive(Debug, Serialize, ToSchema)]
pub struct ChangedSubjects {
    /// The subjects that have changed. It may be empty, or list one that the client already has.
    pub subjects: Vec<Subject>,
    /// Clients should wait a random time of at most this length before they fetch data because of
    /// any event. It grows with the number of the node's streams.
    pub spread_ms: u64,
}

/// Data that changes as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// The account of an `account:` topic, including the end of its session.
    Account,
    /// The branding and the terms of service.
    Branding,
    /// The list of coins, and their closures.
    Coins,
    /// The addresses at which miners connect, and which nodes serve them.
    Connect,
    /// The list of incidents.
    Incidents,
    /// A miner of a `miner:` or `account:` topic, other than by shares and earnings.
    Miner,
    /// The network's difficulty, by more than a tenth.
    Network,
    /// The pool's settings, and the pause of payouts.
    Settings,
}

/// `event: blocks`
#[derive(Debug, Serialize, ToSchema)]
pub struct BlockChanges {
    /// The changes, in log order.
    pub items: Vec<BlockChange>,
}

/// A change to a block.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct BlockChange {
    /// Log index of the command. Together with `change`, it identifies this event on every node.
    pub index: u64,
    /// The type of change.
    pub change: EntryKindName,
    /// Current state of the block, which may be newer than the event.
    pub block: Block,
}

/// `event: payouts`
#[derive(Debug, Serialize, ToSchema)]
pub struct PayoutChanges {
    /// The changes, in log order.
    pub items: Vec<PayoutChange>,
}

/// A change to a payout.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct PayoutChange {
    /// Log index of the command. Together with `change`, it identifies this event on every node.
    pub index: u64,
    /// The type of change.
    pub change: EntryKindName,
    /// Current state of the payout, which may be newer than the event.
    pub payout: PayoutSummary,
}

/// `event: miner`: the current state of a miner. Values are totals rather than deltas, so each
/// event supersedes the previous one.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MinerNews)]
pub struct MinerUpdate {
    /// Log index at which the data was read.
    pub index: u64,
    /// Ledger time at that index.
    pub ledger_time_ms: u64,
    /// The miner's address.
    pub address: String,
    /// Balances and counters; null until the first share is accepted.
    pub miner: Option<Miner>,
    /// Workers that have had a share since they were last listed or, in the first event, within the
    /// last ten minutes. Limited to the 100 with the most recent shares. For an address with more than
    /// 250 workers, each list is followed by empty ones for a second per 250.
    pub workers: Vec<Worker>,
}
