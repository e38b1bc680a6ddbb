//! The wallets, second factors and reset links with which an account can be recovered.

use raftpool_proto::ledger::{FormerFactors, NewFactors, User};

use crate::accounting::draft::Draft;
use crate::recipients::policy::{DELAY_MS, Subject};
use crate::recipients::user_records::VERSIONS_PER_GENERATION;
use crate::storage::error::CommandError;
use crate::storage::version::Rule;

/// Returns whether a reset requested at `secrets_version` is still valid. Only another reset
/// invalidates it, because an intruder could otherwise keep cancelling resets by changing the
/// secrets.
pub fn accepts_reset(user: &User, secrets_version: u64) -> bool {
    let restored = user.generation.saturating_mul(VERSIONS_PER_GENERATION);
    (user.reset_floor.max(restored)..=user.secrets_version).contains(&secrets_version)
}

/// Returns when the second factors last changed, if a reset can still revert that.
pub fn factors_changed_at_ms(user: &User, now_ms: u64) -> Option<u64> {
    let until_ms = user.former_factors.as_ref()?.until_ms;
    (now_ms < until_ms).then(|| until_ms.saturating_sub(DELAY_MS))
}

/// Restores the second factors from before any recent change.
pub fn restore_factors(user: &mut User, now_ms: u64) {
    let Some(mut former) = user.former_factors.take().filter(|it| now_ms < it.until_ms) else {
        return;
    };
    for passkey in &mut former.passkeys {
        // The current record has the newer counters.
        let mut current = user.passkeys.iter();
        if let Some(same) = current.find(|it| it.public_key == passkey.public_key) {
            passkey.challenged_at_ms = passkey.challenged_at_ms.max(same.challenged_at_ms);
        }
    }
    if user.sealed_totp != former.sealed_totp {
        (user.code_lock, user.panel_code_lock) = (former.reset_code_lock, None);
    }
    user.sealed_totp = former.sealed_totp;
    user.recovery_code_hashes = former.recovery_code_hashes;
    user.passkeys = former.passkeys;
    user.totp_set_at_ms = former.totp_set_at_ms;
    user.recovery_codes_set_at_ms = former.recovery_codes_set_at_ms;
}

/// Saves the current second factors before they are changed.
pub(super) fn snapshot_factors(draft: &Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    remove_expired(user, draft.time_ms);
    if let Some(until_ms) = Subject::SecondFactors.effective_at_ms(draft, user)? {
        let added = draft.has_rule(Rule::SparingRecovery)?.then(NewFactors::default);
        let former = user.former_factors.get_or_insert_with(|| FormerFactors {
            until_ms,
            sealed_totp: user.sealed_totp.clone(),
            recovery_code_hashes: user.recovery_code_hashes.clone(),
            passkeys: user.passkeys.clone(),
            added,
            totp_set_at_ms: user.totp_set_at_ms,
            recovery_codes_set_at_ms: user.recovery_codes_set_at_ms,
            code_lock: None,
            reset_code_lock: None,
        });
        former.until_ms = until_ms;
    }
    Ok(())
}

pub(super) fn remove_expired(user: &mut User, now_ms: u64) {
    user.former_factors.take_if(|it| it.until_ms <= now_ms);
    user.former_addresses.retain(|it| now_ms < it.until_ms);
    user.terms_changes.retain(|it| now_ms < it.until_ms);
}
