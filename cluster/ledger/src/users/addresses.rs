//! A user's addresses. Any user may follow an address, because its data is public. The user who
//! last signed for it owns it.
//!
//! An address belongs to one coin, so the follower and owner indexes are global.

use raftpool_proto::ledger::{FollowedAddress, FormerAddress, Pending, User};

use super::check::{check_count, check_label, require};
use super::policy::{self, Subject};
use super::{credentials, securing, store};
use crate::coin::CoinId;
use crate::command::{
    AddressProof, ChangeByOwner, CloseOwnerSession, CredentialKind, FollowAddress, SecurityEvent,
};
use crate::draft::Draft;
use crate::incentives::payees;
use crate::notices::{outbox, rules};
use crate::stop::Stop;
use crate::terms::check_known;
use crate::version::has_security;
use crate::{Rejection, UserRejection, groups, key, owners, quota};

/// Maximum number of addresses per user.
pub const ADDRESSES_MAX: usize = 100;
/// Maximum number of users who follow an address without owning it.
pub const FOLLOWERS_MAX: usize = 20;

/// Returns the user's entry for a followed address.
pub fn followed<'u>(user: &'u User, miner: &str) -> Option<&'u FollowedAddress> {
    user.addresses.iter().find(|each| each.miner == miner)
}

/// Returns the addresses that a user follows in one coin.
pub fn addresses_in(user: &User, coin: CoinId) -> impl Iterator<Item = &FollowedAddress> {
    let addresses = user.addresses.iter();
    addresses.filter(move |each| each.coin == coin.field())
}

pub(crate) fn follows_in(user: &User, coin: CoinId, miner: &str) -> bool {
    addresses_in(user, coin).any(|each| each.miner == miner)
}

/// Returns the coin of a followed address, or the command's coin for any other address.
pub(crate) fn coin_of(books: &Draft<'_>, user: &User, miner: &str) -> CoinId {
    followed(user, miner).map_or(books.coin.id, |address| CoinId::new(address.coin))
}

/// Rejects an address that users follow in another coin, so that a proof or an ownership in one coin
/// never counts in another.
pub(crate) fn check_coin(books: &Draft<'_>, miner: &str) -> Result<(), Stop> {
    let follower = books.view().users_in(key::followers(miner), 1)?.pop();
    let is_of_coin = follower.is_none_or(|user| follows_in(&user, books.coin.id, miner));
    Ok(require(is_of_coin, "miner", "belongs to another coin")?)
}

pub(crate) fn owns(user: &User, miner: &str) -> bool {
    followed(user, miner).is_some_and(|address| address.is_owned)
}

pub(crate) fn check_followed(user: &User, miner: &str) -> Result<(), UserRejection> {
    followed(user, miner).map(drop).ok_or_else(|| UserRejection::NotFollowed(miner.to_owned()))
}

pub(super) fn follow(
    books: &Draft<'_>,
    user: &mut User,
    command: &FollowAddress,
) -> Result<(), Stop> {
    let FollowAddress { miner, label } = command;
    check_label("label", label)?;
    if followed(user, miner).is_none() {
        check_known(books, miner)?;
        check_coin(books, miner)?;
        let what = "accounts that track an address without verified ownership";
        check_count(what, mere_followers(books, miner)? + 1, FOLLOWERS_MAX)?;
    }
    entry(books, user, miner)?.label.clone_from(label);
    Ok(())
}

pub(super) fn unfollow(books: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), Stop> {
    check_followed(user, miner)?;
    if owns(user, miner) {
        let coin = coin_of(books, user, miner);
        securing::forget_expired(user, books.time_ms);
        if securing::check_wallet(user, miner, books.time_ms).is_ok()
            && !user.former_addresses.iter().any(|it| it.miner == miner)
            && let Some(until_ms) = Subject::Ownership.effective_at_ms(books, user)?
        {
            user.former_addresses.push(FormerAddress {
                miner: miner.to_owned(),
                until_ms,
                coin: coin.field(),
            });
        }
        let fact = policy::fact_of(SecurityEvent::OwnershipGivenUp, coin, miner, None);
        policy::report(books, user, fact)?;
    }
    remove(books, user, miner)
}

/// Removes an address and all of the user's data that refers to it.
pub(super) fn remove(books: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), Stop> {
    let coin = coin_of(books, user, miner);
    user.addresses.retain(|each| each.miner != miner);
    books.in_coin(coin, |draft| payees::forget_address(draft, user, miner))?;
    groups::forget_address(books, user, miner)?;
    rules::forget(books, user.id, |rule| rule.miner == miner)
}

