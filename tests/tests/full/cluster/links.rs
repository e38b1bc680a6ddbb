//! The leader's host loses some of its real packets (guarantees P1, P2, P6 and P17).

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, LinkFault, Member};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::environment::seeded;
use raftpool_tests::hosts::{Hosts, in_namespace};
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::credited_by_worker;
use raftpool_tests::wait;
use serde_json::Value;

use crate::fixtures::health::run_command;

#[test]
fn leader_that_loses_large_packets_is_replaced_and_blamed() -> Result<()> {
    let name = "full::cluster::links::leader_that_loses_large_packets_is_replaced_and_blamed";
    in_namespace(name, 3, |hosts| survive(hosts, LinkFault::LargePackets))
}

#[test]
fn leader_with_a_closed_peer_port_is_replaced_and_blamed() -> Result<()> {
    let name = "full::cluster::links::leader_with_a_closed_peer_port_is_replaced_and_blamed";
    in_namespace(name, 3, |hosts| survive(hosts, LinkFault::ClosedPeerPort))
}

async fn survive(hosts: Hosts, fault: LinkFault) -> Result<()> {
    let pool = PoolOptions { network_host: hosts.own_ip(), ..PoolOptions::default() };
    let options = ClusterOptions { pool, hosts: Some(hosts), ..ClusterOptions::plain() };
    let pool = ClusterPool::start(options).await?;
    let faulty = pool.member(pool.leader().await?)?;
    let workers = pool.break_leader(&faulty, fault, &mut seeded()).await?;

    for member in pool.members() {
        wait::until_ok("only the faulty host is blamed", || check_views(&member, faulty.id))
            .await?;
        println!("node {}: {}", member.id, run_command(&member.process, &["status"], &[])?.1);
    }
    let drained = faulty.process.retry_cli(&["node", "drain"], &["--over", "1s"]).await?;
    ensure_contains(&drained, "is drained and can be stopped")?;
    ensure!(faulty.process.stop().await, "the faulty node did not stop cleanly");

    pool.repair_link(&faulty)?;
    faulty.process.start(&[]).await?;
    faulty.process.run_cli(&["node", "undrain"], &[])?;
    pool.wait_healthy(HEALING_DEADLINE).await?;
    pool.wait_for_same_ledger().await?;
    let credited = credited_by_worker(&faulty.process, MINERS[0]).await?;
    for worker in workers {
        ensure!(credited.get(&worker) == Some(&1), "{worker} has {:?}", credited.get(&worker));
    }
    Ok(())
}

/// Checks a member's site, `status` and `cluster check`.
async fn check_views(member: &Member, faulty_id: u64) -> Result<()> {
    let site = member.process.api("/api/v1/nodes").await?;
    ensure!(site["is_mining_stopped"] == false && site["leader_id"] != faulty_id, "{site}");
    ensure!(site["is_cut_off"] == (member.id == faulty_id), "{site}");

    let (code, printed) = run_command(&member.process, &["status"], &["--json"])?;
    ensure!(code == 1 || code == 2 && member.id == faulty_id, "exit code {code}: {printed}");
    let report: Value = serde_json::from_str(&printed)?;
    let problems = report["problems"].as_array().context("problems")?;
    for problem in problems.iter().filter(|problem| problem["severity"] != "info") {
        ensure!(problem["node_ids"] == Value::from([faulty_id]), "{printed}");
    }
    if member.id == faulty_id {
        ensure_contains(&printed, "raftpool help LinkFaulty")?;
    }

    let (_, printed) = run_command(&member.process, &["cluster", "check"], &[])?;
    ensure!(printed.matches("must not be stopped").count() == 2, "{printed}");
    ensure_contains(&printed, &format!("node {faulty_id}  can be stopped"))
}
