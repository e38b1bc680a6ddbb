//! Notification contacts. An unconfirmed contact receives nothing but a few confirmation requests.

use raftpool_proto::command::{
    AddContact, ChangeContact, Channel, ConfirmContact, CountMessage, NotificationEvent, Role,
    SecurityEvent, Unsubscribe,
};
use raftpool_proto::ledger::{Contact, ContactState, NotificationSettings, Pending, User};

use crate::accounting::check::{check_hash, require};
use crate::accounting::draft::Draft;
use crate::recipients::outbox::budget::Budget;
use crate::recipients::outbox::kinds::{CHANNELS, KINDS, security_payload};
use crate::recipients::outbox::notify_user;
use crate::recipients::outbox::settings::{
    all_contacts, change_settings, is_confirmed, is_mailbox, is_on,
};
use crate::recipients::policy::{self, Subject, pending_until_ms};
use crate::recipients::quota;
use crate::recipients::user_records::check::{check_count, check_id, check_sealed};
use crate::recipients::user_records::store::{self, check_not_operator};
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Maximum number of contacts per user.
pub const CONTACTS_MAX: usize = 5;
/// Number of wrong codes after which even the correct code is rejected.
pub const WRONG_CODES_MAX: u32 = 5;

const FORMER_CONTACTS_MAX: usize = 2 * CONTACTS_MAX;
/// Shorter than the lifetime of a password reset link.
const RESET_PERIOD_MS: u64 = 20 * 60_000;

pub(crate) fn add(
    draft: &mut Draft<'_>,
    user_id: u64,
    new: &AddContact,
    session_id: u64,
) -> Result<(), CommandError> {
    check_id("contact_id", new.contact_id)?;
    require(CHANNELS.contains(&new.channel()), "channel", "is not supported by this version")?;
    check_sealed("sealed", &new.sealed)?;
    check_hash("fingerprint", &new.fingerprint)?;
    check_hash("code_hash", &new.code_hash)?;
    check_hash("network_hash", &new.network_hash)?;
    let pending = draft
        .has_rule(Rule::SensitiveChanges)?
        .then_some(Pending { until_ms: u64::MAX, session_id });
    change_settings(draft, user_id, |draft, settings| {
        let contacts = &mut settings.contacts;
        let is_same =
            |known: &Contact| known.id == new.contact_id || known.fingerprint == new.fingerprint;
        contacts.retain(|known| is_confirmed(known) || !is_same(known));
        if contacts.iter().any(is_same) {
            return Err(UserRejection::Exists("contact").into());
        }
        contacts.push(Contact {
            id: new.contact_id,
            channel: new.channel,
            sealed: new.sealed.clone(),
            fingerprint: new.fingerprint.clone(),
            code_hash: new.code_hash.clone(),
            added_at_ms: draft.time_ms,
            pending,
            ..Contact::default()
        });
        Ok(check_count("contacts", contacts.len(), CONTACTS_MAX)?)
    })?;
    // Every account gets its first code, so that other accounts cannot exhaust a mailbox's quota.
    let own = [&new.fingerprint[..], &user_id.to_be_bytes()].concat();
    if draft.has_rule(Rule::MessageQuotas)? && quota::CONFIRMATIONS.used(draft, &own)? == 0 {
        quota::CONFIRMATIONS.take(draft, &own)?;
        quota::CONFIRMATIONS.try_take(draft, &new.fingerprint)?;
    } else {
        quota::CONFIRMATIONS.take(draft, &new.fingerprint)?;
    }
    quota::MESSAGES_PER_NETWORK.take(draft, &new.network_hash)?;
    count_own_message(draft, user_id, new.channel(), new.sms_per_day_max)
}

