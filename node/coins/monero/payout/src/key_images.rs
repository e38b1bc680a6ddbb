//! Caches the spent status of key images, so that a daemon is queried once per block.
//!
//! For each `/is_key_image_spent` call, a daemon converts its whole mempool while holding the chain
//! lock.
//!
//! A block ID commits to every earlier block, so it determines which key images are spent in the
//! chain. A response is reused only while the same daemon reports the tip ID that it had both
//! before and after the call. A cached `SpentInChain` therefore matches a fresh call; only
//! `SpentInPool` can be outdated.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_monero_chain::TransportError;
use raftpool_monero_chain::daemon::KeyImageStatus;
use raftpool_monero_chain::{ChainError, Daemon, DaemonSet, Failure, Hash, KeyImage};
use tokio::sync::Mutex;

type Statuses = BTreeMap<KeyImage, KeyImageStatus>;

/// The latest response of each daemon.
#[derive(Default)]
pub(crate) struct KeyImageCache(Mutex<State>);

#[derive(Default)]
struct State {
    /// The tip and response, keyed by daemon name. Failures are cached too, to relieve a slow
    /// daemon.
    responses: HashMap<String, (Hash, Result<Statuses, ChainError>)>,
    /// The key images that the last call found unspent in the chain. The next call includes them.
    unspent: BTreeSet<KeyImage>,
}

impl KeyImageCache {
    /// Returns the status of each key image, in the order of `requested`. A call to a daemon also
    /// covers the anchors in the ledger of `cluster`.
    pub(crate) async fn statuses(
        &self,
        daemons: &DaemonSet,
        cluster: Option<&dyn Cluster>,
        requested: &[KeyImage],
    ) -> Result<Vec<KeyImageStatus>, ChainError> {
        if requested.is_empty() {
            return Ok(Vec::new());
        }
        let query = |daemon: Daemon| async move {
            let mut state = self.0.lock().await;
            state.statuses(&daemon, cluster, requested).await
        };
        daemons.query(query).await
    }
}

impl State {
    async fn statuses(
        &mut self,
        daemon: &Daemon,
        cluster: Option<&dyn Cluster>,
        requested: &[KeyImage],
    ) -> Result<Vec<KeyImageStatus>, ChainError> {
        let name = daemon.name();
        let tip = daemon.info().await?.tip_hash;
        if let Some((_, response)) = self.responses.get(name).filter(|(at, _)| *at == tip) {
            let known = response.as_ref().map_err(Clone::clone)?;
            let found = requested.iter().map(|it| known.get(it).copied());
            if let Some(statuses) = found.collect() {
                return Ok(statuses);
            }
        }
        let mut others = &self.unspent | &cluster.map(anchors).unwrap_or_default();
        for key_image in requested {
            others.remove(key_image);
        }
        let batch = Vec::from_iter(requested.iter().copied().chain(others));
        // This entry remains if the caller is cancelled.
        let unfinished = (tip, Err(no_response(daemon)));
        self.responses.insert(name.to_owned(), unfinished);
        let result = daemon.is_key_image_spent(&batch).await;
        self.responses.remove(name);
        let mut statuses = result.inspect_err(|error| {
            if error.may_have_executed() {
                self.responses.insert(name.to_owned(), (tip, Err(error.clone())));
            }
        })?;
        let all: Statuses = batch.into_iter().zip(statuses.iter().copied()).collect();
        let unspent = all.iter().filter(|(_, status)| **status != KeyImageStatus::SpentInChain);
        self.unspent = unspent.map(|(key_image, _)| *key_image).collect();
        if daemon.info().await?.tip_hash == tip {
            self.responses.insert(name.to_owned(), (tip, Ok(all)));
        }
        statuses.truncate(requested.len());
        Ok(statuses)
    }
}

/// Returns the anchors of open and abandoned payouts. They are only prefetched to save calls, so a
/// ledger error yields an empty set.
fn anchors(cluster: &dyn Cluster) -> BTreeSet<KeyImage> {
    let payouts = read(cluster, |state| {
        let view = LedgerView::new(state);
        let mut payouts = view.open_payouts()?;
        for id in view.abandoned_payout_ids()? {
            payouts.extend(view.stored_payout(id)?);
        }
        Ok(payouts)
    });
    let payouts = payouts.unwrap_or_default();
    let anchors = payouts.iter().filter_map(|payout| payout.inputs.first());
    anchors.copied().map(KeyImage).collect()
}

fn no_response(daemon: &Daemon) -> ChainError {
    let problem = "no response in time; the call is repeated after the next block".to_owned();
    ChainError {
        endpoint: format!("{daemon:?}"),
        method: "/is_key_image_spent",
        failure: Failure::Transport(TransportError::OutcomeUnknown(problem)),
    }
}
