//! An intruder on a leader without a wallet, against the limit of the wallets' hosts (guarantee P16).

use anyhow::{Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::{PoolView, hashing_options, mine_until};

use crate::ci::runbooks::failover::lead_without;
use crate::fixtures::runbooks::{alarm, check_paid_exactly, follow_runbook, wallet_atomic};

const RESERVE: u64 = 200_000_000;
const LIMIT: u128 = 20_000_000;

fn doctor(node: &NodeProcess) -> Result<String> {
    let output = run(&["doctor", &node.config_file().display().to_string()])?;
    Ok(String::from_utf8(output.stdout)?)
}

/// Restarts the nodes that have a wallet after editing their files.
async fn reconfigure(pool: &ClusterPool, from: &str, to: &str) -> Result<()> {
    for id in [2, 3] {
        let node = &pool.member(id)?.process;
        node.stop().await;
        node.replace_in_config(from, to)?;
        node.start(&[]).await?;
        node.wait_for_stratum().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_without_a_wallet_takes_no_more_of_the_reserve_than_the_wallet_limit() -> Result<()>
{
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { backends: 3, ..hashing_options() },
        ..ClusterOptions::plain()
    })
    .await?;
    let (network, intruder) = (&pool.network, &pool.member(1)?.process);
    let view = PoolView { network, node: intruder };
    network.fund_wallet(RESERVE).await?;
    network.produce_blocks(10).await?;
    let deposit = ["--from", "deposits", "--to", "reserve", "--amount", "2XEL", "--reason", "a"];
    intruder.run_cli(&["pool", "move"], &[&deposit[..], &["--force"]].concat())?;
    let advice = format!("set it to {LIMIT} (0.2 XEL)");
    ensure_contains(&doctor(intruder)?, &advice)?;
    intruder.stop().await;
    ensure_contains(&doctor(intruder)?, &advice)?;
    intruder.start(&[]).await?;
    intruder.wait_for_stratum().await?;
    let key = format!("daily_limit_atomic = {LIMIT}\n");
    reconfigure(&pool, "[wallet]\n", &format!("[wallet]\n{key}")).await?;
    lead_without(&pool, 1, &["[wallet]"]).await?;

    let theft = [MINERS[0], "--credit", "2 XEL", "--account", "reserve", "--reason", "theft"];
    intruder.run_cli(&["miner", "adjust"], &theft)?;
    ensure_contains(&alarm(view, AlarmKind::WalletLimit).await?, "daily limit of 0.2 XEL")?;
    mine_until(view, "a payout", "/api/v1/pool", |it| (it["totals"]["payouts"] == 1).then_some(()))
        .await?;
    // The other wallet has signed nothing, and both nodes have forgotten everything.
    reconfigure(&pool, &key, &key).await?;
    for leader in ["2", "3", "1"] {
        pool.retry_command(&["transfer"], &[leader]).await?;
        let node = &pool.member(leader.parse()?)?.process;
        alarm(PoolView { network, node }, AlarmKind::WalletLimit).await?;
    }
    let printed = follow_runbook(view, "WalletLimitReached", "Check", &[]).await?;
    ensure_contains(&printed, "theft")?;
    ensure_contains(&printed, "of the wallet's daily limit of 0.2 XEL remains")?;
    let taken = u128::from(RESERVE) - wallet_atomic(view).await?;
    // One address receives half of the limit.
    ensure!((LIMIT * 49 / 100..=LIMIT / 2).contains(&taken), "{taken}");

    reconfigure(&pool, &key, "").await?;
    pool.retry_command(&["transfer"], &["1"]).await?;
    ensure!(check_paid_exactly(view).await? == 2);
    ensure!(wallet_atomic(view).await? < LIMIT / 10, "without a limit, the reserve is gone");
    Ok(())
}
