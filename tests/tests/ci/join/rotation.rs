//! Removes a host that has the CA key, which the leader's rotation makes useless, and interrupts a
//! rotation.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{cli_error, ensure_contains, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::wait;
use tokio::time::Instant;

use super::certificates::{ROTATE, STATUS, issue_arguments, path, printed, start_three_voters};
use crate::fixtures::health::wait_until_serving;
use crate::fixtures::join::{
    LIST, PATIENT, address, invite, join, new_host, start_cluster, wait_for_members,
};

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
    second.start(&PATIENT).await?;
    third.start(&PATIENT).await?;
    wait_for_members(&pool.node, &[(1, true), (2, true), (3, true), (4, false)]).await?;
    // Node 4 has not started and would miss the new CA, so the rotation is rejected.
    ensure_contains(&pool.node.cli_error(ROTATE, &[])?, "`raftpool cluster remove 4`")?;

    // A removed node stops cleanly, and the command names the secrets to replace.
    fourth.start(&PATIENT).await?;
    fourth.wait_for_probe("/readyz?for=stratum", 200).await?;
    let removed = second.run_cli(&["cluster", "remove"], &["4"])?;
    for part in ["node 4 was removed", "move-wallet", "wallet.password_file"] {
        ensure_contains(&removed, part)?;
    }
    ensure!(fourth.exit_code().await? == Some(0), "{}", fourth.log());
    ensure!(!fourth.log().contains("fatal"), "{}", fourth.log());

    // The rotation waits for the open invitation and then for node 1, also under another leader.
    wait_for_problem(&third, &["status"]).await?;
    ensure_contains(&removed, "still works, because a rotation would cancel the open invitations")?;
    pool.node.kill().await;
    let listed = third.retry_cli(LIST, &[]).await?;
    let id = listed.lines().nth(1).and_then(|row| row.split_whitespace().next());
    third.retry_cli(&["cluster", "invitation", "cancel"], &[id.context("no invitation")?]).await?;
    wait_for_problem(&second, &["doctor"]).await?;
    mine_until_rotated(&third, &pool.node).await?;

    // The removed host's key can no longer certify a node, but a member's key can.
    let path = |name: &str| pool.directory().join(name).display().to_string();
    let certificates = path("fourth/certificates");
    let issue = |ca: &str| run_cli(&["cluster", "issue", "5", "--ca", ca, "--out", &certificates]);
    issue(&certificates)?;
    std::fs::remove_dir_all(path("fourth/data"))?;
    fourth.replace_in_config("id = 4", "id = 5")?;
    fourth.start(&PATIENT).await?;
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
    second.start(&PATIENT).await?;
    let replacement = third.retry_cli(&["cluster", "invite"], &["--replace=1"]).await?;
    join(&sixth, &replacement, &address()?)?;
    sixth.start(&PATIENT).await?;
    wait_for_members(&third, &[(2, true), (3, true), (5, false), (6, true)]).await?;
    rotate_after_replacement(&sixth, &replacement, &pool.directory().join("data/ca")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_rotation_is_finished_by_the_next_leader() -> Result<()> {
    let (pool, second, third) = start_three_voters().await?;
    // Node 3 cannot store the new CA while a file has the name of its directory.
    let file = path(&third, "data/ca");
    std::fs::write(&file, "")?;
    ensure_contains(&pool.node.cli_error(ROTATE, &[])?, "cannot finish the rotation")?;
    std::fs::remove_file(&file)?;
    second.retry_cli(&["cluster", "transfer"], &["2"]).await?;
    wait::until_ok("the CA is rotated", || async {
        ensure_contains(&third.run_cli(&["pool", "history"], &[])?, "rotated to CA")
    })
    .await?;
    third.retry_cli(STATUS, &[]).await?;
    invite(&third, &[]).map(drop)
}

async fn wait_for_problem(node: &NodeProcess, command: &[&str]) -> Result<()> {
    wait::until_ok("the old key is a problem", || async {
        let text = Vec::from_iter(printed(node, command)?.split_whitespace()).join(" ");
        ensure_contains(&text, "a removed or restricted node may still have the CA key")
    })
    .await
}

/// Starts the last member that the rotation waits for. No share may be rejected meanwhile.
async fn mine_until_rotated(node: &NodeProcess, absent: &NodeProcess) -> Result<()> {
    wait_until_serving(node).await?;
    let mut miner = node.connect_miner(MINERS[0], "rig", "d=1").await?;
    absent.start(&PATIENT).await?;
    let deadline = Instant::now() + DEADLINE;
    while !node.run_cli(&["pool", "history"], &[])?.contains("rotated to CA") {
        ensure!(Instant::now() < deadline, "the CA is not rotated");
        miner.submit_and_wait(1).await?;
    }
    ensure!(miner.accepted > 0 && miner.rejected.is_empty(), "{:?}", miner.rejected);
    node.retry_cli(STATUS, &[]).await.map(drop)
}

/// The replaced host has the CA in `replaced`, and `node` has taken its place.
async fn rotate_after_replacement(node: &NodeProcess, used: &str, replaced: &Path) -> Result<()> {
    // A repeated join waits for the rest of the replacement.
    ensure_contains(&node.retry_cli(&["cluster", "join"], &[used]).await?, "is a voter")?;
    ensure_contains(&cli_error(&issue_arguments(replaced, node, "6"))?, "replaced by a rotation")?;
    // The new node has received the new key. An operator's rotation cancels open invitations.
    invite(node, &[])?;
    let peer = node.addresses().and_then(|it| it.peer).context("no listener")?;
    ensure_contains(&node.run_cli(ROTATE, &[])?, &format!("- node 6 at {peer}"))?;
    ensure_contains(&node.run_cli(LIST, &[])?, "no unused invitations")
}
