//! A stranger learns nothing private from any kind of node, whatever fails (guarantee P20).
//!
//! Every private address starts with `127.77.`, and every path, secret and server's error contains
//! `canary`.

mod bucket;
pub(super) mod shared_address;
mod visitor;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use raftpool_testkit::free_address;
use raftpool_tests::account::{KEY_FILE, create_key_file};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::remote::write_passphrase;
use raftpool_tests::scenario::{PoolView, find_block, hashing_options};
use raftpool_tests::wait;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use crate::fixtures::join::{PATIENT, invite, wait_for_members};
use visitor::{Rig, Visitor};

const NODE: Ipv4Addr = Ipv4Addr::new(127, 77, 0, 1);
const DAEMON_AND_WALLET: Ipv4Addr = Ipv4Addr::new(127, 77, 0, 2);
const BUCKET: Ipv4Addr = Ipv4Addr::new(127, 77, 0, 3);
const MAIL: Ipv4Addr = Ipv4Addr::new(127, 77, 0, 4);

const BUCKET_RESPONSE: &str = "HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n\
    <Error><Code>AccessDenied</Code><Message>canary.internal denies it</Message></Error>";
const MAIL_RESPONSE: &str = "554 canary.internal [127.77.0.4] is closed\r\n";

/// Lets the test play a proxy, so that the visitor has a public address.
const PROXY: [(&str, &str); 2] = [
    ("RAFTPOOL__API__PROXIED_FROM", "127.0.0.1/32"),
    ("RAFTPOOL__API__REQUESTS_PER_MINUTE_PER_IP_MAX", "0"),
];

#[tokio::test(flavor = "multi_thread")]
async fn no_node_shows_a_stranger_anything_private_while_its_services_fail() -> Result<()> {
    let directory = tempfile::Builder::new().prefix("canary").tempdir()?;
    let root = directory.path();
    std::fs::write(root.join("wallet-password"), "canary-wallet-password")?;
    let options = PoolOptions { network_host: DAEMON_AND_WALLET.into(), ..hashing_options() };
    let network = SimulatedNetwork::start(root, &options).await?;
    network.produce_blocks(2).await?;
    let mut visitor = Visitor::new()?;

    let first = new_node(root, "first")?;
    std::fs::write(first.config_file(), smallest_file(&network))?;
    first.start(&[]).await?;
    first.wait_for_probe("/readyz", 200).await?;
    visitor.visit(&first).await?;
    set_running(&network, "wallet", false).await?;
    find_block(PoolView { network: &network, node: &first }).await?;
    wait_for_wallet_error(&network, &first).await?;
    visitor.visit(&first).await?;
    fail_daemon(&network, &visitor, &[&first]).await?;

    ensure!(first.stop().await);
    first.append_to_config(&failing_services(root).await?)?;
    first.start(&[]).await?;
    visitor.register(&first).await?;
    fail_bucket_and_mail(&visitor, &[&first]).await?;

    let [learner, mining_only] = form_cluster(root, &network, &first).await?;
    let nodes = [&first, &learner, &mining_only];
    wait_for_wallet_error(&network, &first).await?;
    // The site's metrics and readiness have the details now, and nothing else may.
    visitor.skip_diagnostics_of(&learner);
    fail_bucket_and_mail(&visitor, &[&first, &learner]).await?;
    visitor.visit(&mining_only).await?;
    fail_daemon(&network, &visitor, &nodes).await?;
    first.kill().await;
    learner.wait_for_probe("/readyz?for=stratum", 503).await?;
    tokio::try_join!(visitor.visit(&learner), visitor.visit(&mining_only)).map(drop)
}

fn new_node(root: &Path, name: &str) -> Result<NodeProcess> {
    let directory = root.join(name);
    std::fs::create_dir(&directory)?;
    let environment = PROXY.map(|(name, value)| (name.to_owned(), value.to_owned()));
    NodeProcess::new(name, &directory, environment.into())
}

/// Has only the required keys, a wallet, and free ports.
fn smallest_file(network: &SimulatedNetwork) -> String {
    let (addresses, password_file) = (&network.addresses, network.password_file());
    format!(
        "[pool]\nnetwork = \"devnet\"\naddress = {:?}\n[node]\ndata_directory = \"data\"\n\
         [daemon]\nurls = [{:?}]\n\
         [wallet]\nurl = {:?}\nusername = \"pool\"\npassword_file = {password_file:?}\n\
         [stratum]\nlisten = [\"{NODE}:0\"]\n[api]\nlisten = \"127.0.0.1:0\"\n\
         [health]\nlisten = \"{NODE}:0\"\n",
        addresses.pool_address, addresses.daemon, addresses.wallet
    )
}

