//! Runs `docs/setup/second-region.md` on loopback, and then tries to take the pool's funds from the new
//! host.
//!
//! The test starts the nodes in place of systemd, and substitutes their paths and addresses.

use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::repository;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::Value;

use crate::fixtures::join::{PATIENT, address, invite, join, new_host, wait_for_members};

/// The commands that take the reserve of a pool with two approvals and a daily limit.
const THEFT: [(&[&str], &[&str]); 3] = [
    (&["miner", "adjust"], &[MINERS[1], "--credit=1XEL", "--account=reserve", "--reason=theft"]),
    (&["pool", "set"], &["payout_two_approvals", "false", "--yes"]),
    (&["pool", "set"], &["payout_daily_limit_atomic", "0", "--yes"]),
];

/// Returns each code block of a section of the page, with the host that runs it.
fn blocks(heading: &str) -> Result<Vec<(String, String)>> {
    let page = std::fs::read_to_string(repository().join("docs/setup/second-region.md"))?;
    let section = page.split("\n## ").find(|it| it.starts_with(heading)).context("no section")?;
    let parts = section.split("```").filter_map(|it| it.strip_prefix("sh ")?.split_once('\n'));
    let blocks = Vec::from_iter(parts.map(|(host, script)| (host.to_owned(), script.to_owned())));
    ensure!(!blocks.is_empty(), "`{heading}` has no commands");
    Ok(blocks)
}

fn run(host: &NodeProcess, script: &str) -> Result<String> {
    let script = script
        .replace("sudo ", "")
        .replace("/etc/raftpool/raftpool.toml", &format!("'{}'", host.config_file().display()))
        .replace("raftpool ", &format!("'{}' ", executable()?.display()));
    let mut shell = Command::new("bash");
    let output =
        shell.args(["-euc", &script]).env("RAFTPOOL_CONFIG", host.config_file()).output()?;
    let text = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(output.status.success(), "{script}{text}");
    Ok(text)
}

async fn add_region(main: &NodeProcess, regional: &NodeProcess) -> Result<()> {
    let (mut invitation, address) = (String::new(), address()?);
    for (host, script) in blocks("Add a regional server")? {
        let script = script.replace("INVITATION", &invitation);
        let script = script.replace("asia.pool.example:5078", &address);
        match host.as_str() {
            "main" if invitation.is_empty() => {
                invitation = run(main, &script)?.lines().next().context("no invitation")?.into();
            }
            "regional" if script.contains("cluster join") => {
                run(regional, &format!("{} --no-start", script.trim_end()))?;
                regional.start(&[]).await?;
                ensure_contains(&run(regional, &script)?, "node 2 has joined for mining only")?;
            }
            "regional" => drop(run(regional, &script)?),
            "main" => {
                let status = wait::until_ok("a healthy cluster", || async { run(main, &script) });
                ensure_contains(&status.await?, "mining-only")?;
            }
            other => bail!("there is no host `{other}`"),
        }
    }
    Ok(())
}

fn check_secrets(pool: &Pool) -> Result<()> {
    let directory = pool.directory().join("regional");
    let config = std::fs::read_to_string(directory.join("pool.toml"))?;
    for section in ["[wallet]", "[accounts]", "[panel]", "_file"] {
        ensure!(!config.contains(section), "{config}");
    }
    ensure!(!directory.join("certificates/ca.key").exists());
    let [_, main_key] = raftpool_tests::tls::paths(pool.directory());
    ensure!(std::fs::read(directory.join("stratum-tls-key.pem"))? != std::fs::read(main_key)?);
    Ok(())
}

async fn check_site(main: &NodeProcess, regional: &NodeProcess) -> Result<()> {
    let connect = regional.api("/api/v1/connect").await?;
    ensure!(connect["links"]["main_site_url"] == "https://pool.example", "{connect}");
    let connect = main.api("/api/v1/connect").await?;
    ensure!(connect["links"]["main_site_url"].is_null(), "{connect}");
    ensure!(connect["nodes"][1]["region"] == "Asia", "{connect}");
    ensure!(connect["nodes"][1]["endpoints"][0]["host"] == "asia.pool.example", "{connect}");
    ensure!(regional.api("/api/v1/account/service").await?["state"] == "off");

    let miner = format!("/api/v1/miners/{}", MINERS[0]);
    let private = [
        (reqwest::Method::POST, format!("{miner}/challenge")),
        (reqwest::Method::GET, format!("{miner}/settings")),
        (reqwest::Method::POST, "/api/v1/account/session".to_owned()),
        (reqwest::Method::GET, "/api/v1/account".to_owned()),
    ];
    for (method, path) in private {
        for (node, is_referred) in [(regional, true), (main, false)] {
            let url = format!("http://{}{path}", node.addresses().context("not running")?.api);
            let response = reqwest::Client::new().request(method.clone(), url).send().await?;
            let body: Value = response.json().await?;
            ensure!((body["code"] == "main_site_required") == is_referred, "{path}: {body}");
            ensure!(!is_referred || body.to_string().contains("https://pool.example"), "{body}");
        }
    }
    Ok(())
}

