//! Payouts' transactions on the chain: sent, waiting, executed, and who says so.

use std::sync::Arc;

use raftpool_coin::payout::{Answer, Daemon, Execution};
use raftpool_ledger::view::Payout;

use super::Chain;
use crate::obstacle::{Obstacle, with_causes};

/// Most daemons that are asked before a payout is final.
const OPINIONS_MAX: usize = 4;

/// Which of a payout's variants the daemons hold in their mempools.
pub(crate) struct Mempools {
    /// Whether any daemon has each variant.
    pub(crate) pending: Vec<bool>,
    /// Whether some daemon has none of them.
    pub(crate) has_gap: bool,
}

impl Mempools {
    /// No daemon has a variant of this payout.
    pub(crate) fn empty(payout: &Payout) -> Self {
        Self { pending: vec![false; payout.variants.len()], has_gap: false }
    }

    /// The newest pending variant, if some daemon has none.
    pub(crate) fn missing_variant(&self) -> Option<usize> {
        let newest = self.pending.iter().rposition(|is_pending| *is_pending);
        newest.filter(|_| self.has_gap)
    }
}

impl Chain {
    /// Where a transaction was executed, stable or not.
    pub(crate) async fn execution(&self, tx: [u8; 32]) -> Result<Option<Execution>, Obstacle> {
        let execution = self.daemons.execution(tx).await;
        execution.map_err(Obstacle::daemon("execution"))
    }

    /// Where each variant was executed. To be asked after the slot: one that was used by then is used
    /// by a transaction that the daemon now knows as executed.
    pub(crate) async fn executions(
        &self,
        payout: &Payout,
    ) -> Result<Vec<Option<Execution>>, Obstacle> {
        let mut executions = Vec::with_capacity(payout.variants.len());
        for variant in &payout.variants {
            executions.push(self.execution(variant.tx_hash).await?);
        }
        Ok(executions)
    }

    /// Queries each daemon's mempool for each variant.
    pub(crate) async fn mempools(&self, payout: &Payout) -> Result<Mempools, Obstacle> {
        let mut mempools = Mempools::empty(payout);
        for daemon in self.single_daemons() {
            let mut has_any = false;
            for (variant, is_pending) in payout.variants.iter().zip(&mut mempools.pending) {
                let response = daemon.is_pending(variant.tx_hash).await;
                let has_variant = response.map_err(Obstacle::daemon("mempool"))?;
                *is_pending |= has_variant;
                has_any |= has_variant;
            }
            mempools.has_gap |= !has_any;
        }
        Ok(mempools)
    }

    /// Hands a signed transaction to all daemons; what they say is also told in words.
    pub(crate) async fn submit(&self, tx: &[u8]) -> (Answer, String) {
        match self.coin.submit(tx).await {
            Ok(answer) => answer,
            // Whether it arrived is not known, and need not be: the chain will tell.
            Err(error) => (Answer::Unknown, format!("unknown: {}", with_causes(&error))),
        }
    }

    /// Fails when any daemon knows one of the payout's transactions as executed: one without its old
    /// blocks knows no old executions, and another one may.
    pub(crate) async fn check_unknown_everywhere(&self, payout: &Payout) -> Result<(), Obstacle> {
        for daemon in self.single_daemons() {
            for variant in &payout.variants {
                let tx = hex::encode(variant.tx_hash);
                let execution = daemon.execution(variant.tx_hash).await;
                if execution.map_err(Obstacle::daemon("execution"))?.is_some() {
                    let name = daemon.name();
                    return Err(Obstacle::Inconsistent(format!("{name} reports {tx} as executed")));
                }
            }
        }
        Ok(())
    }

    /// Fails when a daemon that can be trusted does not share that a transaction is executed for good.
    ///
    /// A confirmation is for ever, so one daemon's word is enough only where no other one has an
    /// opinion. One that does not answer, is on its way to the tip, or has pruned the execution has
    /// none.
    pub(crate) async fn check_shared(
        &self,
        tx: [u8; 32],
        execution: &Execution,
        stable_topoheight: u64,
    ) -> Result<(), Obstacle> {
        let (hash, tx) = (tx, hex::encode(tx));
        let daemons = self.coin.opinions();
        // A list of one is the daemon that has spoken already.
        let others = if daemons.len() < 2 { &[] } else { &daemons[..] };
        for daemon in others.iter().take(OPINIONS_MAX) {
            let (found, info) = match (daemon.execution(hash).await, daemon.info().await) {
                (Ok(found), Ok(info)) => (found, info),
                (Err(error), _) | (_, Err(error)) => {
                    let daemon = daemon.name();
                    tracing::debug!(daemon, %error, "cannot cross-check a payout with a daemon");
                    continue;
                }
            };
            let stable = info.tip.stable_topoheight;
            let lag_max = self.config.daemon_lag_max;
            let is_behind = stable.saturating_add(lag_max) < stable_topoheight;
            if info.network != self.coin.network() || is_behind {
                continue;
            }
            let detail = match found {
                Some(found) if found.topoheight > stable => {
                    return Err(self.unstable(tx, found.topoheight, stable));
                }
                Some(found) if found.block_hash == execution.block_hash => continue,
                Some(found) => {
                    format!("{tx} is executed in block {}", hex::encode(found.block_hash))
                }
                None if info.tip.pruned_topoheight.unwrap_or(0) > execution.topoheight => continue,
                None => format!("{tx} is not executed"),
            };
            let daemon = daemon.name();
            return Err(Obstacle::DaemonsDisagree { daemon, detail });
        }
        Ok(())
    }

    /// Why a transaction that is executed above the stable topoheight is not final.
    pub(crate) fn unstable(&self, tx: String, topoheight: u64, stable: u64) -> Obstacle {
        Obstacle::Unstable { tx, position: self.coin.position_name(), topoheight, stable }
    }

    fn single_daemons(&self) -> Vec<Arc<dyn Daemon>> {
        let daemons = self.coin.opinions();
        if daemons.is_empty() { vec![self.daemons.clone()] } else { daemons }
    }
}
