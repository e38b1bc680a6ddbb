//! Changes that users make to their own accounts, and the credentials that each requires.

use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::{ByUser, NewCredential, Role};
use raftpool_proto::ledger::{Credential, User, UserAction};

use super::credentials::{self, is_session, is_stepped_up};
use super::recovery_methods::snapshot_factors;
use super::securing::{self, RecentFactors};
use super::{addresses, first_factor, former_factors, lifecycle, new_factors, proof, secrets};
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::payments::sales::destination;
use crate::people::notifications::{contacts, rules};
use crate::people::{groups, payees};
use crate::recipients::policy::Subject;
use crate::recipients::quota::{CHANGES, SECURITY_CHANGES};
use crate::recipients::user_records::check::check_label;
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Builds the command for a change authorized by a credential.
pub fn by_user(credential_hash: &[u8], change: Change) -> Body {
    Body::ByUser(ByUser { credential_hash: credential_hash.to_vec(), change: Some(change) })
}

pub(crate) fn change(draft: &mut Draft<'_>, command: &ByUser) -> Result<Outcome, CommandError> {
    let change = command.change.as_ref().ok_or_else(|| invalid("change", "is missing"))?;
    let (mut user, credential) = credentials::bearer(draft, &command.credential_hash)?;
    let subject = Subject::of(draft, &user, change)?;
    authorize(draft, &user, &credential, change, subject)?;
    if subject == Some(Subject::SecondFactors) {
        snapshot_factors(draft, &mut user)?;
        new_factors::record_change(&mut user, change, credential.id);
        first_factor::delay_first_factor(draft, &mut user, change)?;
    }
    apply_change(draft, &mut user, credential.id, change)?;
    audit_operator(draft, &user, subject)?;
    Ok(Outcome::Done)
}

/// Returns whether the command concerns a payment destination.
pub(crate) fn concerns_destination(command: &ByUser) -> bool {
    matches!(command.change, Some(Change::SetDestination(_) | Change::RemoveDestination(_)))
}

/// Returns whether the command creates a credential with a limit.
pub(crate) fn limits_link(command: &ByUser) -> bool {
    matches!(&command.change, Some(Change::CreateCredential(new)) if is_limited(Some(new)))
}

pub(crate) fn is_limited(credential: Option<&NewCredential>) -> bool {
    credential.is_some_and(|it| it.limit.is_some())
}

/// The level of authentication that a change requires.
#[derive(PartialEq, PartialOrd)]
enum AuthLevel {
    Token,
    Session,
    StepUp,
}

/// Checks that the credential is sufficient, and counts the change against a quota.
///
/// Changes that lock out an intruder are not counted, or use a separate quota from the one that the
/// intruder can exhaust.
fn authorize(
    draft: &mut Draft<'_>,
    user: &User,
    credential: &Credential,
    change: &Change,
    subject: Option<Subject>,
) -> Result<(), CommandError> {
    let (required, quota) = match (subject, change) {
        (Some(subject), _) => {
            (AuthLevel::StepUp, subject.restrictions().is_counted.then_some(SECURITY_CHANGES))
        }
        (None, Change::Touch(_)) => return Ok(()),
        (
            None,
            Change::SetTimeZone(_)
            | Change::FollowAddress(_)
            | Change::UnfollowAddress(_)
            | Change::CreateGroup(_)
            | Change::ChangeGroup(_)
            | Change::DeleteGroup(_)
            | Change::ChangeWorkers(_)
            | Change::ClearWorkers(_)
            | Change::SetNotificationRules(_)
            | Change::SetQuietHours(_),
        ) => (AuthLevel::Token, Some(CHANGES)),
        (None, Change::StepUp(_) | Change::EndCredential(_) | Change::EndOtherSessions(_)) => {
            (AuthLevel::Session, None)
        }
        (None, Change::RemoveDestination(_)) => (AuthLevel::Session, None),
        (None, _) => (AuthLevel::Session, Some(CHANGES)),
    };
    if !is_session(credential) && (credential.is_read_only || required > AuthLevel::Token) {
        return Err(UserRejection::SessionNeeded.into());
    }
    if required == AuthLevel::StepUp && !is_stepped_up(credential, draft.time_ms) {
        return Err(UserRejection::StepUpNeeded.into());
    }
    quota.map_or(Ok(()), |quota| quota.take(draft, &user.id.to_be_bytes()))
}

