//! Runs every service in `docker/compose.yaml` that uses the pool's image, configured as in that
//! file.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::files::{read, repository};
use raftpool_tests::hosts::{Hosts, in_namespace};
use raftpool_tests::processes::{DEADLINE, MINERS};
use raftpool_tests::wait;
use serde_json::Value;
use tokio::process::Child;

use super::container::{Container, HOME, USER, set_owner, start_dns_server, with_logs};
use super::{get, items, read_yaml, set_pace, text, wait_for_payout};

const SERVICES: u8 = 8;

#[test]
fn the_compose_pool_mines_and_pays() -> Result<()> {
    let test_name = "full::deployments::compose::the_compose_pool_mines_and_pays";
    in_namespace(test_name, SERVICES, |hosts| {
        with_logs(async move |directory| scenario(&hosts, directory).await)
    })
}

async fn scenario(hosts: &Hosts, directory: &Path) -> Result<()> {
    let file = read_yaml("docker/compose.yaml")?.remove(0);
    let services = file["services"].as_object().context("services")?.iter();
    let services = services.filter(|(_, service)| service["image"] == "raftpool");
    let mut containers = BTreeMap::new();
    let mut names = Vec::new();
    for (number, (name, service)) in (1..).zip(services) {
        let mut container = Container::new(name, hosts.host(number), directory)?;
        configure(&mut container, &file, service, directory)?;
        names.push((name.clone(), container.host.ip));
        containers.insert(name.as_str(), container);
    }
    ensure!(containers.len() == usize::from(SERVICES), "{names:?}");
    let _name_server = start_dns_server(hosts, directory, &names, "options ndots:0")?;
    permit_pool(&containers).await?;
    let mut running = up(&file["services"], &containers).await?;

    // Only the chain's timing is changed: nearly every share is a block, then confirmations are
    // fast.
    let control = format!("http://{}:18082", containers["devnet"].host.ip);
    set_pace(&control, 5_000, 1_000).await?;
    let node = containers["node-2"].host.ip;
    wait::until("a miner finds a block", 3 * DEADLINE, || async {
        let metrics = reqwest::get(format!("http://{node}:8001/metrics")).await?;
        let found = |line: &str| line.starts_with("raftpool_blocks{") && !line.ends_with(" 0");
        Ok(metrics.text().await?.lines().any(found).then_some(()))
    })
    .await?;
    running.retain(|name, _| !name.starts_with("miner"));
    set_pace(&control, 200, 1_000).await?;
    wait_for_payout(node, &control).await?;

    let pool = get(&format!("http://{node}:8000/api/v1/pool")).await?;
    ensure!(items(&pool["node"]["payout_alarms"]).count() == 0, "{pool}");
    wait::until_ok("the site names the published ports", || async {
        let connect = get(&format!("http://{node}:8000/api/v1/connect")).await?;
        for node in items(&connect["nodes"]) {
            let (host, port) =
                (text(&node["endpoints"][0]["host"])?, &node["endpoints"][0]["port"]);
            let published = &file["services"][format!("node-{}", node["id"])]["ports"];
            ensure!(published[0] == format!("{host}:{port}:{port}"), "{host}:{port}: {published}");
        }
        Ok(())
    })
    .await?;
    check_published_port(node).await?;
    let status = ["raftpool", "cluster", "status", "/etc/raftpool/raftpool.toml"];
    wait::until_ok("the cluster is healthy", || async { containers["node-1"].run(&status).await })
        .await
}

/// Runs the command that the file's first comment puts before `up`.
async fn permit_pool(containers: &BTreeMap<&str, Container>) -> Result<()> {
    let file = read("docker/compose.yaml")?;
    let (_, command) = file.lines().find_map(|it| it.split_once(" run --rm ")).context("no run")?;
    let (service, args) = command.split_once(' ').context("no arguments")?;
    containers[service].run(&Vec::from_iter(["raftpool"].into_iter().chain(args.split(' ')))).await
}

/// Checks that only a browser on the host needs no HTTPS for an address's settings. Docker forwards
/// its requests from the bridge's address, like this test's.
async fn check_published_port(node: IpAddr) -> Result<()> {
    let miner = MINERS[0];
    let url = format!("http://{node}:8000/api/v1/miners/{miner}/settings");
    for (host, code) in [("127.0.0.1:8002", "session_required"), ("192.0.2.1:8002", "tls_required")]
    {
        let response = reqwest::Client::new().get(&url).header("host", host).send().await?;
        let problem: Value = response.json().await?;
        ensure!(problem["code"] == code, "{host}: {problem}");
    }
    Ok(())
}

fn configure(
    container: &mut Container,
    file: &Value,
    service: &Value,
    directory: &Path,
) -> Result<()> {
    let project = repository().join("docker");
    for volume in items(&service["volumes"]) {
        let parts: Vec<_> = text(volume)?.split(':').collect();
        let (source, target) = (parts[0], parts[1]);
        let is_named = !source.starts_with('.');
        let source = if is_named { directory } else { &project }.join(source);
        if is_named && !source.exists() {
            // A new volume inherits the owner of the image's directory, if that exists.
            std::fs::create_dir(&source)?;
            let (owner, mode) = if target == HOME { (USER, 0o700) } else { (0, 0o755) };
            set_owner(&source, owner, owner, mode)?;
        }
        container.mount(source, target, parts.get(2) == Some(&"ro"));
    }
    for secret in items(&service["secrets"]) {
        let name = text(secret)?;
        let source = project.join(text(&file["secrets"][name]["file"])?);
        container.mount(source, &format!("/run/secrets/{name}"), true);
    }
    for (name, value) in service["environment"].as_object().into_iter().flatten() {
        container.environment.push((name.clone(), text(value)?.into()));
    }
    if service["user"] == "0:0" {
        let added = items(&service["cap_add"]).filter_map(Value::as_str);
        container.root_capabilities = Some(added.map(Into::into).collect());
    }
    Ok(())
}

/// Starts the services in dependency order. Services that are not restarted automatically run to
/// completion.
async fn up<'a>(
    services: &Value,
    containers: &BTreeMap<&'a str, Container>,
) -> Result<BTreeMap<&'a str, Child>> {
    let mut running = BTreeMap::new();
    let mut waiting: Vec<_> = containers.keys().copied().collect();
    while !waiting.is_empty() {
        let is_ready = |name: &&str| {
            let needed = &services[*name]["depends_on"];
            waiting.iter().all(|other| needed.get(other).is_none())
        };
        let Some(next) = waiting.iter().position(is_ready) else {
            bail!("{waiting:?} wait for each other");
        };
        let name = waiting.remove(next);
        let service = &services[name];
        let args_for = |key: &str, image_default: &[&'static str]| match service.get(key) {
            Some(list) => items(list).filter_map(Value::as_str).collect(),
            None => image_default.to_vec(),
        };
        let args = [
            args_for("entrypoint", &["raftpool"]),
            args_for("command", &["run", "/etc/raftpool/raftpool.toml"]),
        ]
        .concat();
        if service["restart"] == "unless-stopped" {
            running.insert(name, containers[name].spawn(&args)?);
        } else {
            containers[name].run(&args).await?;
        }
    }
    Ok(running)
}
