//! Notification rules for an account, address, group or worker.

use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{self, NotificationKind, Role, SetNotificationRules};
use raftpool_ledger::notifications::{KINDS, is_mandatory, kind_name, switch};
use raftpool_ledger::view::{LedgerView, User};

use super::types::{
    ChangeNotificationRules, NotificationHours, NotificationKindName, NotificationRule,
    NotificationScope, NotificationSettings, NotificationSwitch,
};
use crate::auth::Caller;
use crate::foundation::input::{shorten, trimmed};
use crate::foundation::{JsonBody, Problem, QueryParams, no_content, parse_body, uncached};
use crate::groups::params::address;

pub(crate) async fn notice_settings(
    query: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.deny_link()?;
    let user = caller.user;
    let found = caller.service.reader.read(query.min_index, move |view| {
        NotificationSettings::read(view, &view.user(user)?.unwrap_or_default())
    });
    Ok(uncached(found.await?))
}

pub(crate) async fn change_notice_rules(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ChangeNotificationRules>,
) -> Result<Response, Problem> {
    let mut rules = SetNotificationRules::default();
    for input in parse_body(body)?.rules {
        let rule = parse_rule(&caller.record, &input)?;
        match input.is_on {
            Some(_) => rules.set.push(rule),
            None => rules.remove.push(rule),
        }
    }
    Ok(no_content(caller.change(Change::SetNotificationRules(rules)).await?))
}

/// Parses a notification kind that can be enabled or disabled.
pub(super) fn parse_kind(input: &NotificationKindName) -> Result<NotificationKind, Problem> {
    KINDS.into_iter().find(|kind| input == kind).ok_or_else(|| {
        let (known, input) = (KINDS.map(kind_name).join(", "), shorten(input.as_str()));
        Problem::field("kind", format!("must be one of {known}, got \"{input}\""))
    })
}

/// Validates a rule. Rules that could never apply are rejected, because the user would rely on
/// them.
fn parse_rule(user: &User, input: &NotificationRule) -> Result<command::NotificationRule, Problem> {
    let kind = parse_kind(&input.kind)?;
    let scope = match (&input.address, &input.worker, input.group) {
        (None, None, None) => NotificationScope::Account,
        (Some(_), None, None) => NotificationScope::Address,
        (Some(_), Some(_), None) | (None, None, Some(1..)) => NotificationScope::Worker,
        _ => {
            let detail = "each rule must specify a group, an address, an address and a worker, or \
                       none of these";
            return Err(Problem::field("rules", detail));
        }
    };
    if scope > finest_scope(kind) {
        let target = match finest_scope(kind) {
            NotificationScope::Account => "the account as a whole",
            _ => "addresses, not to workers or groups",
        };
        return Err(Problem::field("kind", format!("{} applies only to {target}", input.kind)));
    }
    let percent = match input.percent {
        None => 0,
        Some(percent @ 1..=100) if has_limit(kind) => percent,
        Some(_) => {
            return Err(Problem::field(
                "percent",
                "must be from 1 to 100, and applies only to low hashrate and rejected share \
                 notifications",
            ));
        }
    };
    Ok(command::NotificationRule {
        kind: kind.into(),
        miner: address(user, input.address.as_deref())?,
        worker: input.worker.as_deref().map(|name| trimmed(name).to_owned()),
        group_id: input.group.unwrap_or(0),
        is_on: input.is_on == Some(true),
        percent,
    })
}

fn finest_scope(kind: NotificationKind) -> NotificationScope {
    match kind {
        NotificationKind::WorkerSilent
        | NotificationKind::WorkerBack
        | NotificationKind::LowWork
        | NotificationKind::Refusals
        | NotificationKind::BlockFound => NotificationScope::Worker,
        NotificationKind::PayoutSent
        | NotificationKind::PayoutHeld
        | NotificationKind::PayoutFailed
        | NotificationKind::ThresholdChanged => NotificationScope::Address,
        _ => NotificationScope::Account,
    }
}

fn has_limit(kind: NotificationKind) -> bool {
    matches!(kind, NotificationKind::LowWork | NotificationKind::Refusals)
}

impl NotificationSettings {
    pub(super) fn read(view: &LedgerView<'_>, user: &User) -> Result<Self, StateError> {
        let settings = view.notification_settings(user.id)?;
        let is_offered =
            |kind: &NotificationKind| *kind != NotificationKind::Alarm || user.role() != Role::None;
        let kinds = KINDS.into_iter().filter(is_offered).map(|kind| {
            let set = switch(&settings, kind, "", None, None);
            NotificationSwitch {
                kind: kind.into(),
                is_on: set.is_on,
                is_mandatory: is_mandatory(kind),
                percent: has_limit(kind).then_some(set.percent),
                finest: finest_scope(kind),
            }
        });
        let rules = settings.rules.iter().map(|rule| NotificationRule {
            kind: rule.kind().into(),
            address: Some(rule.miner.clone()).filter(|miner| !miner.is_empty()),
            worker: rule.worker.clone(),
            group: Some(rule.group_id).filter(|group| *group > 0),
            is_on: Some(rule.is_on),
            percent: Some(rule.percent).filter(|percent| *percent > 0),
        });
        let exceptions = rules.filter(|rule| rule.address.is_some() || rule.group.is_some());
        Ok(Self {
            kinds: kinds.collect(),
            rules: exceptions.collect(),
            hours: NotificationHours::new(user, settings.quiet_hours),
        })
    }
}
