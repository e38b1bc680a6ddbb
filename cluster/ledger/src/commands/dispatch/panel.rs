//! Authenticates a command from the panel, and runs the command that it wraps.

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{ByOperator, CredentialKind, Role, Settings};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::User;

use super::Approvals;
use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::journal::moved::requires_two_approvals;
use crate::commands::access::role_needed;
use crate::commands::dispatch;
use crate::people::operators::moves;
use crate::people::users::{credentials, has_second_factor, is_stepped_up};
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

pub(crate) fn run_as_operator(
    draft: &mut Draft<'_>,
    command: &ByOperator,
) -> Result<Outcome, CommandError> {
    let settings = &draft.get_or_default(&key::settings())?;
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
    // Confirming a block chooses neither the amount nor who has earned it.
    let is_delaying = draft.has_rule(Rule::WaitingMoves)?
        && approvals != Approvals::Cancellation
        && !matches!(body, Body::SettleBlock(_));
    draft.in_coin(coin, |draft| {
        (draft.journal.is_marking, draft.journal.is_delaying) = (is_marking, is_delaying);
        let outcome = dispatch::run(draft, body)?;
        if is_delaying {
            moves::announce(draft, settings, body)?;
        }
        Ok(outcome)
    })
}

fn check_second_factor(
    draft: &Draft<'_>,
    settings: &Settings,
    operator: &User,
) -> Result<(), CommandError> {
    if !draft.view().operators_need_second_factor(settings)? {
        Ok(())
    } else if !has_second_factor(operator) {
        Err(UserRejection::OperatorFactorNeeded.into())
    } else if draft.time_ms < operator.factor_counts_from_ms {
        Err(UserRejection::OperatorFactorPending.into())
    } else {
        Ok(())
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
