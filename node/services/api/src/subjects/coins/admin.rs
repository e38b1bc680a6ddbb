//! The list of the pool's coins, for operators.

use super::types::CoinList;
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::{At, QueryParams};

pub(crate) async fn coins(admin: Admin, params: QueryParams) -> AdminResult<At<CoinList>> {
    Ok(admin.coins.list(&admin.reader, params.min_index).await?.map(CoinList::from))
}
