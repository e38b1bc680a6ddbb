//! Computes one account's findings for one coin by comparing the state of its workers with its
//! existing reports.

use std::collections::{BTreeMap, HashMap};

use raftpool_ledger::command::{Fact, Finding, NoticeKind, Role};
use raftpool_ledger::notices::{REPORTS_MAX, REPORTS_PER_USER_MAX, Switch, kind_name, switch};
use raftpool_ledger::shares::WORKERS_PER_MINER_MAX;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::{self, LedgerView, NoticeSettings, Report, User, Worker};
use raftpool_ledger::worker_state::{LOW_PERCENT, Presence, SILENCE_MIN_MS, low_hashrate};

use super::series::{self, DAY_MS, Day};
use super::{Counts, Look};
use crate::judge::{History, SPAN_MS, Tally, USUAL_SPANS, Verdict};

/// The kinds that are evaluated from time series, for both groups and workers.
const OF_SERIES: [NoticeKind; 2] = [NoticeKind::LowWork, NoticeKind::Refusals];
/// A worker that has been offline for longer than this without a report is checked only once per
/// span, and not at all after `OFFLINE_AGE_MAX_MS`.
const SLOW_SILENCE_MS: u64 = 3_600_000;
const OLD_SILENCE_MS: u64 = 7 * DAY_MS;
/// How long a report suppresses repeats. Does not apply to offline reports.
const TOLD_MS: u64 = 7 * DAY_MS;

struct Account<'a> {
    view: &'a LedgerView<'a>,
    user: &'a User,
    settings: &'a NoticeSettings,
    look: Look,
    reports: HashMap<Vec<u8>, Report>,
    /// The groups evaluated in this poll, with the summed tallies of their workers.
    groups: BTreeMap<u64, (Fact, Box<Day>)>,
    findings: Vec<Finding>,
    /// Remaining capacity for reports. A report that the ledger drops would be proposed again on
    /// every poll.
    room: u64,
}

/// Returns the account's findings and worker counts.
pub(super) fn examine(
    view: &LedgerView<'_>,
    user: &User,
    settings: &NoticeSettings,
    look: Look,
) -> view::Result<(Vec<Finding>, Counts)> {
    let reports = view.reports(user.id)?.into_iter();
    let pools_room = REPORTS_MAX.saturating_sub(view.outbox()?.reports);
    let mut account = Account {
        view,
        user,
        settings,
        look,
        reports: reports.map(|report| (report.key.clone(), report)).collect(),
        groups: BTreeMap::new(),
        findings: Vec::new(),
        room: pools_room.min(REPORTS_PER_USER_MAX.saturating_sub(settings.reports)),
    };
    account.slump();
    for group in view.groups(user.id)? {
        let subject = Fact { group_id: group.id, name: group.name, ..Fact::default() };
        if account.needs_series(&subject) {
            let nothing = Box::new([Tally::default(); USUAL_SPANS]);
            account.groups.insert(group.id, (subject, nothing));
        }
    }
    let mut counts = Counts::default();
    for address in addresses_in(user, view.coin_id()) {
        // The limit includes one more for the unnamed worker.
        let all =
            view.user_workers(user, &address.miner, None, WORKERS_PER_MINER_MAX as usize + 1)?;
        for one in all.into_iter().filter(|one| !one.is_cleared) {
            let subject = Fact {
                miner: address.miner.clone(),
                worker: Some(one.worker.name.clone()),
                group_id: one.group_id.unwrap_or_default(),
                name: one.name.unwrap_or_default(),
                ..Fact::default()
            };
            let presence = view.presence(&address.miner, &one.worker, look.now_ms, look.offline)?;
            account.worker(&subject, &one.worker, &presence)?;
            counts.watched += 1;
            counts.offline += i64::from(presence != Presence::Online);
        }
    }
    // A notification lists only its first few entries, so groups go first as the more informative.
    let of_workers = std::mem::take(&mut account.findings);
    for (subject, day) in std::mem::take(&mut account.groups).into_values() {
        account.judge(&subject, &day, &OF_SERIES, false);
    }
    account.findings.extend(of_workers);
    Ok((account.findings, counts))
}

