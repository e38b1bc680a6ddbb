//! The faults that can be injected into a cluster.

use std::fmt;

use raftpool_devnet::Endpoint;

use crate::proxy::{LinkState, ProxyLink};

/// Selects a node by its role at the time of the fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeRole {
    Leader,
    /// The follower at this index, modulo the number of followers.
    Follower(usize),
}

/// A fault. All except membership changes are undone after a while.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// Kills a node with `SIGKILL` and restarts it.
    Kill(NodeRole),
    /// Kills all nodes with `SIGKILL` and restarts them.
    KillAll,
    /// Suspends a node's process and later resumes it.
    Freeze(NodeRole),
    /// Gracefully restarts each node in turn, the leader last.
    RollingRestart,
    /// Partitions off a minority that includes this node.
    CutOff(NodeRole, LinkState),
    /// Isolates every node from all others.
    CutAll(LinkState),
    /// Blocks traffic from one node to another, but not in the opposite direction.
    OneWay { from: NodeRole, to: NodeRole },
    /// Splits the cluster into two halves that are connected only through this node.
    Bridge(NodeRole),
    /// Slows down all links.
    SlowLinks(ProxyLink),
    /// Fills one node's disk.
    FullDisk,
    /// Fails every fsync of a node's log, and restarts the node after it exits.
    FailingSync(NodeRole),
    /// Makes every fsync of a node's log take this many milliseconds.
    SlowSync(NodeRole, u64),
    /// Corrupts a node's ledger as a bit flip would. The node must detect this and exit, and is
    /// then replaced. Not used in random schedules, because the node serves wrong data until it
    /// exits.
    CorruptLedger(NodeRole),
    /// Transfers leadership to a follower.
    Transfer(usize),
    /// Adds a new voter, then removes this node.
    NewMember(NodeRole),
    /// Wipes a node's disk and replaces the node with a new one.
    ReplaceWiped(NodeRole),
    /// Keeps a node down until it can only catch up from a snapshot.
    LongAbsence(NodeRole),
}

/// A single-node fault that the cluster must tolerate. It stays in place while liveness is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PartialFault {
    /// The node's clock jumps.
    Clock {
        who: NodeRole,
        /// Size of the jump; negative for backwards.
        offset_ms: i64,
        /// Whether the node is then restarted with that clock.
        restarts: bool,
    },
    /// The node's wallet or daemon refuses connections.
    Dead(NodeRole, Endpoint),
    /// The node's wallet or daemon accepts requests and never responds.
    Hanging(NodeRole, Endpoint),
    /// Every fsync of the node's log takes this many milliseconds.
    SlowDisk(NodeRole, u64),
    /// One node's disk is full.
    FullDisk,
    /// Traffic from the first node to the second is blocked.
    OneWay(NodeRole, NodeRole),
}

/// A fault that is staged around one share, so that the share is always affected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ShareFault {
    /// The share's node is isolated before it receives the share, and killed after its response.
    Isolation,
    /// The share's batch is committed, but its node receives an unknown outcome.
    LostResponse,
}

impl ShareFault {
    /// Returns the name of the worker that submits the share.
    pub fn worker(self) -> &'static str {
        match self {
            Self::Isolation => "isolated",
            Self::LostResponse => "lost-response",
        }
    }
}

impl Fault {
    /// Returns whether the fault affects links rather than nodes.
    pub fn is_link_fault(&self) -> bool {
        matches!(
            self,
            Self::CutOff(..)
                | Self::CutAll(_)
                | Self::OneWay { .. }
                | Self::Bridge(_)
                | Self::SlowLinks(_)
        )
    }
}

impl fmt::Display for NodeRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => f.write_str("the leader"),
            Self::Follower(number) => write!(f, "follower {number}"),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let how = |state: &LinkState| match state {
            LinkState::Held => "silently",
            LinkState::Broken => "with a reset",
            LinkState::Open => "not at all",
        };
        match self {
            Self::Kill(who) => write!(f, "kill {who}"),
            Self::KillAll => f.write_str("kill all nodes"),
            Self::Freeze(who) => write!(f, "freeze {who}"),
            Self::RollingRestart => f.write_str("restart one node after the other"),
            Self::CutOff(who, state) => {
                write!(f, "cut off a minority with {who}, {}", how(state))
            }
            Self::CutAll(state) => write!(f, "cut all nodes apart, {}", how(state)),
            Self::OneWay { from, to } => write!(f, "let {to} not hear {from}"),
            Self::Bridge(who) => write!(f, "leave {who} as the only bridge"),
            Self::SlowLinks(link) => write!(
                f,
                "slow all links: {} ms and up to {} more, {} of 1000 pieces lost",
                link.delay_ms, link.jitter_ms, link.stalls_per_mille
            ),
            Self::FullDisk => f.write_str("fill the disk of a node"),
            Self::FailingSync(who) => write!(f, "let each fsync of {who} fail"),
            Self::SlowSync(who, ms) => write!(f, "let each fsync of {who} take {ms} ms"),
            Self::CorruptLedger(who) => write!(f, "spoil the books of {who}"),
            Self::Transfer(number) => write!(f, "hand leadership over to follower {number}"),
            Self::NewMember(who) => write!(f, "add a member, and remove {who}"),
            Self::ReplaceWiped(who) => write!(f, "wipe {who} and replace it"),
            Self::LongAbsence(who) => {
                write!(f, "keep {who} away until only a snapshot helps")
            }
        }
    }
}
