//! A pool joins, replaces and restores its nodes while a miner knows only its name.
//!
//! Unbound resolves every name, for the miner and the nodes. Its root zone is a local file that
//! delegates only to the pool, and the namespaces have no route to any other network.

use std::collections::BTreeSet;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::configuration::{DNS_PORT, STRATUM_PORT, standalone};
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::dns_client::resolve;
use raftpool_tests::hosts::{Hosts, PROGRAM, in_namespace};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions, executable};
use raftpool_tests::wait;
use tokio::process::{Child, Command};

use crate::fixtures::join::wait_for_members;

const HOSTS: u8 = 6;
const UNBOUND: &str = "/usr/sbin/unbound";
const ZONE: &str = "mine.pool.example.";
const SECTIONS: &str = r#"
[backup]
directory = "backups"
[dns]
zone = "mine.pool.example"
name_servers = ["node-1.mine.pool.example", "node-2.mine.pool.example", "node-3.mine.pool.example"]
"#;
/// A stalled process must not cause an election.
const SLOW_ELECTIONS: [(&str, &str); 1] = [("RAFTPOOL__CLUSTER__ELECTION_TIMEOUT_MS", "2000")];
const UNLISTED: &str = "missing from the pool's DNS name";

#[test]
fn name_follows_the_members_through_joining_replacing_and_restoring() -> Result<()> {
    let test_name = "full::cluster::pool_name::name_follows_the_members_through_joining_replacing_and_restoring";
    in_namespace(test_name, HOSTS, |hosts| async {
        let directory = tempfile::tempdir()?;
        let options = PoolOptions {
            network_host: hosts.own_ip(),
            foreign_block_every_ms: 5_000,
            sections: SECTIONS.into(),
            ..PoolOptions::default()
        };
        let network = SimulatedNetwork::start(directory.path(), &options).await?;
        let config = standalone(&options, &network.addresses, network.password_file())
            .replace("[\"127.0.0.1:0\"]", &format!("[\"0.0.0.0:{STRATUM_PORT}\"]"));
        let mut fixture = Fixture::new(hosts, directory.path()).await?;
        fixture
            .delegate([1, 2, 3].map(|host| format!("NAME A {}", Hosts::public_ip(host))))
            .await?;
        let _local_resolver = fixture.start_local_resolver(1).await?;
        fs::write(fixture.node(1).config_file(), config)?;
        form_cluster(&fixture).await?;
        replace_on_new_host(&fixture).await?;
        restore_on_new_host(&mut fixture).await?;
        join_without_public_name(&fixture).await
    })
}

async fn form_cluster(fixture: &Fixture) -> Result<()> {
    let first = fixture.node(1);
    ensure_contains(&fixture.run(1, &["doctor"], &[]).await?, "0.0.0.0:53 is available")?;
    first.start(&[]).await?;
    let names = ["--address=host-1.pool.example:5078", "--miner-host=host-1.pool.example"];
    first.retry_cli(&["cluster", "invite"], &names).await?;
    first.stop().await;
    first.start(&SLOW_ELECTIONS).await?;
    fixture.join(2, 1, &[], &["--miner-host=host-2.pool.example"]).await?;
    fixture.join(3, 1, &[], &["--miner-host=host-3.pool.example"]).await?;
    wait_for_members(first, &[(1, true), (2, true), (3, true)]).await?;
    fixture.mine_on(&[1, 2, 3]).await
}

async fn replace_on_new_host(fixture: &Fixture) -> Result<()> {
    fixture.node(3).kill().await;
    let printed =
        fixture.join(4, 1, &["--replace=3"], &["--miner-host=host-4.pool.example"]).await?;
    ensure_contains(&printed, &format!("NAME A {}", Hosts::public_ip(4)))?;
    wait_for_members(fixture.node(1), &[(1, true), (2, true), (4, true)]).await?;
    fixture.mine_on(&[1, 2, 4]).await?;
    fixture.wait_for_name(&format!("node-3.{ZONE}"), &[4]).await?;
    fixture.wait_for_warning(1, false).await
}

