//! The policy for sensitive account changes.
//!
//! Each requires recent authentication and is reported to every contact. Changes that would let an
//! intruder keep access or receive payments take full effect only after [`DELAY_MS`]. Until then,
//! `securing` can revert them.

use raftpool_base::time::HOUR_MS;
use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::{ChangeByOwner, NotificationEvent};
use raftpool_proto::ledger::{Contact, ContactState, FormerAddress, Pending, User};

use crate::accounting::draft::Draft;
use crate::recipients::outbox::notify_user;
use crate::recipients::user_records::following::{coin_of, followed, owns};
use crate::storage::error::CommandError;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Waiting period for a new recovery method or payee, and the time for which a removed recovery
/// method still works.
pub const DELAY_MS: u64 = 48 * HOUR_MS;
/// Setup period of a new account that has no contact or wallet yet.
const SETUP_MS: u64 = HOUR_MS;

/// The category of a sensitive change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    Password,
    SecondFactors,
    /// Ending the second factors that a recent change replaced.
    FormerFactors,
    Contacts,
    Ownership,
    Payee,
    /// API tokens and read-only links.
    Tokens,
    /// Threshold, scheme, mining tokens and referrer of an owned address.
    MinerSettings,
    Deletion,
}

/// The restrictions on a subject in addition to authentication and notification.
pub(crate) struct Restrictions {
    /// Whether the change waits for [`DELAY_MS`].
    is_delayed: bool,
    /// Whether the change counts against the daily quota. Changes that lock out an intruder do not,
    /// because the intruder could exhaust it.
    pub(crate) is_counted: bool,
}

impl Subject {
    pub(crate) const fn restrictions(self) -> Restrictions {
        let (is_delayed, is_counted) = match self {
            Self::Password | Self::FormerFactors | Self::Deletion => (false, false),
            Self::SecondFactors | Self::Contacts | Self::Ownership | Self::Payee => (true, true),
            Self::Tokens | Self::MinerSettings => (false, true),
        };
        Restrictions { is_delayed, is_counted }
    }

    /// Returns the subject of a user's change, or `None` if it is not sensitive.
    pub(crate) fn of(
        draft: &Draft<'_>,
        user: &User,
        change: &Change,
    ) -> Result<Option<Self>, CommandError> {
        Ok(Some(match change {
            Change::SetPassword(_) | Change::SecureAccount(_) | Change::SecureAndRemove(_) => {
                Self::Password
            }
            Change::SetTotp(_)
            | Change::RemoveTotp(_)
            | Change::SetRecoveryCodes(_)
            | Change::AddPasskey(_)
            | Change::RemovePasskey(_) => Self::SecondFactors,
            Change::EndFormerFactors(_) => Self::FormerFactors,
            Change::AddContact(_) | Change::RemoveContact(_) => Self::Contacts,
            Change::ChangeContact(requested)
                if !requested.is_on && draft.has_rule(Rule::SensitiveChanges)? =>
            {
                let contacts = draft.view().stored_notification_settings(user.id)?.contacts;
                let contact = contacts.iter().find(|it| it.id == requested.contact_id);
                let is_on = contact.is_some_and(|it| it.state() == ContactState::On);
                return Ok(is_on.then_some(Self::Contacts));
            }
            Change::OwnAddress(_) => Self::Ownership,
            Change::UnfollowAddress(miner) if owns(user, miner) => Self::Ownership,
            Change::UnfollowAddress(miner) if draft.has_rule(Rule::SensitiveChanges)? => {
                let coin = coin_of(draft, user, miner);
                let referrer = draft.view().in_coin(coin, |view| view.referrer(user.id))?;
                let referrer = referrer.unwrap_or_default();
                let is_payee = [referrer.payee, referrer.next_payee].contains(miner);
                return Ok(is_payee.then_some(Self::Payee));
            }
            Change::SetReferrer(_) | Change::SetDestination(_) => Self::Payee,
            Change::CreateCredential(_) => Self::Tokens,
            Change::DeleteUser(_) => Self::Deletion,
            _ => return Ok(None),
        }))
    }

