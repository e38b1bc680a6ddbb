//! Finds a snapshot from which the log rebuilds a damaged state: the node's own, a backup, or a peer's.
//!
//! It needs no quorum. The node's log must contain the snapshot's last entry, so that using it changes
//! neither the log nor the vote (guarantee P1). A node that lags behind the leader's log gets the
//! leader's snapshot instead, as any follower does.
//!
//! A starting node votes and stores entries during the search, which can take hours. It applies none
//! of them and never leads.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use raftpool_store::{Damage, LogId, SnapshotFiles, Store, list_backups, manifest_position};
use tokio::time::sleep;
use tonic::{Code, Status};

use super::{CHECK_INTERVAL, peers_timeout, query_peers, with_options};
use crate::error::{RaftNodeError, chain};
use crate::network::Channels;
use crate::network::snapshot::{self, Outgoing, Parts, blocking, held_files};
use crate::node::{RaftNode, Startup};

/// Attempts for which only the peer of an interrupted transfer is asked. Another has different files.
const RESUME_ATTEMPTS: u32 = 8;

/// Runs the node without its state until it has a replacement. The inner error is what prevents that.
pub(super) async fn search_while_voting(
    mut startup: Startup,
    damage: &Damage,
) -> Result<Result<(), String>, RaftNodeError> {
    tracing::warn!(damage = damage.description, "voting without a state until it is replaced");
    // A failure is returned instead, because the caller has no node yet.
    startup.config.on_fatal = Arc::new(|_| {});
    let store = with_options(&startup.config, Store::open_without_state).await?;
    store.fail_stop().report_damage(&damage.description);
    let node = RaftNode::launch(startup, store).await?;
    let mut search = Search { has_checked_own: true, ..Search::default() };
    let mut waited = Duration::ZERO;
    let found = loop {
        let transfers = node.reader.status().snapshot_transfers;
        let Err(blocker) = search.attempt(&node).await else {
            break Ok(());
        };
        node.repairs.set_blocker(&blocker);
        // A node that cannot run otherwise stays for as long as it counts towards a leader's majority.
        let is_following = node.time_since_leader_contact() < node.timeouts().leader_loss;
        if node.reader.status().snapshot_transfers > transfers || is_following && !damage.can_run {
            waited = Duration::ZERO;
        }
        let is_over = node.channels.is_none() || waited >= peers_timeout(&node.config);
        if is_over || node.stop_reason().is_some() {
            break Err(node.stop_reason().unwrap_or(blocker));
        }
        sleep(CHECK_INTERVAL).await;
        waited += CHECK_INTERVAL;
    };
    let _receiving = node.receiving.lock().await;
    node.shutdown().await;
    Ok(if node.state.has_replacement() { Ok(()) } else { found })
}

/// What the attempts so far have ruled out.
#[derive(Default)]
pub(super) struct Search {
    has_checked_own: bool,
    unusable_backups: BTreeSet<PathBuf>,
    /// The peer of an interrupted transfer, and the attempts that remain for it.
    interrupted: Option<(u64, u32)>,
}

impl Search {
    /// Returns once the next start can rebuild the state, or with what prevents that.
    pub(super) async fn attempt(&mut self, node: &RaftNode) -> Result<(), String> {
        if node.state.has_replacement() || self.has_own_snapshot(node).await {
            return Ok(());
        }
        let mut problems = Vec::new();
        if self.interrupted.is_none() {
            match self.try_backups(node).await {
                Ok(()) => return Ok(()),
                Err(status) => problems.push(status.message().to_owned()),
            }
        }
        if let Some(channels) = &node.channels {
            match self.try_peers(node, channels).await {
                Ok(()) => return Ok(()),
                Err(of_peers) => problems.extend(of_peers),
            }
        }
        Err(problems.join("; "))
    }

    async fn has_own_snapshot(&mut self, node: &RaftNode) -> bool {
        if std::mem::replace(&mut self.has_checked_own, true) {
            return false;
        }
        let state = node.state.clone();
        let Ok(position) = blocking(move || state.newest_intact_snapshot()).await else {
            return false;
        };
        // A log from which nothing is purged needs no snapshot.
        node.log().is_some_and(|log| position >= log.purged())
    }

