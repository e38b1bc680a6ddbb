//! Notifies operators when a problem of the pool or of one of its coins begins and ends.
//!
//! | Module | Contents |
//! |---|---|
//! | `observation` | The alarms in one status: its outages, and the causes among its findings |
//! | `timers` | How long each alarm has been present or absent |
//! | `text` | An alarm's event in the ledger, and the message that it becomes |
//! | `quorum` | The message of a voter that cannot use the ledger |

mod observation;
mod quorum;
pub(crate) mod text;
mod timers;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_alarms::Outage;
use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::{Finding, NotificationEvent};
use raftpool_ledger::view::{self, ContactState, LedgerView, Report};
use tokio::time::timeout;

use crate::service::log_failure;
use crate::{NotifyError, Service};
use observation::{Alarm, KEY_PREFIX, Observation, Topic};
pub use quorum::NotifiedContacts;
use quorum::QuorumAlarm;
use timers::Timers;

/// Timeout for querying the status, and for storing alarms. Neither may hold up the message about
/// a lost quorum.
const STEP_TIMEOUT: Duration = Duration::from_secs(20);

/// Reports the alarms that have outlasted their delay, and their end.
///
/// Every voter keeps the time, so that an election postpones nothing.
pub struct AlarmWatcher {
    service: Arc<Service>,
    coins: BTreeMap<CoinId, CoinAlarms>,
}

/// Watches the alarms of one coin.
struct CoinAlarms {
    coin: Coin,
    /// The service, scoped to this coin.
    service: Service,
    timers: Timers,
    /// Only for the default coin, because all coins share the cluster.
    quorum: Option<QuorumAlarm>,
}

/// An operator with an enabled contact.
struct Operator {
    user_id: u64,
    /// The unresolved alarms of which the operator has been notified.
    reports: Vec<Report>,
}

impl AlarmWatcher {
    pub fn new(service: Arc<Service>) -> Self {
        Self { service, coins: BTreeMap::new() }
    }

    /// Compares the active alarms with those already reported to operators.
    ///
    /// # Errors
    ///
    /// Returns the first error; the other coins are still checked.
    pub async fn poll(&mut self) -> Result<(), NotifyError> {
        for coin in self.service.coins().await? {
            let id = coin.params.id;
            self.coins.entry(id).or_insert_with(|| CoinAlarms {
                coin,
                service: self.service.for_coin(id),
                timers: Timers::default(),
                quorum: id.is_default().then(|| QuorumAlarm::new(self.service.clone())),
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
        let operators = self.service.read(|view, _| operators(view)).await?;
        if operators.is_empty() {
            return Ok(());
        }
        let query = self.service.host.status(self.coin.params.id);
        let Ok(Some(status)) = timeout(STEP_TIMEOUT, query).await else {
            return Ok(());
        };
        if let Some(quorum) = &mut self.quorum {
            log_failure("quorum", quorum.poll(&status).await);
        }
        let Some(observation) = Observation::new(&status, &self.coin) else {
            return Ok(());
        };
        let reports: Vec<_> = operators.iter().flat_map(|operator| &operator.reports).collect();
        self.timers.advance(&observation, &reports, self.service.clock.now_ms());
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        let mut findings = Vec::new();
        for operator in &operators {
            findings.extend(self.beginnings(operator, &observation));
            findings.extend(self.ends(operator));
        }
        // The next poll repeats whatever was not stored.
        timeout(STEP_TIMEOUT, self.service.raise(term, &findings)).await.unwrap_or(Ok(()))
    }

    /// Returns the alarms to send. The outbox merges those of one command into one message.
    fn beginnings(&self, operator: &Operator, observation: &Observation) -> Vec<Finding> {
        let alarms = observation.alarms.iter();
        let is_new = |alarm: &Alarm| !operator.knows(&alarm.key);
        let is_new_outage = |alarm: &Alarm| alarm.is_outage() && is_new(alarm);
        let is_due = |alarm: &Alarm| self.timers.is_due(alarm, observation);
        let selected: Vec<_> = if alarms.clone().any(|it| is_new_outage(it) && is_due(it)) {
            alarms.filter(|it| is_new_outage(it) || it.may_explain_outage()).collect()
        } else if alarms.clone().any(is_new_outage) {
            // Its causes wait, so that they arrive with it.
            Vec::new()
        } else {
            let have_payouts_stopped =
                alarms.clone().any(|it| it.topic == Topic::Outage(Outage::Payouts));
            alarms
                .filter(|it| is_new(it) && is_due(it))
                .filter(|it| !(have_payouts_stopped && it.is_payout_warning()))
                .collect()
        };
        selected.into_iter().map(|alarm| self.beginning(operator, alarm)).collect()
    }

    fn beginning(&self, operator: &Operator, alarm: &Alarm) -> Finding {
        // The ledger ignores a key that it has, so a known cause is repeated under a temporary one.
        let (key, keep_ms) = if operator.knows(&alarm.key) {
            ([b"repeated ", alarm.key.as_slice()].concat(), MINUTE_MS)
        } else {
            (alarm.key.clone(), 0)
        };
        let since_ms = self.timers.since_ms(&alarm.key);
        let fact = Some(NotificationEvent { since_ms, ..alarm.event.clone() });
        Finding { user_id: operator.user_id, key, fact, keep_ms, is_end: false }
    }

    /// Returns the alarms to resolve. An outage takes along the others that have disappeared.
    fn ends(&self, operator: &Operator) -> Vec<Finding> {
        let is_outage = |report: &Report| observation::is_outage_key(&report.key);
        // "Resolved: A payout is stuck" would read as if payouts were running again.
        let have_payouts_stopped = operator.knows(&observation::report_key(Outage::Payouts.name()));
        let is_over = |report: &Report| {
            let is_cause = self.timers.topic(&report.key).is_some_and(Topic::is_payout_finding);
            self.timers.is_over(&report.key) && !(have_payouts_stopped && is_cause)
        };
        let has_outage_ended = operator.reports.iter().any(|it| is_outage(it) && is_over(it));
        let mut ended: Vec<_> = operator
            .reports
            .iter()
            .filter(|it| is_over(it) || has_outage_ended && self.timers.is_absent(&it.key))
            .collect();
        ended.sort_by_key(|report| !is_outage(report));
        let time_ms = self.service.clock.now_ms();
        let resolve = |fact| NotificationEvent { is_resolved: true, time_ms, ..fact };
        ended
            .into_iter()
            .map(|report| Finding {
                user_id: operator.user_id,
                key: report.key.clone(),
                fact: report.fact.clone().map(resolve),
                keep_ms: 0,
                is_end: true,
            })
            .collect()
    }
}

impl Operator {
    fn knows(&self, key: &[u8]) -> bool {
        self.reports.iter().any(|report| report.key == key)
    }
}

fn operators(view: &LedgerView<'_>) -> view::Result<Vec<Operator>> {
    let mut operators = Vec::new();
    for user in view.operators()? {
        let contacts = view.notification_settings(user.id)?.contacts;
        if contacts.iter().any(|contact| contact.state() == ContactState::On) {
            let mut reports = view.reports(user.id)?;
            reports.retain(|report| report.key.starts_with(KEY_PREFIX.as_bytes()));
            operators.push(Operator { user_id: user.id, reports });
        }
    }
    Ok(operators)
}
