//! Key rotation for sealed values. A node re-encrypts them, and the ledger only swaps the bytes.

use super::check::{check_count, check_sealed};
use super::store;
use crate::Outcome;
use crate::check::check_hash;
use crate::command::{Reseal, Resealed};
use crate::draft::Draft;
use crate::notices::change_settings;
use crate::sales::transition;
use crate::stop::Stop;

/// Maximum number of values per command.
pub const RESEALED_MAX: usize = 1_000;

pub(crate) fn reseal(books: &mut Draft<'_>, command: &Reseal) -> Result<Outcome, Stop> {
    check_count("values per command", command.values.len(), RESEALED_MAX)?;
    for value in &command.values {
        check_sealed("before", &value.before)?;
        check_sealed("after", &value.after)?;
        match value.fingerprint.is_empty() {
            true => of_user(books, value)?,
            false => of_contact(books, value)?,
        }
    }
    Ok(Outcome::Done)
}

fn of_user(books: &mut Draft<'_>, value: &Resealed) -> Result<(), Stop> {
    let Some(mut user) = books.view().user(value.user_id)? else {
        return Ok(());
    };
    let origins = user.credentials.iter_mut().map(|it| &mut it.sealed_origin);
    let former = user.former_factors.iter_mut().map(|it| &mut it.sealed_totp);
    let secrets = [&mut user.sealed_password, &mut user.sealed_totp];
    let destinations = user.addresses.iter_mut().flat_map(|it| &mut it.destination);
    let destinations = destinations.map(|it| &mut it.sealed);
    for sealed in origins.chain(former).chain(secrets).chain(destinations) {
        if *sealed == value.before {
            sealed.clone_from(&value.after);
        }
    }
    super::securing::forget_expired(&mut user, books.time_ms);
    store::save(books, &user)?;
    books.in_each_coin(|draft| transition::reseal(draft, user.id, &value.before, &value.after))?;
    // Drop expired former contacts, which would otherwise still count as users of their key.
    change_settings(books, user.id, |_, _| Ok(()))
}

fn of_contact(books: &mut Draft<'_>, value: &Resealed) -> Result<(), Stop> {
    check_hash("fingerprint", &value.fingerprint)?;
    change_settings(books, value.user_id, |_, settings| {
        let contacts = settings.contacts.iter_mut();
        for contact in contacts.chain(&mut settings.former_contacts) {
            if contact.sealed == value.before {
                contact.sealed.clone_from(&value.after);
                contact.fingerprint.clone_from(&value.fingerprint);
            }
        }
        Ok(())
    })
}