pub(super) fn own(
    books: &mut Draft<'_>,
    user: &mut User,
    proof: &AddressProof,
    session_id: u64,
) -> Result<(), Stop> {
    let miner = &proof.miner;
    match use_proof(books, proof) {
        // A retry after a lost response.
        Ok(()) | Err(Stop::Refused(_)) if owns(user, miner) => return Ok(()),
        used => used?,
    }
    let needs_no_place = followed(user, miner).is_some();
    disown(books, miner, SecurityEvent::OwnershipLost, needs_no_place)?;
    let effective_at_ms = Subject::Ownership.effective_at_ms(books, user)?;
    let address = entry(books, user, miner)?;
    address.is_owned = true;
    address.pending = effective_at_ms.map(|until_ms| Pending { until_ms, session_id });
    let fact =
        policy::fact_of(SecurityEvent::OwnershipGained, books.coin.id, miner, effective_at_ms);
    policy::report(books, user, fact)
}

/// Revokes ownership of an address on its wallet's authority. The former owner keeps following it
/// if the follower limit allows.
pub(crate) fn disown(
    books: &mut Draft<'_>,
    miner: &str,
    event: SecurityEvent,
    needs_no_place: bool,
) -> Result<(), Stop> {
    let Some(mut former) = books.view().owning_user(miner)? else {
        return Ok(());
    };
    let fact = policy::fact_of(event, books.coin.id, miner, None);
    outbox::tell(books, &former, fact)?;
    former.former_addresses.retain(|it| it.miner != miner);
    if needs_no_place || mere_followers(books, miner)? < FOLLOWERS_MAX {
        let address = entry(books, &mut former, miner)?;
        (address.is_owned, address.pending) = (false, None);
        address.destination = None;
    } else {
        remove(books, &mut former, miner)?;
    }
    store::save(books, &former)
}

/// Restores ownership of a relinquished address. Evicts a followed address if the list is full,
/// because an intruder may have filled it.
pub(super) fn restore(books: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), Stop> {
    if followed(user, miner).is_none() && user.addresses.len() >= ADDRESSES_MAX {
        let Some(newest) = user.addresses.iter().rfind(|it| !it.is_owned).cloned() else {
            return Ok(());
        };
        remove(books, user, &newest.miner)?;
    }
    let address = entry(books, user, miner)?;
    (address.is_owned, address.pending) = (true, None);
    Ok(())
}

/// Consumes an ownership proof by closing its owner session. Rejects the command if the session is
/// not open.
pub(super) fn use_proof(books: &mut Draft<'_>, proof: &AddressProof) -> Result<(), Stop> {
    check_coin(books, &proof.miner)?;
    let close = CloseOwnerSession {
        miner: proof.miner.clone(),
        session_hash: proof.owner_session_hash.clone(),
    };
    owners::close(books, &close).map(drop)
}

/// Checks that the session belongs to the address's owner, and counts the change against the quota.
pub(crate) fn count_owners_change(
    books: &mut Draft<'_>,
    command: &ChangeByOwner,
) -> Result<(), Stop> {
    match credentials::bearer(books, &command.session_hash) {
        Ok((user, session))
            if session.kind() == CredentialKind::Session
                && owns(&user, &command.miner)
                && !command.evicts_account =>
        {
            let is_sensitive = Subject::of_terms(command).is_some() && has_security(books)?;
            if is_sensitive && !credentials::is_stepped_up(&session, books.time_ms) {
                return Err(UserRejection::StepUpNeeded.into());
            }
            books.author_id = user.id;
            quota::OWNERS_CHANGES.take(books, &user.id.to_be_bytes())?;
            store::save(books, &user)
        }
        Ok(_) | Err(Stop::Refused(_)) => Err(Rejection::OwnerSessionOver.into()),
        Err(fatal) => Err(fatal),
    }
}

fn mere_followers(books: &Draft<'_>, miner: &str) -> Result<usize, Stop> {
    let owners = usize::from(books.get(&key::owning_user(miner))?.is_some());
    Ok(books.view().followers(miner)?.len().saturating_sub(owners))
}

/// Returns the user's entry for an address, inserting it if needed.
fn entry<'u>(
    books: &Draft<'_>,
    user: &'u mut User,
    miner: &str,
) -> Result<&'u mut FollowedAddress, Stop> {
    let addresses = &mut user.addresses;
    let place = addresses.iter().position(|each| each.miner == miner);
    let place = place.unwrap_or(addresses.len());
    if place == addresses.len() {
        check_count("addresses per account", place + 1, ADDRESSES_MAX)?;
        addresses.push(FollowedAddress {
            miner: miner.to_owned(),
            since_ms: books.time_ms,
            coin: books.coin.id.field(),
            ..FollowedAddress::default()
        });
    }
    Ok(&mut addresses[place])
}
