//! The sample price of XELIS.

use raftpool_api::paths;
use raftpool_api::price::types::{PriceChange, PriceRequest};
use raftpool_client::admin_client::AdminClient;
use raftpool_ledger::price::LIFETIME_MS_MAX;
use raftpool_server::system::user_name;

/// 2.40 USD, so that a miner's share of a block is worth a few cents.
const PRICE_NANO: u64 = 2_400_000_000;

/// Sets the price, unless the pool has a valid one.
pub(super) async fn set_if_missing(client: &AdminClient) -> anyhow::Result<()> {
    if client.get(paths::PRICE).await?.value.current.is_some() {
        return Ok(());
    }
    let request = PriceRequest {
        author: user_name(),
        reason: "sample data".into(),
        change: PriceChange::Set {
            currency: "USD".into(),
            price_nano: PRICE_NANO.into(),
            lifetime_ms: LIFETIME_MS_MAX,
            is_confirmed: true,
        },
    };
    client.post(paths::CHANGE_PRICE, &request).await.map(drop)
}
