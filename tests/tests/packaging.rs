//! Validates the deployment files in `ops/` and `docker/`, and tests the HAProxy configuration with
//! real nodes.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_server::hasher::{SOCKET_VARIABLE, TUNABLES};
use raftpool_testkit::free_address;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::files::repository;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::Value;

/// The address from which the load balancer connects to the nodes.
const BALANCER: &str = "127.0.0.1";

#[test]
fn everything_that_operators_install_is_valid() -> Result<()> {
    let output = Command::new(repository().join("ops/validate.sh"))
        .env("RAFTPOOL", executable()?)
        .stdin(Stdio::null())
        .output()
        .context("run ops/validate.sh")?;
    let (stdout, stderr) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    ensure!(output.status.success(), "{stdout}{stderr}");
    println!("{stdout}");
    Ok(())
}

#[test]
fn only_the_isolated_hasher_unit_may_run_generated_code() -> Result<()> {
    let check = |unit: &str, present: &[&str], absent: &[&str]| -> Result<()> {
        let text = std::fs::read_to_string(repository().join("ops/systemd").join(unit))?;
        for directive in present {
            let is_present = text.lines().any(|line| line == *directive);
            ensure!(is_present, "{unit} lacks {directive}");
        }
        for key in absent {
            let is_present = text.lines().any(|line| line.starts_with(key));
            ensure!(!is_present, "{unit} sets {key}");
        }
        Ok(())
    };
    let socket = "/run/raftpool-hasher.sock";
    let node = [
        "MemoryDenyWriteExecute=yes",
        "Wants=raftpool-hasher.socket",
        "After=raftpool-hasher.socket",
        &format!("Environment={SOCKET_VARIABLE}={socket}"),
    ];
    // A failed hasher must not stop the node.
    check("raftpool.service", &node, &["Requires=", "BindsTo="])?;
    let listener =
        ["Accept=yes", &format!("ListenStream={socket}"), "SocketUser=raftpool", "SocketMode=0600"];
    check("raftpool-hasher.socket", &listener, &[])?;
    let hasher = [
        "ExecStart=/usr/local/bin/raftpool hasher",
        "StandardInput=socket",
        "StandardOutput=journal",
        "DynamicUser=yes",
        "PrivateNetwork=yes",
        "InaccessiblePaths=-/etc/raftpool -/var/lib/raftpool",
        "SystemCallFilter=setpriority",
        &format!("Environment={}={}", TUNABLES.0, TUNABLES.1),
    ];
    let forbidden = ["MemoryDenyWriteExecute", "ProcSubset", "LoadCredential", "User="];
    check("raftpool-hasher@.service", &hasher, &forbidden)
}

/// The shipped binary is next to the test binary. `make build` builds it.
#[test]
fn shipped_binary_has_no_test_hooks() -> Result<()> {
    let tested = executable()?;
    let shipped = tested.with_file_name("raftpool");
    let has_test_hooks = |program: &Path| -> Result<bool> {
        let searched = Command::new("grep")
            .args(["--quiet", "--text", "RAFTPOOL_TEST_"])
            .arg(program)
            .status()?;
        let code = searched.code().filter(|code| *code < 2);
        let code = code.with_context(|| format!("no {}; `make build`", program.display()));
        Ok(code? == 0)
    };
    ensure!(has_test_hooks(&tested)?, "the tests run a program without them");
    ensure!(!has_test_hooks(&shipped)?, "{} has them", shipped.display());
    Ok(())
}

#[cfg(target_arch = "x86_64")]
#[test]
fn binary_names_its_requirement_on_a_cpu_without_x86_64_v2() -> Result<()> {
    let shipped = executable()?.with_file_name("raftpool");
    let run_on = |cpu| {
        let mut emulator = Command::new("qemu-x86_64");
        let output = emulator.args(["-cpu", cpu]).arg(&shipped).arg("--version").output();
        output.context("run qemu-x86_64; `make test-tools` installs it")
    };
    let old = run_on("qemu64")?;
    ensure!(old.status.code() == Some(64), "{old:?}");
    ensure_contains(&String::from_utf8_lossy(&old.stderr), "requires a CPU with x86-64-v2")?;
    let oldest_supported = run_on("Nehalem")?;
    ensure!(oldest_supported.status.success(), "{oldest_supported:?}");
    Ok(())
}

