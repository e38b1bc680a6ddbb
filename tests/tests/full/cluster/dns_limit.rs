//! The name server's rate limit, which applies only to a public source.

use anyhow::{Context, Result, ensure};
use hickory_proto::rr::RecordType;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::dns_client::{query_over_tcp, truncated_in_burst};
use raftpool_tests::hosts::{Hosts, in_namespace};
use raftpool_tests::processes::{DEADLINE, PoolOptions};
use raftpool_tests::wait;
use tokio::net::TcpSocket;

#[test]
fn flood_from_a_public_source_gets_empty_truncated_responses() -> Result<()> {
    let test =
        "full::cluster::dns_limit::flood_from_a_public_source_gets_empty_truncated_responses";
    in_namespace(test, 1, |hosts| async move {
        hosts.add_public_ips()?;
        let options = PoolOptions { has_dns: true, ..PoolOptions::default() };
        let pool = ClusterPool::start(ClusterOptions { pool: options, ..ClusterOptions::plain() });
        let pool = pool.await?;
        let addresses = pool.member(1)?.process.addresses();
        let server = addresses.and_then(|it| it.dns).context("no name server")?;
        let truncated = wait::until("responses are truncated", DEADLINE, || async {
            let truncated = truncated_in_burst(Hosts::public_ip(254), server).await?;
            Ok((truncated.len() > 3).then_some(truncated))
        })
        .await?;
        ensure!(truncated.iter().all(|message| message.answers.is_empty()));
        // A truncated response tells the resolver to ask again over TCP.
        wait::until_true("TCP works during the flood", || async {
            let socket = TcpSocket::new_v4()?;
            socket.bind((Hosts::public_ip(254), 0).into())?;
            let over_tcp = async {
                query_over_tcp(socket.connect(server).await?, "pool.example.", RecordType::A).await
            };
            let (burst, response) =
                tokio::join!(biased; truncated_in_burst(Hosts::public_ip(254), server), over_tcp);
            let response = response?;
            ensure!(!response.metadata.truncation, "{response}");
            Ok(!burst?.is_empty() && !response.answers.is_empty())
        })
        .await
    })
}
