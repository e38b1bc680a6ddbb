//! A user's addresses. Any user may follow an address, because its data is public. The user who
//! last signed for it owns it.
//!
//! An address belongs to one coin, so the follower and owner indexes are global.

use raftpool_proto::command::{
    AddressProof, ChangeByOwner, CloseOwnerSession, CredentialKind, FollowAddress, SecurityEvent,
};
use raftpool_proto::ledger::{FollowedAddress, FormerAddress, Pending, User};

use super::credentials;
use super::recovery_methods::remove_expired;
use crate::accounting::check::{check_address, check_known};
use crate::accounting::draft::Draft;
use crate::people::{groups, payees};
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::outbox::{self, settings};
use crate::recipients::policy::{self, Subject, check_wallet};
use crate::recipients::user_records::check::{check_count, check_label, check_total};
use crate::recipients::user_records::following::{
    check_coin, check_followed, coin_of, followed, owns,
};
use crate::recipients::user_records::{self, store};
use crate::recipients::{quota, wallet_sessions};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

/// Maximum number of addresses per user.
pub const ADDRESSES_MAX: usize = 100;
/// Maximum number of users who follow an address without owning it.
pub const FOLLOWERS_MAX: usize = 20;
/// Maximum number of addresses that a user can ever prove before they have mined. Each creates a
/// permanent record, and costs no work.
pub const UNMINED_PER_USER_MAX: u64 = 5;
/// The same for all users, including deleted ones.
const UNMINED_MAX: u64 = 500_000;

pub(super) fn follow(
    draft: &Draft<'_>,
    user: &mut User,
    command: &FollowAddress,
) -> Result<(), CommandError> {
    let FollowAddress { miner, label } = command;
    check_label("label", label)?;
    if followed(user, miner).is_none() {
        check_known(draft, miner)?;
        check_coin(draft, miner)?;
        let description = "accounts that track an address without verified ownership";
        check_count(description, non_owner_followers(draft, miner)? + 1, FOLLOWERS_MAX)?;
    }
    entry(draft, user, miner)?.label.clone_from(label);
    Ok(())
}

pub(super) fn unfollow(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
) -> Result<(), CommandError> {
    check_followed(user, miner)?;
    if owns(user, miner) {
        let coin = coin_of(draft, user, miner);
        remove_expired(user, draft.time_ms);
        if check_wallet(user, miner, draft.time_ms).is_ok()
            && !user.former_addresses.iter().any(|it| it.miner == miner)
            && let Some(until_ms) = Subject::Ownership.effective_at_ms(draft, user)?
        {
            user.former_addresses.push(FormerAddress {
                miner: miner.to_owned(),
                until_ms,
                coin: coin.field(),
            });
        }
        let payload = address_security_payload(SecurityEvent::OwnershipGivenUp, coin, miner, None);
        policy::report(draft, user, payload)?;
    }
    remove(draft, user, miner)
}

/// Removes an address and all of the user's data that refers to it.
fn remove(draft: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), CommandError> {
    let coin = coin_of(draft, user, miner);
    user.addresses.retain(|each| each.miner != miner);
    user_records::end_limited(user, |limit| limit.miner == miner);
    draft.in_coin(coin, |draft| payees::remove_address(draft, user, miner))?;
    groups::remove_address(draft, user, miner)?;
    settings::remove_matching(draft, user.id, |rule| rule.miner == miner)
}

pub(super) fn claim_ownership(
    draft: &mut Draft<'_>,
    user: &mut User,
    proof: &AddressProof,
    session_id: u64,
) -> Result<(), CommandError> {
    let miner = &proof.miner;
    if draft.has_rule(Rule::Promoters)? && draft.get(&key::miner(miner))?.is_none() {
        record_unmined(draft, user, miner)?;
    }
    match use_proof(draft, proof) {
        // A retry after a lost response.
        Ok(()) | Err(CommandError::Rejected(_)) if owns(user, miner) => return Ok(()),
        used => used?,
    }
    let is_follower_count_unchanged = followed(user, miner).is_some();
    disown(draft, miner, SecurityEvent::OwnershipLost, is_follower_count_unchanged)?;
    let effective_at_ms = Subject::Ownership.effective_at_ms(draft, user)?;
    let address = entry(draft, user, miner)?;
    address.is_owned = true;
    address.pending = effective_at_ms.map(|until_ms| Pending { until_ms, session_id });
    let payload = address_security_payload(
        SecurityEvent::OwnershipGained,
        draft.coin.id,
        miner,
        effective_at_ms,
    );
    policy::report(draft, user, payload)
}

/// Creates the record that every address of an account has, even if it only receives commissions.
fn record_unmined(draft: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), CommandError> {
    check_address(draft, "miner", miner)?;
    user.unmined_addresses = user.unmined_addresses.saturating_add(1);
    let description = "addresses per account that are proved before their first share";
    check_total(description, user.unmined_addresses, UNMINED_PER_USER_MAX)?;
    draft.change(key::user_totals(), |totals| {
        totals.unmined_addresses = totals.unmined_addresses.saturating_add(1);
        let description = "addresses in this pool that are proved before their first share";
        Ok(check_total(description, totals.unmined_addresses, UNMINED_MAX)?)
    })?;
    let open = draft.open_miner(miner)?;
    draft.close_miner(open)
}

