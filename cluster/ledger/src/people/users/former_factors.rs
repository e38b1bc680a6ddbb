//! Lets a user end replaced second factors before their delay is over (guarantee P13).
//!
//! They stay valid for a reset because their replacement may be an intruder's. Whoever proves one of
//! them could have reverted the replacement, and may therefore confirm it too. What an intruder has
//! added is never among them, because later changes leave the saved factors as they are.

use raftpool_proto::command::{EndFormerFactors, Proof, Role, SecurityEvent};
use raftpool_proto::ledger::{User, UserAction};

use super::proof::{has_second_factor, prove_second_factor};
use super::recovery_methods::{factors_changed_at_ms, remove_expired, restore_factors};
use super::{lifecycle, locks};
use crate::accounting::draft::Draft;
use crate::recipients::outbox::warn;
use crate::storage::error::CommandError;
use crate::storage::outcome::user::UserRejection;

/// Returns the user as a reset would restore it, or `None` if that leaves no former factor to prove.
pub fn with_former_factors(user: &User, now_ms: u64) -> Option<User> {
    factors_changed_at_ms(user, now_ms)?;
    let mut former = User { code_lock: None, panel_code_lock: None, ..user.clone() };
    restore_factors(&mut former, now_ms);
    has_second_factor(&former).then_some(former)
}

/// The caller must save the user.
pub(super) fn end(
    draft: &mut Draft<'_>,
    user: &mut User,
    command: &EndFormerFactors,
) -> Result<(), CommandError> {
    let now_ms = draft.time_ms;
    remove_expired(user, now_ms);
    let former = with_former_factors(user, now_ms);
    let Some(saved) = &mut user.former_factors else {
        return Ok(());
    };
    let mut former = former.ok_or(UserRejection::InvalidProof)?;
    // An intruder can clear the account's own lock with a code from the intruder's app.
    let Some(proof) = &command.proof else {
        return Ok(locks::count_wrong_code(&mut saved.code_lock, now_ms)?);
    };
    former.code_lock = saved.code_lock;
    prove_second_factor(&mut former, &Proof { source: None, ..proof.clone() }, now_ms)?;
    keep_consumed(user, &former, proof);
    user.former_factors = None;
    if user.role() != Role::None {
        draft.author_id = user.id;
        let (action, reason) = (UserAction::FactorsChanged, "by the account's holder");
        lifecycle::audit_user_action(draft, user, user.role(), action, reason)?;
    }
    warn(draft, user, SecurityEvent::FactorsChanged)
}

/// The proved factor may be a current one too, and its proof must not work there a second time.
fn keep_consumed(user: &mut User, former: &User, proof: &Proof) {
    user.totp_step = former.totp_step;
    user.recovery_code_hashes.retain(|code| *code != proof.recovery_code_hash);
    let Some(used) = &proof.passkey else { return };
    for passkey in user.passkeys.iter_mut().filter(|it| it.credential_id == used.credential_id) {
        passkey.sign_count = passkey.sign_count.max(used.sign_count);
        passkey.challenged_at_ms = passkey.challenged_at_ms.max(used.challenged_at_ms);
    }
}