    /// Like [`Self::of`], for a change to an owned address.
    pub(crate) fn of_owner_change(change: &ChangeByOwner) -> Option<Self> {
        (change.payout_threshold_atomic.is_some() || changes_other_settings(change))
            .then_some(Self::MinerSettings)
    }

    /// Returns when a change made now takes full effect, or `None` if it does so immediately.
    pub(crate) fn effective_at_ms(
        self,
        draft: &Draft<'_>,
        user: &User,
    ) -> Result<Option<u64>, CommandError> {
        let waits = self.restrictions().is_delayed
            && draft.has_rule(Rule::SensitiveChanges)?
            && !is_being_set_up(draft, user)?;
        Ok(waits.then(|| draft.time_ms.saturating_add(DELAY_MS)))
    }
}

/// Returns whether a change affects sensitive settings other than the threshold, which has its own
/// notification.
pub(crate) fn changes_other_settings(change: &ChangeByOwner) -> bool {
    change.scheme.is_some()
        || change.is_token_required.is_some()
        || change.token.is_some()
        || !change.revoked_token_id.is_empty()
        || !change.referral_code.is_empty()
}

/// Counts a new session towards the end of the account's setup.
pub(crate) fn count_session(draft: &Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    let is_new = draft.time_ms.saturating_sub(user.registered_at_ms) < SETUP_MS;
    if is_new && user.sessions_opened < 2 && draft.has_rule(Rule::AccountSetup)? {
        user.sessions_opened += 1;
    }
    Ok(())
}

/// Checks that an address's wallet may reset the password.
///
/// # Errors
///
/// Fails if the account does not own the address, or its ownership is still in the waiting period.
pub fn check_wallet(user: &User, miner: &str, now_ms: u64) -> Result<(), UserRejection> {
    let is_former = |it: &FormerAddress| it.miner == miner && now_ms < it.until_ms;
    if user.former_addresses.iter().any(is_former) {
        return Ok(());
    }
    let owned = followed(user, miner).filter(|it| it.is_owned);
    let owned = owned.ok_or_else(|| UserRejection::NotOwned(miner.to_owned()))?;
    match pending_until_ms(owned.pending, now_ms) {
        Some(until_ms) => Err(UserRejection::NewRecoveryMethod { until_ms }),
        None => Ok(()),
    }
}

/// Returns whether the account is still being set up.
///
/// There is no contact to notify yet, so a delay would only leave a new user without a recovery
/// method. A second session ends the setup, because it may belong to an intruder.
fn is_being_set_up(draft: &Draft<'_>, user: &User) -> Result<bool, CommandError> {
    let settings = draft.view().stored_notification_settings(user.id)?;
    let mut contacts = settings.contacts.iter().chain(&settings.former_contacts);
    Ok(draft.time_ms.saturating_sub(user.registered_at_ms) < SETUP_MS
        && user.sessions_opened < 2
        && contacts.all(|it| it.state() == ContactState::Unconfirmed)
        && user.former_addresses.is_empty()
        && !user.addresses.iter().any(|it| it.is_owned))
}

/// Returns whether a contact was confirmed in the account's first hour, in which the account had
/// only one session. That session chose the first recovery method without any delay.
pub(crate) fn is_from_setup(user: &User, contact: &Contact) -> bool {
    user.sessions_opened == 1
        && contact.state() != ContactState::Unconfirmed
        && contact.kept_until_ms == 0
        && contact.confirmed_at_ms.saturating_sub(user.registered_at_ms) < SETUP_MS
}

/// Returns when a pending change takes full effect, or `None` if it already has.
pub fn pending_until_ms(pending: Option<Pending>, now_ms: u64) -> Option<u64> {
    let until_ms = pending?.until_ms;
    (now_ms < until_ms).then_some(until_ms)
}

/// Notifies a user of a change. Does nothing before command version 6, which introduced these
/// notifications.
pub(crate) fn report(
    draft: &mut Draft<'_>,
    user: &User,
    security_payload: NotificationEvent,
) -> Result<(), CommandError> {
    if draft.has_rule(Rule::SecurityNotifications)? {
        notify_user(draft, user, security_payload)
    } else {
        Ok(())
    }
}
