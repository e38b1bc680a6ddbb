//! One notice: whether it is its turn, its sending, and what the books are told of that.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Channel, Delivery, NoteNotices, NoticeKind, NoticeResult};
use raftpool_ledger::view::{self, LedgerView, Notice, User};
use raftpool_secrets::{Keyring, Purpose};

use crate::local_time::Zone;
use crate::service::log;
use crate::{Contact, Failure, FailureKind, Service, Way, texts};

/// Longest try; a relay may examine a mail before it answers.
const TRY: Duration = Duration::from_secs(120);
/// A try, and the noting of its result.
pub(crate) const LEASE_MS: u64 = 180_000;
/// The pause doubles with each try.
const PAUSE_FIRST_MS: u64 = 60_000;
const PAUSE_MAX_MS: u64 = 4 * 3_600_000;
/// Until a notice whose contact did not open is looked at again.
const NO_KEY_PAUSE_MS: u64 = 600_000;

/// When a due notice is sent.
pub(crate) enum Turn {
    Now(Addressee),
    Later(NoticeResult),
    /// Its contact is gone, so that claiming it drops it.
    Never,
}

pub(crate) struct Addressee {
    user: Box<User>,
    contact: Contact,
}

pub(crate) fn turn(
    view: &LedgerView<'_>,
    keys: &Keyring,
    notice: &Notice,
    now_ms: u64,
) -> view::Result<Turn> {
    let settings = view.notice_settings(notice.user_id)?;
    let kept = settings
        .contacts
        .iter()
        .find(|contact| contact.id == notice.contact_id);
    let way = way_of(notice.channel());
    let (Some(user), Some(kept), Some(way)) = (view.user(notice.user_id)?, kept, way) else {
        return Ok(Turn::Never);
    };
    let is_urgent = matches!(
        notice.kind(),
        NoticeKind::NewLogIn | NoticeKind::Security | NoticeKind::Alarm
    );
    if let Some(hours) = settings.quiet_hours.filter(|_| !is_urgent)
        && let Some(end_ms) = Zone::named(&user.time_zone).quiet_until_ms(hours, now_ms)
    {
        return Ok(Turn::Later(postponed(notice, end_ms, "quiet hours")));
    }
    let Ok(plain) = keys.open(Purpose::CONTACT, &user.id.to_be_bytes(), &kept.sealed) else {
        let why = "the leading node lacks the key for this contact";
        return Ok(Turn::Later(postponed(
            notice,
            now_ms + NO_KEY_PAUSE_MS,
            why,
        )));
    };
    let plain = String::from_utf8_lossy(&plain);
    let mut lines = plain.splitn(2, '\n').map(str::to_owned);
    let contact = Contact {
        way,
        to: lines.next().unwrap_or_default(),
        secret: lines.next(),
    };
    let user = Box::new(user);
    Ok(Turn::Now(Addressee { user, contact }))
}

pub(crate) fn postponed(notice: &Notice, until_ms: u64, why: &str) -> NoticeResult {
    result(notice, Delivery::Postponed, until_ms, why)
}

/// Sends a claimed notice, and notes what came of it.
pub(crate) async fn deliver(service: Arc<Service>, notice: Notice, to: Addressee) {
    let way = to.contact.way;
    let message = texts::message(&service, &to.user, &notice);
    let result = match service.ways.send_within(TRY, &to.contact, &message).await {
        Ok(()) => result(&notice, Delivery::Sent, 0, ""),
        Err(failure) => {
            tracing::info!(notice = notice.id, way = way.name(), %failure, "a notice was not taken");
            let now_ms = service.clock.now_ms().max(notice.changed_at_ms);
            after(&failure, way, &notice, now_ms)
        }
    };
    service.metrics.tries(way, result.delivery()).inc();
    let results = vec![result];
    log(
        "noting",
        service
            .propose(Body::NoteNotices(NoteNotices { results }))
            .await,
    );
}

fn after(failure: &Failure, way: Way, notice: &Notice, now_ms: u64) -> NoticeResult {
    // They last three days, a quarter of an hour, and a day.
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
    result(
        notice,
        delivery,
        now_ms + pause_ms.min(PAUSE_MAX_MS),
        &failure.words,
    )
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

fn way_of(channel: Channel) -> Option<Way> {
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
