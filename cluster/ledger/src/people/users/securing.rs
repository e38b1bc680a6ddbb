//! Recovery of an account from an intruder.
//!
//! Any recovery method older than the delay can recover the account, regardless of the intruder's
//! changes, because removed methods and replaced factors stay valid for that long.
//!
//! The ledger cannot distinguish a holder who removed a stolen method from an intruder who removed
//! the holder's. From `Rule::SecuredAccounts` on, securing an account therefore neither reverts nor
//! completes a removal: the method works until its delay ends, and its holder can add it again.

use raftpool_proto::command::{SecureAndRemove, SecurityEvent};
use raftpool_proto::ledger::{FormerAddress, Pending, SecuringEffect, User};

use super::effects::{observe, preview};
use super::recovery_methods::{remove_expired, restore_factors};
use super::{addresses, has_second_factor, locks, new_factors, setting_changes};
use crate::accounting::draft::Draft;
use crate::payments::sales::destination;
use crate::people::notifications::contacts;
use crate::people::payees;
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::outbox::settings::has_offline_alerts;
use crate::recipients::policy::{self, pending_until_ms};
use crate::recipients::user_records::check::check_sealed;
use crate::recipients::{outbox, quota};
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// What securing does to the changes of second factors that are still within the delay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecentFactors {
    /// They stay. So do the former factors, because the new ones may be an intruder's.
    Keep,
    /// Like `Keep`, but a new factor stays only if this session holds it.
    KeepHeldBy(u64),
    /// The former factors return, and the new ones are removed.
    Revert,
}

impl RecentFactors {
    /// Returns the choice for a password reset, in which the user may have asked to revert them.
    pub fn of_reset(view: &LedgerView<'_>, reverts: bool) -> ViewResult<Self> {
        let keeps = !reverts && view.has_rule(Rule::CurrentFactorReset)?;
        Ok(if keeps { Self::Keep } else { Self::Revert })
    }

    /// Returns the choice for a password that an operator sets. Nobody has proved a factor, so
    /// neither an intruder's new one stays nor a lost one returns.
    pub(crate) fn of_operator(view: &LedgerView<'_>) -> ViewResult<Self> {
        const NO_SESSION: u64 = 0;
        let has_rule = view.has_rule(Rule::CurrentFactorReset)?;
        Ok(if has_rule { Self::KeepHeldBy(NO_SESSION) } else { Self::Revert })
    }
}

/// Sets a new password, ends every credential, and reverts the changes that are still pending.
pub(super) fn secure(
    draft: &mut Draft<'_>,
    user: &mut User,
    command: &SecureAndRemove,
    factors: RecentFactors,
) -> Result<(), CommandError> {
    let contacts = draft.view().stored_notification_settings(user.id)?.contacts;
    let effects = observe(draft, user, |draft, user| lock_out(draft, user, command, factors))?;
    replace_password(user, &command.sealed_password)?;
    outbox::report_removals(draft, user, &contacts)?;
    // Securing has no quota, so further reports are merged like other security notifications.
    if draft.has_rule(Rule::RecoveryReport)?
        && !effects.is_empty()
        && quota::SECURING_REPORTS.try_take(draft, &user.id.to_be_bytes())?
    {
        outbox::report_securing(draft, user, &effects)
    } else {
        policy::report(draft, user, security_payload(SecurityEvent::Secured))
    }
}

/// The result of securing an account, or of resetting its password.
#[derive(Debug, Clone, PartialEq)]
pub struct SecuredAccount {
    /// What changes, most urgent first.
    pub effects: Vec<SecuringEffect>,
    /// Securing does not turn on what an intruder has turned off, so the holder must be told.
    pub has_second_factor: bool,
    pub has_offline_alerts: bool,
}

impl LedgerView<'_> {
    /// Returns what securing an account or resetting its password would change at `now_ms`. The
    /// caller must have authenticated the user.
    pub fn preview_securing(
        &self,
        user_id: u64,
        command: &SecureAndRemove,
        factors: RecentFactors,
        now_ms: u64,
    ) -> ViewResult<Result<SecuredAccount, Rejection>> {
        preview(self, user_id, now_ms, |draft, user| {
            let effects =
                observe(draft, user, |draft, user| lock_out(draft, user, command, factors))?;
            let settings = draft.view().stored_notification_settings(user_id)?;
            Ok(SecuredAccount {
                effects,
                has_second_factor: has_second_factor(user),
                has_offline_alerts: has_offline_alerts(&settings),
            })
        })
    }
}