/// Reproduces the dashboard build of `cargo install --git`: the build script must work in a fresh
/// clone without `make`, and must not modify the clone.
#[test]
fn a_plain_clone_builds_the_dashboard_by_itself() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let [clone, out, script] =
        ["clone", "out", "build-script"].map(|name| directory.path().join(name));
    let repository = repository().canonicalize()?;
    run_checked(
        Command::new("git")
            .args(["clone", "--quiet", "--depth=1"])
            .arg(format!("file://{}", repository.display()))
            .arg(&clone),
    )?;
    std::fs::create_dir(&out)?;
    run_checked(
        Command::new("rustc")
            .args(["--edition=2024", "-o"])
            .arg(&script)
            .arg(clone.join("node/bin/build.rs")),
    )?;
    run_checked(
        Command::new(&script)
            .env("CARGO_MANIFEST_DIR", clone.join("node/bin"))
            .env("OUT_DIR", &out)
            .env("PROFILE", "release")
            // `make dashboard` has already fetched these packages.
            .env("npm_config_prefer_offline", "true"),
    )?;
    let page = std::fs::read_to_string(out.join("dashboard/index.html"))?;
    ensure!(page.contains("/assets/"), "{page}");
    let changed = run_checked(
        Command::new("git").args(["status", "--porcelain", "--ignored"]).current_dir(&clone),
    )?;
    ensure!(changed.is_empty(), "the clone was written to: {changed}");
    Ok(())
}

/// Runs a command that must succeed, and returns its stdout.
fn run_checked(command: &mut Command) -> Result<String> {
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("run {command:?}"))?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {stderr}");
    Ok(String::from_utf8(output.stdout)?)
}

/// HAProxy running the shipped configuration. Killed on drop.
struct Balancer {
    process: Child,
    miners: SocketAddr,
    statistics: SocketAddr,
}

impl Drop for Balancer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Balancer {
    /// Starts HAProxy, changing only the addresses and the connection limit in the configuration.
    fn start(directory: &Path, nodes: &[(SocketAddr, SocketAddr)]) -> Result<Self> {
        let template = std::fs::read_to_string(repository().join("ops/haproxy/haproxy.cfg"))?;
        let (miners, statistics) = (free_address(), free_address());
        let mut replacements = vec![
            ("maxconn 60000".to_owned(), "maxconn 100".to_owned()),
            ("bind :5077".to_owned(), format!("bind {miners}")),
            ("127.0.0.1:8404".to_owned(), statistics.to_string()),
            // In this test, each node has a different health check port.
            (" check port 8001".to_owned(), " check".to_owned()),
        ];
        for (number, (stratum, health)) in (1..).zip(nodes) {
            let line = format!("server node-{number} 10.0.0.{number}:5079");
            let port = health.port();
            replacements.push((line, format!("server node-{number} {stratum} port {port}")));
        }
        let mut text = template;
        for (from, to) in &replacements {
            ensure!(text.contains(from), "`{from}` is not in the recipe");
            text = text.replace(from, to);
        }
        let file = directory.join("haproxy.cfg");
        std::fs::write(&file, text)?;
        let log = std::fs::File::create(directory.join("haproxy.log"))?;
        let program = ["/usr/sbin/haproxy", "haproxy"];
        let program = program.into_iter().find(|path| Path::new(path).exists());
        let process = Command::new(program.unwrap_or("haproxy"))
            .arg("-f")
            .arg(&file)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()
            .context("run haproxy; `make test-tools` installs it")?;
        Ok(Self { process, miners, statistics })
    }

    /// Returns HAProxy's state for a node, such as `UP` or `DOWN`.
    async fn node_state(&self, number: u64) -> Result<String> {
        let url = format!("http://{}/;csv", self.statistics);
        let table = reqwest::get(url).await?.text().await?;
        let prefix = format!("nodes,node-{number},");
        let line = table.lines().find(|line| line.starts_with(&prefix));
        let state = line.and_then(|line| line.split(',').nth(17));
        state.map(str::to_owned).context("no such node")
    }

    async fn wait_for(&self, number: u64, expected: &str) -> Result<()> {
        wait::until_ok("HAProxy sees the node's state", || async move {
            let state = self.node_state(number).await?;
            ensure!(state == expected, "node {number} is {state}, not {expected}");
            Ok(())
        })
        .await
    }

    async fn connect(&self, worker: &str) -> Result<ScriptedMiner> {
        ScriptedMiner::connect(self.miners, MINERS[0], worker, "x").await
    }
}

/// Adds a PROXY protocol listener to a node and restarts it.
async fn add_listener(process: &NodeProcess) -> Result<()> {
    let file = process.config_file();
    let listener = format!(
        "[[stratum.listener]]\naddress = \"{BALANCER}:0\"\nproxied_from = [\"{BALANCER}/32\"]\n"
    );
    let text = std::fs::read_to_string(&file)? + &listener;
    std::fs::write(&file, text)?;
    ensure!(process.stop().await, "{} did not stop cleanly", process.name());
    process.start(&[]).await
}

