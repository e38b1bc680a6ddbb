//! Notification rules for an account, address, group or worker.

use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{self, NoticeKind, Role, SetNoticeRules};
use raftpool_ledger::notices::{KINDS, is_mandatory, kind_name, switch};
use raftpool_ledger::view::{LedgerView, User};

use crate::accounts::Caller;
use crate::dto::notice::{
    ChangeNoticeRules, NoticeHours, NoticeKindName, NoticeRule, NoticeScope, NoticeSettings,
    NoticeSwitch,
};
use crate::groups::given::{address, wrong};
use crate::parameters::Asked;
use crate::private::{Given, done, not_kept, of_body};
use crate::problem::Problem;
use crate::reading::At;
use crate::typed::{shorten, trimmed};

/// Returns the account's notification settings.
#[utoipa::path(
    get,
    path = "/api/v1/account/notices/settings",
    tag = "notices",
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<NoticeSettings>
    )),
    security(("account" = []))
)]
pub(super) async fn notice_settings(asked: Asked, caller: Caller) -> Result<Response, Problem> {
    caller.no_link()?;
    let user = caller.user;
    let found = caller.desk.reader.read(asked.min_index, move |view| {
        NoticeSettings::read(view, &view.user(user)?.unwrap_or_default())
    });
    Ok(not_kept(found.await?))
}

/// Enables or disables notification types for the account, an address, a group or a worker.
#[utoipa::path(
    patch,
    path = "/api/v1/account/notices/rules",
    tag = "notices",
    request_body = ChangeNoticeRules,
    responses((status = 204, description = "Success")),
    security(("account" = []))
)]
pub(super) async fn change_notice_rules(
    _: Asked,
    caller: Caller,
    body: Given<ChangeNoticeRules>,
) -> Result<Response, Problem> {
    let mut rules = SetNoticeRules::default();
    for given in of_body(body)?.rules {
        let rule = rule_of(&caller.record, &given)?;
        match given.is_on {
            Some(_) => rules.set.push(rule),
            None => rules.remove.push(rule),
        }
    }
    Ok(done(caller.change(Change::SetNoticeRules(rules)).await?))
}

/// Parses a notification kind that can be enabled or disabled.
pub(super) fn known_kind(given: &NoticeKindName) -> Result<NoticeKind, Problem> {
    KINDS.into_iter().find(|kind| given == kind).ok_or_else(|| {
        let (known, given) = (KINDS.map(kind_name).join(", "), shorten(given.as_str()));
        wrong("kind", format!("must be one of {known}, got \"{given}\""))
    })
}

/// Validates a rule. Rules that could never apply are rejected, because the user would rely on
/// them.
fn rule_of(user: &User, given: &NoticeRule) -> Result<command::NoticeRule, Problem> {
    let kind = known_kind(&given.kind)?;
    let scope = match (&given.address, &given.worker, given.group) {
        (None, None, None) => NoticeScope::Account,
        (Some(_), None, None) => NoticeScope::Address,
        (Some(_), Some(_), None) | (None, None, Some(1..)) => NoticeScope::Worker,
        _ => {
            let why = "each rule must specify a group, an address, an address and a worker, or \
                       none of these";
            return Err(wrong("rules", why));
        }
    };
    if scope > finest(kind) {
        let what = match finest(kind) {
            NoticeScope::Account => "the account as a whole",
            _ => "addresses, not to workers or groups",
        };
        return Err(wrong("kind", format!("{} applies only to {what}", given.kind)));
    }
    let percent = match given.percent {
        None => 0,
        Some(percent @ 1..=100) if has_limit(kind) => percent,
        Some(_) => {
            return Err(wrong(
                "percent",
                "must be from 1 to 100, and applies only to low hashrate and rejected share \
                 notifications",
            ));
        }
    };
    Ok(command::NoticeRule {
        kind: kind.into(),
        miner: address(user, given.address.as_deref())?,
        worker: given.worker.as_deref().map(|name| trimmed(name).to_owned()),
        group_id: given.group.unwrap_or(0),
        is_on: given.is_on == Some(true),
        percent,
    })
}

fn finest(kind: NoticeKind) -> NoticeScope {
    match kind {
        NoticeKind::WorkerSilent
        | NoticeKind::WorkerBack
        | NoticeKind::LowWork
        | NoticeKind::Refusals
        | NoticeKind::BlockFound => NoticeScope::Worker,
        NoticeKind::PayoutSent
        | NoticeKind::PayoutHeld
        | NoticeKind::PayoutFailed
        | NoticeKind::ThresholdChanged => NoticeScope::Address,
        _ => NoticeScope::Account,
    }
}

fn has_limit(kind: NoticeKind) -> bool {
    matches!(kind, NoticeKind::LowWork | NoticeKind::Refusals)
}

impl NoticeSettings {
    pub(super) fn read(view: &LedgerView<'_>, user: &User) -> Result<Self, StateError> {
        let settings = view.notice_settings(user.id)?;
        let is_offered =
            |kind: &NoticeKind| *kind != NoticeKind::Alarm || user.role() != Role::None;
        let kinds = KINDS.into_iter().filter(is_offered).map(|kind| {
            let set = switch(&settings, kind, "", None, None);
            NoticeSwitch {
                kind: kind.into(),
                is_on: set.is_on,
                is_mandatory: is_mandatory(kind),
                percent: has_limit(kind).then_some(set.percent),
                finest: finest(kind),
            }
        });
        let rules = settings.rules.iter().map(|rule| NoticeRule {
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
            hours: NoticeHours::new(user, settings.quiet_hours),
        })
    }
}
