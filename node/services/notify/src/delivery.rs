//! Schedules and delivers a single notification, and records the result in the ledger.

use std::sync::Arc;
use std::time::Duration;

use raftpool_base::backoff::doubled_ms;
use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Channel, Delivery, NotificationKind, NotificationResult, RecordDeliveries,
};
use raftpool_ledger::notifications::all_contacts;
use raftpool_ledger::view::{self, LedgerView, Notification, NotificationSettings, User};
use raftpool_secrets::Purpose;

use crate::alarms::alarm::Alarm;
use crate::alarms::migrate;
use crate::local_time::Zone;
use crate::service::log_failure;
use crate::{Contact, Failure, FailureKind, Service, Transport, order, texts};

/// Timeout for one attempt. A relay may scan an email before it responds.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(120);
/// Duration of a claim. Covers one attempt and the recording of its result.
pub(crate) const LEASE_MS: u64 = 180_000;
/// The backoff doubles with each attempt.
const BACKOFF_FIRST_MS: u64 = 60_000;
const BACKOFF_MAX_MS: u64 = 4 * HOUR_MS;
/// The same for an alarm that certainly did not arrive, and for one that may have.
const ALARM_BACKOFF_MAX_MS: u64 = 2 * MINUTE_MS;
const ALARM_COPY_BACKOFF_MAX_MS: u64 = 15 * MINUTE_MS;
/// Retry delay for a notification whose contact could not be decrypted.
const NO_KEY_RETRY_MS: u64 = 600_000;
/// How long a carrier has to report the result of an accepted SMS.
const FOLLOW_UP_MS: u64 = 3 * MINUTE_MS;

/// When to send a due notification.
pub(crate) enum Schedule {
    Now(Recipient),
    Later(Vec<NotificationResult>),
    /// The contact no longer exists, so claiming the notification drops it.
    Never,
}

pub(crate) struct Recipient {
    /// The user, their settings, the coin that the notification concerns, and all coins.
    context: Box<(User, NotificationSettings, Coin, Vec<Coin>)>,
    pub(crate) contact: Contact,
    pool_name: Option<String>,
    /// For an alarm, the user's open alarms of all coins.
    pub(crate) open_alarms: Vec<Alarm>,
}

/// A message that its provider has accepted, and may still fail.
pub(crate) struct Receipt {
    pub(crate) due_at_ms: u64,
    notification: Notification,
    contact: Contact,
    /// The provider's ID of the message.
    reference: String,
}

pub(crate) fn schedule(
    view: &LedgerView<'_>,
    service: &Service,
    notification: &Notification,
    now_ms: u64,
) -> view::Result<Schedule> {
    let settings = view.notification_settings(notification.user_id)?;
    let (user, sealed) = if notification.sealed_contact.is_empty() {
        let stored = all_contacts(&settings).find(|contact| contact.id == notification.contact_id);
        (view.user(notification.user_id)?, stored.map(|stored| &stored.sealed))
    } else {
        let deleted = User {
            id: notification.user_id,
            name: notification.deleted_name.clone(),
            ..User::default()
        };
        (Some(deleted), Some(&notification.sealed_contact))
    };
    let (Some(user), Some(sealed), Some(transport)) =
        (user, sealed, transport_for(notification.channel()))
    else {
        return Ok(Schedule::Never);
    };
    let Some(coin) = view.in_coin(CoinId::new(notification.coin), |view| view.coin())? else {
        return Ok(Schedule::Never);
    };
    let later =
        |until_ms, reason| Ok(Schedule::Later(vec![postponed(notification, until_ms, reason)]));
    let is_urgent = matches!(
        notification.kind(),
        NotificationKind::NewLogIn | NotificationKind::Security | NotificationKind::Alarm
    );
    if let Some(hours) = settings.quiet_hours.filter(|_| !is_urgent)
        && let Some(end_ms) = Zone::from_name(&user.time_zone).quiet_until_ms(hours, now_ms)
    {
        return later(end_ms, "quiet hours");
    }
    if let Some(results) = order::wait_for_earlier(view, notification, now_ms)? {
        return Ok(Schedule::Later(results));
    }
    let Ok(plain) = service.keys.open(Purpose::CONTACT, &user.id.to_be_bytes(), sealed) else {
        let reason = "the leader does not have the key to decrypt this contact";
        return later(now_ms + NO_KEY_RETRY_MS, reason);
    };
    let contact = Contact::from_plaintext(transport, &plain);
    let is_alarm = notification.kind() == NotificationKind::Alarm;
    if let Err(until_ms) = service.transports.throttle.admit(&contact, is_alarm, now_ms) {
        return later(until_ms, "provider rate limit");
    }
    Ok(Schedule::Now(Recipient {
        context: Box::new((user, settings, coin, view.coins()?)),
        contact,
        pool_name: view.branding_name()?,
        open_alarms: Vec::new(),
    }))
}

