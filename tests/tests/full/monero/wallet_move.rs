//! Three voters move Monero while funds and a maturing block are in the former wallet.

use std::path::Path;

use anyhow::{Context, Result};
use raftpool_monero_chain::COINBASE_LOCK_BLOCKS;
use raftpool_monero_chain::regtest::RegtestWallet;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::tail;
use raftpool_tests::wait;

use super::three_voters::{Pool, until_first_item, until_ready};

#[tokio::test(flavor = "multi_thread")]
async fn move_lists_what_stays_behind_and_a_new_leader_says_where_it_is() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let mut pool = Pool::start_chain(directory.path()).await?;
    let result = async {
        pool.form_cluster(directory.path(), Ok).await?;
        move_and_fail_over(&pool, directory.path()).await
    };
    result.await.inspect_err(|_| {
        for node in &pool.nodes {
            println!("===== {}\n{}", node.name(), tail(&node.log(), 40));
        }
    })
}

async fn move_and_fail_over(pool: &Pool, root: &Path) -> Result<()> {
    let (node, former) = (&pool.nodes[0], pool.wallet.address());
    until_ready(&pool.nodes[1], "/readyz").await?;
    node.retry_cli(&["payout", "pause"], &["--reason=test"]).await?;
    pool.mine().await?;
    until_first_item(node, "/api/v1/blocks", "settled").await?;
    let funds = xmr(pool.wallet.client().balance().await?.total_atomic);
    pool.find_block().await?;
    let block = until_first_item(node, "/api/v1/blocks", "maturing").await?;

    let new = RegtestWallet::start(&root.join("new"), &pool.daemon).await?;
    for node in &pool.nodes {
        node.replace_in_config(former.as_str(), new.address().as_str())?;
    }
    node.replace_in_config(&pool.wallet.url(), &new.url())?;
    std::fs::write(node.config_file().with_file_name("wallet-password"), &new.login().password)?;
    let printed = node.retry_cli(&["pool", "move-wallet"], &["--reason=test", "--yes"]).await?;
    let (listed, _) = printed.split_once("moved monero").context("nothing was moved")?;
    ensure_contains(listed, &format!("{funds} XMR remain in the wallet {former}"))?;
    ensure_contains(listed, block["hash"].as_str().context("hash")?)?;

    for node in &pool.nodes {
        node.stop().await;
        node.start(&[]).await?;
        until_ready(node, "/readyz").await?;
    }
    node.retry_cli(&["cluster", "transfer"], &["3"]).await?;
    pool.nodes[2].kill().await;
    pool.generate(COINBASE_LOCK_BLOCKS + 3).await?;
    until_first_item(node, "/api/v1/blocks", "settled").await?;
    let both = pool.wallet.client().unspent_outputs().await?;
    let reward = both.iter().map(|output| output.amount_atomic).min().context("no reward")?;
    let advice = format!(
        "the former wallet {former} had {} XMR before the move, and blocks have paid it {} XMR since",
        funds.trim_end_matches('0'),
        xmr(reward).trim_end_matches('0')
    );
    until_printed(node, &["payout", "reconcile"], &advice).await?;
    node.retry_cli(&["payout", "reconcile"], &["--apply", "--reason=test"]).await?;
    node.end_pauses(&[])?;
    until_printed(node, &["status"], &advice).await?;
    until_printed(node, &["doctor"], &advice).await
}

fn xmr(atomic: u64) -> String {
    format!("{}.{:012}", atomic / 1_000_000_000_000, atomic % 1_000_000_000_000)
}

/// Ignores the exit code, and how the lines are wrapped.
async fn until_printed(node: &NodeProcess, command: &[&str], text: &str) -> Result<()> {
    let file = node.config_file().display().to_string();
    let squeeze = |text: &str| String::from_iter(text.split_whitespace());
    wait::until_ok(&format!("{command:?} names the former wallet"), || async {
        let printed = String::from_utf8(run(&[command, &[&file]].concat())?.stdout)?;
        ensure_contains(&squeeze(&printed), &squeeze(text))
    })
    .await
}
