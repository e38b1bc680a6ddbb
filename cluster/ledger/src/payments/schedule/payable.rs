//! Selects the balances that are payable on chain.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::ControlFlow::{self, Break, Continue};

use raftpool_proto::command::Provider;

use crate::accounting::miners::load_intact;
use crate::accounting::payout_order::{PayoutOrder, payable_atomic};
use crate::storage::key::{self, Mark, Range};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{each_key, text};
use crate::storage::state::Direction;

impl LedgerView<'_> {
    /// Returns the payable miners for the pool's threshold of `threshold_atomic`, in the order in
    /// which their balances became due. Before command version 13, the largest comes first.
    ///
    /// A miner is payable if its balance is positive and reaches both the pool's threshold and its
    /// own, and it is neither held nor paid in fiat. A request waives both thresholds. Funds that
    /// wait after a move in the panel do not count as part of the balance.
    pub fn payable(&self, threshold_atomic: u64, limit: usize) -> Result<Vec<(String, u64)>> {
        self.payable_without(&[], threshold_atomic, limit)
    }

    /// Like [`Self::payable`], for a node that cannot use the `disabled` providers.
    pub fn payable_without(
        &self,
        disabled: &[Provider],
        threshold_atomic: u64,
        limit: usize,
    ) -> Result<Vec<(String, u64)>> {
        let mut fetch_limit = limit;
        loop {
            let candidates = match self.payout_order()? {
                PayoutOrder::LargestFirst => self.largest(threshold_atomic, fetch_limit)?,
                PayoutOrder::Queue { .. } => self.oldest_due(threshold_atomic, fetch_limit)?,
            };
            let is_complete = candidates.len() < fetch_limit;
            let mut payable = Vec::new();
            for candidate in candidates {
                if payable.len() < limit && !self.is_sold_without(disabled, &candidate.0)? {
                    payable.push(candidate);
                }
            }
            if is_complete || payable.len() == limit {
                return Ok(payable);
            }
            fetch_limit = fetch_limit.saturating_mul(2);
        }
    }

    /// Returns the first `limit` balances that are requested, or are queued and reach
    /// `threshold_atomic`. The queue holds smaller ones until a review has covered them.
    pub(crate) fn oldest_due(
        &self,
        threshold_atomic: u64,
        limit: usize,
    ) -> Result<Vec<(String, u64)>> {
        let mut found = Vec::new();
        let mut read = |key: &[u8]| -> Result<_> {
            let address = text(key::text_after_number(key))?;
            if let Some(miner) = load_intact(self.state, &address)?
                && let Some(due) = miner.due
                && payable_atomic(&miner) >= threshold_atomic
            {
                found.push((due.time_ms, (address, payable_atomic(&miner))));
            }
            Ok(if found.len() < limit { Continue(()) } else { Break(()) })
        };
        let mut result = Ok(Continue(()));
        each_key(self.state, key::payout_queue(), Direction::Ascending, |key| {
            result = read(key);
            result.as_ref().map_or(Break(()), |flow| *flow)
        })?;
        result.map(drop)?;
        for requested in self.requested_balances()? {
            if found.iter().all(|(_, queued)| *queued != requested) {
                found.push((self.due_since_ms(&requested.0)?.unwrap_or_default(), requested));
            }
        }
        found.sort_by_key(|(since_ms, _)| *since_ms);
        let due = found.into_iter().take(limit).map(|(_, balance)| balance).collect();
        self.with_owner_requests(due, limit)
    }

    /// Returns the addresses that have a hold or a payout request.
    pub fn held_or_requested_addresses(&self) -> Result<BTreeSet<String>> {
        let held = self.holds(None, usize::MAX)?.into_iter().map(|hold| hold.miner);
        let requested = self.requested_balances()?.into_iter().map(|(address, _)| address);
        Ok(held.chain(requested).collect())
    }

    fn largest(&self, threshold_atomic: u64, limit: usize) -> Result<Vec<(String, u64)>> {
        let mut payable = self.read_balance_index(key::balances_from(threshold_atomic), limit)?;
        let mut own = self.read_balance_index(key::own_balances_from(threshold_atomic), limit)?;
        own.extend(self.requested_balances()?);
        if !own.is_empty() {
            payable.extend(own);
            // Largest balance first. Ties are ordered as they would be in a single index.
            payable
                .sort_by(|a, b| (Reverse(a.1), Reverse(&a.0)).cmp(&(Reverse(b.1), Reverse(&b.0))));
            payable.dedup();
            payable.truncate(limit);
        }
        Ok(payable)
    }

    /// Reads addresses and balances from an index, largest first.
    fn read_balance_index(&self, index: Range<Mark>, limit: usize) -> Result<Vec<(String, u64)>> {
        let mut read_balance_index = Vec::new();
        if limit == 0 {
            return Ok(read_balance_index);
        }
        let mut failure = None;
        each_key(self.state, index, Direction::Descending, |key| {
            match text(key::text_after_number(key)) {
                Ok(address) => {
                    read_balance_index
                        .push((address, key::number_after_kind(key).unwrap_or_default()));
                }
                Err(error) => failure = Some(error),
            }
            if failure.is_none() && read_balance_index.len() < limit {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;
        failure.map_or(Ok(read_balance_index), Err)
    }
}
