//! Notification rules, which enable kinds per address, group or worker, and quiet hours.

use raftpool_proto::command::{
    Group, NotificationKind, NotificationRule, QuietHours, SetNotificationRules,
};
use raftpool_proto::ledger::User;

use crate::accounting::check::{invalid, require};
use crate::accounting::draft::Draft;
use crate::people::groups::view::group_position;
use crate::people::groups::workers;
use crate::recipients::outbox::kinds::KINDS;
use crate::recipients::outbox::settings::{change_settings, scope};
use crate::recipients::outbox::{is_waiting, replace};
use crate::recipients::user_records::check::check_count;
use crate::recipients::user_records::following::{check_followed, coin_of};
use crate::storage::error::CommandError;
use crate::storage::version::Rule;

/// Maximum number of rules per user.
pub const RULES_MAX: usize = 200;

/// Enables "back online" for a new account. Changing the default would also affect existing
/// accounts.
pub(crate) fn set_initial(draft: &mut Draft<'_>, user_id: u64) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::WorkerBackNotification)? {
        return Ok(());
    }
    change_settings(draft, user_id, |_, settings| {
        settings.rules.push(NotificationRule {
            kind: NotificationKind::WorkerBack.into(),
            is_on: true,
            ..NotificationRule::default()
        });
        Ok(())
    })
}

pub(crate) fn set(
    draft: &mut Draft<'_>,
    user: &User,
    command: &SetNotificationRules,
) -> Result<(), CommandError> {
    check_count("switches", command.set.len().max(command.remove.len()), RULES_MAX)?;
    let groups = draft.view().groups(user.id)?;
    let is_same =
        |a: &NotificationRule, b: &NotificationRule| a.kind == b.kind && scope(a) == scope(b);
    let mut removed = Vec::new();
    for rule in &command.remove {
        // Otherwise a rule's disappearance would confirm a guess at a hidden name.
        if !draft.has_rule(Rule::NamesWithSecrets)? || has_public_name(draft, user, rule)? {
            removed.push(with_whole_name(draft, user, rule)?);
        }
    }
    change_settings(draft, user.id, |draft, settings| {
        let rules = &mut settings.rules;
        rules.retain(|known| {
            !command.replaces_all && !removed.iter().any(|gone| is_same(known, gone))
        });
        for rule in &command.set {
            check_rule(draft, user, &groups, rule)?;
            let rule = with_whole_name(draft, user, rule)?;
            rules.retain(|known| !is_same(known, &rule));
            rules.push(rule);
        }
        Ok(check_count("switches", rules.len(), RULES_MAX)?)
    })
}

pub(crate) fn set_quiet_hours(
    draft: &mut Draft<'_>,
    user_id: u64,
    hours: QuietHours,
) -> Result<(), CommandError> {
    require(
        hours.from_minute.max(hours.until_minute) < 24 * 60,
        "quiet_hours",
        "must be valid times of day",
    )?;
    change_settings(draft, user_id, |_, settings| {
        settings.quiet_hours = (hours.from_minute != hours.until_minute).then_some(hours);
        Ok(())
    })?;
    if !draft.has_rule(Rule::QuietHoursChanges)? {
        return Ok(());
    }
    // Make postponed notifications due, so that the sender re-evaluates them against the new hours.
    for mut notification in draft.view().user_notifications(user_id, None, usize::MAX)? {
        let is_postponed =
            is_waiting(&notification) && notification.tries == 0 && !notification.detail.is_empty();
        if is_postponed && notification.due_at_ms > draft.time_ms {
            notification.due_at_ms = draft.time_ms;
            replace(draft, notification.id, Some(&notification))?;
        }
    }
    Ok(())
}

/// Returns whether the rule's worker, if it has one, exists under that public name.
fn has_public_name(
    draft: &Draft<'_>,
    user: &User,
    rule: &NotificationRule,
) -> Result<bool, CommandError> {
    let Some(name) = &rule.worker else {
        return Ok(true);
    };
    let coin = coin_of(draft, user, &rule.miner);
    Ok(draft.view().in_coin(coin, |view| view.find_worker(&rule.miner, name))?.is_some())
}

/// A worker's public name can change, and its rule must last.
fn with_whole_name(
    draft: &Draft<'_>,
    user: &User,
    rule: &NotificationRule,
) -> Result<NotificationRule, CommandError> {
    let coin = coin_of(draft, user, &rule.miner);
    let whole_name = |name| draft.view().in_coin(coin, |view| view.whole_name(&rule.miner, name));
    let worker = rule.worker.as_deref().map(whole_name).transpose()?;
    Ok(NotificationRule { worker, ..rule.clone() })
}

fn check_rule(
    draft: &Draft<'_>,
    user: &User,
    groups: &[Group],
    rule: &NotificationRule,
) -> Result<(), CommandError> {
    require(KINDS.contains(&rule.kind()), "kind", "is not a configurable notification type")?;
    require(rule.percent <= 100, "percent", "must be at most 100")?;
    match scope(rule) {
        ("", None, 0) => Ok(()),
        ("", None, id) => Ok(group_position(groups, id).map(drop)?),
        (miner, None, 0) => Ok(check_followed(user, miner)?),
        (miner, Some(worker), 0) => workers::find(draft, user, miner, worker).map(drop),
        _ => Err(invalid("group_id", "cannot be combined with an address or a worker").into()),
    }
}
