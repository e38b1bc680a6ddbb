//! Throttling of failed login attempts.
//!
//! Only guessable factors are locked. Passkeys, recovery codes and open sessions keep working.
//! Wrong passwords delay only their own source, so an attacker cannot lock out the account holder.
//! Beyond [`SOURCES_MAX`] failing sources, further unknown sources on that listener share one lock,
//! which bounds a distributed attack.

use raftpool_base::time::HOUR_MS;
use raftpool_proto::command::{GuessSource, RecordFailedLogin, SecurityEvent};
use raftpool_proto::ledger::{Lock, SourceLock, User};

use crate::accounting::draft::Draft;
use crate::recipients::outbox::warn;
use crate::recipients::quota::LOCK_WARNINGS;
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Number of failures allowed without a delay.
const FREE_FAILURES: u32 = 5;
/// This many wrong passwords within an hour lock the password.
const PASSWORD_FAILURES_MAX: u32 = 20;
const PASSWORD_DELAY_MAX_MS: u64 = 60_000;
const PASSWORD_LOCK_MS: u64 = 15 * 60_000;
/// A code has only six digits, and an attacker at this stage has the password, so the limit is four
/// attempts a day.
const CODE_DELAY_MAX_MS: u64 = 6 * HOUR_MS;
/// Maximum number of unknown sources per listener that get their own lock.
const SOURCES_MAX: usize = 32;
/// Number of successful login sources that are remembered.
const KNOWN_SOURCES_MAX: usize = 8;

/// Returns when a source may next try a password, or `None` if it is not locked.
pub fn password_locked_until_ms(
    user: &User,
    source: Option<GuessSource>,
    now_ms: u64,
) -> Option<u64> {
    let Some(source) = source else {
        return locked_until_ms(user.password_lock, now_ms);
    };
    let source = Some(effective_source(user, source, now_ms));
    let own = user.password_locks.iter().find(|it| it.source == source)?;
    locked_until_ms(own.lock, now_ms)
}

/// Like [`password_locked_until_ms`], for authenticator app codes.
pub fn code_locked_until_ms(user: &User, source: Option<GuessSource>, now_ms: u64) -> Option<u64> {
    if source.is_some_and(|source| source.is_panel) {
        locked_until_ms(user.panel_code_lock, now_ms)
    } else {
        locked_until_ms(user.code_lock, now_ms)
    }
}

/// Returns when the last of a user's active locks ends, across all sources.
pub fn latest_lock_end_ms(user: &User, now_ms: u64) -> Option<u64> {
    let source_locks = user.password_locks.iter().map(|it| it.lock);
    let all = source_locks.chain([user.password_lock, user.code_lock, user.panel_code_lock]);
    all.filter_map(|lock| locked_until_ms(lock, now_ms)).max()
}

/// Handles a correct password. Rejects it while the source is locked, and otherwise clears the
/// source's failures.
pub(super) fn accept_password(
    user: &mut User,
    source: Option<GuessSource>,
    now_ms: u64,
) -> Result<(), UserRejection> {
    let Some(source) = source else {
        return check_unlocked(user.password_lock.take(), now_ms);
    };
    if let Some(until_ms) = password_locked_until_ms(user, Some(source), now_ms) {
        return Err(UserRejection::Locked { until_ms });
    }
    user.password_locks.retain(|it| it.source != Some(source));
    Ok(())
}

/// Like [`accept_password`], for a correct code.
pub(super) fn accept_code(
    user: &mut User,
    source: Option<GuessSource>,
    now_ms: u64,
) -> Result<(), UserRejection> {
    check_unlocked(code_lock(user, source).take(), now_ms)
}

/// Records the source of a successful login.
pub(super) fn remember_source(user: &mut User, source: Option<GuessSource>) {
    if let Some(GuessSource { id, .. }) = source {
        user.known_sources.retain(|known| *known != id);
        user.known_sources.push(id);
        if user.known_sources.len() > KNOWN_SOURCES_MAX {
            user.known_sources.remove(0);
        }
    }
}

/// Counts a wrong code against a lock that is not the account's own.
pub(super) fn count_wrong_code(lock: &mut Option<Lock>, now_ms: u64) -> Result<(), UserRejection> {
    count_failure(lock, now_ms, CODE_DELAY_MAX_MS).map(drop)
}

pub(crate) fn clear_passwords(user: &mut User) {
    user.password_lock = None;
    user.password_locks.clear();
}

