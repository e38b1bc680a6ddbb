//! Alarms that need an operator's attention. An alarm stays active until its condition is observed
//! to have ended.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus::IntGaugeVec;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum AlarmKind {
    /// A recorded block pays a key other than the pool's. It is never settled.
    ForeignMiner,
    /// Trusted daemons disagree about the same stable block.
    DaemonsDisagree,
    /// A daemon reports a block reward above the chain's maximum, or implausible fees that no
    /// second daemon confirms.
    ImplausibleReward,
    /// A block cannot be orphaned because a configured daemon cannot be queried.
    DaemonMissing,
    /// A daemon has pruned data that is needed.
    HistoryPruned,
    /// Blocks that are not in the ledger pay the pool's address and have not been reviewed.
    StrayBlocks,
    /// The ledger rejected a command that the chain's state requires.
    CommandRejected,
    /// The ledger's settings specify a different network or pool address than this node's.
    SettingsDiffer,
    /// The daemon is on a different network.
    WrongNetwork,
    /// Payouts or the settlement of a block need a wallet, and no node has a working one.
    NoWallet,
    /// The wallet is not the pool's wallet.
    WalletAddress,
    /// The wallet denies this node access, has been unresponsive for minutes, or cannot be brought
    /// online.
    WalletUnusable,
    /// The wallet holds less than the pool owes.
    Insolvent,
    /// The wallet holds less than the ledger's accounts, and no transaction explains it.
    WalletShortfall,
    /// The chain has dropped settled blocks or confirmed payouts.
    ChainReorganized,
    /// The open payout's nonce was used by a transaction that is not in the ledger.
    ForeignSpend,
    /// The wallet sent a transaction that is not in the ledger.
    UnexplainedNonce,
    /// The chain's next nonce stays below one that the ledger has recorded as used.
    NonceBehind,
    /// Daemons report another pending transaction with the open payout's nonce.
    NonceContested,
    /// Every variant of the open payout was rejected, and no more may be built.
    VariantsExhausted,
    /// The wallet fails to build the open payout.
    BuildFailing,
    /// A payout was sent although no backup contains it, or a destination lacks that backup.
    NotBackedUp,
    /// A payout should be in progress, but has not advanced for most of a minute.
    Stalled,
    /// Payouts do not keep up: a balance has been due for hours beyond the payout interval.
    Backlog,
    /// Payees are excluded because the wallet fails on them, or no wallet can pay their addresses.
    PayeeQuarantined,
    /// The open payout awaits an operator's approval.
    ApprovalWanted,
    /// The pool is configured to pay the network fee, but its funds are too low.
    PoolFeesTooLow,
    /// An address or the pool has found implausibly few blocks for its work.
    LuckImplausible,
    /// The reserve that funds PPS and FPPS is below 1.5 times its required amount.
    ReserveLow,
    /// The reserve is exhausted: new PPS and FPPS work is credited under PPLNS or rejected.
    ReserveExhausted,
    /// A transaction of an abandoned payout was executed, and the cluster's command version does
    /// not yet allow charging it.
    AbandonedExecuted,
    /// The daily run of rebates, commissions and bonuses has been due for an hour.
    CreditsOverdue,
}

impl AlarmKind {
    pub const ALL: &'static [Self] = &[
        Self::ForeignMiner,
        Self::DaemonsDisagree,
        Self::ImplausibleReward,
        Self::DaemonMissing,
        Self::HistoryPruned,
        Self::StrayBlocks,
        Self::CommandRejected,
        Self::SettingsDiffer,
        Self::WrongNetwork,
        Self::NoWallet,
        Self::WalletAddress,
        Self::WalletUnusable,
        Self::Insolvent,
        Self::WalletShortfall,
        Self::ChainReorganized,
        Self::ForeignSpend,
        Self::UnexplainedNonce,
        Self::NonceBehind,
        Self::NonceContested,
        Self::VariantsExhausted,
        Self::BuildFailing,
        Self::NotBackedUp,
        Self::Stalled,
        Self::Backlog,
        Self::PayeeQuarantined,
        Self::ApprovalWanted,
        Self::PoolFeesTooLow,
        Self::LuckImplausible,
        Self::ReserveLow,
        Self::ReserveExhausted,
        Self::AbandonedExecuted,
        Self::CreditsOverdue,
    ];

    /// Returns the name used in metrics, logs and the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::ForeignMiner => "foreign_miner",
            Self::DaemonsDisagree => "daemons_disagree",
            Self::ImplausibleReward => "implausible_reward",
            Self::DaemonMissing => "daemon_missing",
            Self::HistoryPruned => "history_pruned",
            Self::StrayBlocks => "stray_blocks",
            Self::CommandRejected => "command_refused",
            Self::SettingsDiffer => "settings_differ",
            Self::WrongNetwork => "wrong_network",
            Self::NoWallet => "no_wallet",
            Self::WalletAddress => "wallet_address",
            Self::WalletUnusable => "wallet_unusable",
            Self::Insolvent => "insolvent",
            Self::WalletShortfall => "wallet_shortfall",
            Self::ChainReorganized => "chain_reorganized",
            Self::ForeignSpend => "foreign_spend",
            Self::UnexplainedNonce => "unexplained_nonce",
            Self::NonceBehind => "nonce_behind",
            Self::NonceContested => "nonce_contested",
            Self::VariantsExhausted => "variants_exhausted",
            Self::BuildFailing => "build_failing",
            Self::NotBackedUp => "not_backed_up",
            Self::Stalled => "standstill",
            Self::Backlog => "backlog",
            Self::PayeeQuarantined => "payee_quarantined",
            Self::ApprovalWanted => "approval_wanted",
            Self::PoolFeesTooLow => "pool_fees_too_low",
            Self::LuckImplausible => "luck_implausible",
            Self::ReserveLow => "reserve_low",
            Self::ReserveExhausted => "reserve_exhausted",
            Self::AbandonedExecuted => "abandoned_executed",
            Self::CreditsOverdue => "credits_overdue",
        }
    }
}

