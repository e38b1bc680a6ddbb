//! The faults that can be injected into a cluster.

use std::fmt;

use raftpool_devnet::Endpoint;

use crate::proxy::{Passage, Way};

/// Selects a node by its role at the time of the fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Who {
    Leader,
    /// The follower at this index, modulo the number of followers.
    Follower(usize),
}

/// A fault. All except membership changes are undone after a while.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// Kills a node with `SIGKILL` and restarts it.
    Kill(Who),
    /// Kills all nodes with `SIGKILL` and restarts them.
    KillAll,
    /// Suspends a node's process and later resumes it.
    Freeze(Who),
    /// Gracefully restarts each node in turn, the leader last.
    RollingRestart,
    /// Partitions off a minority that includes this node.
    CutOff(Who, Passage),
    /// Isolates every node from all others.
    CutAll(Passage),
    /// Blocks traffic from one node to another, but not in the opposite direction.
    OneWay {
        from: Who,
        to: Who,
    },
    /// Splits the cluster into two halves that are connected only through this node.
    Bridge(Who),
    /// Slows down all links.
    SlowLinks(Way),
    /// Fills one node's disk.
    FullDisk,
    /// Fails every fsync of a node's log, and restarts the node after it exits.
    FailingSync(Who),
    /// Makes every fsync of a node's log take this many milliseconds.
    SlowSync(Who, u64),
    /// Corrupts a node's ledger as a bit flip would. The node must detect this and exit, and is
    /// then replaced. Not used in random schedules, because the node serves wrong data until it
    /// exits.
    SpoiledBooks(Who),
    /// Transfers leadership to a follower.
    Transfer(usize),
    /// Adds a new voter, then removes this node.
    NewMember(Who),
    /// Wipes a node's disk and replaces the node with a new one.
    ReplaceWiped(Who),
    /// Keeps a node down until it can only catch up from a snapshot.
    LongAbsence(Who),
}

/// A single-node fault that the cluster must tolerate. It stays in place while liveness is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PartialFault {
    /// The node's clock jumps.
    Clock {
        who: Who,
        /// Size of the jump; negative for backwards.
        offset_ms: i64,
        /// Whether the node is then restarted with that clock.
        restarts: bool,
    },
    /// The node's wallet or daemon refuses connections.
    Dead(Who, Endpoint),
    /// The node's wallet or daemon accepts requests and never responds.
    Hanging(Who, Endpoint),
    /// Every fsync of the node's log takes this many milliseconds.
    SlowDisk(Who, u64),
    /// One node's disk is full.
    FullDisk,
    /// Traffic from the first node to the second is blocked.
    OneWay(Who, Who),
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
    pub fn is_of_links(&self) -> bool {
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

impl fmt::Display for Who {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => f.write_str("the leader"),
            Self::Follower(number) => write!(f, "follower {number}"),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let how = |passage: &Passage| match passage {
            Passage::Held => "silently",
            Passage::Broken => "with a reset",
            Passage::Open => "not at all",
        };
        match self {
            Self::Kill(who) => write!(f, "kill {who}"),
            Self::KillAll => f.write_str("kill all nodes"),
            Self::Freeze(who) => write!(f, "freeze {who}"),
            Self::RollingRestart => f.write_str("restart one node after the other"),
            Self::CutOff(who, passage) => {
                write!(f, "cut off a minority with {who}, {}", how(passage))
            }
            Self::CutAll(passage) => write!(f, "cut all nodes apart, {}", how(passage)),
            Self::OneWay { from, to } => write!(f, "let {to} not hear {from}"),
            Self::Bridge(who) => write!(f, "leave {who} as the only bridge"),
            Self::SlowLinks(way) => write!(
                f,
                "slow all links: {} ms and up to {} more, {} of 1000 pieces lost",
                way.delay_ms, way.jitter_ms, way.stalls_per_mille
            ),
            Self::FullDisk => f.write_str("fill the disk of a node"),
            Self::FailingSync(who) => write!(f, "let each fsync of {who} fail"),
            Self::SlowSync(who, ms) => write!(f, "let each fsync of {who} take {ms} ms"),
            Self::SpoiledBooks(who) => write!(f, "spoil the books of {who}"),
            Self::Transfer(number) => write!(f, "hand leadership over to follower {number}"),
            Self::NewMember(who) => write!(f, "add a member, and remove {who}"),
            Self::ReplaceWiped(who) => write!(f, "wipe {who} and replace it"),
            Self::LongAbsence(who) => {
                write!(f, "keep {who} away until only a snapshot helps")
            }
        }
    }
}
