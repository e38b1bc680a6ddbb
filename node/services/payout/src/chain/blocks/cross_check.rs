//! Cross-checks a block with the other daemons before it is settled or orphaned.
//!
//! Settling credits money, so a single daemon suffices only if no other is available. A daemon
//! counts if it is currently trusted and not behind. Settling does not wait for one that is
//! unresponsive, is syncing or has pruned the block: adding a second daemon must not make the pool
//! stall more often, and the amount that a single daemon can cause to be credited is bounded (see
//! [`BlockObservation`]).
//!
//! Orphaning removes earnings that miners were already shown and delays no payment, so it waits for
//! every configured daemon.

use raftpool_coin_traits::payout::Daemon;
use raftpool_ledger::view::Block;

use super::{BlockObservation, BlockRules, StableRange};
use crate::chain::{Chain, Tip};
use crate::wait_reason::WaitReason;

/// Maximum number of daemons queried. Responses beyond two only cost time.
const DAEMONS_QUERIED_MAX: usize = 4;

impl Chain {
    /// Returns `proposed` if all usable daemons agree, and otherwise the reason that the block
    /// cannot be settled.
    pub(crate) async fn cross_check_settlement(
        &self,
        block: &Block,
        proposed: BlockObservation,
        rules: &BlockRules<'_>,
    ) -> BlockObservation {
        let daemons = self.coin.trusted_daemons();
        // A single daemon is the one that was already queried.
        if daemons.len() < 2 {
            return proposed.unconfirmed(self.coin.unverified_fees_max_atomic());
        }
        let mut agreeing = 0;
        for daemon in daemons.iter().take(DAEMONS_QUERIED_MAX) {
            let Some(observe) = self.observe(&**daemon, block, rules).await else {
                continue;
            };
            let detail = match observe {
                BlockObservation::Wait => return BlockObservation::Wait,
                BlockObservation::Pruned { .. } => continue,
                same if same == proposed => {
                    agreeing += 1;
                    continue;
                }
                BlockObservation::Settle { amount_atomic, topoheight, .. } => format!(
                    "it pays {} at {} {topoheight}",
                    self.currency.amount(amount_atomic),
                    self.coin.position_name()
                ),
                BlockObservation::Orphan { reason } => format!("it is {reason}"),
                BlockObservation::ForeignMiner { miner } => format!("it pays {miner}"),
                BlockObservation::Implausible { reward_atomic, .. } => {
                    format!("it pays {}", self.currency.amount(reward_atomic))
                }
                BlockObservation::ImplausibleFees { fees_atomic, .. } => {
                    format!("its fees are {}", self.currency.amount(fees_atomic))
                }
                BlockObservation::Disagreement { detail, .. } => detail,
                BlockObservation::DaemonUnavailable { problem, .. } => problem,
            };
            let daemon = daemon.name();
            return BlockObservation::Disagreement { daemon, detail };
        }
        // One of the agreeing daemons is the one that was already queried.
        if agreeing > 1 {
            proposed
        } else {
            proposed.unconfirmed(self.coin.unverified_fees_max_atomic())
        }
    }

    /// Returns `proposed` if every daemon could be queried and none has the block in its order.
    pub(crate) async fn cross_check_orphaning(
        &self,
        block: &Block,
        proposed: BlockObservation,
        rules: &BlockRules<'_>,
    ) -> Result<BlockObservation, WaitReason> {
        if let Some((daemon, problem)) = self.coin.untrusted_daemons().into_iter().next() {
            return Ok(BlockObservation::DaemonUnavailable { daemon, problem });
        }
        let hash = block.hash;
        for daemon in self.coin.trusted_daemons() {
            let seen = daemon.block(hash).await.map_err(WaitReason::daemon("block"))?;
            let observe = rules.evaluate(&*self.daemons, block, seen.as_ref()).await?;
            if !matches!(observe, BlockObservation::Orphan { .. }) {
                return Err(WaitReason::Inconsistent(format!(
                    "{} has block {}",
                    daemon.name(),
                    hex::encode(hash)
                )));
            }
        }
        Ok(proposed)
    }

    /// Evaluates the block against one daemon's own tip. Returns `None` if that daemon fails, is
    /// behind or is on another network.
    async fn observe(
        &self,
        daemon: &dyn Daemon,
        block: &Block,
        rules: &BlockRules<'_>,
    ) -> Option<BlockObservation> {
        let seen = daemon.block(block.hash).await;
        let info = daemon.info().await;
        let (seen, info) = match (seen, info) {
            (Ok(seen), Ok(info)) => (seen, info),
            (Err(error), _) | (_, Err(error)) => {
                let daemon = daemon.name();
                tracing::debug!(daemon, %error, "cannot cross-check a block with a daemon");
                return None;
            }
        };
        let tip = info.tip;
        if info.network != self.coin.network() || self.is_behind(&tip, rules.tip) {
            return None;
        }
        let rules = BlockRules { tip: StableRange::from_tip(&tip), ..*rules };
        rules.evaluate(daemon, block, seen.as_ref()).await.ok()
    }

    fn is_behind(&self, tip: &Tip, stable: StableRange) -> bool {
        let lag_max = self.config.daemon_lag_max;
        tip.stable_topoheight.saturating_add(lag_max) < stable.topoheight
    }
}
