//! The files that the demo prepares before starting any process: certificates, ports and
//! configurations.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use raftpool_raft::CertificateAuthority;
use raftpool_server::host::key_file::create_key_file;
use raftpool_server::process::DevnetAddresses;
use raftpool_server::system::now_ms;
use raftpool_xelis_devnet::Dialect;
use serde::{Deserialize, Serialize};

use super::monero::DemoMonero;
use super::{DEFAULT_DIRECTORY, balancer, history};

/// Node IDs of the demo's cluster.
pub(super) const NODES: [u64; 3] = [1, 2, 3];

/// The simulated network's difficulty until the miners' hashrate is known.
pub(super) const NETWORK_DIFFICULTY: u64 = 6_000;

/// Interval between third-party blocks, which keep the chain moving so that blocks become stable
/// quickly.
pub(super) const FOREIGN_BLOCK_EVERY_MS: u64 = 2_000;

/// Maximum size of the third-party transactions per block, which make the base fee vary.
const TRAFFIC_BYTES: u64 = 400_000;

/// Preferred in the default directory only, so that other demos on the machine leave them free.
const DEFAULT_PORTS: BalancerPorts = BalancerPorts { site: 8470, panel: 8471 };

/// Fee tiers, referrals and a bonus. Like all settings, they take effect at the cluster's bootstrap.
const INCENTIVES: &str = r#"[settings.incentives]
referral_bps = 1000
tiers = [
  { days_min = 1, rebate_bps = 1000 },
  { days_min = 30, rebate_bps = 2500 },
  { hashrate_min = 1_000_000, rebate_bps = 4000 },
]
bonus = { period = "week", mark_bps = 100, days_min = 1, fee_part_bps = 1000 }
"#;

/// A node's listening ports.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct NodePorts {
    /// Port for the other nodes.
    pub(super) peer: u16,
    stratum: u16,
    /// Port of the site.
    pub(super) api: u16,
    /// Port of the admin panel.
    panel: u16,
}

/// The listening ports of the load balancers.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct BalancerPorts {
    pub(super) site: u16,
    pub(super) panel: u16,
}

/// Configuration values that are common to all nodes.
pub(super) struct SharedConfig<'a> {
    pub(super) network: &'a DevnetAddresses,
    pub(super) site_port: u16,
    /// `None` if the environment configures email.
    pub(super) mail_port: Option<u16>,
    pub(super) has_incentives: bool,
    pub(super) has_history: bool,
    pub(super) monero: Option<&'a DemoMonero>,
    /// Configuration sections of the payment providers; may be empty.
    pub(super) gateways: String,
}

/// The file layout of the demo directory.
pub(super) struct Layout {
    directory: PathBuf,
}

impl Layout {
    /// Creates the directory. Every file placed in it must also be listed in [`super::directory`].
    pub(super) fn new(directory: &Path) -> anyhow::Result<Self> {
        super::directory::claim(directory)?;
        for node in NODES {
            let node = directory.join(format!("node-{node}"));
            std::fs::create_dir_all(&node)
                .with_context(|| format!("cannot create {}", node.display()))?;
        }
        let directory = directory.to_owned();
        write(&directory.join("wallet-password"), "demo\n")?;
        let key_file = directory.join("accounts.key");
        if !key_file.exists() {
            create_key_file(&key_file)?;
        }
        Ok(Self { directory })
    }

    pub(super) fn log(&self, name: &str) -> PathBuf {
        self.directory.join(format!("{name}.log"))
    }

    pub(super) fn operator_file(&self) -> PathBuf {
        self.directory.join("operator.json")
    }

    pub(super) fn sample_account_file(&self) -> PathBuf {
        self.directory.join("sample-account.json")
    }

    /// Returns whether an earlier run has chosen ports, which it does before starting any process.
    pub(super) fn is_resumed(&self) -> bool {
        self.ports_file().exists()
    }

    fn ports_file(&self) -> PathBuf {
        self.directory.join("ports.json")
    }

    pub(super) fn history_file(&self) -> PathBuf {
        self.directory.join(history::FILE)
    }

    pub(super) fn network_state_file(&self) -> PathBuf {
        self.directory.join("network-state.json")
    }

