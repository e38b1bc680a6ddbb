//! Gateway conditions that need an operator's attention.

use std::fmt::Display;

use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::command::SaleState;
use raftpool_ledger::sales::{Sale, awaits_approval, provider_title};
use raftpool_ledger::schedule::{Blocker, OVERDUE_MS};
use raftpool_ledger::text::{duration, pluralize};

use super::{Driver, Snapshot};
use crate::ProviderError;

/// Shorter provider outages are not reported.
const OUTAGE_MS_MIN: u64 = 5 * MINUTE_MS;
const SENDING_MS_MAX: u64 = HOUR_MS;
const SENT_MS_MAX: u64 = 2 * DAY_MS;
/// Maximum number of sales listed in one alarm.
const LISTED_MAX: usize = 10;

impl Driver {
    /// Returns the active alarms. Each detail is one line that starts with the provider's name.
    pub(super) fn alarms(&self, snapshot: &Snapshot) -> Vec<Alarm> {
        let (gateway, open, now_ms) = (&snapshot.gateway, &snapshot.open, self.now_ms());
        let is_unresolved = |sale: &Sale| {
            let age_ms = now_ms.saturating_sub(sale.changed_at_ms);
            match sale.state() {
                SaleState::Sending => age_ms > SENDING_MS_MAX,
                SaleState::Sent => age_ms > SENT_MS_MAX,
                state => state == SaleState::Unknown,
            }
        };
        let paused = gateway.is_paused.then(|| {
            if gateway.holds_payouts {
                format!(
                    "paused, and on-chain payouts wait for its reconciliation: {}",
                    gateway.reason
                )
            } else {
                format!("paused: {}", gateway.reason)
            }
        });
        let unreconciled = self.leader_state.reconciliation_failure.as_ref();
        let unavailable = self
            .unavailability(snapshot)
            .or_else(|| unreconciled.map(|failure| format!("cannot reconcile: {failure}")))
            .filter(|_| snapshot.is_needed());
        let unknown = open.iter().filter(|sale| is_unresolved(sale));
        let refunded = snapshot.refunded.iter().map(|sale| sale.id);
        let unresolved = [
            describe_sales("without a known outcome", unknown.map(with_reason)),
            describe_sales("with an unsettled refund", refunded),
        ];
        let unresolved = unresolved.into_iter().flatten();
        let unresolved = unresolved.reduce(|all, more| format!("{all}; {more}"));
        let unapproved = open.iter().filter(|sale| awaits_approval(sale));
        let unapproved = describe_sales("awaiting approval", unapproved.map(|sale| sale.id));
        let found = [
            (AlarmKind::GatewayUnavailable, unavailable),
            (AlarmKind::GatewayPaused, paused),
            (AlarmKind::SaleUnresolved, unresolved),
            (AlarmKind::SaleApprovalWanted, unapproved),
            (AlarmKind::SaleBacklog, self.backlog().filter(|_| snapshot.is_offered)),
        ];
        let title = provider_title(self.deps.id);
        Alarm::active(found.map(|(kind, detail)| (kind, detail.map(|it| format!("{title}: {it}")))))
    }

    pub(super) fn is_delayed(&self, snapshot: &Snapshot) -> bool {
        // A provider can pass its checks, and still fail every payment.
        let is_stuck = |sale: &Sale| {
            sale.state() == SaleState::Sending
                && self.now_ms() > sale.changed_at_ms + SENDING_MS_MAX
        };
        snapshot.is_offered
            && (snapshot.is_delayed
                || self.unavailability(snapshot).is_some()
                || self.backlog().is_some()
                || snapshot.open.iter().any(is_stuck))
    }

    fn backlog(&self) -> Option<String> {
        let since_ms = self.leader_state.backlog.as_ref()?.values().min()?;
        (self.now_ms() > since_ms + OVERDUE_MS).then(|| {
            format!(
                "a balance has been due for more than {}: run `raftpool gateway budget` to see the \
                 limits",
                duration(OVERDUE_MS)
            )
        })
    }

    fn unavailability(&self, snapshot: &Snapshot) -> Option<String> {
        if let Err(cause) = &self.deps.provider {
            return Some(format!("the leader cannot pay: {cause}"));
        }
        let is_unreadable = |sale: &Sale| {
            matches!(sale.state(), SaleState::Reserved | SaleState::Sending)
                && self.payment(sale).is_none()
        };
        if self.deps.keys.is_none() || snapshot.open.iter().any(is_unreadable) {
            return Some("the leader cannot decrypt destinations; check accounts.key_file".into());
        }
        if let Some((since_ms, error)) = &self.leader_state.failure {
            let is_lasting = self.now_ms() >= since_ms + OUTAGE_MS_MIN;
            if is_lasting || matches!(error, ProviderError::Denied(_)) {
                return Some(format!("cannot use the provider: {error}"));
            }
        }
        let advice = "add funds, and payments continue within an hour";
        snapshot.lacks_funds.then(|| format!("{}: {advice}", Blocker::NoFunds))
    }
}

fn with_reason(sale: &Sale) -> String {
    match sale.reason.as_str() {
        "" => sale.id.to_string(),
        reason => format!("{} [{reason}]", sale.id),
    }
}

/// Formats the count and IDs of the payments in a condition. Returns `None` if there are none.
fn describe_sales(condition: &str, sales: impl Iterator<Item = impl Display>) -> Option<String> {
    let mut ids: Vec<String> = sales.map(|sale| format!("#{sale}")).collect();
    let count = pluralize(ids.len(), "payment");
    if ids.len() > LISTED_MAX {
        let more = ids.split_off(LISTED_MAX).len();
        ids.push(format!("and {more} more"));
    }
    (!ids.is_empty()).then(|| format!("{count} {condition}: {}", ids.join(", ")))
}
