//! Migration from another pool, as described in `docs/setup/migration.md`.
//!
//! An import must credit each balance once (guarantee P3), only if the wallet covers it (P4), and
//! must be correctable (P12).

use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, Pool};
use raftpool_tests::scenario::{atomic, hashing_options, mine_until, mine_until_paid};
use raftpool_tests::{files, wait};
use serde_json::{Value, json};

pub(crate) const REASON: [&str; 2] = ["--reason", "Balance at the previous pool"];

/// Starts a new pool on a wallet to which a previous pool has mined ten blocks, and from which it
/// has paid 0.3 XEL to the returned address.
async fn start_with_used_wallet() -> Result<(Pool, String)> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.stop_node().await;
    for directory in ["data", "data-backups"].map(|name| pool.directory().join(name)) {
        if directory.exists() {
            std::fs::remove_dir_all(directory)?;
        }
    }
    let own = json!({"count": 10, "miner": pool.network.addresses.pool_address});
    pool.control("produce_blocks", own).await?;
    pool.network.produce_blocks(10).await?;
    let spend = json!({"amount_atomic": 30_000_000});
    pool.control("foreign_spend", spend).await?;
    pool.network.produce_blocks(10).await?;
    pool.node.run_cli(&["pool", "create"], &["--yes"])?;
    pool.start_node(&[]).await?;
    let state = pool.network_state().await?;
    let mut accounts = state["accounts"].as_array().context("accounts")?.iter();
    let paid = accounts.find(|account| account["balance_atomic"] == 30_000_000);
    let paid = paid.and_then(|account| account["address"].as_str());
    Ok((pool, paid.context("the payee")?.to_owned()))
}

pub(crate) fn save(directory: &Path, name: &str, text: &str) -> Result<String> {
    let file = directory.join(name);
    std::fs::write(&file, text)?;
    Ok(file.display().to_string())
}

pub(crate) fn import(node: &NodeProcess, file: &str, options: &[&str]) -> Result<String> {
    node.run_cli(&["import"], &[&[file], &REASON[..], options].concat())
}

fn import_error(node: &NodeProcess, file: &str, options: &[&str]) -> Result<String> {
    node.cli_error(&["import"], &[&[file], &REASON[..], options].concat())
}

async fn miner(node: &NodeProcess, address: &str) -> Result<Value> {
    node.api(&format!("/api/v1/miners/{address}")).await
}

