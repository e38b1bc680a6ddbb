//! Schedules and delivers a single notification, and records the result in the ledger.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Channel, Delivery, NoteNotices, NoticeKind, NoticeResult};
use raftpool_ledger::notices::all_contacts;
use raftpool_ledger::view::{self, LedgerView, Notice, NoticeSettings, User};
use raftpool_secrets::Purpose;

use crate::local_time::Zone;
use crate::service::log;
use crate::{Contact, Failure, FailureKind, Service, Way, texts};

/// Timeout for one attempt. A relay may scan an email before it responds.
const TRY: Duration = Duration::from_secs(120);
/// Duration of a claim. Covers one attempt and the recording of its result.
pub(crate) const LEASE_MS: u64 = 180_000;
/// The backoff doubles with each attempt.
const PAUSE_FIRST_MS: u64 = 60_000;
const PAUSE_MAX_MS: u64 = 4 * 3_600_000;
/// Retry delay for a notification whose contact could not be decrypted.
const NO_KEY_PAUSE_MS: u64 = 600_000;

/// When to send a due notification.
pub(crate) enum Turn {
    Now(Addressee),
    Later(NoticeResult),
    /// The contact no longer exists, so claiming the notification drops it.
    Never,
}

pub(crate) struct Addressee {
    /// The user, their settings and the coin that the notification concerns.
    context: Box<(User, NoticeSettings, Coin)>,
    contact: Contact,
    pool_name: Option<String>,
}

pub(crate) fn turn(
    view: &LedgerView<'_>,
    service: &Service,
    notice: &Notice,
    now_ms: u64,
) -> view::Result<Turn> {
    let settings = view.notice_settings(notice.user_id)?;
    let (user, sealed) = if notice.sealed_contact.is_empty() {
        let kept = all_contacts(&settings).find(|contact| contact.id == notice.contact_id);
        (view.user(notice.user_id)?, kept.map(|kept| &kept.sealed))
    } else {
        let deleted =
            User { id: notice.user_id, name: notice.deleted_name.clone(), ..User::default() };
        (Some(deleted), Some(&notice.sealed_contact))
    };
    let (Some(user), Some(sealed), Some(way)) = (user, sealed, way_of(notice.channel())) else {
        return Ok(Turn::Never);
    };
    let Some(coin) = view.in_coin(CoinId::new(notice.coin), |view| view.coin())? else {
        return Ok(Turn::Never);
    };
    let is_urgent =
        matches!(notice.kind(), NoticeKind::NewLogIn | NoticeKind::Security | NoticeKind::Alarm);
    if let Some(hours) = settings.quiet_hours.filter(|_| !is_urgent)
        && let Some(end_ms) = Zone::named(&user.time_zone).quiet_until_ms(hours, now_ms)
    {
        return Ok(Turn::Later(postponed(notice, end_ms, "quiet hours")));
    }
    let Ok(plain) = service.keys.open(Purpose::CONTACT, &user.id.to_be_bytes(), sealed) else {
        let why = "the leader does not have the key to decrypt this contact";
        return Ok(Turn::Later(postponed(notice, now_ms + NO_KEY_PAUSE_MS, why)));
    };
    let contact = Contact::of_plain(way, &plain);
    if let Err(until_ms) = service.ways.throttle.admit(&contact, now_ms) {
        let why = "provider rate limit";
        return Ok(Turn::Later(postponed(notice, until_ms, why)));
    }
    Ok(Turn::Now(Addressee {
        context: Box::new((user, settings, coin)),
        contact,
        pool_name: view.branding_name()?,
    }))
}

pub(crate) fn postponed(notice: &Notice, until_ms: u64, why: &str) -> NoticeResult {
    result(notice, Delivery::Postponed, until_ms, why)
}

/// Sends a claimed notification and records the result.
pub(crate) async fn deliver(service: Arc<Service>, notice: Notice, to: Addressee) {
    let way = to.contact.way;
    let (user, settings, coin) = &*to.context;
    let message = texts::message(&service, user, settings, coin, &notice);
    let message = message.with_pool_name(to.pool_name);
    let sent = service.ways.send_within(TRY, &to.contact, &message).await;
    let outages = &service.metrics.outages;
    outages.note(way, notice.user_id, &sent, service.clock.now_ms());
    let result = match sent {
        Ok(()) => result(&notice, Delivery::Sent, 0, ""),
        Err(failure) => {
            tracing::info!(notice = notice.id, way = way.name(), %failure, "notification delivery \
                failed");
            let now_ms = service.clock.now_ms().max(notice.changed_at_ms);
            service.ways.throttle.pause(&to.contact, now_ms, failure.pause_s);
            after(&failure, way, &notice, now_ms)
        }
    };
    service.metrics.tries(way, result.delivery()).inc();
    let results = vec![result];
    log("noting", service.propose(Body::NoteNotices(NoteNotices { results })).await);
}

fn after(failure: &Failure, way: Way, notice: &Notice, now_ms: u64) -> NoticeResult {
    // The retries span about three days for email, 15 minutes for SMS and one day otherwise.
    let tries_max = match way {
        Way::Mail => 26,
        Way::Sms => 5,
        _ => 14,
    };
    let delivery = match failure.kind {
        FailureKind::Unknown if way == Way::Sms => Delivery::Unknown,
        FailureKind::Later | FailureKind::Unknown if notice.tries < tries_max => Delivery::Retry,
        FailureKind::Unknown => Delivery::Unknown,
        FailureKind::Later | FailureKind::Failed => Delivery::Failed,
        FailureKind::Refused => Delivery::Refused,
        FailureKind::Gone => Delivery::Gone,
    };
    let doubled_ms =
        PAUSE_FIRST_MS.saturating_mul(2u64.saturating_pow(notice.tries.saturating_sub(1)));
    let pause_ms = doubled_ms.max(failure.pause_s.saturating_mul(1_000));
    result(notice, delivery, now_ms + pause_ms.min(PAUSE_MAX_MS), &failure.words)
}

fn result(notice: &Notice, delivery: Delivery, retry_at_ms: u64, detail: &str) -> NoticeResult {
    NoticeResult {
        notice_id: notice.id,
        claim_id: notice.claim_id,
        delivery: delivery.into(),
        retry_at_ms,
        detail: detail.to_owned(),
    }
}

pub(crate) fn way_of(channel: Channel) -> Option<Way> {
    match channel {
        Channel::Email => Some(Way::Mail),
        Channel::Sms => Some(Way::Sms),
        Channel::Webhook => Some(Way::Webhook),
        Channel::Telegram => Some(Way::Telegram),
        Channel::Discord => Some(Way::Discord),
        Channel::Ntfy => Some(Way::Ntfy),
        Channel::Unspecified => None,
    }
}
