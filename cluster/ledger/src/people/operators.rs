//! Operators, which are users with a role. The command table defines which role may issue which
//! command.
//!
//! A bare command comes from a node or its admin socket and is unrestricted. A command from the
//! panel is wrapped with its session, so that it is denied if the session or role ends before it is
//! applied.

mod credits;
pub(crate) mod invitations;
mod limits;
mod manage;
pub(crate) mod revocation;

pub use crate::storage::names::role_name;
pub use credits::ManualCredit;
pub use invitations::{INVITATION_TIME_MS, INVITATIONS_MAX};
pub(crate) use limits::delay_first_factor;
pub use manage::OPERATORS_MAX;
pub(crate) use manage::{audit_user_action, create, manage};

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{
    ByOperator, Command, CredentialKind, Role, SecondFactorRule, Settings,
};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::User;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::journal::moved::requires_two_approvals;
use crate::commands::access::role_needed;
use crate::commands::dispatch::{self, Approvals};
use crate::people::users::{credentials, has_second_factor, is_stepped_up};
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// All roles, least privileged first.
pub const ROLES: [Role; 5] = [Role::None, Role::Viewer, Role::Support, Role::Cashier, Role::Owner];

/// Parses a role name, ignoring case.
pub fn role_by_name(name: &str) -> Option<Role> {
    ROLES.into_iter().find(|role| role_name(*role).eq_ignore_ascii_case(name.trim()))
}

/// Wraps a command from the panel. Its author must be the name of the session's user.
pub fn by_operator(session_hash: &[u8], body: Body) -> Body {
    wrap(session_hash, Vec::new(), body)
}

/// Like [`by_operator`], but the command is rejected unless its [basis](LedgerView::basis_of) is
/// still the given one.
pub fn by_operator_on_basis(session_hash: &[u8], basis: [u8; 32], body: Body) -> Body {
    wrap(session_hash, basis.to_vec(), body)
}

fn wrap(session_hash: &[u8], basis: Vec<u8>, body: Body) -> Body {
    let command = Command { body: Some(body), ..Command::default() };
    Body::ByOperator(Box::new(ByOperator {
        session_hash: session_hash.to_vec(),
        command: Some(Box::new(command)),
        seen_settings: None,
        basis,
    }))
}

pub(crate) fn run_as_operator(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ByOperator,
) -> Result<Outcome, CommandError> {
    let body = command.command.as_ref().and_then(|inner| inner.body.as_ref());
    let body = body.ok_or_else(|| invalid("command", "is missing"))?;
    let (operator, session) = credentials::bearer(draft, &command.session_hash)?;
    if session.kind() != CredentialKind::PanelSession {
        return Err(UserRejection::SessionExpired.into());
    }
    // Nodes of an earlier version reject it for every role.
    if matches!(body, Body::SetPrice(_)) && !draft.has_rule(Rule::PanelPrice)? {
        return Err(UserRejection::SocketOnly.into());
    }
    check_role(draft, &operator, body)?;
    let approvals = dispatch::approvals(settings, body);
    let is_pause = matches!(approvals, Approvals::Pause(rule) if draft.has_rule(rule)?);
    if !is_pause {
        if !is_stepped_up(&session, draft.time_ms) {
            return Err(UserRejection::StepUpNeeded.into());
        }
        check_second_factor(draft, settings, &operator)?;
    }
    if let Some(rejection) = draft.view().panel_restriction(settings, body)? {
        return Err(rejection.into());
    }
    draft.author_id = operator.id;
    require(draft.author == operator.name, "author", "must be the name of the session's account")?;
    check_reason(dispatch::reason(body).map_or("", String::as_str))?;
    let is_unchanged = command.seen_settings.as_deref().is_none_or(|seen| seen == settings);
    require(is_unchanged, "settings", "were changed by someone else: reload them and try again")?;
    if !command.basis.is_empty() && command.basis != draft.view().basis_of(body)? {
        return Err(Rejection::PreviewOutdated.into());
    }
    store::save(draft, &operator)?;
    if let Body::BanWorker(ban) = body {
        audit(draft, &ban.reason, row::audit::Change::WorkerBanned(ban.clone()))?;
    }
    let coin = dispatch::coin_for(body, draft.coin.id);
    let is_marking = draft.has_rule(Rule::MovedFunds)?
        && requires_two_approvals(settings)
        && approvals != Approvals::Cancellation;
    draft.in_coin(coin, |draft| {
        draft.journal.is_marking = is_marking;
        dispatch::run(draft, body)
    })
}

fn check_second_factor(
    ledger: &Draft<'_>,
    settings: &Settings,
    operator: &User,
) -> Result<(), CommandError> {
    if !ledger.view().operators_need_second_factor(settings)? {
        Ok(())
    } else if !has_second_factor(operator) {
        Err(UserRejection::OperatorFactorNeeded.into())
    } else if ledger.time_ms < operator.factor_counts_from_ms {
        Err(UserRejection::OperatorFactorPending.into())
    } else {
        Ok(())
    }
}

impl LedgerView<'_> {
    /// Returns whether operators need two-factor authentication for changes in the panel.
    /// `settings` are those of this view's coin, but only the default coin's settings hold the
    /// rule.
    pub fn operators_need_second_factor(&self, settings: &Settings) -> ViewResult<bool> {
        let rule = if self.coin_id().is_default() {
            settings.operator_second_factor()
        } else {
            self.pool_settings()?.operator_second_factor()
        };
        Ok(match rule {
            SecondFactorRule::Auto => {
                self.has_rule(Rule::SecondFactorByDefault)?
                    || self.load(key::created_with())?.is_some()
            }
            rule => rule == SecondFactorRule::Required,
        })
    }
}

fn check_role(draft: &Draft<'_>, operator: &User, body: &Body) -> Result<(), CommandError> {
    let at_least =
        |role| (operator.role() >= role).then_some(()).ok_or(UserRejection::RoleNeeded(role));
    let needed = match body {
        Body::WaiveReconciliation(_) if !draft.has_rule(Rule::SocketOnlyWaiver)? => {
            Some(Role::Owner)
        }
        _ => role_needed(body),
    };
    at_least(needed.ok_or(UserRejection::SocketOnly)?)?;
    if let Body::ManageUser(command) = body {
        if command.user_id == operator.id {
            return Err(UserRejection::OwnAccount.into());
        }
        if store::find(draft, command.user_id)?.role() != Role::None {
            at_least(Role::Owner)?;
        }
    }
    Ok(())
}
