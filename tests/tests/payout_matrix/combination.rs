//! The dimensions of the matrix: when the leader crashes, which other fault occurs, and when that
//! fault starts.

use std::fmt;

use raftpool_payout::PayoutPoint;
use rand::Rng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

/// The moment at which the leader crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeaderCrash {
    /// At a named crash point in the payout code.
    At(PayoutPoint),
    /// The wallet has built the transaction, and its response is in flight.
    InsideBuild,
    /// The daemon has accepted the transaction, and its response is in flight.
    InsideSend,
}

impl LeaderCrash {
    pub const ALL: [Self; 14] = [
        Self::At(PayoutPoint::BeforeSettle),
        Self::At(PayoutPoint::AfterSettle),
        Self::At(PayoutPoint::BeforeReserve),
        Self::At(PayoutPoint::AfterReserve),
        Self::At(PayoutPoint::BeforeBuild),
        Self::InsideBuild,
        Self::At(PayoutPoint::AfterBuild),
        Self::At(PayoutPoint::BeforeSign),
        Self::At(PayoutPoint::AfterSign),
        Self::At(PayoutPoint::BeforeSend),
        Self::InsideSend,
        Self::At(PayoutPoint::AfterSend),
        Self::At(PayoutPoint::BeforeConfirm),
        Self::At(PayoutPoint::AfterConfirm),
    ];
}

/// A transient fault that occurs in addition to the crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    None,
    /// The wallet builds the transaction, but its response times out.
    WalletTimesOut,
    /// The daemon accepts the transaction and then loses its mempool.
    MempoolLost,
    /// The daemon rejects the next submissions with this error (protocol facts, section 6.3).
    Rejected(&'static str),
    /// The transaction executes, then the chain is rewound and it returns to the mempool.
    ReorgKeepsTx,
    /// The transaction executes, then the chain is rewound and it is dropped.
    ReorgDropsTx,
    /// The daemon is behind its peers and serves an outdated chain.
    Unsynced,
    /// The old leader is frozen instead of killed, and resumes after another node has been elected.
    TwoLeaders,
}

impl Fault {
    const ALL: [Self; 15] = [
        Self::None,
        Self::WalletTimesOut,
        Self::MempoolLost,
        Self::Rejected("TX_ALREADY_IN_BLOCKCHAIN"),
        Self::Rejected("TX_ALREADY_IN_MEMPOOL"),
        Self::Rejected("TX_NONCE_ALREADY_USED"),
        Self::Rejected("INVALID_TX_NONCE_MEMPOOL_CACHE"),
        Self::Rejected("INVALID_NONCE"),
        Self::Rejected("INVALID_REFERENCE_BLOCK_HEIGHT"),
        Self::Rejected("INVALID_TX_VERSION"),
        Self::Rejected("INVALID_TX_FEE"),
        Self::ReorgKeepsTx,
        Self::ReorgDropsTx,
        Self::Unsynced,
        Self::TwoLeaders,
    ];
}

/// When the fault starts. For [`Fault::TwoLeaders`], this selects whether the old leader resumes
/// right after the election or only after the new leader has completed the payout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FaultTiming {
    FromStart,
    AfterCrash,
}

impl FaultTiming {
    pub const ALL: [Self; 2] = [Self::FromStart, Self::AfterCrash];
}

#[derive(Debug, Clone, Copy)]
pub struct Combination {
    pub crash: LeaderCrash,
    pub fault: Fault,
    pub timing: FaultTiming,
}

/// Returns all combinations, grouped by crash point.
pub fn combinations() -> Vec<Combination> {
    let mut all = Vec::new();
    for crash in LeaderCrash::ALL {
        for fault in Fault::ALL {
            for timing in FaultTiming::ALL {
                // Timing is irrelevant without a fault.
                if fault != Fault::None || timing == FaultTiming::FromStart {
                    all.push(Combination { crash, fault, timing });
                }
            }
        }
    }
    all
}

/// Returns a random sample that contains each fault once and each crash point at least once.
pub fn sample(random: &mut StdRng) -> Vec<Combination> {
    let mut crashes = LeaderCrash::ALL.to_vec();
    crashes.push(LeaderCrash::ALL[random.random_range(0..LeaderCrash::ALL.len())]);
    crashes.shuffle(random);
    let sampled = Fault::ALL.into_iter().zip(crashes);
    let mut sampled: Vec<_> = sampled
        .map(|(fault, crash)| Combination {
            crash,
            fault,
            timing: match fault {
                Fault::None => FaultTiming::FromStart,
                _ => FaultTiming::ALL[random.random_range(0..FaultTiming::ALL.len())],
            },
        })
        .collect();
    sampled.shuffle(random);
    sampled
}

impl fmt::Display for LeaderCrash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::At(point) => point.fmt(f),
            Self::InsideBuild => f.write_str("inside-build"),
            Self::InsideSend => f.write_str("inside-send"),
        }
    }
}

impl fmt::Display for Combination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, ", self.crash)?;
        let fault = match self.fault {
            Fault::None => return f.write_str("nothing else"),
            Fault::WalletTimesOut => "wallet times out",
            Fault::MempoolLost => "mempool lost",
            Fault::Rejected(kind) => kind,
            Fault::ReorgKeepsTx => "reorder keeps",
            Fault::ReorgDropsTx => "reorder drops",
            Fault::Unsynced => "unsynced daemon",
            Fault::TwoLeaders => "two leaders",
        };
        let timing = match self.timing {
            FaultTiming::FromStart => "from the beginning",
            FaultTiming::AfterCrash => "after the death",
        };
        write!(f, "{fault}, {timing}")
    }
}
