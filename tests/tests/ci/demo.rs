//! Tests `raftpool demo` as a new user would, relying only on its printed output.

use std::fs::File;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::processes::{MINERS, executable};
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::process::{Child, Command};

/// Generous, because the demo's miners compute real hashes on cores shared with other tests.
const DEADLINE: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread")]
async fn the_printed_urls_and_logins_survive_a_killed_node_and_a_restart() -> Result<()> {
    let root = tempfile::tempdir()?;
    let demo = Demo::start(root.path(), &[], &[])?;
    demo.wait_for_line("the sample account is ready").await?;
    demo.wait_for_line("is your code").await?;
    for address in MINERS {
        demo.wait_for_line(address).await?;
    }
    let mut miner = demo.log_in("/account   user").await?;
    check_sample_data(&mut miner).await?;
    check_history(&demo, &mut miner).await?;
    let email = demo.wait_for_line("New login as demo").await?;
    ensure_contains(&email, "email to demo@example.org")?;
    let port = miner.node.port();
    demo.wait_for_line(&format!("http://localhost:{port}/account/settings")).await?;

    let mut owner = demo.log_in("/panel     user").await?;
    let killed = get(&mut miner, "/api/v1/pool").await?["node"]["id"].to_string();
    let directory = demo.directory.display().to_string();
    run_cli(&["demo", "kill", &killed, "--directory", &directory])?;
    wait::until_true("a response from another node", || async {
        let pool = get(&mut miner.clone(), "/api/v1/pool").await?;
        let serving = pool["node"]["id"].to_string();
        Ok(serving != killed)
    })
    .await?;
    assert_eq!(miner.get("").await?.expect(200)?["name"], "demo");
    assert_eq!(owner.get("").await?.expect(200)?["role"], "owner");
    demo.stop().await?;

    let demo = Demo::start(root.path(), &[], &[])?;
    demo.wait_for_line("are sample data").await?;
    let mut miner = demo.log_in("/account   user").await?;
    check_sample_data(&mut miner).await?;
    demo.stop().await
}

#[tokio::test(flavor = "multi_thread")]
async fn no_sample_data_gives_an_empty_pool() -> Result<()> {
    let root = tempfile::tempdir()?;
    let demo = Demo::start(root.path(), &["--no-sample-data"], &[])?;
    demo.wait_for_line("XEL paid").await?;
    let site = demo.address_in("site     http").await?;
    let http = reqwest::Client::builder().no_proxy().build()?;
    let response = http.get(format!("http://{site}/api/v1/pool")).send().await?;
    let pool: Value = response.json().await?;
    assert_eq!(pool["price"], Value::Null);
    assert_eq!(pool["accounts"]["deposits_atomic"], "0");
    assert!(pool["totals"]["miners"].as_u64() <= Some(2), "{pool}");
    assert!(!demo.directory.join("history").exists());
    demo.stop().await
}

/// Checks that the sample history is labelled and consistent, and that the running pool continues
/// it.
async fn check_history(demo: &Demo, browser: &mut TestBrowser) -> Result<()> {
    demo.wait_for_line("are sample data").await?;
    let branding = get(browser, "/api/v1/branding").await?;
    ensure_contains(&branding["announcement"].to_string(), "sample data")?;
    let pool = get(browser, "/api/v1/pool").await?;
    assert_eq!(pool["price"]["currency"], "USD");
    assert_eq!(pool["active"], json!({"miners": 5, "workers": 11}));
    let series = get(browser, "/api/v1/pool/series?step=hour").await?;
    let hours = series["items"].as_array().context("no hours")?;
    assert!(hours.len() >= 7 * 24, "the week has gaps: {series}");
    let now_ms = pool["node"]["now_ms"].as_u64().context("no time")?;
    let alice = get(browser, &format!("/api/v1/miners/{}", MINERS[0])).await?;
    assert_eq!(alice["workers"]["count"], 5);
    assert_eq!(alice["workers"]["offline"], 1);

    // The last sample payout is hours old. The running nodes settle the last sample blocks.
    let config = demo.directory.join("node-1/raftpool.toml");
    let config = config.display().to_string();
    wait::until_ok("a payout by the running pool", || async {
        demo.control("produce_blocks", json!({"count": 5})).await?;
        let payouts = get(&mut browser.clone(), "/api/v1/payouts?limit=1").await?;
        let payout = &payouts["items"][0];
        let is_new = payout["reserved_at_ms"].as_u64() > Some(now_ms - 3_600_000);
        ensure!(is_new && payout["status"] == "confirmed", "{payout}");
        let later = get(&mut browser.clone(), "/api/v1/pool").await?;
        let settled = later["totals"]["blocks_settled"].as_u64();
        ensure!(settled >= pool["totals"]["blocks"].as_u64(), "{later}");
        Ok(())
    })
    .await?;
    check_estimate(browser).await?;
    // At the history's difficulty, a block takes ten minutes.
    demo.control("auto_mine", json!({"every_ms": 2_000, "difficulty": 600})).await?;
    wait::until("a block by the running pool", DEADLINE, || async {
        let pool = get(&mut browser.clone(), "/api/v1/pool").await?;
        let started_ms = pool["node"]["started_at_ms"].as_u64().context("no start time")?;
        Ok(pool["last_block_found_at_ms"].as_u64().filter(|found_ms| *found_ms > started_ms))
    })
    .await?;
    wait::until_ok("a pool without findings", || async {
        let status = run_cli(&["cluster", "status", &config, "--output=json"])?;
        let status: Value = serde_json::from_str(&status)?;
        let mut findings = status["findings"].as_array().context("no list")?.iter();
        ensure!(findings.all(|it| it["severity"] == "info"), "{status}");
        Ok(())
    })
    .await?;
    wait::until_ok("a wallet that matches the ledger", || async {
        ensure_contains(&run_cli(&["payout", "reconcile", &config])?, "there is nothing to record")
    })
    .await?;
    ensure_contains(&run_cli(&["ledger", "verify", &config])?, "every invariant holds")
}