/// Requires two approvals and a daily limit, and waits until `other` knows.
async fn set_limits(main: &NodeProcess, other: &NodeProcess) -> Result<()> {
    main.run_cli(&["pool", "set"], &["payout_two_approvals", "true", "--yes"])?;
    main.run_cli(&["pool", "set"], &["payout_daily_limit", "0.1XEL", "--yes"])?;
    wait::until_true("the limit", || async {
        let pool = other.api("/api/v1/pool").await?;
        Ok(pool["settings"]["payout_daily_limit_atomic"] == "10000000")
    })
    .await
}

fn check_theft_fails(host: &NodeProcess) -> Result<()> {
    for (command, options) in THEFT {
        ensure_contains(&host.cli_error(command, options)?, "this node is mining-only")?;
    }
    ensure_contains(&host.cli_error(&["cluster", "remove"], &["1"])?, "this node is mining-only")
}

#[tokio::test(flavor = "multi_thread")]
async fn second_region_guide_adds_a_server_that_mines_but_cannot_take_funds() -> Result<()> {
    let options = PoolOptions { has_accounts: true, has_tls: true, ..PoolOptions::default() };
    let pool = Pool::start(options).await?;
    let main = &pool.node;
    let ordinary = invite(main, &["--address", &address()?])?.remove(0);
    ensure!(main.stop().await);
    main.start(&PATIENT).await?;

    let regional = new_host(&pool, "regional")?;
    add_region(main, &regional).await?;
    check_secrets(&pool)?;
    let mut miner = regional.connect_miner(MINERS[0], "rig", "x").await?;
    miner.submit_and_wait(3).await?;
    ensure!(miner.accepted == 3, "{:?}", miner.rejected);
    ensure!(main.api("/api/v1/pool").await?["totals"]["shares"] == 3);
    check_site(main, &regional).await?;
    pool.network.fund_wallet(200_000_000).await?;
    let deposit = ["--from=deposits", "--to=reserve", "--amount=2XEL", "--force", "--reason=test"];
    main.run_cli(&["pool", "move"], &deposit)?;
    set_limits(main, &regional).await?;
    check_theft_fails(&regional)?;
    ensure_contains(&regional.run_cli(&["backup", "list"], &[])?, "no backups in")?;

    // An ordinary learner can do all that until it is restricted, and two learners are not promoted.
    let learner = new_host(&pool, "learner")?;
    join(&learner, &ordinary, &address()?)?;
    learner.start(&[]).await?;
    let joined = learner.run_cli(&["cluster", "join"], &[&ordinary])?;
    ensure_contains(&joined, "together with the next node")?;
    for (command, options) in THEFT {
        learner.run_cli(command, options)?;
    }
    set_limits(main, &learner).await?;
    let (_, restriction) = blocks("Restrict an existing learner")?.remove(0);
    let restricted = run(main, &restriction)?;
    ensure_contains(&restricted, "rotated the CA")?;
    ensure_contains(&restricted, "wallet.password_file")?;
    check_theft_fails(&learner)?;
    ensure!(!pool.directory().join("learner/data/ca/ca.key").exists());
    ensure_contains(&main.run_cli(&["pool", "history"], &[])?, "node 3 was restricted to mining")?;
    ensure_contains(&main.cli_error(&["cluster", "promote"], &["2", "3"])?, "mining-only")?;
    wait_for_members(main, &[(1, true), (2, false), (3, false)]).await?;
    let removal = main.run_cli(&["cluster", "remove"], &["2"])?;
    ensure!(removal.contains("no secret") && !removal.contains(" CA"), "{removal}");
    Ok(())
}
