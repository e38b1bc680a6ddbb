//! User management by operators.

use raftpool_proto::command::manage_user::Action;
use raftpool_proto::command::{
    CreateUser, CredentialKind, ManageUser, NotificationEvent, Role, SecurityEvent, UserState,
};
use raftpool_proto::ledger::{User, UserAction};

use super::limits::any_coin_requires_two_approvals;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::payments::payouts::approval;
use crate::payments::sales::destination;
use crate::people::payees::consent;
use crate::people::users::credentials::end_sessions;
use crate::people::users::lifecycle::{self, audit_user_action};
use crate::people::users::{locks, secrets, securing};
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::outbox::{notify_operators, notify_user, report_deletion};
use crate::recipients::policy::DELAY_MS;
use crate::recipients::user_records::check::check_total;
use crate::recipients::user_records::{is_open, store};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::record::count;
use crate::storage::version::Rule;

/// Maximum number of users with a role.
pub const OPERATORS_MAX: u64 = 100;

pub(crate) fn create(draft: &mut Draft<'_>, command: &CreateUser) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    if let Some(mut user) =
        lifecycle::new(draft, command.user_id, &command.name, &command.sealed_password)?
    {
        set_role(draft, &mut user, command.role, false)?;
        store::save(draft, &user)?;
        audit_user_action(draft, &user, Role::None, UserAction::Created, &command.reason)?;
    }
    Ok(Outcome::Done)
}

pub(crate) fn manage(draft: &mut Draft<'_>, command: &ManageUser) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut user = store::find(draft, command.user_id)?;
    let role_before = user.role();
    announce_removal(draft, &user, command)?;
    let has_policy = draft.has_rule(Rule::SensitiveChanges)?;
    let action = match &command.action {
        None => return Err(invalid("action", "is missing").into()),
        Some(Action::SetRole(role)) => {
            let is_from_panel = draft.author_id > 0;
            set_role(draft, &mut user, *role, is_from_panel)?;
            UserAction::RoleSet
        }
        Some(Action::Activate(_)) => {
            user.set_state(UserState::Active);
            // The user could not log in until now, so that time does not count as inactivity.
            user.active_at_ms = draft.time_ms;
            UserAction::Activated
        }
        Some(Action::Suspend(_)) => {
            user.set_state(UserState::Suspended);
            destination::stop_sales(draft, &mut user)?;
            end_sessions(&mut user, None);
            UserAction::Suspended
        }
        Some(Action::Unlock(_)) => {
            locks::clear_passwords(&mut user);
            (user.code_lock, user.panel_code_lock) = (None, None);
            UserAction::Unlocked
        }
        Some(Action::RemoveFactors(_)) => {
            user.passkeys.clear();
            secrets::remove_totp(draft, &mut user)?;
            end_sessions(&mut user, None);
            if has_policy {
                user.former_factors = None;
                revoke_credentials(draft, &mut user)?;
            }
            UserAction::FactorsRemoved
        }
        Some(Action::EndCredentials(_)) => {
            revoke_credentials(draft, &mut user)?;
            UserAction::CredentialsEnded
        }
        Some(Action::SetPassword(sealed)) => {
            if has_policy {
                let factors = securing::RecentFactors::of_operator(&draft.view())?;
                securing::recover(draft, &mut user, sealed, factors)?
            } else {
                secrets::set_password(draft, &mut user, sealed, None)?
            }
            UserAction::PasswordSet
        }
        Some(Action::ConfirmPayee(payee)) => {
            consent::confirm(draft, &user, payee)?;
            UserAction::PayeeConfirmed
        }
        Some(Action::Delete(_)) => UserAction::Deleted,
    };
    match action {
        UserAction::Deleted => delete(draft, &user)?,
        _ => store::save(draft, &user)?,
    }
    let may_approve = user.role() >= Role::Cashier && user.state() == UserState::Active;
    if draft.has_rule(Rule::StrictApprovals)?
        && role_before >= Role::Cashier
        && (!may_approve || action == UserAction::Deleted)
    {
        draft.in_each_coin(|draft| approval::withdraw(draft, &user.name))?;
    }
    audit_user_action(draft, &user, role_before, action, &command.reason)?;
    Ok(Outcome::Done)
}

