//! The archive service of one coin on one node.
//!
//! Every round starts from the ledger and the files, so a node can be killed between any two steps.
//! In-memory state only avoids repeating work. `local.rs` runs on every node, and `leader.rs` and
//! `remote.rs` on the leader.

mod leader;
mod local;
mod remote;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster};
use raftpool_storage::Storage;
use tokio::time::Instant;

use crate::error::{Failure, blocking};
use crate::peers::{Holdings, Peers};

/// A step of archiving that has just been completed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// One table's file was written.
    Written,
    /// The segment was sealed in the ledger.
    Sealed,
    /// One file was uploaded to the remote storage.
    Uploaded,
    /// The segment was recorded as stored.
    Stored,
    /// One batch of records was pruned.
    Pruned,
    /// A sealed segment whose files are lost was discarded.
    Discarded,
}

/// Called on the leader after each step, so that tests can stop it there.
pub type StepHook = Arc<dyn Fn(Step) + Send + Sync>;

/// What a keeper works with.
#[derive(Clone)]
pub struct KeeperParts {
    /// The coin.
    pub coin: CoinId,
    /// The coin's name, which is the first part of its files' names.
    pub coin_name: String,
    /// The coin's cluster handle.
    pub cluster: Arc<dyn Cluster>,
    /// The time for commands.
    pub clock: Arc<dyn Clock>,
    /// The node's files, shared by all coins.
    pub holdings: Arc<Holdings>,
    /// The other nodes.
    pub peers: Arc<dyn Peers>,
    /// A further copy, without which nothing is pruned.
    pub remote: Option<Storage>,
    /// The time after which a file is read and hashed again.
    pub scrub_interval: Duration,
    /// How long the leader waits for the remaining nodes once a majority has a segment, and how long
    /// a failure or a lack of copies must last to be reported.
    pub patience: Duration,
    /// See [`StepHook`].
    pub step_hook: Option<StepHook>,
}

/// The result of a round.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// Whether the round made progress, so that the next one should follow immediately.
    pub is_busy: bool,
    /// The total size of the files that the ledger lists.
    pub size_bytes: u64,
    /// One message for each file that this node needs and cannot obtain.
    pub unusable_files: Vec<String>,
    /// The months of pruned history that no majority of the voters holds. Only the leader knows them.
    pub under_replicated: Vec<String>,
    /// Why archiving makes no progress.
    pub stalled: Option<String>,
}

/// Keeps one coin's files complete on this node, and archives and prunes while the node leads.
pub struct Keeper {
    parts: KeeperParts,
    /// The unfinished segment that was compared with the ledger: its hash, and any difference.
    compared: Option<(Vec<u8>, Option<String>)>,
    /// When each segment was last hashed here, and last checked in the remote storage.
    scrubbed: BTreeMap<Vec<u8>, Instant>,
    scrubbed_remotely: BTreeMap<Vec<u8>, Instant>,
    /// When each file was found damaged in the remote storage; downloads cost money.
    damaged_remotely: BTreeMap<String, Instant>,
    failing: Lasting,
    lacking_copies: Lasting,
    awaiting_nodes: Lasting,
}

impl Keeper {
    /// A keeper that has verified nothing yet.
    pub fn new(parts: KeeperParts) -> Self {
        Self {
            parts,
            compared: None,
            scrubbed: BTreeMap::new(),
            scrubbed_remotely: BTreeMap::new(),
            damaged_remotely: BTreeMap::new(),
            failing: Lasting::default(),
            lacking_copies: Lasting::default(),
            awaiting_nodes: Lasting::default(),
        }
    }

    /// Repairs the node's files and, on the leader, takes the next step. The caller repeats it.
    pub async fn round(&mut self) -> Report {
        let mut report = Report::default();
        let failure = self.try_round(&mut report).await.err();
        if self.failing.exceeds(failure.is_some(), self.parts.patience) {
            report.stalled = failure.as_ref().map(Failure::describe);
        }
        if let Some(failure) = failure {
            let (coin, error) = (&self.parts.coin_name, failure.describe());
            tracing::debug!(coin, error, "archiving is delayed");
        }
        report
    }

    async fn try_round(&mut self, report: &mut Report) -> Result<(), Failure> {
        let cluster = self.parts.cluster.clone();
        // Without a quorum, a leader still repairs its own files.
        let is_leader = cluster.leadership().is_leader() && cluster.linearize().await.is_ok();
        let (segments, step) = blocking(move || {
            Ok(read(&*cluster, |state| {
                let view = LedgerView::new(state);
                let step = if is_leader { view.archive_step()? } else { None };
                Ok((view.segments()?, step))
            })?)
        })
        .await?;
        let files = segments.iter().flat_map(|segment| &segment.files);
        report.size_bytes = files.map(|file| file.size_bytes).sum();
        let held = self.keep_files(&segments, report).await?;
        match is_leader {
            true => self.lead(&segments, &held, step, report).await,
            false => Ok(()),
        }
    }

    fn after(&self, step: Step) {
        if let Some(hook) = &self.parts.step_hook {
            hook(step);
        }
    }
}

/// Since when a condition has held without interruption.
#[derive(Default)]
struct Lasting(Option<Instant>);

impl Lasting {
    fn exceeds(&mut self, holds: bool, limit: Duration) -> bool {
        self.0 = holds.then(|| self.0.unwrap_or_else(Instant::now));
        self.0.is_some_and(|since| since.elapsed() >= limit)
    }
}
