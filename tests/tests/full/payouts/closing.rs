//! Follows `docs/operations/closing.md`, which must pay each balance once and in full (P3, P4).

use std::collections::BTreeMap;
use std::fmt::Write;

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::read;
use raftpool_tests::processes::MINERS;
use raftpool_tests::scenario::{atomic, executed, hashing_options, mine_until};
use raftpool_xelis_chain::{Address, Network};
use raftpool_xelis_devnet::wallet_key;

use crate::ci::operator::migration::{import, save};
use crate::fixtures::runbooks::{follow_runbook, run_all, start};

/// More than a page of the node's list of miners.
const MINER_COUNT: u128 = 60;
/// Too little for a network fee.
const DUST_ATOMIC: u128 = 7;

#[tokio::test(flavor = "multi_thread")]
async fn closing_pays_miners_with_own_thresholds_without_a_command_for_each() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let node = &pool.node;
    pool.network.fund_wallet(10_000_000_000).await?;
    pool.network.produce_blocks(10).await?;
    let mut owed = BTreeMap::new();
    let mut rows = format!("address,amount,threshold\n{},0.{DUST_ATOMIC:08},0\n", MINERS[0]);
    for number in 0..MINER_COUNT {
        let address = Address::from_key(wallet_key(&number.to_string()), Network::Devnet)?;
        let amount_atomic = 20_000_000 + number;
        writeln!(rows, "{address},0.{amount_atomic:08},0.9")?;
        owed.insert(address.to_string(), amount_atomic);
    }
    import(node, &save(pool.directory(), "balances.csv", &rows)?, &["--force"])?;
    follow_runbook(&pool, "PayoutAlarm", "Pool fees too low", &[("AMOUNT", "5XEL")]).await?;

    let addresses = Vec::from_iter(owed.keys().map(String::as_str));
    node.run_cli(&["miner", "set"], &[addresses[0], "--scheme=pplns"])?;
    node.run_cli(&["miner", "set"], &[addresses[1], "--scheme=solo"])?;
    node.run_cli(&["pool", "set"], &["schemes", "pplns", "--reason=test", "--yes"])?;
    for options in
        [["all", "--threshold-atomic=1XEL"].as_slice(), &["all"], &["ALL", "--scheme=pplns"]]
    {
        ensure_contains(&node.cli_error(&["miner", "set"], options)?, "`all` only clears")?;
    }

    node.run_cli(&["node", "drain"], &["--force"])?;
    let guide = read("docs/operations/closing.md")?;
    let commands = guide.lines().map(str::trim).filter(|line| line.starts_with("raftpool "));
    let printed = run_all((&pool).into(), commands, &[("1m", "1s")]).await?;
    ensure_contains(&printed, &format!("{} had a threshold of 0.90000000 XEL", addresses[1]))?;
    ensure_contains(&printed, &format!("thresholds cleared: {MINER_COUNT};"))?;

    mine_until(&pool, "only the dust remains", "/api/v1/pool", |response| {
        let amount = |account: &str| atomic(&response["accounts"][account]);
        (amount("balances_atomic")? + amount("in_flight_atomic")? == DUST_ATOMIC).then_some(())
    })
    .await?;
    let (paid, _) = executed(&pool.network).await?;
    ensure!(paid == owed, "the chain has {paid:?} instead of {owed:?}");
    ensure_contains(&node.run_cli(&["payout", "simulate"], &[])?, MINERS[0])?;
    let shown = node.run_cli(&["miner", "show"], &[addresses[0]])?;
    ensure_contains(&shown, "pplns (set for this miner)")
}