/// Checks that the daily estimate is about what the last day earned.
async fn check_estimate(browser: &mut TestBrowser) -> Result<()> {
    let path = format!("/api/v1/miners/{}", MINERS[0]);
    let estimate = get(browser, &path).await?["estimated_day_atomic"].take();
    let earned = get(browser, &format!("{path}/earnings")).await?["last_day_atomic"].take();
    let (estimate, earned) = atomic(&estimate).zip(atomic(&earned)).context("no amounts")?;
    ensure!((earned / 2..earned * 2).contains(&estimate), "{estimate} after earning {earned}");
    Ok(())
}

async fn check_sample_data(miner: &mut TestBrowser) -> Result<()> {
    let account = miner.get("").await?.expect(200)?;
    for address in MINERS {
        ensure_contains(&account["addresses"].to_string(), address)?;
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
    assert_ne!(pool["accounts"]["deposits_atomic"], "0");
    let series = get(miner, "/api/v1/pool/series?step=ten_minutes").await?;
    let intervals = series["items"].as_array().context("no intervals")?;
    assert!(intervals.len() >= 143, "the last day has gaps: {series}");
    Ok(())
}

async fn get(browser: &mut TestBrowser, path: &str) -> Result<Value> {
    browser.request("GET", path, Value::Null).await?.expect(200)
}

fn value_after<'a>(line: &'a str, label: &str) -> Result<&'a str> {
    let (_, rest) = line.split_once(label).context("incomplete line")?;
    Ok(rest.split(['/', ',']).next().unwrap_or(rest))
}

/// A running demo. Its processes exit when it is dropped.
struct Demo {
    child: Child,
    directory: PathBuf,
    output: PathBuf,
}

impl Demo {
    fn start(root: &Path, options: &[&str], environment: &[(&str, &str)]) -> Result<Self> {
        let (directory, output) = (root.join("demo"), root.join("output"));
        let file = File::create(&output)?;
        let child = Command::new(executable()?)
            .args(["demo", "--plain", "--load=25", "--directory"])
            .arg(&directory)
            .args(options)
            .envs(environment.iter().copied())
            // An unplanned election can leave the outcome of a setup step unknown.
            .env("RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS", "1000")
            // Requests to the demo's nodes must bypass any proxy. This one refuses all connections.
            .env("http_proxy", format!("http://{}", free_address()))
            .env_remove("no_proxy")
            .env_remove("NO_PROXY")
            .stdin(Stdio::null())
            .stderr(file.try_clone()?)
            .stdout(file)
            .kill_on_drop(true)
            .spawn()?;
        Ok(Self { child, directory, output })
    }

    /// Waits until the demo has printed a whole line that contains `text`.
    async fn wait_for_line(&self, text: &str) -> Result<String> {
        wait::until(text, DEADLINE, || async {
            let printed = std::fs::read_to_string(&self.output)?;
            let mut lines = printed.split_inclusive('\n');
            let line = lines.find(|line| line.contains(text) && line.ends_with('\n'));
            let line = line.with_context(|| format!("the demo printed:\n{printed}"))?;
            Ok(Some(line.trim_end().to_owned()))
        })
        .await
    }

    /// Returns the socket address of the URL in the line that contains `text`.
    async fn address_in(&self, text: &str) -> Result<SocketAddr> {
        let port = value_after(&self.wait_for_line(text).await?, "http://localhost:")?.parse()?;
        Ok(SocketAddr::from(([127, 0, 0, 1], port)))
    }

    /// Sends a command to the simulated network.
    async fn control(&self, command: &str, body: Value) -> Result<()> {
        let network = std::fs::read(self.directory.join("network.json"))?;
        let network: Value = serde_json::from_slice(&network)?;
        let control = network["control"].as_str().context("no control URL")?;
        let http = reqwest::Client::builder().no_proxy().build()?;
        let request = http.post(format!("{control}/control/{command}"));
        request.json(&body).send().await?.error_for_status()?;
        Ok(())
    }

    /// Logs in with the URL, username and password of the line that contains `text`.
    async fn log_in(&self, text: &str) -> Result<TestBrowser> {
        let line = self.wait_for_line(text).await?;
        let (name, password) = (value_after(&line, "user ")?, value_after(&line, "password ")?);
        let mut browser = TestBrowser::new(self.address_in(text).await?);
        browser.log_in(name, password).await?.expect(201)?;
        Ok(browser)
    }

    /// Sends SIGINT, as Ctrl-C would, and expects a clean exit.
    async fn stop(mut self) -> Result<()> {
        let id = self.child.id().context("the demo has exited")?;
        let id = Pid::from_raw(id.try_into()?).context("invalid process ID")?;
        kill_process(id, Signal::INT)?;
        let status = tokio::time::timeout(DEADLINE, self.child.wait()).await??;
        ensure!(status.success(), "{}", std::fs::read_to_string(&self.output)?);
        Ok(())
    }
}
