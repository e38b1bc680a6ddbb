//! A pruned daemon whose topoheight is as far above its height as on mainnet (P10).

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};
use raftpool_tests::scenario::{audit_payouts, find_block, hashing_options, mine_until_paid};
use raftpool_xelis_devnet::MAINNET_TOPOHEIGHT_GAP;
use serde_json::json;

use crate::fixtures::health::run_command;

#[tokio::test(flavor = "multi_thread")]
async fn blocks_are_settled_and_orphaned_with_a_pruned_daemon() -> Result<()> {
    let options = PoolOptions { topoheight_gap: MAINNET_TOPOHEIGHT_GAP, ..hashing_options() };
    let pool = Pool::start(options).await?;
    let accepted = find_block(&pool).await?;
    let fault = json!({
        "endpoint": "daemon", "method": "submit_block", "kind": "refuse", "count": 1_000_000,
    });
    pool.control("fault", fault).await?;
    let rejected = find_block(&pool).await?;

    mine_until_paid(&pool).await?;
    for (hash, status) in [(accepted, "settled"), (rejected, "orphaned")] {
        let block = pool.api(&format!("/api/v1/blocks/{hash}")).await?;
        ensure!(block["status"] == status, "{block}");
    }
    audit_payouts(&pool).await?;
    let (_, findings) = run_command(&pool.node, &["doctor"], &[])?;
    ensure!(!findings.contains("DaemonsDisagree"), "{findings}");
    ensure_contains(&findings, "note     daemon history: ")
}
