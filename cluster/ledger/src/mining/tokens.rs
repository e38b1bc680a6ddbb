//! Mining tokens, which an address can require as its workers' password.
//!
//! A token is 256 random bits encoded as text. The ledger stores only its hash, so neither the
//! state, a snapshot nor the log grants access. The hash is fast: slow hashes protect human-chosen
//! secrets, whereas random tokens cannot be brute-forced at any speed. A slow hash would only let
//! unauthenticated clients load the nodes.
//!
//! Tokens never affect balances: credited work stays credited.

pub(crate) mod verify;
pub(crate) mod view;

use raftpool_proto::command::{CreateToken, RequireToken, RevokeToken};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_hash, check_names, invalid};
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::{add, subtract};
use crate::storage::error::CommandError;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;
use crate::storage::{key, text};

/// Prefix that makes a token recognizable to people and tools.
pub const TOKEN_PREFIX: &str = "rpt_";
pub const TOKENS_PER_MINER_MAX: u64 = 32;
pub const TOKEN_LABEL_BYTES_MAX: usize = 64;
/// Number of trailing characters of a token that are stored in plain text.
pub const TOKEN_ENDING_BYTES_MAX: usize = 4;
/// Number of leading hash bytes that form a token's ID.
pub const TOKEN_ID_BYTES: usize = 8;

/// Domain separation context for token hashes.
const HASH_CONTEXT: &str = "raftpool 2026-11 miner's token";

/// Returns the hash under which a token is stored.
pub fn token_hash(token: &str) -> [u8; 32] {
    blake3::derive_key(HASH_CONTEXT, token.as_bytes())
}

/// Returns the ID of the token with this hash.
pub fn token_id(hash: &[u8; 32]) -> [u8; TOKEN_ID_BYTES] {
    let mut id = [0; TOKEN_ID_BYTES];
    id.copy_from_slice(&hash[..TOKEN_ID_BYTES]);
    id
}

pub(crate) fn create(
    draft: &mut Draft<'_>,
    command: &CreateToken,
) -> Result<Outcome, CommandError> {
    check_create(draft, command)?;
    let id = &command.token_hash[..TOKEN_ID_BYTES];
    let token_key = key::token(&command.miner, id);
    if let Some(known) = draft.get(&token_key)? {
        // A retry after a lost response. A collision of 64-bit IDs is very unlikely, but a
        // different token must not be mistaken for a retry.
        return if known.hash == command.token_hash {
            Ok(Outcome::Done)
        } else {
            Err(invalid("token_hash", "has the same ID as an existing token: create a new token")
                .into())
        };
    }
    change_rule(draft, &command.miner, |rule| {
        if rule.tokens >= TOKENS_PER_MINER_MAX {
            let tokens_max = TOKENS_PER_MINER_MAX;
            return Err(Rejection::TooManyTokens { tokens_max }.into());
        }
        rule.tokens = add(rule.tokens, 1, "number of tokens")?;
        Ok(())
    })?;
    let token = row::Token {
        hash: command.token_hash.clone(),
        ending: command.ending.clone(),
        label: command.label.clone(),
        worker: command.worker.clone(),
        expires_at_ms: command.expires_at_ms,
        made_at_ms: draft.time_ms,
        author: draft.author.to_owned(),
    };
    draft.put(token_key, &token);
    let created = row::TokenCreated {
        miner: command.miner.clone(),
        token_id: id.to_vec(),
        label: command.label.clone(),
    };
    audit(draft, &command.reason, row::audit::Change::TokenCreated(created))?;
    Ok(Outcome::Done)
}

fn check_create(draft: &Draft<'_>, command: &CreateToken) -> Result<(), CommandError> {
    check_names(draft, &command.miner, &command.worker)?;
    check_hash("token_hash", &command.token_hash)?;
    if command.label.len() > TOKEN_LABEL_BYTES_MAX {
        return Err(invalid("label", "must be at most 64 bytes long").into());
    }
    if command.ending.len() > TOKEN_ENDING_BYTES_MAX {
        return Err(invalid("ending", "must be at most 4 bytes long").into());
    }
    check_plain(draft, "label", &command.label)?;
    check_plain(draft, "ending", &command.ending)?;
    check_plain(draft, "worker", &command.worker)?;
    let now_ms = draft.time_ms;
    if command.expires_at_ms != 0 && command.expires_at_ms <= now_ms {
        let problem = format!("must be later than the current ledger time ({now_ms})");
        return Err(invalid("expires_at_ms", problem).into());
    }
    Ok(())
}

/// Rejects a name or label that is not plain text, once the version that introduced the rule is
/// finalized.
pub(crate) fn check_plain(
    draft: &Draft<'_>,
    field: &'static str,
    name: &str,
) -> Result<(), CommandError> {
    if text::is_plain(name) || !draft.has_rule(Rule::PlainText)? {
        return Ok(());
    }
    let problem = "must be a single line without invisible or text-direction control characters";
    Err(invalid(field, problem).into())
}

pub(crate) fn revoke(
    draft: &mut Draft<'_>,
    command: &RevokeToken,
) -> Result<Outcome, CommandError> {
    check_address(draft, "miner", &command.miner)?;
    if command.token_id.len() != TOKEN_ID_BYTES {
        return Err(invalid("token_id", "must be 8 bytes long").into());
    }
    let token_key = key::token(&command.miner, &command.token_id);
    let Some(token) = draft.get(&token_key)? else {
        return Err(Rejection::UnknownToken(hex::encode(&command.token_id)).into());
    };
    change_rule(draft, &command.miner, |rule| {
        rule.tokens = subtract(rule.tokens, 1, "number of tokens")?;
        Ok(())
    })?;
    draft.delete(token_key);
    let revoked = row::TokenRevoked {
        miner: command.miner.clone(),
        token_id: command.token_id.clone(),
        label: token.label,
    };
    audit(draft, &command.reason, row::audit::Change::TokenRevoked(revoked))?;
    Ok(Outcome::Done)
}

pub(crate) fn require(
    draft: &mut Draft<'_>,
    command: &RequireToken,
) -> Result<Outcome, CommandError> {
    check_address(draft, "miner", &command.miner)?;
    change_rule(draft, &command.miner, |rule| {
        rule.is_required = command.is_required;
        Ok(())
    })?;
    let required =
        row::TokenRequired { miner: command.miner.clone(), is_required: command.is_required };
    audit(draft, &command.reason, row::audit::Change::TokenRequired(required))?;
    Ok(Outcome::Done)
}

/// Updates an address's token rule and records the change index, so that nodes recheck their
/// connections.
fn change_rule(
    draft: &mut Draft<'_>,
    miner: &str,
    change: impl FnOnce(&mut row::TokenRule) -> Result<(), CommandError>,
) -> Result<(), CommandError> {
    let rule_key = key::token_rule(miner);
    let mut rule = draft.get_or_default(&rule_key)?;
    change(&mut rule)?;
    if rule == row::TokenRule::default() {
        draft.delete(rule_key);
    } else {
        draft.put(rule_key, &rule);
    }
    let changed_index = draft.entry.index;
    draft.put(key::tokens_head(), &row::TokensHead { changed_index });
    Ok(())
}