/// Revokes ownership of an address on its wallet's authority. The former owner keeps following it
/// if the follower limit allows.
pub(crate) fn disown(
    draft: &mut Draft<'_>,
    miner: &str,
    event: SecurityEvent,
    is_follower_count_unchanged: bool,
) -> Result<(), CommandError> {
    let Some(mut former) = draft.view().owning_user(miner)? else {
        return Ok(());
    };
    let payload = address_security_payload(event, draft.coin.id, miner, None);
    outbox::notify_user(draft, &former, payload)?;
    former.former_addresses.retain(|it| it.miner != miner);
    if is_follower_count_unchanged || non_owner_followers(draft, miner)? < FOLLOWERS_MAX {
        demote(entry(draft, &mut former, miner)?);
    } else {
        remove(draft, &mut former, miner)?;
    }
    store::save(draft, &former)
}

/// Ends a pending ownership. Tracking needs no proof, so the address keeps its groups and alerts if
/// the follower limit allows.
pub(super) fn cancel_ownership(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::SparingRecovery)?
        || non_owner_followers(draft, miner)? >= FOLLOWERS_MAX
    {
        return remove(draft, user, miner);
    }
    demote(entry(draft, user, miner)?);
    draft.in_coin(coin_of(draft, user, miner), |draft| payees::remove_recent(draft, user, miner))
}

fn demote(address: &mut FollowedAddress) {
    (address.is_owned, address.pending, address.destination) = (false, None, None);
}

/// Restores ownership of a relinquished address. Evicts a followed address if the list is full,
/// because an intruder may have filled it.
pub(super) fn restore(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
) -> Result<(), CommandError> {
    if followed(user, miner).is_none() && user.addresses.len() >= ADDRESSES_MAX {
        let Some(newest) = user.addresses.iter().rfind(|it| !it.is_owned).cloned() else {
            return Ok(());
        };
        remove(draft, user, &newest.miner)?;
    }
    let address = entry(draft, user, miner)?;
    (address.is_owned, address.pending) = (true, None);
    Ok(())
}

/// Consumes an ownership proof by closing its owner session. Rejects the command if the session is
/// not open.
pub(super) fn use_proof(draft: &mut Draft<'_>, proof: &AddressProof) -> Result<(), CommandError> {
    check_coin(draft, &proof.miner)?;
    let close = CloseOwnerSession {
        miner: proof.miner.clone(),
        session_hash: proof.owner_session_hash.clone(),
    };
    wallet_sessions::close(draft, &close).map(drop)
}

/// Checks that the session belongs to the address's owner, and counts the change against the quota.
pub(crate) fn authorize_owner_change(
    draft: &mut Draft<'_>,
    command: &ChangeByOwner,
) -> Result<(), CommandError> {
    match credentials::bearer(draft, &command.session_hash) {
        Ok((user, session))
            if session.kind() == CredentialKind::Session
                && owns(&user, &command.miner)
                && !command.evicts_account =>
        {
            let is_sensitive = (Subject::of_owner_change(command).is_some()
                || command.requests_payout)
                && draft.has_rule(Rule::SensitiveChanges)?;
            if is_sensitive && !credentials::is_stepped_up(&session, draft.time_ms) {
                return Err(UserRejection::StepUpNeeded.into());
            }
            draft.author_id = user.id;
            quota::ADDRESS_CHANGES.take(draft, &user.id.to_be_bytes())?;
            store::save(draft, &user)
        }
        Ok(_) | Err(CommandError::Rejected(_)) => Err(Rejection::OwnerSessionExpired.into()),
        Err(fatal) => Err(fatal),
    }
}

fn non_owner_followers(draft: &Draft<'_>, miner: &str) -> Result<usize, CommandError> {
    let owners = usize::from(draft.get(&key::owning_user(miner))?.is_some());
    Ok(draft.view().followers(miner)?.len().saturating_sub(owners))
}

/// Returns the user's entry for an address, inserting it if needed.
fn entry<'u>(
    draft: &Draft<'_>,
    user: &'u mut User,
    miner: &str,
) -> Result<&'u mut FollowedAddress, CommandError> {
    let addresses = &mut user.addresses;
    let position = addresses.iter().position(|each| each.miner == miner);
    let position = position.unwrap_or(addresses.len());
    if position == addresses.len() {
        check_count("addresses per account", position + 1, ADDRESSES_MAX)?;
        addresses.push(FollowedAddress {
            miner: miner.to_owned(),
            since_ms: draft.time_ms,
            coin: draft.coin.id.field(),
            ..FollowedAddress::default()
        });
    }
    Ok(&mut addresses[position])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::error::EntryContext;
    use crate::storage::state::MemoryState;

    #[test]
    fn unmined_addresses_of_all_users_are_limited() {
        let state = MemoryState::default();
        let mut draft = Draft::new(&state, EntryContext { index: 1, term: 1 }, 1, "test").unwrap();
        let mut totals = draft.get_or_default(&key::user_totals()).unwrap();
        totals.unmined_addresses = UNMINED_MAX - 1;
        draft.put(key::user_totals(), &totals);
        let results = ["a", "b"].map(|it| record_unmined(&mut draft, &mut User::default(), it));
        assert!(matches!(results, [Ok(()), Err(CommandError::Rejected(_))]));
    }
}
