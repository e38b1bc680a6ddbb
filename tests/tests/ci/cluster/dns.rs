//! Queries the DNS servers of three real nodes over real sockets. The pool's name must resolve to
//! exactly the nodes that are alive and not drained.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hickory_proto::op::{Message, ResponseCode};
use hickory_proto::rr::RecordType;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::dns_client::{query, query_over_tcp, texts, truncated_in_burst};
use raftpool_tests::processes::{DEADLINE, PoolOptions};
use raftpool_tests::wait;
use tokio::net::TcpStream;

const ALL: [&str; 3] = ["192.0.2.1", "192.0.2.2", "192.0.2.3"];

async fn three_nodes() -> Result<Arc<ClusterPool>> {
    ClusterPool::start(ClusterOptions {
        pool: PoolOptions { has_dns: true, ..PoolOptions::default() },
        ..ClusterOptions::plain()
    })
    .await
}

fn server(pool: &ClusterPool, node: u64) -> Result<SocketAddr> {
    let addresses = pool.member(node)?.process.addresses();
    addresses.and_then(|known| known.dns).context("no name server")
}

/// Queries over TCP until a response lists all three nodes. A stalled node is briefly omitted.
async fn all_over_tcp(server: SocketAddr, kind: RecordType) -> Result<Message> {
    wait::until("the name points to all nodes", DEADLINE, || async {
        let response =
            query_over_tcp(TcpStream::connect(server).await?, "pool.example.", kind).await?;
        Ok((texts(&response).len() == ALL.len()).then_some(response))
    })
    .await
}

async fn wait_for_addresses(server: SocketAddr, expected: &[&str]) -> Result<()> {
    wait::until_true("the name points to the right nodes", || async {
        let response = query(server, "pool.example.", RecordType::A).await?;
        let seen = texts(&response.context("no response")?);
        Ok(seen.iter().eq(expected))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn name_resolves_to_live_undrained_nodes() -> Result<()> {
    let pool = three_nodes().await?;
    let (first, second) = (server(&pool, 1)?, server(&pool, 2)?);
    for server in [first, second] {
        wait_for_addresses(server, &ALL).await?;
    }
    pool.member(2)?.process.run_cli(&["node", "drain"], &["--over", "0s"])?;
    let started = Instant::now();
    wait_for_addresses(first, &["192.0.2.1", "192.0.2.3"]).await?;
    wait_for_addresses(second, &["192.0.2.1", "192.0.2.3"]).await?;
    println!("a drained node left the name by {:?}", started.elapsed());
    let own = query(first, "node-2.pool.example.", RecordType::A).await?;
    ensure!(texts(&own.context("no answer")?) == BTreeSet::from(["192.0.2.2".to_owned()]));
    pool.member(2)?.process.run_cli(&["node", "undrain"], &[])?;
    wait_for_addresses(first, &ALL).await?;

    let killed = Instant::now();
    pool.member(3)?.process.kill().await;
    wait_for_addresses(first, &ALL[..2]).await?;
    println!("a killed node left the name after {:?}", killed.elapsed());
    wait_for_addresses(second, &ALL[..2]).await?;
    println!("and at the other node after {:?}", killed.elapsed());

    // No node can serve without a quorum, so all of them are returned.
    pool.member(2)?.process.kill().await;
    wait_for_addresses(first, &ALL).await
}

#[tokio::test(flavor = "multi_thread")]
async fn responses_conform_to_dns_and_loopback_has_no_rate_limit() -> Result<()> {
    let pool = three_nodes().await?;
    let server = server(&pool, 1)?;
    wait_for_addresses(server, &ALL).await?;
    let response = all_over_tcp(server, RecordType::AAAA).await?;
    ensure!(response.answers.len() == 3, "{response}");
    ensure!(response.metadata.authoritative && !response.metadata.recursion_available);
    ensure!(response.answers.iter().all(|record| record.ttl == 20));
    let codes =
        [("nobody.pool.example.", ResponseCode::NXDomain), ("example.com.", ResponseCode::Refused)];
    for (name, code) in codes {
        let response = query(server, name, RecordType::A).await?;
        let response = response.context("no response")?;
        ensure!(response.metadata.response_code == code, "{name}: {response}");
    }
    let everything = query(server, "pool.example.", RecordType::ANY).await?;
    let everything = texts(&everything.context("no response")?);
    ensure!(everything == BTreeSet::from(["RFC8482 ".to_owned()]));
    let authority = query(server, "pool.example.", RecordType::NS).await?;
    let authority = authority.context("no response")?;
    ensure!(authority.answers.len() == 2 && authority.additionals.len() == 4);

    let truncated = truncated_in_burst(server.ip(), server).await?;
    ensure!(truncated.is_empty(), "a forwarder on loopback is limited like one resolver");
    Ok(())
}
