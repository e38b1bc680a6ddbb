//! Queries for contacts, notification rules, the outbox and its history.

use std::ops::ControlFlow;

use raftpool_proto::command::{NotificationEvent, NotificationKind, UserState};
use raftpool_proto::ledger::{
    Contact, Notification, NotificationSettings, Outbox, Reference, Report, User,
};

use super::settings::{drop_expired, is_on};
use super::{RETENTION_MS, is_waiting, may_receive, subscribed_contacts};
use crate::mining::password_names::Whole;
use crate::recipients::user_records::following::followed;
use crate::storage::coin::CoinId;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, each};
use crate::storage::state::Direction;

impl LedgerView<'_> {
    /// Returns a user's contacts, rules and quiet hours. The rules have public worker names.
    pub fn notification_settings(&self, user_id: u64) -> Result<NotificationSettings> {
        let mut settings = self.stored_notification_settings(user_id)?;
        if settings.rules.iter().all(|rule| rule.worker.is_none()) {
            return Ok(settings);
        }
        let user = self.user(user_id)?.unwrap_or_default();
        for rule in &mut settings.rules {
            if let (Some(name), Some(address)) = (&mut rule.worker, followed(&user, &rule.miner)) {
                let coin = CoinId::new(address.coin);
                self.in_coin(coin, |view| view.shorten_name(&address.miner, name))?;
            }
        }
        Ok(settings)
    }

    /// Like [`Self::notification_settings`], with the whole names that events have.
    pub(crate) fn stored_notification_settings(
        &self,
        user_id: u64,
    ) -> Result<NotificationSettings> {
        let mut settings = self.load(key::notice_settings(user_id))?.unwrap_or_default();
        drop_expired(&mut settings, self.time_ms()?);
        Ok(settings)
    }

    /// Returns the active users with an enabled contact, ordered by ID and starting after `after`.
    pub fn subscribers(
        &self,
        after: Option<u64>,
        limit: usize,
    ) -> Result<Vec<(User, Whole<NotificationSettings>)>> {
        let mut found = Vec::new();
        let range = key::notification_settings_after(after);
        each(self.state, range, Direction::Ascending, |key, settings| {
            if found.len() >= limit {
                return Ok(ControlFlow::Break(()));
            }
            if settings.contacts.iter().any(is_on) {
                let id = key::number_after_kind(key).ok_or_else(|| damaged("user key"))?;
                let user = self.user(id)?.filter(|user| user.state() == UserState::Active);
                found.extend(user.map(|user| (user, Whole::new(settings))));
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(found)
    }

    /// Returns every contact to which the outbox sends alarms, with the ID of its user.
    pub fn alarm_recipients(&self) -> Result<Vec<(u64, Contact)>> {
        let kind = NotificationKind::Alarm;
        let alarm = NotificationEvent { kind: kind.into(), ..NotificationEvent::default() };
        let mut recipients = Vec::new();
        for user in self.operators()?.iter().filter(|user| may_receive(user, kind)) {
            let mut settings = self.stored_notification_settings(user.id)?;
            let contacts = subscribed_contacts(&mut settings, &alarm);
            recipients.extend(contacts.map(|contact| (user.id, contact.clone())));
        }
        Ok(recipients)
    }

    /// Returns the outbox totals.
    pub fn outbox(&self) -> Result<Outbox> {
        Ok(self.load(key::outbox())?.unwrap_or_default())
    }

    pub fn notification(&self, id: u64) -> Result<Option<Notification>> {
        self.load(key::notice(id))
    }

    /// Returns the waiting notifications that are due, most overdue first.
    pub fn due_notifications(&self, now_ms: u64, limit: usize) -> Result<Vec<Notification>> {
        self.page(key::notifications_due_until(now_ms), limit, |_, id| {
            self.indexed_notification(id)
        })
    }

    /// Returns each contact's newest alarm of each coin if it is due, oldest first, however many
    /// other notifications are due.
    pub fn due_alarms(&self, now_ms: u64) -> Result<Vec<Notification>> {
        let mut alarms = Vec::new();
        for (_, contact) in self.alarm_recipients()? {
            for id in contact.newest_notices.values() {
                alarms.extend(self.notification(*id)?.filter(|it| {
                    it.kind() == NotificationKind::Alarm && is_waiting(it) && it.due_at_ms <= now_ms
                }));
            }
        }
        alarms.sort_by_key(|it| it.id);
        Ok(alarms)
    }

    /// Returns a user's notifications with IDs below `before`, newest first.
    pub fn user_notifications(
        &self,
        user_id: u64,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<Notification>> {
        let range = key::user_notifications_below(user_id, before);
        let mut notifications =
            self.page_rev(range, limit, |_, id| self.indexed_notification(id))?;
        // A name may have been hidden since.
        for event in notifications.iter_mut().flat_map(|it| &mut it.facts) {
            if let Some(name) = &mut event.worker {
                self.in_coin(CoinId::new(event.coin), |view| {
                    view.shorten_name(&event.miner, name)
                })?;
            }
        }
        Ok(notifications)
    }

    /// Returns a user's unresolved reports for this view's coin, in key order.
    pub fn reports(&self, user_id: u64) -> Result<Whole<Vec<Report>>> {
        let mut reports = self.reports_of_all_coins(user_id)?;
        reports.retain(|report| report.coin == self.coin_id().field());
        Ok(Whole::new(reports))
    }

    pub(crate) fn reports_of_all_coins(&self, user_id: u64) -> Result<Vec<Report>> {
        self.page(key::reports(user_id), usize::MAX, |_, report| Ok(report))
    }

    /// Returns the IDs of notifications that are past their retention period.
    pub(crate) fn expired_notifications(&self, now_ms: u64, limit: usize) -> Result<Vec<u64>> {
        let mut ids = Vec::new();
        each(self.state, key::notifications(), Direction::Ascending, |_, notification| {
            if ids.len() >= limit || now_ms.saturating_sub(notification.raised_at_ms) < RETENTION_MS
            {
                return Ok(ControlFlow::Break(()));
            }
            ids.push(notification.id);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(ids)
    }

    fn indexed_notification(&self, id: Reference) -> Result<Notification> {
        self.notification(id.number)?.ok_or_else(|| damaged("indexed notification"))
    }
}
