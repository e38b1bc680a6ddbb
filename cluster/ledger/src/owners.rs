//! Owners: whoever has proved that an address is theirs, and what they may change.
//!
//! An address needs no account and no password. Its owner signs a text of the pool with the wallet's
//! key; a node checks the signature and proposes a session, which every node knows by its hash. A
//! change names its session and is judged here, at its place in the log, so that a session that is
//! over somewhere is over everywhere.
//!
//! Nothing an owner changes moves its money to another address. Changes are counted, because what
//! concerns money is kept for ever beside the operators' changes: those of each session, so that who
//! has got hold of one cannot use up what its owner needs to undo it, and those of each day, of which
//! the sessions that can be open at a time leave some over. Closing one is never counted.
//!
//! Rules that came with version 3 of the commands hold from its finalizing on.

pub(crate) mod view;

use raftpool_proto::ledger as row;

use crate::arithmetic::add;
use crate::check::{check_hash, invalid};
use crate::command::{
    ChangeByOwner, CloseOwnerSession, MakeToken, OpenOwnerSession, RequireToken, RevokeToken,
    SecurityEvent, SetMinerPreferences, Settings, WorkerLabel,
};
use crate::draft::Draft;
use crate::incentives::referrals;
use crate::stop::Stop;
use crate::terms::{self, check_known};
use crate::users::policy;
use crate::version::is_finalized;
use crate::{Outcome, Rejection, key, tokens, users};

/// What every session begins with, so that people and programs see what it is.
pub const SESSION_PREFIX: &str = "rps_";
/// Longest time from the opening of a session to its end.
pub const SESSION_TIME_MAX_MS: u64 = 3_600_000;
/// Most open sessions of an address; before version 3 closed ones whose end has not come counted too.
pub const SESSIONS_MAX: u64 = 8;
/// Most sessions of an address whose end has not come, closed ones included: their challenges are
/// kept that long, so that none opens another one.
pub const SESSIONS_KEPT_MAX: u64 = 64;
/// Bytes of a challenge.
pub const CHALLENGE_BYTES: usize = 16;
/// Most changes with one session.
pub const CHANGES_PER_SESSION_MAX: u64 = 200;
/// Most changes of an address on one day (UTC, by the ledger's time): more than all sessions that are
/// open at a time can make.
pub const CHANGES_PER_DAY_MAX: u64 = (SESSIONS_MAX + 2) * CHANGES_PER_SESSION_MAX;
/// The same before version 3, when they were not counted by session.
const CHANGES_PER_DAY_BEFORE: u64 = 200;
/// Most bytes of a worker's label.
pub const LABEL_BYTES_MAX: usize = 64;

/// What the hash is for; another use of the same bytes has another hash.
const HASH_CONTEXT: &str = "raftpool 2026-11 owner's session";
/// Stands beside what an owner changes.
const REASON: &str = "by the owner of the address";
const DAY_MS: u64 = 86_400_000;

/// The hash a session is known by.
pub fn session_hash(session: &str) -> [u8; 32] {
    blake3::derive_key(HASH_CONTEXT, session.as_bytes())
}

/// Opens a session. Sessions that are over are let go.
pub(crate) fn open(books: &mut Draft<'_>, command: &OpenOwnerSession) -> Result<Outcome, Stop> {
    check_known(books, &command.miner)?;
    check_hash("session_hash", &command.session_hash)?;
    if command.challenge.len() != CHALLENGE_BYTES {
        return Err(invalid("challenge", "must be 16 bytes long").into());
    }
    let mut owner = owner_of(books, &command.miner)?;
    let now_ms = books.time_ms;
    owner.sessions.retain(|known| known.expires_at_ms > now_ms);
    let same = |known: &&row::OwnerSession| known.challenge == command.challenge;
    if let Some(known) = owner.sessions.iter().find(same) {
        // Proposed again after a lost answer, unless the session is another.
        return match known.hash == command.session_hash && !known.is_closed {
            true => Ok(Outcome::Done),
            false => Err(Rejection::ChallengeUsed.into()),
        };
    }
    let is_in_time = command.expires_at_ms > now_ms
        && command.expires_at_ms <= now_ms.saturating_add(SESSION_TIME_MAX_MS);
    if !is_in_time {
        let problem = format!("must be within one hour after the current ledger time ({now_ms})");
        return Err(invalid("expires_at_ms", problem).into());
    }
    check_places(&owner, is_finalized(books, 3)?)?;
    owner.sessions.push(row::OwnerSession {
        hash: command.session_hash.clone(),
        challenge: command.challenge.clone(),
        expires_at_ms: command.expires_at_ms,
        is_closed: false,
        changes: 0,
    });
    books.put(key::owner(&command.miner), &owner);
    Ok(Outcome::Done)
}

