//! Follows the advice of `cluster join`'s errors to success.

use std::fs::{self, File};
use std::net::SocketAddr;

use anyhow::{Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::{self, ensure_contains};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::executable;
use raftpool_tests::wait;
use tokio::net::{TcpListener, TcpStream};
use tokio::process::{Child, Command};

use crate::fixtures::join::{
    address, invite, join, members, new_host, start_cluster, wait_for_members,
};

const JOIN: &[&str] = &["cluster", "join"];

/// Runs `cluster join` in the foreground, and returns once it reports success.
async fn join_and_run(host: &NodeProcess, options: &[&str]) -> Result<Child> {
    let path = host.config_file().with_file_name("join.log");
    let log = File::create(&path)?;
    let mut command = Command::new(executable()?);
    command.args(JOIN).arg(host.config_file()).args(options);
    let child = command.stdout(log.try_clone()?).stderr(log).kill_on_drop(true).spawn()?;
    let has_joined = || async { ensure_contains(&fs::read_to_string(&path)?, "has joined") };
    wait::until_ok("the node joins", has_joined).await?;
    Ok(child)
}

/// Forwards a new port to `target`, as NAT does, and returns its address.
async fn forward_to(target: SocketAddr) -> Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    tokio::spawn(async move {
        while let Ok((mut inbound, _)) = listener.accept().await {
            tokio::spawn(async move {
                let mut outbound = TcpStream::connect(target).await?;
                tokio::io::copy_bidirectional(&mut inbound, &mut outbound).await
            });
        }
    });
    Ok(address)
}

#[tokio::test(flavor = "multi_thread")]
async fn address_must_lead_to_the_joining_host() -> Result<()> {
    let inviter = free_address();
    let (pool, invitations) = start_cluster(&inviter.to_string()).await?;
    let invitation = invitations[0].as_str();
    let host = new_host(&pool, "second")?;
    let file = host.config_file().display().to_string();
    let unspecified = format!("--address=0.0.0.0:{}", inviter.port());
    for arguments in [&["invite", &file][..], &["join", &file, invitation]] {
        let output = command::run(&[&["cluster"], arguments, &[&unspecified]].concat())?;
        ensure_contains(&String::from_utf8(output.stderr)?, "use this host's name or IP address")?;
    }
    let inner = free_address();
    let listen = format!("--listen={inner}");
    let of_inviter = format!("--address=localhost:{}", inviter.port());
    let error = host.cli_error(JOIN, &[invitation, &of_inviter, &listen, "--no-start"])?;
    ensure_contains(&error, "the address leads to another process")?;
    ensure_contains(&error, "add `--listen` if the port is forwarded")?;
    ensure!(members(&pool.node).await? == [(1, true)]);

    let outer = forward_to(inner).await?;
    join_and_run(&host, &[invitation, "--address", &outer, &listen]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn join_is_resumed_and_repeated() -> Result<()> {
    let (pool, invitations) = start_cluster(&address()?).await?;
    let host = new_host(&pool, "second")?;
    let own = address()?;
    // Interrupted between the response and the first file.
    join(&new_host(&pool, "lost")?, &invitations[0], &own)?;
    let error = host.cli_error(JOIN, &[&invitations[0], "--address", &own])?;
    ensure_contains(&error, "already used by node 2; create another")?;
    let error = pool.node.cli_error(&["cluster", "invite"], &["--replace=2"])?;
    ensure_contains(&error, "omit `--replace`")?;

    let daemon = format!("http://{}", address()?);
    let wallet = format!("http://{}", address()?);
    let options = [&invitations[1], "--address", &own, "--daemon", &daemon, "--wallet", &wallet];
    let chain = &pool.network.addresses;
    for (wrong, correct) in [(&daemon, &chain.daemon), (&wallet, &chain.wallet)] {
        let error = host.cli_error(JOIN, &options)?;
        ensure_contains(&error, wrong)?;
        ensure_contains(&error, "repeat this command")?;
        host.replace_in_config(wrong, correct)?;
    }
    join_and_run(&host, &options).await?.kill().await?;
    let mut node = join_and_run(&host, &options).await?;
    // Node 2 was removed, and no invitation can be created during the rotation that follows.
    wait::until_ok("the CA is rotated", || async {
        ensure_contains(&pool.node.run_cli(&["pool", "history"], &[])?, "rotated to CA")
    })
    .await?;
    let unused = invite(&pool.node, &[])?.remove(0);
    for invitation in [&invitations[1], &unused] {
        ensure_contains(&host.run_cli(JOIN, &[invitation])?, "node 3 has joined")?;
    }
    wait_for_members(&pool.node, &[(1, true), (3, false)]).await?;

    node.kill().await?;
    ensure_contains(&host.cli_error(JOIN, &[&unused])?, "move the directory away")?;
    let data = host.config_file().with_file_name("data");
    fs::rename(&data, data.with_extension("old"))?;
    let _node = join_and_run(&host, &[&unused]).await?;
    wait_for_members(&pool.node, &[(1, true), (4, false)]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_configuration_takes_the_id_from_the_certificate() -> Result<()> {
    let inviter = address()?;
    let (pool, invitations) = start_cluster(&inviter).await?;
    let host = new_host(&pool, "second")?;
    let text = fs::read_to_string(pool.config_file())?.replace(&inviter, &address()?);
    let mut config: toml::Table = text.parse()?;
    config["node"] = toml::toml! { id = 7 data_directory = "data" }.into();
    fs::write(host.config_file(), config.to_string())?;
    let options = [&invitations[0], "--keep-config"];
    ensure_contains(&host.cli_error(JOIN, &options)?, "remove node.id")?;
    host.replace_in_config("id = 7\n", "")?;
    let before = fs::read(host.config_file())?;
    let _node = join_and_run(&host, &options).await?;
    ensure!(fs::read(host.config_file())? == before);
    wait_for_members(&pool.node, &[(1, true), (2, false)]).await
}
