//! A coin's key statistics for the admin socket and panel, which do not serve the public API.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::series::Step;
use raftpool_ledger::view::SeriesQuery;

use super::types::{PayoutQueue, Pool, PoolOverview};
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::{At, QueryParams};
use crate::gateways::queue::SaleGroup;
use crate::miners::stats::MinerStatsCache;
use crate::series::types::Series;
use crate::workers::types::{OfflineAfter, last_day};

pub(crate) async fn summary(admin: Admin, params: QueryParams) -> AdminResult<At<Pool>> {
    let now_ms = admin.now_ms();
    admin
        .reader
        .read(params.min_index, move |view| {
            let mut pool = Pool::with_queue(view, PayoutQueue::read(view)?)?;
            pool.payouts.sales = SaleGroup::read_all(view, now_ms)?;
            pool.expire_price(now_ms);
            Ok(pool)
        })
        .await
}

pub(crate) async fn show(
    admin: Admin,
    State(miner_stats): State<Arc<MinerStatsCache>>,
    params: QueryParams,
) -> AdminResult<At<PoolOverview>> {
    let offline = OfflineAfter::at_interval(admin.control.share_interval_ms());
    let active = miner_stats.get(&admin.reader, offline).await?.value.active;
    let now_ms = admin.now_ms();
    let recent_blocks = admin.control.status().await.recent_blocks().cloned();
    let query = SeriesQuery { step: Step::Hour, ..last_day(now_ms) };
    admin
        .reader
        .read(params.min_index, move |view| {
            let pool = Pool::with_queue(view, PayoutQueue::read(view)?)?;
            Ok(PoolOverview {
                hashrate: pool.hashrate,
                active,
                series: Series::of_pool(view, query)?,
                liabilities_atomic: view.accounts()?.owed_atomic().into(),
                price: view.current_price(now_ms)?.map(Into::into),
                last_block_found_at_ms: pool.last_block_found_at_ms,
                recent_blocks,
                payouts: pool.payouts,
            })
        })
        .await
}