/// Brings a claimed notification up to date. Fails with the result to record if it is obsolete.
pub(crate) fn prepare(
    view: &LedgerView<'_>,
    claimed: &Notification,
    mut to: Recipient,
) -> view::Result<Result<(Notification, Recipient), NotificationResult>> {
    let Some(mut notification) = order::update(view, claimed)? else {
        return Ok(Err(result(claimed, Delivery::Failed, 0, "replaced by a later message")));
    };
    notification.facts.iter_mut().for_each(migrate::upgrade);
    if notification.kind() == NotificationKind::Alarm {
        for coin in view.coins()? {
            let reports = view.in_coin(coin.params.id, |view| view.reports(claimed.user_id))?;
            to.open_alarms.extend(reports.expose().iter().filter_map(Alarm::from_report));
        }
    }
    Ok(Ok((notification, to)))
}

pub(crate) fn postponed(
    notification: &Notification,
    until_ms: u64,
    reason: &str,
) -> NotificationResult {
    result(notification, Delivery::Postponed, until_ms, reason)
}

/// Sends a claimed notification and records the result, unless it comes later.
pub(crate) async fn deliver(
    service: Arc<Service>,
    notification: Notification,
    to: Recipient,
) -> Option<Receipt> {
    let transport = to.contact.transport;
    let sent = match attempt(&service, &notification, &to).await {
        Ok(Some(reference)) => {
            let due_at_ms = service.clock.now_ms() + FOLLOW_UP_MS;
            return Some(Receipt { due_at_ms, notification, contact: to.contact, reference });
        }
        sent => weigh(&service, &notification, transport, sent.map(drop)),
    };
    let result = match sent {
        Ok(()) => result(&notification, Delivery::Sent, 0, ""),
        Err(failure) => {
            let now_ms = service.clock.now_ms().max(notification.changed_at_ms);
            service.transports.throttle.pause(&to.contact, now_ms, failure.retry_after_s);
            failure_result(&failure, transport, &notification, now_ms)
        }
    };
    record(&service, transport, result).await;
    None
}

/// Requests the result of an accepted message, and records it. Without one, it counts as sent.
pub(crate) async fn follow_up(service: &Service, receipt: Receipt) {
    let Receipt { notification, contact, reference, .. } = &receipt;
    let fetched = service.transports.fetch_result(contact, reference).await;
    let result = match fetched.map(|sent| weigh(service, notification, contact.transport, sent)) {
        None | Some(Ok(())) => result(notification, Delivery::Sent, 0, ""),
        Some(Err(failure)) => {
            let delivery = match failure.kind {
                FailureKind::Rejected => Delivery::Refused,
                FailureKind::Gone => Delivery::Gone,
                // The message may have been billed, so it is not retried.
                _ => Delivery::Failed,
            };
            result(notification, delivery, 0, &failure.detail)
        }
    };
    record(service, contact.transport, result).await;
}