impl Account<'_> {
    /// Reports a pool-wide slump to operators, and to subscribed users who may be affected.
    fn slump(&mut self) {
        let is_operator = self.user.role() >= Role::Viewer;
        if !is_operator && !self.uses_coin() {
            return;
        }
        let could_be_told = |since_ms: &u64| {
            let mut contacts = self.settings.contacts.iter();
            contacts.any(|contact| (1..since_ms + SPAN_MS).contains(&contact.confirmed_at_ms))
        };
        let Some(since_ms) = self.look.slump_ms.filter(could_be_told) else {
            return;
        };
        let mut fact = Fact { kind: NoticeKind::PoolOutage.into(), since_ms, ..Fact::default() };
        if !self.switch(NoticeKind::PoolOutage, &fact).is_on {
            if !is_operator {
                return;
            }
            fact.set_kind(NoticeKind::Alarm);
            fact.name = "pool hashrate dropped".into();
            fact.text = "shares and work fell by a third or more from their usual level".into();
        }
        self.begin(format!("slump {since_ms}").into_bytes(), Some(fact), 2 * DAY_MS);
    }

    /// An account without addresses counts as a user of the default coin.
    fn uses_coin(&self) -> bool {
        let coin = self.view.coin_id();
        match self.user.addresses.is_empty() {
            true => coin.is_default(),
            false => addresses_in(self.user, coin).next().is_some(),
        }
    }

    fn worker(&mut self, subject: &Fact, worker: &Worker, presence: &Presence) -> view::Result<()> {
        let was_silent = self.back(subject, worker);
        if !was_silent && self.has_stopped(subject, worker, presence)? {
            let mut fact = about(subject, NoticeKind::WorkerSilent, worker.last_share_ms);
            if let Presence::Banned(ban) = presence {
                fact.text.clone_from(&ban.reason);
            }
            self.begin(key(NoticeKind::WorkerSilent, subject), Some(fact), 0);
        }
        let silent_ms = self.look.now_ms.saturating_sub(worker.last_share_ms);
        let is_needed = self.needs_series(subject) || self.groups.contains_key(&subject.group_id);
        if !is_needed || (silent_ms > DAY_MS && worker.rejects.is_empty()) {
            return Ok(());
        }
        let now_ms = self.look.now_ms;
        let spans = series::spans_of(self.view, &subject.miner, &worker.name, now_ms)?;
        let day = series::day_of(&spans, now_ms);
        let is_ok = *presence == Presence::Online && low_hashrate(worker, &spans, now_ms).is_none();
        if let Some((_, sums)) = self.groups.get_mut(&subject.group_id) {
            sums.iter_mut().zip(day).for_each(|(sum, span)| *sum = *sum + span);
        }
        let is_silent = was_silent || silent_ms >= SILENCE_MIN_MS;
        match is_silent && self.switch(NoticeKind::WorkerSilent, subject).is_on {
            true => self.judge(subject, &day, &[NoticeKind::Refusals], is_ok),
            false => self.judge(subject, &day, &OF_SERIES, is_ok),
        }
        Ok(())
    }

    /// Closes the worker's offline report if it has recovered. Returns whether such a report
    /// existed.
    fn back(&mut self, subject: &Fact, worker: &Worker) -> bool {
        let silence = key(NoticeKind::WorkerSilent, subject);
        let Some(report) = self.reports.get(&silence) else {
            return false;
        };
        let since_ms = report.fact.as_ref().map_or(report.raised_at_ms, |fact| fact.since_ms);
        if worker.last_share_ms > since_ms {
            self.end(silence, Some(about(subject, NoticeKind::WorkerBack, since_ms)));
            if self.switch(NoticeKind::LowWork, subject).is_on {
                // Suppress the low-hashrate notification that the downtime would cause.
                self.begin(key(NoticeKind::LowWork, subject), None, DAY_MS / 3);
            }
        }
        true
    }

    fn has_stopped(
        &self,
        subject: &Fact,
        worker: &Worker,
        presence: &Presence,
    ) -> view::Result<bool> {
        let Some(calm_since_ms) = self.look.calm_since_ms else {
            return Ok(false);
        };
        let silent_ms = self.look.now_ms.saturating_sub(worker.last_share_ms);
        let longest_ms = if self.look.is_thorough { OLD_SILENCE_MS } else { SLOW_SILENCE_MS };
        let kinds = [NoticeKind::WorkerSilent, NoticeKind::WorkerBack];
        if !(SILENCE_MIN_MS..longest_ms).contains(&silent_ms) || !self.wants_any(kinds, subject) {
            return Ok(false);
        }
        let (view, offline) = (self.view, self.look.offline);
        let patience_ms = match presence {
            Presence::Online => return Ok(false),
            Presence::Offline => view.stop_certain_after_ms(&subject.miner, worker, offline)?,
            // A ban is certain, so slow workers get no allowance for chance.
            Presence::Banned(_) => offline.min_ms(),
        };
        let counted_ms = silent_ms.min(self.look.now_ms - calm_since_ms);
        // Skip workers that went offline days before monitoring began.
        Ok(counted_ms >= patience_ms && silent_ms <= 2 * patience_ms + DAY_MS)
    }

    /// Evaluates a subject's series. `is_ok` is true for a worker that is online and not shown as
    /// low.
    fn judge(&mut self, subject: &Fact, day: &Day, kinds: &[NoticeKind], is_ok: bool) {
        let Look { now_ms, calm_since_ms, .. } = self.look;
        let running = now_ms / SPAN_MS;
        let fair = calm_since_ms.map_or(0, |since| running.saturating_sub(since.div_ceil(SPAN_MS)));
        let mut history = History::default();
        day.iter().for_each(|span| history.push(*span));
        for &kind in kinds {
            let Switch { is_on, percent } = self.switch(kind, subject);
            let verdict = match kind {
                _ if !is_on => continue,
                NoticeKind::LowWork => history.low_work(percent, fair as usize),
                _ => history.refusals(percent, fair as usize),
            };
            match verdict {
                // A worker that is not shown as low is reported only if the account set a stricter
                // threshold.
                Verdict::Bad { .. }
                    if kind == NoticeKind::LowWork && is_ok && percent <= LOW_PERCENT => {}
                Verdict::Bad { spans, observed, of } => {
                    let since_ms = (running - spans as u64) * SPAN_MS;
                    let fact = Fact { observed, expected: of, ..about(subject, kind, since_ms) };
                    self.begin(key(kind, subject), Some(fact), TOLD_MS);
                }
                Verdict::Good => self.end(key(kind, subject), None),
                Verdict::Unclear => {}
            }
        }
    }

    fn needs_series(&self, subject: &Fact) -> bool {
        self.look.is_thorough && self.wants_any(OF_SERIES, subject)
    }

    fn wants_any(&self, kinds: [NoticeKind; 2], subject: &Fact) -> bool {
        kinds.into_iter().any(|kind| self.switch(kind, subject).is_on)
    }

    fn switch(&self, kind: NoticeKind, subject: &Fact) -> Switch {
        let group_id = (subject.group_id != 0).then_some(subject.group_id);
        switch(self.settings, kind, &subject.miner, group_id, subject.worker.as_deref())
    }

    fn begin(&mut self, key: Vec<u8>, fact: Option<Fact>, keep_ms: u64) {
        if !self.reports.contains_key(&key) && self.room > 0 {
            self.room -= 1;
            self.findings.push(Finding {
                user_id: self.user.id,
                key,
                fact,
                keep_ms,
                is_end: false,
            });
        }
    }

    fn end(&mut self, key: Vec<u8>, fact: Option<Fact>) {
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

fn about(subject: &Fact, kind: NoticeKind, since_ms: u64) -> Fact {
    Fact { kind: kind.into(), since_ms, ..subject.clone() }
}

/// Returns a report's key. Keys are persisted, so changing the format would repeat every active
/// report.
fn key(kind: NoticeKind, subject: &Fact) -> Vec<u8> {
    let key = match &subject.worker {
        Some(worker) => format!("{} {} {worker}", kind_name(kind), subject.miner),
        None => format!("{} {}", kind_name(kind), subject.group_id),
    };
    key.into_bytes()
}
