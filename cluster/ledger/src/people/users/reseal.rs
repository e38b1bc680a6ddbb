//! Key rotation for sealed values. A node re-encrypts them, and the ledger only swaps the bytes.

use raftpool_proto::command::{Reseal, Resealed};

use super::recovery_methods::remove_expired;
use crate::accounting::check::check_hash;
use crate::accounting::draft::Draft;
use crate::payments::sales::transition;
use crate::recipients::outbox::settings::change_settings;
use crate::recipients::user_records::check::{check_count, check_sealed};
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;

/// Maximum number of values per command.
pub const RESEALED_MAX: usize = 1_000;

pub(crate) fn reseal(draft: &mut Draft<'_>, command: &Reseal) -> Result<Outcome, CommandError> {
    check_count("values per command", command.values.len(), RESEALED_MAX)?;
    for value in &command.values {
        check_sealed("before", &value.before)?;
        check_sealed("after", &value.after)?;
        if value.fingerprint.is_empty() {
            reseal_user(draft, value)?
        } else {
            reseal_contact(draft, value)?
        }
    }
    Ok(Outcome::Done)
}

fn reseal_user(draft: &mut Draft<'_>, value: &Resealed) -> Result<(), CommandError> {
    let Some(mut user) = draft.view().user(value.user_id)? else {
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
    remove_expired(&mut user, draft.time_ms);
    store::save(draft, &user)?;
    draft.in_each_coin(|draft| transition::reseal(draft, user.id, &value.before, &value.after))?;
    // Drop expired former contacts, which would otherwise still count as users of their key.
    change_settings(draft, user.id, |_, _| Ok(()))
}

fn reseal_contact(draft: &mut Draft<'_>, value: &Resealed) -> Result<(), CommandError> {
    check_hash("fingerprint", &value.fingerprint)?;
    change_settings(draft, value.user_id, |_, settings| {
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
