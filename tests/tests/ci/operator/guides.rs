//! Runs the commands with which the feature guides and runbooks change settings.

use anyhow::{Result, ensure};
use raftpool_ledger::incentives::{date_of, day_of};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::{files_under, read, repository};
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{
    audit_payouts, find_block, hashing_options, mine_until, mine_until_paid,
};

const SET: &[&str] = &["pool", "set"];
const XEL: u64 = 100_000_000;
const LIMITS: [[&str; 2]; 4] = [
    ["pplns_fee", "0.9%"],
    ["schemes", "pplns,solo,pps"],
    ["payout_daily_limit", "2000 XEL"],
    ["payout_approval_above", "500 XEL"],
];

/// Returns the arguments of each `pool set` on a page, except those with a placeholder as value.
fn assignments(page: &str) -> Vec<Vec<&str>> {
    page.split(['`', '\n'])
        .filter_map(|code| code.trim().strip_prefix("raftpool pool set "))
        .filter(|line| !line.contains("VALUE") && !line.contains("HASHRATE"))
        .map(|line| match line.split_once(" \"") {
            Some((key, quoted)) => vec![key, quoted.trim_end_matches('"')],
            None => line.split_whitespace().collect(),
        })
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_guide_changes_only_the_settings_that_it_names() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let set = |arguments: &[&str]| pool.node.run_cli(SET, &[arguments, &["--yes"]].concat());
    for limit in LIMITS {
        // The reserve is empty.
        set(&[&limit[..], &["--accept-ruin"]].concat())?;
    }
    // The file sets only the first of the limits.
    let applied = pool.node.apply_settings("donation_bps = 7")?;
    let changed = Vec::from_iter(applied.lines().filter_map(|line| line.strip_prefix("+ ")));
    let expected = ["settings.pplns_fee_bps = 100  # 1%", "settings.donation_bps = 7  # 0.07%"];
    ensure!(changed == expected, "{applied}");
    let other_settings = |key: &str| -> Result<_> {
        let mut settings = pool.node.run_cli_json(&["pool", "show"], &[])?["settings"].take();
        let (table, name) = match key.split_once('.') {
            Some((section, name)) => (&mut settings[section], name),
            None => (&mut settings, key),
        };
        table.as_object_mut().unwrap().retain(|known, _| !known.starts_with(name));
        Ok(settings)
    };
    let mut output = String::new();
    for folder in ["docs/features", "ops/runbooks"] {
        for page in files_under(&repository().join(folder), |_| false)? {
            for arguments in assignments(&std::fs::read_to_string(&page)?) {
                let before = other_settings(arguments[0])?;
                output += &set(&arguments)?;
                ensure!(other_settings(arguments[0])? == before, "{arguments:?}");
            }
        }
    }
    for key in ["incentives.tiers", "incentives", "gateway.providers", "payout_two_approvals"] {
        ensure_contains(&output, &format!("changed {key} at log index"))?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn example_incentives_suit_the_advised_reserve_and_previews_name_the_effects() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    let node = &pool.node;
    let set = |arguments: &[&str]| node.run_cli(SET, &[arguments, &["--yes"]].concat());
    let deposit = async |account: &str, amount_atomic: u64| {
        pool.network.fund_wallet(amount_atomic).await?;
        let amount = &format!("{amount_atomic}atomic");
        let options =
            ["--from=deposits", "--to", account, "--amount", amount, "--force", "--reason=test"];
        node.run_cli(&["pool", "move"], &options)
    };
    set(&["schemes", "pplns,pps", "--accept-ruin"])?;
    set(&["network_fee_payer", "pool"])?;
    deposit("reserve", XEL).await?;
    deposit("bonus", 50 * XEL).await?;
    pool.network.produce_blocks(2).await?;
    let mut rig = node.connect_miner(MINERS[1], "rig", "scheme=pps").await?;
    rig.withhold_blocks(hashing_options().network_difficulty).await?;
    let reserve = node.run_cli_json(&["pool", "accounts"], &[])?["reserve"].take();
    let atomic = |key: &str| reserve[key].as_str().unwrap().parse::<u64>();
    let missing_atomic = 520 * atomic("expected_income_atomic")? - atomic("held_atomic")?;
    deposit("reserve", missing_atomic).await?;

    let mut output = String::new();
    let guide = read("docs/features/incentives.md")?;
    for arguments in assignments(&guide).iter().filter(|it| it[1] != "none") {
        output = set(arguments)?;
        ensure_contains(&output, "which is enough")?;
        ensure!(!output.contains("payouts wait"), "{output}");
    }
    ensure_contains(&output, "(UTC); it spends the whole bonus pool: 50 XEL")?;
    let bonus = pool.api("/api/v1/incentives").await?["bonus"].take();
    let paid_on = date_of(day_of(bonus["ends_at_ms"].as_u64().unwrap())).unwrap();
    ensure_contains(&output, &format!("is paid on {paid_on}"))?;

    // The new pool pays the network fee from this block's fee, before any daily run.
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? > 0);
    mine_until(&pool, "no alarm is raised", "/api/v1/pool", |response| {
        response["node"]["payout_alarms"].as_array()?.is_empty().then_some(())
    })
    .await?;

    let rebate = format!("incentives.address_rebates.{}", MINERS[0]);
    for (key, value, effect) in [
        (rebate.as_str(), "50%", "which raises an alarm"),
        (&rebate, "100%", "no reserve is large enough"),
        (&rebate, "100%", "payouts wait"),
        ("incentives.bonus", "none", "this cancels the bonus for"),
        ("incentives", "none", "50 XEL stays in the bonus pool"),
    ] {
        ensure_contains(&set(&[key, value, "--dry-run"])?, effect)?;
    }
    Ok(())
}
