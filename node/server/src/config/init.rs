//! Generates the short configuration file of a new node.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;

use raftpool_api::input::trimmed;
use raftpool_config::forms;
use raftpool_ledger::settings::NETWORKS;
use toml::Value;

use super::{Config, ConfigError, MAINNET, is_dual_stack};
use crate::coins::{self, CoinKind};

const HEADER: &str = "\
# Raftpool node configuration. `raftpool config reference` describes every key, and
# `raftpool config check FILE` validates this file. Relative paths start at its directory.
# To see and change fees and payout thresholds, use `raftpool pool show` and `raftpool pool set`.
";

/// The values to configure for a new node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewNode {
    /// The coin's network, such as mainnet.
    pub network: String,
    /// The address that receives block rewards. Its coin becomes the pool's default coin.
    pub pool_address: String,
    /// The node's ID in the cluster.
    pub id: u32,
    /// The directory that stores the ledger.
    pub data_directory: String,
    /// Daemon URLs (`http://host:port`), in order of preference. If empty, the local daemon.
    pub daemons: Vec<String>,
    /// `None` for a standalone node.
    pub membership: Option<Membership>,
    /// `None` if the node sends no payouts.
    pub wallet: Option<NewWallet>,
    /// Whether the node runs in a container, whose loopback interface nobody else can reach.
    pub is_container: bool,
}

/// The cluster addresses of a new node and its peers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Membership {
    /// The address advertised to the other nodes: a host and port, or a service name.
    pub address: String,
    /// Addresses of the other nodes.
    pub peers: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewWallet {
    /// URL of the RPC server (`http://host:port`).
    pub url: String,
    pub username: String,
    /// Path of the password file, relative to the configuration file. It need not exist yet.
    pub password_file: String,
}

impl NewNode {
    /// Generates and validates the text of the configuration file. `path` is used only in errors;
    /// nothing is written.
    pub fn to_text(&self, path: &Path) -> Result<String, ConfigError> {
        let kind = self.coin()?;
        let mut text = self.sections(kind, &self.network_of(kind)?);
        // Skip the secrets, because the operator has not created the password file yet.
        let raw = Config::parse_without_secrets(path, &text, [])?.raw;
        // The default stays IPv4, because an existing host's firewall may cover nothing else.
        let wildcard: IpAddr = if is_dual_stack() {
            Ipv6Addr::UNSPECIFIED.into()
        } else {
            Ipv4Addr::UNSPECIFIED.into()
        };
        let on_wildcard =
            |address: &SocketAddr| SocketAddr::new(wildcard, address.port()).to_string();
        let listen = Vec::from_iter(raw.stratum.listen.iter().map(on_wildcard));
        text += &section("stratum", "Miners connect here.", [("listen", listen.into())]);
        let mut listen = raw.api.listen;
        if self.is_container {
            listen.set_ip(wildcard);
        }
        let comment = "The site and the API. Set up HTTPS before you make them public.";
        text += &section("api", comment, [("listen", listen.to_string().into())]);
        Ok(text)
    }

