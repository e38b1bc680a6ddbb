//! Outputs and payees that are claimed by other payouts.
//!
//! An abandoned payout can execute while its anchor is unspent. The next payout takes over that
//! anchor, so that at most one of the two executes. All other payouts must avoid its payees and
//! inputs.

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::Input;
use raftpool_ledger::view::Payout;

use crate::driver::snapshot::LedgerSnapshot;

/// The restrictions on one attempt to plan a payout. A chain with nonces has none.
#[derive(Debug, Clone, Default)]
pub(crate) struct Claims {
    pub(crate) anchor: Option<Input>,
    pub(crate) inputs: BTreeSet<Input>,
    pub(crate) payees: BTreeSet<String>,
}

impl Claims {
    /// Returns one attempt for each anchor that can be taken over, followed by one with a new
    /// anchor.
    pub(crate) fn attempts(snapshot: &LedgerSnapshot, defunct: &BTreeSet<u64>) -> Vec<Self> {
        let abandoned = snapshot.executable_abandoned.iter();
        let abandoned: Vec<&Payout> = abandoned.filter(|it| !defunct.contains(&it.id)).collect();
        let open = snapshot.open.iter().flat_map(|payout| &payout.inputs);
        let open: BTreeSet<Input> = open.copied().collect();
        let anchors = abandoned.iter().filter_map(|payout| payout.inputs.first());
        let anchors: BTreeSet<Input> = anchors.filter(|it| !open.contains(*it)).copied().collect();
        let attempt = |anchor: Option<Input>| {
            let mut claims = Self { anchor, inputs: open.clone(), payees: BTreeSet::new() };
            for payout in abandoned.iter().filter(|it| it.inputs.first() != anchor.as_ref()) {
                claims.inputs.extend(&payout.inputs);
                claims.payees.extend(payout.payees.iter().map(|it| it.address.clone()));
            }
            claims
        };
        anchors.into_iter().map(Some).chain([None]).map(attempt).collect()
    }
}
