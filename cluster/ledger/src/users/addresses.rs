//! Addresses of a user. Anybody may follow one, because what that shows is public; one user owns it,
//! the last who has signed for it.

use raftpool_proto::ledger::{FollowedAddress, User};

use super::check::{check_count, check_label};
use super::{credentials, store};
use crate::command::{
    AddressProof, CloseOwnerSession, CredentialKind, Fact, FollowAddress, NoticeKind, SecurityEvent,
};
use crate::draft::Draft;
use crate::notices::events::about;
use crate::notices::{outbox, rules};
use crate::stop::Stop;
use crate::terms::check_known;
use crate::{Rejection, UserRejection, groups, key, owners, quota};

/// Most addresses of a user.
pub const ADDRESSES_MAX: usize = 100;
/// Most users who follow an address without owning it.
pub const FOLLOWERS_MAX: usize = 20;

/// An address as a user follows it.
pub fn followed<'u>(user: &'u User, miner: &str) -> Option<&'u FollowedAddress> {
    user.addresses.iter().find(|each| each.miner == miner)
}

pub(crate) fn owns(user: &User, miner: &str) -> bool {
    followed(user, miner).is_some_and(|address| address.is_owned)
}

pub(crate) fn check_followed(user: &User, miner: &str) -> Result<(), UserRejection> {
    followed(user, miner)
        .map(drop)
        .ok_or_else(|| UserRejection::NotFollowed(miner.to_owned()))
}

pub(super) fn follow(
    books: &Draft<'_>,
    user: &mut User,
    command: &FollowAddress,
) -> Result<(), Stop> {
    let FollowAddress { miner, label } = command;
    check_label("label", label)?;
    check_known(books, miner)?;
    if followed(user, miner).is_none() {
        let what = "accounts that follow an address without proving to own it";
        check_count(what, mere_followers(books, miner)? + 1, FOLLOWERS_MAX)?;
    }
    entry(user, miner, books.time_ms)?.label.clone_from(label);
    Ok(())
}

pub(super) fn unfollow(books: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), Stop> {
    check_followed(user, miner)?;
    user.addresses.retain(|each| each.miner != miner);
    groups::forget_address(books, user, miner)?;
    rules::forget(books, user.id, |rule| rule.miner == miner)
}

pub(super) fn own(
    books: &mut Draft<'_>,
    user: &mut User,
    proof: &AddressProof,
) -> Result<(), Stop> {
    let miner = &proof.miner;
    match use_proof(books, proof) {
        // Proposed again after a lost answer.
        Ok(()) | Err(Stop::Refused(_)) if owns(user, miner) => return Ok(()),
        used => used?,
    }
    if let Some(mut former) = books.view().owning_user(miner)? {
        let fact = Fact {
            security: SecurityEvent::OwnershipLost.into(),
            ..about(NoticeKind::Security, miner, 0)
        };
        outbox::tell(books, &former, fact)?;
        if followed(user, miner).is_some() || mere_followers(books, miner)? < FOLLOWERS_MAX {
            entry(&mut former, miner, books.time_ms)?.is_owned = false;
        } else {
            unfollow(books, &mut former, miner)?;
        }
        store::save(books, &former)?;
    }
    entry(user, miner, books.time_ms)?.is_owned = true;
    Ok(())
}

/// Refuses unless the owner's session is open, and closes it.
pub(super) fn use_proof(books: &mut Draft<'_>, proof: &AddressProof) -> Result<(), Stop> {
    let close = CloseOwnerSession {
        miner: proof.miner.clone(),
        session_hash: proof.owner_session_hash.clone(),
    };
    owners::close(books, &close).map(drop)
}

/// Refuses unless this is a session of the user who owns the address, and counts the change.
pub(crate) fn count_owners_change(
    books: &mut Draft<'_>,
    miner: &str,
    hash: &[u8],
) -> Result<(), Stop> {
    match credentials::bearer(books, hash) {
        Ok((user, session)) if session.kind() == CredentialKind::Session && owns(&user, miner) => {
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

/// The address among those of the user, added when it is not.
fn entry<'u>(
    user: &'u mut User,
    miner: &str,
    now_ms: u64,
) -> Result<&'u mut FollowedAddress, Stop> {
    let addresses = &mut user.addresses;
    let place = addresses.iter().position(|each| each.miner == miner);
    let place = place.unwrap_or(addresses.len());
    if place == addresses.len() {
        check_count("addresses in an account", place + 1, ADDRESSES_MAX)?;
        addresses.push(FollowedAddress {
            miner: miner.to_owned(),
            since_ms: now_ms,
            ..FollowedAddress::default()
        });
    }
    Ok(&mut addresses[place])
}
