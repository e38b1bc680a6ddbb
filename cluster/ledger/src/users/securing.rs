//! Recovery of an account from an intruder.
//!
//! Any recovery method older than the delay can recover the account, regardless of the intruder's
//! changes, because removed methods and replaced factors stay valid for that long.
//!
//! The ledger cannot distinguish a holder who removed a stolen method from an intruder who removed
//! the holder's. From [`ACCESS_VERSION`] on, securing an account therefore neither reverts nor
//! completes a removal: the method works until its delay ends, and its holder can add it again.

use raftpool_proto::ledger::{FormerAddress, FormerFactors, Pending, User};

use super::policy::{self, Subject, pending_until_ms};
use super::view::VERSIONS_PER_GENERATION;
use super::{addresses, secrets, setting_changes};
use crate::coin::CoinId;
use crate::command::{SecureAndRemove, SecurityEvent};
use crate::draft::Draft;
use crate::error::CommandError;
use crate::incentives::payees;
use crate::notifications::contacts;
use crate::sales::destination;
use crate::version::is_finalized;
use crate::{ACCESS_VERSION, UserRejection, key};

/// Returns whether a reset requested at `secrets_version` is still valid. Only another reset
/// invalidates it, because an intruder could otherwise keep cancelling resets by changing the
/// secrets.
pub fn accepts_reset(user: &User, secrets_version: u64) -> bool {
    let restored = user.generation.saturating_mul(VERSIONS_PER_GENERATION);
    (user.reset_floor.max(restored)..=user.secrets_version).contains(&secrets_version)
}

/// Checks that an address's wallet may reset the password.
///
/// # Errors
///
/// Fails if the account does not own the address, or its ownership is still in the waiting period.
pub fn check_wallet(user: &User, miner: &str, now_ms: u64) -> Result<(), UserRejection> {
    let is_former = |it: &FormerAddress| it.miner == miner && now_ms < it.until_ms;
    if user.former_addresses.iter().any(is_former) {
        return Ok(());
    }
    let owned = addresses::followed(user, miner).filter(|it| it.is_owned);
    let owned = owned.ok_or_else(|| UserRejection::NotOwned(miner.to_owned()))?;
    match pending_until_ms(owned.pending, now_ms) {
        Some(until_ms) => Err(UserRejection::NewRecoveryMethod { until_ms }),
        None => Ok(()),
    }
}

/// Restores the second factors from before any recent change. A reset is checked against these.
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
        (user.code_lock, user.panel_code_lock) = (None, None);
    }
    user.sealed_totp = former.sealed_totp;
    user.recovery_code_hashes = former.recovery_code_hashes;
    user.passkeys = former.passkeys;
}

/// Saves the current second factors before they are changed.
pub(super) fn snapshot_factors(draft: &Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    remove_expired(user, draft.time_ms);
    if let Some(until_ms) = Subject::SecondFactors.effective_at_ms(draft, user)? {
        let former = user.former_factors.get_or_insert_with(|| FormerFactors {
            until_ms,
            sealed_totp: user.sealed_totp.clone(),
            recovery_code_hashes: user.recovery_code_hashes.clone(),
            passkeys: user.passkeys.clone(),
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

/// Sets a new password, ends every credential, and reverts the changes that are still pending.
pub(super) fn secure(
    draft: &mut Draft<'_>,
    user: &mut User,
    sealed: &[u8],
) -> Result<(), CommandError> {
    remove_expired(user, draft.time_ms);
    restore_factors(user, draft.time_ms);
    setting_changes::revert(draft, user)?;
    cancel_pending(draft, user, None)?;
    destination::stop_sales(draft, user)?;
    contacts::restore_removed(draft, user.id)?;
    if !is_finalized(draft, ACCESS_VERSION)? {
        restore_addresses(draft, user)?;
    }
    user.credentials.clear();
    user.known_sources.clear();
    secrets::replace_password(user, sealed)?;
    policy::report(draft, user, policy::security_payload(SecurityEvent::Secured))
}

/// Removes recovery methods, and then secures the account.
pub(super) fn secure_and_remove(
    ledger: &mut Draft<'_>,
    user: &mut User,
    command: &SecureAndRemove,
) -> Result<(), CommandError> {
    for miner in &command.addresses {
        addresses::unfollow(ledger, user, miner)?;
    }
    for id in &command.contact_ids {
        contacts::remove(ledger, user, *id)?;
    }
    secure(ledger, user, &command.sealed_password)
}

fn restore_addresses(ledger: &mut Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    for FormerAddress { miner, coin, .. } in std::mem::take(&mut user.former_addresses) {
        let owner = ledger.get(&key::owning_user(&miner))?;
        if owner.is_none_or(|owner| owner.number == user.id) {
            ledger.in_coin(CoinId::new(coin), |draft| addresses::restore(draft, user, &miner))?;
        }
    }
    Ok(())
}

/// Secures the account for a password reset, and invalidates all other requested resets.
pub(crate) fn recover(
    draft: &mut Draft<'_>,
    user: &mut User,
    sealed: &[u8],
) -> Result<(), CommandError> {
    secure(draft, user, sealed)?;
    user.reset_floor = user.secrets_version;
    Ok(())
}

/// Removes pending contacts, addresses, payees and destinations, except those added by
/// `kept_session`. Returns whether any were removed.
pub(super) fn cancel_pending(
    ledger: &mut Draft<'_>,
    user: &mut User,
    kept_session: Option<u64>,
) -> Result<bool, CommandError> {
    let now_ms = ledger.time_ms;
    let is_cancelled = |pending: Option<Pending>| {
        pending_until_ms(pending, now_ms).is_some()
            && pending.map(|it| it.session_id) != kept_session
    };
    let mut has_any = contacts::cancel(ledger, user.id, is_cancelled)?;
    ledger.in_each_coin(|draft| {
        has_any |= payees::cancel(draft, user.id, kept_session)?;
        Ok(())
    })?;
    for address in &mut user.addresses {
        has_any |= address.destination.take_if(|it| is_cancelled(it.pending)).is_some();
    }
    let owned = user.addresses.iter().filter(|it| it.is_owned);
    let pending = owned.filter(|it| is_cancelled(it.pending));
    for miner in pending.map(|it| it.miner.clone()).collect::<Vec<_>>() {
        addresses::remove(ledger, user, &miner)?;
        has_any = true;
    }
    Ok(has_any)
}