/// Refuses when there is no place for another session.
fn check_places(owner: &row::Owner, counts_open: bool) -> Result<(), Rejection> {
    let (kept, open) = (
        owner.sessions.len() as u64,
        owner.sessions.iter().filter(|known| !known.is_closed).count() as u64,
    );
    let full = |sessions_max| Err(Rejection::TooManyOwnerSessions { sessions_max });
    match counts_open {
        true if kept >= SESSIONS_KEPT_MAX => full(SESSIONS_KEPT_MAX),
        true if open >= SESSIONS_MAX => full(SESSIONS_MAX),
        false if kept >= SESSIONS_MAX => full(SESSIONS_MAX),
        _ => Ok(()),
    }
}

/// Closes every session that is open; whether there was one.
pub(crate) fn close_all(owner: &mut row::Owner, now_ms: u64) -> bool {
    let is_open = |known: &&mut row::OwnerSession| !known.is_closed && known.expires_at_ms > now_ms;
    let mut is_changed = false;
    for session in owner.sessions.iter_mut().filter(is_open) {
        session.is_closed = true;
        is_changed = true;
    }
    is_changed
}

/// Closes a session. Its challenge stays until it would have ended, so that it opens no other.
pub(crate) fn close(books: &mut Draft<'_>, command: &CloseOwnerSession) -> Result<Outcome, Stop> {
    let mut owner = owner_of(books, &command.miner)?;
    if !is_open(&owner, &command.session_hash, books.time_ms) {
        return Err(Rejection::OwnerSessionOver.into());
    }
    for session in &mut owner.sessions {
        session.is_closed |= session.hash == command.session_hash;
    }
    books.put(key::owner(&command.miner), &owner);
    Ok(Outcome::Done)
}

/// Uses up a signed challenge by recording it as a session that is already closed.
pub(crate) fn use_challenge(
    ledger: &mut Draft<'_>,
    miner: &str,
    challenge: &[u8],
) -> Result<(), Stop> {
    let (miner, session_hash) = (miner.to_owned(), vec![0; 32]);
    let opening = OpenOwnerSession {
        miner: miner.clone(),
        session_hash: session_hash.clone(),
        challenge: challenge.to_vec(),
        expires_at_ms: ledger.time_ms.saturating_add(SESSION_TIME_MAX_MS),
    };
    open(ledger, &opening)?;
    let closing = CloseOwnerSession { miner, session_hash };
    close(ledger, &closing).map(drop)
}

/// Changes what an owner asks for, all of it or nothing.
pub(crate) fn change(
    books: &mut Draft<'_>,
    settings: &Settings,
    command: &ChangeByOwner,
) -> Result<Outcome, Stop> {
    let miner = &command.miner;
    users::addresses::check_coin(books, miner)?;
    count(books, command)?;
    users::terms_changes::record(books, command)?;
    set_preferences(books, settings, command)?;
    if let Some(is_required) = command.is_token_required {
        let rule = RequireToken { miner: miner.clone(), is_required, reason: REASON.into() };
        tokens::require(books, &rule)?;
    }
    if let Some(label) = &command.label {
        set_label(books, miner, label)?;
    }
    if let Some(token) = &command.token {
        if token.miner != *miner {
            return Err(invalid("token", "must belong to the same address").into());
        }
        let token = MakeToken { reason: REASON.into(), ..(**token).clone() };
        tokens::make(books, &token)?;
    }
    if !command.referral_code.is_empty() {
        referrals::bind(books, settings, miner, &command.referral_code)?;
    }
    if !command.revoked_token_id.is_empty() {
        let token_id = command.revoked_token_id.clone();
        let revoke = RevokeToken { miner: miner.clone(), token_id, reason: REASON.into() };
        tokens::revoke(books, &revoke)?;
    }
    if policy::changes_other_terms(command)
        && let Some(user) = books.view().owning_user(miner)?
    {
        let fact = policy::fact_of(SecurityEvent::TermsChanged, books.coin.id, miner, None);
        policy::report(books, &user, fact)?;
    }
    if command.removes_destination {
        crate::sales::destination::remove_by_owner(books, miner)?;
    }
    if command.evicts_account {
        users::addresses::disown(books, miner, SecurityEvent::Evicted, false)?;
    }
    Ok(Outcome::Done)
}

