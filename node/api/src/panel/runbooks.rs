//! The runbooks of `ops/runbooks` that findings lead to. They are in the program, because an operator
//! needs them when little else works.

use crate::dto::panel::Severity;

/// Declares alerts under the names of their runbooks, so that a missing one fails the build.
macro_rules! alerts {
    ($($severity:ident: $($name:ident),+;)+) => {
        /// A kind of finding.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum Alert {
            $($($name,)+)+
        }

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

        /// The runbook of this name, in Markdown.
        pub(super) fn text_of(name: &str) -> Option<&'static str> {
            match name {
                $($(stringify!($name) => Some(include_str!(concat!(
                    "../../../../ops/runbooks/", stringify!($name), ".md"
                ))),)+)+
                _ => None,
            }
        }
    };
}

alerts! {
    Critical: NoLeader, InsufficientMembers, LedgerDiverged, NodeStopped, TemplateStale,
        WalletBelowLiabilities, ForeignSpend, ReserveExhausted;
    Warning: NodeDown, NodeStoppedBefore, LedgerUnreadable, LeaderChangesOften, FollowerLags,
        DaemonUnhealthy, DaemonsApart, DaemonsDisagree, StrayBlocks, PayoutStuck, ApprovalWanted,
        PayoutsPaused, PayoutAlarm, ReserveLow, CertificateExpiring, CertificateFaulty, BackupOld,
        BackupNotCopied, AccountsKeyMismatch, NoticesStuck, CreditsOverdue;
    Info: MixedVersions, DrainedTooLong;
}

impl Alert {
    /// The alert for a fault that a node reports; none for those whose own words say what to do.
    pub(super) fn of_fault(kind: &str) -> Option<Self> {
        Some(match kind {
            "clock" | "twin" | "address" => return None,
            "accounts_key" => Self::AccountsKeyMismatch,
            "stopped" => Self::NodeStopped,
            "diverged" => Self::LedgerDiverged,
            "distance" => Self::LeaderChangesOften,
            "certificate" => Self::CertificateExpiring,
            "no_daemon" => Self::DaemonUnhealthy,
            "insolvent" => Self::WalletBelowLiabilities,
            "foreign_spend" | "abandoned_executed" | "unexplained_nonce" => Self::ForeignSpend,
            "daemons_disagree" | "daemon_missing" | "implausible_reward" | "history_pruned" => {
                Self::DaemonsDisagree
            }
            "stray_blocks" | "foreign_miner" => Self::StrayBlocks,
            "standstill" => Self::PayoutStuck,
            "approval_wanted" => Self::ApprovalWanted,
            "reserve_low" => Self::ReserveLow,
            "reserve_exhausted" => Self::ReserveExhausted,
            "credits_overdue" => Self::CreditsOverdue,
            _ => Self::PayoutAlarm,
        })
    }
}