    pub(super) fn network_file(&self) -> PathBuf {
        Self::network_file_in(&self.directory)
    }

    /// Returns the file with the simulated network's addresses, for `raftpool demo stop-wallet`.
    pub(super) fn network_file_in(directory: &Path) -> PathBuf {
        directory.join("network.json")
    }

    /// Returns the file with the nodes' process IDs, for `raftpool demo kill`.
    pub(super) fn process_file(directory: &Path) -> PathBuf {
        directory.join("processes.json")
    }

    pub(super) fn processes(&self) -> PathBuf {
        Self::process_file(&self.directory)
    }

    pub(super) fn config(&self, node: u64) -> PathBuf {
        self.node(node).join("raftpool.toml")
    }

    pub(super) fn addresses_file(&self, node: u64) -> PathBuf {
        self.node(node).join("addresses.json")
    }

    pub(super) fn data_directory(&self, node: u64) -> PathBuf {
        self.node(node).join("data")
    }

    fn node(&self, node: u64) -> PathBuf {
        self.directory.join(format!("node-{node}"))
    }

    /// Removes the address files of an earlier run, which are stale.
    pub(super) fn remove_address_files(&self) {
        let _ = std::fs::remove_file(self.network_file());
        for node in NODES {
            let _ = std::fs::remove_file(self.addresses_file(node));
        }
    }

    pub(super) fn network_arguments(&self, dialect: Dialect, difficulty: u64) -> Vec<String> {
        let at = |name: &str| self.directory.join(name).display().to_string();
        vec![
            "devnet".into(),
            "--daemon-port=0".into(),
            "--wallet-port=0".into(),
            "--control-port=0".into(),
            format!("--backends={}", NODES.len()),
            format!("--traffic-bytes={TRAFFIC_BYTES}"),
            format!("--difficulty={difficulty}"),
            format!("--dialect={dialect}"),
            format!("--foreign-block-every-ms={FOREIGN_BLOCK_EVERY_MS}"),
            format!("--wallet-password-file={}", at("wallet-password")),
            format!("--state-file={}", self.network_state_file().display()),
            format!("--addresses-file={}", self.network_file().display()),
        ]
    }

    pub(super) fn node_arguments(&self, node: u64) -> Vec<String> {
        vec![
            "run".into(),
            self.config(node).display().to_string(),
            format!("--addresses-file={}", self.addresses_file(node).display()),
        ]
    }

    /// Creates the CA and the node certificates, unless they exist.
    pub(super) fn create_certificates(&self) -> anyhow::Result<()> {
        let directory = self.directory.join("authority");
        let authority = if directory.exists() {
            CertificateAuthority::load(&directory)
        } else {
            CertificateAuthority::create(&directory, rand::random(), now_ms())
        }?;
        for node in NODES {
            let certificates = self.node(node).join("certificates");
            if !certificates.exists() {
                authority.issue(&certificates, node, &[], now_ms())?;
            }
        }
        Ok(())
    }

    /// Reserves the nodes' ports. They stay the same across runs, because the peer ports are part
    /// of the replicated membership and the miners know the others.
    pub(super) fn ports(&self) -> anyhow::Result<Vec<NodePorts>> {
        let file = self.ports_file();
        let mut ports: Vec<NodePorts> = match std::fs::read(&file) {
            Ok(text) => serde_json::from_slice(&text)
                .with_context(|| format!("cannot read {}", file.display()))?,
            Err(_) => vec![NodePorts::default(); NODES.len()],
        };
        for node in &mut ports {
            for port in [&mut node.peer, &mut node.stratum, &mut node.api, &mut node.panel] {
                let wanted = *port;
                *port = reserve_port(wanted).with_context(|| match wanted {
                    0 => "cannot find free ports".to_owned(),
                    _ => format!(
                        "port {wanted} from an earlier run is in use; run the demo with --fresh"
                    ),
                })?;
            }
        }
        write(&file, &serde_json::to_string(&ports)?)?;
        Ok(ports)
    }

