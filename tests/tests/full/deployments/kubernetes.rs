//! Runs the three pods of `ops/kubernetes/raftpool.yaml` with their environment and volumes,
//! following the manifest's own instructions to set them up and to replace one. The test acts
//! as the ingress controller.

use std::collections::BTreeSet;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::account::{PASSWORD, create_key_file};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Hosts, in_namespace};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::wait;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Child;

use super::container::{Container, USER, set_owner, start_dns_server, with_logs};
use super::{items, read_yaml, set_pace, text, wait_for_payout};

const MANIFEST: &str = "ops/kubernetes/raftpool.yaml";
const CONFIG: &str = "/etc/raftpool/raftpool.toml";
const PODS: u8 = 3;
/// The resolver options that the kubelet sets for a pod in the `default` namespace.
const RESOLVER: &str =
    "search default.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5";
/// The minimum share difficulty in the manifest's configuration, so that every share is a block.
const DIFFICULTY: u64 = 1_000;

/// The host name and caller address of each connection to a daemon or wallet.
type Calls = Arc<Mutex<BTreeSet<(String, IpAddr)>>>;

#[test]
fn the_kubernetes_pool_accepts_logins_behind_its_ingress_and_pays() -> Result<()> {
    let test_name = "full::deployments::kubernetes::the_kubernetes_pool_accepts_logins_behind_its_ingress_and_pays";
    in_namespace(test_name, PODS, |hosts| {
        with_logs(async move |directory| scenario(&hosts, directory).await)
    })
}

async fn scenario(hosts: &Hosts, directory: &Path) -> Result<()> {
    let options = PoolOptions { network_difficulty: DIFFICULTY, ..PoolOptions::default() };
    let network = SimulatedNetwork::start(directory, &options).await?;
    let control = &network.addresses.control;
    set_pace(control, 5_000, DIFFICULTY).await?;
    let (calls, _name_server) = serve_chain(hosts, &network, directory).await?;
    let manifest = read_yaml(MANIFEST)?;
    let of_kind = |kind: &str| manifest.iter().find(|object| object["kind"] == kind);
    create_objects(of_kind("ConfigMap").context("no ConfigMap")?, &network, directory)?;
    let set = &of_kind("StatefulSet").context("no StatefulSet")?["spec"];
    let template = &set["template"]["spec"]["containers"][0];
    let pods = (1..=u64::from(PODS)).map(|index| pod(set, index, hosts, directory));
    let pods = pods.collect::<Result<Vec<_>>>()?;
    let instructions = fs::read_to_string(repository().join(MANIFEST))?;
    let (setup, replacement) = instructions.split_once("has lost its volume").context(MANIFEST)?;
    let (_first, _second, mut last, ()) = tokio::try_join!(
        start_pod(set, &pods[0]),
        start_pod(set, &pods[1]),
        start_pod(set, &pods[2]),
        follow(setup, &pods)
    )?;
    wait_for_voters(&pods[0], [1, 2, 3]).await?;

    last.kill().await?;
    wait::until_ok("the volume is empty", || async {
        ensure!(TcpStream::connect((pods[2].host.ip, 5_078)).await.is_err());
        for entry in fs::read_dir(directory.join("raftpool-3-data"))? {
            fs::remove_dir_all(entry?.path())?;
        }
        Ok(())
    })
    .await?;
    let (_third, ()) = tokio::try_join!(start_pod(set, &pods[2]), follow(replacement, &pods))?;
    wait_for_voters(&pods[0], [1, 2, 4]).await?;
    // The replacement's own rotation may overtake this one.
    let rotate = ["raftpool", "cluster", "ca", "rotate", CONFIG];
    wait::until_ok("a rotation", || pods[2].run(&rotate)).await?;
    let probe = text(&template["readinessProbe"]["httpGet"]["path"])?;
    for pod in &pods {
        wait::until("the pod is ready", DEADLINE, || async {
            let response = reqwest::get(format!("http://{}:8001{probe}", pod.host.ip));
            Ok(Some(response.await?.error_for_status()?))
        })
        .await?;
    }

    let [first, second, third] = [0, 1, 2].map(|index| pods[index].host.ip);
    post_through_ingress(first, "", "https", 201).await?;
    post_through_ingress(second, "/session", "https", 201).await?;
    post_through_ingress(second, "/session", "http", 403).await?;

    let mut miner = ScriptedMiner::connect((third, 5_077).into(), MINERS[0], "rig", "d=1").await?;
    miner.mine(DIFFICULTY).await?;
    ensure!(miner.accepted == 1, "{:?}", miner.rejected);
    set_pace(control, 200, DIFFICULTY).await?;
    wait_for_payout(third, control).await?;
    pods[2].run(&["raftpool", "backup", "create", CONFIG]).await?;
    ensure!(fs::read_dir(directory.join("raftpool-3-backups/backups"))?.next().is_some());

    let calls = calls.lock().expect("no relay panics").clone();
    let is_own = |(name, caller): &(String, IpAddr)| {
        (1..=u64::from(PODS))
            .any(|n| name.ends_with(&format!("-{n}")) && hosts.host(n).ip == *caller)
    };
    ensure!(calls.len() > 3 && calls.iter().all(is_own), "{calls:?}");
    Ok(())
}