/// Returns the addresses of a node's proxied stratum listener and its health listener.
async fn listener_addresses(process: &NodeProcess) -> Result<(SocketAddr, SocketAddr)> {
    wait::until("the node listens for balancers", DEADLINE, || async {
        let addresses = process.addresses().context("not running")?;
        // A node that fails HAProxy's first check gets fewer miners during its slow start.
        ensure!(process.probe("/readyz?for=stratum").await? == 200);
        // HAProxy checks the health listener. Fall back to the API if the binary has none.
        let file: Value = serde_json::from_slice(&std::fs::read(process.addresses_file())?)?;
        let health = file["health"].as_str().and_then(|text| text.parse().ok());
        let stratum = addresses.stratum.get(1).copied();
        Ok(stratum.map(|stratum| (stratum, health.unwrap_or(addresses.api))))
    })
    .await
}

/// Returns the number of shares that the node's ledger has credited to the miner.
async fn credited(process: &NodeProcess) -> Result<u64> {
    let path = format!("/api/v1/miners/{}/workers", MINERS[0]);
    let Some(workers) = process.api_if_found(&path).await? else {
        return Ok(0);
    };
    let workers = workers["items"].as_array().context("items")?;
    let accepted = workers.iter().filter_map(|worker| {
        let count = &worker["shares"];
        count.as_u64().or_else(|| count.as_str()?.parse().ok())
    });
    Ok(accepted.sum())
}

/// Connects six miners with one accepted share each, and checks that every node has some of them.
async fn connect_miners(pool: &ClusterPool, balancer: &Balancer) -> Result<Vec<ScriptedMiner>> {
    let mut miners = Vec::new();
    for number in 0..6 {
        let mut miner = balancer.connect(&format!("rig{number}")).await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
        miners.push(miner);
    }
    for member in pool.members() {
        let node = &member.process;
        let connections = node.metric("raftpool_stratum_connections").await?;
        let is_fair = (1.0..=3.0).contains(&connections);
        ensure!(is_fair, "node {}: {connections}", member.id);
    }
    Ok(miners)
}

#[tokio::test(flavor = "multi_thread")]
async fn behind_the_haproxy_config_failover_loses_no_accepted_share() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions {
        // A stalled process must not cause an election.
        election_timeout_ms: 1_000,
        ..ClusterOptions::plain()
    })
    .await?;
    let mut nodes = Vec::new();
    for member in pool.members() {
        add_listener(&member.process).await?;
    }
    for member in pool.members() {
        nodes.push(listener_addresses(&member.process).await?);
    }
    let balancer = Balancer::start(pool.root(), &nodes)?;
    for number in 1..=3 {
        balancer.wait_for(number, "UP").await?;
    }

    let miners = connect_miners(&pool, &balancer).await?;
    let leader = pool.leader().await?;
    pool.member(leader)?.process.kill().await;
    let mut acknowledged = 6;
    let mut moved = 0;
    for (number, mut miner) in miners.into_iter().enumerate() {
        // The killed node's miners are disconnected, and reconnect to the same address.
        let is_connected =
            miner.submit_fresh(1).await.is_ok() && miner.read_responses().await.is_ok();
        if !is_connected {
            moved += 1;
            miner = wait::until("a miner is back", DEADLINE, || async {
                Ok(Some(balancer.connect(&format!("rig{number}")).await?))
            })
            .await?;
            miner.submit_and_wait(1).await?;
        }
        // For a miner that stayed connected, the first share is already counted.
        acknowledged += miner.accepted - u64::from(is_connected);
        ensure!(miner.rejected.is_empty(), "{:?}", miner.rejected);
    }
    ensure!((1..=3).contains(&moved), "{moved} of 6 miners were on the node");
    balancer.wait_for(leader, "DOWN").await?;
    ensure!(acknowledged == 12, "{acknowledged} shares were acknowledged");
    let survivor = pool.member(if leader == 1 { 2 } else { 1 })?;
    wait::until_ok("every acknowledged share is in the ledger", || async {
        let credited = credited(&survivor.process).await?;
        ensure!(credited >= acknowledged, "{credited} of {acknowledged}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_commit_is_in_the_version_the_status_the_api_and_the_build_metric() -> Result<()> {
    let commit = raftpool_tests::switches::REVISION;
    let version = env!("CARGO_PKG_VERSION");
    let printed = run_cli(&["--version"])?;
    ensure!(printed == format!("raftpool {version} ({commit})\n"), "{printed}");

    let pool = Pool::start(PoolOptions::default()).await?;
    let status = raftpool_tests::command::run(&[
        "cluster".as_ref(),
        "status".as_ref(),
        pool.config_file().as_os_str(),
    ])?;
    ensure_contains(&String::from_utf8(status.stdout)?, &format!(" {version}+{commit} "))?;
    ensure!(pool.api("/api/v1/pool").await?["node"]["revision"] == commit);
    let metric = format!("raftpool_build_info{{revision=\"{commit}\",version=\"{version}\"}} 1");
    ensure_contains(&pool.node.metrics().await?, &metric)
}
