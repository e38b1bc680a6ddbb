//! Users, and whose a credential is.

use raftpool_proto::ledger::{Credential, Reference, User, UserTotals};

use super::is_open;
use crate::command::UserState;
use crate::key::{self, Key, Range};
use crate::reader::{LedgerView, Result};
use crate::record::damaged;

/// Further than the version of a user's secrets can have risen in what restored books have lost.
pub(super) const VERSIONS_OF_A_GENERATION: u64 = 1 << 32;

/// Users. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// All users together.
    pub fn user_totals(&self) -> Result<UserTotals> {
        Ok(self.load(key::user_totals())?.unwrap_or_default())
    }

    /// One user, without the credentials that are over by the ledger's time.
    pub fn user(&self, id: u64) -> Result<Option<User>> {
        let Some(mut user) = self.load(key::user(id))? else {
            return Ok(None);
        };
        let generation = self.user_totals()?.generation;
        if user.generation != generation {
            user.generation = generation;
            user.secrets_version = generation.saturating_mul(VERSIONS_OF_A_GENERATION);
            user.credentials.clear();
        }
        let now_ms = self.time_ms()?;
        user.credentials.retain(|each| is_open(each, now_ms));
        Ok(Some(user))
    }

    /// The user of a name as [`super::user_name`] gives it.
    pub fn user_by_name(&self, name: &str) -> Result<Option<User>> {
        self.user_at(key::user_name(name))
    }

    /// The user who has confirmed a mailbox; none when several have.
    pub fn user_by_mailbox(&self, fingerprint: &[u8]) -> Result<Option<User>> {
        let mut users = self.users_in(key::mailboxes(fingerprint), 2)?;
        Ok(users.pop().filter(|_| users.is_empty()))
    }

    /// The open credential with this hash, of whatever kind, and its user, if that is active.
    pub fn authenticate(&self, hash: &[u8], now_ms: u64) -> Result<Option<(User, Credential)>> {
        let user = self.user_at(key::credential(hash))?;
        let user = user.filter(|user| user.state() == UserState::Active);
        Ok(user.and_then(|user| {
            let is_this = |each: &&Credential| each.hash == hash && is_open(each, now_ms);
            let credential = user.credentials.iter().find(is_this)?.clone();
            Some((user, credential))
        }))
    }

    /// Users whose names begin with a prefix, in order of name, after `after`.
    pub fn users(&self, prefix: &str, after: Option<&str>, limit: usize) -> Result<Vec<User>> {
        self.users_in(key::user_names(prefix, after), limit)
    }

    /// Users who wait for approval, in order of name, after `after`.
    pub fn pending_users(&self, after: Option<&str>, limit: usize) -> Result<Vec<User>> {
        self.users_in(key::pending_users(after), limit)
    }

    /// Users with a role, in order of name.
    pub fn operators(&self) -> Result<Vec<User>> {
        self.users_in(key::operators(), usize::MAX)
    }

    /// Ids of the users who follow an address, its owner among them.
    pub fn followers(&self, miner: &str) -> Result<Vec<u64>> {
        self.page(key::followers(miner), usize::MAX, |_, user| Ok(user.number))
    }

    /// The user who has proved last to own an address.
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
