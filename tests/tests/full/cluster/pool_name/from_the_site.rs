//! 300 rigs copy their addresses from the site in a browser, and keep mining while nodes are
//! drained, killed, hung and cut off (guarantee P6). The nodes and the resolver have their default
//! timers.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hickory_proto::rr::RecordType;
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::configuration::{DNS_PORT, STRATUM_PORT};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::dns_client::{query, texts};
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Hosts, PacketFault, in_namespace};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::switches::STALLED;
use raftpool_tests::wait;
use serde_json::Value;
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use super::SECTIONS;
use super::fixture::{Fixture, HOSTS, ZONE};
use super::rigs::Rigs;
use crate::fixtures::join::wait_for_members;

const RIGS: usize = 300;
const NODES: [u8; 3] = [1, 2, 3];
const PEER_PORT: u16 = 5078;
/// The promised time until every rig mines again.
const RECOVERY: Duration = Duration::from_secs(60);
/// The promised time until a hung node neither leads nor is offered.
const WITHDRAWAL: Duration = Duration::from_secs(15);
/// Longer than a node may hang before it exits.
const PAUSE: Duration = Duration::from_secs(35);

#[test]
fn rigs_that_follow_the_site_are_spread_and_survive_every_fault() -> Result<()> {
    let test_name = "full::cluster::pool_name::from_the_site::rigs_that_follow_the_site_are_spread_and_survive_every_fault";
    in_namespace(test_name, HOSTS, |hosts| async {
        let directory = tempfile::tempdir()?;
        let options = PoolOptions {
            network_host: hosts.own_ip(),
            foreign_block_every_ms: 1_000,
            ..PoolOptions::default()
        };
        let network = SimulatedNetwork::start(directory.path(), &options).await?;
        hosts.add_public_ipv6()?;
        let mut fixture = Fixture::new(hosts, directory.path()).await?;
        fixture.resolver_limits = "";
        fixture.delegate(NODES.map(|host| format!("NAME A {}", Hosts::public_ip(host)))).await?;
        form_cluster(&fixture, &network).await?;
        let scenario = async {
            check_families(&fixture).await?;
            let drill = Drill { rigs: start_rigs(&fixture).await?, fixture: &fixture };
            drill.check_spread().await?;
            // Each fault leaves its node empty, so the next one hits another.
            drill.drain_and_restart(1).await?;
            drill.hang_as_leader(2).await?;
            drill.kill(3).await?;
            drill.restart_while_cut_off(1).await?;
            drill.pause(2).await?;
            drill.lose_quorum().await
        };
        scenario.await.inspect_err(|_| NODES.iter().for_each(|host| print_log(&fixture, *host)))
    })
}

fn print_log(fixture: &Fixture, host: u8) {
    let log = fixture.node(host).log();
    let lines = Vec::from_iter(log.lines().filter(|line| !line.contains(" INFO ")));
    println!("node {host}:\n{}", lines[lines.len().saturating_sub(25)..].join("\n"));
}

