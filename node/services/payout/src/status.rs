//! The latest steps of the control loops, as reported to the API and the log.

use std::fmt;

use raftpool_ledger::coin::Currency;

use crate::Alarm;
use crate::control_loop::Step;

/// The result of one step of the block settler.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BlockStep {
    /// This node is not the leader.
    NotLeading,
    /// Every found block is final.
    NothingMaturing,
    /// Blocks are waiting to become stable.
    Maturing {
        /// Number of blocks that are not final.
        blocks: usize,
    },
    /// The step is blocked for this reason.
    Waiting(String),
    Settled {
        hash: String,
        amount_atomic: u64,
        currency: Currency,
    },
    /// Part of a settled block was distributed to its miners.
    Distributed {
        hash: String,
    },
    Orphaned {
        hash: String,
        reason: String,
    },
}

impl BlockStep {
    /// Returns whether the step changed anything, in which case the next step runs immediately.
    pub fn acted(&self) -> bool {
        matches!(self, Self::Settled { .. } | Self::Distributed { .. } | Self::Orphaned { .. })
    }
}

impl fmt::Display for BlockStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeading => write!(f, "another node is the leader"),
            Self::NothingMaturing => write!(f, "all found blocks are final"),
            Self::Maturing { blocks } => write!(f, "{blocks} blocks are waiting to become stable"),
            Self::Waiting(reason) => write!(f, "waiting: {reason}"),
            Self::Settled { hash, amount_atomic, currency } => {
                write!(f, "settled {hash}: {}", currency.amount(*amount_atomic))
            }
            Self::Distributed { hash } => write!(f, "distributed part of {hash}"),
            Self::Orphaned { hash, reason } => write!(f, "orphaned {hash}: {reason}"),
        }
    }
}

impl Step for BlockStep {
    fn has_acted(&self) -> bool {
        self.acted()
    }

    fn is_leading(&self) -> bool {
        *self != Self::NotLeading
    }
}

/// The result of one step of the payout driver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PayoutStep {
    /// This node is not the leader.
    NotLeading,
    /// The driver is idle or blocked for this reason.
    Waiting(String),
    /// Balances were reserved for a payout.
    Reserved { payout_id: u64 },
    /// Signed bytes were stored.
    Signed { payout_id: u64, tx_hash: String },
    /// Stored bytes were sent.
    Sent {
        payout_id: u64,
        tx_hash: String,
        /// The daemons' response.
        response: String,
    },
    /// A payout is final.
    Confirmed {
        payout_id: u64,
        /// The transaction that was executed.
        tx_hash: String,
    },
    /// An unsigned payout was cancelled and will be planned again.
    Released { payout_id: u64, reason: String },
    /// A reopened payout was reduced by the rewards that were reversed.
    Replanned { payout_id: u64 },
    /// All payouts were paused and need an operator's attention.
    Stopped { reason: String },
}

impl PayoutStep {
    /// Returns whether the step changed anything, in which case the next step runs immediately.
    pub fn acted(&self) -> bool {
        !matches!(self, Self::NotLeading | Self::Waiting(_))
    }
}

impl fmt::Display for PayoutStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeading => write!(f, "another node is the leader"),
            Self::Waiting(reason) => write!(f, "waiting: {reason}"),
            Self::Reserved { payout_id } => write!(f, "reserved payout {payout_id}"),
            Self::Signed { payout_id, tx_hash } => {
                write!(f, "stored {tx_hash} for payout {payout_id}")
            }
            Self::Sent { payout_id, tx_hash, response } => {
                write!(f, "sent {tx_hash} of payout {payout_id}: {response}")
            }
            Self::Confirmed { payout_id, tx_hash } => {
                write!(f, "payout {payout_id} is confirmed by {tx_hash}")
            }
            Self::Released { payout_id, reason } => {
                write!(f, "cancelled payout {payout_id}: {reason}")
            }
            Self::Replanned { payout_id } => write!(f, "planned payout {payout_id} again"),
            Self::Stopped { reason } => write!(f, "stopped payouts: {reason}"),
        }
    }
}

