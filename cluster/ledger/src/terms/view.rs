//! What single miners are paid by, and who may be paid.

use std::cmp::Reverse;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::command::{Provider, Scheme, Settings};
use crate::key::{self, Mark, Range};
use crate::reader::{LedgerView, Result};
use crate::record::{each_key, text};
use crate::state::Direction;
use crate::terms::scheme_in_force;

/// What one miner is paid by.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Terms {
    /// Its own threshold; 0: the pool's.
    pub own_threshold_atomic: u64,
    /// Its own scheme; unspecified: the pool's default.
    pub own_scheme: Scheme,
    /// The smallest balance that is paid to it: the higher one of its own and the pool's.
    pub threshold_atomic: u64,
    /// The scheme of its shares that name none: its own while that is offered.
    pub scheme: Scheme,
    /// Who set its preferences, and when, by the ledger's time.
    pub preferred_by: Option<(String, u64)>,
    /// Why it is not paid, while it is held.
    pub hold: Option<Hold>,
}

/// An address that is not paid for the time being.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    /// Which.
    pub miner: String,
    /// Why.
    pub reason: String,
    /// Ledger time it began at.
    pub since_ms: u64,
    /// Who asked for it.
    pub author: String,
}

/// Preferences, holds and payees. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// What a miner is paid by; the pool's rules for whoever has none of its own.
    pub fn terms(&self, miner: &str) -> Result<Terms> {
        let settings: Settings = self.settings()?.unwrap_or_default();
        let own = self.load(key::preferences(miner))?;
        let hold = self.load(key::hold(miner))?;
        let preferred_by = own.as_ref().map(|own| (own.author.clone(), own.changed_at_ms));
        let own = own.unwrap_or_default();
        let own_threshold_atomic = own.payout_threshold_atomic;
        Ok(Terms {
            own_threshold_atomic,
            own_scheme: own.scheme(),
            threshold_atomic: own_threshold_atomic.max(settings.payout_threshold_atomic),
            scheme: scheme_in_force(&own, &settings),
            preferred_by,
            hold: hold.map(|hold| read_hold(miner.to_owned(), hold)),
        })
    }

    /// Addresses that are held, in order of address, after `after`.
    pub fn holds(&self, after: Option<&str>, limit: usize) -> Result<Vec<Hold>> {
        let range = key::holds_after(after);
        self.page(range, limit, |key, hold| Ok(read_hold(text(key::text_after_kind(key))?, hold)))
    }

    /// Who may be paid when the pool's threshold is `threshold_atomic`: miners whose balance
    /// reaches it and a threshold of their own, without those that are held or paid in fiat;
    /// largest balance first.
    ///
    /// Miners without a balance are never among them.
    pub fn payable(&self, threshold_atomic: u64, limit: usize) -> Result<Vec<(String, u64)>> {
        self.payable_without(&[], threshold_atomic, limit)
    }

    /// Whether an address is paid in fiat by a node that cannot use the `disabled` providers.
    pub fn is_sold_without(&self, disabled: &[Provider], miner: &str) -> Result<bool> {
        if !self.is_paid_in_fiat(miner)? {
            return Ok(false);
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
        let mut wanted = limit;
        loop {
            let candidates = self.above_threshold(threshold_atomic, wanted)?;
            let (is_complete, mut payable) = (candidates.len() < wanted, Vec::new());
            for candidate in candidates {
                if payable.len() < limit && !self.is_sold_without(disabled, &candidate.0)? {
                    payable.push(candidate);
                }
            }
            if is_complete || payable.len() == limit {
                return Ok(payable);
            }
            wanted = wanted.saturating_mul(2);
        }
    }

    fn above_threshold(&self, threshold_atomic: u64, limit: usize) -> Result<Vec<(String, u64)>> {
        let mut payable = self.listed(key::balances_from(threshold_atomic), limit)?;
        let own = self.listed(key::own_balances_from(threshold_atomic), limit)?;
        if !own.is_empty() {
            payable.extend(own);
            // Largest balance first; of equal ones the order in which a single index has them.
            payable
                .sort_by(|a, b| (Reverse(a.1), Reverse(&a.0)).cmp(&(Reverse(b.1), Reverse(&b.0))));
            payable.truncate(limit);
        }
        Ok(payable)
    }

    /// Addresses and balances of an index, largest first.
    fn listed(&self, index: Range<Mark>, limit: usize) -> Result<Vec<(String, u64)>> {
        let mut listed = Vec::new();
        if limit == 0 {
            return Ok(listed);
        }
        let mut failure = None;
        each_key(self.state, index, Direction::Descending, |key| {
            match text(key::text_after_number(key)) {
                Ok(address) => {
                    listed.push((address, key::number_after_kind(key).unwrap_or_default()));
                }
                Err(error) => failure = Some(error),
            }
            match failure.is_none() && listed.len() < limit {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        })?;
        failure.map_or(Ok(listed), Err)
    }
}

fn read_hold(miner: String, hold: row::Hold) -> Hold {
    Hold { miner, reason: hold.reason, since_ms: hold.since_ms, author: hold.author }
}
