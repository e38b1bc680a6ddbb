//! What the other daemons say of a block that is about to be final.
//!
//! Settling books money, so one daemon's word is enough only where there is no other one. An
//! opinion counts when its daemon can be trusted now and is not behind: one that does not answer,
//! is on its way to the tip, or has pruned the block has none, and settling does not wait for it:
//! a second daemon must not make a pool stand still more often than one, and what a single one can
//! make the pool book is bounded ([`BlockFate`]). Orphaning a block takes from miners what they were
//! shown, and nobody waits for money then, so that waits for every daemon of the configuration.

use raftpool_coin::payout::Daemon;
use raftpool_ledger::view::Block;

use super::{BlockFate, Rules, Stable};
use crate::chain::{Chain, Tip};
use crate::obstacle::Obstacle;

/// Most daemons that are asked: more than two opinions only cost time.
const OPINIONS_MAX: usize = 4;

impl Chain {
    /// The fate when every daemon says the same, and what stands against it otherwise.
    pub(crate) async fn opinions_on_settling(
        &self,
        block: &Block,
        fate: BlockFate,
        rules: &Rules<'_>,
    ) -> BlockFate {
        let daemons = self.coin.opinions();
        // A list of one is the daemon that has spoken already.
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
        // The first of them is the one that has spoken already.
        if agreeing > 1 { fate } else { fate.of_one_daemon(self.coin.unverified_fees_max_atomic()) }
    }

    /// The fate when no daemon knows the block, or orders it, and all could be asked.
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

    /// What one daemon says by its own tip; none when it cannot be taken for an opinion.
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