async fn restore_on_new_host(fixture: &mut Fixture) -> Result<()> {
    let created = fixture.node(1).retry_cli(&["backup", "create"], &[]).await?;
    let (name, _) = created.split_once(": log index").context("no backup name")?;
    let backup = fixture.directory.join("host-1/backups").join(name).display().to_string();
    for node in &fixture.nodes {
        node.kill().await;
    }
    fs::copy(fixture.node(1).config_file(), fixture.node(5).config_file())?;
    let printed = fixture.run(5, &["backup", "restore"], &[&backup]).await?;
    for key in ["cluster.address", "public.miner_host"] {
        ensure_contains(&printed, &format!("warning: {key} leads to {}", Hosts::public_ip(1)))?;
    }
    ensure_contains(&fixture.run(5, &["doctor"], &[]).await?, "warning  cluster.address")?;
    fixture.node(5).replace_in_config("host-1.pool", "host-5.pool")?;
    ensure_contains(&fixture.run(5, &["doctor"], &[]).await?, "fine     cluster.address")?;
    fixture.node(5).start(&SLOW_ELECTIONS).await?;

    let record = printed.lines().find(|line| line.starts_with("  NAME")).context("no record")?;
    let record = record.trim().replace("PUBLIC_IP_OF_THIS_HOST", &Hosts::public_ip(5).to_string());
    fixture.delegate([record.clone(), record.clone(), record]).await?;
    fixture.wait_for_name(&format!("node-1.{ZONE}"), &[5]).await?;
    fixture.mine_on(&[5]).await
}

async fn join_without_public_name(fixture: &Fixture) -> Result<()> {
    fixture.join(6, 5, &[], &[]).await?;
    fixture.wait_for_warning(5, true).await?;
    let node = fixture.node(6);
    node.kill().await;
    node.append_to_config(&format!("[dns.nodes]\n6 = \"{}\"\n", Hosts::public_ip(6)))?;
    node.start(&[]).await?;
    fixture.mine_on(&[5, 6]).await?;
    fixture.wait_for_warning(5, false).await
}

struct Fixture {
    hosts: Hosts,
    directory: PathBuf,
    /// One for each host, whether or not it runs.
    nodes: Vec<NodeProcess>,
    resolver: Option<Child>,
}

impl Fixture {
    async fn new(hosts: Hosts, directory: &Path) -> Result<Self> {
        hosts.add_public_ips()?;
        let file = directory.join("resolv.conf");
        fs::write(&file, format!("nameserver {}\n", hosts.own_ip()))?;
        // `ip netns exec` has given this process its own mounts, which the hosts inherit.
        let mounted =
            Command::new("mount").arg("--bind").arg(file).arg("/etc/resolv.conf").status();
        ensure!(mounted.await?.success(), "cannot set the hosts' resolver");
        let mut nodes = Vec::new();
        for host in 1..=HOSTS {
            let home = directory.join(format!("host-{host}"));
            fs::create_dir(&home)?;
            nodes.push(
                NodeProcess::new("node", &home, Vec::new())?.on_host(&hosts.host(host.into())),
            );
        }
        Ok(Self { hosts, directory: directory.into(), nodes, resolver: None })
    }

    fn node(&self, host: u8) -> &NodeProcess {
        &self.nodes[usize::from(host) - 1]
    }

    fn command_on(&self, host: u8) -> Command {
        let mut command = Command::new(PROGRAM);
        command
            .args(["netns", "exec", &self.hosts.host(host.into()).namespace])
            .stdin(Stdio::null());
        command
    }

    /// Runs `raftpool` on a host, and returns all that it prints, whatever its exit code.
    async fn run(&self, host: u8, command: &[&str], options: &[&str]) -> Result<String> {
        let config = self.node(host).config_file();
        let output = self
            .command_on(host)
            .arg(executable()?)
            .args(command)
            .arg(config)
            .args(options)
            .output()
            .await?;
        Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
    }

    async fn join(
        &self,
        host: u8,
        inviter: u8,
        invite_options: &[&str],
        options: &[&str],
    ) -> Result<String> {
        let invitation =
            self.node(inviter).retry_cli(&["cluster", "invite"], invite_options).await?;
        let options = [&[invitation.trim(), "--no-start"], options].concat();
        let printed = self.run(host, &["cluster", "join"], &options).await?;
        ensure_contains(&printed, "start the node to finish joining")?;
        self.node(host).start(&[]).await?;
        Ok(printed)
    }