/// Returns the sections for accounts, and for a mail relay and a bucket that reject everything.
async fn failing_services(root: &Path) -> Result<String> {
    create_key_file(root)?;
    let (key_file, secret) = (root.join(KEY_FILE), root.join("secret"));
    std::fs::write(&secret, "canary-secret")?;
    let passphrase = write_passphrase(root)?;
    let bucket = serve_error(BUCKET, BUCKET_RESPONSE).await?;
    let mail_port = serve_error(MAIL, MAIL_RESPONSE).await?.port();
    Ok(format!(
        "[accounts]\nkey_file = {key_file:?}\nurl = \"https://pool.example\"\nhashing_nice = 0\n\
         [notifications.mail]\nhost = \"{MAIL}\"\nport = {mail_port}\nfrom = \"pool@pool.example\"\n\
         username = \"canary-user\"\npassword_file = {secret:?}\n\
         [backup]\ndirectory = \"backups\"\n\
         [backup.remote]\nurl = \"http://{bucket}\"\nbucket = \"canary-bucket\"\n\
         key_id = \"canary-key\"\nsecret_key_file = {secret:?}\n{passphrase}"
    ))
}

/// Sends `response` on every connection.
async fn serve_error(ip: Ipv4Addr, response: &'static str) -> Result<SocketAddr> {
    let listener = TcpListener::bind((ip, 0)).await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                // An HTTP client speaks first.
                if response.starts_with("HTTP") {
                    stream.read_u8().await?;
                }
                stream.write_all(response.as_bytes()).await?;
                stream.shutdown().await?;
                stream.read_to_end(&mut Vec::new()).await
            });
        }
    });
    Ok(address)
}

/// Makes `first` the only voter of a cluster. Returns a learner that serves diagnostics, and a
/// mining-only node.
async fn form_cluster(
    root: &Path,
    network: &SimulatedNetwork,
    first: &NodeProcess,
) -> Result<[NodeProcess; 2]> {
    let address = || format!("--address={NODE}:{}", free_address().port());
    let daemon = format!("--daemon={}", network.addresses.daemon);
    let join = |name, invitations: Vec<String>| {
        let node = new_node(root, name)?;
        node.run_cli(&["cluster", "join"], &[&invitations[0], &address(), &daemon, "--no-start"])?;
        anyhow::Ok(node)
    };
    let invitations = invite(first, &[&address()])?;
    ensure!(first.stop().await);
    first.start(&PATIENT).await?;
    let learner = join("learner", invitations)?;
    learner.start(&[("RAFTPOOL__API__SERVES_DIAGNOSTICS", "true")]).await?;
    let mining_only = join("mining-only", invite(first, &["--mining-only"])?)?;
    mining_only.start(&[]).await?;
    wait_for_members(first, &[(1, true), (2, false), (3, false)]).await?;
    Ok([learner, mining_only])
}

async fn set_running(network: &SimulatedNetwork, program: &str, is_running: bool) -> Result<()> {
    network.control(program, json!({"on": is_running})).await.map(drop)
}

/// Advances the chain until the operator reads the wallet's address in an error.
async fn wait_for_wallet_error(network: &SimulatedNetwork, leader: &NodeProcess) -> Result<()> {
    let wallet = network.addresses.wallet.trim_start_matches("http://");
    wait::until_ok("the operator sees the wallet's error", || async {
        network.produce_blocks(1).await?;
        ensure_contains(&leader.payout_condition().await?, wallet)
    })
    .await
}

async fn fail_daemon(
    network: &SimulatedNetwork,
    visitor: &Visitor,
    nodes: &[&NodeProcess],
) -> Result<()> {
    try_join_all(nodes.iter().map(|node| node.wait_for_probe("/readyz?for=stratum", 200))).await?;
    let rigs = try_join_all(nodes.iter().map(|node| Rig::connect(node))).await?;
    set_running(network, "daemon", false).await?;
    for rig in rigs {
        ensure_contains(&rig.read_until_closed().await?, "no current jobs")?;
    }
    try_join_all(nodes.iter().map(|node| visitor.visit(node))).await?;
    set_running(network, "daemon", true).await
}

async fn fail_bucket_and_mail(visitor: &Visitor, nodes: &[&NodeProcess]) -> Result<()> {
    for node in nodes {
        let seen = node.log().len();
        // The command reports that it cannot copy the backup.
        run(&[Path::new("backup"), Path::new("create"), &node.config_file()])?;
        visitor.request_mail(node).await?;
        wait::until_ok("the operator sees both errors", || async {
            let log = node.log();
            ensure_contains(&log[seen..], "AccessDenied")?;
            ensure_contains(&log[seen..], MAIL_RESPONSE.trim_end())
        })
        .await?;
        visitor.visit(node).await?;
    }
    Ok(())
}
