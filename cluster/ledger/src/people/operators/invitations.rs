//! Invitations: single-use links with which new operators create their accounts.
//!
//! An invitation carries its inviter's authority. It is valid only while the inviter is an active
//! owner with unchanged secrets, so recovering a compromised account or restoring a backup
//! invalidates it.

use raftpool_base::time::HOUR_MS;
use raftpool_proto::command::{AcceptInvitation, ChangeInvitation, Role, UserState};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{Invitation, Invitations, UserAction};

use super::manage::set_role;
use crate::accounting::audits::audit;
use crate::accounting::check::{check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::people::users::lifecycle::{self, audit_user_action};
use crate::recipients::user_records::check::{check_count, check_name};
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// How long an invitation is valid.
pub const INVITATION_TIME_MS: u64 = 48 * HOUR_MS;
/// Maximum number of open invitations.
pub const INVITATIONS_MAX: usize = 20;

const UNKNOWN: UserRejection = UserRejection::Unknown("invitation");

pub(crate) fn change(
    draft: &mut Draft<'_>,
    command: &ChangeInvitation,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let mut open = draft.view().invitations(draft.time_ms)?;
    let position = open.iter().position(|each| each.name == command.name);
    let earlier = position.map(|position| open.remove(position));
    let (action, role) = match earlier {
        Some(earlier) if earlier.hash == command.hash => return Ok(Outcome::Done),
        Some(earlier) if command.hash.is_empty() => (UserAction::InvitationRevoked, earlier.role),
        None if command.hash.is_empty() => return Err(UNKNOWN.into()),
        _ => {
            open.push(new(draft, command)?);
            check_count("open invitations", open.len(), INVITATIONS_MAX)?;
            (UserAction::Invited, command.role)
        }
    };
    save(draft, open);
    let managed = row::UserManaged {
        name: command.name.clone(),
        action: action.into(),
        role,
        ..row::UserManaged::default()
    };
    let change = row::audit::Change::UserManaged(managed);
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

pub(crate) fn accept(
    draft: &mut Draft<'_>,
    command: &AcceptInvitation,
) -> Result<Outcome, CommandError> {
    let id = command.user_id;
    let password = &command.sealed_password;
    let known = draft.get(&key::user(id))?;
    if known.is_some_and(|user| user.sealed_password == *password) {
        return Ok(Outcome::Done);
    }
    let mut open = draft.view().invitations(draft.time_ms)?;
    let position = open.iter().position(|each| each.hash == command.hash);
    let invitation = open.remove(position.ok_or(UNKNOWN)?);
    if let Some(mut user) = lifecycle::new(draft, id, &invitation.name, password)? {
        // The role was granted in the panel, so the delay for new approvers starts now.
        set_role(draft, &mut user, invitation.role, true)?;
        store::save(draft, &user)?;
        let reason = format!("accepted an invitation from {}", invitation.inviter_name);
        audit_user_action(draft, &user, Role::None, UserAction::Created, &reason)?;
    }
    save(draft, open);
    Ok(Outcome::Done)
}

impl LedgerView<'_> {
    /// Returns the invitations that are open at `now_ms`, oldest first.
    pub fn invitations(&self, now_ms: u64) -> ViewResult<Vec<Invitation>> {
        let stored = self.load(key::invitations())?.unwrap_or_default();
        let mut open = Vec::new();
        for invitation in stored.invitations {
            let is_backed = self.user(invitation.inviter_id)?.is_some_and(|inviter| {
                inviter.role() == Role::Owner
                    && inviter.state() == UserState::Active
                    && inviter.secrets_version == invitation.inviter_secrets_version
            });
            if is_backed && now_ms < invitation.expires_at_ms {
                open.push(invitation);
            }
        }
        Ok(open)
    }
}

fn new(draft: &Draft<'_>, command: &ChangeInvitation) -> Result<Invitation, CommandError> {
    check_name(&command.name)?;
    check_hash("hash", &command.hash)?;
    // An unknown role decodes as `Role::None`.
    if command.role() == Role::None {
        return Err(invalid("role", "must be viewer, support, cashier or owner").into());
    }
    if draft.view().user_by_name(&command.name)?.is_some() {
        return Err(UserRejection::NameTaken.into());
    }
    let inviter = store::find(draft, draft.author_id)?;
    Ok(Invitation {
        name: command.name.clone(),
        hash: command.hash.clone(),
        role: command.role,
        created_at_ms: draft.time_ms,
        expires_at_ms: draft.time_ms.saturating_add(INVITATION_TIME_MS),
        inviter_id: inviter.id,
        inviter_name: inviter.name,
        inviter_secrets_version: inviter.secrets_version,
    })
}

fn save(draft: &mut Draft<'_>, invitations: Vec<Invitation>) {
    if invitations.is_empty() {
        draft.delete(key::invitations())
    } else {
        draft.put(key::invitations(), &Invitations { invitations })
    }
}
