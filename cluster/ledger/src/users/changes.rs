//! Changes that users make to their own accounts, and the credentials that each requires.

use raftpool_proto::ledger::{Credential, User, UserAction};

use super::check::check_label;
use super::credentials::{self, is_session, is_stepped_up};
use super::policy::Subject;
use super::{addresses, life, proof, secrets, securing, store};
use crate::check::invalid;
use crate::command::by_user::Change;
use crate::command::command::Body;
use crate::command::{ByUser, Role};
use crate::draft::Draft;
use crate::incentives::payees;
use crate::notices::{contacts, rules};
use crate::quota::{CHANGES, GUARDED_CHANGES};
use crate::sales::destination;
use crate::stop::Stop;
use crate::version::has_security;
use crate::{Outcome, UserRejection, groups, operators};

/// Builds the command for a change authorized by a credential.
pub fn by_user(credential_hash: &[u8], change: Change) -> Body {
    Body::ByUser(ByUser { credential_hash: credential_hash.to_vec(), change: Some(change) })
}

pub(crate) fn change(books: &mut Draft<'_>, command: &ByUser) -> Result<Outcome, Stop> {
    let change = command.change.as_ref().ok_or_else(|| invalid("change", "is missing"))?;
    let (mut user, credential) = credentials::bearer(books, &command.credential_hash)?;
    let subject = Subject::of(books, &user, change)?;
    admit(books, &user, &credential, change, subject)?;
    if subject == Some(Subject::SecondFactors) {
        securing::keep_factors(books, &mut user)?;
        operators::delay_first_factor(books, &mut user, change)?;
    }
    carry_out(books, &mut user, credential.id, change)?;
    audit_operator(books, &user, subject)?;
    Ok(Outcome::Done)
}

/// Returns whether nodes before command version 6 would drop part of the command.
pub(crate) fn needs_version_6(command: &ByUser) -> bool {
    match &command.change {
        Some(Change::SecureAccount(_)) => true,
        Some(Change::StepUp(proof)) => proof.source.is_some(),
        _ => false,
    }
}

/// Returns whether the command concerns a payment destination.
pub(crate) fn needs_version_11(command: &ByUser) -> bool {
    matches!(command.change, Some(Change::SetDestination(_) | Change::RemoveDestination(_)))
}

/// The level of authentication that a change requires.
#[derive(PartialEq, PartialOrd)]
enum Need {
    Token,
    Session,
    StepUp,
}

/// Checks that the credential is sufficient, and counts the change against a quota.
///
/// Changes that lock out an intruder are not counted, or use a separate quota from the one that the
/// intruder can exhaust.
fn admit(
    books: &mut Draft<'_>,
    user: &User,
    credential: &Credential,
    change: &Change,
    subject: Option<Subject>,
) -> Result<(), Stop> {
    let (need, quota) = match (subject, change) {
        (Some(subject), _) => (Need::StepUp, subject.rule().is_counted.then_some(GUARDED_CHANGES)),
        (None, Change::Touch(_)) => return Ok(()),
        (
            None,
            Change::SetTimeZone(_)
            | Change::FollowAddress(_)
            | Change::UnfollowAddress(_)
            | Change::MakeGroup(_)
            | Change::ChangeGroup(_)
            | Change::DeleteGroup(_)
            | Change::ChangeWorkers(_)
            | Change::ClearWorkers(_)
            | Change::SetNoticeRules(_)
            | Change::SetQuietHours(_),
        ) => (Need::Token, Some(CHANGES)),
        (None, Change::StepUp(_) | Change::EndCredential(_) | Change::EndOtherSessions(_)) => {
            (Need::Session, None)
        }
        (None, Change::RemoveDestination(_)) => (Need::Session, None),
        (None, _) => (Need::Session, Some(CHANGES)),
    };
    if !is_session(credential) && (credential.is_read_only || need > Need::Token) {
        return Err(UserRejection::SessionNeeded.into());
    }
    if need == Need::StepUp && !is_stepped_up(credential, books.time_ms) {
        return Err(UserRejection::StepUpNeeded.into());
    }
    quota.map_or(Ok(()), |quota| quota.take(books, &user.id.to_be_bytes()))
}