    /// Publishes the parent zone, with one glue record for each name server.
    async fn delegate(&mut self, glue: [String; 3]) -> Result<()> {
        let mut zone = "$TTL 1\n. SOA root. root. 1 1 1 1 1\n. NS root.\n".to_owned();
        for host in 1..=HOSTS {
            zone += &format!("host-{host}.pool.example. A {}\n", Hosts::public_ip(host));
        }
        for (id, record) in (1..).zip(glue) {
            let name = format!("node-{id}.{ZONE}");
            zone += &format!("{ZONE} NS {name}\n{}\n", record.replace("NAME", &name));
        }
        fs::write(self.directory.join("root.zone"), zone)?;
        if let Some(mut resolver) = self.resolver.take() {
            resolver.kill().await?;
        }
        self.resolver = Some(self.spawn_unbound(&mut Command::new(UNBOUND), self.hosts.own_ip())?);
        self.wait_for_name("host-1.pool.example.", &[1]).await
    }

    /// Occupies the address and port that systemd-resolved has on a stock Ubuntu server.
    async fn start_local_resolver(&self, host: u8) -> Result<Child> {
        let resolver =
            self.spawn_unbound(self.command_on(host).arg(UNBOUND), [127, 0, 0, 53].into())?;
        wait::until_true("the local resolver responds", || async {
            let query = ["dig", "+tcp", "@127.0.0.53", "host-1.pool.example"];
            Ok(self.command_on(host).args(query).output().await?.status.success())
        })
        .await?;
        Ok(resolver)
    }

    fn spawn_unbound(&self, command: &mut Command, ip: IpAddr) -> Result<Child> {
        let directory = &self.directory;
        let config = format!(
            r#"server:
                interface: {ip}
                access-control: 0.0.0.0/0 allow
                directory: {directory:?}
                chroot: ""
                username: ""
                pidfile: ""
                use-syslog: no
                do-ip6: no
                module-config: "iterator"
                cache-max-ttl: 1
                cache-max-negative-ttl: 1
                infra-host-ttl: 5
            auth-zone:
                name: "."
                zonefile: "root.zone"
                for-downstream: no
                fallback-enabled: no
            "#
        );
        let file = directory.join(format!("unbound-{ip}.conf"));
        fs::write(&file, config)?;
        command.args(["-d", "-c"]).arg(file).kill_on_drop(true).spawn().context("start Unbound")
    }

    /// Resolves `name`, and fails unless it leads to exactly these hosts.
    async fn resolve_to(&self, name: &str, hosts: &[u8]) -> Result<BTreeSet<IpAddr>> {
        let resolver = [SocketAddr::new(self.hosts.own_ip(), DNS_PORT)];
        let resolved = BTreeSet::from_iter(resolve(&resolver, name).await?);
        let expected: BTreeSet<_> = hosts.iter().copied().map(Hosts::public_ip).collect();
        ensure!(resolved == expected, "{resolved:?} instead of {expected:?}");
        Ok(resolved)
    }

    async fn wait_for_name(&self, name: &str, hosts: &[u8]) -> Result<()> {
        wait::until_ok(name, || self.resolve_to(name, hosts)).await.map(drop)
    }

    /// Waits until the pool's name leads to these hosts, and each accepts a share.
    async fn mine_on(&self, hosts: &[u8]) -> Result<()> {
        wait::until_ok("mining through the pool's name", || async {
            for ip in self.resolve_to(ZONE, hosts).await? {
                let mut miner =
                    ScriptedMiner::connect((ip, STRATUM_PORT).into(), MINERS[0], "rig", "d=1")
                        .await?;
                miner.submit_and_wait(1).await?;
                ensure!(miner.accepted == 1, "{ip}: {:?}", miner.rejected);
            }
            Ok(())
        })
        .await
    }

    async fn wait_for_warning(&self, host: u8, is_expected: bool) -> Result<()> {
        wait::until_ok("the status of the pool's name", || async {
            let printed = self.run(host, &["status"], &[]).await?;
            ensure_contains(&printed, "can mine")?;
            ensure!(printed.contains(UNLISTED) == is_expected, "{printed}");
            Ok(())
        })
        .await
    }
}
