//! Common deployment configurations.

use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{DEADLINE, Pool};
use raftpool_tests::scenario::{audit_payouts, find_block, hashing_options, mine_until_paid};
use raftpool_tests::wait;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::process::Command;

use super::{alert, status, wait_until_serving};

#[tokio::test(flavor = "multi_thread")]
async fn a_daemon_behind_https_and_basic_authentication_is_used() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.control("produce_blocks", json!({"count": 2})).await?;
    let directory = pool.directory().display().to_string();
    let (pem, config) = (format!("{directory}/proxy.pem"), format!("{directory}/proxy.cfg"));
    let key = rcgen::KeyPair::generate()?;
    let certificate = rcgen::CertificateParams::new(["127.0.0.1".to_owned()])?.self_signed(&key)?;
    std::fs::write(&pem, certificate.pem() + &key.serialize_pem())?;
    let (front, daemon) = (free_address(), pool.network.addresses.daemon.clone());
    let upstream = daemon.trim_start_matches("http://");
    let text = format!(
        "userlist pools\n user pool insecure-password p@ss\n\
         listen daemon\n mode http\n bind {front} ssl crt {pem}\n\
         timeout client 1m\n timeout server 1m\n timeout connect 5s\n\
         http-request auth unless {{ http_auth(pools) }}\n server daemon {upstream}\n"
    );
    std::fs::write(&config, text)?;
    let mut proxy = Command::new("haproxy");
    proxy.args(["-db", "-n", "100", "-f", &config]).stdin(Stdio::null());
    let started = proxy.kill_on_drop(true).spawn();
    let _proxy = started.context("start haproxy; `make test-tools` installs it")?;
    wait::until("the proxy listens", DEADLINE, || async {
        Ok(TcpStream::connect(front).await.ok())
    })
    .await?;

    let mut restart = async |password: &str| {
        pool.stop_node().await;
        let url = format!("https://pool:{password}@{front}");
        let variables = [("RAFTPOOL__DAEMON__URLS", url.as_str()), ("SSL_CERT_FILE", &pem)];
        pool.start_node(&variables).await?;
        match password {
            "wrong" => {
                alert(&pool.node, "DaemonUnhealthy").await?;
                ensure_contains(&status(&pool.node)?["problems"].to_string(), "401")
            }
            _ => wait_until_serving(&pool.node).await,
        }
    };
    restart("wrong").await?;
    restart("p%40ss").await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 1);
    let shown = pool.node_log() + &pool.api("/api/v1/pool").await?.to_string();
    ensure_contains(&shown, &format!("wss://{front}"))?;
    ensure!(!shown.contains("p%40ss") && !shown.contains("p@ss"));
    Ok(())
}
