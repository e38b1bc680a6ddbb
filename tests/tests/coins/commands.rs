//! CLI commands in a pool with two coins.

use anyhow::{Result, ensure};
use raftpool_tests::command::{holds, run, tell};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::MINERS;

const SIM: &str = "--coin=SIM";

/// Runs read-only commands for both coins on a running node that has paid both.
pub(super) fn inspect(node: &NodeProcess) -> Result<()> {
    holds(&node.tell(&["coin", "list"], &[])?, "simcoin  SIM     12")?;
    let history = node.tell(&["payout", "history"], &["--coin", "Simcoin"])?;
    holds(&history, " SIM, reserved")?;
    ensure!(!history.contains("nonce") && !history.contains("XEL"), "{history}");
    holds(&node.tell(&["payout", "history"], &[])?, " XEL, reserved")?;
    let unknown = node.refusal(&["payout", "status"], &["--coin", "doge"])?;
    holds(&unknown, "the pool has xelis, simcoin")?;

    // The coin's daemon is down, so these two commands report it and fail.
    let config = node.config_file().display().to_string();
    let status = run(&["cluster", "status", config.as_str()])?;
    holds(&String::from_utf8(status.stdout)?, "\nsimcoin  2  ")?;
    let doctor = run(&["doctor", config.as_str()])?;
    let findings = String::from_utf8(doctor.stdout)?;
    holds(&findings, "PROBLEM  coins.simcoin.daemon: ")?;
    export(node)
}

/// Changes the second coin on a running node, and checks that the first one is untouched.
pub(super) fn change(node: &NodeProcess) -> Result<()> {
    let accounts = node.tell(&["pool", "accounts"], &[])?;
    let fees = ["--from=fees_pplns", "--to=reserve", "--reason=test"];
    let words = |more: &[&'static str]| [&fees[..], more].concat();
    let unnamed = node.refusal(&["pool", "move"], &words(&["--amount=1"]))?;
    holds(&unnamed, "requires --coin")?;
    let other_unit = node.refusal(&["pool", "move"], &words(&[SIM, "--amount=1 XEL"]))?;
    holds(&other_unit, "expected SIM")?;
    let moved = node.tell(&["pool", "move"], &words(&[SIM, "--amount=0.000000000007 sim"]))?;
    holds(&moved, "0.000000000007 SIM moved")?;
    ensure!(node.tell(&["pool", "accounts"], &[])? == accounts);

    let file = node.config_file();
    let text = std::fs::read_to_string(&file)?;
    let text = text.replace("pplns_fee_bps = 300", "pplns_fee_bps = 250");
    std::fs::write(&file, text)?;
    let applied = node.tell(&["pool", "apply"], &[SIM, "--yes"])?;
    holds(&applied, "+ coins.simcoin.settings.pplns_fee_bps = 250")?;
    let default = node.tell(&["pool", "show"], &[])?;
    ensure!(!default.contains("pplns_fee_bps = 250"), "{default}");

    let table = file.with_file_name("balances.csv");
    let rows = format!("address,amount (SIM)\n{},0.000000000123\n", MINERS[1]);
    std::fs::write(&table, rows)?;
    let table = table.display().to_string();
    let imported = node.tell(&["import"], &[&table, SIM, "--force", "--reason=test"])?;
    holds(&imported, "Imported 0.000000000123 SIM")
}

/// Exports and replays the second coin, whether or not the node is running.
pub(super) fn export(node: &NodeProcess) -> Result<()> {
    let file = node.config_file().with_file_name("simcoin.jsonl");
    let file = file.display().to_string();
    node.tell(&["ledger", "export"], &[SIM, "--output", &file])?;
    let replayed = tell(&["ledger", "replay", file.as_str()])?;
    holds(&replayed, "ledger of simcoin at log index")
}
