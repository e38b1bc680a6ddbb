//! Saves this node's wallet, which otherwise writes its file only when it stops cleanly, and after
//! a crash scans every block since then.
//!
//! A wallet serves one call at a time, so it is saved while no payout needs it.
//!
//! Its smaller outputs are frozen ahead of time, so that no payout waits for that, not even the
//! first of a new leader. They are thawed during a pause, in which the operator may send the funds.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::cluster::read;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Clock, Cluster, StateError};
use raftpool_monero_chain::{Address, ChainError};

use crate::local::{LocalWallet, THAWED_OUTPUTS};

const STEP_MS: u64 = 60_000;
/// Steps after a save from which the next pause between payouts is used.
const STEPS_MIN: u32 = 30;
/// A payout that stays due from [`STEPS_MIN`] until this step is waiting for something else.
const STEPS_MAX: u32 = 60;

/// Keeps the wallet's file at most about an hour old, and its smaller outputs frozen.
pub struct WalletSaver {
    wallet: LocalWallet,
    pool_address: Address,
    cluster: Arc<dyn Cluster>,
    clock: Arc<dyn Clock>,
    unsaved_steps: u32,
}

impl WalletSaver {
    /// `cluster` is the coin's ledger. The file's age is unknown, so the first pause is used.
    pub fn new(
        wallet: LocalWallet,
        pool_address: Address,
        cluster: Arc<dyn Cluster>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { wallet, pool_address, cluster, clock, unsaved_steps: STEPS_MIN }
    }

    /// Runs until it is dropped.
    pub async fn run(mut self) {
        loop {
            if let Err(error) = self.update_flags().await {
                // An unusable wallet has its own alarm.
                tracing::debug!(%error, "cannot freeze or thaw the wallet's outputs");
            }
            self.step().await;
            tokio::time::sleep(Duration::from_millis(STEP_MS)).await;
        }
    }

    /// Leaves a wallet alone that is not the pool's.
    pub(crate) async fn update_flags(&self) -> Result<(), ChainError> {
        let is_paused = || {
            let paused = read(&*self.cluster, |state| LedgerView::new(state).payouts_paused());
            paused.ok().map(|pause| pause.is_some())
        };
        let (Some(client), Some(was_paused)) = (self.wallet.idle_client(), is_paused()) else {
            return Ok(());
        };
        if client.address().await? != self.pool_address {
            return Ok(());
        }
        let count = if was_paused { usize::MAX } else { THAWED_OUTPUTS };
        self.wallet.thaw_only_largest(count, || is_paused() == Some(was_paused)).await
    }

    pub(crate) async fn step(&mut self) {
        self.unsaved_steps = self.unsaved_steps.saturating_add(1);
        let is_due = match self.unsaved_steps {
            ..STEPS_MIN => false,
            STEPS_MIN..STEPS_MAX => {
                let soon_ms = self.clock.now_ms().saturating_add(STEP_MS);
                read(&*self.cluster, |state| is_payout_due(&LedgerView::new(state), soon_ms))
                    .is_ok_and(|is_needed| !is_needed)
            }
            STEPS_MAX.. => true,
        };
        let Some(client) = self.wallet.idle_client().filter(|_| is_due) else {
            return;
        };
        match client.store().await {
            Ok(()) => {}
            // An unreachable wallet has its own alarm, and is saved as soon as it returns.
            Err(error) if !error.may_have_executed() => return,
            Err(error) => tracing::warn!(%error, "cannot save the wallet"),
        }
        self.unsaved_steps = 0;
    }
}

/// Returns whether the leader may need a signature by `time_ms`.
fn is_payout_due(view: &LedgerView<'_>, time_ms: u64) -> Result<bool, StateError> {
    if view.payouts_paused()?.is_some() {
        return Ok(false);
    }
    let settings = view.settings()?.unwrap_or_default();
    let is_round_due = view.next_payout_ms()?.is_none_or(|at_ms| at_ms <= time_ms);
    Ok(view.open_payouts()?.iter().any(|payout| payout.status.is_reserved())
        || (is_round_due && !view.payable(settings.payout_threshold_atomic, 1)?.is_empty()))
}
