//! A daemon that passes on a bootstrap node's responses, and accepts no block.

use anyhow::{Result, ensure};
use raftpool_monero_chain::Failure;
use raftpool_monero_chain::regtest::{self, RegtestDaemon};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::wait;

use crate::fixtures::health::{run_command, wait_until_serving};

#[tokio::test(flavor = "multi_thread")]
async fn daemon_with_a_bootstrap_node_counts_as_not_synchronized() -> Result<()> {
    if !RegtestDaemon::can_bootstrap().await {
        // The fault cannot occur with this release.
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let root = directory.path();
    let stranger = RegtestDaemon::start(&root.join("stranger")).await?;
    let blocks = stranger.generate(12, &regtest::address(0)).await?;
    let mut daemon = RegtestDaemon::start_bootstrapping(&root.join("daemon"), &stranger).await?;

    let evidence = daemon.client().block_status(blocks[0], 1).await;
    ensure!(
        evidence.as_ref().is_err_and(|error| error.failure == Failure::Bootstrapping),
        "settlement would rely on the stranger: {evidence:?}"
    );

    let node = NodeProcess::new("node", root, Vec::new())?;
    configure(&node, &daemon)?;
    node.start(&[]).await?;
    for command in ["status", "doctor"] {
        wait::until_ok("the cause is reported", || async {
            let (code, wrapped) = run_command(&node, &[command], &[])?;
            ensure!(code != 0, "{wrapped}");
            let cause = "is not synchronized, and passes on the responses of a bootstrap node";
            ensure_contains(&Vec::from_iter(wrapped.split_whitespace()).join(" "), cause)
        })
        .await?;
    }
    ensure!(node.api("/api/v1/pool").await?["node"]["template"].is_null(), "the node has a job");

    daemon.restart().await?;
    daemon.generate(1, &regtest::address(0)).await?;
    wait_until_serving(&node).await
}

fn configure(node: &NodeProcess, daemon: &RegtestDaemon) -> Result<()> {
    let (file, login) = (node.config_file(), daemon.login());
    std::fs::write(file.with_file_name("daemon-password"), &login.password)?;
    let command = format!(
        "config init single --network regtest --pool-address {} --daemon {}",
        regtest::address(1),
        daemon.url()
    );
    let generated = run_cli(&Vec::from_iter(command.split(' ')))?
        .replace("[::]:3333", "127.0.0.1:0")
        .replace("0.0.0.0:3333", "127.0.0.1:0")
        .replace("127.0.0.1:8000\"", "127.0.0.1:0\"");
    let rest = format!(
        "[options]\nrandomx_mode = \"light\"\ndaemon_username = {:?}\n\
         daemon_password_file = \"daemon-password\"\n[health]\nlisten = \"127.0.0.1:0\"\n",
        login.username
    );
    Ok(std::fs::write(file, generated + &rest)?)
}