pub(crate) fn confirm(
    draft: &mut Draft<'_>,
    command: &ConfirmContact,
) -> Result<Outcome, CommandError> {
    let user = store::find(draft, command.user_id)?;
    store::check_active(&user)?;
    if command.existing_contact_id != 0 {
        return change_settings(draft, user.id, |_, settings| reconnect(settings, command));
    }
    let is_correct = change_settings(draft, user.id, |_, settings| {
        let contact =
            find(settings, command.contact_id).or(Err(UserRejection::ConfirmationExpired))?;
        let is_correct = contact.code_hash == command.code_hash;
        if is_confirmed(contact) && is_correct {
            return Ok(false);
        }
        if is_confirmed(contact) || contact.wrong_codes >= WRONG_CODES_MAX {
            return Err(UserRejection::ConfirmationExpired.into());
        }
        contact.wrong_codes += u32::from(!is_correct);
        Ok(is_correct)
    })?;
    if !is_correct {
        return Ok(Outcome::Done);
    }
    // Notify before enabling the contact, because this notification is for the existing contacts.
    let effective_at_ms = Subject::Contacts.effective_at_ms(draft, &user)?;
    let mut event = security_payload(SecurityEvent::ContactAdded);
    if draft.has_rule(Rule::SecurityNotifications)? {
        event.contact_id = command.contact_id;
        event.effective_at_ms = effective_at_ms.unwrap_or(0);
    }
    notify_user(draft, &user, event)?;
    change_settings(draft, user.id, |draft, settings| {
        let contact = find(settings, command.contact_id)?;
        if !command.sealed.is_empty() {
            check_sealed("sealed", &command.sealed)?;
            contact.sealed.clone_from(&command.sealed);
        }
        contact.set_state(ContactState::On);
        contact.confirmed_at_ms = draft.time_ms;
        contact.pending = effective_at_ms
            .map(|until_ms| Pending { until_ms, ..contact.pending.unwrap_or_default() });
        Ok(Outcome::Done)
    })
}

/// Enables the existing contact in place of the new one. It takes over the code, by which a repeated
/// command is recognized.
fn reconnect(
    settings: &mut NotificationSettings,
    command: &ConfirmContact,
) -> Result<Outcome, CommandError> {
    let is_new = |it: &Contact| {
        it.id == command.contact_id && it.code_hash == command.code_hash && !is_confirmed(it)
    };
    let has_new = settings.contacts.iter().any(is_new);
    let existing = find_confirmed(settings, command.existing_contact_id)?;
    if has_new {
        existing.set_state(ContactState::On);
        existing.refusals = 0;
        existing.code_hash.clone_from(&command.code_hash);
        settings.contacts.retain(|it| !is_new(it));
    } else if existing.code_hash != command.code_hash {
        return Err(UserRejection::ConfirmationExpired.into());
    }
    Ok(Outcome::Done)
}

pub(crate) fn change(
    draft: &mut Draft<'_>,
    user: &User,
    command: &ChangeContact,
) -> Result<(), CommandError> {
    let kinds = KINDS.map(i32::from);
    let muted = &command.muted_kinds;
    require(
        muted.iter().all(|kind| kinds.contains(kind)),
        "muted_kinds",
        "must contain only notification types that can be turned off",
    )?;
    let is_disabled = change_settings(draft, user.id, |_, settings| {
        let contact = find_confirmed(settings, command.contact_id)?;
        let is_disabled = is_on(contact) && !command.is_on;
        contact.muted_kinds = kinds.into_iter().filter(|kind| muted.contains(kind)).collect();
        match (command.is_on, is_on(contact)) {
            (true, false) => {
                contact.set_state(ContactState::On);
                contact.refusals = 0;
            }
            (false, true) => contact.set_state(ContactState::Off),
            _ => {}
        }
        Ok(is_disabled)
    })?;
    if is_disabled {
        report(draft, user, SecurityEvent::ContactDisabled, command.contact_id)
    } else {
        Ok(())
    }
}

