//! Changes to a user's login factors. The user is notified of each.

use raftpool_proto::command::reset_password::By;
use raftpool_proto::command::{
    AddPasskey, CredentialKind, RecoveryCodes, ResetPassword, SecurityEvent, SetTotp,
};
use raftpool_proto::ledger::{Passkey, User};

use super::addresses;
use super::credentials::end_sessions;
use super::proof::{has_second_factor, prove_second_factor};
use super::recovery_methods::{accepts_reset, restore_factors};
use super::securing::{self, RecentFactors, replace_password};
use crate::accounting::check::{check_hash, invalid, require};
use crate::accounting::draft::Draft;
use crate::people::notifications::contacts::check_mailbox;
use crate::recipients::outbox::{report_removals, warn};
use crate::recipients::policy::check_wallet;
use crate::recipients::user_records::check::{check_bytes, check_count, check_label, check_sealed};
use crate::recipients::user_records::store::{self, check_not_operator};
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::text::is_plain;
use crate::storage::version::Rule;

pub const PASSKEYS_MAX: usize = 8;
pub const RECOVERY_CODES_MAX: usize = 10;

pub(crate) fn reset_password(
    draft: &mut Draft<'_>,
    command: &ResetPassword,
) -> Result<Outcome, CommandError> {
    let mut user = store::find(draft, command.user_id)?;
    let now_ms = draft.time_ms;
    let has_policy = draft.has_rule(Rule::SensitiveChanges)?;
    let is_current = if has_policy {
        accepts_reset(&user, command.secrets_version)
    } else {
        user.secrets_version == command.secrets_version
    };
    if !is_current {
        // Sealing never produces the same bytes twice, so a match means that this command is a
        // retry.
        return if user.sealed_password == command.sealed_password {
            Ok(Outcome::Done)
        } else {
            Err(UserRejection::SecretsChanged.into())
        };
    }
    match &command.by {
        None => return Err(invalid("by", "is missing").into()),
        Some(By::ContactId(id)) => {
            check_mailbox(&draft.view().stored_notification_settings(user.id)?, *id, now_ms)?;
        }
        Some(By::Address(proof)) => {
            addresses::use_proof(draft, proof)?;
            check_wallet(&user, &proof.miner, now_ms)?;
        }
    }
    store::check_active(&user)?;
    check_not_operator(draft, &user)?;
    let factors = RecentFactors::of_reset(&draft.view(), command.reverts_factors)?;
    if factors == RecentFactors::Revert {
        restore_factors(&mut user, now_ms);
    }
    prove_second_factor(&mut user, &command.proof.clone().unwrap_or_default(), now_ms)?;
    if has_policy {
        securing::recover(draft, &mut user, &command.sealed_password, factors)?;
    } else {
        set_password(draft, &mut user, &command.sealed_password, None)?;
        user.credentials.retain(|each| each.kind() != CredentialKind::ApiToken);
    }
    store::save(draft, &user)?;
    Ok(Outcome::Done)
}

/// Replaces the password and ends all sessions except the requesting one.
pub(crate) fn set_password(
    draft: &mut Draft<'_>,
    user: &mut User,
    sealed: &[u8],
    session: Option<u64>,
) -> Result<(), CommandError> {
    replace_password(user, sealed)?;
    end_sessions(user, session);
    let contacts = draft.view().stored_notification_settings(user.id)?.contacts;
    // A user who suspects an intruder usually changes the password first.
    if securing::cancel_pending(draft, user, session)? {
        report_removals(draft, user, &contacts)?;
        warn(draft, user, SecurityEvent::PendingCancelled)?;
    }
    warn(draft, user, SecurityEvent::PasswordChanged)
}

pub(super) fn set_totp(
    draft: &mut Draft<'_>,
    user: &mut User,
    totp: &SetTotp,
    session: u64,
) -> Result<(), CommandError> {
    check_sealed("sealed_secret", &totp.sealed_secret)?;
    if user.sealed_totp == totp.sealed_secret {
        return Ok(());
    }
    replace_totp(user, totp.sealed_secret.clone());
    user.totp_set_at_ms = setup_time_ms(draft)?;
    user.totp_step = user.totp_step.max(totp.step);
    end_sessions(user, Some(session));
    factors_changed(draft, user, totp.recovery_codes.as_ref())
}

pub(crate) fn remove_totp(draft: &mut Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    replace_totp(user, Vec::new());
    factors_changed(draft, user, None)
}

/// Returns the time to store with a new factor, by which its holder can tell it from a former one.
fn setup_time_ms(draft: &Draft<'_>) -> Result<u64, CommandError> {
    Ok(if draft.has_rule(Rule::CurrentFactorReset)? { draft.time_ms } else { 0 })
}

fn replace_totp(user: &mut User, sealed: Vec<u8>) {
    user.sealed_totp = sealed;
    (user.code_lock, user.panel_code_lock) = (None, None);
    user.secrets_version = user.secrets_version.saturating_add(1);
}

pub(super) fn add_passkey(
    draft: &mut Draft<'_>,
    user: &mut User,
    new: &AddPasskey,
) -> Result<(), CommandError> {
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
        return if known.public_key == new.public_key && has_codes {
            Ok(())
        } else {
            Err(UserRejection::Exists("passkey").into())
        };
    }
    user.passkeys.push(Passkey {
        credential_id: new.credential_id.clone(),
        public_key: new.public_key.clone(),
        algorithm: new.algorithm,
        sign_count: new.sign_count,
        label: new.label.clone(),
        relying_party: new.relying_party.clone(),
        made_at_ms: draft.time_ms,
        challenged_at_ms: 0,
    });
    check_count("passkeys", user.passkeys.len(), PASSKEYS_MAX)?;
    factors_changed(draft, user, new.recovery_codes.as_ref())
}

pub(super) fn remove_passkey(
    draft: &mut Draft<'_>,
    user: &mut User,
    id: &[u8],
) -> Result<(), CommandError> {
    let position = user.passkeys.iter().position(|each| each.credential_id == id);
    user.passkeys.remove(position.ok_or(UserRejection::Unknown("passkey"))?);
    factors_changed(draft, user, None)
}

/// Stores new recovery codes, if provided, and notifies the user. Clears the codes if no second
/// factor remains.
pub(super) fn factors_changed(
    draft: &mut Draft<'_>,
    user: &mut User,
    codes: Option<&RecoveryCodes>,
) -> Result<(), CommandError> {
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
        user.recovery_codes_set_at_ms = setup_time_ms(draft)?;
    } else if !has_second_factor(user) {
        user.recovery_code_hashes.clear();
    }
    warn(draft, user, SecurityEvent::FactorsChanged)
}
