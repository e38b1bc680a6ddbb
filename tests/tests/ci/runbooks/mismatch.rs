//! The ledger differs from the chain or the wallet (guarantee P4).

use anyhow::{Context, Result};
use raftpool_payout::AlarmKind;
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::processes::Pool;
use raftpool_tests::scenario::{find_block, hashing_options};
use raftpool_tests::wait;
use serde_json::json;

use crate::fixtures::runbooks::{
    alarm, check_paid_exactly, follow_runbook, run_all, send_coins, start,
};

const RUNBOOK: &str = "LedgerMismatch";

#[tokio::test(flavor = "multi_thread")]
async fn missed_fork_and_shortfall_are_shown_and_repaired() -> Result<()> {
    let pool = start(hashing_options()).await?;
    let amount = send_coins((&pool).into()).await?;
    let everywhere = ["doctor", "pool accounts", "payout reconcile"];
    check_shown(&pool, &everywhere, "surplus").await?;
    follow_runbook(&pool, RUNBOOK, "Surplus", &[("AMOUNT", &amount)]).await?;
    let fork = topoheight(&pool).await?;
    let block = find_block(&pool).await?;
    check_paid_exactly(&pool).await?;

    let count = topoheight(&pool).await? - fork;
    pool.control("rewind", json!({"count": count, "return_to_mempool": false})).await?;
    pool.network.produce_blocks(count + 1).await?;
    alarm(&pool, AlarmKind::ChainReorganized).await?;
    check_shown(&pool, &everywhere, &block).await?;
    let rejected = pool.node.cli_error(&["payout", "reconcile"], &["--apply", "--reason=test"])?;
    ensure_contains(&rejected, "only one daemon")?;
    follow_runbook(&pool, RUNBOOK, "Dropped blocks and payouts", &[]).await?;
    check_shown(&pool, &["pool history"], &block).await?;
    for _ in 0..2 {
        find_block(&pool).await?;
    }
    check_paid_exactly(&pool).await?;

    let unfunded =
        ["--from=deposits", "--to=reserve", "--amount=900atomic", "--force", "--reason=test"];
    pool.node.run_cli(&["pool", "move"], &unfunded)?;
    alarm(&pool, AlarmKind::WalletShortfall).await?;
    check_shown(&pool, &everywhere, "0.000009 XEL less").await?;
    pool.node.run_cli(&["payout", "pause"], &["--reason=test"])?;
    let resumed = pool.node.run_cli(&["payout", "resume"], &["--reason=test"])?;
    ensure_contains(&resumed, "still unrecorded: shortfall")?;
    // A part of the shortfall would fit twice, so the rest shows that the retry recorded nothing.
    let part = "raftpool payout reconcile --apply --shortfall 400atomic --id 1 --reason TEXT";
    let printed = run_all((&pool).into(), [part, part].into_iter(), &[]).await?;
    ensure_contains(&printed, "this ID was already used")?;
    follow_runbook(&pool, RUNBOOK, "Shortfall", &[("AMOUNT", "500atomic")]).await?;
    let again = ["raftpool payout reconcile --apply --reason TEXT"].into_iter();
    ensure_contains(&run_all((&pool).into(), again, &[]).await?, "nothing to change")?;
    check_paid_exactly(&pool).await?;
    let export = pool.directory().join("ledger.jsonl").display().to_string();
    pool.node.run_cli(&["ledger", "export"], &["--output", &export])?;
    run_cli(&["ledger", "replay", &export]).map(drop)
}

async fn topoheight(pool: &Pool) -> Result<u64> {
    pool.network.state().await?["topoheight"].as_u64().context("topoheight")
}

async fn check_shown(pool: &Pool, commands: &[&str], text: &str) -> Result<()> {
    let config = pool.node.config_file().display().to_string();
    for command in commands {
        let args = Vec::from_iter(command.split(' ').chain([config.as_str()]));
        wait::until_ok(command, || async {
            ensure_contains(&String::from_utf8(run(&args)?.stdout)?, text)
        })
        .await?;
    }
    Ok(())
}
