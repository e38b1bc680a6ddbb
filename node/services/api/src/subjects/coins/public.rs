//! The list of the pool's coins.

use axum::extract::State;

use super::types::CoinList;
use crate::foundation::app::App;
use crate::foundation::common::ApiResult;
use crate::foundation::parameters::QueryParams;

pub(crate) async fn coins(State(app): State<App>, query: QueryParams) -> ApiResult<CoinList> {
    Ok(app.coins.list(&app.reader, query.min_index).await?.map(CoinList::from))
}