impl Step for PayoutStep {
    fn has_acted(&self) -> bool {
        self.acted()
    }

    fn is_leading(&self) -> bool {
        *self != Self::NotLeading
    }
}

/// The result of one step of the scanner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ScanStep {
    /// This node is not the leader.
    NotLeading,
    /// The next sample is not complete yet.
    UpToDate {
        /// The last topoheight scanned, or `None` before the first scan.
        topoheight: Option<u64>,
    },
    /// The step is blocked for this reason.
    Waiting(String),
    /// A block that pays the pool but is not in the ledger was reported.
    Reported { hash: String, amount_atomic: u64, currency: Currency },
    /// An orphaned block was reopened because the chain paid it.
    Reopened { hash: String },
    /// Blocks up to this one were scanned again after a move to another wallet.
    Rescanned { topoheight: u64 },
    /// A sample was published.
    Published {
        first_topoheight: u64,
        last_topoheight: u64,
        /// The total transaction fees of the sampled blocks.
        fees_atomic: u64,
        currency: Currency,
    },
}

impl ScanStep {
    /// Returns whether the step changed anything, in which case the next one should run at once.
    pub fn acted(&self) -> bool {
        matches!(
            self,
            Self::Reported { .. }
                | Self::Reopened { .. }
                | Self::Rescanned { .. }
                | Self::Published { .. }
        )
    }
}

impl Step for ScanStep {
    fn has_acted(&self) -> bool {
        self.acted()
    }

    fn is_leading(&self) -> bool {
        *self != Self::NotLeading
    }
}

impl fmt::Display for ScanStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeading => write!(f, "another node is the leader"),
            Self::UpToDate { topoheight: None } => write!(f, "no blocks scanned yet"),
            Self::UpToDate { topoheight: Some(topoheight) } => {
                write!(f, "scanned all blocks up to topoheight {topoheight}")
            }
            Self::Waiting(reason) => write!(f, "waiting: {reason}"),
            Self::Reported { hash, amount_atomic, currency } => {
                write!(f, "reported stray block {hash}: {}", currency.amount(*amount_atomic))
            }
            Self::Reopened { hash } => write!(f, "reopened orphaned block {hash}"),
            Self::Rescanned { topoheight } => {
                write!(f, "rescanned blocks up to topoheight {topoheight} for the new wallet")
            }
            Self::Published { first_topoheight, last_topoheight, fees_atomic, currency } => write!(
                f,
                "published {} in fees for topoheights {first_topoheight} to {last_topoheight}",
                currency.amount(*fees_atomic)
            ),
        }
    }
}

/// A step and the time at which it was taken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepRecord<T> {
    pub step: T,
    /// Milliseconds since the Unix epoch.
    pub at_ms: u64,
}

/// A snapshot of the control loops.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceStatus {
    /// Whether all control loops are running. False after a shutdown or a panic.
    pub running: bool,
    /// The block settler's latest step, if any.
    pub blocks: Option<StepRecord<BlockStep>>,
    /// The latest action on a block since startup.
    pub blocks_acted: Option<StepRecord<BlockStep>>,
    /// The payout driver's latest step, if any.
    pub payouts: Option<StepRecord<PayoutStep>>,
    /// The latest action on a payout since startup.
    pub payouts_acted: Option<StepRecord<PayoutStep>>,
    /// The scanner's latest step, if any.
    pub scans: Option<StepRecord<ScanStep>>,
    /// The latest sample or report since startup.
    pub scans_acted: Option<StepRecord<ScanStep>>,
    /// All active alarms.
    pub alarms: Vec<Alarm>,
    pub wallet: WalletCheck,
}

/// What this node's audits have learned about the wallet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WalletCheck {
    /// When the balance was last read, or `None` if it never was.
    pub at_ms: Option<u64>,
    pub balance_atomic: u64,
    /// What that balance had to cover.
    pub owed_atomic: u128,
    /// Whether this node leads, and finds no usable wallet.
    pub has_failed: bool,
}
