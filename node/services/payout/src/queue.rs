//! Reads the ledger's queue of payable balances.

use std::collections::{BTreeSet, VecDeque};
use std::iter::from_fn;

use crate::context::Context;
use crate::wait_reason::WaitReason;

impl Context {
    /// Iterates over the addresses and balances that are paid on chain, in the order of payment.
    ///
    /// Reads `expected` of them at first, and more on demand, because any number of unpayable ones
    /// may come first.
    pub(crate) fn queue(
        &self,
        threshold_atomic: u64,
        expected: usize,
    ) -> impl Iterator<Item = Result<(String, u64), WaitReason>> {
        let disabled = &self.config.disabled_gateways;
        let mut next_limit = Some(expected.max(1));
        let mut unread = VecDeque::new();
        // Positions can change between two reads.
        let mut seen = BTreeSet::new();
        from_fn(move || {
            while unread.is_empty() {
                let limit = next_limit.take()?;
                match self.read(|view| view.payable_without(disabled, threshold_atomic, limit)) {
                    Ok(payable) => unread = VecDeque::from(payable),
                    Err(reason) => return Some(Err(reason)),
                }
                next_limit = (unread.len() == limit).then(|| limit.saturating_mul(2));
                unread.retain(|(address, _)| seen.insert(address.clone()));
            }
            unread.pop_front().map(Ok)
        })
    }
}
