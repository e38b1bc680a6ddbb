//! The example playbook, run by Ansible on an empty host.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::environment;
use raftpool_tests::files::repository;
use raftpool_tests::hosts::in_namespace;
use raftpool_tests::processes::MINERS;
use serde_json::{Value, json};

use super::MAIN_PROCESS;
use super::machine::{Machine, build_packages, debian_root, missing_requirement};
use super::operator::Operator;

#[test]
fn playbook_changes_a_pool_only_in_its_first_run() -> Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    if let Some(reason) = runtime.block_on(missing_requirement()) {
        return environment::cannot_run(reason);
    }
    runtime.block_on(debian_root())?;
    let name = "full::deployments::debian::ansible::playbook_changes_a_pool_only_in_its_first_run";
    in_namespace(name, 1, |hosts| async move {
        let directory = tempfile::tempdir()?;
        build_packages(directory.path(), None).await?;
        let mut operator = Operator::start(hosts, directory.path()).await?;
        operator.boot(1).await?;
        let result = set_up_and_change(&operator, &directory.path().join("packages")).await;
        if result.is_err() {
            operator.print_journals().await;
        }
        result
    })
}

async fn set_up_and_change(operator: &Operator, shared: &Path) -> Result<()> {
    let (host, addresses) = (operator.host(1), &operator.network.addresses);
    std::fs::copy(repository().join("ops/examples/ansible.yml"), shared.join("ansible.yml"))?;
    let package = host.run("ldconfig; ls /packages/raftpool_*.deb").await?;
    let mut variables = json!({
        "package": package.trim(), "pool_address": addresses.pool_address, "network": "devnet",
        "daemon_url": addresses.daemon, "wallet_url": addresses.wallet,
        "wallet_password": "secret", "owner_password": "correct horse battery staple",
        "banned_networks": ["203.0.113.0/24"],
    });
    run_twice(host, shared, &variables).await?;

    operator.network.fund_wallet(10_000_000_000).await?;
    operator.network.produce_blocks(30).await?;
    host.until("raftpool pool accounts | grep '100.00000000 XEL'").await?;
    // Only an address that the pool knows can be held.
    let [first, second] = MINERS;
    let balances = format!("address,amount\n{first},0.01\n{second},0.01\n");
    std::fs::write(shared.join("balances.csv"), balances)?;
    host.until("raftpool import balances.csv --reason test").await?;
    host.run(&format!("raftpool payout hold {first} --reason test")).await?;
    for (name, value) in [
        ("wallet_daily_limit_atomic", json!(400_000_000)),
        ("settings", json!({"pplns_fee": "2%", "payout_threshold": "1 XEL"})),
        ("pool_name", json!("Another Pool")),
        ("banned_networks", json!(["198.51.100.0/24"])),
        ("lifted_bans", json!(["203.0.113.0/24"])),
        ("held_addresses", json!([second])),
        ("released_addresses", json!([first])),
        ("reserve_deposits", json!([{"id": "first", "amount": "40 XEL"}])),
    ] {
        variables[name] = value;
    }
    run_twice(host, shared, &variables).await?;

    ensure_contains(&host.run("raftpool doctor || true").await?, ": 4 XEL in any 24 hours")?;
    ensure_contains(&host.run("raftpool pool show").await?, "pplns_fee_bps = 200")?;
    host.run("raftpool pool accounts | grep -i 'reserve.* 40.00000000 XEL'").await?;
    let holds = host.run("raftpool payout holds").await?;
    ensure!(holds.contains(second) && !holds.contains(first), "{holds}");
    let bans = host.run("raftpool ban list").await?;
    ensure!(bans.contains("198.51.100.0") && !bans.contains("203.0.113.0"), "{bans}");
    Ok(())
}

/// The second run must report no change, add none to the audit log, and leave the node running.
async fn run_twice(host: &Machine, shared: &Path, variables: &Value) -> Result<()> {
    std::fs::write(shared.join("pool.json"), variables.to_string())?;
    let run = async || {
        let playbook = "ansible-playbook --inventory localhost, --connection local \
                        --extra-vars @pool.json ansible.yml";
        let output = host.run(&format!("HOME=/root LC_ALL=C.UTF-8 {playbook}")).await?;
        let (_, recap) = output.rsplit_once("changed=").context("no recap")?;
        let state = host.run(&format!("{MAIN_PROCESS}; raftpool pool history --limit 100")).await?;
        anyhow::Ok((!recap.starts_with("0 "), state))
    };
    let (first, second) = (run().await?, run().await?);
    ensure!(first.0 && !second.0, "changes reported: {}, and then {}", first.0, second.0);
    ensure!(first.1 == second.1, "the second run has changed the node:\n{}", second.1);
    Ok(())
}
