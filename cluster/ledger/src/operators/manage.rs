//! What operators do to users.

use raftpool_proto::ledger::{self as row, User, UserAction};

use crate::audits::audit;
use crate::check::{check_reason, invalid};
use crate::command::manage_user::Action;
use crate::command::{CreateUser, CredentialKind, ManageUser, Role, UserState};
use crate::draft::Draft;
use crate::record::count;
use crate::stop::Stop;
use crate::users::check::check_total;
use crate::users::credentials::end_sessions;
use crate::users::{life, secrets, store};
use crate::{Outcome, key};

/// Most users with a role.
pub const OPERATORS_MAX: u64 = 100;

/// Name of what was done to a user, in the API.
pub fn action_name(action: UserAction) -> &'static str {
    match action {
        UserAction::Created => "created",
        UserAction::RoleSet => "role_set",
        UserAction::Activated => "activated",
        UserAction::Suspended => "suspended",
        UserAction::Unlocked => "unlocked",
        UserAction::FactorsRemoved => "factors_removed",
        UserAction::CredentialsEnded => "credentials_ended",
        UserAction::Deleted => "deleted",
        UserAction::PasswordSet => "password_set",
    }
}

pub(crate) fn create(books: &mut Draft<'_>, command: &CreateUser) -> Result<Outcome, Stop> {
    check_reason(&command.reason)?;
    if let Some(mut user) = life::new(
        books,
        command.user_id,
        &command.name,
        &command.sealed_password,
    )? {
        set_role(books, &mut user, command.role)?;
        store::save(books, &user)?;
        keep(
            books,
            &user,
            Role::None,
            UserAction::Created,
            &command.reason,
        );
    }
    Ok(Outcome::Done)
}

pub(crate) fn manage(books: &mut Draft<'_>, command: &ManageUser) -> Result<Outcome, Stop> {
    check_reason(&command.reason)?;
    let mut user = store::find(books, command.user_id)?;
    let role_before = user.role();
    let done = match &command.action {
        None => return Err(invalid("action", "is missing").into()),
        Some(Action::SetRole(role)) => {
            set_role(books, &mut user, *role)?;
            UserAction::RoleSet
        }
        Some(Action::Activate(_)) => {
            user.set_state(UserState::Active);
            // It could not log in so far, which is not being idle.
            user.active_at_ms = books.time_ms;
            UserAction::Activated
        }
        Some(Action::Suspend(_)) => {
            user.set_state(UserState::Suspended);
            end_sessions(&mut user, None);
            UserAction::Suspended
        }
        Some(Action::Unlock(_)) => {
            (user.password_lock, user.code_lock) = (None, None);
            UserAction::Unlocked
        }
        Some(Action::RemoveFactors(_)) => {
            user.passkeys.clear();
            secrets::remove_totp(books, &mut user)?;
            end_sessions(&mut user, None);
            UserAction::FactorsRemoved
        }
        Some(Action::EndCredentials(_)) => {
            user.credentials.clear();
            UserAction::CredentialsEnded
        }
        Some(Action::SetPassword(sealed)) => {
            secrets::set_password(books, &mut user, sealed, None)?;
            UserAction::PasswordSet
        }
        Some(Action::Delete(_)) => UserAction::Deleted,
    };
    match done {
        UserAction::Deleted => life::delete(books, &user)?,
        _ => store::save(books, &user)?,
    }
    keep(books, &user, role_before, done, &command.reason);
    Ok(Outcome::Done)
}

fn set_role(books: &Draft<'_>, user: &mut User, role: i32) -> Result<(), Stop> {
    let role = Role::try_from(role).map_err(|_| invalid("role", "is unknown to this program"))?;
    if role == Role::None {
        user.credentials
            .retain(|each| each.kind() != CredentialKind::PanelSession);
    } else if user.role() == Role::None {
        check_total(
            "operators",
            count(books.state(), key::operators())? + 1,
            OPERATORS_MAX,
        )?;
    }
    user.set_role(role);
    Ok(())
}

fn keep(books: &mut Draft<'_>, user: &User, role_before: Role, action: UserAction, reason: &str) {
    let name = match user.role().max(role_before) {
        Role::None => String::new(),
        _ => user.name.clone(),
    };
    let managed = row::UserManaged {
        user_id: user.id,
        name,
        action: action.into(),
        role: user.role,
    };
    audit(books, reason, row::audit::Change::UserManaged(managed));
}
