//! Writes user records and maintains their indexes and totals. All user writes go through this
//! module.

use raftpool_proto::ledger::{Reference, User};

use crate::UserRejection;
use crate::command::{Role, UserState};
use crate::draft::Draft;
use crate::key::{self, Key};
use crate::stop::Stop;

pub(crate) fn find(books: &Draft<'_>, id: u64) -> Result<User, Stop> {
    Ok(books.view().user(id)?.ok_or(UserRejection::Unknown("account"))?)
}

pub(crate) fn check_active(user: &User) -> Result<(), UserRejection> {
    match user.state() {
        UserState::Active => Ok(()),
        UserState::Pending => Err(UserRejection::Pending),
        UserState::Suspended => Err(UserRejection::Suspended),
    }
}

pub(crate) fn save(books: &mut Draft<'_>, user: &User) -> Result<(), Stop> {
    replace(books, user.id, Some(user))
}

/// Writes or deletes a user. Every path that could remove an owner passes through here, so this is
/// where the last owner is protected.
pub(super) fn replace(books: &mut Draft<'_>, id: u64, after: Option<&User>) -> Result<(), Stop> {
    let before = books.get(&key::user(id))?;
    let before = before.as_ref();
    match after {
        Some(user) => books.put(key::user(id), user),
        None => books.delete(key::user(id)),
    }
    let keys = |user: Option<&User>| user.map(index_keys).unwrap_or_default();
    books.reindex(id, keys(before), keys(after));
    let ids = |user: Option<&User>| user.map(sealing_keys).unwrap_or_default();
    recount_sealed(books, &ids(before), &ids(after))?;
    let counts = |user: Option<&User>| user.map_or((0, 0), |user| (1, user.worker_choices));
    let (gone, come) = (counts(before), counts(after));
    if gone != come {
        books.change(key::user_totals(), |totals| {
            totals.users = recounted(totals.users, gone.0, come.0);
            totals.worker_choices = recounted(totals.worker_choices, gone.1, come.1);
            Ok(())
        })?;
    }
    let is_owner = |user: &User| user.role() == Role::Owner && user.state() == UserState::Active;
    let is_one_less = before.is_some_and(is_owner) && !after.is_some_and(is_owner);
    if is_one_less && !books.view().operators()?.iter().any(is_owner) {
        return Err(UserRejection::LastOwner.into());
    }
    Ok(())
}

/// Adjusts a non-monetary counter with saturating arithmetic. An incorrect count is reported by a
/// full scan instead of stopping the node.
pub(crate) fn recounted(count: u64, gone: u64, come: u64) -> u64 {
    count.saturating_sub(gone).saturating_add(come)
}

/// Returns all index keys that refer to a user.
pub(super) fn index_keys(user: &User) -> Vec<Key<Reference>> {
    let mut keys = vec![key::user_name(&user.name), key::user_review(user.review_at_ms, user.id)];
    keys.extend(user.credentials.iter().map(|each| key::credential(&each.hash)));
    for address in &user.addresses {
        keys.push(key::follower(&address.miner, user.id));
        keys.extend(address.is_owned.then(|| key::owning_user(&address.miner)));
        if address.destination.is_some() {
            keys.push(key::destination_user(address.coin.into(), &address.miner));
        }
    }
    keys.extend((user.role() != Role::None).then(|| key::operator(&user.name)));
    keys.extend((user.state() == UserState::Pending).then(|| key::pending_user(&user.name)));
    keys
}

pub(super) fn sealing_keys(user: &User) -> Vec<u32> {
    let sealed = [&user.sealed_password[..], &user.sealed_totp[..]];
    let former = user.former_factors.iter().map(|it| &it.sealed_totp[..]);
    let destinations = user.addresses.iter().flat_map(|it| &it.destination);
    let all = former.chain(sealed).chain(destinations.map(|it| &it.sealed[..]));
    all.filter_map(sealing_key).collect()
}

/// Returns the ID of the key with which a value is sealed.
pub(crate) fn sealing_key(sealed: &[u8]) -> Option<u32> {
    sealed.first_chunk().copied().map(u32::from_be_bytes)
}

/// Updates the usage counts of sealing keys, which show the keys that nodes still need.
pub(crate) fn recount_sealed(
    books: &mut Draft<'_>,
    gone: &[u32],
    come: &[u32],
) -> Result<(), Stop> {
    if gone == come {
        return Ok(());
    }
    books.change(key::user_totals(), |totals| {
        for (ids, less, more) in [(gone, 1, 0), (come, 0, 1)] {
            for id in ids {
                let count = totals.sealing_keys.entry(*id).or_default();
                *count = recounted(*count, less, more);
            }
        }
        totals.sealing_keys.retain(|_, count| *count > 0);
        Ok(())
    })
}

/// Invalidates all credentials and password reset links with a single write, regardless of the
/// number of users.
pub(crate) fn begin_anew(books: &mut Draft<'_>) -> Result<(), Stop> {
    if let Some(mut totals) = books.get(&key::user_totals())? {
        totals.generation = totals.generation.saturating_add(1);
        books.put(key::user_totals(), &totals);
    }
    Ok(())
}
