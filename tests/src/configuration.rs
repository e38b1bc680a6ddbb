//! Generates configuration files for test nodes.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;

use anyhow::{Context, Result};
use raftpool_server::process::DevnetAddresses;
use toml::{Table, Value};

use crate::account::KEY_FILE;
use crate::command::run_cli;
use crate::hosts::Hosts;
use crate::processes::PoolOptions;

/// Cluster settings of one node.
#[derive(Debug, Clone)]
pub struct MemberSettings {
    pub node_id: u64,
    /// The hosts that the nodes run on. If `None`, they share this machine's loopback interface.
    pub hosts: Option<Hosts>,
    /// Relative to the configuration file.
    pub data_directory: String,
    /// The address advertised to peers.
    pub address: SocketAddr,
    /// Source address of outgoing peer connections.
    pub connect_from: IpAddr,
    /// Address of the peer listener.
    pub listen: SocketAddr,
    /// Peers to contact at the first start.
    pub peers: Vec<SocketAddr>,
    pub heartbeat_ms: u64,
    /// Minimum time without a heartbeat before an election.
    pub election_timeout_ms: u64,
    /// Log entries between snapshots.
    pub snapshot_entries: u64,
    /// Log entries retained before a snapshot.
    pub log_entries_kept: u64,
}

/// Returns the configuration of a standalone node.
pub fn standalone(
    options: &PoolOptions,
    network: &DevnetAddresses,
    password_file: &Path,
) -> String {
    let node = format!("data_directory = \"data\"\n{}", drain_settings(options));
    common(options, network, password_file, None, 1).replace(NODE_PLACEHOLDER, &node)
        + &extra_sections(options, password_file)
}

/// Returns the configuration of a cluster member, whose certificates are next to the file.
pub fn member(
    options: &PoolOptions,
    network: &DevnetAddresses,
    password_file: &Path,
    settings: &MemberSettings,
) -> String {
    let node = format!(
        "id = {}\ndata_directory = \"{}\"\n{}",
        settings.node_id,
        settings.data_directory,
        drain_settings(options)
    );
    let peers: Vec<String> = settings.peers.iter().map(ToString::to_string).collect();
    let cluster = format!(
        r#"[cluster]
listen = "{listen}"
address = "{address}"
certificates = "certificates"
peers = {peers:?}
connect_from = "{from}"
heartbeat_ms = {heartbeat}
election_timeout_ms = {election}
[storage]
snapshot_entries = {snapshot}
log_entries_kept = {kept}
"#,
        listen = settings.listen,
        address = settings.address,
        from = settings.connect_from,
        heartbeat = settings.heartbeat_ms,
        election = settings.election_timeout_ms,
        snapshot = settings.snapshot_entries,
        kept = settings.log_entries_kept,
    );
    common(options, network, password_file, settings.ip(), settings.node_id)
        .replace(NODE_PLACEHOLDER, &node)
        + &cluster
        + &dns(options, settings)
        + &extra_sections(options, password_file)
}

/// Returns the file that `config init` writes for a member, with this test's addresses, files and
/// consensus timers. Its shares are not hashed.
pub fn default_member(
    options: &PoolOptions,
    network: &DevnetAddresses,
    password_file: &Path,
    settings: &MemberSettings,
) -> Result<String> {
    let (daemon, wallet) = network.urls_for_node(settings.node_id);
    let mut arguments = ["config", "init", "member", "--network=devnet"].map(String::from).to_vec();
    arguments.extend([
        format!("--pool-address={}", network.pool_address),
        format!("--id={}", settings.node_id),
        format!("--data-directory={}", settings.data_directory),
        format!("--daemon={daemon}"),
        format!("--wallet={wallet}"),
        format!("--cluster-address={}", settings.address),
    ]);
    arguments.extend(settings.peers.iter().map(|peer| format!("--peer={peer}")));
    let mut file: Table = run_cli(&arguments)?.parse()?;
    let any_port = "127.0.0.1:0";
    for (section, key, value) in [
        ("cluster", "listen", Value::from(settings.listen.to_string())),
        ("cluster", "heartbeat_ms", settings.heartbeat_ms.cast_signed().into()),
        ("cluster", "election_timeout_ms", settings.election_timeout_ms.cast_signed().into()),
        ("stratum", "listen", vec![any_port].into()),
        ("stratum", "verification", "without-hashing".into()),
        ("api", "listen", any_port.into()),
        ("health", "listen", any_port.into()),
        ("wallet", "password_file", password_file.display().to_string().into()),
        ("public", "miner_host", format!("node-{}.localhost", settings.node_id).into()),
    ] {
        let keys = file.entry(section).or_insert_with(|| Table::new().into());
        keys.as_table_mut().context(section)?.insert(key.into(), value);
    }
    Ok(file.to_string() + &extra_sections(options, password_file))
}

