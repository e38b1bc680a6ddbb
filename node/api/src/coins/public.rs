//! The list of the pool's coins.

use axum::extract::State;

use super::types::CoinList;
use crate::http::app::App;
use crate::http::common::ApiResult;
use crate::http::parameters::QueryParams;
use crate::http::reading::At;

/// List the pool's coins.
///
/// Every other endpoint refers to the default coin. For another coin, insert `/coins/{name}` after
/// `/api/v1`, as in `/api/v1/coins/monero/pool`.
#[utoipa::path(
    get,
    path = "/api/v1/coins",
    tag = "pool",
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<CoinList>
    ))
)]
pub(crate) async fn coins(State(app): State<App>, query: QueryParams) -> ApiResult<CoinList> {
    app.coins.list(&app.reader, query.min_index).await
}
