//! A wallet whose balance still reflects an orphaned branch.

use anyhow::Result;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::scenario::{find_block, hashing_options};
use raftpool_tests::wait;
use serde_json::json;

use super::{check_paid_exactly, start};

#[tokio::test(flavor = "multi_thread")]
async fn the_reward_of_an_orphaned_block_is_not_accepted_as_a_deposit() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let lost = find_block(&pool).await?;
    wait::until("the network has the block", DEADLINE, || async {
        Ok(pool.control("orphan", json!({"hash": lost})).await.ok())
    })
    .await?;
    let deposit = ["--from", "deposits", "--to", "bonus", "--amount", "1000", "--reason", "gift"];
    let rejected = wait::until("the wallet has rescanned", DEADLINE, || async {
        let rejected = pool.node.cli_error(&["pool", "move"], &deposit);
        let is_rescanning = matches!(&rejected, Ok(text) if text.contains("rescanning"));
        Ok((!is_rescanning).then_some(rejected))
    })
    .await??;
    ensure_contains(&rejected, "the wallet holds only 0 XEL more")?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await.map(drop)
}
