//! Keeps a node that has lost acknowledged entries from electing a leader that lacks them.
//!
//! Guarantee P1: a committed entry survives elections because a voter rejects candidates whose log
//! is behind its own. A node that returns with an older copy of its data no longer has the log that
//! it acknowledged. A heartbeat names the last acknowledged entry, so the node can store that position
//! as a floor. Until its log has reached the floor again, it supports no candidate below it,
//! including itself. The `replicas` module is the leader's side.

use std::fs::File;
use std::io;
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::{Path, PathBuf};

use openraft::type_config::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use raftpool_base::durable;
use raftpool_store::{LogId, decode_log_id, encode_log_id};

use crate::node::RaftNode;

const FILE: &str = "vote-floor";

/// The log position that a candidate must have reached, and its copy in the data directory.
#[derive(Debug)]
pub(crate) struct VoteFloor {
    directory: PathBuf,
    /// Locked while the file is written, so that a floor in memory is always durable.
    floor: Mutex<Option<LogId>>,
}

impl VoteFloor {
    /// Reads the floor, if the node was stopped before it had caught up.
    pub(crate) fn open(directory: &Path) -> Result<Self, String> {
        let path = directory.join(FILE);
        let floor = match std::fs::read(&path) {
            Ok(bytes) => decode_log_id("vote floor", &bytes).map(Some).map_err(|it| it.to_string()),
            Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Ok(None),
            Err(error) => Err(error.to_string()),
        };
        let floor = floor.map_err(|cause| format!("cannot read {}: {cause}", path.display()))?;
        Ok(Self { directory: directory.to_owned(), floor: Mutex::new(floor) })
    }

    pub(crate) fn get(&self) -> Option<LogId> {
        *self.floor.lock()
    }

    /// Checks that this node may support a candidate whose log ends at `last`.
    pub(crate) fn check(&self, last: Option<LogId>) -> Result<(), String> {
        match *self.floor.lock() {
            Some(floor) if last < Some(floor) => Err(format!(
                "this node has lost acknowledged entries, and the candidate lacks entry {}",
                floor.index()
            )),
            _ => Ok(()),
        }
    }

    /// Raises the floor to cover `acknowledged`. Blocks until it is durable.
    pub(crate) fn raise(&self, acknowledged: LogId, committed: Option<LogId>) -> io::Result<()> {
        let mut floor = self.floor.lock();
        if *floor >= Some(acknowledged) {
            return Ok(());
        }
        // The node may have acknowledged more to an earlier leader than this one knows.
        let raised = committed.map_or(acknowledged, |committed| committed.max(acknowledged));
        *floor = Some(raised);
        tracing::warn!(
            acknowledged_index = acknowledged.index(),
            "this node has lost entries that it acknowledged, as if started from an older copy of \
             its data; it catches up once the other voters are reachable"
        );
        let path = self.directory.join(FILE);
        let temporary = path.with_extension("new");
        Ok(durable::replace(File::create(&temporary)?, &temporary, &path, &encode_log_id(&raised))?)
    }
}

impl RaftNode {
    /// Returns whether this node's log has reached the floor. Below it, the log may end with an old
    /// membership in which this node is the only voter, and would be elected without any request.
    /// A node without a state never campaigns.
    pub(crate) fn may_campaign(&self) -> bool {
        let last = self.raft.data_metrics().borrow_watched().last_log;
        self.vote_floor.check(last).is_ok() && !self.state.is_stateless()
    }

    /// Records that the leader holds an acknowledgement for an entry that this node does not have.
    pub(crate) async fn raise_vote_floor(&self, acknowledged: LogId, committed: Option<LogId>) {
        let floor = self.vote_floor.clone();
        let fail_stop = self.fail_stop.clone();
        let raised = tokio::task::spawn_blocking(move || {
            if let Err(error) = floor.raise(acknowledged, committed) {
                fail_stop.trip(&format!("cannot write {FILE} in the data directory: {error}"));
            }
        });
        // Fails only if the runtime is shutting down.
        let _ = raised.await;
    }

    /// Removes the floor once this node's own log enforces it.
    pub(crate) async fn lift_vote_floor(&self, applied: Option<LogId>) {
        let VoteFloor { directory, floor } = &*self.vote_floor;
        let reached = floor.try_lock().and_then(|floor| *floor).filter(|it| Some(*it) <= applied);
        if reached.is_none() || self.flush_log().await.is_err() {
            return;
        }
        let mut floor = floor.lock();
        if *floor == reached {
            *floor = None;
            // A file that remains is lifted again after the next start.
            let _ = std::fs::remove_file(directory.join(FILE));
            tracing::info!("this node has recovered the entries that it had lost");
        }
    }
}

#[cfg(test)]
mod tests {
    use raftpool_store::Vote;

    use super::*;

    #[test]
    fn floor_covers_what_the_leader_has_committed_also_after_a_restart() {
        let at = |index| LogId::new(Vote::new(2, 1).leader_id, index);
        for (acknowledged, committed, expected) in [(5, Some(9), 9), (5, Some(3), 5), (5, None, 5)]
        {
            let directory = tempfile::tempdir().unwrap();
            let raised = VoteFloor::open(directory.path()).unwrap();
            raised.raise(at(acknowledged), committed.map(at)).unwrap();
            for floor in [raised, VoteFloor::open(directory.path()).unwrap()] {
                floor.check(Some(at(expected - 1))).unwrap_err();
                floor.check(Some(at(expected))).unwrap();
            }
        }
    }
}