pub(crate) fn record_failure(
    draft: &mut Draft<'_>,
    command: &RecordFailedLogin,
) -> Result<Outcome, CommandError> {
    let now_ms = draft.time_ms;
    let mut user = store::find(draft, command.user_id)?;
    let should_warn = if command.is_code {
        // A session can neither clear nor fill the lock of a reset, so it cannot help a guesser or
        // keep the owner from reverting to the former app.
        let lock = match user.former_factors.as_mut().filter(|_| command.is_former_app) {
            Some(former) => &mut former.reset_code_lock,
            None => code_lock(&mut user, command.source),
        };
        count_failure(lock, now_ms, CODE_DELAY_MAX_MS)?.failures == FREE_FAILURES + 1
    } else {
        let lock = password_lock(&mut user, command.source, now_ms);
        lock.take_if(|lock| is_expired(lock, now_ms));
        let lock = count_failure(lock, now_ms, PASSWORD_DELAY_MAX_MS)?;
        let is_last = lock.failures == PASSWORD_FAILURES_MAX;
        if is_last {
            lock.until_ms = now_ms.saturating_add(PASSWORD_LOCK_MS);
        }
        // Unauthenticated attackers must not exhaust the daily quota of security notifications.
        is_last
            && (!draft.has_rule(Rule::MessageQuotas)?
                || LOCK_WARNINGS.try_take(draft, &user.id.to_be_bytes())?)
    };
    store::save(draft, &user)?;
    if should_warn {
        warn(draft, &user, SecurityEvent::Locked)?;
    }
    Ok(Outcome::Done)
}

fn locked_until_ms(lock: Option<Lock>, now_ms: u64) -> Option<u64> {
    lock.map(|lock| lock.until_ms).filter(|until_ms| *until_ms > now_ms)
}

fn is_expired(lock: &Lock, now_ms: u64) -> bool {
    let is_old = now_ms.saturating_sub(lock.since_ms) >= HOUR_MS;
    lock.until_ms <= now_ms && (is_old || lock.failures >= PASSWORD_FAILURES_MAX)
}

fn is_live(entry: &SourceLock, now_ms: u64) -> bool {
    entry.lock.is_some_and(|lock| !is_expired(&lock, now_ms))
}

/// Returns the source itself, or the shared source that represents all further unknown sources on
/// its listener.
fn effective_source(user: &User, source: GuessSource, now_ms: u64) -> GuessSource {
    let live = user.password_locks.iter().filter(|it| is_live(it, now_ms));
    let guessing = live.filter_map(|it| it.source);
    let guessing: Vec<_> = guessing.filter(|it| it.is_panel == source.is_panel).collect();
    let has_own = guessing.len() < SOURCES_MAX
        || guessing.contains(&source)
        || user.known_sources.contains(&source.id)
        || user.credentials.iter().any(|it| it.id == source.id);
    GuessSource { id: if has_own { source.id } else { 0 }, ..source }
}

fn password_lock(user: &mut User, source: Option<GuessSource>, now_ms: u64) -> &mut Option<Lock> {
    let Some(source) = source else {
        return &mut user.password_lock;
    };
    let source = Some(effective_source(user, source, now_ms));
    let locks = &mut user.password_locks;
    locks.retain(|it| is_live(it, now_ms));
    let position = locks.iter().position(|it| it.source == source);
    let position = position.unwrap_or_else(|| {
        locks.push(SourceLock { source, lock: None });
        locks.len() - 1
    });
    &mut locks[position].lock
}

fn code_lock(user: &mut User, source: Option<GuessSource>) -> &mut Option<Lock> {
    if source.is_some_and(|source| source.is_panel) {
        &mut user.panel_code_lock
    } else {
        &mut user.code_lock
    }
}

/// Counts a failure. After the free failures, the delay starts at one second and doubles each time.
fn count_failure(
    lock: &mut Option<Lock>,
    now_ms: u64,
    delay_max_ms: u64,
) -> Result<&mut Lock, UserRejection> {
    check_unlocked(*lock, now_ms)?;
    let lock = lock.get_or_insert(Lock { since_ms: now_ms, ..Lock::default() });
    if let Some(doublings) = lock.failures.checked_sub(FREE_FAILURES) {
        let delay_ms = 2_u64.saturating_pow(doublings).saturating_mul(1_000);
        lock.until_ms = now_ms.saturating_add(delay_ms.min(delay_max_ms));
    }
    lock.failures = lock.failures.saturating_add(1);
    Ok(lock)
}

fn check_unlocked(lock: Option<Lock>, now_ms: u64) -> Result<(), UserRejection> {
    match locked_until_ms(lock, now_ms) {
        Some(until_ms) => Err(UserRejection::Locked { until_ms }),
        None => Ok(()),
    }
}
