//! String names of protobuf enum values.

use raftpool_proto::command::{RejectReason, Role, Scheme};
use raftpool_proto::ledger::EntryKind;

/// Returns the name of a scheme in the API, in settings and in passwords.
pub fn scheme_name(scheme: Scheme) -> &'static str {
    match scheme {
        Scheme::Unspecified => "unspecified",
        Scheme::Pplns => "pplns",
        Scheme::Solo => "solo",
        Scheme::Pps => "pps",
        Scheme::Fpps => "fpps",
    }
}

/// Returns the name of a reject reason in the API, metrics and logs.
pub fn reject_reason_name(reason: RejectReason) -> &'static str {
    match reason {
        RejectReason::RejectUnspecified => "other",
        RejectReason::JobNotFound => "job_not_found",
        RejectReason::Stale => "stale",
        RejectReason::Duplicate => "duplicate",
        RejectReason::LowDifficulty => "low_difficulty",
        RejectReason::Unauthorized => "unauthorized",
        RejectReason::Malformed => "malformed",
        RejectReason::Overloaded => "overloaded",
        RejectReason::NoQuorum => "no_quorum",
    }
}

/// Returns the name of a role in the API and on the command line.
pub fn role_name(role: Role) -> &'static str {
    match role {
        Role::None => "none",
        Role::Viewer => "viewer",
        Role::Support => "support",
        Role::Cashier => "cashier",
        Role::Owner => "owner",
    }
}

/// Returns the name of an entry kind in the API and in exports.
pub fn entry_kind_name(kind: EntryKind) -> &'static str {
    match kind {
        EntryKind::EntryUnspecified => "unspecified",
        EntryKind::BlockFound => "block_found",
        EntryKind::BlockSettled => "block_settled",
        EntryKind::BlockDistributed => "block_distributed",
        EntryKind::BlockOrphaned => "block_orphaned",
        EntryKind::BlockReopened => "block_reopened",
        EntryKind::WorkPaid => "work_paid",
        EntryKind::PayoutReserved => "payout_reserved",
        EntryKind::PayoutConfirmed => "payout_confirmed",
        EntryKind::PayoutReleased => "payout_released",
        EntryKind::PayoutAbandoned => "payout_abandoned",
        EntryKind::PayoutReconciled => "payout_reconciled",
        EntryKind::BlockReversed => "block_reversed",
        EntryKind::PayoutReversed => "payout_reversed",
        EntryKind::FundsMoved => "funds_moved",
        EntryKind::RebatesPaid => "rebates_paid",
        EntryKind::CommissionsPaid => "commissions_paid",
        EntryKind::BonusPaid => "bonus_paid",
        EntryKind::DebtRepaid => "debt_repaid",
        EntryKind::CreditOffset => "credit_offset",
        EntryKind::OpeningBalance => "opening_balance",
        EntryKind::FeesPaid => "fees_paid",
        EntryKind::SaleReserved => "sale_reserved",
        EntryKind::SalePaid => "sale_paid",
        EntryKind::SaleReturned => "sale_returned",
    }
}
