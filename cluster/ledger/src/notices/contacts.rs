//! Where notices go. Nothing but a few requests to confirm reaches a contact that has not asked for it.

use raftpool_proto::ledger::{Contact, ContactState, NoticeSettings};

use super::outbox::warn;
use super::{CHANNELS, KINDS, change_settings};
use crate::check::check_hash;
use crate::command::{
    AddContact, ChangeContact, Channel, ConfirmContact, CountMessage, SecurityEvent, Unsubscribe,
};
use crate::draft::Draft;
use crate::quota::{self, DAY_MS};
use crate::stop::Stop;
use crate::users::check::{check_count, check_id, check_sealed, require};
use crate::users::store;
use crate::{Outcome, UserRejection};

/// Most contacts of a user.
pub const CONTACTS_MAX: usize = 5;
/// How long a contact waits for its code.
pub const CONFIRM_WITHIN_MS: u64 = DAY_MS;
/// After so many wrong codes the right one does not count either.
pub const WRONG_CODES_MAX: u32 = 5;

pub(crate) fn add(books: &mut Draft<'_>, user_id: u64, new: &AddContact) -> Result<(), Stop> {
    check_id("contact_id", new.contact_id)?;
    require(
        CHANNELS.contains(&new.channel()),
        "channel",
        "is unknown to this program",
    )?;
    check_sealed("sealed", &new.sealed)?;
    check_hash("fingerprint", &new.fingerprint)?;
    check_hash("code_hash", &new.code_hash)?;
    check_hash("network_hash", &new.network_hash)?;
    change_settings(books, user_id, |books, settings| {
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
            added_at_ms: books.time_ms,
            ..Contact::default()
        });
        Ok(check_count("contacts", contacts.len(), CONTACTS_MAX)?)
    })?;
    quota::CONFIRMATIONS.take(books, &new.fingerprint)?;
    quota::MESSAGES_OF_NETWORK.take(books, &new.network_hash)?;
    count_own_message(books, user_id, new.channel(), new.sms_per_day_max)
}

pub(crate) fn confirm(books: &mut Draft<'_>, command: &ConfirmContact) -> Result<Outcome, Stop> {
    let user = store::find(books, command.user_id)?;
    store::check_active(&user)?;
    let is_right = change_settings(books, user.id, |_, settings| {
        let contact =
            find(settings, command.contact_id).or(Err(UserRejection::ConfirmationOver))?;
        let is_right = contact.code_hash == command.code_hash;
        if is_confirmed(contact) && is_right {
            return Ok(false);
        }
        if is_confirmed(contact) || contact.wrong_codes >= WRONG_CODES_MAX {
            return Err(UserRejection::ConfirmationOver.into());
        }
        contact.wrong_codes += u32::from(!is_right);
        Ok(is_right)
    })?;
    if !is_right {
        return Ok(Outcome::Done);
    }
    // Before it is on, because this is for those that were there.
    warn(books, &user, SecurityEvent::ContactAdded)?;
    change_settings(books, user.id, |books, settings| {
        let contact = find(settings, command.contact_id)?;
        if !command.sealed.is_empty() {
            check_sealed("sealed", &command.sealed)?;
            contact.sealed.clone_from(&command.sealed);
        }
        contact.set_state(ContactState::On);
        contact.confirmed_at_ms = books.time_ms;
        Ok(Outcome::Done)
    })
}

pub(crate) fn change(
    books: &mut Draft<'_>,
    user_id: u64,
    command: &ChangeContact,
) -> Result<(), Stop> {
    let kinds = KINDS.map(i32::from);
    let muted = &command.muted_kinds;
    require(
        muted.iter().all(|kind| kinds.contains(kind)),
        "muted_kinds",
        "must have switches",
    )?;
    change_settings(books, user_id, |_, settings| {
        let contact = find_confirmed(settings, command.contact_id)?;
        contact.muted_kinds = kinds
            .into_iter()
            .filter(|kind| muted.contains(kind))
            .collect();
        match (command.is_on, is_on(contact)) {
            (true, false) => {
                contact.set_state(ContactState::On);
                contact.refusals = 0;
            }
            (false, true) => contact.set_state(ContactState::Off),
            _ => {}
        }
        Ok(())
    })
}

pub(crate) fn remove(books: &mut Draft<'_>, user_id: u64, id: u64) -> Result<(), Stop> {
    change_settings(books, user_id, |_, settings| {
        find(settings, id)?;
        settings.contacts.retain(|contact| contact.id != id);
        Ok(())
    })
}

pub(crate) fn unsubscribe(books: &mut Draft<'_>, command: &Unsubscribe) -> Result<Outcome, Stop> {
    change_settings(books, command.user_id, |_, settings| {
        find_confirmed(settings, command.contact_id)?.set_state(ContactState::Off);
        Ok(Outcome::Done)
    })
}

/// Strangers can ask for resets, so these use up nothing that the user needs for anything else.
pub(crate) fn count_message(
    books: &mut Draft<'_>,
    command: &CountMessage,
) -> Result<Outcome, Stop> {
    check_hash("network_hash", &command.network_hash)?;
    store::check_active(&store::find(books, command.user_id)?)?;
    let mut settings = books.view().notice_settings(command.user_id)?;
    let contact = find_confirmed(&mut settings, command.contact_id)?;
    quota::MESSAGES_OF_NETWORK.take(books, &command.network_hash)?;
    if command.is_reset {
        quota::RESETS.take(books, &contact.fingerprint)?;
        check_mailbox(&settings, command.contact_id)?;
    } else {
        count_own_message(
            books,
            command.user_id,
            contact.channel(),
            command.sms_per_day_max,
        )?;
    }
    Ok(Outcome::Done)
}

fn count_own_message(
    books: &mut Draft<'_>,
    user_id: u64,
    channel: Channel,
    sms_max: u64,
) -> Result<(), Stop> {
    let user = user_id.to_be_bytes();
    if channel == Channel::Sms {
        quota::SMS_OF_USER.take(books, &user)?;
        quota::sms_of_pool(sms_max).take(books, quota::POOL)?;
    }
    quota::MESSAGES_OF_USER.take(books, &user)?;
    quota::MESSAGES_OF_POOL.take(books, quota::POOL)
}

/// Refuses a contact by which no password may be reset.
pub(crate) fn check_mailbox(settings: &NoticeSettings, id: u64) -> Result<(), UserRejection> {
    let is_it =
        |each: &Contact| each.id == id && each.channel() == Channel::Email && is_confirmed(each);
    settings
        .contacts
        .iter()
        .any(is_it)
        .then_some(())
        .ok_or(UserRejection::Unknown("contact"))
}

pub(super) fn drop_expired(settings: &mut NoticeSettings, now_ms: u64) {
    settings.contacts.retain(|each| {
        is_confirmed(each) || now_ms.saturating_sub(each.added_at_ms) < CONFIRM_WITHIN_MS
    });
}

pub(super) fn is_on(contact: &Contact) -> bool {
    contact.state() == ContactState::On
}

fn is_confirmed(contact: &Contact) -> bool {
    contact.state() != ContactState::Unconfirmed
}

pub(super) fn find(settings: &mut NoticeSettings, id: u64) -> Result<&mut Contact, UserRejection> {
    settings
        .contacts
        .iter_mut()
        .find(|each| each.id == id)
        .ok_or(UserRejection::Unknown("contact"))
}

fn find_confirmed(settings: &mut NoticeSettings, id: u64) -> Result<&mut Contact, Stop> {
    let contact = find(settings, id)?;
    require(is_confirmed(contact), "contact", "is not confirmed yet")?;
    Ok(contact)
}
