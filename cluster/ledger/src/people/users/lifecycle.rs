//! Registration, deletion and expiry of user accounts.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{RegisterUser, Registration, Role, Settings, UserState};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{User, UserAction};

use super::credentials;
use super::recovery_methods::remove_expired;
use crate::accounting::audits::audit;
use crate::accounting::check::check_hash;
use crate::accounting::draft::Draft;
use crate::payments::incentives::referrals;
use crate::people::{groups, notifications};
use crate::recipients::outbox::settings::change_settings;
use crate::recipients::user_records::check::{
    check_id, check_label, check_name, check_sealed, check_total,
};
use crate::recipients::user_records::store::{self, check_not_operator};
use crate::recipients::{outbox, quota};
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::period::start_ms;
use crate::storage::version::Rule;

/// Registration stops at this number of users. Operator accounts can still be created.
pub const USERS_MAX: u64 = 100_000;
/// A user without a role is deleted after this long without a login, a change, a commission, or
/// work by a followed address.
pub const IDLE_MS: u64 = 365 * DAY_MS;
/// The idle limit for a user who follows no address.
pub const IDLE_WITHOUT_ADDRESS_MS: u64 = 30 * DAY_MS;

/// Delay between the review that finds a user idle and the one that deletes it. It ensures that
/// neither a single clock reading nor a long pool outage can delete an account.
pub const IDLE_GRACE_MS: u64 = 7 * DAY_MS;

/// Maximum number of users reviewed in one step.
const REVIEW_BATCH_MAX: usize = 32;

pub(crate) fn register(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &RegisterUser,
) -> Result<Outcome, CommandError> {
    let state = match settings.registration() {
        Registration::Open => UserState::Active,
        Registration::Approved => UserState::Pending,
        Registration::Closed => return Err(UserRejection::RegistrationClosed.into()),
    };
    let Some(mut user) = new(draft, command.user_id, &command.name, &command.sealed_password)?
    else {
        return Ok(Outcome::Done);
    };
    check_hash("network_hash", &command.network_hash)?;
    check_label("time_zone", &command.time_zone)?;
    let users = draft.view().user_totals()?.users;
    check_total("accounts in this pool", users.saturating_add(1), USERS_MAX)?;
    quota::USERS_PER_NETWORK.take(draft, &command.network_hash)?;
    quota::USERS_PER_POOL.take(draft, quota::POOL)?;
    user.set_state(state);
    user.time_zone.clone_from(&command.time_zone);
    if let (Some(session), UserState::Active) = (&command.session, state) {
        credentials::open_session(draft, &mut user, session)?;
    }
    store::save(draft, &user)?;
    notifications::rules::set_initial(draft, user.id)?;
    Ok(Outcome::Done)
}

/// Builds a new, unsaved user. Returns `None` if the same command already created it.
pub(crate) fn new(
    draft: &Draft<'_>,
    id: u64,
    name: &str,
    sealed_password: &[u8],
) -> Result<Option<User>, CommandError> {
    check_id("user_id", id)?;
    check_name(name)?;
    check_sealed("sealed_password", sealed_password)?;
    if let Some(known) = draft.view().user_by_name(name)? {
        return if known.id == id && known.sealed_password == sealed_password {
            Ok(None)
        } else {
            Err(UserRejection::NameTaken.into())
        };
    }
    if draft.get(&key::user(id))?.is_some() {
        return Err(UserRejection::Exists("account").into());
    }
    Ok(Some(User {
        id,
        name: name.to_owned(),
        sealed_password: sealed_password.to_vec(),
        registered_at_ms: draft.time_ms,
        active_at_ms: draft.time_ms,
        review_at_ms: draft.time_ms.saturating_add(IDLE_WITHOUT_ADDRESS_MS),
        generation: draft.view().user_totals()?.generation,
        ..User::default()
    }))
}

