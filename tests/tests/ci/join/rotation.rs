//! Removes a host and locks it out by rotating the cluster's CA, whose key that host still has.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::MINERS;

use crate::fixtures::join::{
    LIST, address, invite, join, new_host, start_cluster, wait_for_members,
};

const ROTATE: &[&str] = &["cluster", "ca", "rotate"];

#[tokio::test(flavor = "multi_thread")]
async fn removed_host_is_locked_out_while_shares_are_accepted() -> Result<()> {
    let (pool, mut invitations) = start_cluster(&address()?).await?;
    invitations.extend(invite(&pool.node, &["--count=2"])?);
    let second = new_host(&pool, "second")?;
    let third = new_host(&pool, "third")?;
    let fourth = new_host(&pool, "fourth")?;
    for (host, invitation) in [&second, &third, &fourth].into_iter().zip(&invitations) {
        join(host, invitation, &address()?)?;
    }
    second.start(&[]).await?;
    third.start(&[]).await?;
    wait_for_members(&pool.node, &[(1, true), (2, true), (3, true), (4, false)]).await?;
    // Node 4 has not started and would miss the new CA, so the rotation is rejected.
    ensure_contains(&pool.node.cli_error(ROTATE, &[])?, "`raftpool cluster remove 4`")?;

    // A removed node stops cleanly, and the command names the secrets to replace.
    fourth.start(&[]).await?;
    fourth.wait_for_probe("/readyz?for=stratum", 200).await?;
    let removed = second.run_cli(&["cluster", "remove"], &["4"])?;
    for part in ["node 4 was removed", "cluster ca rotate", "move-wallet", "wallet.password_file"] {
        ensure_contains(&removed, part)?;
    }
    ensure!(fourth.exit_code().await? == Some(0), "{}", fourth.log());
    ensure!(!fourth.log().contains("fatal"), "{}", fourth.log());

    // The rotation rejects no share.
    let stratum = third.wait_for_stratum().await?;
    let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "rig", "d=1").await?;
    let peer = third.addresses().and_then(|it| it.peer).context("no listener")?;
    let recipient = format!("- node 3 at {peer}\n");
    let rotation = tokio::task::spawn_blocking(move || {
        ensure_contains(&second.run_cli(ROTATE, &[])?, &recipient).map(|()| second)
    });
    let mut is_rotated = false;
    while !is_rotated {
        is_rotated = rotation.is_finished();
        miner.mine(1).await?;
    }
    let second = rotation.await??;
    ensure!(miner.accepted > 0 && miner.rejected.is_empty(), "{:?}", miner.rejected);
    ensure_contains(&third.run_cli(LIST, &[])?, "no unused invitations")?;

    // The removed host's key can no longer certify a node, but a member's key can.
    let path = |name: &str| pool.directory().join(name).display().to_string();
    let certificates = path("fourth/certificates");
    let issue = |ca: &str| run_cli(&["cluster", "issue", "5", "--ca", ca, "--out", &certificates]);
    issue(&certificates)?;
    std::fs::remove_dir_all(path("fourth/data"))?;
    fourth.replace_in_config("id = 4", "id = 5")?;
    fourth.start(&[]).await?;
    let peer = fourth.addresses().and_then(|it| it.peer).context("no listener")?.to_string();
    ensure_contains(&third.cli_error(&["cluster", "add"], &["5", &peer])?, "certificate")?;
    issue(&path("third/data/ca"))?;
    third.retry_cli(&["cluster", "add"], &["5", &peer]).await?;

    // An invitation from before the rotation is invalid.
    let sixth = new_host(&pool, "sixth")?;
    let error = sixth.cli_error(&["cluster", "join"], &[&invitations[3], "--no-start"])?;
    ensure_contains(&error, "its CA was rotated: create a new invitation")?;
    // Replacing a lost voter needs a quorum, and works with the new CA.
    pool.node.kill().await;
    second.kill().await;
    let error = third.cli_error(&["cluster", "invite"], &["--replace=1"])?;
    ensure_contains(&error, "no quorum: start or reconnect the other voters")?;
    ensure_contains(&error, "help LostQuorum")?;
    second.start(&[]).await?;
    join(&sixth, &third.retry_cli(&["cluster", "invite"], &["--replace=1"]).await?, &address()?)?;
    sixth.start(&[]).await?;
    wait_for_members(&third, &[(2, true), (3, true), (5, false), (6, true)]).await?;
    // The new node has received the new key.
    join(&new_host(&pool, "seventh")?, &invite(&sixth, &[])?[0], &address()?).map(drop)
}
