//! The sample price of XELIS.

use std::time::{Duration, Instant};

use anyhow::Context;
use raftpool_api::dto::price::{PriceChange, PriceRequest};
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_ledger::price::LIFETIME_MS_MAX;
use raftpool_server::system::user_name;

/// 2.40 USD, so that a miner's share of a block is worth a few cents.
const PRICE_NANO: u64 = 2_400_000_000;
const TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Sets the price, unless the pool has a valid one.
pub(super) async fn set_if_missing(client: &AdminClient) -> anyhow::Result<()> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match try_set(client).await {
            // The nodes may be electing a leader.
            Err(_) if Instant::now() < deadline => tokio::time::sleep(RETRY_PAUSE).await,
            result => return result.context("cannot set the sample price"),
        }
    }
}

async fn try_set(client: &AdminClient) -> anyhow::Result<()> {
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
