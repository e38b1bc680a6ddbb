//! The read API of Miningcore: camel case, amounts in whole coins, times in ISO 8601.

mod blocks;
mod miner;
mod payments;
mod pool;
mod pools;
mod request;

use std::sync::Arc;

use axum::Router;
use axum::routing::get;

use super::CoinState;
use crate::foundation::coins::Coins;
use pools::Pools;

pub(super) fn routes(coins: &Arc<Coins>, states: &[CoinState]) -> Router<CoinState> {
    let unversioned = [
        ("", get(pool::pools)),
        ("/{pool}", get(pool::pool)),
        ("/{pool}/performance", get(pool::performance)),
        ("/{pool}/miners", get(pool::miners)),
        ("/{pool}/miners/{address}", get(miner::summary)),
        ("/{pool}/miners/{address}/performance", get(miner::performance)),
        ("/{pool}/miners/{address}/settings", get(miner::settings)),
    ];
    let lists = [
        ("/{pool}/blocks", get(blocks::blocks)),
        ("/{pool}/payments", get(payments::payments)),
        ("/{pool}/miners/{address}/blocks", get(blocks::blocks)),
        ("/{pool}/miners/{address}/payments", get(payments::payments)),
        ("/{pool}/miners/{address}/balancechanges", get(payments::balance_changes)),
        ("/{pool}/miners/{address}/earnings/daily", get(payments::daily_earnings)),
    ];
    let v1_routes = unversioned.into_iter().chain(lists.clone());
    let v1_routes = v1_routes.map(|(path, handler)| (format!("/api/pools{path}"), handler));
    let v2_routes = lists.map(|(path, handler)| (format!("/api/v2/pools{path}"), handler));
    super::router_of::<Pools>(v1_routes.chain(v2_routes)).with_state(Pools::new(coins, states))
}