pub(crate) fn remove(draft: &mut Draft<'_>, user: &User, id: u64) -> Result<(), CommandError> {
    let kept_until_ms = Subject::Contacts.effective_at_ms(draft, user)?;
    let was_confirmed = change_settings(draft, user.id, |draft, settings| {
        let removed = find(settings, id)?.clone();
        settings.contacts.retain(|contact| contact.id != id);
        let was_confirmed = is_confirmed(&removed);
        if let Some(mut kept_until_ms) = kept_until_ms.filter(|_| was_confirmed) {
            // Otherwise it would become a recovery method after its removal.
            if let Some(until_ms) = pending_until_ms(removed.pending, draft.time_ms)
                && draft.has_rule(Rule::SecuredAccounts)?
            {
                kept_until_ms = kept_until_ms.min(until_ms);
            }
            let former = &mut settings.former_contacts;
            former.push(Contact { kept_until_ms, ..removed });
            // Keep the oldest, so that an intruder cannot push them out.
            former.sort_by_key(|contact| contact.confirmed_at_ms);
            former.truncate(FORMER_CONTACTS_MAX);
        }
        Ok(was_confirmed)
    })?;
    if was_confirmed { report(draft, user, SecurityEvent::ContactRemoved, id) } else { Ok(()) }
}

fn report(
    draft: &mut Draft<'_>,
    user: &User,
    event: SecurityEvent,
    id: u64,
) -> Result<(), CommandError> {
    let info = NotificationEvent { contact_id: id, ..security_payload(event) };
    policy::report(draft, user, info)
}

/// Removes the contacts whose pending addition is cancelled. Returns whether any of them was
/// confirmed.
pub(crate) fn cancel(
    draft: &mut Draft<'_>,
    user_id: u64,
    is_cancelled: impl Fn(&Contact) -> bool,
) -> Result<bool, CommandError> {
    if !draft.has_rule(Rule::SensitiveChanges)? {
        return Ok(false);
    }
    change_settings(draft, user_id, |_, settings| {
        let mut contacts = settings.contacts.iter();
        let has_any = contacts.any(|it| is_confirmed(it) && is_cancelled(it));
        settings.contacts.retain(|it| !is_cancelled(it));
        settings.former_contacts.retain(|it| !is_cancelled(it));
        Ok(has_any)
    })
}

/// Restores the removed contacts. From `Rule::SecuredAccounts` on, those that can reset the password stay
/// removed.
pub(crate) fn restore_removed(draft: &mut Draft<'_>, user_id: u64) -> Result<(), CommandError> {
    let restores_mailboxes = !draft.has_rule(Rule::SecuredAccounts)?;
    change_settings(draft, user_id, |_, settings| {
        let contacts = &mut settings.contacts;
        contacts.retain(is_confirmed);
        for former in std::mem::take(&mut settings.former_contacts) {
            let is_same = |it: &Contact| it.id == former.id || it.fingerprint == former.fingerprint;
            if is_mailbox(&former) && !restores_mailboxes {
                settings.former_contacts.push(former);
            } else if !contacts.iter().any(is_same) {
                contacts.push(Contact { kept_until_ms: 0, ..former });
            }
        }
        contacts.sort_by_key(|contact| contact.confirmed_at_ms);
        contacts.truncate(CONTACTS_MAX);
        Ok(())
    })
}

pub(crate) fn unsubscribe(
    draft: &mut Draft<'_>,
    command: &Unsubscribe,
) -> Result<Outcome, CommandError> {
    change_settings(draft, command.user_id, |_, settings| {
        find_confirmed(settings, command.contact_id)?.set_state(ContactState::Off);
        Ok(Outcome::Done)
    })
}

