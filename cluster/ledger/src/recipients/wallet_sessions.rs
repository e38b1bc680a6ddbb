//! Sessions of address owners, and the limits on their changes.
//!
//! An address needs no account or password. Its owner signs a challenge from the pool with the
//! wallet's key. A node verifies the signature and proposes a session, which all nodes identify by
//! its hash. Each change names its session and is validated at its position in the log, so an ended
//! session is invalid on every node.
//!
//! No change by an owner moves funds to another address. Changes are limited, because those that
//! concern funds stay in the audit log permanently. The limit per session keeps a stolen session
//! from using up the changes that the owner needs to undo the damage. The daily limit exceeds the
//! total of all sessions that can be open at once. Closing a session is never counted.
//!
//! Rules introduced in command version 3 apply once that version is finalized.

pub(crate) mod view;

use raftpool_proto::command::{CloseOwnerSession, OpenOwnerSession};
use raftpool_proto::ledger as row;

use crate::accounting::check::{check_address, check_hash, check_known, invalid};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

/// Prefix of every session token, which makes it recognizable to people and tools.
pub const SESSION_PREFIX: &str = "rps_";
/// Maximum lifetime of a session.
pub const SESSION_TIME_MAX_MS: u64 = 3_600_000;
/// Maximum number of open sessions per address. Before version 3, closed but unexpired sessions
/// also counted.
pub const SESSIONS_MAX: u64 = 8;
/// Maximum number of unexpired sessions per address, including closed ones. Their challenges are
/// kept until expiry to prevent reuse.
pub const SESSIONS_KEPT_MAX: u64 = 64;
pub const CHALLENGE_BYTES: usize = 16;
/// Maximum number of changes per session.
pub const CHANGES_PER_SESSION_MAX: u64 = 200;
/// Maximum number of changes per address and UTC day of ledger time. Exceeds the total of all
/// sessions that can be open at once.
pub const CHANGES_PER_DAY_MAX: u64 = (SESSIONS_MAX + 2) * CHANGES_PER_SESSION_MAX;
/// Maximum length of a worker label.
pub const LABEL_BYTES_MAX: usize = 64;

/// Domain separation context for session hashes.
const HASH_CONTEXT: &str = "raftpool 2026-11 owner's session";

/// Returns the hash that identifies a session.
pub fn session_hash(session: &str) -> [u8; 32] {
    blake3::derive_key(HASH_CONTEXT, session.as_bytes())
}

/// Opens a session and removes expired ones.
pub(crate) fn open(
    draft: &mut Draft<'_>,
    command: &OpenOwnerSession,
) -> Result<Outcome, CommandError> {
    if draft.has_rule(Rule::Promoters)? {
        // The signature already rules out a mistyped address.
        check_address(draft, "miner", &command.miner)?;
    } else {
        check_known(draft, &command.miner)?;
    }
    check_hash("session_hash", &command.session_hash)?;
    if command.challenge.len() != CHALLENGE_BYTES {
        return Err(invalid("challenge", "must be 16 bytes long").into());
    }
    let mut owner = load_owner(draft, &command.miner)?;
    let now_ms = draft.time_ms;
    owner.sessions.retain(|known| known.expires_at_ms > now_ms);
    let same = |known: &&row::OwnerSession| known.challenge == command.challenge;
    if let Some(known) = owner.sessions.iter().find(same) {
        // The same session is a retry after a lost response. Anything else reuses the challenge.
        return if known.hash == command.session_hash && !known.is_closed {
            Ok(Outcome::Done)
        } else {
            Err(Rejection::ChallengeUsed.into())
        };
    }
    let is_in_time = command.expires_at_ms > now_ms
        && command.expires_at_ms <= now_ms.saturating_add(SESSION_TIME_MAX_MS);
    if !is_in_time {
        let problem = format!("must be within one hour after the current ledger time ({now_ms})");
        return Err(invalid("expires_at_ms", problem).into());
    }
    check_session_limit(&owner, draft.has_rule(Rule::SessionLimits)?)?;
    owner.sessions.push(row::OwnerSession {
        hash: command.session_hash.clone(),
        challenge: command.challenge.clone(),
        expires_at_ms: command.expires_at_ms,
        is_closed: false,
        changes: 0,
    });
    draft.put(key::owner(&command.miner), &owner);
    Ok(Outcome::Done)
}

