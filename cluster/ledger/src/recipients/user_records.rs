//! Users' records: their queries, and the lookup of credentials.

pub(crate) mod check;
pub(crate) mod following;
pub(crate) mod store;

use raftpool_proto::command::{LinkLimit, UserState};
use raftpool_proto::ledger::{Credential, Reference, User, UserTotals};

use crate::storage::key::{self, Key, Range};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::damaged;
use crate::storage::version::Rule;

/// Exceeds any increase of a user's secrets version that a restore could have lost.
pub(crate) const VERSIONS_PER_GENERATION: u64 = 1 << 32;

/// Returns whether a credential has neither expired nor exceeded its idle timeout.
pub fn is_open(credential: &Credential, now_ms: u64) -> bool {
    let idle_ms = now_ms.saturating_sub(credential.used_at_ms);
    (credential.expires_at_ms == 0 || now_ms < credential.expires_at_ms)
        && (credential.idle_ms == 0 || idle_ms < credential.idle_ms)
}

/// Ends the links whose group or address is being removed, so that its return cannot revive them.
pub(crate) fn end_limited(user: &mut User, is_removed: impl Fn(&LinkLimit) -> bool) {
    user.credentials.retain(|each| !each.limit.as_ref().is_some_and(&is_removed));
}

/// User queries.
impl LedgerView<'_> {
    /// Returns the totals over all users.
    pub fn user_totals(&self) -> Result<UserTotals> {
        Ok(self.load(key::user_totals())?.unwrap_or_default())
    }

    /// Returns a user, omitting credentials that have expired by the ledger time.
    pub fn user(&self, id: u64) -> Result<Option<User>> {
        let Some(mut user) = self.load(key::user(id))? else {
            return Ok(None);
        };
        let generation = self.user_totals()?.generation;
        let first_version = generation.saturating_mul(VERSIONS_PER_GENERATION);
        if user.generation != generation {
            user.generation = generation;
            user.secrets_version = first_version;
            user.credentials.clear();
        } else if user.secrets_version < first_version && self.has_rule(Rule::ResetAfterRestore)? {
            // A new account counts from 0, but a reset accepts no version of an earlier generation.
            user.secrets_version = user.secrets_version.saturating_add(first_version);
        }
        let now_ms = self.time_ms()?;
        user.credentials.retain(|each| is_open(each, now_ms));
        Ok(Some(user))
    }

    /// Looks up a user by a name that is normalized with [`check::normalize_user_name`].
    pub fn user_by_name(&self, name: &str) -> Result<Option<User>> {
        self.user_at(key::user_name(name))
    }

    /// Returns the user who confirmed a mailbox, or `None` unless there is exactly one.
    pub fn user_by_mailbox(&self, fingerprint: &[u8]) -> Result<Option<User>> {
        let mut users = self.users_by_mailbox(fingerprint, 2)?;
        Ok(users.pop().filter(|_| users.is_empty()))
    }

    /// Returns up to `limit` users who have verified the mailbox with this fingerprint.
    pub fn users_by_mailbox(&self, fingerprint: &[u8], limit: usize) -> Result<Vec<User>> {
        self.users_in(key::mailboxes(fingerprint), limit)
    }

    /// Returns the unexpired credential of any kind with this hash and its user, if the user is
    /// active.
    pub fn authenticate(&self, hash: &[u8], now_ms: u64) -> Result<Option<(User, Credential)>> {
        let user = self.user_at(key::credential(hash))?;
        let user = user.filter(|user| user.state() == UserState::Active);
        Ok(user.and_then(|user| {
            let is_match = |each: &&Credential| each.hash == hash && is_open(each, now_ms);
            let credential = user.credentials.iter().find(is_match)?.clone();
            Some((user, credential))
        }))
    }

    /// Lists users whose names start with `prefix`, in name order, starting after `after`.
    pub fn users(&self, prefix: &str, after: Option<&str>, limit: usize) -> Result<Vec<User>> {
        self.users_in(key::user_names(prefix, after), limit)
    }

    /// Lists users awaiting approval, in name order, starting after `after`.
    pub fn pending_users(&self, after: Option<&str>, limit: usize) -> Result<Vec<User>> {
        self.users_in(key::pending_users(after), limit)
    }

    /// Returns the users who have a role, in name order.
    pub fn operators(&self) -> Result<Vec<User>> {
        self.users_in(key::operators(), usize::MAX)
    }

    /// Returns the IDs of the users who follow an address, including its owner.
    pub fn followers(&self, miner: &str) -> Result<Vec<u64>> {
        self.page(key::followers(miner), usize::MAX, |_, user| Ok(user.number))
    }

    /// Returns the user who most recently proved ownership of an address.
    pub fn owning_user(&self, miner: &str) -> Result<Option<User>> {
        self.user_at(key::owning_user(miner))
    }

    pub(crate) fn users_in(&self, index: Range<Reference>, limit: usize) -> Result<Vec<User>> {
        self.page(index, limit, |_, user| {
            self.user(user.number)?.ok_or_else(|| damaged("indexed user"))
        })
    }

    fn user_at(&self, key: Key<Reference>) -> Result<Option<User>> {
        self.load(key)?.map_or(Ok(None), |user| self.user(user.number))
    }
}
