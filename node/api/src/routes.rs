//! The endpoints under `/api/v1`. Each performs one ledger read and converts the result.
//!
//! A handler is registered once, for both routing and the OpenAPI document.

mod blocks;
mod branding;
mod coins;
pub(crate) mod common;
mod connect;
mod destinations;
mod downloads;
mod events;
mod incentives;
mod incidents;
mod ledger;
mod miners;
mod network;
mod nodes;
mod owners;
mod payouts;
mod pool;
mod series;

use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::{accounts, groups, notifications};

pub(crate) use common::method_not_allowed;
pub(crate) use ledger::simulate_block;
#[cfg(test)]
pub(crate) use miners::rewards_of;

/// Returns all routes with their OpenAPI descriptions.
pub(crate) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(coins::coins))
        .routes(routes!(pool::pool))
        .routes(routes!(pool::effort))
        .routes(routes!(pool::lateness))
        .routes(routes!(series::pool_series))
        .routes(routes!(connect::connect))
        .routes(routes!(branding::branding))
        .routes(routes!(branding::service_terms))
        .routes(routes!(branding::logo))
        .routes(routes!(network::network))
        .routes(routes!(network::network_fees))
        .routes(routes!(nodes::nodes))
        .routes(routes!(incidents::incidents))
        .routes(routes!(ledger::reserve))
        .routes(routes!(ledger::journal))
        .routes(routes!(ledger::window_shares))
        .routes(routes!(miners::miners))
        .routes(routes!(miners::top_miners))
        .routes(routes!(miners::miner))
        .routes(routes!(miners::workers))
        .routes(routes!(miners::worker))
        .routes(routes!(miners::rewards))
        .routes(routes!(downloads::rewards_csv))
        .routes(routes!(downloads::payouts_csv))
        .routes(routes!(miners::refusals))
        .routes(routes!(miners::miner_payouts))
        .routes(routes!(miners::miner_sales))
        .routes(routes!(miners::miner_earnings))
        .routes(routes!(ledger::statement))
        .routes(routes!(downloads::statement_csv))
        .routes(routes!(downloads::yearly_csv))
        .routes(routes!(series::miner_series))
        .routes(routes!(blocks::blocks))
        .routes(routes!(blocks::block))
        .routes(routes!(blocks::block_shares))
        .routes(routes!(ledger::block_proof))
        .routes(routes!(payouts::payouts))
        .routes(routes!(payouts::payout))
        .routes(routes!(events::events))
        .merge(incentives::resources())
        .merge(owners::resources())
        .merge(accounts::resources())
        .merge(groups::resources())
        .merge(notifications::resources())
}
