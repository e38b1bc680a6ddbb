//! The list of the pool's coins.

use super::types::CoinList;
use crate::foundation::{ApiResult, App, QueryParams};

pub(crate) async fn coins(app: App, query: QueryParams) -> ApiResult<CoinList> {
    Ok(app.coins.list(&app.reader, query.min_index).await?.map(CoinList::from))
}
