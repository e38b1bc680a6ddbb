//! Hosts with public addresses, and the resolver of their miners.
//!
//! Unbound resolves every name, for the miners and the nodes. Its root zone is a local file that
//! delegates only to the pool, and the namespaces have no route to any other network.

use std::collections::BTreeSet;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::configuration::{DNS_PORT, STRATUM_PORT};
use raftpool_tests::dns_client::resolve;
use raftpool_tests::hosts::{Hosts, PROGRAM};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, executable};
use raftpool_tests::switches::FAULT_FILE_VARIABLE;
use raftpool_tests::wait;
use tokio::process::{Child, Command};

pub const HOSTS: u8 = 6;
pub const ZONE: &str = "mine.pool.example.";
const UNBOUND: &str = "/usr/sbin/unbound";
const SHORT_CACHES: &str = "cache-max-ttl: 1\ncache-max-negative-ttl: 1\ninfra-host-ttl: 5";
const UNLISTED: &str = "missing from the pool's DNS name";

pub struct Fixture {
    pub hosts: Hosts,
    pub directory: PathBuf,
    /// One for each host, whether or not it runs.
    pub nodes: Vec<NodeProcess>,
    resolver: Option<Child>,
    /// How long the resolver may cache a record or remember a silent server, if not by default.
    pub resolver_limits: &'static str,
}

impl Fixture {
    pub async fn new(hosts: Hosts, directory: &Path) -> Result<Self> {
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
            let faults =
                (FAULT_FILE_VARIABLE.to_owned(), home.join("faults").display().to_string());
            nodes.push(
                NodeProcess::new("node", &home, vec![faults])?.on_host(&hosts.host(host.into())),
            );
        }
        Ok(Self {
            hosts,
            directory: directory.into(),
            nodes,
            resolver: None,
            resolver_limits: SHORT_CACHES,
        })
    }

    pub fn node(&self, host: u8) -> &NodeProcess {
        &self.nodes[usize::from(host) - 1]
    }

    pub fn command_on(&self, host: u8) -> Command {
        let mut command = Command::new(PROGRAM);
        command
            .args(["netns", "exec", &self.hosts.host(host.into()).namespace])
            .stdin(Stdio::null());
        command
    }

    /// Runs `raftpool` on a host, and returns all that it prints, whatever its exit code.
    pub async fn run(&self, host: u8, command: &[&str], options: &[&str]) -> Result<String> {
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

    pub async fn join(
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
    pub async fn delegate(&mut self, glue: [String; 3]) -> Result<()> {
        let mut zone = "$TTL 1\n. SOA root. root. 1 1 1 1 1\n. NS root.\n".to_owned();
        for host in 1..=HOSTS {
            zone += &format!("host-{host}.pool.example. A {}\n", Hosts::public_ip(host));
            zone += &format!("dual-{host}.pool.example. A {}\n", Hosts::public_ip(host));
            zone += &format!("dual-{host}.pool.example. AAAA {}\n", Hosts::public_ipv6(host));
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
    pub async fn start_local_resolver(&self, host: u8) -> Result<Child> {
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
        let (directory, limits) = (&self.directory, self.resolver_limits);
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
                {limits}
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

    pub async fn wait_for_name(&self, name: &str, hosts: &[u8]) -> Result<()> {
        wait::until_ok(name, || self.resolve_to(name, hosts)).await.map(drop)
    }

    /// Waits until the pool's name leads to these hosts, and each accepts a share.
    pub async fn mine_on(&self, hosts: &[u8]) -> Result<()> {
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

    pub async fn wait_for_warning(&self, host: u8, is_expected: bool) -> Result<()> {
        wait::until_ok("the status of the pool's name", || async {
            let printed = self.run(host, &["status"], &[]).await?;
            ensure_contains(&printed, "can mine")?;
            ensure!(ensure_contains(&printed, UNLISTED).is_ok() == is_expected, "{printed}");
            Ok(())
        })
        .await
    }
}