/// Gives each pod a daemon and a wallet under the documented names. All are relayed to the same
/// simulated chain.
async fn serve_chain(
    hosts: &Hosts,
    network: &SimulatedNetwork,
    directory: &Path,
) -> Result<(Calls, Child)> {
    let (calls, mut names) = (Calls::default(), Vec::new());
    for index in 1..=PODS {
        let pod = hosts.host(index.into()).ip;
        names.push((format!("raftpool-{index}.raftpool-nodes"), pod));
        let ip = hosts.add_own_ip(index)?;
        for (kind, port, url) in [
            ("daemon", 8_080, &network.addresses.daemon),
            ("wallet", 8_081, &network.addresses.wallet),
        ] {
            let name = format!("xelis-{kind}-{index}");
            names.push((name.clone(), ip));
            let target: SocketAddr = url.trim_start_matches("http://").parse()?;
            let (listener, calls) = (TcpListener::bind((ip, port)).await?, calls.clone());
            tokio::spawn(async move {
                while let Ok((mut inbound, caller)) = listener.accept().await {
                    let call = (name.clone(), caller.ip());
                    calls.lock().expect("no relay panics").insert(call);
                    tokio::spawn(async move {
                        let mut outbound = TcpStream::connect(target).await?;
                        tokio::io::copy_bidirectional(&mut inbound, &mut outbound).await
                    });
                }
            });
        }
    }
    for (name, _) in &mut names {
        name.push_str(".default.svc.cluster.local");
    }
    Ok((calls, start_dns_server(hosts, directory, &names, RESOLVER)?))
}

/// Creates a directory for the ConfigMap, with the pool's network and address, and one for each
/// secret.
fn create_objects(config_map: &Value, network: &SimulatedNetwork, directory: &Path) -> Result<()> {
    let object = |name: &str| {
        let path = directory.join(name);
        fs::create_dir(&path).map(|()| path)
    };
    let mut config: toml::Table = text(&config_map["data"]["raftpool.toml"])?.parse()?;
    config["pool"]["network"] = "devnet".into();
    config["pool"]["address"] = network.addresses.pool_address.as_str().into();
    fs::write(object("raftpool")?.join("raftpool.toml"), config.to_string())?;
    let password = object("raftpool-wallet")?.join("wallet-password");
    fs::copy(network.password_file(), password)?;
    create_key_file(&object("raftpool-accounts")?)?;
    Ok(())
}

fn pod(set: &Value, index: u64, hosts: &Hosts, directory: &Path) -> Result<Container> {
    let (name, spec) = (format!("raftpool-{index}"), &set["template"]["spec"]);
    ensure!(
        spec["securityContext"]["runAsUser"] == USER && spec["securityContext"]["fsGroup"] == USER
    );
    let mut pod = Container::new(&name, hosts.host(index), directory)?;
    for variable in items(&spec["containers"][0]["env"]) {
        let mut value = match variable["valueFrom"]["fieldRef"]["fieldPath"].as_str() {
            Some("metadata.name") => name.clone(),
            Some("metadata.labels['apps.kubernetes.io/pod-index']") => index.to_string(),
            Some(other) => bail!("the test does not know the field {other}"),
            None => text(&variable["value"])?.to_owned(),
        };
        for (earlier, earlier_value) in &pod.environment {
            value = value.replace(&format!("$({earlier})"), earlier_value);
        }
        pod.environment.push((text(&variable["name"])?.into(), value));
    }
    for mount in items(&spec["containers"][0]["volumeMounts"]) {
        let mut source = directory.join(format!("{name}-{}", text(&mount["name"])?));
        // Volumes are owned by root, and `fsGroup` grants access to the pod's group.
        fs::create_dir(&source)?;
        set_owner(&source, 0, USER, 0o2775)?;
        match items(&spec["volumes"]).find(|volume| volume["name"] == mount["name"]) {
            Some(volume) => populate_volume(&source, volume, directory)?,
            None => {
                let mut claims = items(&set["volumeClaimTemplates"]);
                ensure!(claims.any(|claim| claim["metadata"]["name"] == mount["name"]));
            }
        }
        source.extend(mount["subPath"].as_str());
        pod.mount(source, text(&mount["mountPath"])?, mount["readOnly"] == true);
    }
    Ok(pod)
}