/// An owner could otherwise remove the other operators unnoticed, and then move funds without their
/// being notified. The caller has not changed the user yet, who is therefore notified too.
fn announce_removal(
    draft: &mut Draft<'_>,
    user: &User,
    command: &ManageUser,
) -> Result<(), CommandError> {
    let is_removal = match command.action {
        Some(Action::SetRole(role)) => role < user.role,
        Some(Action::Suspend(_)) => user.state() != UserState::Suspended,
        Some(Action::Delete(_)) => true,
        _ => false,
    };
    if !is_removal || !is_operator_in_panel(draft, user)? {
        return Ok(());
    }
    let event = NotificationEvent {
        name: user.name.clone(),
        text: draft.author.to_owned(),
        ..security_payload(SecurityEvent::OperatorRemoved)
    };
    notify_operators(draft, &event)
}

/// A deletion drops the user's notifications, so an operator gets a final one that needs no account.
fn delete(draft: &mut Draft<'_>, user: &User) -> Result<(), CommandError> {
    let settings = draft.view().notification_settings(user.id)?;
    lifecycle::delete(draft, user)?;
    if is_operator_in_panel(draft, user)? {
        report_deletion(draft, user, &settings)?;
    }
    Ok(())
}

/// Returns whether one operator is managing another in the panel, and that must be announced.
fn is_operator_in_panel(draft: &Draft<'_>, user: &User) -> Result<bool, CommandError> {
    Ok(draft.author_id > 0 && user.role() != Role::None && draft.has_rule(Rule::WaitingMoves)?)
}

/// Ends all of a user's credentials. The user is notified, because tokens and links fail silently.
fn revoke_credentials(draft: &mut Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    let revoked = std::mem::take(&mut user.credentials)
        .iter()
        .filter(|it| matches!(it.kind(), CredentialKind::ApiToken | CredentialKind::ReadLink))
        .filter(|it| is_open(it, draft.time_ms))
        .count();
    if revoked > 0 && draft.has_rule(Rule::StaffChanges)? {
        let event = NotificationEvent {
            number: revoked as u64,
            ..security_payload(SecurityEvent::TokensRevoked)
        };
        notify_user(draft, user, event)?;
    }
    Ok(())
}

pub(super) fn set_role(
    draft: &mut Draft<'_>,
    user: &mut User,
    role: i32,
    is_from_panel: bool,
) -> Result<(), CommandError> {
    let role =
        Role::try_from(role).map_err(|_| invalid("role", "is not supported by this version"))?;
    if role == Role::None {
        user.credentials.retain(|each| each.kind() != CredentialKind::PanelSession);
    } else if user.role() == Role::None {
        check_total("operators", count(draft.state(), key::operators())? + 1, OPERATORS_MAX)?;
    }
    // Anyone with access to the admin socket controls the node anyway.
    if !is_from_panel {
        (user.approves_from_ms, user.factor_counts_from_ms) = (0, 0);
        user.is_unconfirmed_approver = false;
    }
    if user.role() < Role::Cashier
        && role >= Role::Cashier
        && draft.has_rule(Rule::StrictApprovals)?
    {
        if is_from_panel {
            // No delay could prevent an owner from acting as both approvers.
            user.is_unconfirmed_approver = draft.has_rule(Rule::ConfirmedApprovers)?
                && any_coin_requires_two_approvals(&draft.view())?;
            user.approves_from_ms = if user.is_unconfirmed_approver {
                0
            } else {
                draft.time_ms.saturating_add(DELAY_MS)
            };
        }
        let is_awaited = user.is_unconfirmed_approver && draft.has_rule(Rule::StaffChanges)?;
        let kind =
            if is_awaited { SecurityEvent::ApproverAwaited } else { SecurityEvent::ApproverAdded };
        let event = NotificationEvent {
            name: user.name.clone(),
            effective_at_ms: user.approves_from_ms,
            ..security_payload(kind)
        };
        notify_operators(draft, &event)?;
    }
    user.set_role(role);
    Ok(())
}
