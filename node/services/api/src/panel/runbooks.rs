//! The alerts that findings link to. Each has the name of its runbook in `ops/runbooks`.

use super::health::{
    CUT_OFF_FAULT, JOBS_FAULT, PRICE_SOURCE_FAULT, STALLED_FAULT, TEST_MODE_FAULT,
};
use super::types::Severity;

/// Declares the alerts by severity.
macro_rules! alerts {
    ($($severity:ident: $($name:ident),+;)+) => {
        /// A kind of finding.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum Alert {
            $($($name,)+)+
        }

        /// The name of every alert that a finding can have.
        pub const ALERTS: &[&str] = &[$($(stringify!($name),)+)+];

        impl Alert {
            pub(super) fn name(self) -> &'static str {
                match self {
                    $($(Self::$name => stringify!($name),)+)+
                }
            }

            pub(super) fn severity(self) -> Severity {
                match self {
                    $($(Self::$name)|+ => Severity::$severity,)+
                }
            }
        }
    };
}

alerts! {
    Critical: NoLeader, InsufficientMembers, LedgerDiverged, NodeStopped, TemplateStale,
        WalletBelowLiabilities, ForeignSpend, ReserveExhausted, CertificateExpired, DiskFull,
        LedgerMismatch, CommandRejected, JobsStopped, TestModeOnMainnet;
    Warning: NodeDown, LedgerUnreadable, LeaderChangesOften, FollowerLags,
        DaemonUnhealthy, DaemonsApart, DaemonsDisagree, StrayBlocks, PayoutStuck, ApprovalWanted,
        NetworkStalled, ForkAhead, PayoutNotBackedUp, PayoutBacklog,
        PriceUnavailable, GatewayUnavailable, GatewayPaused, SaleUnresolved, SaleApprovalWanted,
        PayoutAlarm, ReserveLow, CertificateExpiring, CertificateFaulty, BackupOld,
        BackupNotCopied, AccountsKeyMismatch, NoticesStuck, CreditsOverdue, ClockWrong, DiskLow,
        DiskFillingUp, ArchiveIncomplete, ArchiveStalled, PriceSourceFaulty, LuckImplausible;
    Info: MixedVersions, DrainedTooLong, PayoutsPaused, NodeStoppedBefore, NoBackup;
}

impl Alert {
    /// Returns the alert for a fault that a node reports, or `None` if the fault's own message says
    /// what to do.
    pub(super) fn from_fault(kind: &str) -> Option<Self> {
        Some(match kind {
            "twin" | CUT_OFF_FAULT | "coin" => return None,
            "clock" | "ledger_time" => Self::ClockWrong,
            "disk_low" => Self::DiskLow,
            "disk_full" => Self::DiskFull,
            "archive_file" | "archive_copies" => Self::ArchiveIncomplete,
            "archive_stalled" => Self::ArchiveStalled,
            "dry_run" => Self::CommandRejected,
            "notifications" => Self::NoticesStuck,
            "certificate_expired" => Self::CertificateExpired,
            "certificate_reload" | "ca_key" => Self::CertificateFaulty,
            "accounts_key" => Self::AccountsKeyMismatch,
            "stopped" => Self::NodeStopped,
            "damaged" => Self::LedgerUnreadable,
            "diverged" => Self::LedgerDiverged,
            "distance" => Self::LeaderChangesOften,
            "certificate" => Self::CertificateExpiring,
            STALLED_FAULT => Self::FollowerLags,
            JOBS_FAULT => Self::JobsStopped,
            TEST_MODE_FAULT => Self::TestModeOnMainnet,
            PRICE_SOURCE_FAULT => Self::PriceSourceFaulty,
            "network_stalled" => Self::NetworkStalled,
            "fork_ahead" => Self::ForkAhead,
            "no_daemon" => Self::DaemonUnhealthy,
            "insolvent" => Self::WalletBelowLiabilities,
            "chain_reorganized" | "wallet_shortfall" => Self::LedgerMismatch,
            "foreign_spend" | "abandoned_executed" | "unexplained_nonce" => Self::ForeignSpend,
            "daemons_disagree" | "daemon_missing" | "implausible_reward" | "history_pruned" => {
                Self::DaemonsDisagree
            }
            "stray_blocks" | "foreign_miner" => Self::StrayBlocks,
            "standstill" => Self::PayoutStuck,
            "backlog" => Self::PayoutBacklog,
            "not_backed_up" => Self::PayoutNotBackedUp,
            "approval_wanted" => Self::ApprovalWanted,
            "luck_implausible" => Self::LuckImplausible,
            "reserve_low" => Self::ReserveLow,
            "reserve_exhausted" => Self::ReserveExhausted,
            "credits_overdue" => Self::CreditsOverdue,
            "gateway_unavailable" => Self::GatewayUnavailable,
            "gateway_paused" => Self::GatewayPaused,
            "sale_unresolved" => Self::SaleUnresolved,
            "sale_approval_wanted" => Self::SaleApprovalWanted,
            _ => Self::PayoutAlarm,
        })
    }
}
