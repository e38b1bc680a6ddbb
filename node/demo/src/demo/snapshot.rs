//! A snapshot of the pool's state, read from a node's public API.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::Context;
use raftpool_api::blocks::types::Block;
use raftpool_api::cluster::types::Nodes;
use raftpool_api::paths::public;
use raftpool_api::payouts::types::PayoutSummary;
use raftpool_api::pool::types::PoolAndNode;
use raftpool_ledger::coin::{CoinParams, Currency};

use super::api::Api;
use super::monero;

/// Short, so that a node that is being killed does not stall the screen.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct Snapshot {
    pub(super) nodes: Nodes,
    /// XELIS, and Monero once the ledger has it.
    pub(super) coins: Vec<CoinSnapshot>,
}

pub(super) struct CoinSnapshot {
    pub(super) name: &'static str,
    pub(super) currency: Currency,
    pub(super) pool: PoolAndNode,
    /// Newest first, like `payouts`.
    pub(super) blocks: Vec<Block>,
    pub(super) payouts: Vec<PayoutSummary>,
}

/// Creates the client for [`Snapshot::read`].
pub(super) fn http_client() -> anyhow::Result<reqwest::Client> {
    let builder = raftpool_server::system::local_http_client();
    let client = builder.timeout(REQUEST_TIMEOUT).build();
    client.context("cannot create the HTTP client")
}

impl Snapshot {
    pub(super) async fn read(
        http: &reqwest::Client,
        node: SocketAddr,
        has_monero: bool,
    ) -> anyhow::Result<Self> {
        let api = Api::new(http, node);
        let xelis = CoinSnapshot::read(api, "XELIS", CoinParams::DEFAULT.currency).await?;
        let mut coins = vec![xelis.context("the node does not serve XELIS")?];
        if has_monero {
            let currency = raftpool_monero_chain::coin().params.currency;
            coins.extend(CoinSnapshot::read(api.for_coin(monero::NAME), "Monero", currency).await?);
        }
        let nodes = api.get(public::NODES).await?;
        Ok(Self { nodes, coins })
    }
}

impl CoinSnapshot {
    async fn read(
        api: Api<'_>,
        name: &'static str,
        currency: Currency,
    ) -> anyhow::Result<Option<Self>> {
        let Some(pool) = api.find(public::POOL).await? else {
            return Ok(None);
        };
        let blocks = api.get(public::BLOCKS.with("limit", 32)).await?;
        let payouts = api.get(public::PAYOUTS.with("limit", 8)).await?;
        Ok(Some(Self {
            name,
            currency,
            pool: pool.value,
            blocks: blocks.value.items,
            payouts: payouts.value.items,
        }))
    }
}
