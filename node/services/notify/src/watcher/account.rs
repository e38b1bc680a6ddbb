//! Computes one account's findings for one coin by comparing the state of its workers with its
//! existing reports.

use std::collections::{BTreeMap, HashMap};

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::{Finding, NotificationEvent, NotificationKind, Role};
use raftpool_ledger::notifications::{
    REPORTS_MAX, REPORTS_PER_USER_MAX, Switch, kind_name, switch,
};
use raftpool_ledger::password_names::WholeName;
use raftpool_ledger::shares::WORKERS_PER_MINER_MAX;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::{self, LedgerView, NotificationSettings, Report, User, Worker};
use raftpool_ledger::worker_state::{LOW_PERCENT, OFFLINE_AFTER_MIN_MS, Presence, low_hashrate};

use super::series::{self, Day};
use super::{Counts, PollContext};
use crate::detector::{Evaluation, History, SPAN_MS, Tally, USUAL_SPANS};

/// The kinds that are evaluated from time series, for both groups and workers.
const SERIES_KINDS: [NotificationKind; 2] = [NotificationKind::LowWork, NotificationKind::Refusals];
/// A worker that has been offline for longer than this without a report is checked only once per
/// span, and not at all after `OFFLINE_AGE_MAX_MS`.
const OFFLINE_RECENT_MS: u64 = 3_600_000;
const OFFLINE_AGE_MAX_MS: u64 = 7 * DAY_MS;
/// How long a report suppresses repeats. Does not apply to offline reports.
const REPORT_TTL_MS: u64 = 7 * DAY_MS;

struct Account<'a> {
    view: &'a LedgerView<'a>,
    user: &'a User,
    settings: &'a NotificationSettings,
    poll: PollContext,
    reports: HashMap<Vec<u8>, Report>,
    /// The groups evaluated in this poll, with the summed tallies of their workers.
    groups: BTreeMap<u64, (NotificationEvent, Box<Day>)>,
    findings: Vec<Finding>,
    /// Remaining capacity for reports. A report that the ledger drops would be proposed again on
    /// every poll.
    report_capacity: u64,
}

/// Returns the account's findings and worker counts.
pub(super) fn examine(
    view: &LedgerView<'_>,
    user: &User,
    settings: &NotificationSettings,
    poll: PollContext,
) -> view::Result<(Vec<Finding>, Counts)> {
    let reports = view.reports(user.id)?.into_exposed().into_iter();
    let pool_capacity = REPORTS_MAX.saturating_sub(view.outbox()?.reports);
    let mut account = Account {
        view,
        user,
        settings,
        poll,
        reports: reports.map(|report| (report.key.clone(), report)).collect(),
        groups: BTreeMap::new(),
        findings: Vec::new(),
        report_capacity: pool_capacity.min(REPORTS_PER_USER_MAX.saturating_sub(settings.reports)),
    };
    account.check_outage();
    if poll.is_new_span {
        account.close_reports_of_retired_workers()?;
    }
    for group in view.groups(user.id)? {
        let subject = NotificationEvent {
            group_id: group.id,
            name: group.name,
            ..NotificationEvent::default()
        };
        if account.needs_series(&subject) {
            let empty_day = Box::new([Tally::default(); USUAL_SPANS]);
            account.groups.insert(group.id, (subject, empty_day));
        }
    }
    let mut counts = Counts::default();
    for address in addresses_in(user, view.coin_id()) {
        // The limit includes one more for the unnamed worker.
        let all =
            view.user_workers(user, &address.miner, None, WORKERS_PER_MINER_MAX as usize + 1)?;
        for entry in all.into_iter().filter(|entry| !entry.is_cleared) {
            // Rules and reports have whole names. The ledger shortens them in a notification.
            let subject = NotificationEvent {
                miner: address.miner.clone(),
                worker: Some(entry.worker.whole_name().expose().to_string()),
                group_id: entry.group_id.unwrap_or_default(),
                name: entry.name.unwrap_or_default(),
                ..NotificationEvent::default()
            };
            let presence =
                view.presence(&address.miner, &entry.worker, poll.now_ms, poll.offline)?;
            account.worker(&subject, &entry.worker, &presence)?;
            counts.watched += 1;
            counts.offline += i64::from(presence != Presence::Online);
        }
    }
    // A notification lists only its first few entries, so groups go first as the more informative.
    let worker_findings = std::mem::take(&mut account.findings);
    for (subject, day) in std::mem::take(&mut account.groups).into_values() {
        account.evaluate(&subject, &day, &SERIES_KINDS, false);
    }
    account.findings.extend(worker_findings);
    Ok((account.findings, counts))
}