    /// Returns the coin of the pool's address, even if the address is for another network.
    fn coin(&self) -> Result<&'static dyn CoinKind, ConfigError> {
        let mut problems = Vec::new();
        for kind in coins::built_in() {
            match self.check_address(kind, &forms::name(&self.network)) {
                Err(problem) if self.networks_of_address(kind).is_empty() => {
                    problems.push(format!("for {}, {problem}", kind.coin().display_name));
                }
                _ => return Ok(kind),
            }
        }
        Err(ConfigError::value("pool.address", problems.join("; ")))
    }

    /// Returns the ledger's name for the network. Fails if the address is for another one.
    fn network_of(&self, kind: &dyn CoinKind) -> Result<String, ConfigError> {
        let name = forms::name(&self.network);
        let network = kind.network(&name).map_err(|it| ConfigError::value("pool.network", it))?;
        let mut fitting = self.networks_of_address(kind);
        if fitting.contains(&network.as_str()) {
            return Ok(network);
        }
        // A private chain may use mainnet's addresses, but is not what their owner means.
        if fitting.contains(&MAINNET) {
            fitting = vec![MAINNET];
        }
        let options = Vec::from_iter(fitting.iter().map(|it| format!("`--network {it}`")));
        let problem = format!(
            "this {} address is not for {name}: use {}, or the address of a {name} wallet",
            kind.coin().display_name,
            options.join(" or ")
        );
        Err(ConfigError::value("pool.address", problem))
    }

    fn networks_of_address(&self, kind: &dyn CoinKind) -> Vec<&'static str> {
        NETWORKS.into_iter().filter(|network| self.check_address(kind, network).is_ok()).collect()
    }

    fn check_address(&self, kind: &dyn CoinKind, network: &str) -> Result<(), String> {
        kind.addresses(network)?.canonical(trimmed(&self.pool_address)).map(drop)
    }

    fn sections(&self, kind: &dyn CoinKind, network: &str) -> String {
        let pool = [
            ("coin", kind.coin().name.as_str().into()),
            ("network", self.network.as_str().into()),
            ("address", self.pool_address.as_str().into()),
        ];
        let mut text = HEADER.to_owned();
        let comment = kind.explorer(network).map_or_else(String::new, |explorer| {
            format!(
                "The site links to {}, unless `public.default_explorer` is false.",
                explorer.origin
            )
        });
        text += &section("pool", &comment, pool);
        let directory = self.data_directory.as_str().into();
        let id = i64::from(self.id).into();
        text += &section("node", "", [("id", id), ("data_directory", directory)]);
        if let Some(membership) = &self.membership {
            let keys = [
                ("address", membership.address.as_str().into()),
                ("peers", membership.peers.clone().into()),
                ("certificates", "certificates".into()),
            ];
            text += &section("cluster", "", keys);
        }
        let urls = if self.daemons.is_empty() {
            vec![kind.local_daemon_url(network).to_owned()]
        } else {
            self.daemons.clone()
        };
        text += &section("daemon", "", [("urls", urls.into())]);
        if let Some(wallet) = &self.wallet {
            let keys = [
                ("url", wallet.url.as_str().into()),
                ("username", wallet.username.as_str().into()),
                ("password_file", wallet.password_file.as_str().into()),
            ];
            text += &section("wallet", "", keys);
        }
        text
    }
}

