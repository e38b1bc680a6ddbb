//! String names of protobuf enum values.

use raftpool_proto::command::{RejectReason, Role, Scheme};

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
