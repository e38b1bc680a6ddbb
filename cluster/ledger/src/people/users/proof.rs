//! Login: checks that the presented factors are sufficient, and prevents their reuse.

use raftpool_proto::command::{LogIn, NotificationEvent, NotificationKind, PasskeyUse, Proof};
use raftpool_proto::ledger::User;

use super::{credentials, locks, new_factors};
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::recipients::outbox::notify_user;
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

pub fn has_second_factor(user: &User) -> bool {
    !user.sealed_totp.is_empty() || !user.passkeys.is_empty()
}

pub(crate) fn log_in(draft: &mut Draft<'_>, command: &LogIn) -> Result<Outcome, CommandError> {
    let session = command.session.as_ref().ok_or_else(|| invalid("session", "is missing"))?;
    let proof = command.proof.as_ref().ok_or(UserRejection::InvalidProof)?;
    let mut user = store::find(draft, command.user_id)?;
    if credentials::is_stored(&user, session) {
        return Ok(Outcome::Done);
    }
    prove(&mut user, proof, draft.time_ms)?;
    store::check_active(&user)?;
    credentials::open_session(draft, &mut user, session)?;
    new_factors::record_use(&mut user, proof, credentials::credential_id(&session.hash));
    user.active_at_ms = draft.time_ms;
    locks::remember_source(&mut user, proof.source);
    store::save(draft, &user)?;
    let mut payload = NotificationEvent {
        kind: NotificationKind::NewLogIn.into(),
        text: session.label.clone(),
        ..NotificationEvent::default()
    };
    if draft.has_rule(Rule::SecurityNotifications)? {
        payload.sealed_origin.clone_from(&session.sealed_origin);
    }
    notify_user(draft, &user, payload)?;
    Ok(Outcome::Done)
}

/// Rejects an insufficient proof, and consumes its single-use factors.
pub(super) fn prove(user: &mut User, proof: &Proof, now_ms: u64) -> Result<(), UserRejection> {
    if proof.secrets_version != user.secrets_version {
        return Err(UserRejection::SecretsChanged);
    }
    if proof.has_password {
        locks::accept_password(user, proof.source, now_ms)?;
    } else if !proof.passkey.as_ref().is_some_and(|used| used.is_user_verified) {
        return Err(UserRejection::InvalidProof);
    }
    prove_second_factor(user, proof, now_ms)
}

/// Like [`prove`], for the second factor only.
pub(super) fn prove_second_factor(
    user: &mut User,
    proof: &Proof,
    now_ms: u64,
) -> Result<(), UserRejection> {
    let mut is_proved = !has_second_factor(user);
    if proof.totp_step > 0 {
        locks::accept_code(user, proof.source, now_ms)?;
        if user.sealed_totp.is_empty() || proof.totp_step <= user.totp_step {
            return Err(UserRejection::InvalidProof);
        }
        user.totp_step = proof.totp_step;
        is_proved = true;
    }
    if !proof.recovery_code_hash.is_empty() {
        let codes = &mut user.recovery_code_hashes;
        if !codes.contains(&proof.recovery_code_hash) {
            return Err(UserRejection::InvalidProof);
        }
        let former = user.former_factors.as_mut();
        for codes in former.map(|it| &mut it.recovery_code_hashes).into_iter().chain([codes]) {
            codes.retain(|code| *code != proof.recovery_code_hash);
        }
        is_proved = true;
    }
    if let Some(used) = &proof.passkey {
        use_passkey(user, used)?;
        is_proved = true;
    }
    is_proved.then_some(()).ok_or(UserRejection::SecondFactorNeeded)
}

fn use_passkey(user: &mut User, used: &PasskeyUse) -> Result<(), UserRejection> {
    let known = user.passkeys.iter_mut().find(|each| each.credential_id == used.credential_id);
    let known = known.ok_or(UserRejection::InvalidProof)?;
    // Passkeys that are synchronized between devices always report a count of 0.
    let is_cloned = known.sign_count > 0 && used.sign_count <= known.sign_count;
    if is_cloned || used.challenged_at_ms <= known.challenged_at_ms {
        return Err(UserRejection::InvalidProof);
    }
    known.sign_count = used.sign_count;
    known.challenged_at_ms = used.challenged_at_ms;
    Ok(())
}