pub(super) fn without_removals(sealed_password: &[u8]) -> SecureAndRemove {
    SecureAndRemove { sealed_password: sealed_password.to_vec(), ..SecureAndRemove::default() }
}

/// Removes the chosen recovery methods, and everything that an intruder may have added.
fn lock_out(
    draft: &mut Draft<'_>,
    user: &mut User,
    command: &SecureAndRemove,
    factors: RecentFactors,
) -> Result<(), CommandError> {
    for miner in &command.addresses {
        addresses::unfollow(draft, user, miner)?;
    }
    for id in &command.contact_ids {
        contacts::remove(draft, user, *id)?;
    }
    remove_expired(user, draft.time_ms);
    match factors {
        RecentFactors::Keep => {}
        RecentFactors::KeepHeldBy(id) => new_factors::remove_foreign(user, id, draft.time_ms),
        RecentFactors::Revert => restore_factors(user, draft.time_ms),
    }
    setting_changes::revert(draft, user)?;
    cancel_pending(draft, user, None)?;
    destination::stop_sales(draft, user)?;
    contacts::restore_removed(draft, user.id)?;
    if !draft.has_rule(Rule::SecuredAccounts)? {
        restore_addresses(draft, user)?;
    }
    user.credentials.clear();
    user.known_sources.clear();
    Ok(())
}

fn restore_addresses(draft: &mut Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    for FormerAddress { miner, coin, .. } in std::mem::take(&mut user.former_addresses) {
        let owner = draft.get(&key::owning_user(&miner))?;
        if owner.is_none_or(|owner| owner.number == user.id) {
            draft.in_coin(CoinId::new(coin), |draft| addresses::restore(draft, user, &miner))?;
        }
    }
    Ok(())
}

/// Secures the account for a password reset, and invalidates all other requested resets.
pub(crate) fn recover(
    draft: &mut Draft<'_>,
    user: &mut User,
    sealed: &[u8],
    factors: RecentFactors,
) -> Result<(), CommandError> {
    secure(draft, user, &without_removals(sealed), factors)?;
    user.reset_floor = user.secrets_version;
    Ok(())
}

/// Removes pending contacts, ownerships, payees and destinations, except those added by
/// `kept_session`. Returns whether any were removed.
pub(super) fn cancel_pending(
    draft: &mut Draft<'_>,
    user: &mut User,
    kept_session: Option<u64>,
) -> Result<bool, CommandError> {
    let now_ms = draft.time_ms;
    let is_cancelled = |pending: Option<Pending>| {
        pending_until_ms(pending, now_ms).is_some()
            && pending.map(|it| it.session_id) != kept_session
    };
    let spares_setup = draft.has_rule(Rule::SparingRecovery)?;
    let mut has_any = contacts::cancel(draft, user.id, |contact| {
        is_cancelled(contact.pending) && !(spares_setup && policy::is_from_setup(user, contact))
    })?;
    draft.in_each_coin(|draft| {
        has_any |= payees::cancel(draft, user.id, kept_session)?;
        Ok(())
    })?;
    has_any |= destination::cancel_pending(user, is_cancelled);
    let owned = user.addresses.iter().filter(|it| it.is_owned);
    let pending = owned.filter(|it| is_cancelled(it.pending));
    for miner in pending.map(|it| it.miner.clone()).collect::<Vec<_>>() {
        addresses::cancel_ownership(draft, user, &miner)?;
        has_any = true;
    }
    Ok(has_any)
}

pub(super) fn replace_password(user: &mut User, sealed: &[u8]) -> Result<(), CommandError> {
    check_sealed("sealed_password", sealed)?;
    user.sealed_password = sealed.to_vec();
    locks::clear_passwords(user);
    user.secrets_version = user.secrets_version.saturating_add(1);
    Ok(())
}
