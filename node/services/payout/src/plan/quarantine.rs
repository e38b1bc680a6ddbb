//! Tracks payees that are excluded from payouts, and suspects that are paid separately.
//!
//! This is derived state: a new leader starts without it and finds the same payees again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raftpool_ledger::command::Payee;
use tokio::time::Instant;

use super::search::Search;
use crate::context::Context;
use crate::plan::deferrals::Deferrals;
use crate::wait_reason::WaitReason;

/// Maximum number of payees listed in the alarm.
const LISTED_MAX: usize = 10;

#[derive(Debug, Clone, Default)]
pub(crate) struct PayeeIsolation {
    suspects: BTreeSet<String>,
    quarantined: BTreeMap<String, Quarantine>,
    /// Whether the payees of a cancelled payout are waiting for the next one. The ledger shows this
    /// only for its newest payout, and a later one may be open.
    pub(crate) has_cancelled_payees: bool,
    /// The balances that the latest plan passed over as too small for the network fee.
    pub(crate) unaffordable: BTreeSet<String>,
    pub(crate) deferrals: Deferrals,
    /// Failed fee estimates of the next payout.
    pub(crate) estimates: Search,
}

#[derive(Debug, Clone)]
struct Quarantine {
    /// `None` for an address that is never paid.
    until: Option<Instant>,
    reason: String,
}

impl PayeeIsolation {
    /// Returns whether an address may be a payee. An address that the coin rejects, or that belongs
    /// to a former wallet of the pool, is excluded from then on.
    pub(crate) fn admit(&mut self, ctx: &Context, address: &str) -> Result<bool, WaitReason> {
        let coin = &ctx.chain.coin;
        // The pool's own earnings stay in its balance and need no operator action.
        if self.is_excluded(address) || coin.is_pool(address) {
            return Ok(false);
        }
        let former = ctx.read(|view| view.former_addresses())?;
        let reason = if let Err(reason) = coin.check_payee(address) {
            reason
        } else if former.iter().any(|former| coin.is_same_wallet(address, former)) {
            "it belongs to a former wallet of the pool".to_owned()
        } else {
            return Ok(true);
        };
        self.quarantined.insert(address.to_owned(), Quarantine { until: None, reason });
        Ok(false)
    }

    /// Excludes a payee that causes wallet failures for at least `duration`.
    pub(crate) fn quarantine(&mut self, address: &str, reason: String, duration: Duration) {
        let until = Some(Instant::now() + duration);
        self.suspects.remove(address);
        self.quarantined.insert(address.to_owned(), Quarantine { until, reason });
    }

    /// Marks payees that fail together but not alone as suspects, to be paid in smaller payouts.
    pub(crate) fn split(&mut self, payees: impl Iterator<Item = String>) {
        self.suspects = payees.collect();
    }

    /// Records that a payout to `payees` was built successfully.
    pub(crate) fn record_built(&mut self, payees: &[Payee]) {
        let was_ordinary = self.suspects.is_empty();
        for payee in payees {
            self.suspects.remove(&payee.address);
        }
        if was_ordinary {
            self.end_quarantines();
        }
    }

    /// Turns expired quarantines into suspects. This happens only after a regular payout or when
    /// none is possible, so that retries never come before the other payees.
    fn end_quarantines(&mut self) {
        let now = Instant::now();
        let is_over = |_: &String, it: &mut Quarantine| it.until.is_some_and(|until| until <= now);
        let released = self.quarantined.extract_if(.., is_over);
        self.suspects.extend(released.map(|(address, _)| address));
    }

    /// Returns the suspects that are not quarantined. The next payout takes half of them.
    pub(crate) fn suspects(&self) -> Vec<String> {
        let free = |address: &&String| !self.is_excluded(address);
        self.suspects.iter().filter(free).cloned().collect()
    }

    /// Returns whether the next payout is due regardless of the interval.
    pub(crate) fn is_urgent(&self) -> bool {
        self.has_cancelled_payees || !self.suspects().is_empty()
    }

    /// Records that no payout is possible. Suspects that cannot get their own payout must not block
    /// the regular one.
    pub(crate) fn record_nothing_planned(&mut self) {
        self.has_cancelled_payees &= !self.suspects.is_empty();
        self.drop_suspects();
        self.end_quarantines();
    }

    /// Returns to the regular payee order when no suspect can be paid.
    pub(crate) fn drop_suspects(&mut self) {
        self.suspects.clear();
    }

    pub(crate) fn exclusion_reason(&self, address: &str) -> Option<&str> {
        let quarantine = self.quarantined.get(address)?;
        Some(&quarantine.reason)
    }

    pub(crate) fn is_excluded(&self, address: &str) -> bool {
        self.quarantined.contains_key(address)
    }

    pub(crate) fn excluded(&self) -> Vec<String> {
        self.quarantined.keys().cloned().collect()
    }

    pub(crate) fn forget(&mut self, address: &str) {
        self.quarantined.remove(address);
    }

    /// Returns the alarm text if any payee is excluded.
    pub(crate) fn describe(&self) -> Option<String> {
        let count = self.quarantined.len();
        let listed = self.quarantined.iter().take(LISTED_MAX);
        let mut listed: Vec<_> =
            listed.map(|(address, it)| format!("{address} ({})", it.reason)).collect();
        if count > LISTED_MAX {
            let others = count - LISTED_MAX;
            listed.push(format!("{others} more (see `raftpool payout simulate`)"));
        }
        (count > 0).then(|| {
            format!(
                "{count} excluded from payouts: {}. Everybody else is paid. Use `raftpool payout \
                 hold` to keep an address excluded, or move its balance",
                listed.join(", ")
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn payee(address: &str) -> [Payee; 1] {
        [Payee { address: address.into(), ..Payee::default() }]
    }

    #[test]
    fn expired_quarantine_ends_only_after_regular_payout() {
        let mut isolation = PayeeIsolation::default();
        isolation.quarantine("a", "expired".into(), Duration::ZERO);
        isolation.quarantine("b", "recent".into(), Duration::from_secs(3600));
        isolation.split(["c".to_owned()].into_iter());
        isolation.record_built(&payee("c"));
        assert_eq!(isolation.excluded(), ["a", "b"]);
        isolation.record_built(&payee("d"));
        assert_eq!(isolation.excluded(), ["b"]);
        assert_eq!(isolation.suspects(), ["a"]);
    }

    #[test]
    fn alarm_lists_first_payees_and_counts_the_rest() {
        let mut isolation = PayeeIsolation::default();
        assert_eq!(isolation.describe(), None);
        for number in 10..22 {
            isolation.quarantine(&format!("m{number}"), "no".into(), Duration::ZERO);
        }
        let text = isolation.describe().unwrap();
        assert!(text.starts_with("12 excluded from payouts: m10 (no), "));
        assert!(text.contains("m19 (no), 2 more"), "{text}");
    }
}
