//! Managing incentives through the CLI.

use std::fs;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};

const APPLY: &[&str] = &["pool", "apply"];

#[tokio::test(flavor = "multi_thread")]
async fn incentives_are_previewed_applied_funded_and_disabled() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, miner) = (&pool.node, MINERS[0]);
    let plain = fs::read_to_string(node.config_file())?;
    let write = |rules: &str| {
        fs::write(node.config_file(), format!("{plain}\n[settings.incentives]\n{rules}\n"))
    };
    for (rules, cause) in [
        ("tiers = [{ rebate_bps = 10001 }]", "could exceed fee income"),
        ("address_rebates_bps = { \"xet:abc\" = 1 }", "\"xet:abc\": "),
        ("referal_bps = 1", "did you mean `referral_bps`?"),
    ] {
        write(rules)?;
        let error = node.run_cli(APPLY, &["--dry-run"]).err().context(rules)?;
        ensure_contains(&error.to_string(), cause)?;
    }

    write(&format!("address_rebates_bps.\" {miner}\" = 5000\nbonus = {{}}"))?;
    let rebate = format!("settings.incentives.address_rebates_bps.\"{miner}\" = 5000\n");
    let preview = node.run_cli(APPLY, &["--dry-run", "--yes"])?;
    ensure_contains(&preview, &format!("+ {rebate}"))?;
    ensure_contains(&preview, "+ settings.incentives.bonus.days_min = 5\n")?;
    ensure_contains(&preview, "the pool collected no fees")?;
    ensure!(!node.run_cli(&["pool", "show"], &[])?.contains(&rebate));
    ensure_contains(&node.run_cli(APPLY, &["--yes"])?, "Estimated cost")?;
    ensure_contains(&node.run_cli(&["pool", "show"], &[])?, &rebate)?;
    ensure!(node.run_cli(APPLY, &[])?.starts_with("nothing to change"));

    let move_args =
        |from, to| ["--from", from, "--to", to, "--amount=2.5 XEL", "--force", "--reason=a try"];
    node.run_cli(&["pool", "move"], &move_args("deposits", "bonus"))?;
    let accounts = node.run_cli(&["pool", "accounts"], &[])?.replace(' ', "");
    ensure_contains(&accounts, "\nbonus2.50000000XEL")?;
    ensure_contains(&accounts, "\nincentives0.00000000XEL")?;
    node.cli_error(&["pool", "move"], &move_args("bonus", "reserve"))?;

    write("")?;
    node.run_cli(APPLY, &["--yes"])?;
    ensure_contains(&node.run_cli(&["pool", "history"], &[])?, &format!("- {rebate}"))
}