/// Deletes a user and all of its data. Its addresses are unaffected.
pub(crate) fn delete(draft: &mut Draft<'_>, user: &User) -> Result<(), CommandError> {
    store::replace(draft, user.id, None)?;
    groups::remove_user(draft, user)?;
    draft.in_each_coin(|draft| referrals::remove_user(draft, user.id))?;
    notifications::remove_user(draft, user.id)
}

/// Deletes a user at their own request and sends a final message to their contacts.
pub(super) fn delete_own_account(draft: &mut Draft<'_>, user: &User) -> Result<(), CommandError> {
    check_not_operator(draft, user)?;
    let settings = draft.view().stored_notification_settings(user.id)?;
    delete(draft, user)?;
    if draft.has_rule(Rule::SecurityNotifications)? {
        outbox::report_deletion(draft, user, &settings)
    } else {
        Ok(())
    }
}

/// Reviews the users that are due for an idle check. A deletion can be large, so it ends the step.
pub(crate) fn review(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let now_ms = draft.time_ms;
    for mut user in draft.view().users_in(key::user_reviews_until(now_ms), REVIEW_BATCH_MAX)? {
        let idle_at_ms = idle_at_ms(draft, &user)?;
        // A suspended user cannot be active, and deletion would end the suspension.
        let is_exempt =
            user.state() == UserState::Suspended && draft.has_rule(Rule::SuspendedAccounts)?;
        let is_idle = idle_at_ms <= now_ms && user.role() == Role::None && !is_exempt;
        remove_expired(&mut user, now_ms);
        if is_idle
            && (user.found_idle_at_ms >= idle_at_ms || !draft.has_rule(Rule::IdleAccountReview)?)
        {
            return delete(draft, &user);
        }
        user.found_idle_at_ms = if is_idle { now_ms } else { 0 };
        user.review_at_ms =
            now_ms.saturating_add(if is_idle { IDLE_GRACE_MS } else { IDLE_WITHOUT_ADDRESS_MS });
        if idle_at_ms > now_ms {
            user.review_at_ms = user.review_at_ms.min(idle_at_ms);
        }
        store::save(draft, &user)?;
        // Drops contacts that were never confirmed.
        change_settings(draft, user.id, |_, _| Ok(()))?;
    }
    Ok(())
}

/// Records a user action in the default coin's audit log.
pub(crate) fn audit_user_action(
    draft: &mut Draft<'_>,
    user: &User,
    role_before: Role,
    action: UserAction,
    reason: &str,
) -> Result<(), CommandError> {
    let name = match user.role().max(role_before) {
        Role::None => String::new(),
        _ => user.name.clone(),
    };
    let has_role_before = action == UserAction::RoleSet && draft.has_rule(Rule::NamedActions)?;
    let managed = row::UserManaged {
        user_id: user.id,
        name,
        action: action.into(),
        role: user.role,
        role_before: has_role_before.then_some(role_before.into()),
    };
    let change = row::audit::Change::UserManaged(managed);
    draft.in_coin(CoinId::DEFAULT, |draft| Ok(audit(draft, reason, change)?))
}

fn idle_at_ms(draft: &Draft<'_>, user: &User) -> Result<u64, CommandError> {
    if user.addresses.is_empty() {
        return Ok(user.active_at_ms.saturating_add(IDLE_WITHOUT_ADDRESS_MS));
    }
    let mut newest_ms = user.active_at_ms;
    for address in &user.addresses {
        let coin = CoinId::new(address.coin);
        let key = key::miner(&address.miner);
        let miner = draft.view().in_coin(coin, |view| view.load(key))?;
        newest_ms = newest_ms.max(miner.unwrap_or_default().last_share_ms);
    }
    if draft.has_rule(Rule::Promoters)? {
        for coin in draft.view().coins()? {
            let newest =
                draft.view().in_coin(coin.params.id, |it| it.commissions(user.id, None, 1))?;
            newest_ms = newest_ms.max(newest.first().map_or(0, |it| start_ms(it.day)));
        }
    }
    Ok(newest_ms.saturating_add(IDLE_MS))
}
