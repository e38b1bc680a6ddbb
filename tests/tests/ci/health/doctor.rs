//! Tests of `raftpool doctor` on stopped and running nodes, and of notifications to a supervisor.

use std::net::TcpListener;
use std::os::unix::net::UnixDatagram;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{DEADLINE, Pool, executable};
use raftpool_tests::scenario::hashing_options;
use raftpool_tests::wait;
use serde_json::Value;

/// Runs `doctor` and returns its findings and exit code.
fn run_doctor(pool: &Pool, environment: &[(&str, &str)]) -> Result<(Vec<Value>, Option<i32>)> {
    let output = Command::new(executable()?)
        .args(["doctor", "--output", "json"])
        .arg(pool.config_file())
        .envs(environment.iter().copied())
        .output()?;
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let findings = serde_json::from_slice(&output.stdout).context(stderr)?;
    Ok((findings, output.status.code()))
}

fn severity(findings: &[Value], subject: &str) -> Result<String> {
    let finding = findings.iter().find(|finding| finding["subject"] == subject);
    let finding = finding.with_context(|| format!("no {subject} in {findings:?}"))?;
    Ok(finding["severity"].as_str().unwrap_or_default().to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_checks_running_and_stopped_nodes() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.control("produce_blocks", serde_json::json!({"count": 2})).await?;
    let healthy = wait::until("the doctor finds all well", DEADLINE, || async {
        let (findings, _) = run_doctor(&pool, &[])?;
        let parts = ["cluster", "daemon", "wallet"].map(|part| severity(&findings, part));
        let is_healthy = parts.into_iter().all(|found| found.is_ok_and(|level| level == "fine"));
        Ok(is_healthy.then_some(findings))
    });
    let findings = healthy.await?;
    let clock = findings.iter().find(|finding| finding["subject"] == "clock");
    ensure!(clock.is_some_and(|clock| clock["is_note"] == true), "no block arrives: {clock:?}");
    ensure!(severity(&findings, "api.listen").is_err(), "its own port is not taken by others");
    ensure!(severity(&findings, "settings").is_err(), "{findings:?}");
    let (findings, _) = run_doctor(&pool, &[("RAFTPOOL__SETTINGS__PPLNS_FEE_BPS", "250")])?;
    ensure!(severity(&findings, "settings")? == "warning");
    pool.node.run_cli(&["payout", "pause"], &["--reason", "an audit"])?;
    // The node caches the status that `doctor` reads.
    wait::until_ok("the pause is a warning", || async {
        let (findings, code) = run_doctor(&pool, &[])?;
        ensure!(severity(&findings, "payouts")? == "warning" && code == Some(1), "{findings:?}");
        Ok(())
    })
    .await?;

    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    let (findings, _) = run_doctor(&pool, &[])?;
    for subject in ["stratum.listen", "api.listen", "disk speed", "daemon", "wallet"] {
        ensure!(severity(&findings, subject)? != "problem", "{subject}: {findings:?}");
    }
    let config = pool.config_file();
    let output = run(&["doctor".as_ref(), config.as_os_str()])?;
    let printed = String::from_utf8(output.stdout)?;
    ensure_contains(&printed, "note     node: not running")?;
    ensure_contains(&printed, "fine     daemon: ")
}

#[tokio::test(flavor = "multi_thread")]
async fn status_commands_do_not_need_the_wallet_password() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    // Under systemd, only the node can read the password file.
    let missing_password = ("RAFTPOOL__WALLET__PASSWORD_FILE", "\"/nowhere/secret\"");
    let run_command = |args: &[&str]| {
        let mut command = Command::new(executable()?);
        let command = command.args(args).arg(pool.config_file());
        anyhow::Ok(command.envs([missing_password]).output()?)
    };
    for args in [["payout", "status"], ["node", "status"], ["ledger", "verify"]] {
        let output = run_command(&args)?;
        ensure!(output.status.success(), "{args:?}: {output:?}");
    }
    let (findings, code) = run_doctor(&pool, &[missing_password])?;
    ensure!(code == Some(2) && severity(&findings, "wallet")? == "problem");
    let checked = run_command(&["config", "check"])?;
    ensure!(checked.status.code() == Some(64), "{checked:?}");
    ensure_contains(&String::from_utf8(checked.stderr)?, "/nowhere/secret")
}

