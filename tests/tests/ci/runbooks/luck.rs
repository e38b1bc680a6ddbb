//! A miner who submits shares and keeps the blocks.

use anyhow::{Result, ensure};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::{find_block, hashing_options, wait_for_current_template};
use serde_json::json;

use crate::fixtures::runbooks::{alarm, check_paid_exactly, follow_runbook, start};

#[tokio::test(flavor = "multi_thread")]
async fn miner_who_withholds_blocks_is_reported_and_banned() -> Result<()> {
    let options = PoolOptions { network_difficulty: 2, share_difficulty: 1, ..hashing_options() };
    let pool = start(options).await?;
    let cheat = MINERS[1];
    wait_for_current_template(&pool).await?;
    // At any higher difficulty, every share would be a block.
    let mut miner = pool.node.connect_miner(cheat, "rig", "d=1").await?;
    for _ in 0..100 {
        miner.withhold_blocks(2).await?;
    }
    ensure!(miner.accepted == 100, "{:?}", miner.rejected);

    let finding = format!("{cheat} found 0 of 40.0 expected blocks (probability 4.2e-18)");
    ensure_contains(&alarm(&pool, AlarmKind::LuckImplausible).await?, &finding)?;
    let doctor = run(&["doctor", &pool.node.config_file().display().to_string()])?;
    let doctor = String::from_utf8(doctor.stdout)?;
    ensure_contains(&doctor, &finding)?;
    ensure_contains(&doctor, "LuckImplausible")?;
    let luck = json!({"expected_blocks": "50.000000", "found_blocks": 0, "probability": "1.9e-22"});
    let page = pool.api(&format!("/api/v1/miners/{cheat}")).await?;
    ensure!(page["luck"] == luck && page["round_effort"] == "50.000000", "{page}");
    ensure!(pool.api("/api/v1/pool/effort").await?["luck"] == luck);

    let values = [("ADDRESS", cheat)];
    let printed = follow_runbook(&pool, "LuckImplausible", "One address", &values).await?;
    ensure_contains(&printed, "0 found, 50.000000 expected")?;
    ensure!(pool.node.connect_miner(cheat, "other", "x").await.is_err());
    find_block(&pool).await?;
    check_paid_exactly(&pool).await.map(drop)
}
