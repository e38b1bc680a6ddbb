//! Commands that change settings, incentives and branding, and files whose settings differ from the
//! ledger's.

use std::fs;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::wait;
use serde_json::json;

const SET: &[&str] = &["pool", "set"];
const SHOW: &[&str] = &["pool", "show"];

#[tokio::test(flavor = "multi_thread")]
async fn only_settings_written_in_the_file_are_reported_as_different() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    let node = &pool.node;
    ensure_contains(&node.usage_error(SET, &["donation", "5%"])?, "pass --yes")?;
    ensure_contains(&node.run_cli(SET, &["donation", "5%", "--dry-run"])?, "dry run")?;
    ensure_contains(&node.cli_error(SET, &["donation", "150%", "--yes"])?, "donation_bps")?;
    let rejected = node.cli_error(SET, &["pplns_fee", "101%", "--dry-run"])?;
    ensure_contains(&rejected, "invalid pplns_fee_bps: must be at most 10000 (100%)")?;
    let rejected = node.cli_error(SET, &["fee_recipients.xet:a", "100%", "--dry-run"])?;
    ensure_contains(&rejected, "xet:a")?;
    let preview = node.run_cli(SET, &["payout_threshold", "0.5", "XEL", "--dry-run"])?;
    ensure_contains(&preview, " = 50000000  # 0.5 XEL\n")?;
    let changed = node.run_cli(SET, &["donation", "5%", "--yes"])?;
    ensure_contains(&changed, "- settings.donation_bps = 0  # 0%\n")?;
    ensure_contains(&changed, "+ settings.donation_bps = 500  # 5%\n")?;
    ensure_contains(&node.run_cli(SET, &["donation_bps", "500"])?, "nothing to change")?;
    let unfunded = ["schemes", "pplns,pps", "--yes"];
    ensure_contains(&node.usage_error(SET, &unfunded)?, "pass --accept-ruin")?;
    let with_pps = "[settings]\nschemes = [\"pplns\", \"pps\"]";
    node.replace_in_config("[settings]", with_pps)?;
    ensure_contains(&node.usage_error(APPLY, &["--yes"])?, "pass --accept-ruin")?;
    node.replace_in_config(with_pps, "[settings]")?;
    let accepted = node.run_cli(SET, &[&unfunded[..], &["--accept-ruin"]].concat())?;
    ensure_contains(&accepted, "the risk of ruin from 0.0000% to 100.0000%")?;
    node.run_cli(SET, &["schemes", "pplns,solo", "--yes"])?;

    pool.stop_node().await;
    pool.start_node(&[]).await?;
    ensure!(!pool.node_log().contains("[settings] differs"), "{}", pool.node_log());
    pool.stop_node().await;
    pool.start_node(&[("RAFTPOOL__SETTINGS__DONATION_BPS", "0")]).await?;
    ensure_contains(&pool.node_log(), "[settings] differs")?;
    ensure_contains(&pool.node_log(), "settings.donation_bps")
}

