//! The due balances that plans have deliberately passed over, for simulations and the backlog alarm.
//!
//! Such a balance keeps its place in the queue, so its age there does not show that payouts are slow.

use std::collections::BTreeMap;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Deferral {
    /// A [large balance](super::large) waits for its next part.
    Large { is_routine: bool },
}

/// The latest deferral of each address, and its time.
#[derive(Debug, Clone, Default)]
pub(crate) struct Deferrals(BTreeMap<String, (Deferral, u64)>);

impl Deferrals {
    pub(super) fn record(&mut self, address: String, deferral: Deferral, now_ms: u64) {
        self.0.insert(address, (deferral, now_ms));
    }

    pub(super) fn get(&self, address: &str) -> Option<Deferral> {
        self.0.get(address).map(|(deferral, _)| *deferral)
    }

    /// Returns whether an address was deferred for a reason that needs no operator.
    pub(crate) fn is_routine(&self, address: &str) -> bool {
        self.get(address).is_some_and(|deferral| match deferral {
            Deferral::Large { is_routine } => is_routine,
        })
    }

    pub(crate) fn forget_before(&mut self, time_ms: u64) {
        self.0.retain(|_, (_, at_ms)| *at_ms >= time_ms);
    }
}
