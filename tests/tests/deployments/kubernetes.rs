//! Runs the three pods of `ops/kubernetes/raftpool.yaml` with their environment and volumes,
//! following the manifest's own setup instructions. The test acts as the ingress controller.

use std::collections::BTreeSet;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::account::{PASSWORD, create_key_file};
use raftpool_tests::command::run_cli;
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
    let test_name =
        "deployments::kubernetes::the_kubernetes_pool_accepts_logins_behind_its_ingress_and_pays";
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
    let arguments = items(&template["args"]).filter_map(Value::as_str);
    let args: Vec<_> = ["raftpool"].into_iter().chain(arguments).collect();
    let (mut pods, mut running) = (Vec::new(), Vec::new());
    for index in 1..=u64::from(PODS) {
        let pod = pod(set, index, hosts, directory)?;
        running.push(pod.spawn(&args)?);
        pods.push(pod);
    }
    form_cluster(&pods[0]).await?;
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
    let authority = directory.join("authority").display().to_string();
    run_cli(&["cluster", "ca", "init", &authority])?;
    for index in (1..=PODS).map(|index| index.to_string()) {
        let out = format!("--out={}/raftpool-certificates-{index}", directory.display());
        run_cli(&["cluster", "issue", &index, "--ca", &authority, &out, "--with-authority"])?;
    }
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
            None => ensure!(set["volumeClaimTemplates"][0]["metadata"]["name"] == mount["name"]),
        }
        source.extend(mount["subPath"].as_str());
        pod.mount(source, text(&mount["mountPath"])?, mount["readOnly"] == true);
    }
    Ok(pod)
}

/// Copies the keys of ConfigMaps and secrets into a volume.
fn populate_volume(target: &Path, volume: &Value, directory: &Path) -> Result<()> {
    let kinds = ["configMap", "secret", "projected"];
    let kind = kinds.iter().find_map(|kind| volume.get(kind));
    let kind = kind.with_context(|| format!("the test does not know {volume}"))?;
    let mode = u32::try_from(kind["defaultMode"].as_u64().unwrap_or(0o644))?;
    let copy = |from: &Path, path: &Path| {
        let to = target.join(path);
        fs::create_dir_all(to.parent().context("a directory")?)?;
        fs::copy(from, &to).with_context(|| format!("no key {}", from.display()))?;
        set_owner(&to, 0, USER, mode)
    };
    if let Some(name) = kind["name"].as_str().or(kind["secretName"].as_str()) {
        for entry in fs::read_dir(directory.join(name))? {
            let entry = entry?;
            copy(&entry.path(), entry.file_name().as_ref())?;
        }
    }
    for source in items(&kind["sources"]) {
        let secret = directory.join(text(&source["secret"]["name"])?);
        for item in items(&source["secret"]["items"]) {
            copy(&secret.join(text(&item["key"])?), text(&item["path"])?.as_ref())?;
        }
    }
    Ok(())
}

/// Runs the `kubectl exec` commands from the manifest's comment in the first pod.
async fn form_cluster(pod: &Container) -> Result<()> {
    let manifest = fs::read_to_string(repository().join(MANIFEST))?;
    for line in manifest.lines().filter_map(|line| line.strip_prefix("#   $in_pod ")) {
        let line = line.replace("$file", "/etc/raftpool/raftpool.toml");
        let args: Vec<_> = ["raftpool", "cluster"].into_iter().chain(line.split(' ')).collect();
        wait::until_ok(&line, || async { pod.run(&args).await }).await?;
    }
    Ok(())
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