/// Audits changes to an operator's login factors, because they concern the other operators too.
fn audit_operator(
    draft: &mut Draft<'_>,
    user: &User,
    subject: Option<Subject>,
) -> Result<(), CommandError> {
    let action = match subject {
        _ if user.role() == Role::None || !draft.has_rule(Rule::CompleteAuditLog)? => return Ok(()),
        Some(Subject::Password) => UserAction::PasswordSet,
        Some(Subject::SecondFactors) => UserAction::FactorsChanged,
        _ => return Ok(()),
    };
    draft.author_id = user.id;
    lifecycle::audit_user_action(draft, user, user.role(), action, "by the account's holder")
}

fn apply_change(
    draft: &mut Draft<'_>,
    user: &mut User,
    bearer: u64,
    change: &Change,
) -> Result<(), CommandError> {
    match change {
        Change::Touch(_) => {}
        Change::SetTimeZone(zone) => {
            check_label("time_zone", zone)?;
            user.time_zone.clone_from(zone);
        }
        Change::FollowAddress(follow) => addresses::follow(draft, user, follow)?,
        Change::UnfollowAddress(miner) => addresses::unfollow(draft, user, miner)?,
        Change::OwnAddress(proof) => addresses::claim_ownership(draft, user, proof, bearer)?,
        Change::SetReferrer(set) => payees::set(draft, user, set, bearer)?,
        Change::SetDestination(set) => destination::set(draft, user, set, bearer)?,
        Change::RemoveDestination(miner) => destination::remove(draft, user, miner)?,
        Change::CreateGroup(group) => groups::create(draft, user, group)?,
        Change::ChangeGroup(group) => groups::change(draft, user, group)?,
        Change::DeleteGroup(id) => groups::delete(draft, user, *id)?,
        Change::ChangeWorkers(workers) => groups::workers::change(draft, user, workers)?,
        Change::ClearWorkers(clear) => groups::workers::clear(draft, user, clear)?,
        Change::SetNotificationRules(set) => rules::set(draft, user, set)?,
        Change::SetQuietHours(hours) => rules::set_quiet_hours(draft, user.id, *hours)?,
        Change::AddContact(contact) => contacts::add(draft, user.id, contact, bearer)?,
        Change::ChangeContact(contact) => contacts::change(draft, user, contact)?,
        Change::RemoveContact(id) => contacts::remove(draft, user, *id)?,
        Change::StepUp(presented) => {
            proof::prove(user, presented, draft.time_ms)?;
            new_factors::record_use(user, presented, bearer);
            for each in user.credentials.iter_mut().filter(|each| each.id == bearer) {
                each.proved_at_ms = draft.time_ms;
            }
        }
        Change::CreateCredential(new) => credentials::create(draft, user, new)?,
        Change::EndCredential(id) => {
            let position = user.credentials.iter().position(|each| each.id == *id);
            let position = position.ok_or(UserRejection::Unknown("session, token or link"))?;
            user.credentials.remove(position);
        }
        Change::EndOtherSessions(_) => credentials::end_sessions(user, Some(bearer)),
        Change::SetPassword(sealed) => secrets::set_password(draft, user, sealed, Some(bearer))?,
        Change::SetTotp(totp) => secrets::set_totp(draft, user, totp, bearer)?,
        Change::RemoveTotp(_) => secrets::remove_totp(draft, user)?,
        Change::SetRecoveryCodes(codes) => secrets::factors_changed(draft, user, Some(codes))?,
        Change::AddPasskey(passkey) => secrets::add_passkey(draft, user, passkey)?,
        Change::RemovePasskey(id) => secrets::remove_passkey(draft, user, id)?,
        Change::EndFormerFactors(end) => former_factors::end(draft, user, end)?,
        Change::SecureAccount(sealed) => {
            let secure = securing::without_removals(sealed);
            securing::secure(draft, user, &secure, RecentFactors::KeepHeldBy(bearer))?
        }
        Change::SecureAndRemove(secure) => {
            securing::secure(draft, user, secure, RecentFactors::KeepHeldBy(bearer))?
        }
        Change::DeleteUser(_) => return lifecycle::delete_own_account(draft, user),
    }
    store::save(draft, user)
}