    async fn try_backups(&mut self, node: &RaftNode) -> Result<(), Status> {
        let directory = node.config.backup_directory.clone();
        let cluster_id = node.config.identity.cluster_id;
        let backups = blocking(move || {
            let found = directory.map_or(Ok(Vec::new()), |directory| list_backups(&directory))?;
            let opened = found.iter().rev().map(|it| SnapshotFiles::open(&it.path, cluster_id));
            Ok(opened.flatten().collect::<Vec<_>>())
        });
        for files in backups.await? {
            let path = files.path().to_owned();
            if self.unusable_backups.contains(&path)
                || !node.log_contains(files.meta().last_log_id).await
            {
                continue;
            }
            let _receiving = node.receiving.lock().await;
            let backup =
                Outgoing { files: Arc::new(files), bytes_per_second: u64::MAX, fail_stop: None };
            let parts = pin!(backup.into_parts(Bytes::new(), held_files(&node.state).await?));
            match node.receive_replacement(parts).await {
                Err(status) if status.code() == Code::Aborted => {
                    let problem = status.message();
                    tracing::warn!(backup = %path.display(), problem, "cannot use a backup");
                    self.unusable_backups.insert(path);
                }
                received => return received,
            }
        }
        Err(Status::not_found("the log reaches back to no intact backup"))
    }

    async fn try_peers(&mut self, node: &RaftNode, channels: &Channels) -> Result<(), Vec<String>> {
        let mut peers = query_peers(&node.config, channels).await;
        peers.retain(|(_, status)| status.node_id != node.config.identity.node_id);
        if let Some((source, attempts)) = self.interrupted {
            peers.retain(|(_, status)| status.node_id == source);
            self.interrupted = attempts.checked_sub(1).map(|attempts| (source, attempts));
        }
        let mut problems = Vec::new();
        for (address, status) in peers {
            let _receiving = node.receiving.lock().await;
            let transfers = node.reader.status().snapshot_transfers;
            let Err(error) = node.fetch_replacement(channels, (status.node_id, &address)).await
            else {
                return Ok(());
            };
            problems.push(format!("no state from node {}: {}", status.node_id, error.message()));
            let has_begun = node.reader.status().snapshot_transfers > transfers;
            if has_begun && error.code() != Code::Aborted {
                self.interrupted = Some((status.node_id, RESUME_ATTEMPTS));
                break;
            }
        }
        if problems.is_empty() {
            problems.push("no peer is responding".to_owned());
        }
        Err(problems)
    }
}

impl RaftNode {
    async fn fetch_replacement(
        &self,
        channels: &Channels,
        peer: (u64, &str),
    ) -> Result<(), Status> {
        let index_min = self.log().and_then(|log| log.purged()).map_or(0, |last| last.index());
        let parts =
            snapshot::fetch(channels, peer, index_min, held_files(&self.state).await?).await;
        self.receive_replacement(parts.map_err(|it| Status::unavailable(it.to_string()))?).await
    }

    /// The caller must hold [`Self::receiving`].
    async fn receive_replacement(&self, mut parts: impl Parts) -> Result<(), Status> {
        // The leader has sent one meanwhile, and the log may no longer reach back to another.
        if self.state.has_replacement() {
            return Ok(());
        }
        let manifest = snapshot::receive_header(&mut parts).await?.manifest;
        let position = manifest_position(&manifest).map_err(|it| Status::aborted(chain(&it)))?;
        if !self.log_contains(position).await {
            return Err(Status::failed_precondition("its snapshot is ahead of this node's log"));
        }
        let files = snapshot::receive_files(&self.state, manifest, parts).await?;
        // The entries up to the snapshot must outlast a power failure too.
        self.flush_log().await?;
        let state = self.state.clone();
        blocking(move || state.keep_replacement(&files)).await
    }

    async fn log_contains(&self, position: Option<LogId>) -> bool {
        let (Some(mut log), Some(position)) = (self.log(), position) else {
            return false;
        };
        log.contains(position).await.unwrap_or(false)
    }
}

#[cfg(test)]
mod tests;
