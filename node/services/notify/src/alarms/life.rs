//! An alarm's life.
//!
//! ```text
//!              +--> Lasting ----> Resolved
//! Unreported --+      ^ v                     or NodeRemoved, from either
//!              +--> Recurring --> Subsided
//! ```

use raftpool_ledger::command::AlarmState::{
    self, Lasting, NodeRemoved, Recurring, Resolved, Subsided, Unreported,
};

/// What one poll has found out about an alarm's problem.
#[derive(Clone, Copy)]
pub(super) struct Evidence {
    /// It calls for a first message.
    pub(super) is_due: bool,
    /// It comes and goes.
    pub(super) recurs: bool,
    /// Its current episode is much longer than the earlier ones.
    pub(super) is_overlong: bool,
    /// It has been absent for long enough.
    pub(super) is_over: bool,
    /// Its node is no longer a member.
    pub(super) is_removed: bool,
}

/// Returns an alarm's next state, which is usually the same.
pub(super) fn transition(state: AlarmState, evidence: Evidence) -> AlarmState {
    let Evidence { is_due, recurs, is_overlong, is_over, is_removed } = evidence;
    match state {
        Unreported if !is_due => Unreported,
        Unreported | Lasting if recurs && !is_overlong && !is_removed => Recurring,
        Unreported => Lasting,
        Recurring if is_overlong => Lasting,
        Lasting | Recurring if is_over && is_removed => NodeRemoved,
        Lasting if is_over => Resolved,
        Recurring if is_over => Subsided,
        Lasting | Recurring | Resolved | Subsided | NodeRemoved => state,
    }
}
