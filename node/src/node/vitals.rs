//! What a node reports of itself and that takes a read of the books: its metrics, and how its keys fit.
//! They are looked at now and then, so that a report is made from memory.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prometheus::{IntGauge, Registry};
use raftpool_api::dto::panel::Gauges;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_raft::RaftNode;
use raftpool_secrets::Keyring;
use tokio::sync::watch;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

use super::accounts::keys::KeyFit;

/// Between two looks.
const INTERVAL: Duration = Duration::from_secs(5);

/// What the newest look has found.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) gauges: Mutex<Gauges>,
    pub(super) fit: watch::Sender<KeyFit>,
}

/// Takes the looks.
pub(super) struct Lookout {
    raft: Arc<RaftNode>,
    keys: Option<Arc<Keyring>>,
    registry: Registry,
    mismatch: IntGauge,
    seen: Arc<Seen>,
}

impl Lookout {
    pub(super) fn new(
        raft: Arc<RaftNode>,
        keys: Option<Arc<Keyring>>,
        registry: Registry,
        seen: Arc<Seen>,
    ) -> prometheus::Result<Self> {
        let mismatch = IntGauge::new(
            "raftpool_accounts_key_mismatch",
            "1 while this node lacks a key that accounts in the books are sealed with",
        )?;
        registry.register(Box::new(mismatch.clone()))?;
        Ok(Self {
            raft,
            keys,
            registry,
            mismatch,
            seen,
        })
    }

    /// Until `stop`; when it ends, nothing of it reads the books any more.
    pub(super) async fn run(self, stop: CancellationToken) {
        let lookout = Arc::new(self);
        let mut ticks = tokio::time::interval(INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while stop.run_until_cancelled(ticks.tick()).await.is_some() {
            let lookout = lookout.clone();
            // A panic has printed itself, and the next look may fare better.
            let _ = tokio::task::spawn_blocking(move || lookout.look()).await;
        }
    }

    fn look(&self) {
        let is_voter = self
            .raft
            .status()
            .voters
            .contains(&self.raft.identity().node_id);
        let fit = read(&*self.raft, |state| {
            KeyFit::of(&LedgerView::new(state), self.keys.as_deref(), is_voter)
        });
        // Books that cannot be read have an alarm of their own.
        if let Ok(fit) = fit {
            let before = self.seen.fit.send_replace(fit.clone());
            self.mismatch.set(fit.trouble.is_some().into());
            if fit.trouble.is_some() && fit != before {
                tracing::error!(
                    trouble = fit.trouble,
                    "this node lacks a key of the accounts"
                );
            }
        }
        let gauges = Gauges::of(&self.registry);
        *self.seen.gauges.lock() = gauges;
    }
}