/// Adds a result to the evidence, and returns it with the kind that the evidence supports.
fn weigh(
    service: &Service,
    notification: &Notification,
    transport: Transport,
    mut sent: Result<(), Failure>,
) -> Result<(), Failure> {
    let blame = &service.metrics.blame;
    let contact = (notification.user_id, notification.contact_id);
    match &mut sent {
        Ok(()) => blame.record_success(transport, contact),
        Err(failure) => {
            let (notice, way) = (notification.id, transport.name());
            tracing::info!(notice, way, %failure, "notification delivery failed");
            failure.kind =
                blame.record_failure(transport, contact, failure, service.clock.now_ms());
        }
    }
    // A former leader would never learn that the fault has ended.
    if service.term().is_none() {
        blame.clear();
    }
    sent
}

async fn record(service: &Service, transport: Transport, result: NotificationResult) {
    service.metrics.attempts(transport, result.delivery()).inc();
    let results = vec![result];
    log_failure(
        "noting",
        service.propose(Body::RecordDeliveries(RecordDeliveries { results })).await,
    );
}

/// Renders a notification and sends it once. Returns the reference of a result that comes later.
pub(crate) async fn attempt(
    service: &Service,
    notification: &Notification,
    to: &Recipient,
) -> Result<Option<String>, Failure> {
    let (user, settings, coin, coins) = &*to.context;
    let message =
        texts::message(service, user, settings, coin, coins, notification, &to.open_alarms)
            .with_pool_name(to.pool_name.clone());
    service.transports.send_within(ATTEMPT_TIMEOUT, &to.contact, &message).await
}

fn failure_result(
    failure: &Failure,
    transport: Transport,
    notification: &Notification,
    now_ms: u64,
) -> NotificationResult {
    // The retries span about three days for email, 15 minutes for SMS and one day otherwise.
    let attempts_max = match transport {
        Transport::Mail => 26,
        Transport::Sms => 5,
        _ => 14,
    };
    // An alarm is worded anew for each attempt, so it stays worth sending until it is pruned.
    let is_alarm = notification.kind() == NotificationKind::Alarm;
    let may_retry = is_alarm || notification.tries < attempts_max;
    let delivery = match failure.kind {
        FailureKind::Unknown if transport == Transport::Sms => Delivery::Unknown,
        FailureKind::Transient | FailureKind::Unknown if may_retry => Delivery::Retry,
        FailureKind::Unknown => Delivery::Unknown,
        FailureKind::Transient | FailureKind::Failed => Delivery::Failed,
        FailureKind::Rejected => Delivery::Refused,
        FailureKind::Gone => Delivery::Gone,
    };
    let backoff_ms = doubled_ms(BACKOFF_FIRST_MS, notification.tries.saturating_sub(1));
    let backoff_ms = match failure.kind {
        FailureKind::Transient if is_alarm => backoff_ms.min(ALARM_BACKOFF_MAX_MS),
        _ if is_alarm => backoff_ms.min(ALARM_COPY_BACKOFF_MAX_MS),
        _ => backoff_ms,
    };
    let pause_ms = backoff_ms.max(failure.retry_after_s.saturating_mul(1_000));
    result(notification, delivery, now_ms + pause_ms.min(BACKOFF_MAX_MS), &failure.detail)
}

fn result(
    notification: &Notification,
    delivery: Delivery,
    retry_at_ms: u64,
    detail: &str,
) -> NotificationResult {
    NotificationResult {
        notice_id: notification.id,
        claim_id: notification.claim_id,
        delivery: delivery.into(),
        retry_at_ms,
        detail: detail.to_owned(),
    }
}

pub(crate) fn transport_for(channel: Channel) -> Option<Transport> {
    match channel {
        Channel::Email => Some(Transport::Mail),
        Channel::Sms => Some(Transport::Sms),
        Channel::Webhook => Some(Transport::Webhook),
        Channel::Telegram => Some(Transport::Telegram),
        Channel::Discord => Some(Transport::Discord),
        Channel::Ntfy => Some(Transport::Ntfy),
        Channel::Unspecified => None,
    }
}
