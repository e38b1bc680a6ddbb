//! Managing incentives through the CLI.

use std::fs;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::holds;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};

const APPLY: &[&str] = &["pool", "apply"];

#[tokio::test(flavor = "multi_thread")]
async fn incentives_are_tried_applied_funded_and_switched_off() -> Result<()> {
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
        let refused = node.tell(APPLY, &["--dry-run"]).err().context(rules)?;
        holds(&refused.to_string(), cause)?;
    }

    write(&format!("address_rebates_bps.\" {miner}\" = 5000\nbonus = {{}}"))?;
    let rebate = format!("settings.incentives.address_rebates_bps.\"{miner}\" = 5000\n");
    let tried = node.tell(APPLY, &["--dry-run", "--yes"])?;
    holds(&tried, &format!("+ {rebate}"))?;
    holds(&tried, "+ settings.incentives.bonus.days_min = 5\n")?;
    holds(&tried, "the pool collected no fees")?;
    ensure!(!node.tell(&["pool", "show"], &[])?.contains(&rebate));
    holds(&node.tell(APPLY, &["--yes"])?, "Estimated cost")?;
    holds(&node.tell(&["pool", "show"], &[])?, &rebate)?;
    ensure!(node.tell(APPLY, &[])?.starts_with("nothing to change"));

    let way =
        |from, to| ["--from", from, "--to", to, "--amount=2.5 XEL", "--force", "--reason=a try"];
    node.tell(&["pool", "move"], &way("deposits", "bonus"))?;
    let accounts = node.tell(&["pool", "accounts"], &[])?.replace(' ', "");
    holds(&accounts, "\nbonus2.50000000XEL")?;
    holds(&accounts, "\nincentives0.00000000XEL")?;
    node.refusal(&["pool", "move"], &way("bonus", "reserve"))?;

    write("")?;
    node.tell(APPLY, &["--yes"])?;
    holds(&node.tell(&["pool", "history"], &[])?, &format!("- {rebate}"))
}
