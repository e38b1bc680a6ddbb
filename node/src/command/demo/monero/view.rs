//! What the API says about Monero, and its lines on the screen.

use std::net::SocketAddr;

use raftpool_api::dto::Decimal;
use raftpool_api::dto::block::Block;
use raftpool_api::dto::miner::MinerDetail;
use raftpool_api::dto::names::BlockState;
use raftpool_api::dto::payout::PayoutSummary;
use raftpool_api::dto::pool::PoolAndNode;
use raftpool_api::paths::public;
use raftpool_ledger::coin::Currency;

use super::{DemoMonero, MINER_NAME, NAME, miner_address};
use crate::command::demo::api::Api;
use crate::command::demo::screen::{maturity, shown};

/// Monero at one moment.
#[derive(Default)]
pub(in crate::command::demo) struct MoneroScene {
    stratum: Vec<SocketAddr>,
    /// `None` until the ledger has the coin.
    pool: Option<PoolAndNode>,
    miner: Option<MinerDetail>,
    /// The newest first, as the payouts.
    pub(in crate::command::demo) blocks: Vec<Block>,
    pub(in crate::command::demo) payouts: Vec<PayoutSummary>,
}

pub(in crate::command::demo) fn currency() -> Currency {
    raftpool_monero_chain::coin().params.currency
}

impl MoneroScene {
    pub(in crate::command::demo) async fn read(
        monero: &DemoMonero,
        api: Api<'_>,
    ) -> anyhow::Result<Self> {
        let (api, stratum) = (api.for_coin(NAME), monero.stratum.clone());
        let Some(pool) = api.find(public::POOL).await? else {
            return Ok(Self {
                stratum,
                ..Self::default()
            });
        };
        let miner = api.find(public::MINER.of(miner_address().as_str())).await?;
        let blocks = api.get(public::BLOCKS.with("limit", 16)).await?;
        let payouts = api.get(public::PAYOUTS.with("limit", 8)).await?;
        Ok(Self {
            stratum,
            pool: Some(pool.value),
            miner: miner.map(|miner| miner.value),
            blocks: blocks.value.items,
            payouts: payouts.value.items,
        })
    }

    /// The coin's site, its ports for miners, and the miner's address.
    pub(in crate::command::demo) fn entrances(&self, site: &str) -> [String; 2] {
        let stratum: Vec<_> = self.stratum.iter().map(ToString::to_string).collect();
        [
            format!(
                "{NAME:<9}{site}/coins/{NAME}   stratum {}",
                stratum.join(", ")
            ),
            format!("{MINER_NAME:<9}{}", miner_address()),
        ]
    }

    /// The totals on one line.
    pub(in crate::command::demo) fn summary(&self) -> String {
        let Some(PoolAndNode { pool, node, .. }) = &self.pool else {
            return "Monero: adding the coin to the pool".into();
        };
        format!(
            "Monero: height {}, {} shares, blocks {} found / {} maturing / {} settled, paid {}",
            shown(node.template.as_ref().map(|template| template.height)),
            pool.totals.shares,
            pool.totals.blocks,
            pool.totals.blocks_maturing,
            pool.totals.blocks_settled,
            currency().amount(pool.accounts.paid_atomic.0),
        )
    }

    /// The totals, the miner, and the block that matures next.
    pub(in crate::command::demo) fn lines(&self) -> Vec<String> {
        let xmr = |atomic: Decimal| currency().amount(atomic.0);
        let mut lines = vec![self.summary()];
        lines.extend(self.miner.as_ref().map(|MinerDetail { miner, .. }| {
            format!(
                "{MINER_NAME:<8}balance {}, in flight {}, paid {}",
                xmr(miner.balance_atomic),
                xmr(miner.in_flight_atomic),
                xmr(miner.paid_atomic)
            )
        }));
        let mut blocks = self.blocks.iter();
        let oldest = blocks.rfind(|block| block.status == BlockState::Maturing);
        if let (Some(block), Some(pool)) = (oldest, &self.pool) {
            lines.push(format!("Monero {}", maturity(block, &pool.node)));
        }
        lines
    }
}
