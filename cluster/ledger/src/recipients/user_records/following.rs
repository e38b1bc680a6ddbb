//! Queries for the addresses that a user follows or owns.

use raftpool_proto::ledger::{FollowedAddress, User};

use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;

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
pub(crate) fn coin_of(draft: &Draft<'_>, user: &User, miner: &str) -> CoinId {
    followed(user, miner).map_or(draft.coin.id, |address| CoinId::new(address.coin))
}

/// Rejects an address that users follow in another coin, so that a proof or an ownership in one coin
/// never counts in another.
pub(crate) fn check_coin(draft: &Draft<'_>, miner: &str) -> Result<(), CommandError> {
    let follower = draft.view().users_in(key::followers(miner), 1)?.pop();
    let is_same_coin = follower.is_none_or(|user| follows_in(&user, draft.coin.id, miner));
    Ok(require(is_same_coin, "miner", "belongs to another coin")?)
}

pub(crate) fn owns(user: &User, miner: &str) -> bool {
    followed(user, miner).is_some_and(|address| address.is_owned)
}

pub(crate) fn check_followed(user: &User, miner: &str) -> Result<(), UserRejection> {
    followed(user, miner).map(drop).ok_or_else(|| UserRejection::NotFollowed(miner.to_owned()))
}
