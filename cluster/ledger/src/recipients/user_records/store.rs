//! Writes user records and maintains their indexes and totals. All user writes go through this
//! module.

use raftpool_proto::command::{Role, UserState};
use raftpool_proto::ledger::{Reference, User};

use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

pub(crate) fn find(draft: &Draft<'_>, id: u64) -> Result<User, CommandError> {
    Ok(draft.view().user(id)?.ok_or(UserRejection::Unknown("account"))?)
}

pub(crate) fn check_active(user: &User) -> Result<(), UserRejection> {
    match user.state() {
        UserState::Active => Ok(()),
        UserState::Pending => Err(UserRejection::Pending),
        UserState::Suspended => Err(UserRejection::Suspended),
    }
}

pub(crate) fn save(draft: &mut Draft<'_>, user: &User) -> Result<(), CommandError> {
    replace(draft, user.id, Some(user))
}

/// Writes or deletes a user. Every path that could remove an owner passes through here, so this is
/// where the last owner is protected.
pub(crate) fn replace(
    draft: &mut Draft<'_>,
    id: u64,
    after: Option<&User>,
) -> Result<(), CommandError> {
    let before = draft.get(&key::user(id))?;
    let before = before.as_ref();
    match after {
        Some(user) => draft.put(key::user(id), user),
        None => draft.delete(key::user(id)),
    }
    let keys = |user: Option<&User>| user.map(index_keys).unwrap_or_default();
    draft.reindex(id, keys(before), keys(after));
    let ids = |user: Option<&User>| user.map(sealing_keys).unwrap_or_default();
    recount_sealed(draft, &ids(before), &ids(after))?;
    let counts = |user: Option<&User>| user.map_or((0, 0), |user| (1, user.worker_choices));
    let removed = counts(before);
    let added = counts(after);
    if removed != added {
        draft.change(key::user_totals(), |totals| {
            totals.users = adjust_count(totals.users, removed.0, added.0);
            totals.worker_choices = adjust_count(totals.worker_choices, removed.1, added.1);
            Ok(())
        })?;
    }
    let is_owner = |user: &User| user.role() == Role::Owner && user.state() == UserState::Active;
    let loses_owner = before.is_some_and(is_owner) && !after.is_some_and(is_owner);
    if loses_owner && !draft.view().operators()?.iter().any(is_owner) {
        return Err(UserRejection::LastOwner.into());
    }
    Ok(())
}

/// Adjusts a non-monetary counter with saturating arithmetic. An incorrect count is reported by a
/// full scan instead of stopping the node.
pub(crate) fn adjust_count(count: u64, removed: u64, added: u64) -> u64 {
    count.saturating_sub(removed).saturating_add(added)
}

/// Returns all index keys that refer to a user.
pub(crate) fn index_keys(user: &User) -> Vec<Key<Reference>> {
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

pub(crate) fn sealing_keys(user: &User) -> Vec<u32> {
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
    draft: &mut Draft<'_>,
    removed: &[u32],
    added: &[u32],
) -> Result<(), CommandError> {
    if removed == added {
        return Ok(());
    }
    draft.change(key::user_totals(), |totals| {
        for (ids, less, more) in [(removed, 1, 0), (added, 0, 1)] {
            for id in ids {
                let count = totals.sealing_keys.entry(*id).or_default();
                *count = adjust_count(*count, less, more);
            }
        }
        totals.sealing_keys.retain(|_, count| *count > 0);
        Ok(())
    })
}

/// Invalidates all credentials and password reset links with a single write, regardless of the
/// number of users.
pub(crate) fn invalidate_all_credentials(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if let Some(mut totals) = draft.get(&key::user_totals())? {
        totals.generation = totals.generation.saturating_add(1);
        draft.put(key::user_totals(), &totals);
    }
    Ok(())
}

/// Rejects operator accounts, which the public site must not reset or delete.
pub(crate) fn check_not_operator(draft: &Draft<'_>, user: &User) -> Result<(), CommandError> {
    if user.role() != Role::None && draft.has_rule(Rule::SensitiveChanges)? {
        Err(UserRejection::OperatorAccount.into())
    } else {
        Ok(())
    }
}