#[tokio::test(flavor = "multi_thread")]
async fn window_whose_shares_the_node_cannot_verify_gets_a_warning() -> Result<()> {
    let options = PoolOptions { network_difficulty: 81_300_000, ..PoolOptions::default() };
    let pool = Pool::start(options).await?;
    let node = &pool.node;
    wait::until_ok("the node has a job, and warns", || async {
        let preview = node.run_cli(SET, &["pplns_window", "0.05 blocks", "--dry-run"])?;
        ensure_contains(&preview, "warning: this PPLNS window limits shares to difficulty 3969,")
    })
    .await?;
    node.run_cli(SET, &["pplns_window", "0.05 blocks", "--yes"])?;
    let unrelated = node.run_cli(SET, &["donation", "1%", "--dry-run"])?;
    ensure!(!unrelated.contains("PPLNS window"), "{unrelated}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_changes_on_different_nodes_all_take_effect_once() -> Result<()> {
    let options = ClusterOptions { election_timeout_ms: 3_000, ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let keys = ["pplns_fee", "solo_fee", "pps_fee", "fpps_fee", "gateway.fee", "gateway.spread"];
    let mut commands = Vec::new();
    for (key, id) in keys.into_iter().zip((1..=3).cycle()) {
        let member = pool.member(id)?;
        let set = move || member.process.run_cli(SET, &[key, "7.77%", "--yes"]);
        commands.push(tokio::task::spawn_blocking(set));
    }
    for command in commands {
        command.await??;
    }
    let deposits = (1..=3).map(|id| {
        let member = pool.member(id)?;
        let options =
            ["--from=deposits", "--to=reserve", "--amount=1XEL", "--force", "--reason=x", "--id=a"];
        let deposit = move || member.process.run_cli_json(&["pool", "move"], &options);
        Ok(tokio::task::spawn_blocking(deposit))
    });
    let mut results = Vec::new();
    for deposit in deposits.collect::<Result<Vec<_>>>()? {
        results.push(deposit.await??);
    }
    ensure!(results.iter().filter(|it| it["changed"] == true).count() == 1, "{results:?}");
    ensure!(results.iter().all(|it| it["index"] == results[0]["index"]), "{results:?}");
    pool.wait_for_same_ledger().await?;
    let shown = pool.member(1)?.process.run_cli(SHOW, &[])?;
    for key in keys {
        ensure_contains(&shown, &format!("settings.{key}_bps = 777  # 7.77%\n"))?;
    }
    Ok(())
}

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
    let rebate = format!("settings.incentives.address_rebates_bps.\"{miner}\" = 5000  # 50%\n");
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
    ensure_contains(&accounts, "\nshouldhold2.50000000XEL")?;
    node.cli_error(&["pool", "move"], &move_args("bonus", "reserve"))?;

    write("")?;
    ensure!(node.run_cli(APPLY, &[])?.starts_with("nothing to change"));
    node.run_cli(&["pool", "set"], &["incentives", "off", "--yes"])?;
    let history = ["pool", "history"];
    ensure!(node.run_cli_json(&history, &["--until=2020-01"])? == json!([]));
    ensure_contains(&node.usage_error(&history, &["--since=1h", "--until=2h"])?, "is empty")?;
    let recent = node.run_cli(&history, &["--since=1h"])?;
    ensure_contains(&recent, " UTC at log index ")?;
    ensure_contains(&recent, &format!("- {rebate}"))
}

const BRANDING_SET: &[&str] = &["branding", "set"];
const BRANDING_SHOW: &[&str] = &["branding", "show"];

#[tokio::test(flavor = "multi_thread")]
async fn the_branding_is_set_shown_and_cleared() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, file) = (&pool.node, pool.directory().join("logo.png"));
    let logo = format!("--logo={}", file.display());
    for (image, cause) in [
        (b"<svg/>".to_vec(), "must be a PNG, JPEG or WebP image"),
        (vec![0; 65_537], "is larger than 64 KiB"),
    ] {
        fs::write(&file, image)?;
        let error = node.run_cli(BRANDING_SET, &[logo.as_str()]).err().context(cause)?;
        ensure_contains(&error.to_string(), cause)?;
    }

    fs::write(&file, b"\x89PNG\r\n\x1a\n")?;
    let link = "--link=Chat=chat.example/?room=1";
    node.run_cli(BRANDING_SET, &["--name=Acme Hash", logo.as_str(), link])?;
    ensure!(pool.api("/api/v1/branding").await?["name"] == "Acme Hash");
    let shown = node.run_cli(BRANDING_SHOW, &[])?;
    ensure_contains(&shown, "logo           image/png\n")?;
    ensure_contains(&shown, "Chat=https://chat.example/?room=1\n")?;

    node.run_cli(BRANDING_SET, &["--clear=logo,links"])?;
    let shown = node.run_cli(BRANDING_SHOW, &[])?;
    ensure_contains(&shown, "name           Acme Hash\nlogo           (not set)\n")?;
    ensure_contains(&shown, "links          (not set)\n")?;
    Ok(())
}
