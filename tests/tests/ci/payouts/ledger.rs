//! Black-box tests of a real node's ledger: PPS earnings, export replay and block distribution.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{cli_error, ensure_contains, run_cli};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{atomic, find_block, hashing_options, mine_until};
use serde_json::{Value, json};

/// Enables PPS and funds the reserve.
fn offer_pps(pool: &Pool) -> Result<()> {
    pool.node.apply_settings("schemes = [\"pplns\", \"solo\", \"pps\"]\npps_fee_bps = 200")?;
    let options = [
        "--from=deposits",
        "--to=reserve",
        "--amount=200XEL",
        "--force",
        "--reason=sent from the cold wallet",
    ];
    let moved = pool.node.run_cli(&["pool", "move"], &options)?;
    ensure_contains(&moved, "200.00000000 XEL moved")
}

/// Mines PPS shares, which are credited immediately.
async fn mine_pps_shares(pool: &Pool, shares: u64) -> Result<()> {
    let mut miner = pool.node.connect_miner(MINERS[1], "paid", "scheme=pps,d=4").await?;
    for _ in 0..shares {
        miner.mine(4).await?;
    }
    ensure!(miner.accepted == shares, "refused: {:?}", miner.rejected);
    Ok(())
}

/// Exports the ledger, verifies the export by replaying it, and returns its contents.
fn export(pool: &Pool, name: &str) -> Result<String> {
    let file = pool.directory().join(name).display().to_string();
    pool.node.run_cli(&["ledger", "export"], &["--output", &file])?;
    let replayed = run_cli(&["ledger", "replay", &file])?;
    ensure_contains(&replayed, "every balance is the sum")?;
    Ok(std::fs::read_to_string(&file)?)
}

/// Checks exports filtered by account, miner and time. The node may be running or stopped.
fn check_filtered_exports(pool: &Pool, reason: &str) -> Result<()> {
    let select = |options: &[&str]| {
        let csv = [&["--format=csv"], options].concat();
        pool.node.run_cli(&["ledger", "export"], &csv)
    };
    let deposits = select(&["--account=deposits"])?;
    ensure!(deposits.lines().count() == 2, "{deposits}");
    ensure_contains(&deposits, reason)?;
    let miner = format!("--miner={}", MINERS[1]);
    let paid = select(&["--account=mature", &miner, "--since=2026-01-01"])?;
    let rows: Vec<_> = paid.lines().skip(1).collect();
    let belongs_to_miner = |row: &&str| row.contains("work_paid") && row.contains(MINERS[1]);
    ensure!(rows.iter().all(belongs_to_miner) && !rows.is_empty(), "{paid}");
    let none = select(&["--until=2026-01-01"])?;
    ensure!(none.lines().count() == 1, "{none}");
    let file = pool.directory().join("part.jsonl").display().to_string();
    pool.node.run_cli(&["ledger", "export"], &["--block=1", "--output", &file])?;
    cli_error(&["ledger", "replay", &file]).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn pps_earnings_are_journaled_and_exports_replay() -> Result<()> {
    // The high threshold prevents payouts, which would add journal entries during the checks.
    let mut pool = Pool::start(PoolOptions {
        payout_threshold_atomic: 1_000_000_000_000,
        ..hashing_options()
    })
    .await?;
    pool.network.produce_blocks(2).await?;
    pool.network.fund_wallet(20_000_000_000).await?;
    offer_pps(&pool)?;
    mine_pps_shares(&pool, 3).await?;
    let hash = find_block(&pool).await?;
    let path = format!("/api/v1/blocks/{hash}");
    let settled = |response: &Value| (response["is_handed_out"] == json!(true)).then_some(());
    mine_until(&pool, "the block is settled", &path, settled).await?;

    // At network difficulty 24, every share has the minimum difficulty of 1. The fee is 2 %.
    let statement = pool.api(&format!("/api/v1/miners/{}/statement", MINERS[1])).await?;
    let entries = statement["items"].as_array().context("no statement")?;
    let paid = entries.iter().find(|entry| entry["kind"] == "work_paid");
    let paid = paid.with_context(|| format!("no paid work in {statement}"))?;
    ensure!(paid["shares"] == 3, "{statement}");
    let earned = paid["own_amounts"]["mature"].as_str();
    let earned: u128 = earned.unwrap_or_default().parse().context("no amount")?;
    let reserve = pool.api("/api/v1/reserve").await?;
    let block = atomic(&reserve["reserve"]["expected_income_atomic"]).context("no income")?;
    // The reward decreases by a few units with every block.
    let expected = block * 3 * 98 / 24 / 100;
    ensure!(
        (expected..expected + 10).contains(&earned),
        "{earned} where {expected} or a little more is due"
    );
    ensure!(reserve["reserve"]["level"] == "safe", "{reserve}");

    // The block's proof lists every part, and the parts sum to the distributed amount.
    let proof = pool.api(&format!("{path}/proof")).await?;
    let parts = proof["items"].as_array().context("no parts")?;
    let sum: u128 = parts.iter().filter_map(|part| atomic(&part["amount_atomic"])).sum();
    ensure!(Some(sum) == atomic(&proof["shared_atomic"]), "{proof}");

    let exported = export(&pool, "running.jsonl")?;
    let verified = pool.node.run_cli(&["ledger", "verify"], &[])?;
    ensure_contains(&verified, "every invariant holds")?;
    let csv = pool.node.run_cli(&["ledger", "export"], &["--format=csv"])?;
    ensure!(csv.starts_with("index,kind,time_ms,author,reason,"), "{csv}");
    ensure_contains(&csv, "sent from the cold wallet")?;
    check_filtered_exports(&pool, "sent from the cold wallet")?;
    let accounts = pool.node.run_cli(&["pool", "accounts"], &[])?;
    ensure_contains(&accounts, "PPS and FPPS reserve: safe")?;

    // Increase one of the miner's amounts by one unit.
    let corrupted = pool.directory().join("corrupted.jsonl").display().to_string();
    let right = format!("\"mature\":\"{earned}\"");
    let wrong = format!("\"mature\":\"{}\"", earned + 1);
    std::fs::write(&corrupted, exported.replacen(&right, &wrong, 1))?;
    ensure!(exported.contains(&right), "{exported}");
    cli_error(&["ledger", "replay", &corrupted])?;

    ensure!(pool.stop_node().await, "the node does not end cleanly");
    export(&pool, "stopped.jsonl")?;
    check_filtered_exports(&pool, "sent from the cold wallet")?;
    pool.verify_ledger()
}

/// Each error names its cause, and no funds move.
#[tokio::test(flavor = "multi_thread")]
async fn invalid_fund_moves_and_exports_are_rejected() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    for (from, to, expected_error) in [
        ("income", "reserve", "funds can be moved from deposits to the reserve"),
        ("fees_pplns", "reserve", "fees_pplns holds only 0 XEL"),
        ("petty_cash", "reserve", "unknown account \"petty_cash\""),
    ] {
        let (from, to) = (format!("--from={from}"), format!("--to={to}"));
        let options = ["--amount=5atomic", &from, &to, "--reason=x"];
        let error = pool.node.cli_error(&["pool", "move"], &options)?;
        ensure_contains(&error, expected_error)?;
    }
    for line in ["", "{}", "{\"row\":\"head\"}"] {
        let file = pool.directory().join("no-export").display().to_string();
        std::fs::write(&file, line)?;
        cli_error(&["ledger", "replay", &file]).with_context(|| format!("{line:?} is replayed"))?;
    }
    Ok(())
}
