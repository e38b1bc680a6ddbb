//! What wrong guesses cost.
//!
//! Only what can be guessed is ever locked; passkeys, recovery codes and open sessions keep working. Wrong
//! passwords delay their source alone, so a stranger cannot lock the holder out. Beyond [`SOURCES_MAX`]
//! guessing sources, further unknown ones of that listener share a lock, which bounds a distributed attack.

use raftpool_proto::ledger::{Lock, SourceLock, User};

use super::store;
use crate::command::{GuessSource, NoteFailedLogIn, SecurityEvent};
use crate::draft::Draft;
use crate::notices::outbox::warn;
use crate::quota::{HOUR_MS, LOCK_WARNINGS};
use crate::stop::Stop;
use crate::version::has_security;
use crate::{Outcome, UserRejection};

/// Wrong guesses that cost no time.
const FREE_FAILURES: u32 = 5;
/// So many wrong passwords within an hour lock the password.
const PASSWORD_FAILURES_MAX: u32 = 20;
const PASSWORD_DELAY_MAX_MS: u64 = 60_000;
const PASSWORD_LOCK_MS: u64 = 15 * 60_000;
/// A code has six digits, and who guesses it has the password: four tries a day in the end.
const CODE_DELAY_MAX_MS: u64 = 6 * HOUR_MS;
/// Unknown sources of one listener that have a lock of their own.
const SOURCES_MAX: usize = 32;
/// Sources of successful logins that are remembered.
const KNOWN_SOURCES_MAX: usize = 8;

/// When a source may try a password again; none when it may now.
pub fn password_locked_until_ms(
    user: &User,
    source: Option<GuessSource>,
    now_ms: u64,
) -> Option<u64> {
    let Some(source) = source else {
        return locked_until_ms(user.password_lock, now_ms);
    };
    let source = Some(counted_as(user, source, now_ms));
    let own = user.password_locks.iter().find(|it| it.source == source)?;
    locked_until_ms(own.lock, now_ms)
}

/// The same for the code of an authenticator app.
pub fn code_locked_until_ms(user: &User, source: Option<GuessSource>, now_ms: u64) -> Option<u64> {
    match source.is_some_and(|source| source.is_panel) {
        true => locked_until_ms(user.panel_code_lock, now_ms),
        false => locked_until_ms(user.code_lock, now_ms),
    }
}

/// When the last lock of a user ends, whichever source it is for.
pub fn is_locked_until_ms(user: &User, now_ms: u64) -> Option<u64> {
    let of_sources = user.password_locks.iter().map(|it| it.lock);
    let all = of_sources.chain([user.password_lock, user.code_lock, user.panel_code_lock]);
    all.filter_map(|lock| locked_until_ms(lock, now_ms)).max()
}

/// Rejects a right password that has to wait, and otherwise forgets the source's wrong ones.
pub(super) fn pass_password(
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

/// The same for a right code.
pub(super) fn pass_code(
    user: &mut User,
    source: Option<GuessSource>,
    now_ms: u64,
) -> Result<(), UserRejection> {
    check_unlocked(code_lock(user, source).take(), now_ms)
}

/// Notes the source of a successful login.
pub(super) fn remember(user: &mut User, source: Option<GuessSource>) {
    if let Some(GuessSource { id, .. }) = source {
        user.known_sources.retain(|known| *known != id);
        user.known_sources.push(id);
        if user.known_sources.len() > KNOWN_SOURCES_MAX {
            user.known_sources.remove(0);
        }
    }
}

pub(crate) fn clear_passwords(user: &mut User) {
    user.password_lock = None;
    user.password_locks.clear();
}

pub(crate) fn note_failure(
    books: &mut Draft<'_>,
    command: &NoteFailedLogIn,
) -> Result<Outcome, Stop> {
    let now_ms = books.time_ms;
    let mut user = store::find(books, command.user_id)?;
    let is_alarming = if command.is_code {
        let lock = code_lock(&mut user, command.source);
        fail(lock, now_ms, CODE_DELAY_MAX_MS)?.failures == FREE_FAILURES + 1
    } else {
        let lock = password_lock(&mut user, command.source, now_ms);
        lock.take_if(|lock| is_over(lock, now_ms));
        let lock = fail(lock, now_ms, PASSWORD_DELAY_MAX_MS)?;
        let is_last = lock.failures == PASSWORD_FAILURES_MAX;
        if is_last {
            lock.until_ms = now_ms.saturating_add(PASSWORD_LOCK_MS);
        }
        // Strangers must not use up the day's security notifications.
        is_last
            && (!has_security(books)? || LOCK_WARNINGS.try_take(books, &user.id.to_be_bytes())?)
    };
    store::save(books, &user)?;
    if is_alarming {
        warn(books, &user, SecurityEvent::Locked)?;
    }
    Ok(Outcome::Done)
}

fn locked_until_ms(lock: Option<Lock>, now_ms: u64) -> Option<u64> {
    lock.map(|lock| lock.until_ms).filter(|until_ms| *until_ms > now_ms)
}

fn is_over(lock: &Lock, now_ms: u64) -> bool {
    let is_old = now_ms.saturating_sub(lock.since_ms) >= HOUR_MS;
    lock.until_ms <= now_ms && (is_old || lock.failures >= PASSWORD_FAILURES_MAX)
}

fn is_live(entry: &SourceLock, now_ms: u64) -> bool {
    entry.lock.is_some_and(|lock| !is_over(&lock, now_ms))
}

/// The source itself, or the one that stands for all further unknown ones of its listener.
fn counted_as(user: &User, source: GuessSource, now_ms: u64) -> GuessSource {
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
    let source = Some(counted_as(user, source, now_ms));
    let locks = &mut user.password_locks;
    locks.retain(|it| is_live(it, now_ms));
    let place = locks.iter().position(|it| it.source == source);
    let place = place.unwrap_or_else(|| {
        locks.push(SourceLock { source, lock: None });
        locks.len() - 1
    });
    &mut locks[place].lock
}

fn code_lock(user: &mut User, source: Option<GuessSource>) -> &mut Option<Lock> {
    match source.is_some_and(|source| source.is_panel) {
        true => &mut user.panel_code_lock,
        false => &mut user.code_lock,
    }
}

/// Counts a wrong guess; beyond the free ones the delay begins at a second and doubles.
fn fail(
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
