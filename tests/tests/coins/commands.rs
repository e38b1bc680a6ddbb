//! CLI commands in a pool with two coins.

use anyhow::{Result, ensure};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::MINERS;

const SIM: &str = "--coin=SIM";

/// Runs read-only commands for both coins on a running node that has paid both.
pub(super) fn inspect(node: &NodeProcess) -> Result<()> {
    ensure_contains(&node.run_cli(&["coin", "list"], &[])?, "simcoin  SIM     12")?;
    let history = node.run_cli(&["payout", "history"], &["--coin", "Simcoin"])?;
    ensure_contains(&history, " SIM, reserved")?;
    ensure!(!history.contains("nonce") && !history.contains("XEL"), "{history}");
    ensure_contains(&node.run_cli(&["payout", "history"], &[])?, " XEL, reserved")?;
    let unknown = node.cli_error(&["payout", "status"], &["--coin", "doge"])?;
    ensure_contains(&unknown, "the pool has xelis, simcoin")?;

    // The coin's daemon is down, so these two commands report it and fail.
    let config = node.config_file().display().to_string();
    let status = run(&["cluster", "status", config.as_str()])?;
    ensure_contains(&String::from_utf8(status.stdout)?, "\nsimcoin  2  ")?;
    let doctor = run(&["doctor", config.as_str()])?;
    let findings = String::from_utf8(doctor.stdout)?;
    ensure_contains(&findings, "PROBLEM  coins.simcoin.daemon: ")?;
    export(node)
}

/// Changes the second coin on a running node, and checks that the first one is untouched.
pub(super) fn change(node: &NodeProcess) -> Result<()> {
    let accounts = node.run_cli(&["pool", "accounts"], &[])?;
    let fees = ["--from=fees_pplns", "--to=reserve", "--reason=test"];
    let args = |more: &[&'static str]| [&fees[..], more].concat();
    let unnamed = node.cli_error(&["pool", "move"], &args(&["--amount=1"]))?;
    ensure_contains(&unnamed, "requires --coin")?;
    let other_unit = node.cli_error(&["pool", "move"], &args(&[SIM, "--amount=1 XEL"]))?;
    ensure_contains(&other_unit, "expected SIM")?;
    let moved = node.run_cli(&["pool", "move"], &args(&[SIM, "--amount=0.000000000007 sim"]))?;
    ensure_contains(&moved, "0.000000000007 SIM moved")?;
    ensure!(node.run_cli(&["pool", "accounts"], &[])? == accounts);

    let file = node.config_file();
    let text = std::fs::read_to_string(&file)?;
    let text = text.replace("pplns_fee_bps = 300", "pplns_fee_bps = 250");
    std::fs::write(&file, text)?;
    let applied = node.run_cli(&["pool", "apply"], &[SIM, "--yes"])?;
    ensure_contains(&applied, "+ coins.simcoin.settings.pplns_fee_bps = 250")?;
    let default = node.run_cli(&["pool", "show"], &[])?;
    ensure!(!default.contains("pplns_fee_bps = 250"), "{default}");

    let table = file.with_file_name("balances.csv");
    let rows = format!("address,amount (SIM)\n{},0.000000000123\n", MINERS[1]);
    std::fs::write(&table, rows)?;
    let table = table.display().to_string();
    let imported = node.run_cli(&["import"], &[&table, SIM, "--force", "--reason=test"])?;
    ensure_contains(&imported, "Imported 0.000000000123 SIM")
}

/// Exports and replays the second coin, whether or not the node is running.
pub(super) fn export(node: &NodeProcess) -> Result<()> {
    let file = node.config_file().with_file_name("simcoin.jsonl");
    let file = file.display().to_string();
    node.run_cli(&["ledger", "export"], &[SIM, "--output", &file])?;
    let replayed = run_cli(&["ledger", "replay", file.as_str()])?;
    ensure_contains(&replayed, "ledger of simcoin at log index")
}
