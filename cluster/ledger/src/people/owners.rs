//! An owner's changes to the settings of an address.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{
    ChangeByOwner, CreateToken, RequireToken, RevokeToken, SecurityEvent, SetMinerPreferences,
    Settings, WorkerLabel,
};
use raftpool_proto::ledger as row;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::mining::{retirement, tokens};
use crate::payments::incentives::referrals;
use crate::payments::miner_settings;
use crate::payments::payouts::request;
use crate::people::users;
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::policy;
use crate::recipients::user_records::following::check_coin;
use crate::recipients::wallet_sessions::{
    CHANGES_PER_DAY_MAX, CHANGES_PER_SESSION_MAX, LABEL_BYTES_MAX, is_open, load_owner,
};
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

/// The daily limit before version 3, when changes were not counted per session.
const LEGACY_CHANGES_PER_DAY_MAX: u64 = 200;

/// Audit log reason for an owner's changes.
const REASON: &str = "by the owner of the address";

/// Applies an owner's changes atomically.
pub(crate) fn apply(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ChangeByOwner,
) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    check_coin(draft, miner)?;
    authorize_and_count(draft, command)?;
    users::setting_changes::record(draft, command)?;
    set_preferences(draft, settings, command)?;
    if let Some(is_required) = command.is_token_required {
        let rule = RequireToken { miner: miner.clone(), is_required, reason: REASON.into() };
        tokens::require(draft, &rule)?;
    }
    if let Some(label) = &command.label {
        set_label(draft, miner, label)?;
    }
    if let Some(worker) = &command.retired_worker {
        let worker = draft.view().whole_name(miner, worker)?;
        retirement::retire(draft, miner, &worker)?;
    }
    if let Some(token) = &command.token {
        if token.miner != *miner {
            return Err(invalid("token", "must belong to the same address").into());
        }
        let token = CreateToken { reason: REASON.into(), ..(**token).clone() };
        tokens::create(draft, &token)?;
    }
    if !command.referral_code.is_empty() {
        referrals::bind(draft, settings, miner, &command.referral_code)?;
    }
    if !command.revoked_token_id.is_empty() {
        let token_id = command.revoked_token_id.clone();
        let revoke = RevokeToken { miner: miner.clone(), token_id, reason: REASON.into() };
        tokens::revoke(draft, &revoke)?;
    }
    if command.requests_payout {
        request::by_owner::create(draft, miner, REASON)?;
    }
    if policy::changes_other_settings(command)
        && let Some(user) = draft.view().owning_user(miner)?
    {
        let event =
            address_security_payload(SecurityEvent::TermsChanged, draft.coin.id, miner, None);
        policy::report(draft, &user, event)?;
    }
    if command.removes_destination {
        crate::payments::sales::destination::remove_by_owner(draft, miner)?;
    }
    if command.evicts_account {
        users::addresses::disown(draft, miner, SecurityEvent::Evicted, false)?;
    }
    Ok(Outcome::Done)
}

/// Counts a change. Rejects it if there is no open session or a change limit is reached.
fn authorize_and_count(draft: &mut Draft<'_>, command: &ChangeByOwner) -> Result<(), CommandError> {
    let mut owner = load_owner(draft, &command.miner)?;
    if !is_open(&owner, &command.session_hash, draft.time_ms) {
        // A user account has a separate counter, so that it cannot exhaust the wallet holder's
        // limit.
        users::addresses::authorize_owner_change(draft, command)?;
        if let Some(is_hidden) = command.is_hidden {
            owner.is_hidden = is_hidden;
            draft.put(key::owner(&command.miner), &owner);
        }
        return Ok(());
    }
    let day = draft.time_ms / DAY_MS;
    if owner.day != day {
        (owner.day, owner.changes) = (day, 0);
    }
    let is_by_session = draft.has_rule(Rule::SessionLimits)?;
    if is_by_session {
        count_session_change(&mut owner, &command.session_hash)?;
    }
    let changes_max = if is_by_session { CHANGES_PER_DAY_MAX } else { LEGACY_CHANGES_PER_DAY_MAX };
    if owner.changes >= changes_max {
        return Err(Rejection::TooManyOwnerChanges { changes_max }.into());
    }
    owner.changes = add(owner.changes, 1, "changes per owner")?;
    if let Some(is_hidden) = command.is_hidden {
        owner.is_hidden = is_hidden;
    }
    draft.put(key::owner(&command.miner), &owner);
    Ok(())
}

fn count_session_change(owner: &mut row::Owner, session_hash: &[u8]) -> Result<(), CommandError> {
    let mut sessions = owner.sessions.iter_mut();
    let Some(session) = sessions.find(|known| known.hash == session_hash) else {
        return Err(Rejection::OwnerSessionExpired.into());
    };
    if session.changes >= CHANGES_PER_SESSION_MAX {
        let changes_max = CHANGES_PER_SESSION_MAX;
        return Err(Rejection::OwnerSessionUsedUp { changes_max }.into());
    }
    session.changes = add(session.changes, 1, "changes per session")?;
    Ok(())
}

fn set_preferences(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ChangeByOwner,
) -> Result<(), CommandError> {
    if command.payout_threshold_atomic.is_none() && command.scheme.is_none() {
        return Ok(());
    }
    let own = draft.get_or_default(&key::preferences(&command.miner))?;
    let threshold_atomic = command.payout_threshold_atomic;
    let preferences = SetMinerPreferences {
        miner: command.miner.clone(),
        payout_threshold_atomic: threshold_atomic.unwrap_or(own.payout_threshold_atomic),
        scheme: command.scheme.unwrap_or(own.scheme),
        reason: REASON.into(),
        ..SetMinerPreferences::default()
    };
    miner_settings::prefer(draft, settings, &preferences)?;
    Ok(())
}

fn set_label(draft: &mut Draft<'_>, miner: &str, label: &WorkerLabel) -> Result<(), CommandError> {
    let WorkerLabel { worker, label } = label;
    if label.len() > LABEL_BYTES_MAX || label.chars().any(char::is_control) {
        return Err(invalid("label", "must be one line of at most 64 bytes").into());
    }
    tokens::check_plain(draft, "label", label)?;
    let whole_name = draft.view().whole_name(miner, worker)?;
    if draft.view().worker_row(miner, &whole_name)?.is_none() {
        let miner = miner.to_owned();
        let worker = worker.clone();
        return Err(Rejection::UnknownWorker { miner, worker }.into());
    }
    let label_key = key::label(miner, &whole_name);
    if label.is_empty() {
        draft.delete(label_key)
    } else {
        draft.put(label_key, &row::OwnLabel { label: label.clone() })
    }
    Ok(())
}
