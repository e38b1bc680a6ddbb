//! The block on which every estimate is based.

use raftpool_coin_traits::TemplateInfo;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

/// The network's next block. The site's calculator uses the same values.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NextBlock {
    pub(crate) reward_atomic: u64,
    average_fees_atomic: u64,
    pub(crate) difficulty: u128,
}

impl NextBlock {
    /// Returns `None` if the coin is closed, or the node has no template that shows the reward.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        template: Option<&TemplateInfo>,
    ) -> Result<Option<Self>, StateError> {
        if view.is_closed()? {
            return Ok(None);
        }
        let average_fees_atomic = view.network_fees()?.map_or(0, |fees| fees.average_fees_atomic);
        Ok(template.and_then(|template| {
            Some(Self {
                reward_atomic: template.miner_reward_atomic?,
                average_fees_atomic,
                difficulty: template.network_difficulty.parse().ok()?,
            })
        }))
    }

    /// Returns the reward with the average transaction fees.
    pub(crate) fn amount_atomic(self) -> u64 {
        self.reward_atomic.saturating_add(self.average_fees_atomic)
    }
}
