//! A node's process environment: signals, its log reader, its file limit and its data volume.
//! Also covers common deployment configurations.

use std::io::{Read, Write};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions, executable};
use raftpool_tests::remote::write_passphrase;
use raftpool_tests::scenario::{audit_payouts, find_block, hashing_options, mine_until_paid};
use raftpool_tests::wait;
use rustix::process::{Pid, Signal, kill_process};
use tokio::net::TcpStream;
use tokio::process::Command;

use crate::fixtures::health::{alert, run_command, status, wait_until_serving};

const FILES: usize = 600;

/// Returns a command for the pool's node with a limit of [`FILES`]. It needs more than any system
/// allows, so that even root cannot raise the limit.
fn with_few_files(pool: &Pool, command: &str) -> Result<Command> {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit -n {FILES} && exec \"$@\""), "sh"]);
    shell.arg(executable()?).arg(command).arg(pool.config_file());
    shell.env("RAFTPOOL__STRATUM__CONNECTIONS_MAX", "4000000000");
    shell.stdin(Stdio::null()).kill_on_drop(true);
    Ok(shell)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_serves_despite_an_unread_log_a_low_file_limit_and_sighup() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let doctor = with_few_files(&pool, "doctor")?.output().await?;
    ensure_contains(
        &String::from_utf8(doctor.stdout)?,
        "the limit is 600, but must be 4000009072",
    )?;

    let (mut reader, writer) = std::io::pipe()?;
    let mut filler = writer.try_clone()?;
    std::thread::spawn(move || filler.write_all(&vec![b'\n'; 2 << 20]));
    let mut run = with_few_files(&pool, "run")?;
    run.arg("--addresses-file").arg(pool.node.addresses_file()).stderr(writer);
    let mut node = run.spawn()?;
    drop(run);
    let pid = Pid::from_raw(node.id().context("no process")?.try_into()?).context("no process")?;
    wait_until_serving(&pool.node).await?;
    let mut miner = pool.node.connect_miner(MINERS[0], "rig", "x").await?;
    miner.submit_and_wait(1).await?;

    kill_process(pid, Signal::HUP)?;
    let _ = raftpool_server::system::raise_open_file_limit(2 * FILES as u64);
    let mut crowd = Vec::new();
    for _ in 0..FILES {
        crowd.push(TcpStream::connect(pool.stratum()).await?);
    }
    miner.submit_and_wait(1).await?;
    ensure!(miner.accepted == 2, "{:?}", miner.rejected);
    pool.node.run_cli(&["node", "status"], &[])?;

    let reading = tokio::task::spawn_blocking(move || {
        let mut log = String::new();
        reader.read_to_string(&mut log).map(|_| log.replace('\n', ""))
    });
    drop(crowd);
    kill_process(pid, Signal::TERM)?;
    ensure!(tokio::time::timeout(DEADLINE, node.wait()).await??.success());
    let log = reading.await??;
    ensure!(!log.contains("Too many open files"), "{log}");
    ensure_contains(&log, "connections_max=300 api_connections_max=75 event_streams_max=38")?;
    ensure_contains(&log, "ignoring SIGHUP")?;
    ensure!(log.ends_with("stopped"), "the last lines were lost: {log}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_with_backups_creates_no_pool_in_an_empty_directory() -> Result<()> {
    let remote = tempfile::tempdir()?;
    let sections = format!(
        "[backup]\ndirectory = \"backups\"\n[backup.remote]\ndirectory = {:?}\n{}",
        remote.path(),
        write_passphrase(remote.path())?
    );
    let mut pool = Pool::start(PoolOptions { sections, ..PoolOptions::default() }).await?;
    pool.node
        .wait_for_metric("raftpool_backup_copied_timestamp_seconds", |value| value > 0.0)
        .await?;
    pool.stop_node().await;
    let root = pool.directory().to_owned();
    std::fs::rename(root.join("data"), root.join("volume"))?;
    std::fs::create_dir(root.join("data"))?;

    let (code, printed) = run_command(&pool.node, &["run"], &["--exit-on-stdin-close"])?;
    ensure!(code == 64, "{printed}");
    ensure_contains(&printed, "backups has backups of one; mount the data directory's volume")?;
    ensure_contains(&run_command(&pool.node, &["doctor"], &[])?.1, "PROBLEM  data directory")?;
    std::fs::remove_dir_all(root.join("backups"))?;
    let printed = pool.node.start_expecting_failure().await?;
    ensure_contains(&printed, &remote.path().display().to_string())?;

    // This fails unless the directory is still empty, as a restore requires.
    std::fs::rename(root.join("volume"), root.join("data"))?;
    pool.start_node(&[]).await?;
    ensure!(pool.node_log().matches("created a new pool").count() == 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_daemon_behind_https_and_basic_authentication_is_used() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;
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