/// Copies the keys of ConfigMaps and secrets into a volume.
fn populate_volume(target: &Path, volume: &Value, directory: &Path) -> Result<()> {
    let kinds = ["configMap", "secret"];
    let kind = kinds.iter().find_map(|kind| volume.get(kind));
    let kind = kind.with_context(|| format!("the test does not know {volume}"))?;
    let mode = u32::try_from(kind["defaultMode"].as_u64().unwrap_or(0o644))?;
    for entry in
        fs::read_dir(directory.join(text(kind.get("name").unwrap_or(&kind["secretName"]))?))?
    {
        let entry = entry?;
        let copy = target.join(entry.file_name());
        fs::copy(entry.path(), &copy)?;
        set_owner(&copy, 0, USER, mode)?;
    }
    Ok(())
}

/// Runs the init container to its end, and then starts the node.
async fn start_pod(set: &Value, pod: &Container) -> Result<Child> {
    let init = &set["template"]["spec"]["initContainers"][0];
    let node = &set["template"]["spec"]["containers"][0];
    ensure!(init["env"] == node["env"] && init["volumeMounts"] == node["volumeMounts"]);
    pod.run(&Vec::from_iter(items(&init["command"]).filter_map(Value::as_str))).await?;
    let arguments = items(&node["args"]).filter_map(Value::as_str);
    pod.spawn(&Vec::from_iter(["raftpool"].into_iter().chain(arguments)))
}

/// Runs the `in_node` and `in_empty` commands from a part of the manifest's comment.
async fn follow(instructions: &str, pods: &[Container]) -> Result<()> {
    let lines = instructions.lines().filter_map(|line| line.strip_prefix("#   in_"));
    for line in lines.filter(|line| !line.contains("()")) {
        match line.trim_end_matches(")\"").split_once("\"$(") {
            Some((outer, inner)) => {
                exec(&format!("{outer}{}", exec(inner, pods).await?), pods).await?
            }
            None => exec(line, pods).await?,
        };
    }
    Ok(())
}

async fn exec(line: &str, pods: &[Container]) -> Result<String> {
    let line = line.replace("$file", CONFIG);
    let line = line.replace("$certificates", "/var/lib/raftpool/certificates");
    let mut words = line.split_whitespace().skip(1);
    let pod = &pods[words.next().context("a pod")?.parse::<usize>()? - 1];
    let args: Vec<_> = ["raftpool"].into_iter().chain(words).collect();
    wait::until_ok(&line, || pod.output(&args)).await
}

/// Waits until the cluster is healthy and has exactly these members.
async fn wait_for_voters(pod: &Container, expected: [u64; 3]) -> Result<()> {
    wait::until_ok("the expected voters", || async {
        let status =
            pod.output(&["raftpool", "cluster", "status", CONFIG, "--output=json"]).await?;
        let status: Value = serde_json::from_str(&status)?;
        let voters = items(&status["nodes"]).filter(|node| node["is_voter"] == true);
        ensure!(voters.filter_map(|node| node["id"].as_u64()).eq(expected), "{status}");
        Ok(())
    })
    .await
}

/// Posts credentials to a path under `/api/v1/account`, with the headers that an ingress controller
/// adds.
async fn post_through_ingress(
    pod: IpAddr,
    subpath: &str,
    scheme: &str,
    expected: u16,
) -> Result<()> {
    let (status, body) = wait::until_ok("the node responds", || async {
        let response = reqwest::Client::new()
            .post(format!("http://{pod}:8000/api/v1/account{subpath}"))
            .header("host", "pool.example")
            .header("origin", "https://pool.example")
            .header("sec-fetch-site", "same-origin")
            .header("x-forwarded-for", "198.51.100.7")
            .header("x-forwarded-proto", scheme)
            .json(&json!({"name": "miner", "password": PASSWORD}))
            .send()
            .await?;
        let (status, body) = (response.status(), response.text().await?);
        ensure!(status != 503, "{body}");
        Ok((status, body))
    })
    .await?;
    ensure!(status == expected, "{scheme} {subpath}: {status} {body}");
    Ok(())
}