/// The first host has followed the monitoring guide, and the third keeps an IPv4-only listener.
async fn form_cluster(fixture: &Fixture, network: &SimulatedNetwork) -> Result<()> {
    let (first, addresses) = (fixture.node(1), &network.addresses);
    let mut config: toml::Table = run_cli(&[
        "config",
        "init",
        "single",
        "--network=devnet",
        "--data-directory=data",
        &format!("--pool-address={}", addresses.pool_address),
        &format!("--daemon={}", addresses.daemon),
        &format!("--wallet={}", addresses.wallet),
    ])?
    .parse()?;
    config.extend(SECTIONS.parse::<toml::Table>()?);
    for (section, key, value) in [
        (
            "wallet",
            "password_file",
            toml::Value::from(network.password_file().display().to_string()),
        ),
        ("stratum", "verification", "without-hashing".into()),
        ("stratum", "minimum_difficulty", 1.into()),
        ("stratum", "connections_per_ip_max", 1_000.into()),
        ("stratum", "connects_per_minute_per_ip_max", 10_000.into()),
        ("api", "listen", "[::]:8000".into()),
        ("health", "listen", format!("{}:8001", fixture.hosts.host(1).ip).into()),
    ] {
        let keys = config.entry(section).or_insert_with(|| toml::Table::new().into());
        keys.as_table_mut().context(section)?.insert(key.into(), value);
    }
    fs::write(first.config_file(), config.to_string())?;
    first.start(&[]).await?;
    let address = format!("--address={}:{PEER_PORT}", fixture.hosts.host(1).ip);
    first
        .retry_cli(&["cluster", "invite"], &[&address, "--miner-host=dual-1.pool.example"])
        .await?;
    first.stop().await;
    first.start(&[]).await?;

    let own = format!("{}:8001", fixture.hosts.host(2).ip);
    fs::write(fixture.node(2).config_file(), format!("health.listen = '{own}'"))?;
    fixture.join(2, 1, &[], &["--miner-host=dual-2.pool.example"]).await?;
    ensure_contains(&fs::read_to_string(fixture.node(2).config_file())?, &own)?;
    let printed = fixture.join(3, 1, &[], &["--miner-host=dual-3.pool.example"]).await?;
    ensure_contains(&printed, "health.listen is 127.0.0.1:8001 on this host")?;
    wait_for_members(first, &[(1, true), (2, true), (3, true)]).await?;
    fixture.node(3).stop().await;
    fixture.node(3).replace_in_config("[::]:5077", "0.0.0.0:5077")?;
    fixture.node(3).start(&[]).await?;
    wait_until_offered(fixture, &NODES).await
}

async fn check_families(fixture: &Fixture) -> Result<()> {
    let expected = BTreeSet::from([1, 2].map(|host| Hosts::public_ipv6(host).to_string()));
    wait::until_ok("only bound IPv6 addresses are announced", || async {
        for host in NODES {
            let announced = ask(host, ZONE, RecordType::AAAA).await?;
            ensure!(announced == expected, "node {host} announces {announced:?}");
        }
        Ok(())
    })
    .await?;
    let address = (Hosts::public_ipv6(2), STRATUM_PORT).into();
    ScriptedMiner::connect(address, MINERS[1], "ipv6", "d=1").await?;
    let closed = format!("leads to a closed port: [{}]:{STRATUM_PORT}", Hosts::public_ipv6(3));
    ensure_contains(&fixture.run(3, &["doctor"], &[]).await?, &closed)?;
    // The resolver may have cached node 3's IPv6 address from before its restart.
    wait::until_ok("node 2 finds no closed port", || async {
        let printed = fixture.run(2, &["doctor"], &[]).await?;
        ensure!(!printed.contains("closed port"), "{printed}");
        ensure_contains(&printed, "dual-2.pool.example:5077 accepts connections")
    })
    .await
}

/// Half of the rigs have the home page's one address, and half have the start page's command.
async fn start_rigs(fixture: &Fixture) -> Result<Rigs> {
    let site = format!("http://[{}]:8000", Hosts::public_ipv6(1));
    let script = repository().join("dashboard/e2e/printed.mjs");
    let output = Command::new("node").arg(script).arg(site).output().await?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed: Value = serde_json::from_slice(&output.stdout)?;
    println!("the site printed {printed}");
    let mut words = printed["command"].as_str().context("no command")?.split_whitespace();
    let pools = words.find(|word| *word == "--pool").and(words.next()).context("no --pool")?;
    let lists = [printed["address"].as_str().context("no address")?, pools]
        .map(|list| Vec::from_iter(list.split(',').map(str::to_owned)));
    ensure!(lists[1].len() == 1 + NODES.len(), "not every node is a backup: {pools}");
    let resolver = SocketAddr::new(fixture.hosts.own_ip(), DNS_PORT);
    // The resolver may have cached a response from before the last node was ready.
    fixture.wait_for_name(ZONE, &NODES).await?;
    Ok(Rigs::start(resolver, lists.into_iter().cycle().take(RIGS)))
}

/// Returns the records that a node's name server has for `name`.
async fn ask(host: u8, name: &str, kind: RecordType) -> Result<BTreeSet<String>> {
    let response = query((Hosts::public_ip(host), DNS_PORT).into(), name, kind).await?;
    Ok(texts(&response.context("no response")?))
}

async fn api(host: u8, path: &str) -> Result<Value> {
    let client = reqwest::Client::builder().no_proxy().timeout(Duration::from_secs(5)).build()?;
    let url = format!("http://{}:8000/api/v1/{path}", Hosts::public_ip(host));
    Ok(client.get(url).send().await?.error_for_status()?.json().await?)
}

