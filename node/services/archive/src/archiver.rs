//! The archive service for one coin on one node.
//!
//! Each round starts from the ledger and the files, so a node can be killed between any two steps.
//! In-memory state only avoids repeated work. `local.rs` and `remote.rs` run on every node, and
//! `leader.rs` runs on the leader.

mod leader;
mod local;
mod remote;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_leader::{ControlLoop, confirm_leadership};
use raftpool_ledger::archive::PRUNING_NOTICE_DAYS;
use raftpool_ledger::cluster::read;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, StateError};
use raftpool_object_storage::Vault;
use tokio::time::Instant;

use self::remote::RemoteState;
use crate::error::{ArchiverError, blocking};
use crate::locations::OpenBackups;
use crate::peers::{Holdings, Peers};

/// A completed archiving step.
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
    /// A sealed segment was discarded because its files are lost.
    Discarded,
}

/// Called after each step, so that tests can interrupt it there.
pub type StepHook = Arc<dyn Fn(Step) + Send + Sync>;

/// Dependencies and configuration of an [`Archiver`].
#[derive(Clone)]
pub struct ArchiverDeps {
    pub coin: CoinId,
    /// The first path component of the coin's file names.
    pub coin_name: String,
    pub cluster: Arc<dyn Cluster>,
    /// Provides command timestamps.
    pub clock: Arc<dyn Clock>,
    /// The node's files, shared by all coins.
    pub holdings: Arc<Holdings>,
    pub peers: Arc<dyn Peers>,
    /// Optional remote storage. If it is set, a segment must be copied there before it is pruned.
    pub remote: Option<Vault>,
    /// Interval at which each file is read and hashed again.
    pub scrub_interval: Duration,
    /// How long the leader waits for the remaining nodes once a majority holds a segment, and how
    /// long a failure or under-replication must last before it is reported.
    pub grace_period: Duration,
    pub step_hook: Option<StepHook>,
}

/// The result of a round.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// Whether the round made progress, in which case the next one should start immediately.
    pub is_busy: bool,
    /// Total size of the files listed in the ledger.
    pub size_bytes: u64,
    /// One message for each file that this node needs and cannot obtain.
    pub unusable_files: Vec<String>,
    /// Months of pruned history that are not held by a majority of voters. Only set on the leader.
    pub under_replicated: Vec<String>,
    /// The error that is stalling archiving, if any.
    pub stalled: Option<String>,
    /// See [`pruning_notice`].
    pub notice: Option<String>,
}

/// Returns the announcement of a coin's first pruning during the days before it.
///
/// # Errors
///
/// Fails if the ledger cannot be read.
pub fn pruning_notice(view: &LedgerView<'_>) -> Result<Option<String>, StateError> {
    let days = view.days_until_first_pruning()?;
    Ok(days.filter(|days| (1..=PRUNING_NOTICE_DAYS).contains(days)).map(|days| {
        format!(
            "old history starts moving from the ledger to the archive in {days} day{} with work; \
             to keep more of it in the ledger, set `history_days` or `history_forever` before then",
            if days == 1 { "" } else { "s" }
        )
    }))
}

/// Keeps one coin's files intact on this node. On the leader, also archives and prunes segments.
pub struct Archiver {
    deps: ArchiverDeps,
    /// The hash of the unfinished segment that was last compared with the ledger, and the
    /// difference, if any.
    compared: Option<(Vec<u8>, Option<String>)>,
    /// When each segment was last hashed locally.
    scrubbed: BTreeMap<Vec<u8>, Instant>,
    open_backups: Option<OpenBackups>,
    remote: RemoteState,
    /// When and why each file could not be fetched from remote storage. Limits retries, because
    /// downloads cost money.
    failed_downloads: BTreeMap<String, (Instant, String)>,
    failing: ConditionTimer,
    lacking_copies: ConditionTimer,
    awaiting_nodes: ConditionTimer,
}

impl ControlLoop for Archiver {
    type Step = Report;

    /// Repairs the node's files and, on the leader, performs the next archiving step.
    async fn step(&mut self) -> Report {
        let mut report = Report::default();
        let failure = self.try_round(&mut report).await.err();
        if self.failing.exceeds(failure.is_some(), self.deps.grace_period) {
            report.stalled = failure.as_ref().map(ArchiverError::describe);
        }
        if let Some(failure) = failure {
            let (coin, error) = (&self.deps.coin_name, failure.describe());
            tracing::debug!(coin, error, "archiving is delayed");
        }
        report
    }
}

impl Archiver {
    pub fn new(deps: ArchiverDeps) -> Self {
        Self {
            deps,
            compared: None,
            scrubbed: BTreeMap::new(),
            open_backups: None,
            remote: RemoteState::default(),
            failed_downloads: BTreeMap::new(),
            failing: ConditionTimer::default(),
            lacking_copies: ConditionTimer::default(),
            awaiting_nodes: ConditionTimer::default(),
        }
    }

    /// Adds the remote location of the node's backups; see [`crate::Locations`].
    #[must_use]
    pub fn with_backups(self, open_backups: Option<OpenBackups>) -> Self {
        Self { open_backups, ..self }
    }

    async fn try_round(&mut self, report: &mut Report) -> Result<(), ArchiverError> {
        let cluster = self.deps.cluster.clone();
        // Without a quorum, a leader still repairs its own files.
        let is_leader = confirm_leadership(&*cluster).await;
        let (segments, step, notice) = blocking(move || {
            Ok(read(&*cluster, |state| {
                let view = LedgerView::new(state);
                let step = if is_leader { view.archive_step()? } else { None };
                Ok((view.segments()?, step, pruning_notice(&view)?))
            })?)
        })
        .await?;
        report.notice = notice;
        let files = segments.iter().flat_map(|segment| &segment.files);
        report.size_bytes = files.map(|file| file.size_bytes).sum();
        let held = self.maintain_files(&segments, report).await?;
        let led = if is_leader { self.lead(&segments, &held, step, report).await } else { Ok(()) };
        let maintained = self.maintain_remote(&segments, is_leader, report).await;
        led.and(maintained)
    }

    fn run_step_hook(&self, step: Step) {
        if let Some(hook) = &self.deps.step_hook {
            hook(step);
        }
    }
}

/// Tracks how long a condition has been continuously true.
#[derive(Default)]
struct ConditionTimer(Option<Instant>);

impl ConditionTimer {
    fn exceeds(&mut self, is_active: bool, limit: Duration) -> bool {
        self.0 = is_active.then(|| self.0.unwrap_or_else(Instant::now));
        self.0.is_some_and(|since| since.elapsed() >= limit)
    }
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::DAY_MS;
    use raftpool_ledger::state::MemoryState;
    use raftpool_ledger::{COMMAND_VERSION, EntryContext, compose, testing};

    use super::*;

    #[test]
    fn first_pruning_is_not_announced_months_ahead() {
        let mut state = MemoryState::default();
        let bodies = [
            testing::change_settings(testing::sample_settings()),
            testing::finalize_at(COMMAND_VERSION, 1),
            testing::credit_shares(1, vec![testing::sample_share("a", 1, 100)]),
            testing::credit_shares(2, vec![testing::sample_share("a", 1, 100)]),
        ];
        for (index, body) in (1..).zip(bodies) {
            let entry = EntryContext { index, term: 1 };
            testing::apply_entry(&mut state, entry, &compose("test", index * DAY_MS, body))
                .unwrap();
        }
        let view = LedgerView::new(&state);
        assert!(view.days_until_first_pruning().unwrap() > Some(60));
        assert_eq!(pruning_notice(&view).unwrap(), None);
    }
}
