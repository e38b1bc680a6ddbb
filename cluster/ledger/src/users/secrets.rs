//! Changes to a user's login factors. The user is notified of each.

use raftpool_proto::ledger::{Passkey, User};

use super::check::{check_bytes, check_count, check_label, check_sealed, require};
use super::credentials::end_sessions;
use super::proof::{has_second_factor, prove_second_factor};
use super::{addresses, locks, securing, store};
use crate::check::{check_hash, invalid};
use crate::command::reset_password::By;
use crate::command::{
    AddPasskey, CredentialKind, RecoveryCodes, ResetPassword, Role, SecurityEvent, SetTotp,
};
use crate::draft::Draft;
use crate::notices::contacts::check_mailbox;
use crate::notices::outbox::warn;
use crate::stop::Stop;
use crate::text::is_plain;
use crate::version::has_security;
use crate::{Outcome, UserRejection};

pub const PASSKEYS_MAX: usize = 8;
pub const RECOVERY_CODES_MAX: usize = 10;

pub(crate) fn reset_password(
    books: &mut Draft<'_>,
    command: &ResetPassword,
) -> Result<Outcome, Stop> {
    let mut user = store::find(books, command.user_id)?;
    let (now_ms, has_security) = (books.time_ms, has_security(books)?);
    let is_current = match has_security {
        true => securing::accepts_reset(&user, command.secrets_version),
        false => user.secrets_version == command.secrets_version,
    };
    if !is_current {
        // Sealing never produces the same bytes twice, so a match means that this command is a
        // retry.
        return match user.sealed_password == command.sealed_password {
            true => Ok(Outcome::Done),
            false => Err(UserRejection::SecretsChanged.into()),
        };
    }
    match &command.by {
        None => return Err(invalid("by", "is missing").into()),
        Some(By::ContactId(id)) => {
            check_mailbox(&books.view().notice_settings(user.id)?, *id, now_ms)?;
        }
        Some(By::Address(proof)) => {
            addresses::use_proof(books, proof)?;
            securing::check_wallet(&user, &proof.miner, now_ms)?;
        }
    }
    store::check_active(&user)?;
    check_no_operator(books, &user)?;
    securing::restore_factors(&mut user, now_ms);
    prove_second_factor(&mut user, &command.proof.clone().unwrap_or_default(), now_ms)?;
    if has_security {
        securing::recover(books, &mut user, &command.sealed_password)?;
    } else {
        set_password(books, &mut user, &command.sealed_password, None)?;
        user.credentials.retain(|each| each.kind() != CredentialKind::ApiToken);
    }
    store::save(books, &user)?;
    Ok(Outcome::Done)
}

/// Rejects operator accounts, which the public site must not reset or delete.
pub(crate) fn check_no_operator(books: &Draft<'_>, user: &User) -> Result<(), Stop> {
    match user.role() != Role::None && has_security(books)? {
        true => Err(UserRejection::OperatorAccount.into()),
        false => Ok(()),
    }
}

/// Replaces the password and ends all sessions except the requesting one.
pub(crate) fn set_password(
    books: &mut Draft<'_>,
    user: &mut User,
    sealed: &[u8],
    session: Option<u64>,
) -> Result<(), Stop> {
    replace_password(user, sealed)?;
    end_sessions(user, session);
    // A user who suspects an intruder usually changes the password first.
    if securing::cancel_pending(books, user, session)? {
        warn(books, user, SecurityEvent::PendingCancelled)?;
    }
    warn(books, user, SecurityEvent::PasswordChanged)
}

pub(super) fn replace_password(user: &mut User, sealed: &[u8]) -> Result<(), Stop> {
    check_sealed("sealed_password", sealed)?;
    user.sealed_password = sealed.to_vec();
    locks::clear_passwords(user);
    user.secrets_version = user.secrets_version.saturating_add(1);
    Ok(())
}

pub(super) fn set_totp(
    books: &mut Draft<'_>,
    user: &mut User,
    totp: &SetTotp,
    session: u64,
) -> Result<(), Stop> {
    check_sealed("sealed_secret", &totp.sealed_secret)?;
    if user.sealed_totp == totp.sealed_secret {
        return Ok(());
    }
    replace_totp(user, totp.sealed_secret.clone());
    user.totp_step = user.totp_step.max(totp.step);
    end_sessions(user, Some(session));
    factors_changed(books, user, totp.recovery_codes.as_ref())
}

pub(crate) fn remove_totp(books: &mut Draft<'_>, user: &mut User) -> Result<(), Stop> {
    replace_totp(user, Vec::new());
    factors_changed(books, user, None)
}

fn replace_totp(user: &mut User, sealed: Vec<u8>) {
    user.sealed_totp = sealed;
    (user.code_lock, user.panel_code_lock) = (None, None);
    user.secrets_version = user.secrets_version.saturating_add(1);
}

pub(super) fn add_passkey(
    books: &mut Draft<'_>,
    user: &mut User,
    new: &AddPasskey,
) -> Result<(), Stop> {
    check_bytes("credential_id", &new.credential_id, 1_023)?;
    check_bytes("public_key", &new.public_key, 2_048)?;
    check_label("label", &new.label)?;
    let is_host = new.relying_party.len() <= 253 && is_plain(&new.relying_party);
    require(is_host, "relying_party", "must be a host name")?;
    if let Some(known) = user.passkeys.iter().find(|each| each.credential_id == new.credential_id) {
        // A retry with different recovery codes must fail, or they would be displayed without being
        // stored.
        let has_codes =
            new.recovery_codes.iter().all(|codes| codes.hashes == user.recovery_code_hashes);
        return match known.public_key == new.public_key && has_codes {
            true => Ok(()),
            false => Err(UserRejection::Exists("passkey").into()),
        };
    }
    user.passkeys.push(Passkey {
        credential_id: new.credential_id.clone(),
        public_key: new.public_key.clone(),
        algorithm: new.algorithm,
        sign_count: new.sign_count,
        label: new.label.clone(),
        relying_party: new.relying_party.clone(),
        made_at_ms: books.time_ms,
        challenged_at_ms: 0,
    });
    check_count("passkeys", user.passkeys.len(), PASSKEYS_MAX)?;
    factors_changed(books, user, new.recovery_codes.as_ref())
}

pub(super) fn remove_passkey(
    books: &mut Draft<'_>,
    user: &mut User,
    id: &[u8],
) -> Result<(), Stop> {
    let place = user.passkeys.iter().position(|each| each.credential_id == id);
    user.passkeys.remove(place.ok_or(UserRejection::Unknown("passkey"))?);
    factors_changed(books, user, None)
}

/// Stores new recovery codes, if provided, and notifies the user. Clears the codes if no second
/// factor remains.
pub(super) fn factors_changed(
    books: &mut Draft<'_>,
    user: &mut User,
    codes: Option<&RecoveryCodes>,
) -> Result<(), Stop> {
    if let Some(RecoveryCodes { hashes }) = codes {
        require(
            has_second_factor(user),
            "recovery_codes",
            "require two-factor authentication: set up a 2FA method first",
        )?;
        check_count("recovery codes", hashes.len(), RECOVERY_CODES_MAX)?;
        for hash in hashes {
            check_hash("recovery_codes", hash)?;
        }
        user.recovery_code_hashes.clone_from(hashes);
    } else if !has_second_factor(user) {
        user.recovery_code_hashes.clear();
    }
    warn(books, user, SecurityEvent::FactorsChanged)
}