/// Anyone can request a password reset, so resets use none of the quotas that the user needs for
/// other messages.
pub(crate) fn count_message(
    draft: &mut Draft<'_>,
    command: &CountMessage,
) -> Result<Outcome, CommandError> {
    check_hash("network_hash", &command.network_hash)?;
    let user = store::find(draft, command.user_id)?;
    store::check_active(&user)?;
    let mut settings = draft.view().stored_notification_settings(user.id)?;
    if command.is_reset {
        settings.contacts.append(&mut settings.former_contacts);
    }
    let contact = find_confirmed(&mut settings, command.contact_id)?.clone();
    quota::MESSAGES_PER_NETWORK.take(draft, &command.network_hash)?;
    if command.is_reset {
        count_reset(draft, &contact.fingerprint, user.id)?;
        check_mailbox(&settings, contact.id, draft.time_ms)?;
        check_not_operator(draft, &user)?;
    } else {
        count_own_message(draft, user.id, contact.channel(), command.sms_per_day_max)?;
    }
    Ok(Outcome::Done)
}

/// Beyond the daily quota, one reset message is allowed per period. A link outlasts its period, so
/// a user who is denied a new link already has a valid one.
fn count_reset(
    draft: &mut Draft<'_>,
    fingerprint: &[u8],
    user_id: u64,
) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::MessageQuotas)? {
        return quota::RESETS.take(draft, fingerprint);
    }
    let period = (draft.time_ms / RESET_PERIOD_MS).to_be_bytes();
    let quota_key = [fingerprint, &user_id.to_be_bytes(), &period].concat();
    if quota::RESETS_PER_PERIOD.try_take(draft, &quota_key)? {
        quota::RESETS.try_take(draft, fingerprint).map(drop)
    } else {
        quota::RESETS.take(draft, fingerprint)
    }
}

fn count_own_message(
    draft: &mut Draft<'_>,
    user_id: u64,
    channel: Channel,
    sms_max: u64,
) -> Result<(), CommandError> {
    let (user, subject) = (store::find(draft, user_id)?, user_id.to_be_bytes());
    let has_budgets = draft.has_rule(Rule::AlarmBudgets)?;
    if channel == Channel::Sms {
        quota::SMS_PER_USER.take(draft, &subject)?;
    }
    match channel {
        Channel::Sms if has_budgets => Budget::sms(sms_max).take_requested(draft, &user)?,
        Channel::Sms => quota::SMS_SHARED.with_max(sms_max).take(draft, quota::POOL)?,
        // For any server. These messages are not paced, and ntfy also locks out an IP address after
        // a burst of 60 requests or 30 wrong tokens.
        Channel::Ntfy if has_budgets => Budget::ntfy().take_requested(draft, &user)?,
        _ => {}
    }
    quota::MESSAGES_PER_USER.take(draft, &subject)?;
    if has_budgets && user.role() != Role::None {
        return Ok(());
    }
    quota::MESSAGES_PER_POOL.take(draft, quota::POOL)
}

/// Rejects a contact that cannot be used for a password reset.
pub(crate) fn check_mailbox(
    settings: &NotificationSettings,
    id: u64,
    now_ms: u64,
) -> Result<(), UserRejection> {
    let is_kept = |each: &&Contact| each.kept_until_ms == 0 || now_ms < each.kept_until_ms;
    let mailbox = all_contacts(settings).filter(is_kept).find(|each| each.id == id);
    let mailbox = mailbox.filter(|each| is_mailbox(each));
    match pending_until_ms(mailbox.ok_or(UserRejection::Unknown("contact"))?.pending, now_ms) {
        Some(until_ms) => Err(UserRejection::NewRecoveryMethod { until_ms }),
        None => Ok(()),
    }
}

pub(super) fn find(
    settings: &mut NotificationSettings,
    id: u64,
) -> Result<&mut Contact, UserRejection> {
    settings.contacts.iter_mut().find(|each| each.id == id).ok_or(UserRejection::Unknown("contact"))
}

fn find_confirmed(
    settings: &mut NotificationSettings,
    id: u64,
) -> Result<&mut Contact, CommandError> {
    let contact = find(settings, id)?;
    require(is_confirmed(contact), "contact", "is not verified yet")?;
    Ok(contact)
}
