//! A large import whose leader is killed.

use std::fmt::Write;
use std::time::Instant;

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::run;
use raftpool_tests::processes::{DEADLINE, PoolOptions};
use raftpool_tests::{environment, wait};
use raftpool_xelis_chain::{Address, Network};
use sha2::{Digest, Sha256};

use crate::ci::operator::migration::{REASON, balances, import, save};

/// Generates CSV rows with balances of 1 to `count` atomic units, for addresses unique to `batch`.
fn generate_csv(batch: u8, count: usize) -> String {
    let keys = (0_u64..).map(|number| {
        let mut key: [u8; 32] =
            Sha256::digest([&[batch], &number.to_be_bytes()[..]].concat()).into();
        // Otherwise these two bits alone would invalidate three out of four keys.
        (key[0], key[31]) = (key[0] & 0xfe, key[31] & 0x7f);
        key
    });
    let addresses = keys.filter_map(|key| Address::from_key(key, Network::Devnet).ok());
    let mut text = String::from("address,amount\n");
    for (address, amount) in addresses.zip(1..=count) {
        let _ = writeln!(text, "{},0.{amount:08}", address.as_str());
    }
    text
}

/// `RAFTPOOL_TEST_ROWS` sets the size; `--nocapture` shows how long each import takes.
#[tokio::test(flavor = "multi_thread")]
async fn every_balance_is_imported_once_although_the_leader_is_killed() -> Result<()> {
    let rows = usize::try_from(environment::number("RAFTPOOL_TEST_ROWS", 20_000)?)?;
    let pool = ClusterPool::start(ClusterOptions {
        pool: PoolOptions { backends: 3, ..PoolOptions::default() },
        // The import saturates the CPU, which must not trigger an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    })
    .await?;
    pool.member(1)?.process.run_cli(&["payout", "pause"], &[])?;
    let (mut expected, mut miners) = (0, 0);
    // The command continues if it was sent to a follower, and must be repeated if it was sent to
    // the leader.
    for (batch, is_through_leader) in [(0, false), (1, true)] {
        let file = save(pool.root(), "rows.csv", &generate_csv(batch, rows))?;
        let leader = pool.member(pool.leader().await?)?;
        let follower = pool.member(leader.id % 3 + 1)?;
        let through = if is_through_leader { &leader } else { &follower };
        let config = through.process.config_file().display().to_string();
        let args = ["import", &config, &file, "--force", REASON[0], REASON[1]].map(str::to_owned);
        let started = Instant::now();
        let command = tokio::task::spawn_blocking(move || run(&args));
        let seen = wait::until("the import has begun", 10 * DEADLINE, || async {
            let now = balances(&follower.process).await?;
            Ok((now > expected).then_some(now))
        });
        let seen = seen.await?;
        leader.process.kill().await;
        expected += (rows * (rows + 1) / 2) as u128;
        miners += rows;
        ensure!(seen < expected, "the import ended before the leader did");
        let output = command.await??;
        ensure!(output.status.success() != is_through_leader, "{output:?}");
        if is_through_leader {
            import(&follower.process, &file, &["--force"])?;
        }
        println!("{rows} rows, through the leader: {is_through_leader}: {:?}", started.elapsed());
        leader.process.start(&[]).await?;
        // Catching up takes as long as the import, and verifying meanwhile would slow it down.
        wait::until("the node has caught up", 10 * DEADLINE, || async {
            Ok((balances(&leader.process).await? >= expected).then_some(()))
        })
        .await?;
        pool.wait_for_same_ledger().await?;
        ensure!(balances(&leader.process).await? == expected);
        ensure!(leader.process.api("/api/v1/pool").await?["totals"]["miners"] == miners);
    }
    pool.member(1)?.process.verify_ledger()
}
