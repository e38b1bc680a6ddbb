//! Keeps operators informed of the outages and problems of the pool and of each coin.
//!
//! Each operator's reports in the ledger are the alarms that are open. The leader compares them with
//! the health model's assessment, and every change queues a notification. Its message is worded when
//! it is sent, from all open alarms and from the changes that the contact has not received.
//!
//! | Module | Contents |
//! |---|---|
//! | `life` | An alarm's states, and the transitions between them |
//! | `timers` | How long each problem has been present or absent |
//! | `changes` | The leader's evidence for a transition, and the resulting reports |
//! | `alarm`, `migrate` | An alarm and its event in the ledger; the event's earlier form |
//! | `text` | The subject and body of a message |
//! | `quorum` | The message of a voter that cannot use the ledger |

pub(crate) mod alarm;
mod changes;
mod life;
pub(crate) mod migrate;
mod quorum;
pub(crate) mod text;
mod timers;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_health::recurrence::QUIET_MS;
use raftpool_health::{Assessment, HealthFinding};
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::{AlarmState, Finding};
use raftpool_ledger::view::{self, LedgerView, Report};
use tokio::time::timeout;

use crate::service::log_failure;
use crate::{NotifyError, Service};
use alarm::{Alarm, report_key, resolution_key};
use changes::changes;
pub use quorum::NotifiedContacts;
use quorum::QuorumAlarm;
use timers::Timers;

/// Timeout for querying the status, and for storing alarms. Neither may hold up the message about
/// a lost quorum.
const STEP_TIMEOUT: Duration = Duration::from_secs(20);

/// Reports the alarms that have outlasted their delay, their changes and their end.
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

/// An operator who receives alarms.
struct Operator {
    user_id: u64,
    /// When the newest contact was verified. It has received none of the earlier alarms.
    contact_since_ms: u64,
    alarms: Vec<Alarm>,
    /// All reports that have not expired.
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
        let operators = self.service.read(operators).await?;
        if operators.is_empty() {
            return Ok(());
        }
        let query = self.service.host.status(self.coin.params.id);
        let Ok(Some(status)) = timeout(STEP_TIMEOUT, query).await else {
            return Ok(());
        };
        let (assessment, now_ms) =
            (Assessment::new(&status, &self.coin), self.service.clock.now_ms());
        if let Some(quorum) = &mut self.quorum {
            log_failure("quorum", quorum.poll(&assessment, &operators).await);
        }
        if !assessment.has_quorum {
            return Ok(());
        }
        let reported: Vec<_> = operators.iter().flat_map(|operator| &operator.alarms).collect();
        self.timers.advance(&assessment, &reported, now_ms);
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        let findings: Vec<_> = operators
            .iter()
            .flat_map(|it| changes(it, &assessment, &self.timers, now_ms))
            .collect();
        // The next poll repeats whatever was not stored.
        timeout(STEP_TIMEOUT, self.service.raise(term, &findings)).await.unwrap_or(Ok(()))
    }
}

impl Operator {
    fn has_unreported_outage(&self, assessment: &Assessment<'_>) -> bool {
        assessment.open.iter().any(|it| it.is_outage() && !self.knows(it))
    }

    fn knows(&self, finding: &HealthFinding) -> bool {
        self.alarms.iter().any(|alarm| report_key(&alarm.finding) == report_key(finding))
    }

    /// Returns whether the problem had an alarm, and ended less than an hour ago.
    fn has_recently_resolved(&self, finding: &HealthFinding) -> bool {
        self.reported_at_ms(&resolution_key(finding)).is_some()
    }

    /// Returns the report that tells any later leader that a problem's quiet hour has not passed.
    fn remember_resolution(&self, finding: &HealthFinding, quiet_ms: u64) -> Option<Finding> {
        let keep_ms = QUIET_MS.saturating_sub(quiet_ms);
        (keep_ms > 0).then(|| Finding { keep_ms, ..self.report(resolution_key(finding), None) })
    }

    fn reported_at_ms(&self, key: &[u8]) -> Option<u64> {
        self.reports.iter().find(|it| it.key == key).map(|it| it.raised_at_ms)
    }

    fn report(&self, key: Vec<u8>, alarm: Option<&Alarm>) -> Finding {
        let fact = alarm.map(Alarm::to_event);
        Finding { user_id: self.user_id, key, fact, keep_ms: 0, is_end: false }
    }
}

/// Returns the problems of the view's coin that an operator's open alarm calls recurring.
///
/// # Errors
///
/// Fails if the ledger cannot be read.
pub fn recurring_problems(view: &LedgerView<'_>) -> view::Result<Vec<HealthFinding>> {
    let alarms = operators(view, view.time_ms()?)?.into_iter().flat_map(|it| it.alarms);
    Ok(alarms.filter(|it| it.state == AlarmState::Recurring).map(|it| it.finding).collect())
}

fn operators(view: &LedgerView<'_>, now_ms: u64) -> view::Result<Vec<Operator>> {
    let mut operators = Vec::new();
    for contacts in view.alarm_recipients()?.chunk_by(|a, b| a.0 == b.0) {
        let (user_id, since) = (contacts[0].0, contacts.iter().map(|(_, it)| it.confirmed_at_ms));
        let reports = view.reports(user_id)?.into_exposed();
        operators.push(Operator {
            user_id,
            contact_since_ms: since.max().unwrap_or(0),
            alarms: reports.iter().filter_map(Alarm::from_report).collect(),
            reports: reports.into_iter().filter(|it| now_ms < it.until_ms).collect(),
        });
    }
    Ok(operators)
}
