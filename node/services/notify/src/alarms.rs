//! Notifies operators when an alarm of the pool or of one of its coins is raised or resolved.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind};
use raftpool_ledger::text::sanitize;
use raftpool_ledger::view::{self, ContactState, LedgerView, Report};

use crate::message::truncate;
use crate::{NotifyError, Service};

/// Prefix of the report keys for alarms.
const KEY_PREFIX: &str = "alarm ";
const ALARMS_MAX: usize = 100;
const KEY_BYTES_MAX: usize = 200;
const TEXT_BYTES_MAX: usize = 500;
/// Timeout for querying the host's alarms.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// A health finding, as operators read it in a notification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AlarmText {
    /// Identifies the alarm on every node for as long as it is active. Also used as the title.
    pub key: String,
    /// Description of the problem.
    pub text: String,
}

/// Reports alarm changes. A change must be seen in two consecutive polls, so that a restart does
/// not page anyone.
pub struct AlarmWatcher {
    service: Arc<Service>,
    coins: BTreeMap<CoinId, CoinAlarms>,
}

/// Watches the alarms of one coin.
struct CoinAlarms {
    coin: Coin,
    /// The service, scoped to this coin.
    service: Service,
    /// The alarms seen in the previous poll, by report key.
    before: Option<BTreeMap<Vec<u8>, NotificationEvent>>,
}

impl AlarmWatcher {
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, coins: BTreeMap::new() }
    }

    /// Compares the active alarms with those already reported to operators. Only acts on the
    /// leader.
    ///
    /// # Errors
    ///
    /// Returns the first error; the other coins are still checked.
    pub async fn poll(&mut self) -> Result<(), NotifyError> {
        let coins = self.service.coins().await;
        for coin in coins.inspect_err(|_| self.coins.clear())? {
            let id = coin.params.id;
            self.coins.entry(id).or_insert_with(|| CoinAlarms {
                coin,
                service: self.service.for_coin(id),
                before: None,
            });
        }
        // Poll concurrently, so that a coin whose status is slow does not delay the others.
        let mut polls = Vec::new();
        for alarms in self.coins.values_mut() {
            polls.push(alarms.poll());
        }
        join_all(polls).await.into_iter().collect()
    }
}

impl CoinAlarms {
    async fn poll(&mut self) -> Result<(), NotifyError> {
        let before = self.before.take();
        let operators = self.service.read(|view, _| operator_reports(view)).await?;
        let Some(term) = self.service.term().filter(|_| !operators.is_empty()) else {
            return Ok(());
        };
        let query = self.service.host.alarms(self.coin.clone());
        let Ok(Some(alarms)) = tokio::time::timeout(QUERY_TIMEOUT, query).await else {
            return Ok(());
        };
        let now_ms = self.service.clock.now_ms();
        let entries = alarms.iter().take(ALARMS_MAX).map(|alarm| keyed_fact(alarm, now_ms));
        let now = self.before.insert(entries.collect());
        let Some(before) = before else {
            return Ok(());
        };
        let mut findings = Vec::new();
        for (user_id, reports) in operators {
            let mut add_finding = |key, fact, is_end| {
                findings.push(Finding { user_id, key, fact, keep_ms: 0, is_end })
            };
            for (key, fact) in &before {
                if now.contains_key(key) && !reports.iter().any(|report| report.key == *key) {
                    add_finding(key.clone(), Some(fact.clone()), false);
                }
            }
            for Report { key, fact, .. } in reports {
                if !now.contains_key(&key) && !before.contains_key(&key) {
                    let resolved =
                        |fact| NotificationEvent { is_resolved: true, time_ms: now_ms, ..fact };
                    add_finding(key, fact.map(resolved), true);
                }
            }
        }
        self.service.raise(term, &findings).await
    }
}

/// Returns the operators with an enabled contact, and the alarms already reported to each.
fn operator_reports(view: &LedgerView<'_>) -> view::Result<Vec<(u64, Vec<Report>)>> {
    let mut operators = Vec::new();
    for user in view.operators()? {
        let contacts = view.notification_settings(user.id)?.contacts;
        if contacts.iter().any(|contact| contact.state() == ContactState::On) {
            let mut reports = view.reports(user.id)?;
            reports.retain(|report| report.key.starts_with(KEY_PREFIX.as_bytes()));
            operators.push((user.id, reports));
        }
    }
    Ok(operators)
}

fn keyed_fact(alarm: &AlarmText, now_ms: u64) -> (Vec<u8>, NotificationEvent) {
    let fact = NotificationEvent {
        kind: NotificationKind::Alarm.into(),
        since_ms: now_ms,
        name: truncate(&sanitize(&alarm.key), KEY_BYTES_MAX),
        text: truncate(&sanitize(&alarm.text), TEXT_BYTES_MAX),
        ..NotificationEvent::default()
    };
    (format!("{KEY_PREFIX}{}", fact.name).into_bytes(), fact)
}
