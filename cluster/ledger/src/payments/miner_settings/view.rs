//! Queries for per-miner settings and payable balances.

use std::cmp::Reverse;
use std::ops::ControlFlow;

use raftpool_proto::command::{Provider, Scheme, Settings};
use raftpool_proto::ledger as row;

use crate::accounting::payout_order::PayoutOrder;
use crate::payments::miner_settings::effective_scheme;
use crate::storage::key::{self, Mark, Range};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{each_key, text};
use crate::storage::state::Direction;

/// A miner's payout settings.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MinerSettings {
    /// The miner's own threshold, or 0 to use the pool's.
    pub own_threshold_atomic: u64,
    /// The miner's own scheme, or `Unspecified` to use the pool's default.
    pub own_scheme: Scheme,
    /// Effective threshold: the higher of the miner's and the pool's, or the pool's in a closed coin.
    pub threshold_atomic: u64,
    /// Effective scheme for shares that specify none. This is the miner's own if it is offered.
    pub scheme: Scheme,
    /// Author and ledger time of the last change to the preferences.
    pub last_change: Option<(String, u64)>,
    /// The active payout hold, if any.
    pub hold: Option<Hold>,
}

/// A temporary block on payouts to an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    pub miner: String,
    pub reason: String,
    /// Ledger time at which the hold began.
    pub since_ms: u64,
    pub author: String,
    /// Whether Support placed it, and may therefore lift it.
    pub is_by_support: bool,
    /// The holds that take this one's place, in turn, when it is lifted.
    pub queued: Vec<Hold>,
}

impl Hold {
    /// The reason of the holds that a wallet move places. The ledger recognizes them by it, so it
    /// cannot change.
    pub const FORMER_WALLET_REASON: &str = "belongs to a former wallet of the pool";
}

/// Queries for preferences, holds and payees.
impl LedgerView<'_> {
    /// Returns a miner's settings, falling back to the pool's defaults.
    pub fn miner_settings(&self, miner: &str) -> Result<MinerSettings> {
        let settings: Settings = self.settings()?.unwrap_or_default();
        let own = self.load(key::preferences(miner))?;
        let hold = self.load(key::hold(miner))?;
        let last_change = own.as_ref().map(|own| (own.author.clone(), own.changed_at_ms));
        let own = own.unwrap_or_default();
        let own_threshold_atomic = own.payout_threshold_atomic;
        let applied_atomic = if self.is_closed()? { 0 } else { own_threshold_atomic };
        Ok(MinerSettings {
            own_threshold_atomic,
            own_scheme: own.scheme(),
            threshold_atomic: applied_atomic.max(settings.payout_threshold_atomic),
            scheme: effective_scheme(&own, &settings),
            last_change,
            hold: hold.map(|hold| read_hold(miner.to_owned(), hold)),
        })
    }

    /// Lists held addresses in address order, starting after `after`.
    pub fn holds(&self, after: Option<&str>, limit: usize) -> Result<Vec<Hold>> {
        let range = key::holds_after(after);
        self.page(range, limit, |key, hold| Ok(read_hold(text(key::text_after_kind(key))?, hold)))
    }

    /// Returns the payable miners for the pool's threshold of `threshold_atomic`, in the order in
    /// which their balances became due. Before command version 13, the largest comes first.
    ///
    /// A miner is payable if its balance is positive and reaches both the pool's threshold and its
    /// own, and it is neither held nor paid in fiat. A request waives both thresholds.
    pub fn payable(&self, threshold_atomic: u64, limit: usize) -> Result<Vec<(String, u64)>> {
        self.payable_without(&[], threshold_atomic, limit)
    }

    /// Returns whether an address is paid in fiat by a node that cannot use the `disabled`
    /// providers, or its balance waits because those payments were stopped.
    pub fn is_sold_without(&self, disabled: &[Provider], miner: &str) -> Result<bool> {
        if !self.is_paid_in_fiat(miner)? {
            return Ok(self.wallet_payouts_from_ms(miner)?.is_some());
        }
        let destination = self.destination(miner)?;
        Ok(destination.is_some_and(|(_, it)| !disabled.contains(&it.provider())))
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

fn read_hold(miner: String, hold: row::Hold) -> Hold {
    let row::Hold { reason, since_ms, author, is_by_support, queued } = hold;
    let queued = queued.into_iter().map(|next| read_hold(miner.clone(), next)).collect();
    Hold { miner, reason, since_ms, author, is_by_support, queued }
}
