//! Decides which recently added second factors survive when a session secures the account.
//!
//! A factor stays if that session added it or has authenticated with it. Any other may be an
//! intruder's. A removed factor may be on a lost phone, so only a password reset restores it.

use raftpool_proto::command::Proof;
use raftpool_proto::command::by_user::Change;
use raftpool_proto::ledger::{NewFactor, NewFactors, User};

use super::recovery_methods::restore_factors;

/// Returns the factors that were added within the delay, if that is known.
pub(super) fn added(user: &User) -> Option<&NewFactors> {
    user.former_factors.as_ref()?.added.as_ref()
}

/// Attributes the factors that a change is about to add. A repeated change adds none.
pub(super) fn record_change(user: &mut User, change: &Change, session_id: u64) {
    let Some(added) = user.former_factors.as_mut().and_then(|it| it.added.as_mut()) else {
        return;
    };
    let has_passkey = |id: &[u8]| user.passkeys.iter().any(|it| it.credential_id == id);
    let new = || NewFactor { added_by: session_id, ..NewFactor::default() };
    added.passkeys.retain(|it| has_passkey(&it.credential_id));
    let has_codes = match change {
        Change::SetTotp(totp) if totp.sealed_secret != user.sealed_totp => {
            added.totp = Some(new());
            totp.recovery_codes.is_some()
        }
        Change::AddPasskey(passkey) if !has_passkey(&passkey.credential_id) => {
            added
                .passkeys
                .push(NewFactor { credential_id: passkey.credential_id.clone(), ..new() });
            passkey.recovery_codes.is_some()
        }
        _ => matches!(change, Change::SetRecoveryCodes(_)),
    };
    if has_codes {
        added.recovery_codes = Some(new());
    }
}

/// Records the factors of an accepted proof.
pub(super) fn record_use(user: &mut User, proof: &Proof, session_id: u64) {
    let Some(added) = user.former_factors.as_mut().and_then(|it| it.added.as_mut()) else {
        return;
    };
    let passkey_id = proof.passkey.as_ref().map(|it| &it.credential_id);
    let used = [
        added.totp.as_mut().filter(|_| proof.totp_step > 0),
        added.recovery_codes.as_mut().filter(|_| !proof.recovery_code_hash.is_empty()),
        added.passkeys.iter_mut().find(|it| Some(&it.credential_id) == passkey_id),
    ];
    for factor in used.into_iter().flatten() {
        factor
            .used_by
            .retain(|id| *id != session_id && user.credentials.iter().any(|it| it.id == *id));
        factor.used_by.push(session_id);
    }
}

/// Removes the new factors that a session does not hold. The former ones stay valid for a reset,
/// because the session itself may be an intruder's.
pub(super) fn remove_foreign(user: &mut User, session_id: u64, now_ms: u64) {
    let Some(added) = added(user).cloned() else {
        return restore_factors(user, now_ms);
    };
    let is_held = |it: &NewFactor| it.added_by == session_id || it.used_by.contains(&session_id);
    if !added.totp.iter().all(is_held) {
        user.sealed_totp.clear();
        (user.code_lock, user.panel_code_lock) = (None, None);
    }
    for foreign in added.passkeys.iter().filter(|it| !is_held(it)) {
        user.passkeys.retain(|it| it.credential_id != foreign.credential_id);
    }
    // Nobody spends a code to prove it, so the codes stay with a factor from the same session.
    let keeps_codes = added.recovery_codes.iter().all(|codes| {
        is_held(codes)
            || added
                .totp
                .iter()
                .chain(&added.passkeys)
                .any(|it| it.added_by == codes.added_by && is_held(it))
    });
    if !keeps_codes || (user.sealed_totp.is_empty() && user.passkeys.is_empty()) {
        user.recovery_code_hashes.clear();
    }
}