impl fmt::Display for AlarmKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// An active alarm.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Alarm {
    pub kind: AlarmKind,
    /// A description of the problem and its remedy.
    pub detail: String,
    /// When the alarm was raised, in milliseconds since the Unix epoch.
    pub since_ms: u64,
}

/// The detail and start time of each active alarm, by kind and scope.
type ActiveAlarms = BTreeMap<(AlarmKind, u64), (String, u64)>;

/// A handle to one control loop's alarms, which raises and clears them within one scope.
pub struct Alarms {
    active: Arc<Mutex<ActiveAlarms>>,
    /// A payout ID, so that one payout's progress does not clear another's alarm, or 0 for all
    /// other alarms.
    scope: u64,
    control_loop: &'static str,
    gauge: IntGaugeVec,
}

impl Alarms {
    pub(crate) fn new(control_loop: &'static str, gauge: IntGaugeVec) -> Self {
        for kind in AlarmKind::ALL {
            gauge.with_label_values(&[control_loop, kind.as_str()]).set(0);
        }
        Self { active: Arc::default(), scope: 0, control_loop, gauge }
    }

    /// Returns a handle to the same alarms with a different scope.
    pub(crate) fn scoped(&self, scope: u64) -> Arc<Self> {
        Arc::new(Self {
            active: self.active.clone(),
            scope,
            control_loop: self.control_loop,
            gauge: self.gauge.clone(),
        })
    }

    /// Raises an alarm, or updates the detail of an active one.
    pub(crate) fn raise(&self, kind: AlarmKind, detail: String, now_ms: u64) {
        let mut active = self.active.lock();
        let (old, _) = active.entry((kind, self.scope)).or_insert_with(|| (String::new(), now_ms));
        if *old != detail {
            tracing::error!(reconciler = self.control_loop, alarm = %kind, detail, "payout alarm");
            *old = detail;
        }
        self.gauge.with_label_values(&[self.control_loop, kind.as_str()]).set(1);
    }

    pub(crate) fn clear(&self, kind: AlarmKind) {
        self.clear_where(|key| key == (kind, self.scope));
    }

    /// Clears every alarm of one scope.
    pub(crate) fn clear_scope(&self, scope: u64) {
        self.clear_where(|(_, other)| other == scope);
    }

    /// Clears all alarms. Called when this node loses leadership.
    pub(crate) fn clear_all(&self) {
        self.clear_where(|_| true);
    }

    fn clear_where(&self, should_clear: impl Fn((AlarmKind, u64)) -> bool) {
        let mut active = self.active.lock();
        let cleared: Vec<_> = active.keys().copied().filter(|key| should_clear(*key)).collect();
        for key @ (kind, _) in cleared {
            active.remove(&key);
            if active.keys().all(|(other, _)| *other != kind) {
                tracing::info!(reconciler = self.control_loop, alarm = %kind, "payout alarm cleared");
                self.gauge.with_label_values(&[self.control_loop, kind.as_str()]).set(0);
            }
        }
    }

    /// Returns one alarm per active kind, combining the details of all scopes.
    pub fn list(&self) -> Vec<Alarm> {
        let mut alarms: Vec<Alarm> = Vec::new();
        for ((kind, _), (detail, since_ms)) in self.active.lock().iter() {
            match alarms.last_mut().filter(|last| last.kind == *kind) {
                Some(last) => {
                    if !last.detail.contains(detail) {
                        last.detail = format!("{}; {detail}", last.detail);
                    }
                    last.since_ms = last.since_ms.min(*since_ms);
                }
                None => {
                    alarms.push(Alarm { kind: *kind, detail: detail.clone(), since_ms: *since_ms })
                }
            }
        }
        alarms
    }
}