/// Audits changes to an operator's login factors, because they concern the other operators too.
fn audit_operator(
    books: &mut Draft<'_>,
    user: &User,
    subject: Option<Subject>,
) -> Result<(), Stop> {
    let action = match subject {
        _ if user.role() == Role::None || !has_security(books)? => return Ok(()),
        Some(Subject::Password) => UserAction::PasswordSet,
        Some(Subject::SecondFactors) => UserAction::FactorsChanged,
        _ => return Ok(()),
    };
    books.author_id = user.id;
    operators::keep(books, user, user.role(), action, "by the account's holder")
}

fn carry_out(
    books: &mut Draft<'_>,
    user: &mut User,
    bearer: u64,
    change: &Change,
) -> Result<(), Stop> {
    match change {
        Change::Touch(_) => {}
        Change::SetTimeZone(zone) => {
            check_label("time_zone", zone)?;
            user.time_zone.clone_from(zone);
        }
        Change::FollowAddress(follow) => addresses::follow(books, user, follow)?,
        Change::UnfollowAddress(miner) => addresses::unfollow(books, user, miner)?,
        Change::OwnAddress(proof) => addresses::own(books, user, proof, bearer)?,
        Change::SetReferrer(set) => payees::set(books, user, set, bearer)?,
        Change::SetDestination(set) => destination::set(books, user, set, bearer)?,
        Change::RemoveDestination(miner) => destination::remove(books, user, miner)?,
        Change::MakeGroup(group) => groups::make(books, user, group)?,
        Change::ChangeGroup(group) => groups::change(books, user, group)?,
        Change::DeleteGroup(id) => groups::delete(books, user, *id)?,
        Change::ChangeWorkers(workers) => groups::workers::change(books, user, workers)?,
        Change::ClearWorkers(clear) => groups::workers::clear(books, user, clear)?,
        Change::SetNoticeRules(set) => rules::set(books, user, set)?,
        Change::SetQuietHours(hours) => rules::set_quiet_hours(books, user.id, *hours)?,
        Change::AddContact(contact) => contacts::add(books, user.id, contact, bearer)?,
        Change::ChangeContact(contact) => contacts::change(books, user, contact)?,
        Change::RemoveContact(id) => contacts::remove(books, user, *id)?,
        Change::StepUp(given) => {
            proof::prove(user, given, books.time_ms)?;
            for each in user.credentials.iter_mut().filter(|each| each.id == bearer) {
                each.proved_at_ms = books.time_ms;
            }
        }
        Change::MakeCredential(new) => credentials::make(books, user, new)?,
        Change::EndCredential(id) => {
            let place = user.credentials.iter().position(|each| each.id == *id);
            let place = place.ok_or(UserRejection::Unknown("session, token or link"))?;
            user.credentials.remove(place);
        }
        Change::EndOtherSessions(_) => credentials::end_sessions(user, Some(bearer)),
        Change::SetPassword(sealed) => secrets::set_password(books, user, sealed, Some(bearer))?,
        Change::SetTotp(totp) => secrets::set_totp(books, user, totp, bearer)?,
        Change::RemoveTotp(_) => secrets::remove_totp(books, user)?,
        Change::SetRecoveryCodes(codes) => secrets::factors_changed(books, user, Some(codes))?,
        Change::AddPasskey(passkey) => secrets::add_passkey(books, user, passkey)?,
        Change::RemovePasskey(id) => secrets::remove_passkey(books, user, id)?,
        Change::SecureAccount(sealed) => securing::secure(books, user, sealed)?,
        Change::SecureAndRemove(secure) => securing::secure_and_remove(books, user, secure)?,
        Change::DeleteUser(_) => return life::leave(books, user),
    }
    store::save(books, user)
}
