//! The demo's fee tiers, referrals and bonus, and the deposit that funds the bonus pool.

use std::time::{Duration, Instant};

use anyhow::Context;
use raftpool_api::dto::admin::MoveRequest;
use raftpool_api::paths;
use serde_json::json;

use crate::admin_client::AdminClient;
use crate::process::DevnetAddresses;
use crate::system::user_name;

/// The last section of the nodes' configuration. It takes effect when the cluster is bootstrapped.
pub(super) const SETTINGS: &str = r#"[settings.incentives]
referral_bps = 1000
tiers = [
  { days_min = 1, rebate_bps = 1000 },
  { days_min = 30, rebate_bps = 2500 },
  { hashrate_min = 1_000_000, rebate_bps = 4000 },
]
bonus = { period = "week", mark_bps = 100, days_min = 1, fee_part_bps = 1000 }
"#;

const DEPOSIT_ATOMIC: u64 = 500_000_000;
/// A block pays about 0.44 XEL.
const DEPOSIT_BLOCKS: u64 = 15;
/// More than the simulated network's stable depth.
const CONFIRMATION_BLOCKS: u64 = 25;

const TIMEOUT: Duration = Duration::from_secs(120);
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Puts the coins for the deposit into the pool's wallet, because payouts stop when the wallet does
/// not cover the ledger. This must precede the bootstrap, or the blocks would be reported as stray.
pub(super) async fn mine_deposit(network: &DevnetAddresses) -> reqwest::Result<()> {
    let http = crate::system::local_http_client()
        .timeout(TIMEOUT)
        .build()?;
    let url = format!("{}/control/produce_blocks", network.control);
    let own = json!({"count": DEPOSIT_BLOCKS, "miner": network.pool_address});
    for blocks in [own, json!({"count": CONFIRMATION_BLOCKS})] {
        let response = http.post(&url).json(&blocks).send().await?;
        response.error_for_status()?;
    }
    Ok(())
}

/// Funds the bonus pool, unless an earlier run did, and returns a line for the screen.
pub(super) async fn fund_bonus(client: AdminClient) -> anyhow::Result<Option<String>> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match deposit(&client).await {
            // The wallet may not be ready yet.
            Err(_) if Instant::now() < deadline => {}
            result => return result.context("cannot fund the bonus pool"),
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

async fn deposit(client: &AdminClient) -> anyhow::Result<Option<String>> {
    let settings = client.get(paths::SETTINGS).await?.value.settings;
    let settings = settings.context("the pool has no settings yet")?;
    let rules = settings.0.get("incentives");
    let has_bonus = rules.is_some_and(|rules| rules["bonus"].is_object());
    let accounts = client.get(paths::ACCOUNTS).await?.value.accounts;
    let has_deposit = accounts
        .iter()
        .any(|account| account.account == "deposits" && account.amount_atomic != "0");
    if has_deposit || !has_bonus {
        return Ok(None);
    }
    let request = MoveRequest {
        author: user_name(),
        reason: "demo setup".into(),
        from: "deposits".into(),
        to: "bonus".into(),
        miner: None,
        amount_atomic: DEPOSIT_ATOMIC.into(),
        // The check against the wallet also rejects a repeated deposit.
        is_forced: false,
    };
    client.post(paths::MOVE_FUNDS, &request).await?;
    let amount = raftpool_ledger::coin::CoinParams::DEFAULT
        .currency
        .amount(DEPOSIT_ATOMIC);
    Ok(Some(format!("deposited {amount} into the bonus pool")))
}
