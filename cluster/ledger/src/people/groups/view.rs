//! Queries for a user's view of workers. Their cost does not depend on other users' data.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use prost::Message;
use raftpool_proto::command::{Group, Prefix};
use raftpool_proto::ledger::{User, WorkerChoice};

use crate::mining::workers::Worker;
use crate::recipients::user_records::following::{followed, owns};
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::text;
use crate::storage::state::Direction;

/// A worker with one user's choices for it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct UserWorker {
    /// The worker's public data.
    pub worker: Worker,
    pub group_id: Option<u64>,
    /// Whether the group was assigned manually, overriding the prefixes.
    pub is_assigned: bool,
    /// The user's name for the worker.
    pub name: Option<String>,
    /// Whether the user has cleared the worker since its last share.
    pub is_cleared: bool,
}

impl LedgerView<'_> {
    /// Returns a user's groups, oldest first.
    pub fn groups(&self, user_id: u64) -> Result<Vec<Group>> {
        Ok(self.load(key::groups(user_id))?.unwrap_or_default().groups)
    }

    pub fn user_worker(
        &self,
        user: &User,
        miner: &str,
        worker: &str,
    ) -> Result<Option<UserWorker>> {
        let worker = self.worker(miner, worker)?;
        Ok(self.with_user_choices(user, miner, Vec::from_iter(worker))?.pop())
    }

    /// Returns the current workers of an address, including cleared ones, ordered by name and starting
    /// after `after`.
    pub fn user_workers(
        &self,
        user: &User,
        miner: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<UserWorker>> {
        self.with_user_choices(user, miner, self.workers(miner, after, limit)?)
    }

    /// Returns a digest of everything that [`Self::with_user_choices`] takes from a user.
    pub fn user_choices_digest(&self, user: &User) -> Result<[u8; 32]> {
        let mut digest = blake3::Hasher::new();
        let groups = self.load(key::groups(user.id))?.unwrap_or_default();
        digest.update(&groups.encode_length_delimited_to_vec());
        for address in &user.addresses {
            digest.update(&address.encode_length_delimited_to_vec());
            let choices = key::worker_choices(user.id, &address.miner);
            let (start, end) = choices.bounds();
            self.state.scan(start, end, Direction::Ascending, &mut |key, choice| {
                for part in [key, choice] {
                    digest.update(&part.len().to_be_bytes()).update(part);
                }
                ControlFlow::Continue(())
            })?;
        }
        Ok(digest.finalize().into())
    }

    /// Adds a user's choices to workers of one address.
    pub fn with_user_choices(
        &self,
        user: &User,
        miner: &str,
        workers: Vec<Worker>,
    ) -> Result<Vec<UserWorker>> {
        let names = || workers.iter().map(Worker::recorded_name);
        let (Some(first), Some(last)) = (names().min(), names().max()) else {
            return Ok(Vec::new());
        };
        let range = key::worker_choices_between(user.id, miner, first, last);
        let choices = self.page(range, usize::MAX, |key, choice| {
            Ok((text(key::chosen_worker(key, miner))?, choice))
        })?;
        let mut choices: BTreeMap<String, WorkerChoice> = choices.into_iter().collect();
        let groups = self.groups(user.id)?;
        let cleared_ms = followed(user, miner).map_or(0, |address| address.cleared_before_ms);
        let is_owner = owns(user, miner);
        let apply_choice = |worker: Worker| {
            let choice = choices.remove(worker.recorded_name()).unwrap_or_default();
            // Otherwise a follower could spell out a hidden name with prefixes.
            let name = if is_owner { worker.recorded_name() } else { &worker.name };
            let group_id = choice.group_id.or_else(|| group_of(&groups, miner, name));
            UserWorker {
                group_id: group_id.filter(|id| *id > 0),
                is_assigned: choice.group_id.is_some(),
                is_cleared: worker.last_share_ms < choice.cleared_before_ms.unwrap_or(cleared_ms),
                name: Some(choice.name).filter(|name| !name.is_empty()),
                worker,
            }
        };
        Ok(workers.into_iter().map(apply_choice).collect())
    }
}

/// Returns the group with the longest prefix that matches a worker. On a tie, a prefix that
/// specifies the address wins.
pub fn group_of(groups: &[Group], miner: &str, worker: &str) -> Option<u64> {
    let is_match = |prefix: &Prefix| {
        let start = worker.get(..prefix.text.len());
        start.is_some_and(|start| start.eq_ignore_ascii_case(&prefix.text))
            && (prefix.miner.is_empty() || prefix.miner == miner)
    };
    groups
        .iter()
        .flat_map(|group| group.prefixes.iter().map(|prefix| (group.id, prefix)))
        .filter(|(_, prefix)| is_match(prefix))
        .max_by_key(|(_, prefix)| (prefix.text.len(), !prefix.miner.is_empty()))
        .map(|(id, _)| id)
}

pub(crate) fn group_position(
    groups: &[Group],
    id: u64,
) -> std::result::Result<usize, UserRejection> {
    groups.iter().position(|group| group.id == id).ok_or(UserRejection::Unknown("group"))
}