async fn chain_balance(pool: &Pool, address: &str) -> Result<u64> {
    let state = pool.network_state().await?;
    let mut accounts = state["accounts"].as_array().context("accounts")?.iter();
    let account = accounts.find(|account| account["address"] == address);
    Ok(account.map_or(0, |it| it["balance_atomic"].as_u64().unwrap_or(0)))
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_row_or_insufficient_funds_abort_the_import() -> Result<()> {
    let (pool, _) = start_with_used_wallet().await?;
    let (node, [first, second, ..]) = (&pool.node, MINERS);
    let file =
        |rows: &str| save(pool.directory(), "a.csv", &format!("address;amount;threshold\n{rows}"));

    let twice = file(&format!("{first};0,5\n{}; 0,5\n", first.to_uppercase()))?;
    ensure_contains(&import_error(node, &twice, &[])?, "line 3: the address is also on line 2")?;
    let large = file(&format!("{first};0,5\n{second};5000\n"))?;
    ensure_contains(&import_error(node, &large, &[])?, "the wallet does not cover")?;
    let own = file(&format!("{};1\n", pool.network.addresses.pool_address))?;
    ensure_contains(&import_error(node, &own, &[])?, "line 2: the pool cannot pay its own wallet")?;
    ensure!(balances(node).await? == 0);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn balances_are_checked_imported_once_and_paid_once() -> Result<()> {
    let (mut pool, paid) = start_with_used_wallet().await?;
    let (node, [first, second, ..]) = (&pool.node, MINERS);
    let file =
        |rows: &str| save(pool.directory(), "a.csv", &format!("address;amount;threshold\n{rows}"));

    let good = file(&format!("{first};0,5\n{second};0,25;9\n{paid};0,3005\n"))?;
    ensure_contains(&import_error(node, &good, &[])?, "may have been paid already")?;
    let preview = import(node, &good, &["--already-paid=skip", "--dry-run"])?;
    ensure_contains(&preview, &format!("{paid}: balance 0.30050000 XEL"))?;
    ensure!(node.api("/api/v1/pool").await?["totals"]["miners"] == 0);

    ensure_contains(&import(node, &good, &["--already-paid=skip"])?, "Imported 0.75000000 XEL")?;
    mine_until(&pool, "the payout is confirmed", "/api/v1/payouts", |payouts| {
        (payouts["items"][0]["status"] == "confirmed").then_some(())
    })
    .await?;
    ensure_contains(&import(node, &good, &["--already-paid=skip"])?, "nothing to change")?;
    let changed = file(&format!("{first};0,6\n"))?;
    ensure_contains(&import_error(node, &changed, &[])?, "0.50000000 XEL was imported")?;
    mine_until_paid(&pool).await?;

    let shown = miner(node, first).await?;
    let received = u128::from(chain_balance(&pool, first).await?);
    ensure!(atomic(&shown["earned_atomic"]) == Some(50_000_000), "{shown}");
    ensure!(received > 49_000_000 && atomic(&shown["paid_atomic"]) == Some(received));
    ensure!(chain_balance(&pool, second).await? == 0, "below its own threshold");
    ensure!(chain_balance(&pool, &paid).await? == 30_000_000, "not paid again");
    let statement = node.api(&format!("/api/v1/miners/{second}/statement")).await?;
    ensure!(statement["items"][0]["kind"] == "opening_balance", "{statement}");
    let strays = node.run_cli_json(&["block", "list-stray"], &[])?;
    ensure!(strays["blocks"] == json!([]), "{strays}");
    ensure!(pool.stop_node().await);
    pool.verify_ledger()
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_unrecorded_payment_is_deducted_and_only_once() -> Result<()> {
    let (pool, paid) = start_with_used_wallet().await?;
    let node = &pool.node;
    node.run_cli(&["payout", "pause"], &[])?;
    let rows = format!("address,amount,paid\n{paid},0.8,0.1\n{},0.05,0\n", MINERS[0]);
    let file = save(pool.directory(), "a.csv", &rows)?;
    let printed = import(node, &file, &["--already-paid=deduct"])?;
    ensure_contains(&printed, "Possibly already paid   0.20000000 XEL")?;
    ensure_contains(&printed, "Imported 0.65000000 XEL. Addresses: 2.")?;
    ensure_contains(&import(node, &file, &["--already-paid=deduct"])?, "nothing to change")?;
    let conflict = import_error(node, &file, &["--already-paid=import"])?;
    ensure_contains(&conflict, "0.60000000 XEL was imported")?;
    ensure!(balances(node).await? == 65_000_000);
    ensure_contains(&import(node, &file, &["--undo"])?, "Took back 0.65000000 XEL")
}

#[tokio::test(flavor = "multi_thread")]
async fn xelis_pool_database_is_imported_undone_and_reimported() -> Result<()> {
    let (mut pool, _) = start_with_used_wallet().await?;
    let node = &pool.node;
    node.run_cli(&["payout", "pause"], &[])?;
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/xelis-pool/pool.db");
    ensure_contains(
        &import_error(node, file, &[])?,
        "0.00006000 XEL for blocks that had not matured",
    )?;
    ensure_contains(
        &import(node, file, &["--pending=skip"])?,
        "Imported 0.72600000 XEL. Addresses: 120.",
    )?;
    ensure_contains(&import_error(node, file, &["--pending=import"])?, "--undo")?;
    ensure_contains(&import(node, file, &["--undo"])?, "Took back 0.72600000 XEL")?;
    ensure!(balances(node).await? == 0);
    import(node, file, &["--pending=import"])?;
    ensure!(balances(node).await? == 72_606_000);
    ensure!(pool.stop_node().await);
    pool.verify_ledger()
}

pub(crate) async fn balances(node: &NodeProcess) -> Result<u128> {
    let pool = node.api("/api/v1/pool").await?;
    atomic(&pool["accounts"]["balances_atomic"]).with_context(|| format!("{pool}"))
}

/// Miningcore's columns and types, with a second coin, a solo pool and a threshold without a balance.
const MININGCORE: &str = "
    CREATE TABLE balances (poolid text, address text, amount decimal(28,12));
    CREATE TABLE miner_settings (poolid text, address text, paymentthreshold decimal(28,12));
    CREATE TABLE payments (poolid text, address text, amount decimal(28,12));
    INSERT INTO balances VALUES ('xelis', 'FIRST', 0.100000009999), ('xelis-solo', 'FIRST', 0.125),
        ('xelis', 'PAID', 0.4), ('other', 'FIRST', 50), ('other', 'bc1q', 1);
    INSERT INTO miner_settings VALUES ('xelis', 'SECOND', 7), ('other', 'FIRST', 3);
    INSERT INTO payments VALUES ('xelis', 'PAID', 0.1), ('xelis', 'PAID', 0.2), ('other', 'PAID', 9);";

#[tokio::test(flavor = "multi_thread")]
async fn the_documented_command_exports_miningcores_balances() -> Result<()> {
    let (pool, paid) = start_with_used_wallet().await?;
    let directory = tempfile::tempdir()?;
    let directory = directory.path();
    let _server = postgres(directory).await?;
    let shell = |script: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(directory);
        let output = shell.env("PGHOST", directory).env("PGUSER", "pool").output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(())
    };
    let tables = MININGCORE.replace("FIRST", MINERS[0]).replace("SECOND", MINERS[1]);
    save(directory, "tables.sql", &tables.replace("PAID", &paid))?;
    shell("createdb miningcore; psql -X -v ON_ERROR_STOP=1 -f tables.sql miningcore")?;
    let page = files::read("docs/setup/migration.md")?;
    let mut blocks = page.split("```").filter_map(|it| it.strip_prefix("sh\n"));
    shell(blocks.find(|it| it.starts_with("psql")).context("the command")?)?;

    let file = directory.join("balances.csv").display().to_string();
    pool.node.run_cli(&["payout", "pause"], &[])?;
    let printed = import(&pool.node, &file, &[])?;
    ensure_contains(&printed, "Imported 0.62500000 XEL. Addresses: 3.")?;
    let settings = pool.node.run_cli_json(&["miner", "show"], &[MINERS[1]])?;
    ensure_contains(&settings.to_string(), "\"700000000\"")
}

/// Starts a PostgreSQL server that listens only on a Unix socket in `directory`.
async fn postgres(directory: &Path) -> Result<tokio::process::Child> {
    const NOBODY: u32 = 65_534;
    let versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let installed = versions.map(|version| version.path().join("bin"));
    // On systems other than Debian, the programs are on `PATH`.
    let programs: PathBuf =
        installed.filter(|it| it.join("initdb").exists()).max().unwrap_or_default();
    std::fs::set_permissions(directory, std::fs::Permissions::from_mode(0o777))?;
    let command = |name: &str| {
        let mut command = Command::new(programs.join(name));
        command.current_dir(directory).args(["-D", "data"]);
        // PostgreSQL does not run as root.
        if rustix::process::geteuid().is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    };
    let options = ["--no-sync", "--no-locale", "--auth=trust", "--username=pool"];
    let created = command("initdb").args(options).output();
    let created = created.context("run initdb; `make test-tools` installs it")?;
    ensure!(created.status.success(), "{created:?}");
    let mut server = tokio::process::Command::from(command("postgres"));
    server.args(["-F", "-h", "", "-k"]).arg(directory);
    let server = server.stdout(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true).spawn()?;
    wait::until_true("PostgreSQL is ready", || async {
        let mut probe = Command::new(programs.join("pg_isready"));
        let probe = probe.arg("--host").arg(directory).output()?;
        Ok(probe.status.success())
    })
    .await?;
    Ok(server)
}
