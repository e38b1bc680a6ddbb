//! Endpoints for the pool's summary, effort and block delays.

use std::sync::Arc;

use axum::extract::State;

use super::summary::PoolCache;
use super::types::PoolAndNode;
use crate::blocks::delay_types::Lateness;
use crate::blocks::effort_types::Effort;
use crate::cluster::node_types::Node;
use crate::foundation::{ApiResult, App, QueryParams};
use crate::miners::stats::MinerStatsCache;

pub(crate) async fn pool(
    app: App,
    State(cache): State<Arc<PoolCache>>,
    State(miner_stats): State<Arc<MinerStatsCache>>,
    query: QueryParams,
) -> ApiResult<PoolAndNode> {
    let min_index = query.min_index;
    let queue = cache.queue(&app.reader, min_index).await?;
    let mut found = app.reader.read(min_index, move |view| cache.read(view, queue)).await?;
    found.value.expire_price(app.clock.now_ms());
    let stats = miner_stats.get(&app.reader, app.offline_after()).await?;
    Ok(found.map(|pool| {
        let node = Node::new(app.live.node(), app.cluster.leadership(), app.clock.now_ms());
        PoolAndNode {
            pool,
            active: stats.value.active,
            pplns_hashrate: stats.value.pplns_hashrate,
            node,
        }
    }))
}

pub(crate) async fn lateness(
    app: App,
    State(cache): State<Arc<PoolCache>>,
    query: QueryParams,
) -> ApiResult<Lateness> {
    Ok(cache.block_delays(&app.reader, query.min_index).await?.map(Lateness::from))
}

pub(crate) async fn effort(app: App, query: QueryParams) -> ApiResult<Effort> {
    app.reader.read(query.min_index, Effort::read).await
}
