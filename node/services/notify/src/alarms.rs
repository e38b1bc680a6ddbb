//! Keeps operators informed of the outages and problems of the pool and of each coin.
//!
//! Each operator's reports in the ledger are the alarms that are open. The leader compares them with
//! the health model's assessment, and every change queues a notification. Its message is worded when
//! it is sent, from all open alarms and from the changes that the contact has not received.
//!
//! | Module | Contents |
//! |---|---|
//! | `timers` | How long each alarm has been present or absent |
//! | `event` | An alarm's form in the ledger |
//! | `text` | The subject and body of a message |
//! | `quorum` | The message of a voter that cannot use the ledger |

pub(crate) mod event;
mod quorum;
pub(crate) mod text;
mod timers;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raftpool_base::time::DAY_MS;
use raftpool_health::{Assessment, HealthFinding};
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::{Finding, NotificationEvent};
use raftpool_ledger::view::{self, LedgerView};
use tokio::time::timeout;

use crate::service::log_failure;
use crate::{NotifyError, Service};
use event::{OpenAlarm, open_alarms, report_key};
pub use quorum::NotifiedContacts;
use quorum::QuorumAlarm;
use timers::Timers;

/// Timeout for querying the status, and for storing alarms. Neither may hold up the message about
/// a lost quorum.
const STEP_TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum number of a coin's outages and problems that one poll reports.
const ALARMS_MAX: usize = 100;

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
    alarms: Vec<OpenAlarm>,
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
        let (assessment, now_ms) =
            (Assessment::new(&status, &self.coin), self.service.clock.now_ms());
        if let Some(quorum) = &mut self.quorum {
            let is_outage_pending =
                operators.iter().any(|it| it.new_outages(&assessment).count() > 0);
            log_failure("quorum", quorum.poll(&assessment, is_outage_pending).await);
        }
        if !assessment.has_quorum {
            return Ok(());
        }
        let reported: Vec<_> = operators.iter().flat_map(|operator| &operator.alarms).collect();
        self.timers.advance(&assessment, &reported, now_ms);
        let Some(term) = self.service.term() else {
            return Ok(());
        };
        let changes = |operator: &Operator| operator.changes(&assessment, &self.timers, now_ms);
        let findings: Vec<_> = operators.iter().flat_map(changes).collect();
        // The next poll repeats whatever was not stored.
        timeout(STEP_TIMEOUT, self.service.raise(term, &findings)).await.unwrap_or(Ok(()))
    }
}

impl Operator {
    /// Returns the changes to the operator's alarms. The outbox merges them into one message.
    fn changes(&self, assessment: &Assessment<'_>, timers: &Timers, now_ms: u64) -> Vec<Finding> {
        let outages = || self.alarms.iter().map(|it| &it.finding).filter(|it| it.is_outage());
        let begins = self.new_outages(assessment).any(|it| timers.is_due(it, assessment));
        // Other changes wait for an outage that is about to begin or end, and arrive with it.
        let is_pending = !begins && self.new_outages(assessment).count() > 0;
        let may_end = !is_pending && !outages().any(|it| timers.is_ending(it));
        let ends = may_end && outages().any(|it| timers.is_over(it));
        let reminded = self.alarms.iter().filter(|it| it.finding.needs_reminders());
        let reminds =
            reminded.map(|it| it.raised_at_ms).max().is_some_and(|it| it + DAY_MS <= now_ms);

        let mut changes = Vec::new();
        for alarm in &self.alarms {
            let known = &alarm.finding;
            let current = assessment.open.iter().find(|it| report_key(it) == report_key(known));
            let is_repeated = current.is_some_and(|it| {
                begins && !it.is_outage() && it.may_explain_outage()
                    || timers.has_changed(known, ends)
            }) || timers.may_persist(known)
                && (reminds && known.needs_reminders()
                    || alarm.raised_at_ms < self.contact_since_ms);
            if may_end && (timers.is_over(known) || ends && timers.has_ended(known)) {
                let event =
                    NotificationEvent { is_resolved: true, time_ms: 0, ..alarm.event.clone() };
                changes.push((known, self.change(alarm.key.clone(), Some(event), true)));
            } else if is_repeated && !is_pending {
                let event = current.map_or_else(|| alarm.event.clone(), event::of_finding);
                let event =
                    NotificationEvent { since_ms: alarm.event.since_ms, time_ms: 0, ..event };
                changes.push((known, self.change(alarm.key.clone(), None, true)));
                changes.push((known, self.change(report_key(known), Some(event), false)));
            }
        }
        for new in assessment.open.iter().take(ALARMS_MAX).filter(|it| !self.knows(it)) {
            let is_held =
                is_pending && new.subject.delay_ms() > 0 || assessment.is_implied(new) && !reminds;
            if begins && new.may_explain_outage() || !is_held && timers.is_due(new, assessment) {
                let event =
                    NotificationEvent { since_ms: timers.since_ms(new), ..event::of_finding(new) };
                changes.push((new, self.change(report_key(new), Some(event), false)));
            }
        }
        // A notification keeps only its first events.
        changes.sort_by_key(|(finding, _)| finding.urgency());
        changes.into_iter().map(|(_, change)| change).collect()
    }

    fn change(&self, key: Vec<u8>, fact: Option<NotificationEvent>, is_end: bool) -> Finding {
        Finding { user_id: self.user_id, key, fact, keep_ms: 0, is_end }
    }

    fn new_outages<'a>(
        &self,
        assessment: &'a Assessment<'_>,
    ) -> impl Iterator<Item = &'a HealthFinding> {
        assessment.open.iter().filter(|it| it.is_outage() && !self.knows(it))
    }

    fn knows(&self, finding: &HealthFinding) -> bool {
        self.alarms.iter().any(|alarm| report_key(&alarm.finding) == report_key(finding))
    }
}

fn operators(view: &LedgerView<'_>) -> view::Result<Vec<Operator>> {
    let mut operators = Vec::new();
    for contacts in view.alarm_recipients()?.chunk_by(|a, b| a.0 == b.0) {
        let (user_id, since) = (contacts[0].0, contacts.iter().map(|(_, it)| it.confirmed_at_ms));
        let contact_since_ms = since.max().unwrap_or(0);
        operators.push(Operator { user_id, contact_since_ms, alarms: open_alarms(view, user_id)? });
    }
    Ok(operators)
}
