//! Tracks an account's recent changes to the settings of its addresses, so that securing the
//! account can revert them.
//!
//! The daily quota on such changes bounds the length of the list.

use std::collections::BTreeMap;

use raftpool_proto::command::{
    ChangeByOwner, CreateToken, RequireToken, RevokeToken, Scheme, SetMinerPreferences,
};
use raftpool_proto::ledger::{AddressTerms, TermsChange, User};

use super::recovery_methods::remove_expired;
use crate::accounting::draft::Draft;
use crate::accounting::settings::is_offered;
use crate::mining::tokens::{self, TOKEN_ID_BYTES};
use crate::payments::miner_settings;
use crate::recipients::policy::{DELAY_MS, Subject};
use crate::recipients::user_records::store;
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::version::Rule;

const REASON: &str = "reverted by securing the account";

/// Records a change before it is applied, if it comes from an account session.
pub(crate) fn record(draft: &mut Draft<'_>, command: &ChangeByOwner) -> Result<(), CommandError> {
    if Subject::of_owner_change(command).is_none() || !draft.has_rule(Rule::SecuredAccounts)? {
        return Ok(());
    }
    let miner = &command.miner;
    let now_ms = draft.time_ms;
    let Some((mut user, _)) = draft.view().authenticate(&command.session_hash, now_ms)? else {
        return Ok(());
    };
    let before = current_settings(draft, miner)?;
    let threshold_atomic = command.payout_threshold_atomic;
    let after = AddressTerms {
        payout_threshold_atomic: threshold_atomic.unwrap_or(before.payout_threshold_atomic),
        scheme: command.scheme.unwrap_or(before.scheme),
        is_token_required: command.is_token_required.unwrap_or(before.is_token_required),
    };
    let token = command.token.as_ref();
    let created_token_id = match token.and_then(|it| it.token_hash.get(..TOKEN_ID_BYTES)) {
        Some(id) if draft.get(&key::token(miner, id))?.is_none() => id.to_vec(),
        _ => Vec::new(),
    };
    let revoked = draft.get(&key::token(miner, &command.revoked_token_id))?;
    remove_expired(&mut user, now_ms);
    user.terms_changes.push(TermsChange {
        miner: miner.clone(),
        coin: draft.coin.id.field(),
        until_ms: now_ms.saturating_add(DELAY_MS),
        before: Some(before),
        after: Some(after),
        created_token_id,
        revoked_token: revoked.map(|token| CreateToken {
            miner: miner.clone(),
            token_hash: token.hash,
            ending: token.ending,
            label: token.label,
            worker: token.worker,
            expires_at_ms: token.expires_at_ms,
            reason: REASON.into(),
        }),
    });
    store::save(draft, &user)
}

/// Reverts the recorded changes in every coin. An address is skipped if its wallet has since evicted the
/// account or signed for another one.
pub(super) fn revert(draft: &mut Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    let mut by_address: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for change in std::mem::take(&mut user.terms_changes).into_iter().rev() {
        let address = (change.coin, change.miner.clone());
        by_address.entry(address).or_default().push(change);
    }
    for ((coin, miner), changes) in by_address {
        let is_own = match draft.get(&key::owning_user(&miner))? {
            Some(owner) => owner.number == user.id,
            None => user.former_addresses.iter().any(|it| it.miner == miner),
        };
        if is_own {
            draft.in_coin(CoinId::new(coin), |draft| revert_address(draft, &miner, &changes))?;
        }
    }
    Ok(())
}

/// `changes` are ordered newest first.
fn revert_address(
    draft: &mut Draft<'_>,
    miner: &str,
    changes: &[TermsChange],
) -> Result<(), CommandError> {
    let current = current_settings(draft, miner)?;
    let mut target = current;
    for change in changes {
        undo(&mut target, change);
        if !change.created_token_id.is_empty() {
            let revoke = RevokeToken {
                miner: miner.to_owned(),
                token_id: change.created_token_id.clone(),
                reason: REASON.into(),
            };
            ignore_rejection(tokens::revoke(draft, &revoke))?;
        }
        if let Some(token) = &change.revoked_token {
            ignore_rejection(tokens::create(draft, token))?;
        }
    }
    if target.is_token_required != current.is_token_required {
        let rule = RequireToken {
            miner: miner.to_owned(),
            is_required: target.is_token_required,
            reason: REASON.into(),
        };
        tokens::require(draft, &rule)?;
    }
    let preferences = |it: AddressTerms| (it.payout_threshold_atomic, it.scheme);
    if preferences(target) != preferences(current) {
        set_preferences(draft, miner, target)?;
    }
    Ok(())
}

/// Reverts one change, keeping any value that the wallet or an operator has changed since.
fn undo(terms: &mut AddressTerms, change: &TermsChange) {
    let before = change.before.unwrap_or_default();
    let after = change.after.unwrap_or_default();
    if terms.payout_threshold_atomic == after.payout_threshold_atomic {
        terms.payout_threshold_atomic = before.payout_threshold_atomic;
    }
    if terms.scheme == after.scheme {
        terms.scheme = before.scheme;
    }
    if terms.is_token_required == after.is_token_required {
        terms.is_token_required = before.is_token_required;
    }
}

/// Restores preferences, substituting the pool's default for any value that is no longer allowed.
fn set_preferences(
    draft: &mut Draft<'_>,
    miner: &str,
    target: AddressTerms,
) -> Result<(), CommandError> {
    let settings = draft.get_or_default(&key::settings())?;
    let threshold_atomic = Some(target.payout_threshold_atomic)
        .filter(|atomic| *atomic >= settings.payout_threshold_atomic);
    let scheme = Some(target.scheme()).filter(|scheme| is_offered(&settings, *scheme));
    let preferences = SetMinerPreferences {
        miner: miner.to_owned(),
        payout_threshold_atomic: threshold_atomic.unwrap_or(0),
        scheme: scheme.unwrap_or(Scheme::Unspecified).into(),
        reason: REASON.into(),
        ..SetMinerPreferences::default()
    };
    ignore_rejection(miner_settings::prefer(draft, &settings, &preferences))
}

/// Ignores a rejection, so that a step that is no longer possible, such as restoring an expired
/// token, cannot block securing. This is safe because each step validates before it writes.
fn ignore_rejection(result: Result<Outcome, CommandError>) -> Result<(), CommandError> {
    match result {
        Ok(_) | Err(CommandError::Rejected(_)) => Ok(()),
        Err(fatal) => Err(fatal),
    }
}

fn current_settings(draft: &Draft<'_>, miner: &str) -> Result<AddressTerms, CommandError> {
    let preferences = draft.get_or_default(&key::preferences(miner))?;
    Ok(AddressTerms {
        payout_threshold_atomic: preferences.payout_threshold_atomic,
        scheme: preferences.scheme,
        is_token_required: draft.get_or_default(&key::token_rule(miner))?.is_required,
    })
}
