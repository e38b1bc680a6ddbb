//! Sessions, API tokens and read-only links. Each is a random secret of which the ledger stores
//! only the hash.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_proto::command::{CredentialKind, NewCredential, Role, SecurityEvent};
use raftpool_proto::ledger::{Credential, User};

use super::links;
use crate::accounting::check::{check_hash, require};
use crate::accounting::draft::Draft;
use crate::mining::tokens::TOKEN_ENDING_BYTES_MAX;
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::policy;
use crate::recipients::user_records::check::{check_count, check_label, check_sealed};
use crate::recipients::user_records::is_open;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::text::is_plain;

/// How long after authenticating a session may make sensitive changes.
pub const STEP_UP_MS: u64 = 5 * 60_000;
/// Maximum lifetime of a session.
pub const SESSION_TIME_MAX_MS: u64 = 30 * DAY_MS;
/// Maximum lifetime of an operator panel session.
pub const PANEL_SESSION_TIME_MAX_MS: u64 = 12 * HOUR_MS;
/// Maximum number of sessions of each kind per user.
pub const SESSIONS_MAX: usize = 8;
/// Maximum number of API tokens per user, and separately of links.
pub const TOKENS_MAX: usize = 16;

/// Domain separation context for credential hashes.
const HASH_CONTEXT: &str = "raftpool 2026-12 user's credential";

/// Returns the hash under which a session, token, link or recovery code is stored.
pub fn credential_hash(text: &str) -> [u8; 32] {
    blake3::derive_key(HASH_CONTEXT, text.as_bytes())
}

/// Returns the ID of the credential with this hash.
pub fn credential_id(hash: &[u8]) -> u64 {
    hash.first_chunk().copied().map_or(0, u64::from_be_bytes)
}

/// Returns whether the credential is a session that authenticated recently.
pub fn is_stepped_up(credential: &Credential, now_ms: u64) -> bool {
    is_session(credential) && now_ms.saturating_sub(credential.proved_at_ms) <= STEP_UP_MS
}

pub(crate) fn is_session(credential: &Credential) -> bool {
    matches!(credential.kind(), CredentialKind::Session | CredentialKind::PanelSession)
}

/// Authenticates a command's sender and records the use in the returned user. The caller saves the
/// user.
pub(crate) fn bearer(draft: &Draft<'_>, hash: &[u8]) -> Result<(User, Credential), CommandError> {
    let found = draft.view().authenticate(hash, draft.time_ms)?;
    let (mut user, credential) = found.ok_or(UserRejection::SessionExpired)?;
    user.active_at_ms = draft.time_ms;
    for each in user.credentials.iter_mut().filter(|each| each.hash == hash) {
        each.used_at_ms = draft.time_ms;
    }
    Ok((user, credential))
}

/// Ends all sessions of both kinds, except the one with the ID `kept`.
pub(crate) fn end_sessions(user: &mut User, kept: Option<u64>) {
    user.credentials.retain(|each| !is_session(each) || Some(each.id) == kept);
}

pub(super) fn open_session(
    draft: &Draft<'_>,
    user: &mut User,
    new: &NewCredential,
) -> Result<(), CommandError> {
    let mut session = new_record(draft, user, new)?;
    require(is_session(&session), "kind", "must be a session")?;
    require(new.expires_at_ms > 0, "expires_at_ms", "is required for a session")?;
    let lifetime_ms = match (new.kind(), user.role()) {
        (CredentialKind::PanelSession, Role::None) => {
            return Err(UserRejection::RoleNeeded(Role::Viewer).into());
        }
        (CredentialKind::PanelSession, _) => PANEL_SESSION_TIME_MAX_MS,
        _ => SESSION_TIME_MAX_MS,
    };
    session.expires_at_ms = new.expires_at_ms.min(draft.time_ms.saturating_add(lifetime_ms));
    session.proved_at_ms = draft.time_ms;
    let same_kind = || user.credentials.iter().filter(|each| each.kind == new.kind);
    if same_kind().count() >= SESSIONS_MAX {
        let least_recent = same_kind().min_by_key(|each| each.used_at_ms).map(|each| each.id);
        user.credentials.retain(|each| Some(each.id) != least_recent);
    }
    user.credentials.push(session);
    policy::count_session(draft, user)
}

/// Creates an API token or a read-only link.
pub(super) fn create(
    draft: &mut Draft<'_>,
    user: &mut User,
    new: &NewCredential,
) -> Result<(), CommandError> {
    let is_link = new.kind() == CredentialKind::ReadLink;
    require(is_link || new.kind() == CredentialKind::ApiToken, "kind", "must be a token or link")?;
    if is_stored(user, new) {
        return Ok(());
    }
    let mut credential = new_record(draft, user, new)?;
    credential.is_read_only |= is_link;
    user.credentials.push(credential);
    let same_kind = user.credentials.iter().filter(|each| each.kind == new.kind);
    let (what, event) = if is_link {
        ("links", SecurityEvent::LinkCreated)
    } else {
        ("API tokens", SecurityEvent::TokenCreated)
    };
    check_count(what, same_kind.count(), TOKENS_MAX)?;
    policy::report(draft, user, security_payload(event))
}

/// Returns whether the credential already exists, as on a retry after a lost response.
pub(super) fn is_stored(user: &User, new: &NewCredential) -> bool {
    user.credentials.iter().any(|each| each.hash == new.hash && each.kind == new.kind)
}

/// Validates a new credential and builds its record. Also removes the user's expired credentials.
fn new_record(
    draft: &Draft<'_>,
    user: &mut User,
    new: &NewCredential,
) -> Result<Credential, CommandError> {
    let now_ms = draft.time_ms;
    check_hash("hash", &new.hash)?;
    check_label("label", &new.label)?;
    let is_valid_ending = new.ending.len() <= TOKEN_ENDING_BYTES_MAX && is_plain(&new.ending);
    require(is_valid_ending, "ending", "must be at most 4 bytes of plain text")?;
    require(
        new.expires_at_ms == 0 || new.expires_at_ms > now_ms,
        "expires_at_ms",
        "must be in the future",
    )?;
    if !new.sealed_origin.is_empty() {
        check_sealed("sealed_origin", &new.sealed_origin)?;
    }
    links::check_limit(draft, user, new)?;
    let id = credential_id(&new.hash);
    user.credentials.retain(|each| is_open(each, now_ms));
    if draft.get(&key::credential(&new.hash))?.is_some()
        || user.credentials.iter().any(|each| each.id == id)
    {
        return Err(UserRejection::Exists("credential").into());
    }
    Ok(Credential {
        id,
        kind: new.kind,
        hash: new.hash.clone(),
        label: new.label.clone(),
        ending: new.ending.clone(),
        made_at_ms: now_ms,
        expires_at_ms: new.expires_at_ms,
        idle_ms: new.idle_ms,
        used_at_ms: now_ms,
        proved_at_ms: 0,
        sealed_origin: new.sealed_origin.clone(),
        is_read_only: new.is_read_only,
        limit: new.limit.clone(),
    })
}
