//! Closing the default coin pays each balance once and in full (P3, P4).

use std::collections::BTreeMap;
use std::fmt::Write;

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::MINERS;
use raftpool_tests::scenario::{executed, hashing_options, mine_until};
use raftpool_tests::wait;
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_devnet::wallet_key;

use crate::ci::operator::migration::{import, save};
use crate::fixtures::closure::{CLOSE, expect_quiet, remove_sections};
use crate::fixtures::runbooks::{follow_runbook, start};

/// More than a page of the node's list of miners.
const MINER_COUNT: u128 = 60;
/// Far less than a network fee.
const DUST_ATOMIC: u128 = 7;

#[tokio::test(flavor = "multi_thread")]
async fn closing_pays_dust_and_miners_with_own_thresholds() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.fund_wallet(10_000_000_000).await?;
    pool.network.produce_blocks(10).await?;
    let mut owed = BTreeMap::from([(MINERS[0].to_owned(), DUST_ATOMIC)]);
    let mut rows = format!("address,amount,threshold\n{},0.{DUST_ATOMIC:08},0\n", MINERS[0]);
    for number in 0..MINER_COUNT {
        let address = Address::from_key(wallet_key(&number.to_string()), Network::Devnet)?;
        let amount_atomic = 20_000_000 + number;
        writeln!(rows, "{address},0.{amount_atomic:08},0.9")?;
        owed.insert(address.to_string(), amount_atomic);
    }
    import(node, &save(pool.directory(), "balances.csv", &rows)?, &["--force"])?;
    follow_runbook(&pool, "PayoutAlarm", "Pool fees too low", &[("AMOUNT", "5XEL")]).await?;

    ensure_contains(&node.usage_error(&CLOSE, &["--reason=the end"])?, "pass --yes")?;
    node.run_cli(&CLOSE, &["--reason=the end", "--yes"])?;
    mine_until(&pool, "nothing is outstanding", "/api/v1/coins", |list| {
        (list["coins"][0]["closure"]["is_finished"] == true).then_some(())
    })
    .await?;
    let (paid, _) = executed(&pool.network).await?;
    ensure!(paid == owed, "the chain has {paid:?} instead of {owed:?}");

    ensure!(node.stop().await, "the node did not stop cleanly");
    remove_sections(node, &["daemon", "wallet"])?;
    node.start(&[]).await?;
    expect_quiet(node, "").await?;

    node.run_cli(&CLOSE, &["--undo", "--reason=test"])?;
    wait::until_ok("the reopened coin asks for its daemon", || async {
        let status = node.run_cli_json(&["cluster", "status"], &[]);
        ensure_contains(
            &status.map_or_else(|it| it.to_string(), |it| it.to_string()),
            "daemon.urls",
        )
    })
    .await?;
    // Closing only suspended the miners' own thresholds.
    ensure_contains(&node.usage_error(&["miner", "set"], &["all"])?, "`all` only clears")?;
    let printed = node.run_cli(&["miner", "set"], &["all", "--threshold=0"])?;
    ensure_contains(&printed, &format!("thresholds cleared: {MINER_COUNT};"))
}
