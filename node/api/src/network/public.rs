//! The endpoints under `/api/v1/network`, which describe the chain rather than the pool.

use axum::extract::State;

use super::types::{Network, NetworkFees};
use crate::http::app::App;
use crate::http::parameters::QueryParams;
use crate::http::problem::Problem;
use crate::http::reading::At;

/// Get the network's height, difficulty, estimated hashrate and next block reward.
///
/// The network name and the average fees come from the ledger. All other values are live data from
/// the responding node.
#[utoipa::path(
    get,
    path = "/api/v1/network",
    tag = "network",
    responses((status = 200, description = "Data as of the returned log index", body = At<Network>))
)]
pub(crate) async fn network(
    State(app): State<App>,
    query: QueryParams,
) -> Result<At<Network>, Problem> {
    let read = app.reader.read(query.min_index, |view| {
        let name = view.settings()?.map(|settings| settings.network);
        let fees = view.network_fees()?;
        Ok((name, fees.map_or(0, |fees| fees.average_fees_atomic)))
    });
    let node_id = app.cluster.leadership().node_id;
    Ok(read.await?.map(|known| {
        let (info, now_ms) = (app.live.node(), app.clock.now_ms());
        Network::new(known, &app.about, node_id, info, now_ms)
    }))
}

/// Get the network's average transaction fees per block, with the underlying samples.
///
/// The ledger limits the number of samples, so the response size is limited too.
#[utoipa::path(
    get,
    path = "/api/v1/network/fees",
    tag = "network",
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<NetworkFees>
    ))
)]
pub(crate) async fn network_fees(
    State(app): State<App>,
    query: QueryParams,
) -> Result<At<NetworkFees>, Problem> {
    app.reader.read(query.min_index, NetworkFees::read).await
}
