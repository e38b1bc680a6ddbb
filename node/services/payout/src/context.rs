//! State shared by the control loops: the cluster, the daemons and the checks applied to their
//! data.

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_base::error;
use raftpool_leader::node_command;
use raftpool_ledger::cluster::{Committed, ReadError, read};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, Outcome, StateError};

use crate::alarm::{AlarmKind, Alarms};
use crate::chain::{Chain, Tip};
use crate::metrics::Metrics;
use crate::wait_reason::WaitReason;
use crate::{BackupWatch, CrashPoint, PayoutConfig, StepHook, WalletCheck};

/// State shared by the control loops.
pub struct Context {
    pub config: PayoutConfig,
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) chain: Arc<Chain>,
    pub(crate) backups: Option<BackupWatch>,
    pub(crate) hook: Option<StepHook>,
    pub(crate) metrics: Metrics,
    /// The topoheight up to which the scanner has searched for pool blocks. Set only on the leader.
    pub(crate) scanned_up_to: Mutex<Option<u64>>,
    pub(crate) wallet_check: Mutex<WalletCheck>,
}

/// A command body with its step name and the hook points around its proposal.
pub(crate) struct Proposal {
    pub(crate) step: &'static str,
    pub(crate) before: CrashPoint,
    pub(crate) after: CrashPoint,
    pub(crate) body: Body,
}

impl Context {
    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    pub fn wallet_check(&self) -> WalletCheck {
        *self.wallet_check.lock()
    }

    pub(crate) fn set_wallet_check_failed(&self, has_failed: bool) {
        self.wallet_check.lock().has_failed = has_failed;
        self.metrics.wallet_check_failed.set(has_failed.into());
    }

    pub(crate) fn run_hook(&self, point: CrashPoint) {
        if let Some(hook) = &self.hook {
            hook(point);
        }
    }

    pub(crate) fn read<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> Result<T, WaitReason> {
        let result = read(self.cluster.as_ref(), |state| query(&LedgerView::new(state)));
        result.map_err(|error| self.read_failed(&error))
    }

    /// Waits until this node has applied all committed entries, so that it does not act on a record
    /// that is stale from another leader's term.
    pub(crate) async fn linearize(&self) -> Result<(), WaitReason> {
        let result = self.cluster.linearize().await;
        result.map(drop).map_err(|error| self.read_failed(&error))
    }

    fn read_failed(&self, error: &ReadError) -> WaitReason {
        self.metrics.failed("read_ledger");
        match error {
            ReadError::State(_) => WaitReason::Ledger(error::chain(error)),
            ReadError::NotCurrent(_) => WaitReason::NotCurrent(error::chain(error)),
        }
    }

    /// Proposes a command. An unknown outcome is an error; the next step reads the result from the
    /// ledger.
    pub(crate) async fn propose(&self, proposal: Proposal) -> Result<Committed, WaitReason> {
        let Proposal { step, before, after, body } = proposal;
        self.run_hook(before);
        let committed = self.commit(step, body).await;
        self.run_hook(after);
        committed
    }

    /// Like [`Self::propose`], for a command that moves no funds and has no hook points.
    pub(crate) async fn commit(
        &self,
        step: &'static str,
        body: Body,
    ) -> Result<Committed, WaitReason> {
        let command = node_command(&*self.cluster, self.now_ms(), body);
        match self.cluster.propose(command).await {
            Ok(Committed { outcome: Outcome::Rejected(rejection), .. }) => {
                self.metrics.failed(step);
                Err(WaitReason::Rejected { step, rejection })
            }
            Ok(committed) => Ok(committed),
            Err(error) => {
                self.metrics.failed(step);
                Err(WaitReason::NotCommitted { step, error: error::chain(&error) })
            }
        }
    }

    /// Like [`Chain::trusted_tip`], but raises an alarm if the daemon is on another network.
    pub(crate) async fn synced_tip(&self, alarms: &Alarms) -> Result<Tip, WaitReason> {
        let tip = self.chain.trusted_tip().await;
        match &tip {
            Err(reason @ WaitReason::WrongNetwork { .. }) => {
                alarms.raise(AlarmKind::WrongNetwork, reason.to_string(), self.now_ms());
            }
            // The daemon's network is unknown.
            Err(WaitReason::Daemon { .. }) => {}
            _ => alarms.clear(AlarmKind::WrongNetwork),
        }
        tip
    }

    /// Fails if the coin has moved to another wallet since this node started, in which case its
    /// daemons and wallet still report on the former one.
    pub(crate) fn check_wallet_is_current(&self) -> Result<(), WaitReason> {
        let settings = self.read(|view| view.settings())?;
        let settings = settings.ok_or(WaitReason::NoSettings)?;
        let mismatch = self.identity_mismatch(&settings.network, &settings.pool_address);
        mismatch.map_or(Ok(()), Err)
    }

    fn identity_mismatch(&self, network: &str, pool_address: &str) -> Option<WaitReason> {
        let ours = self.chain.coin.network();
        if network != ours {
            Some(WaitReason::SettingsDiffer { field: "network", ledger: network.into(), ours })
        } else if pool_address != self.chain.pool() {
            let ours = self.chain.pool().to_owned();
            let ledger = pool_address.to_owned();
            Some(WaitReason::SettingsDiffer { field: "pool wallet address", ledger, ours })
        } else {
            None
        }
    }

    /// Checks that the ledger's network and pool address match this node's configuration.
    pub(crate) fn check_identity(
        &self,
        network: &str,
        pool_address: &str,
        alarms: &Alarms,
    ) -> Result<(), WaitReason> {
        match self.identity_mismatch(network, pool_address) {
            Some(reason) => {
                alarms.raise(AlarmKind::SettingsDiffer, reason.to_string(), self.now_ms());
                Err(reason)
            }
            None => {
                alarms.clear(AlarmKind::SettingsDiffer);
                Ok(())
            }
        }
    }
}
