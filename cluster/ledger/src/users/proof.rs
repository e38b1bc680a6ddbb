//! Logging in: which factors are enough, that each counts once, and what wrong guesses cost.
//!
//! Only what can be guessed is ever locked. Passkeys, recovery codes and open sessions go on to work.

use raftpool_proto::ledger::{Lock, User};

use super::{credentials, store};
use crate::check::invalid;
use crate::command::{Fact, LogIn, NoteFailedLogIn, NoticeKind, PasskeyUse, Proof, SecurityEvent};
use crate::draft::Draft;
use crate::notices::outbox::{tell, warn};
use crate::quota::HOUR_MS;
use crate::stop::Stop;
use crate::{Outcome, UserRejection};

/// Wrong guesses that cost no time.
const FREE_FAILURES: u32 = 5;
/// So many wrong passwords within an hour lock the password.
const PASSWORD_FAILURES_MAX: u32 = 20;
const PASSWORD_DELAY_MAX_MS: u64 = 60_000;
const PASSWORD_LOCK_MS: u64 = 15 * 60_000;
/// A code has six digits, and who guesses it has the password: four tries a day in the end.
const CODE_DELAY_MAX_MS: u64 = 6 * HOUR_MS;

/// Whether the password alone is not enough.
pub fn has_second_factor(user: &User) -> bool {
    !user.sealed_totp.is_empty() || !user.passkeys.is_empty()
}

/// When a secret may be tried again; none when it may now.
pub fn locked_until_ms(lock: Option<Lock>, now_ms: u64) -> Option<u64> {
    lock.map(|lock| lock.until_ms)
        .filter(|until_ms| *until_ms > now_ms)
}

pub(crate) fn log_in(books: &mut Draft<'_>, command: &LogIn) -> Result<Outcome, Stop> {
    let session = command
        .session
        .as_ref()
        .ok_or_else(|| invalid("session", "is missing"))?;
    let proof = command.proof.as_ref().ok_or(UserRejection::ProofRefused)?;
    let mut user = store::find(books, command.user_id)?;
    if credentials::has(&user, session) {
        return Ok(Outcome::Done);
    }
    prove(&mut user, proof, books.time_ms)?;
    store::check_active(&user)?;
    credentials::open_session(books, &mut user, session)?;
    user.active_at_ms = books.time_ms;
    store::save(books, &user)?;
    let fact = Fact {
        kind: NoticeKind::NewLogIn.into(),
        text: session.label.clone(),
        ..Fact::default()
    };
    tell(books, &user, fact)?;
    Ok(Outcome::Done)
}

/// Refuses a proof that is not enough, and uses up what counts once.
pub(super) fn prove(user: &mut User, proof: &Proof, now_ms: u64) -> Result<(), UserRejection> {
    if proof.secrets_version != user.secrets_version {
        return Err(UserRejection::SecretsChanged);
    }
    if proof.has_password {
        check_unlocked(user.password_lock.take(), now_ms)?;
    } else if !proof
        .passkey
        .as_ref()
        .is_some_and(|used| used.is_user_verified)
    {
        return Err(UserRejection::ProofRefused);
    }
    prove_second_factor(user, proof, now_ms)
}

/// The same for the second factor alone.
pub(super) fn prove_second_factor(
    user: &mut User,
    proof: &Proof,
    now_ms: u64,
) -> Result<(), UserRejection> {
    let mut is_proved = !has_second_factor(user);
    if proof.totp_step > 0 {
        check_unlocked(user.code_lock.take(), now_ms)?;
        if user.sealed_totp.is_empty() || proof.totp_step <= user.totp_step {
            return Err(UserRejection::ProofRefused);
        }
        user.totp_step = proof.totp_step;
        is_proved = true;
    }
    if !proof.recovery_code_hash.is_empty() {
        let codes = &mut user.recovery_code_hashes;
        if !codes.contains(&proof.recovery_code_hash) {
            return Err(UserRejection::ProofRefused);
        }
        codes.retain(|code| *code != proof.recovery_code_hash);
        is_proved = true;
    }
    if let Some(used) = &proof.passkey {
        use_passkey(user, used)?;
        is_proved = true;
    }
    is_proved
        .then_some(())
        .ok_or(UserRejection::SecondFactorNeeded)
}

fn use_passkey(user: &mut User, used: &PasskeyUse) -> Result<(), UserRejection> {
    let known = user
        .passkeys
        .iter_mut()
        .find(|each| each.credential_id == used.credential_id);
    let known = known.ok_or(UserRejection::ProofRefused)?;
    // Passkeys that are synchronized between devices always say 0.
    let is_copy = known.sign_count > 0 && used.sign_count <= known.sign_count;
    if is_copy || used.challenged_at_ms <= known.challenged_at_ms {
        return Err(UserRejection::ProofRefused);
    }
    known.sign_count = used.sign_count;
    known.challenged_at_ms = used.challenged_at_ms;
    Ok(())
}

pub(crate) fn note_failure(
    books: &mut Draft<'_>,
    command: &NoteFailedLogIn,
) -> Result<Outcome, Stop> {
    let now_ms = books.time_ms;
    let mut user = store::find(books, command.user_id)?;
    let is_alarming = if command.is_code {
        fail(&mut user.code_lock, now_ms, CODE_DELAY_MAX_MS)?.failures == FREE_FAILURES + 1
    } else {
        user.password_lock.take_if(|lock| {
            let is_old = now_ms.saturating_sub(lock.since_ms) >= HOUR_MS;
            lock.until_ms <= now_ms && (is_old || lock.failures >= PASSWORD_FAILURES_MAX)
        });
        let lock = fail(&mut user.password_lock, now_ms, PASSWORD_DELAY_MAX_MS)?;
        let is_last = lock.failures == PASSWORD_FAILURES_MAX;
        if is_last {
            lock.until_ms = now_ms.saturating_add(PASSWORD_LOCK_MS);
        }
        is_last
    };
    store::save(books, &user)?;
    if is_alarming {
        warn(books, &user, SecurityEvent::Locked)?;
    }
    Ok(Outcome::Done)
}

/// Counts a wrong guess; beyond the free ones the delay begins at a second and doubles.
fn fail(
    lock: &mut Option<Lock>,
    now_ms: u64,
    delay_max_ms: u64,
) -> Result<&mut Lock, UserRejection> {
    check_unlocked(*lock, now_ms)?;
    let lock = lock.get_or_insert(Lock {
        since_ms: now_ms,
        ..Lock::default()
    });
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