#[tokio::test(flavor = "multi_thread")]
async fn fatal_problems_are_listed_first_with_advice() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.stop_node().await;
    let taken = TcpListener::bind("127.0.0.1:0")?;
    let taken = format!("\"{}\"", taken.local_addr()?);
    let unreachable = format!("[\"http://{}\"]", free_address());
    let cases = [
        ("RAFTPOOL__API__LISTEN", taken.as_str(), "api.listen"),
        ("RAFTPOOL__DAEMON__URLS", unreachable.as_str(), "daemon"),
        ("RAFTPOOL__POOL__NETWORK", "\"testnet\"", "daemon"),
    ];
    for (variable, value, subject) in cases {
        let (findings, code) = run_doctor(&pool, &[(variable, value)])?;
        ensure!(code == Some(2), "{variable}: {findings:?}");
        let first = &findings[0];
        ensure!(first["severity"] == "problem" && first["subject"] == subject, "{first}");
        ensure!(first["advice"].as_str().is_some_and(|advice| !advice.is_empty()), "{first}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_receives_ready_watchdog_and_stopping() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    pool.stop_node().await;
    let path = pool.directory().join("notify");
    let socket = UnixDatagram::bind(&path)?;
    // The socket queues only a few datagrams, and the node blocks when it is full.
    let (sender, messages) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let mut buffer = [0; 1_024];
        while let Ok(length) = socket.recv(&mut buffer) {
            let _ = sender.send(String::from_utf8_lossy(&buffer[..length]).into_owned());
        }
    });
    let path = path.to_str().context("a path in UTF-8")?;
    let environment = [("NOTIFY_SOCKET", path), ("WATCHDOG_USEC", "200000")];
    pool.start_node(&environment).await?;
    let mut received = String::new();
    let mut wait_for = |expected: &str| -> Result<()> {
        while !received.contains(expected) {
            let message: String = messages
                .recv_timeout(DEADLINE)
                .with_context(|| format!("no {expected}: {received}"))?;
            received += &message;
        }
        received.clear();
        Ok(())
    };
    wait_for("READY=1")?;
    for _ in 0..3 {
        wait_for("WATCHDOG=1")?;
    }
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    wait_for("STOPPING=1")
}

#[test]
fn config_init_writes_a_valid_file_and_never_overwrites() -> Result<()> {
    const ADDRESS: &str = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("raftpool.toml");
    let file = file.to_str().context("a path in UTF-8")?;
    let cluster_args =
        ["--cluster-address", "node-2.pool.example:5078", "--peer", "node-1.pool.example:5078"];
    let args =
        ["config", "init", "member", "--id", "2", "--pool-address", ADDRESS, "--output", file];
    let args: Vec<_> = args.iter().chain(&cluster_args).copied().collect();
    let written = run(&args)?;
    ensure!(written.status.success(), "{written:?}");
    ensure_contains(&String::from_utf8(written.stdout)?, "raftpool cluster issue 2")?;
    let before = std::fs::read(file)?;
    let again = run(&[&args[..], &["--daemon", "http://127.0.0.1:1"]].concat())?;
    ensure!(!again.status.success() && std::fs::read(file)? == before, "{again:?}");
    ensure_contains(&String::from_utf8(again.stderr)?, "never overwritten")?;
    let checked = run(&["config", "check", file])?;
    ensure_contains(&String::from_utf8(checked.stdout)?, "is valid: node 2 of a mainnet pool")?;

    let edge = ["config", "init", "edge", "--pool-address", ADDRESS];
    let incomplete = run(&edge)?;
    ensure_contains(&String::from_utf8(incomplete.stderr)?, "--cluster-address")?;
    let wallet = [&edge[..], &cluster_args, &["--wallet", "http://127.0.0.1:8081"]].concat();
    ensure_contains(&String::from_utf8(run(&wallet)?.stderr)?, "an edge node sends no payouts")
}

#[test]
fn man_pages_and_completions_cover_subcommands() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let target = directory.path().to_str().context("a path in UTF-8")?;
    ensure!(run(&["man", target])?.status.success());
    for page in ["raftpool.1", "raftpool-cluster-add.1", "raftpool-doctor.1"] {
        let text = std::fs::read_to_string(directory.path().join(page))?;
        ensure_contains(&text, ".TH raftpool")?;
    }
    for shell in ["bash", "zsh", "fish"] {
        let output = run(&["completions", shell])?;
        ensure_contains(&String::from_utf8(output.stdout)?, "doctor")?;
    }
    Ok(())
}