    /// Starts the balancers of the site and the admin panel, on their previous ports if possible.
    pub(super) async fn start_balancers(
        &self,
        nodes: &[NodePorts],
    ) -> anyhow::Result<BalancerPorts> {
        let file = self.directory.join("balancer.json");
        let text = std::fs::read(&file).unwrap_or_default();
        let previous = match serde_json::from_slice(&text) {
            Ok(previous) => previous,
            Err(_) if self.directory == Path::new(DEFAULT_DIRECTORY) => DEFAULT_PORTS,
            Err(_) => BalancerPorts::default(),
        };
        let loopback = |port: u16| SocketAddr::from(([127, 0, 0, 1], port));
        let (apis, panels): (Vec<_>, Vec<_>) =
            nodes.iter().map(|node| (loopback(node.api), loopback(node.panel))).unzip();
        let site = balancer::start(previous.site, apis).await;
        let panel = balancer::start(previous.panel, panels).await;
        let ports = BalancerPorts {
            site: site.context("cannot listen for the site")?,
            panel: panel.context("cannot listen for the admin panel")?,
        };
        write(&file, &serde_json::to_string(&ports)?)?;
        Ok(ports)
    }

    pub(super) fn configure(
        &self,
        shared: &SharedConfig<'_>,
        ports: &[NodePorts],
    ) -> anyhow::Result<()> {
        for (position, (node, ports)) in NODES.into_iter().zip(ports).enumerate() {
            let mut text = configuration(shared, node, ports);
            text.extend(shared.monero.map(|monero| monero.sections(position)));
            write(&self.config(node), &text)?;
        }
        Ok(())
    }
}

/// Reserves a loopback port (0 for any), so that no other program is assigned it while its node is
/// down. The socket stays bound without listening until the demo exits; `SO_REUSEADDR` lets the
/// node listen on it.
pub(super) fn reserve_port(port: u16) -> std::io::Result<u16> {
    let socket = tokio::net::TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind(([127, 0, 0, 1], port).into())?;
    let port = socket.local_addr()?.port();
    std::mem::forget(socket);
    Ok(port)
}

fn mail_section(port: u16) -> String {
    format!(
        r#"[notifications.mail]
host = "127.0.0.1"
port = {port}
encryption = "none"
from = "pool@example.org"
"#
    )
}

fn configuration(shared: &SharedConfig<'_>, node: u64, ports: &NodePorts) -> String {
    let (daemon, wallet) = shared.network.urls_for_node(node);
    let payout_interval_ms = if shared.has_history { 600_000 } else { 20_000 };
    format!(
        r#"# Written by `raftpool demo`.
[pool]
network = "devnet"
address = "{pool}"
[node]
id = {node}
data_directory = "data"
[cluster]
listen = "127.0.0.1:{peer}"
address = "localhost:{peer}"
certificates = "certificates"
election_timeout_ms = 400
[daemon]
urls = ["{daemon}"]
template_poll_ms = 500
[wallet]
url = "{wallet}"
username = "pool"
password_file = "../wallet-password"
[stratum]
listen = ["127.0.0.1:{stratum}"]
starting_difficulty = 300
minimum_difficulty = 300
target_share_interval_ms = 3000
verifier_threads = 1
[payout]
step_interval_ms = 1000
[api]
listen = "127.0.0.1:{api}"
[accounts]
key_file = "../accounts.key"
# The miners keep the cores of this machine busy.
hashing_nice = 0
url = "http://localhost:{site}"
{mail}{gateways}[panel]
listen = "127.0.0.1:{panel}"
[health]
listen = "127.0.0.1:0"
[public]
pool_name = "Raftpool demo"
node_name = "node {node}"
region = "this machine"
api_url = "http://127.0.0.1:{api}"
[settings]
payout_threshold_atomic = 1000000
payout_interval_ms = {payout_interval_ms}
operator_second_factor = "optional"
{rules}"#,
        peer = ports.peer,
        api = ports.api,
        site = shared.site_port,
        mail = shared.mail_port.map(mail_section).unwrap_or_default(),
        gateways = shared.gateways,
        rules = if shared.has_incentives { INCENTIVES } else { "" },
        panel = ports.panel,
        stratum = ports.stratum,
        pool = shared.network.pool_address,
    )
}

pub(super) fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    raftpool_server::host::files::write(path, text.as_bytes())
        .with_context(|| format!("cannot write {}", path.display()))
}