/// Returns the `[accounts]` and `[panel]` sections.
pub fn accounts(key_file: &Path) -> String {
    // Hash at normal priority, or a login would be starved by all other tests.
    format!(
        "[accounts]\nkey_file = {key_file:?}\nurl = \"https://pool.example\"\nhashing_nice = 0\n\
         [panel]\nlisten = \"127.0.0.1:0\"\n"
    )
}

fn extra_sections(options: &PoolOptions, password_file: &Path) -> String {
    if options.has_accounts {
        accounts(&password_file.with_file_name(KEY_FILE)) + &options.sections
    } else {
        options.sections.clone()
    }
}

/// Returns drain timings that are short enough for tests but still observable.
fn drain_settings(options: &PoolOptions) -> String {
    format!(
        "drain_wait_ms = 500\ndrain_over_ms = 500\nstop_wait_ms = {}\nstop_over_ms = 500\n",
        options.stop_wait_ms
    )
}

/// Stratum port of a node on its own host.
pub const STRATUM_PORT: u16 = 5_077;
/// DNS port of a node on its own host.
pub const DNS_PORT: u16 = 53;

impl MemberSettings {
    /// Returns the node's address if it has its own host.
    fn ip(&self) -> Option<IpAddr> {
        let hosts = self.hosts.as_ref()?;
        Some(hosts.host(self.node_id).ip)
    }
}

/// Returns `port` on the node's own host, or an ephemeral loopback port if it has none.
fn listen(ip: Option<IpAddr>, port: u16) -> SocketAddr {
    ip.map_or(SocketAddr::from(([127, 0, 0, 1], 0)), |ip| (ip, port).into())
}

/// Returns the `[dns]` section. Without hosts, the nodes get addresses from the documentation
/// ranges.
fn dns(options: &PoolOptions, settings: &MemberSettings) -> String {
    if !options.has_dns {
        return String::new();
    }
    let nodes = 1..=settings.peers.len() as u64 + 1;
    let nodes: String = nodes
        .map(|id| match &settings.hosts {
            Some(hosts) => format!("{id} = [\"{}\"]\n", hosts.host(id).ip),
            None => format!("{id} = [\"192.0.2.{id}\", \"2001:db8::{id}\"]\n"),
        })
        .collect();
    format!(
        "[dns]\nlisten = \"{}\"\nzone = \"pool.example\"\n\
         name_servers = [\"node-1.pool.example\", \"node-2.pool.example\"]\n\
         responses_per_second_max = 100\n[dns.nodes]\n{nodes}",
        listen(settings.ip(), DNS_PORT)
    )
}

/// Placeholder for the keys of `[node]`.
const NODE_PLACEHOLDER: &str = "#node\n";

fn common(
    options: &PoolOptions,
    network: &DevnetAddresses,
    password_file: &Path,
    ip: Option<IpAddr>,
    node_id: u64,
) -> String {
    let (daemon, wallet) = network.urls_for_node(node_id);
    format!(
        r#"
[pool]
network = "devnet"
address = "{pool}"
[node]
{NODE_PLACEHOLDER}[daemon]
urls = ["{daemon}"]
timeout_ms = 2000
template_poll_ms = 200
[wallet]
url = "{wallet}"
username = "pool"
password_file = {password_file:?}
timeout_ms = {wallet_timeout}
[stratum]
listen = ["{stratum}"]
minimum_difficulty = 1
starting_difficulty = {share}
verifier_threads = {verifiers}
verification = "{verification}"
connections_max = {connections}
connections_per_ip_max = {connections}
connections_per_network_max = {connections}
{tls}[payout]
step_interval_ms = 100
resend_interval_ms = 500
retry_interval_ms = 300
observation_interval_ms = 200
[api]
listen = "{api}"
# Tests ask far more often than people do.
requests_per_minute_per_ip_max = 0
[health]
listen = "{health}"
[settings]
pplns_fee_bps = {fee}
payout_threshold_atomic = {threshold}
payout_interval_ms = {interval}
[log]
filter = "info,openraft=warn"
"#,
        stratum = listen(ip, STRATUM_PORT),
        api = listen(ip, 8_000),
        health = listen(ip, 8_001),
        pool = network.pool_address,
        wallet_timeout = options.wallet_timeout_ms,
        share = options.share_difficulty,
        verification = if options.hashing { "full" } else { "without-hashing" },
        connections = options.connections_max,
        verifiers = options.verifier_threads,
        tls = if options.has_tls { tls(password_file) } else { String::new() },
        fee = options.pplns_fee_bps,
        threshold = options.payout_threshold_atomic,
        interval = options.payout_interval_ms,
    )
}

/// Returns the TLS sections. The certificate is next to the wallet's password file.
fn tls(password_file: &Path) -> String {
    let [certificate, key] = crate::tls::paths(password_file.parent().unwrap_or(Path::new(".")));
    format!(
        "[stratum.tls]\ncertificate = {certificate:?}\nkey = {key:?}\n\
         [[stratum.listener]]\naddress = \"127.0.0.1:0\"\ndialect = \"getwork\"\n"
    )
}