fn ips(hosts: &[u8]) -> BTreeSet<String> {
    hosts.iter().map(|host| Hosts::public_ip(*host).to_string()).collect()
}

fn others(host: u8) -> Vec<u8> {
    NODES.into_iter().filter(|other| *other != host).collect()
}

/// Checks that each of these nodes leads miners to exactly them.
async fn check_offered(hosts: &[u8]) -> Result<()> {
    for host in hosts {
        let resolved = ask(*host, ZONE, RecordType::A).await?;
        ensure!(resolved == ips(hosts), "node {host} resolves the name to {resolved:?}");
        let nodes = api(*host, "nodes").await?;
        let items = nodes["items"].as_array().context("no nodes")?.iter();
        let offered = items.filter(|node| node["is_offered"] == true).map(|node| &node["id"]);
        ensure!(offered.eq(hosts.iter().map(|it| u64::from(*it))), "{nodes}");
    }
    Ok(())
}

async fn wait_until_offered(fixture: &Fixture, hosts: &[u8]) -> Result<()> {
    wait::until_ok("the right nodes are offered", || check_offered(hosts)).await?;
    for host in hosts {
        ensure!(fixture.node(*host).is_running().await, "node {host} has exited");
    }
    Ok(())
}

struct Drill<'a> {
    fixture: &'a Fixture,
    rigs: Rigs,
}

