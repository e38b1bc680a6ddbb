//! `raftpool demo` as a visitor uses it, with nothing but what it prints.

use std::fs::File;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::Visitor;
use raftpool_tests::cluster::free_address;
use raftpool_tests::command::{holds, tell};
use raftpool_tests::processes::{MINERS, executable};
use raftpool_tests::wait;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::process::{Child, Command};

/// The demo's miners hash for real, on cores that they share with other tests.
const DEADLINE: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread")]
async fn the_printed_urls_and_logins_survive_a_killed_node_and_a_restart() -> Result<()> {
    let root = tempfile::tempdir()?;
    let demo = Demo::start(root.path())?;
    demo.line_with("the sample account is ready").await?;
    demo.line_with("deposited 5 XEL into the bonus pool")
        .await?;
    demo.line_with("is your code").await?;
    for address in MINERS {
        demo.line_with(address).await?;
    }
    let mut miner = demo.log_in("/account   username").await?;
    check_sample_data(&mut miner).await?;
    let email = demo.line_with("New login as demo").await?;
    holds(&email, "email to demo@example.org")?;
    let port = miner.node.port();
    demo.line_with(&format!("http://localhost:{port}/account/security"))
        .await?;

    let mut owner = demo.log_in("/panel     username").await?;
    let killed = get(&mut miner, "/api/v1/pool").await?["node"]["id"].to_string();
    let directory = demo.directory.display().to_string();
    tell(&["demo", "kill", &killed, "--directory", &directory])?;
    wait::until("a response from another node", DEADLINE, || async {
        let pool = get(&mut miner.clone(), "/api/v1/pool").await?;
        let serving = pool["node"]["id"].to_string();
        Ok((serving != killed).then_some(()))
    })
    .await?;
    assert_eq!(miner.get("").await?.expect(200)?["name"], "demo");
    assert_eq!(owner.get("").await?.expect(200)?["role"], "owner");
    demo.stop().await?;

    let demo = Demo::start(root.path())?;
    let mut miner = demo.log_in("/account   username").await?;
    check_sample_data(&mut miner).await?;
    demo.stop().await
}

async fn check_sample_data(miner: &mut Visitor) -> Result<()> {
    let account = miner.get("").await?.expect(200)?;
    for address in MINERS {
        holds(&account["addresses"].to_string(), address)?;
    }
    let groups = miner.get("/groups").await?.expect(200)?;
    let groups = groups["items"].as_array().context("no groups")?;
    assert_eq!(groups.len(), 2);
    for group in groups {
        assert!(group["figures"]["shares"].as_u64() > Some(0), "{group}");
    }
    let contacts = miner.get("/contacts").await?.expect(200)?;
    assert_eq!(contacts["items"][0]["state"], "on");
    let pool = get(miner, "/api/v1/pool").await?;
    assert_eq!(pool["accounts"]["deposits_atomic"], "500000000");
    let series = get(miner, "/api/v1/pool/series?step=ten_minutes").await?;
    assert!(series["first_share_ms"].is_u64(), "{series}");
    Ok(())
}

async fn get(visitor: &mut Visitor, path: &str) -> Result<Value> {
    visitor.ask("GET", path, Value::Null).await?.expect(200)
}

/// A running demo. Its processes exit when it is dropped.
struct Demo {
    child: Child,
    directory: PathBuf,
    output: PathBuf,
}

impl Demo {
    fn start(root: &Path) -> Result<Self> {
        let (directory, output) = (root.join("demo"), root.join("output"));
        let file = File::create(&output)?;
        let child = Command::new(executable()?)
            .args(["demo", "--plain", "--load=25", "--directory"])
            .arg(&directory)
            // An unplanned election can leave the outcome of a setup step unknown.
            .env("RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS", "1000")
            // Requests to the demo's nodes must bypass a proxy; this one accepts no connection.
            .env("http_proxy", format!("http://{}", free_address()?))
            .env_remove("no_proxy")
            .env_remove("NO_PROXY")
            .stdin(Stdio::null())
            .stderr(file.try_clone()?)
            .stdout(file)
            .kill_on_drop(true)
            .spawn()?;
        Ok(Self {
            child,
            directory,
            output,
        })
    }

    /// Waits until the demo has printed a whole line that contains `text`.
    async fn line_with(&self, text: &str) -> Result<String> {
        wait::until(text, DEADLINE, || async {
            let printed = std::fs::read_to_string(&self.output)?;
            let mut lines = printed.split_inclusive('\n');
            let line = lines.find(|line| line.contains(text) && line.ends_with('\n'));
            let line = line.with_context(|| format!("the demo printed:\n{printed}"))?;
            Ok(Some(line.trim_end().to_owned()))
        })
        .await
    }

    /// Logs in with the URL, username and password of the line that contains `text`.
    async fn log_in(&self, text: &str) -> Result<Visitor> {
        let line = self.line_with(text).await?;
        let after = |label: &str| {
            let (_, rest) = line.split_once(label).context("incomplete login")?;
            anyhow::Ok(rest.split(['/', ',']).next().unwrap_or(rest).to_owned())
        };
        let port: u16 = after("http://localhost:")?.parse()?;
        let (name, password) = (after("username ")?, after("password ")?);
        let mut visitor = Visitor::new(SocketAddr::from(([127, 0, 0, 1], port)));
        visitor.log_in(&name, &password).await?.expect(201)?;
        Ok(visitor)
    }

    /// Presses Ctrl-C.
    async fn stop(mut self) -> Result<()> {
        let id = self.child.id().context("the demo has exited")?;
        let id = Pid::from_raw(id.try_into()?).context("invalid process ID")?;
        kill_process(id, Signal::INT)?;
        let status = tokio::time::timeout(DEADLINE, self.child.wait()).await??;
        ensure!(
            status.success(),
            "{}",
            std::fs::read_to_string(&self.output)?
        );
        Ok(())
    }
}
