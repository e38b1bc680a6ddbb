//! Compares an account's totals with the public API's values for its addresses.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{column, credit_workers, farm};
use crate::support::{ALICE, BOB, decimal};

const SERIES: &str = "/api/v1/account/series?step=day";
const EARNINGS: &str = "/api/v1/account/earnings";
const PAYOUTS: &str = "/api/v1/account/payouts";

fn total(list: &Value, field: &str) -> Result<u128> {
    let items = list["items"].as_array().context("no items")?;
    items.iter().map(|item| decimal(&item[field])).sum()
}

#[tokio::test]
async fn account_totals_are_sums_of_its_addresses() -> Result<()> {
    let (pool, farm) = farm().await?;
    credit_workers(&pool, "xet:stranger", &["rig"], 700)?;
    let (mut total_work, mut earned, mut sent) = (0, 0, 0);
    let mut ids = Vec::new();
    for address in [ALICE, BOB] {
        let path = format!("/api/v1/miners/{address}");
        let series = pool.json(&format!("{path}/series?step=day")).await?;
        let payouts = pool.json(&format!("{path}/payouts")).await?;
        total_work += total(&series, "work")?;
        earned += decimal(&pool.json(&path).await?["earned_atomic"])?;
        sent += total(&payouts, "transfer_atomic")?;
        let items = payouts["items"].as_array().context("no payouts")?;
        ids.extend(items.iter().map(|item| item["payout"]["id"].as_u64()));
    }
    assert!(total_work > 0 && earned > 0 && sent > 0);
    ids.sort_unstable();
    ids.dedup();
    ids.reverse();

    let link = farm.link().await?;
    let series = link.get(SERIES).await?.expect(200)?;
    let earnings = link.get(EARNINGS).await?.expect(200)?;
    let payouts = link.get(PAYOUTS).await?.expect(200)?;
    assert_eq!(total(&series, "work")?, total_work);
    assert_eq!(total(&earnings, "earned_atomic")?, earned);
    assert_eq!(total(&payouts, "transfer_atomic")?, sent);
    let listed = column(&payouts["items"], "payout");
    assert_eq!(column(&listed, "id"), json!(ids));
    Ok(())
}

#[tokio::test]
async fn totals_need_a_login_and_are_empty_without_addresses() -> Result<()> {
    let (pool, _) = farm().await?;
    let other = pool.register("other").await?;
    for (path, field) in
        [(SERIES, "work"), (EARNINGS, "earned_atomic"), (PAYOUTS, "transfer_atomic")]
    {
        pool.problem(path, 401).await?;
        assert_eq!(total(&other.get(path).await?.expect(200)?, field)?, 0);
    }
    Ok(())
}
