//! The address that receives a user's commissions. A change of payee is subject to the delay in
//! `policy` and to `consent`.

pub(crate) mod consent;

use raftpool_proto::command::{SecurityEvent, SetReferrer};
use raftpool_proto::ledger::{Reference, Referrer, User};

use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::mining::referred::{as_of, check_offered, drop_next};
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::policy::{self, Subject, check_wallet};
use crate::recipients::user_records::following::{follows_in, owns};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Sets a user's payee in the draft's coin, and assigns a referral code if the user has none.
pub(crate) fn set(
    draft: &mut Draft<'_>,
    user: &User,
    SetReferrer { code, payee }: &SetReferrer,
    session_id: u64,
) -> Result<(), CommandError> {
    if !follows_in(user, draft.coin.id, payee) {
        return Err(UserRejection::NotFollowed(payee.clone()).into());
    }
    let settings = draft.get_or_default(&key::settings())?;
    check_offered(&settings)?;
    let problem = "must not be the pool's own address, which cannot be paid";
    require(*payee != settings.pool_address, "payee", problem)?;
    let stored = load(draft, user.id)?;
    let is_first = stored.is_none();
    let mut referrer = match stored {
        Some(stored) => stored,
        None => draft.view().referrer(user.id)?.unwrap_or_default(),
    };
    if referrer.code.is_empty() {
        let is_letter = |each: u8| each.is_ascii_lowercase() || each.is_ascii_digit();
        let is_valid = (8..=16).contains(&code.len()) && code.bytes().all(is_letter);
        require(is_valid, "code", "must be 8 to 16 characters from a-z and 0-9")?;
        if draft.get(&key::referral_code(code))?.is_some() {
            return Err(UserRejection::Exists("referral code").into());
        }
        draft.put(key::referral_code(code), &Reference { number: user.id });
        referrer.code.clone_from(code);
    }
    drop_next(&mut referrer);
    if referrer.payee != *payee {
        // A wallet that can reset the password has already passed the delay.
        let has_waited = owns(user, payee) && check_wallet(user, payee, draft.time_ms).is_ok();
        let until_ms = Subject::Payee.effective_at_ms(draft, user)?;
        let until_ms = until_ms.filter(|_| !has_waited);
        referrer.awaits_consent = needs_consent(draft, user.id, payee)?;
        let from_ms = if referrer.awaits_consent {
            until_ms.or(Some(draft.time_ms))
        } else {
            // A code that was never used in this coin has no commissions to divert.
            until_ms.filter(|_| !is_first)
        };
        if let Some(from_ms) = from_ms {
            referrer.next_payee.clone_from(payee);
            referrer.next_payee_from_ms = from_ms;
            referrer.next_payee_session_id = session_id;
        } else {
            referrer.payee.clone_from(payee);
            referrer.provisional_until_ms = until_ms.unwrap_or(0);
        }
        if referrer.awaits_consent {
            report_awaited(draft, user, payee)?;
        } else {
            let event = address_security_payload(
                SecurityEvent::PayeeChanged,
                draft.coin.id,
                payee,
                from_ms,
            );
            policy::report(draft, user, event)?;
        }
    }
    draft.put(key::referrer(user.id), &referrer);
    Ok(())
}

/// Cancels the pending payee unless `kept_session` chose it. Without a `kept_session`, also cancels
/// a provisional payee. Returns whether anything changed.
pub(crate) fn cancel(
    draft: &mut Draft<'_>,
    user_id: u64,
    kept_session: Option<u64>,
) -> Result<bool, CommandError> {
    let Some(mut referrer) = load(draft, user_id)? else {
        return Ok(false);
    };
    let before = referrer.clone();
    if Some(referrer.next_payee_session_id) != kept_session {
        drop_next(&mut referrer);
    }
    if kept_session.is_none() && draft.time_ms < referrer.provisional_until_ms {
        remove_payee(draft, &mut referrer)?;
        referrer.provisional_until_ms = 0;
    }
    if referrer != before {
        draft.put(key::referrer(user_id), &referrer);
    }
    Ok(referrer != before)
}

/// Stops commissions to an address that the user has removed.
pub(crate) fn remove_address(
    draft: &mut Draft<'_>,
    user: &User,
    miner: &str,
) -> Result<(), CommandError> {
    let (true, Some(mut referrer)) =
        (draft.has_rule(Rule::SensitiveChanges)?, load(draft, user.id)?)
    else {
        return Ok(());
    };
    if referrer.next_payee == miner {
        drop_next(&mut referrer);
    }
    if referrer.payee == miner {
        remove_payee(draft, &mut referrer)?;
        let event = address_security_payload(SecurityEvent::PayeeChanged, draft.coin.id, "", None);
        policy::report(draft, user, event)?;
    }
    draft.put(key::referrer(user.id), &referrer);
    Ok(())
}

/// Like [`remove_address`], but spares a payee that has passed the delay.
pub(crate) fn remove_recent(
    draft: &mut Draft<'_>,
    user: &User,
    miner: &str,
) -> Result<(), CommandError> {
    let referrer = load(draft, user.id)?.unwrap_or_default();
    if referrer.payee == miner && referrer.provisional_until_ms <= draft.time_ms {
        return Ok(());
    }
    remove_address(draft, user, miner)
}

pub(super) fn load(draft: &Draft<'_>, user_id: u64) -> Result<Option<Referrer>, CommandError> {
    let stored = draft.get(&key::referrer(user_id))?;
    Ok(stored.map(|referrer| as_of(referrer, draft.time_ms)))
}

fn remove_payee(draft: &Draft<'_>, referrer: &mut Referrer) -> Result<(), CommandError> {
    let removed = std::mem::take(&mut referrer.payee);
    if !removed.is_empty() && draft.has_rule(Rule::PayeeSignatures)? {
        referrer.removed_payee = removed;
    }
    Ok(())
}

/// Returns whether this payee needs consent in the draft's coin.
pub(super) fn needs_consent(
    draft: &Draft<'_>,
    user_id: u64,
    payee: &str,
) -> Result<bool, CommandError> {
    if !draft.has_rule(Rule::PayeeSignatures)? {
        return Ok(false);
    }
    let signer = draft.view().payee_signer(user_id, draft.coin.id)?;
    Ok(signer.is_some_and(|(_, signer)| signer != payee))
}

pub(super) fn report_awaited(
    draft: &mut Draft<'_>,
    user: &User,
    payee: &str,
) -> Result<(), CommandError> {
    let event = address_security_payload(SecurityEvent::PayeeAwaited, draft.coin.id, payee, None);
    policy::report(draft, user, event)
}
