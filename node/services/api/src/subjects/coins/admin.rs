//! The list of the pool's coins, for operators.

use axum::extract::State;

use super::types::CoinList;
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::parameters::QueryParams;
use crate::foundation::reading::At;

pub(crate) async fn coins(
    State(admin): State<Admin>,
    params: QueryParams,
) -> AdminResult<At<CoinList>> {
    Ok(admin.coins.list(&admin.reader, params.min_index).await?.map(CoinList::from))
}