fn check_session_limit(owner: &row::Owner, counts_open: bool) -> Result<(), Rejection> {
    let kept = owner.sessions.len() as u64;
    let open = owner.sessions.iter().filter(|known| !known.is_closed).count() as u64;
    let full = |sessions_max| Err(Rejection::TooManyOwnerSessions { sessions_max });
    if counts_open && kept >= SESSIONS_KEPT_MAX {
        return full(SESSIONS_KEPT_MAX);
    }
    let counted = if counts_open { open } else { kept };
    if counted >= SESSIONS_MAX { full(SESSIONS_MAX) } else { Ok(()) }
}

/// Closes all open sessions and returns whether there were any.
pub(crate) fn close_all(owner: &mut row::Owner, now_ms: u64) -> bool {
    let is_open = |known: &&mut row::OwnerSession| !known.is_closed && known.expires_at_ms > now_ms;
    let mut is_changed = false;
    for session in owner.sessions.iter_mut().filter(is_open) {
        session.is_closed = true;
        is_changed = true;
    }
    is_changed
}

/// Closes a session. Its challenge is kept until the session would have expired, to prevent reuse.
pub(crate) fn close(
    draft: &mut Draft<'_>,
    command: &CloseOwnerSession,
) -> Result<Outcome, CommandError> {
    let mut owner = load_owner(draft, &command.miner)?;
    if !is_open(&owner, &command.session_hash, draft.time_ms) {
        return Err(Rejection::OwnerSessionExpired.into());
    }
    for session in &mut owner.sessions {
        session.is_closed |= session.hash == command.session_hash;
    }
    // No account has accepted a signature of an address without a record, so none can be replayed,
    // and nothing would limit the number of such addresses.
    if owner.sessions.iter().all(|session| session.is_closed)
        && draft.has_rule(Rule::Promoters)?
        && draft.get(&key::miner(&command.miner))?.is_none()
    {
        draft.delete(key::owner(&command.miner));
    } else {
        draft.put(key::owner(&command.miner), &owner);
    }
    Ok(Outcome::Done)
}

/// Consumes a signed challenge by recording it as an already closed session.
pub(crate) fn use_challenge(
    draft: &mut Draft<'_>,
    miner: &str,
    challenge: &[u8],
) -> Result<(), CommandError> {
    let miner = miner.to_owned();
    let session_hash = vec![0; 32];
    let opening = OpenOwnerSession {
        miner: miner.clone(),
        session_hash: session_hash.clone(),
        challenge: challenge.to_vec(),
        expires_at_ms: draft.time_ms.saturating_add(SESSION_TIME_MAX_MS),
    };
    open(draft, &opening)?;
    let closing = CloseOwnerSession { miner, session_hash };
    close(draft, &closing).map(drop)
}

pub(crate) fn is_open(owner: &row::Owner, session_hash: &[u8], now_ms: u64) -> bool {
    expires_at_ms(owner, session_hash, now_ms).is_some()
}

/// Returns the expiry time of the open session with this hash. The comparison need not be
/// constant-time: an attacker must guess the random token, and timing reveals only a prefix of its
/// hash.
pub(crate) fn expires_at_ms(owner: &row::Owner, hash: &[u8], now_ms: u64) -> Option<u64> {
    let is_match = |known: &&row::OwnerSession| {
        known.hash == hash && !known.is_closed && known.expires_at_ms > now_ms
    };
    let session = owner.sessions.iter().find(is_match);
    session.map(|session| session.expires_at_ms)
}

pub(crate) fn load_owner(draft: &Draft<'_>, miner: &str) -> Result<row::Owner, CommandError> {
    Ok(draft.get_or_default(&key::owner(miner))?)
}

#[cfg(test)]
mod tests;
