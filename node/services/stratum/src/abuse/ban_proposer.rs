//! Replicates bans: proposes this node's bans and applies those in the ledger.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use raftpool_ledger::Outcome;
use raftpool_ledger::cluster::{self, ReadError};
use raftpool_ledger::command::BanWorker;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::bans::{Bans, WORKER};
use super::ledger_bans::LedgerBans;
use crate::abuse::reputation::{BanInfo, Reputation};
use crate::share::proposer::Proposer;

/// How long a ban is proposed before it is left as a local ban.
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval for polling the ledger's bans.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(500);

pub(crate) struct BanProposer {
    pub(super) bans: Arc<Bans>,
    pub(super) proposer: Proposer,
    pub(super) queue: mpsc::Receiver<Arc<Reputation>>,
}

impl BanProposer {
    /// Runs until `stop` is cancelled.
    pub(crate) async fn run(self, stop: CancellationToken) {
        let must_reload = AtomicBool::new(true);
        tokio::select! {
            () = stop.cancelled() => {}
            () = follow(&self.bans, &self.proposer, &must_reload) => {}
            () = propose(&self.proposer, self.queue, &must_reload) => {}
        }
    }
}

async fn propose(
    proposer: &Proposer,
    mut queue: mpsc::Receiver<Arc<Reputation>>,
    must_reload: &AtomicBool,
) {
    while let Some(reputation) = queue.recv().await {
        // The ban may have been lifted, or replaced by a broad ban, while it was queued.
        let Some(banned) = reputation.banned().filter(|banned| !banned.is_broad()) else {
            continue;
        };
        let miner = &*reputation.address;
        let worker = reputation.public_name();
        let command = proposer.command(Body::BanWorker(BanWorker {
            miner: miner.to_owned(),
            worker: reputation.worker.expose().to_string(),
            is_password_name: reputation.is_password_name(),
            reason: banned.reason.to_string(),
            until_ms: banned.until_ms,
        }));
        let deadline = Instant::now() + PROPOSE_TIMEOUT;
        match proposer.propose(&command, Some(deadline)).await {
            Ok(Outcome::Done) => {
                tracing::debug!(miner, worker, "ban replicated to all nodes");
                match changed_index(proposer) {
                    Ok(index) => reputation.note_stored(index),
                    Err(error) => log_read_error(&error),
                }
                // The ban may have been lifted before this node marked it as stored.
                must_reload.store(true, Ordering::Relaxed);
            }
            Ok(outcome) => tracing::warn!(
                miner,
                worker,
                ?outcome,
                "the ledger rejected a ban; it applies on this node only"
            ),
            Err(undecided) => tracing::warn!(
                miner,
                worker,
                ?undecided,
                "cannot replicate a ban; it applies on this node only"
            ),
        }
    }
}

/// Applies the ledger's bans whenever they change.
async fn follow(bans: &Bans, proposer: &Proposer, must_reload: &AtomicBool) {
    let mut interval = tokio::time::interval(FOLLOW_INTERVAL);
    let mut last_index = 0;
    loop {
        interval.tick().await;
        let must_reload = must_reload.swap(false, Ordering::Relaxed);
        match read(bans, proposer, last_index, must_reload) {
            Ok(None) => {}
            Ok(Some((changed, in_ledger))) => {
                last_index = changed;
                bans.follow(&in_ledger, changed);
            }
            Err(error) => log_read_error(&error),
        }
    }
}

/// Returns the ledger's bans if they have changed since `last_index`, or if `must_reload` is set.
fn read(
    bans: &Bans,
    proposer: &Proposer,
    last_index: u64,
    must_reload: bool,
) -> Result<Option<(u64, LedgerBans)>, ReadError> {
    let now_ms = bans.now_ms();
    cluster::read(&*proposer.cluster, |state| {
        let view = LedgerView::new(state);
        let changed = view.bans_changed_index()?;
        if changed == last_index && !must_reload {
            return Ok(None);
        }
        Ok(Some((changed, LedgerBans::read(&view, now_ms)?)))
    })
}

fn changed_index(proposer: &Proposer) -> Result<u64, ReadError> {
    cluster::read(&*proposer.cluster, |state| LedgerView::new(state).bans_changed_index())
}

fn log_read_error(error: &ReadError) {
    tracing::error!(error = error as &dyn std::error::Error, "cannot read bans from the ledger");
}

impl Bans {
    /// Applies the ledger's bans, which last changed at `index`.
    fn follow(&self, in_ledger: &LedgerBans, index: u64) {
        let now_ms = self.now_ms();
        for reputation in self.reputations.all() {
            let ban =
                in_ledger.of(&reputation.address, reputation.worker.expose(), reputation.source);
            if ban.is_some() {
                reputation.replace_ban(ban);
                continue;
            }
            let is_stored =
                |banned: &BanInfo| banned.stored_at.is_some_and(|stored| stored <= index);
            if let Some(banned) = reputation.banned().filter(is_stored) {
                reputation.replace_ban(None);
                if banned.until_ms > now_ms && !banned.is_broad() {
                    self.metrics.abuse.bans_lifted.of(WORKER).inc();
                }
            }
        }
    }
}