/// Refuses whoever has no open session or has changed too much today, and counts the change.
fn count(books: &mut Draft<'_>, command: &ChangeByOwner) -> Result<(), Stop> {
    let mut owner = owner_of(books, &command.miner)?;
    if !is_open(&owner, &command.session_hash, books.time_ms) {
        // A user has a count of its own, so that it cannot use up that of who has the wallet.
        users::addresses::count_owners_change(books, command)?;
        if let Some(is_hidden) = command.is_hidden {
            owner.is_hidden = is_hidden;
            books.put(key::owner(&command.miner), &owner);
        }
        return Ok(());
    }
    let day = books.time_ms / DAY_MS;
    if owner.day != day {
        (owner.day, owner.changes) = (day, 0);
    }
    let is_by_session = is_finalized(books, 3)?;
    if is_by_session {
        count_of_session(&mut owner, &command.session_hash)?;
    }
    let changes_max = match is_by_session {
        true => CHANGES_PER_DAY_MAX,
        false => CHANGES_PER_DAY_BEFORE,
    };
    if owner.changes >= changes_max {
        return Err(Rejection::TooManyOwnerChanges { changes_max }.into());
    }
    owner.changes = add(owner.changes, 1, "changes per owner")?;
    if let Some(is_hidden) = command.is_hidden {
        owner.is_hidden = is_hidden;
    }
    books.put(key::owner(&command.miner), &owner);
    Ok(())
}

fn count_of_session(owner: &mut row::Owner, session_hash: &[u8]) -> Result<(), Stop> {
    let mut sessions = owner.sessions.iter_mut();
    let Some(session) = sessions.find(|known| known.hash == session_hash) else {
        return Err(Rejection::OwnerSessionOver.into());
    };
    if session.changes >= CHANGES_PER_SESSION_MAX {
        let changes_max = CHANGES_PER_SESSION_MAX;
        return Err(Rejection::OwnerSessionUsedUp { changes_max }.into());
    }
    session.changes = add(session.changes, 1, "changes per session")?;
    Ok(())
}

/// Whether a session with this hash is open.
fn is_open(owner: &row::Owner, session_hash: &[u8], now_ms: u64) -> bool {
    expires_at_ms(owner, session_hash, now_ms).is_some()
}

/// When an open session with this hash ends. Hashes of random texts need no constant time: whoever
/// tries has to guess the text, of which an early difference of hashes says nothing.
pub(crate) fn expires_at_ms(owner: &row::Owner, hash: &[u8], now_ms: u64) -> Option<u64> {
    let is_this = |known: &&row::OwnerSession| {
        known.hash == hash && !known.is_closed && known.expires_at_ms > now_ms
    };
    let session = owner.sessions.iter().find(is_this);
    session.map(|session| session.expires_at_ms)
}

fn set_preferences(
    books: &mut Draft<'_>,
    settings: &Settings,
    command: &ChangeByOwner,
) -> Result<(), Stop> {
    if command.payout_threshold_atomic.is_none() && command.scheme.is_none() {
        return Ok(());
    }
    let own = books.get_or_default(&key::preferences(&command.miner))?;
    let threshold_atomic = command.payout_threshold_atomic;
    let preferences = SetMinerPreferences {
        miner: command.miner.clone(),
        payout_threshold_atomic: threshold_atomic.unwrap_or(own.payout_threshold_atomic),
        scheme: command.scheme.unwrap_or(own.scheme),
        reason: REASON.into(),
    };
    terms::prefer(books, settings, &preferences)?;
    Ok(())
}

fn set_label(books: &mut Draft<'_>, miner: &str, label: &WorkerLabel) -> Result<(), Stop> {
    let WorkerLabel { worker, label } = label;
    if label.len() > LABEL_BYTES_MAX || label.chars().any(char::is_control) {
        return Err(invalid("label", "must be one line of at most 64 bytes").into());
    }
    tokens::check_plain(books, "label", label)?;
    if books.get(&key::worker(miner, worker))?.is_none() {
        let (miner, worker) = (miner.to_owned(), worker.clone());
        return Err(Rejection::UnknownWorker { miner, worker }.into());
    }
    let label_key = key::label(miner, worker);
    match label.is_empty() {
        true => books.delete(label_key),
        false => books.put(label_key, &row::OwnLabel { label: label.clone() }),
    }
    Ok(())
}

fn owner_of(books: &Draft<'_>, miner: &str) -> Result<row::Owner, Stop> {
    Ok(books.get_or_default(&key::owner(miner))?)
}

#[cfg(test)]
mod tests;