fn section(
    name: &str,
    comment: &str,
    keys: impl IntoIterator<Item = (&'static str, Value)>,
) -> String {
    let mut text = format!("\n[{name}]\n");
    if !comment.is_empty() {
        text += &format!("# {comment}\n");
    }
    for (key, value) in keys {
        text += &format!("{key} = {value}\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use raftpool_monero_chain::regtest;

    use super::*;

    const XELIS_MAINNET: &str = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
    const XELIS_TESTNET: &str = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";
    const MONERO_TESTNET: &str = "A1fwLpsKAv71UNmsb3peF2c6nQmPArUeVAv1Q3DeWfmMLTep7jurWZTg7HgGLpDxaGYbsFNZsEQVpRck5W5mNscKDFCTVSc";
    const MONERO_STAGENET: &str = "54dJd4cEUBV2iG1SJcLUD7Y7WPHzks8dmZCDN86zs67aKEsXDZRaL21fneGS27MGuWGbG11GS1Mfy9khumPvDf1RQFDZhRH";

    fn node() -> NewNode {
        NewNode {
            network: "mainnet".into(),
            pool_address: XELIS_MAINNET.into(),
            id: 2,
            data_directory: "/var/lib/raftpool".into(),
            daemons: vec!["http://127.0.0.1:8080".into(), "http://10.0.0.9:8080".into()],
            membership: None,
            wallet: None,
            is_container: false,
        }
    }

    fn config_of(node: &NewNode) -> super::super::RawConfig {
        let path = Path::new("raftpool.toml");
        Config::parse_without_secrets(path, &node.to_text(path).unwrap(), []).unwrap().raw
    }

    #[test]
    fn generated_file_is_short_and_has_given_values() {
        let standalone = config_of(&node());
        assert_eq!((standalone.node.id, standalone.daemon.urls.len()), (2, 2));
        assert_eq!(standalone.node.data_directory, Path::new("/var/lib/raftpool"));
        assert!(
            standalone.cluster.is_none() && standalone.wallet.is_none() && standalone.dns.is_none()
        );

        let member = NewNode {
            membership: Some(Membership {
                address: "node-2.pool.example:5078".into(),
                peers: vec!["node-1.pool.example:5078".into()],
            }),
            wallet: Some(NewWallet {
                url: "http://127.0.0.1:8081".into(),
                username: "payer".into(),
                password_file: "secret".into(),
            }),
            ..node()
        };
        let config = config_of(&member);
        let cluster = config.cluster.unwrap();
        assert_eq!(cluster.address, "node-2.pool.example:5078");
        assert_eq!(cluster.peers, ["node-1.pool.example:5078"]);
        assert_eq!(config.wallet.unwrap().username.as_deref(), Some("payer"));
        let text = member.to_text(Path::new("raftpool.toml")).unwrap();
        assert!(text.lines().count() < 40 && text.contains("config reference"), "{text}");
        assert!(text.contains("coin = \"xelis\""), "{text}");
    }

    #[test]
    fn new_file_serves_both_families_and_still_starts_on_a_host_without_ipv6() {
        let mut config = config_of(&NewNode { is_container: true, ..node() });
        let listeners = |config: &super::super::RawConfig| {
            [config.stratum.listen[0], config.api.listen].map(|it| it.to_string())
        };
        if is_dual_stack() {
            assert_eq!(listeners(&config), ["[::]:5077", "[::]:8000"]);
        }
        config.use_ipv4_wildcards();
        assert_eq!(listeners(&config), ["0.0.0.0:5077", "0.0.0.0:8000"]);
    }

    #[test]
    fn address_selects_the_coin_and_its_defaults() {
        let pool_address = regtest::address(1).to_string();
        let monero = config_of(&NewNode { pool_address, daemons: Vec::new(), ..node() });
        assert_eq!(monero.stratum.listen[0].port(), 3333);
        assert_eq!((monero.pool.coin.as_str(), monero.coin_configs().len()), ("monero", 1));
    }

    #[test]
    fn daemon_port_and_explorer_follow_the_network() {
        let monero = regtest::address(1).to_string();
        for (network, address, port, explorer) in [
            ("mainnet", XELIS_MAINNET, 8080, Some("explorer.xelis.io")),
            ("testnet", XELIS_TESTNET, 8080, Some("testnet-explorer.xelis.io")),
            ("stagenet", XELIS_TESTNET, 8080, None),
            ("devnet", XELIS_TESTNET, 8080, None),
            ("mainnet", monero.as_str(), 18081, Some("xmrchain.net")),
            ("testnet", MONERO_TESTNET, 28081, Some("testnet.xmrchain.net")),
            (" Stagenet", MONERO_STAGENET, 38081, Some("stagenet.xmrchain.net")),
            ("regtest", monero.as_str(), 18081, None),
        ] {
            let membership = Membership { address: "node-2:5078".into(), peers: Vec::new() };
            for (membership, is_container) in [(None, false), (Some(membership), true)] {
                let (network, pool_address, daemons) = (network.into(), address.into(), Vec::new());
                let node =
                    NewNode { network, pool_address, daemons, membership, is_container, ..node() };
                let sections = config_of(&node).default_coin().sections;
                assert_eq!(sections.daemon.urls, [format!("http://127.0.0.1:{port}")], "{node:?}");
                let url = |path| explorer.map(|host| format!("https://{host}/{path}/{{hash}}"));
                assert_eq!(sections.public.explorer_block_url, url("block"), "{node:?}");
                assert_eq!(sections.public.explorer_transaction_url, url("tx"), "{node:?}");
            }
        }
    }

    #[test]
    fn invalid_values_are_rejected_with_their_key() {
        let assert_rejected = |node: NewNode, expected: &str| {
            let error = node.to_text(Path::new("raftpool.toml")).unwrap_err();
            let shown = format!("{:#}", anyhow::Error::from(error));
            assert!(shown.contains(expected), "{shown}");
        };
        let network = "moon".into();
        assert_rejected(NewNode { network, ..node() }, "invalid network `moon`");
        let pool_address = "xet:nonsense\"".into();
        assert_rejected(NewNode { pool_address, ..node() }, "pool.address");
        let id = 0;
        assert_rejected(NewNode { id, ..node() }, "node.id: must be at least 1");
        let monero = regtest::address(1).to_string();
        for (network, address, advice) in [
            ("stagenet", monero.as_str(), "not for stagenet: use `--network mainnet`, or"),
            ("mainnet", MONERO_STAGENET, "not for mainnet: use `--network stagenet`, or"),
            ("regtest", MONERO_TESTNET, "not for regtest: use `--network testnet`, or"),
            ("mainnet", XELIS_TESTNET, "use `--network testnet` or `--network stagenet` or"),
            ("testnet", XELIS_MAINNET, "use `--network mainnet`, or"),
        ] {
            let (network, pool_address) = (network.into(), address.into());
            assert_rejected(NewNode { network, pool_address, ..node() }, advice);
        }
        let daemons = vec!["ftp://host".into()];
        assert_rejected(NewNode { daemons, ..node() }, "daemon.urls");
    }
}
