//! The endpoints under `/api/v1`. Each performs one ledger read and converts the result.
//!
//! A handler is registered once, for both routing and the OpenAPI document.

use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::app::App;
use crate::{accounts, groups, notifications};

/// Returns all routes with their OpenAPI descriptions.
pub(crate) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(crate::coins::public::coins))
        .routes(routes!(crate::pool::public::pool))
        .routes(routes!(crate::pool::public::effort))
        .routes(routes!(crate::pool::public::lateness))
        .routes(routes!(crate::series::public::pool_series))
        .routes(routes!(crate::cluster::connect::connect))
        .routes(routes!(crate::branding::public::branding))
        .routes(routes!(crate::branding::public::service_terms))
        .routes(routes!(crate::branding::public::logo))
        .routes(routes!(crate::network::public::network))
        .routes(routes!(crate::network::public::network_fees))
        .routes(routes!(crate::cluster::public::nodes))
        .routes(routes!(crate::audit::public::incidents))
        .routes(routes!(crate::ledger::public::reserve))
        .routes(routes!(crate::ledger::public::journal))
        .routes(routes!(crate::ledger::public::window_shares))
        .routes(routes!(crate::miners::public::miners))
        .routes(routes!(crate::miners::public::top_miners))
        .routes(routes!(crate::miners::public::miner))
        .routes(routes!(crate::miners::public::workers))
        .routes(routes!(crate::miners::public::worker))
        .routes(routes!(crate::miners::public::rewards))
        .routes(routes!(crate::ledger::downloads::rewards_csv))
        .routes(routes!(crate::ledger::downloads::payouts_csv))
        .routes(routes!(crate::miners::public::refusals))
        .routes(routes!(crate::miners::public::miner_payouts))
        .routes(routes!(crate::miners::public::miner_sales))
        .routes(routes!(crate::miners::public::miner_earnings))
        .routes(routes!(crate::ledger::public::statement))
        .routes(routes!(crate::ledger::downloads::statement_csv))
        .routes(routes!(crate::ledger::downloads::yearly_csv))
        .routes(routes!(crate::series::public::miner_series))
        .routes(routes!(crate::blocks::public::blocks))
        .routes(routes!(crate::blocks::public::block))
        .routes(routes!(crate::blocks::public::block_shares))
        .routes(routes!(crate::ledger::public::block_proof))
        .routes(routes!(crate::payouts::public::payouts))
        .routes(routes!(crate::payouts::public::payout))
        .routes(routes!(crate::events::public::events))
        .merge(crate::incentives::public::resources())
        .merge(crate::owners::public::resources())
        .merge(accounts::resources())
        .merge(groups::resources())
        .merge(notifications::resources())
}