impl Drill<'_> {
    /// Waits until every rig has had a share accepted on one of these nodes, which it submitted
    /// after `since`. Returns the number of rigs on each.
    async fn wait_for_rigs(&self, event: &str, hosts: &[u8], since: Instant) -> Result<Vec<usize>> {
        let counts = wait::until(event, RECOVERY.saturating_sub(since.elapsed()), || async {
            let states = self.rigs.states();
            let shares =
                states.iter().filter_map(|rig| rig.last_share).filter(|(_, at)| *at > since);
            let at =
                |host: &u8| shares.clone().filter(|(ip, _)| *ip == Hosts::public_ip(*host)).count();
            let counts = Vec::from_iter(hosts.iter().map(at));
            ensure!(counts.iter().sum::<usize>() == RIGS, "only {counts:?} rigs mine");
            Ok(Some(counts))
        })
        .await?;
        println!("{event}: {counts:?} rigs mine on nodes {hosts:?} after {:.1?}", since.elapsed());
        Ok(counts)
    }

    async fn wait_for_status(&self, host: u8, expected: &str) -> Result<String> {
        wait::until_ok("the status", || async {
            let printed = self.fixture.run(host, &["status"], &[]).await?;
            ensure_contains(&printed, expected).map(|()| printed)
        })
        .await
    }

    async fn restart(&self, host: u8) -> Result<()> {
        self.fixture.node(host).start(&[]).await?;
        wait_until_offered(self.fixture, &NODES).await
    }

    async fn check_spread(&self) -> Result<()> {
        let counts = self.wait_for_rigs("start", &NODES, Instant::now()).await?;
        ensure!(counts.iter().all(|count| (70..=130).contains(count)), "{counts:?}");
        Ok(())
    }

    /// These are the steps of a rolling upgrade, which leaves the node empty.
    async fn drain_and_restart(&self, host: u8) -> Result<()> {
        self.fixture.run(host, &["node", "drain"], &["--over=10s"]).await?;
        let counts = self.wait_for_rigs("drained", &others(host), Instant::now()).await?;
        wait_until_offered(self.fixture, &others(host)).await?;
        let logins = || Vec::from_iter(self.rigs.states().iter().map(|rig| rig.logins));
        let before = logins();
        ensure!(self.fixture.node(host).stop().await, "node {host} did not stop cleanly");
        self.fixture.node(host).start(&[]).await?;
        self.fixture.run(host, &["node", "undrain"], &[]).await?;
        wait_until_offered(self.fixture, &NODES).await?;
        let workers = format!("0 on node 1, {} on node 2, {} on node 3", counts[0], counts[1]);
        self.wait_for_status(host, &workers).await?;
        self.wait_for_rigs("upgraded", &others(host), Instant::now()).await?;
        ensure!(logins() == before, "a healthy rig was disconnected");
        Ok(())
    }

    async fn hang_as_leader(&self, host: u8) -> Result<()> {
        let leader =
            |host| async move { anyhow::Ok(api(host, "nodes").await?["leader_id"].as_u64()) };
        let (node, others) = (self.fixture.node(host), others(host));
        node.retry_cli(&["cluster", "transfer"], &[&host.to_string()]).await?;
        let faults = node.config_file().with_file_name("faults");
        fs::write(&faults, "stall_main_runtime")?;
        wait::until_true("the node hangs", || async { Ok(node.log().contains(STALLED)) }).await?;
        let since = Instant::now();
        fs::remove_file(faults)?;
        wait::until("the hung node neither leads nor is offered", WITHDRAWAL, || async {
            check_offered(&others).await?;
            Ok(leader(others[0]).await?.filter(|id| *id != u64::from(host)))
        })
        .await?;
        println!("hung: node {host} neither leads nor is offered after {:.1?}", since.elapsed());
        let expected = format!("node {host}: not serving miners: the main runtime is hung");
        self.wait_for_status(others[0], &expected).await?;
        let described = &api(others[0], "nodes").await?["items"][usize::from(host) - 1];
        ensure!(described["daemon_height"].is_null(), "an outdated height: {described}");
        wait::until_true("the hung node exits", || async {
            let printed = self.fixture.run(others[0], &["status"], &[]).await?;
            assert!(!printed.contains("daemon"), "{printed}");
            Ok(!node.is_running().await)
        })
        .await?;
        println!("hung: node {host} has exited after {:.1?}", since.elapsed());
        self.wait_for_rigs("hung", &others, since).await?;
        self.restart(host).await?;
        self.wait_for_status(others[0], &format!("node {host}: had a fatal error or hung"))
            .await
            .map(drop)
    }

    async fn kill(&self, host: u8) -> Result<()> {
        self.fixture.node(host).kill().await;
        self.wait_for_rigs("killed", &others(host), Instant::now()).await?;
        self.restart(host).await
    }

    /// The node's public address stays reachable, as after a reboot without the private network.
    async fn restart_while_cut_off(&self, host: u8) -> Result<()> {
        let (hosts, node) = (&self.fixture.hosts, self.fixture.node(host));
        hosts.drop_packets(host.into(), PacketFault::CutOffPort(PEER_PORT))?;
        self.wait_for_rigs("cut off", &others(host), Instant::now()).await?;
        node.kill().await;
        node.start(&[]).await?;
        for (name, expected) in
            [(ZONE.to_owned(), ips(&NODES)), (format!("node-3.{ZONE}"), ips(&[3]))]
        {
            wait::until_ok(&name, || async {
                let resolved = ask(host, &name, RecordType::A).await?;
                assert_ne!(resolved, ips(&[host]), "the node leads only to itself");
                ensure!(resolved == expected, "{resolved:?}");
                Ok(())
            })
            .await?;
        }
        hosts.pass_packets(host.into())?;
        wait_until_offered(self.fixture, &NODES).await
    }

    async fn pause(&self, host: u8) -> Result<()> {
        let node = self.fixture.node(host);
        let before = node.log().len();
        node.freeze().await?;
        let since = Instant::now();
        self.wait_for_rigs("paused", &others(host), since).await?;
        sleep(PAUSE.saturating_sub(since.elapsed())).await;
        node.thaw().await?;
        wait_until_offered(self.fixture, &NODES).await?;
        ensure!(!node.log()[before..].contains("runtime is hung"), "the pause counted as a hang");
        Ok(())
    }

    /// The one host that returns must serve the site, which tells miners about the outage.
    async fn lose_quorum(&self) -> Result<()> {
        for host in NODES {
            self.fixture.node(host).kill().await;
        }
        self.fixture.node(3).start(&[]).await?;
        wait::until_ok("the site's name resolves", || async {
            let resolved = ask(3, ZONE, RecordType::A).await?;
            ensure!(resolved.is_superset(&ips(&[3])), "{resolved:?}");
            api(3, "nodes").await
        })
        .await?;
        for host in others(3) {
            self.fixture.node(host).start(&[]).await?;
        }
        self.wait_for_rigs("all restarted", &NODES, Instant::now()).await.map(drop)
    }
}
