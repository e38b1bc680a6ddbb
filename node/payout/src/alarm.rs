//! What an operator must look at. An alarm stands until the condition is seen to be gone.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus::IntGaugeVec;

/// What is wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum AlarmKind {
    /// A recorded block pays another key than the pool's; it is never settled.
    ForeignMiner,
    /// Daemons that can be trusted say different things of the same stable block.
    DaemonsDisagree,
    /// A daemon says that a block pays more than the chain can create, or one alone that its fees
    /// are more than plausible.
    ImplausibleReward,
    /// A block cannot be orphaned, because a daemon of the configuration cannot be asked.
    DaemonMissing,
    /// A daemon cannot show what is needed, because it has pruned it.
    HistoryPruned,
    /// Blocks pay the pool's address that its books do not have, and nobody has looked at them.
    StrayBlocks,
    /// The ledger refused a command that the chain's facts call for.
    CommandRefused,
    /// The ledger's settings name another network or pool address than this node serves.
    SettingsDiffer,
    /// The daemon serves another network.
    WrongNetwork,
    /// Payouts or the settlement of a block need a wallet, and no node has a working one.
    NoWallet,
    /// The wallet is not the pool's wallet.
    WalletAddress,
    /// The wallet refuses this node, has not answered for minutes, or cannot be brought online.
    WalletUnusable,
    /// The wallet holds less than the pool owes.
    Insolvent,
    /// The nonce of an open payout was used by a transaction the ledger does not know.
    ForeignSpend,
    /// Nonces were used since the last payout that the ledger does not know of.
    UnexplainedNonce,
    /// The chain's next nonce stays below one that the ledger knows as used.
    NonceBehind,
    /// Daemons say that another transaction waits with the nonce of the open payout.
    NonceContested,
    /// Every variant of the open payout is refused, and no more may be built.
    VariantsExhausted,
    /// The wallet does not build the open payout.
    BuildFailing,
    /// A payout should be on its way, and nothing has moved for most of a minute.
    Standstill,
    /// Payees are excluded because the wallet fails on them, or no wallet can pay their addresses.
    PayeeQuarantined,
    /// The open payout waits for an operator's approval.
    ApprovalWanted,
    /// The pool shall bear the network fee and has too little for it.
    PoolFeesTooLow,
    /// PPS and FPPS are paid from a reserve that is below one and a half times what it should hold.
    ReserveLow,
    /// The reserve is used up: new work of PPS and FPPS is booked under PPLNS, or refused.
    ReserveExhausted,
    /// A transaction of an abandoned payout was executed after all, and the cluster's command version
    /// does not allow to charge it yet.
    AbandonedExecuted,
    /// The daily run of rebates, commissions and bonuses has been due for an hour.
    CreditsOverdue,
}

impl AlarmKind {
    /// Every kind.
    pub const ALL: &'static [Self] = &[
        Self::ForeignMiner,
        Self::DaemonsDisagree,
        Self::ImplausibleReward,
        Self::DaemonMissing,
        Self::HistoryPruned,
        Self::StrayBlocks,
        Self::CommandRefused,
        Self::SettingsDiffer,
        Self::WrongNetwork,
        Self::NoWallet,
        Self::WalletAddress,
        Self::WalletUnusable,
        Self::Insolvent,
        Self::ForeignSpend,
        Self::UnexplainedNonce,
        Self::NonceBehind,
        Self::NonceContested,
        Self::VariantsExhausted,
        Self::BuildFailing,
        Self::Standstill,
        Self::PayeeQuarantined,
        Self::ApprovalWanted,
        Self::PoolFeesTooLow,
        Self::ReserveLow,
        Self::ReserveExhausted,
        Self::AbandonedExecuted,
        Self::CreditsOverdue,
    ];

    /// The name in metrics, logs and the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::ForeignMiner => "foreign_miner",
            Self::DaemonsDisagree => "daemons_disagree",
            Self::ImplausibleReward => "implausible_reward",
            Self::DaemonMissing => "daemon_missing",
            Self::HistoryPruned => "history_pruned",
            Self::StrayBlocks => "stray_blocks",
            Self::CommandRefused => "command_refused",
            Self::SettingsDiffer => "settings_differ",
            Self::WrongNetwork => "wrong_network",
            Self::NoWallet => "no_wallet",
            Self::WalletAddress => "wallet_address",
            Self::WalletUnusable => "wallet_unusable",
            Self::Insolvent => "insolvent",
            Self::ForeignSpend => "foreign_spend",
            Self::UnexplainedNonce => "unexplained_nonce",
            Self::NonceBehind => "nonce_behind",
            Self::NonceContested => "nonce_contested",
            Self::VariantsExhausted => "variants_exhausted",
            Self::BuildFailing => "build_failing",
            Self::Standstill => "standstill",
            Self::PayeeQuarantined => "payee_quarantined",
            Self::ApprovalWanted => "approval_wanted",
            Self::PoolFeesTooLow => "pool_fees_too_low",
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

/// One alarm that stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Alarm {
    /// What is wrong.
    pub kind: AlarmKind,
    /// The particulars, with what would help.
    pub detail: String,
    /// Since when, in milliseconds since the Unix epoch.
    pub since_ms: u64,
}

/// The detail and start of each active alarm, by kind and scope.
type Standing = BTreeMap<(AlarmKind, u64), (String, u64)>;

/// The alarms of one control loop, as one scope raises and clears them.
pub struct Alarms {
    standing: Arc<Mutex<Standing>>,
    /// A payout's ID, so that one payout's progress does not clear another's alarm; 0 for the rest.
    scope: u64,
    control_loop: &'static str,
    gauge: IntGaugeVec,
}

impl Alarms {
    pub(crate) fn new(control_loop: &'static str, gauge: IntGaugeVec) -> Self {
        for kind in AlarmKind::ALL {
            gauge.with_label_values(&[control_loop, kind.as_str()]).set(0);
        }
        Self { standing: Arc::default(), scope: 0, control_loop, gauge }
    }

    /// The same alarms in another scope.
    pub(crate) fn scoped(&self, scope: u64) -> Arc<Self> {
        Arc::new(Self {
            standing: self.standing.clone(),
            scope,
            control_loop: self.control_loop,
            gauge: self.gauge.clone(),
        })
    }

    /// Raises an alarm, or brings the particulars of a standing one up to date.
    pub(crate) fn raise(&self, kind: AlarmKind, detail: String, now_ms: u64) {
        let mut standing = self.standing.lock();
        let (old, _) =
            standing.entry((kind, self.scope)).or_insert_with(|| (String::new(), now_ms));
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

    /// This node does not lead any more: what it saw is not its business now.
    pub(crate) fn clear_all(&self) {
        self.clear_where(|_| true);
    }

    fn clear_where(&self, is_over: impl Fn((AlarmKind, u64)) -> bool) {
        let mut standing = self.standing.lock();
        let over: Vec<_> = standing.keys().copied().filter(|key| is_over(*key)).collect();
        for key @ (kind, _) in over {
            standing.remove(&key);
            if standing.keys().all(|(other, _)| *other != kind) {
                tracing::info!(reconciler = self.control_loop, alarm = %kind, "payout alarm cleared");
                self.gauge.with_label_values(&[self.control_loop, kind.as_str()]).set(0);
            }
        }
    }

    /// One alarm for each active kind, with the details of all scopes.
    pub fn list(&self) -> Vec<Alarm> {
        let mut alarms: Vec<Alarm> = Vec::new();
        for ((kind, _), (detail, since_ms)) in self.standing.lock().iter() {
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