impl Account<'_> {
    /// Reports an outage once to a subscriber who operates the pool or may be affected.
    fn check_outage(&mut self) {
        let (kind, pool) = (NotificationKind::PoolOutage, NotificationEvent::default());
        let is_concerned = self.user.role() >= Role::Viewer || self.uses_coin();
        if self.poll.healthy_since_ms.is_some() {
            self.close_report(key(kind, &pool), None);
        } else if let Some(since_ms) = self.poll.outage_since_ms
            && is_concerned
            && self.switch(kind, &pool).is_on
        {
            self.open_report(
                key(kind, &pool),
                Some(fact_for(&pool, kind, since_ms)),
                REPORT_TTL_MS,
            );
        }
    }

    /// Otherwise the reports would count against the account's limit until they expire.
    fn close_reports_of_retired_workers(&mut self) -> view::Result<()> {
        let mut keys = Vec::new();
        for report in self.reports.values() {
            if let Some(NotificationEvent { miner, worker: Some(name), .. }) = &report.fact
                && let name = WholeName::new(name.as_str().into())
                && self.view.worker_by_whole_name(miner, &name)?.is_some_and(|it| it.is_retired)
            {
                keys.push(report.key.clone());
            }
        }
        keys.sort_unstable();
        for key in keys {
            self.close_report(key, None);
        }
        Ok(())
    }

    /// An account without addresses counts as a user of the default coin.
    fn uses_coin(&self) -> bool {
        let coin = self.view.coin_id();
        if self.user.addresses.is_empty() {
            coin.is_default()
        } else {
            addresses_in(self.user, coin).next().is_some()
        }
    }

    fn worker(
        &mut self,
        subject: &NotificationEvent,
        worker: &Worker,
        presence: &Presence,
    ) -> view::Result<()> {
        let was_offline = self.check_recovery(subject, worker);
        if !was_offline && self.has_stopped(subject, worker, presence)? {
            let mut fact = fact_for(subject, NotificationKind::WorkerSilent, worker.last_share_ms);
            if let Presence::Banned(ban) = presence {
                fact.text.clone_from(&ban.reason);
            }
            self.open_report(key(NotificationKind::WorkerSilent, subject), Some(fact), 0);
        }
        let idle_ms = self.poll.now_ms.saturating_sub(worker.last_share_ms);
        let is_needed = self.needs_series(subject) || self.groups.contains_key(&subject.group_id);
        if !is_needed || (idle_ms > DAY_MS && worker.rejects.is_empty()) {
            return Ok(());
        }
        let now_ms = self.poll.now_ms;
        let spans = series::worker_spans(self.view, &subject.miner, &worker.name, now_ms)?;
        let day = series::day_tallies(&spans, now_ms);
        let is_ok = *presence == Presence::Online && low_hashrate(worker, &spans, now_ms).is_none();
        if let Some((_, sums)) = self.groups.get_mut(&subject.group_id) {
            sums.iter_mut().zip(day).for_each(|(sum, span)| *sum = *sum + span);
        }
        let is_offline = was_offline || idle_ms >= OFFLINE_AFTER_MIN_MS;
        if is_offline && self.switch(NotificationKind::WorkerSilent, subject).is_on {
            self.evaluate(subject, &day, &[NotificationKind::Refusals], is_ok)
        } else {
            self.evaluate(subject, &day, &SERIES_KINDS, is_ok)
        }
        Ok(())
    }

    /// Closes the worker's offline report if it has recovered. Returns whether such a report
    /// existed.
    fn check_recovery(&mut self, subject: &NotificationEvent, worker: &Worker) -> bool {
        let offline_key = key(NotificationKind::WorkerSilent, subject);
        let Some(report) = self.reports.get(&offline_key) else {
            return false;
        };
        let since_ms = report.fact.as_ref().map_or(report.raised_at_ms, |fact| fact.since_ms);
        if worker.last_share_ms > since_ms {
            self.close_report(
                offline_key,
                Some(fact_for(subject, NotificationKind::WorkerBack, since_ms)),
            );
            if self.switch(NotificationKind::LowWork, subject).is_on {
                // Suppress the low-hashrate notification that the downtime would cause.
                self.open_report(key(NotificationKind::LowWork, subject), None, DAY_MS / 3);
            }
        }
        true
    }

    fn has_stopped(
        &self,
        subject: &NotificationEvent,
        worker: &Worker,
        presence: &Presence,
    ) -> view::Result<bool> {
        let Some(healthy_since_ms) = self.poll.healthy_since_ms else {
            return Ok(false);
        };
        let idle_ms = self.poll.now_ms.saturating_sub(worker.last_share_ms);
        let longest_ms = if self.poll.is_new_span { OFFLINE_AGE_MAX_MS } else { OFFLINE_RECENT_MS };
        let kinds = [NotificationKind::WorkerSilent, NotificationKind::WorkerBack];
        if !(OFFLINE_AFTER_MIN_MS..longest_ms).contains(&idle_ms) || !self.wants_any(kinds, subject)
        {
            return Ok(false);
        }
        let (view, offline) = (self.view, self.poll.offline);
        let threshold_ms = match presence {
            Presence::Online => return Ok(false),
            Presence::Offline => view.offline_alert_after_ms(&subject.miner, worker, offline)?,
            // A ban is certain, so slow workers get no allowance for chance.
            Presence::Banned(_) => offline.min_ms(),
        };
        let counted_ms = idle_ms.min(self.poll.now_ms - healthy_since_ms);
        // Skip workers that went offline days before monitoring began.
        Ok(counted_ms >= threshold_ms && idle_ms <= 2 * threshold_ms + DAY_MS)
    }

    /// Evaluates a subject's series. `is_ok` is true for a worker that is online and not shown as
    /// low.
    fn evaluate(
        &mut self,
        subject: &NotificationEvent,
        day: &Day,
        kinds: &[NotificationKind],
        is_ok: bool,
    ) {
        let PollContext { now_ms, healthy_since_ms, .. } = self.poll;
        let current_span = now_ms / SPAN_MS;
        let eligible_spans = healthy_since_ms
            .map_or(0, |since| current_span.saturating_sub(since.div_ceil(SPAN_MS)));
        let mut history = History::default();
        day.iter().for_each(|span| history.push(*span));
        for &kind in kinds {
            let Switch { is_on, percent } = self.switch(kind, subject);
            let evaluation = match kind {
                _ if !is_on => continue,
                NotificationKind::LowWork => history.low_work(percent, eligible_spans as usize),
                _ => history.high_rejections(percent, eligible_spans as usize),
            };
            match evaluation {
                // A worker that is not shown as low is reported only if the account set a stricter
                // threshold.
                Evaluation::Bad { .. }
                    if kind == NotificationKind::LowWork && is_ok && percent <= LOW_PERCENT => {}
                Evaluation::Bad { spans, observed, of } => {
                    let since_ms = (current_span - spans as u64) * SPAN_MS;
                    let fact = NotificationEvent {
                        observed,
                        expected: of,
                        ..fact_for(subject, kind, since_ms)
                    };
                    self.open_report(key(kind, subject), Some(fact), REPORT_TTL_MS);
                }
                Evaluation::Good => self.close_report(key(kind, subject), None),
                Evaluation::Inconclusive => {}
            }
        }
    }

    fn needs_series(&self, subject: &NotificationEvent) -> bool {
        self.poll.is_new_span && self.wants_any(SERIES_KINDS, subject)
    }

    fn wants_any(&self, kinds: [NotificationKind; 2], subject: &NotificationEvent) -> bool {
        kinds.into_iter().any(|kind| self.switch(kind, subject).is_on)
    }

    fn switch(&self, kind: NotificationKind, subject: &NotificationEvent) -> Switch {
        let group_id = (subject.group_id != 0).then_some(subject.group_id);
        switch(self.settings, kind, &subject.miner, group_id, subject.worker.as_deref())
    }

    fn open_report(&mut self, key: Vec<u8>, fact: Option<NotificationEvent>, keep_ms: u64) {
        if !self.reports.contains_key(&key) && self.report_capacity > 0 {
            self.report_capacity -= 1;
            self.findings.push(Finding {
                user_id: self.user.id,
                key,
                fact,
                keep_ms,
                is_end: false,
            });
        }
    }

    fn close_report(&mut self, key: Vec<u8>, fact: Option<NotificationEvent>) {
        if self.reports.contains_key(&key) {
            self.findings.push(Finding {
                user_id: self.user.id,
                key,
                fact,
                keep_ms: 0,
                is_end: true,
            });
        }
    }
}

fn fact_for(
    subject: &NotificationEvent,
    kind: NotificationKind,
    since_ms: u64,
) -> NotificationEvent {
    NotificationEvent { kind: kind.into(), since_ms, ..subject.clone() }
}

/// Returns a report's key. Keys are persisted, so changing the format would repeat every active
/// report.
fn key(kind: NotificationKind, subject: &NotificationEvent) -> Vec<u8> {
    let key = match &subject.worker {
        Some(worker) => format!("{} {} {worker}", kind_name(kind), subject.miner),
        None => format!("{} {}", kind_name(kind), subject.group_id),
    };
    key.into_bytes()
}
