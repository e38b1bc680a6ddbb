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

use raftpool_coin::payout::Daemon;
use raftpool_ledger::view::Block;

use super::{BlockFate, Rules, Stable};
use crate::chain::{Chain, Tip};
use crate::obstacle::Obstacle;

/// Maximum number of daemons queried. Responses beyond two only cost time.
const OPINIONS_MAX: usize = 4;

impl Chain {
    /// Returns `proposed` if all usable daemons agree, and otherwise the reason that the block
    /// cannot be settled.
    pub(crate) async fn opinions_on_settling(
        &self,
        block: &Block,
        fate: BlockFate,
        rules: &Rules<'_>,
    ) -> BlockFate {
        let daemons = self.coin.opinions();
        // A single daemon is the one that was already queried.
        if daemons.len() < 2 {
            return fate.of_one_daemon(self.coin.unverified_fees_max_atomic());
        }
        let mut agreeing = 0;
        for daemon in daemons.iter().take(OPINIONS_MAX) {
            let Some(opinion) = self.opinion(&**daemon, block, rules).await else {
                continue;
            };
            let detail = match opinion {
                BlockFate::Wait => return BlockFate::Wait,
                BlockFate::Pruned { .. } => continue,
                same if same == fate => {
                    agreeing += 1;
                    continue;
                }
                BlockFate::Settle { amount_atomic, topoheight, .. } => format!(
                    "it pays {} at {} {topoheight}",
                    self.currency.amount(amount_atomic),
                    self.coin.position_name()
                ),
                BlockFate::Orphan { reason } => format!("it is {reason}"),
                BlockFate::ForeignMiner { miner } => format!("it pays {miner}"),
                BlockFate::Implausible { reward_atomic, .. } => {
                    format!("it pays {}", self.currency.amount(reward_atomic))
                }
                BlockFate::ImplausibleFees { fees_atomic, .. } => {
                    format!("its fees are {}", self.currency.amount(fees_atomic))
                }
                BlockFate::Disagreement { detail, .. } => detail,
                BlockFate::Unasked { problem, .. } => problem,
            };
            let daemon = daemon.name();
            return BlockFate::Disagreement { daemon, detail };
        }
        // One of the agreeing daemons is the one that was already queried.
        if agreeing > 1 { fate } else { fate.of_one_daemon(self.coin.unverified_fees_max_atomic()) }
    }

    /// Returns `proposed` if every daemon could be queried and none has the block in its order.
    pub(crate) async fn opinions_on_orphaning(
        &self,
        block: &Block,
        fate: BlockFate,
        rules: &Rules<'_>,
    ) -> Result<BlockFate, Obstacle> {
        if let Some((daemon, problem)) = self.coin.missing_opinions().into_iter().next() {
            return Ok(BlockFate::Unasked { daemon, problem });
        }
        let hash = block.hash;
        for daemon in self.coin.opinions() {
            let seen = daemon.block(hash).await.map_err(Obstacle::daemon("block"))?;
            let opinion = rules.fate_of(block, seen.as_ref());
            if !matches!(opinion, BlockFate::Orphan { .. }) {
                return Err(Obstacle::Inconsistent(format!(
                    "{} has block {}",
                    daemon.name(),
                    hex::encode(hash)
                )));
            }
        }
        Ok(fate)
    }

    /// Evaluates the block against one daemon's own tip. Returns `None` if that daemon fails, is
    /// behind or is on another network.
    async fn opinion(
        &self,
        daemon: &dyn Daemon,
        block: &Block,
        rules: &Rules<'_>,
    ) -> Option<BlockFate> {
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
        let rules = Rules { tip: Stable::of(&tip), ..*rules };
        Some(rules.fate_of(block, seen.as_ref()))
    }

    fn is_behind(&self, tip: &Tip, stable: Stable) -> bool {
        let lag_max = self.config.daemon_lag_max;
        tip.stable_topoheight.saturating_add(lag_max) < stable.topoheight
    }
}
