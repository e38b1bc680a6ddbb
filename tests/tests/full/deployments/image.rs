//! Builds the final stage of `docker/Dockerfile` with buildah, and runs it as the manual describes.
//!
//! A local Debian without package sources stands in for the base image, and the binary under test
//! for the build stage.

use std::fs::{self, File};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Hosts, in_namespace};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions, executable};
use raftpool_tests::wait;
use serde_json::Value;
use tokio::process::Command;

use super::container::{HOME, USER, set_owner, with_logs};
use super::{items, set_pace, text, wait_for_payout};

/// The default minimum share difficulty, so that every share is a block.
const DIFFICULTY: u64 = 1_000;

#[test]
fn the_image_pays_with_the_file_that_it_generates() -> Result<()> {
    let test_name = "full::deployments::image::the_image_pays_with_the_file_that_it_generates";
    if !rustix::process::geteuid().is_root() {
        return raftpool_tests::environment::cannot_run("only root can build the image");
    }
    // Outside the namespace, because the first run downloads Debian.
    let root =
        std::process::Command::new(repository().join("ops/setup/debian-root.sh")).output()?;
    ensure!(root.status.success(), "{root:?}");
    let root = String::from_utf8(root.stdout)?;
    in_namespace(test_name, 1, |hosts| {
        with_logs(async move |directory| scenario(&hosts, root.trim(), directory).await)
    })
}

async fn scenario(hosts: &Hosts, root: &str, directory: &Path) -> Result<()> {
    let image = build(root, directory).await?;
    let words = |key| Vec::from_iter(items(&image[key]).filter_map(Value::as_str));
    let options = PoolOptions { network_difficulty: DIFFICULTY, ..PoolOptions::default() };
    let network = SimulatedNetwork::start(directory, &options).await?;
    let chain = &network.addresses;
    set_pace(&chain.control, 5_000, DIFFICULTY).await?;

    let mut init = run(directory, &[]);
    init.args(words("Entrypoint")).args(["config", "init", "single", "--container"]);
    init.args(["--network", "devnet", "--pool-address", &chain.pool_address]);
    init.args(["--daemon", &chain.daemon, "--wallet", &chain.wallet]);
    fs::write(directory.join("raftpool.toml"), output(init).await?)?;
    fs::copy(network.password_file(), directory.join("secret"))?;
    set_owner(&directory.join("secret"), USER, 0, 0o400)?;
    let mounts =
        ["raftpool.toml:/etc/raftpool/raftpool.toml", "secret:/run/secrets/wallet-password"];
    let mut create = run(directory, &mounts[..1]);
    create.args(words("Entrypoint")).args(["pool", "create", "--yes"]);
    output(create).await?;
    let log = File::create(directory.join("node.log"))?;
    let mut node = run(directory, &mounts);
    node.args(words("Entrypoint")).args(words("Cmd"));
    let _node = node.stdout(log.try_clone()?).stderr(log).spawn()?;

    let check = text(&image["Healthcheck"]["Test"][1])?;
    let check = ["run", "node", "--", "sh", "-c", check];
    wait::until_ok("the health check passes", || output(buildah(directory, &check))).await?;
    ensure!(image["User"] == format!("{USER}:{USER}") && image["Volumes"].get(HOME).is_some());
    // A published port does not arrive on the loopback interface.
    let ip = hosts.own_ip();
    let mut miner = ScriptedMiner::connect((ip, 5_077).into(), MINERS[0], "rig", "d=1").await?;
    miner.mine(DIFFICULTY).await?;
    set_pace(&chain.control, 200, DIFFICULTY).await?;
    wait_for_payout(ip, &chain.control).await
}

/// Creates the container `node`, and returns its image's configuration.
async fn build(root: &str, directory: &Path) -> Result<Value> {
    let dockerfile = fs::read_to_string(repository().join("docker/Dockerfile"))?;
    let (_, stage) = dockerfile.rsplit_once("\nFROM ").context("no final stage")?;
    let base = stage.lines().next().context("no base image")?;
    fs::create_dir_all(directory.join("context"))?;
    fs::write(directory.join("context/Dockerfile"), format!("FROM {stage}"))?;
    fs::create_dir_all(directory.join("build/out"))?;
    fs::copy(executable()?, directory.join("build/out/raftpool"))?;
    let stage = format!("--build-context=build={}/build", directory.display());
    let steps: [&[&str]; 6] = [
        &["from", "--name=base", "scratch"],
        &["add", "base", root, "/"],
        &["run", "base", "--", "/bin/rm", "/etc/apt/sources.list"],
        &["commit", "--rm", "base", base],
        &["build", "--format=docker", "--pull-never", &stage, "--tag=raftpool", "context"],
        &["from", "--format=docker", "--pull-never", "--name=node", "raftpool"],
    ];
    for step in steps {
        output(buildah(directory, step)).await?;
    }
    let image = output(buildah(directory, &["inspect", "--type=image", "raftpool"])).await?;
    Ok(serde_json::from_str::<Value>(&image)?["Docker"]["config"].take())
}

/// Prepares a command in the container, with read-only mounts from `directory`.
fn run(directory: &Path, mounts: &[&str]) -> Command {
    let mut command = buildah(directory, &["run"]);
    for mount in mounts {
        command.arg(format!("--volume={}/{mount}:ro", directory.display()));
    }
    // Unlike a release, a development build may link a shared RocksDB.
    if let Some(libraries) = option_env!("ROCKSDB_LIB_DIR") {
        command.arg(format!("--volume={libraries}:/opt:ro")).arg("--env=LD_LIBRARY_PATH=/opt");
    }
    command.args(["node", "--"]);
    command
}

/// The namespaces end all of buildah's processes and mounts when the command is dropped.
fn buildah(directory: &Path, args: &[&str]) -> Command {
    let mut command = Command::new("unshare");
    command.args(["--pid", "--kill-child", "--mount-proc", "buildah", "--storage-driver=vfs"]);
    command.arg("--root").arg(directory.join("storage"));
    command.arg("--runroot").arg(directory.join("run"));
    command.args(args).env("BUILDAH_ISOLATION", "chroot").env("TMPDIR", directory);
    command.current_dir(directory).kill_on_drop(true);
    command
}

async fn output(mut command: Command) -> Result<String> {
    let output = command.output().await?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{:?}: {errors}", command.as_std());
    Ok(String::from_utf8(output.stdout)?)
}
