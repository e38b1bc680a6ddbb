//! Growing a cluster, and replacing a dead node.

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::wait;

use crate::fixtures::join::{
    PATIENT, address, audit_log, cluster_status, invite, join, new_host, start_cluster,
    wait_for_members,
};

#[tokio::test(flavor = "multi_thread")]
async fn nodes_join_in_any_order_and_a_dead_one_is_replaced_at_its_address() -> Result<()> {
    let (pool, invitations) = start_cluster(&address()?).await?;
    let (second, third) = (new_host(&pool, "second")?, new_host(&pool, "third")?);
    let second_address = address()?;
    ensure_contains(&join(&second, &invitations[0], &second_address)?, "for node 2")?;
    let named =
        [invitations[1].as_str(), "--address", &address()?, "--miner-host=3.example", "--no-start"];
    ensure_contains(&third.run_cli(&["cluster", "join"], &named)?, "for node 3")?;
    third.start(&[]).await?;
    third.wait_for_probe("/readyz?for=stratum", 200).await?;
    wait_for_members(&pool.node, &[(1, true), (2, false), (3, false)]).await?;
    second.start(&[]).await?;
    wait_for_members(&pool.node, &[(1, true), (2, true), (3, true)]).await?;
    wait::until_ok("miners are offered each node's own name", || async {
        let status = cluster_status(&pool.node)?;
        let hosts = [0, 1, 2].map(|node| &status["nodes"][node]["public"]["endpoints"][0]["host"]);
        ensure!(hosts == ["one.pool.example", "127.0.0.1", "3.example"], "{status}");
        Ok(())
    })
    .await?;

    let fourth = new_host(&pool, "fourth")?;
    ensure_contains(&third.cli_error(&["cluster", "invite"], &["--replace=9"])?, "not a voter")?;
    let replacement = invite(&third, &["--replace=2"])?.remove(0);
    second.kill().await;
    let arguments = [replacement.as_str(), "--address", &second_address];
    let error = second.cli_error(&["cluster", "join"], &arguments)?;
    ensure_contains(&error, "contains the ledger of node 2")?;
    let additional = invite(&third, &[])?.remove(0);
    let error =
        fourth.cli_error(&["cluster", "join"], &[&additional, "--address", &second_address])?;
    ensure_contains(&error, "create the invitation with `--replace 2`")?;
    join(&fourth, &replacement, &second_address)?;
    // Whichever node leads next finishes the replacement.
    pool.node.kill().await;
    fourth.start(&[]).await?;
    pool.node.start(&PATIENT).await?;
    wait_for_members(&pool.node, &[(1, true), (3, true), (4, true)]).await?;
    let log = audit_log(&pool).await?;
    let invited = "node_invited by otto";
    ensure!(log[..4] == ["node_joined by node 3", invited, invited, "node_joined by node 1"]);
    Ok(())
}
