//! What the control loops share: the cluster, the daemons, and the rules for believing them.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::cluster::{Committed, ReadError, read};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, Outcome, StateError, compose};

use crate::alarm::{AlarmKind, Alarms};
use crate::chain::{Chain, Tip};
use crate::metrics::Metrics;
use crate::obstacle::{Obstacle, with_causes};
use crate::{PayoutConfig, PayoutPoint, StepHook};

/// What the control loops share.
pub struct Context {
    /// The configuration.
    pub config: PayoutConfig,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) chain: Arc<Chain>,
    pub(crate) hook: Option<StepHook>,
    pub(crate) metrics: Metrics,
    /// Up to this topoheight the scanner has looked for blocks of the pool, while this node leads.
    pub(crate) looked_up_to: Mutex<Option<u64>>,
}

/// A command's body with its name and the points around its proposal.
pub(crate) struct Proposal {
    pub(crate) step: &'static str,
    pub(crate) before: PayoutPoint,
    pub(crate) after: PayoutPoint,
    pub(crate) body: Body,
}

impl Context {
    /// The term, while this node leads. Captured once per step and carried by its commands, so
    /// that the ledger refuses what a deposed leader still proposes.
    pub(crate) fn leading_term(&self) -> Option<u64> {
        let leadership = self.cluster.leadership();
        leadership.is_leader().then_some(leadership.term)
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    pub(crate) fn at(&self, point: PayoutPoint) {
        if let Some(hook) = &self.hook {
            hook(point);
        }
    }

    pub(crate) fn read<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> Result<T, Obstacle> {
        let answer = read(self.cluster.as_ref(), |state| query(&LedgerView::new(state)));
        answer.map_err(|error| self.unreadable(&error))
    }

    /// Waits until this node has applied everything committed, so that it acts on the row as it
    /// is and not as it was when another node led.
    pub(crate) async fn linearize(&self) -> Result<(), Obstacle> {
        let answer = self.cluster.linearize().await;
        answer.map(drop).map_err(|error| self.unreadable(&error))
    }

    fn unreadable(&self, error: &ReadError) -> Obstacle {
        self.metrics.failed("read_ledger");
        Obstacle::Ledger(with_causes(error))
    }

    /// Proposes a command. An unknown fate is no success: the next step reads what became of it.
    pub(crate) async fn propose(&self, proposal: Proposal) -> Result<Committed, Obstacle> {
        let Proposal { step, before, after, body } = proposal;
        self.at(before);
        let committed = self.commit(step, body).await;
        self.at(after);
        committed
    }

    /// The same for a command that moves no funds and has no points around it.
    pub(crate) async fn commit(
        &self,
        step: &'static str,
        body: Body,
    ) -> Result<Committed, Obstacle> {
        let author = format!("node {}", self.cluster.leadership().node_id);
        let command = compose(author, self.now_ms(), body);
        match self.cluster.propose(command).await {
            Ok(Committed { outcome: Outcome::Rejected(rejection), .. }) => {
                self.metrics.failed(step);
                Err(Obstacle::Rejected { step, rejection })
            }
            Ok(committed) => Ok(committed),
            Err(error) => {
                self.metrics.failed(step);
                Err(Obstacle::NotCommitted { step, error: with_causes(&error) })
            }
        }
    }

    /// The same as [`Chain::believed_tip`], with an alarm for a daemon of another network.
    pub(crate) async fn synced_tip(&self, alarms: &Alarms) -> Result<Tip, Obstacle> {
        let tip = self.chain.believed_tip().await;
        match &tip {
            Err(obstacle @ Obstacle::WrongNetwork { .. }) => {
                alarms.raise(AlarmKind::WrongNetwork, obstacle.to_string(), self.now_ms());
            }
            // Which network it is on is not known.
            Err(Obstacle::Daemon { .. }) => {}
            _ => alarms.clear(AlarmKind::WrongNetwork),
        }
        tip
    }

    /// Fails if the coin has moved to another wallet since this node started. What its daemons and wallet
    /// report then concerns the former wallet.
    pub(crate) fn check_wallet_is_current(&self) -> Result<(), Obstacle> {
        let settings = self.read(|view| view.settings())?;
        let settings = settings.ok_or(Obstacle::NoSettings)?;
        let mismatch = self.identity_mismatch(&settings.network, &settings.pool_address);
        mismatch.map_or(Ok(()), Err)
    }

    fn identity_mismatch(&self, network: &str, pool_address: &str) -> Option<Obstacle> {
        let ours = self.chain.coin.network();
        if network != ours {
            Some(Obstacle::SettingsDiffer { field: "network", ledger: network.into(), ours })
        } else if pool_address != self.chain.pool() {
            let ours = self.chain.pool().to_owned();
            let ledger = pool_address.to_owned();
            Some(Obstacle::SettingsDiffer { field: "pool address", ledger, ours })
        } else {
            None
        }
    }

    /// Compares the ledger's settings with what this node was started for.
    pub(crate) fn check_identity(
        &self,
        network: &str,
        pool_address: &str,
        alarms: &Alarms,
    ) -> Result<(), Obstacle> {
        match self.identity_mismatch(network, pool_address) {
            Some(obstacle) => {
                alarms.raise(AlarmKind::SettingsDiffer, obstacle.to_string(), self.now_ms());
                Err(obstacle)
            }
            None => {
                alarms.clear(AlarmKind::SettingsDiffer);
                Ok(())
            }
        }
    }
}
