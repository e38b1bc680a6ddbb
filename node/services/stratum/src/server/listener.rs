//! Listener addresses and their options.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;

use ipnet::IpNet;
use raftpool_config::forms;
use raftpool_ledger::command::Scheme;
use schemars::JsonSchema;
use serde::Deserialize;

/// An additional listener with its own settings. Repeat the section for each listener.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListenerSection {
    /// Address to listen on.
    #[serde(deserialize_with = "forms::address")]
    #[schemars(with = "String")]
    pub address: SocketAddr,
    /// Mining protocol: "stratum", "xatum" or "getwork".
    #[serde(default, deserialize_with = "forms::case_insensitive")]
    pub dialect: ProtocolName,
    /// Whether the listener accepts "plain" connections, "tls" or "both". Defaults to the behaviour
    /// of `stratum.listen`.
    #[serde(default, deserialize_with = "forms::optional_case_insensitive")]
    pub encryption: Option<Encryption>,
    /// Networks of trusted proxies, which must send a PROXY protocol v2 header.
    #[serde(default, deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub proxied_from: Vec<IpNet>,
    /// Initial difficulty for a worker with no history. Overrides `stratum.starting_difficulty`.
    pub starting_difficulty: Option<u64>,
    /// Payment scheme for miners that do not choose one. Overrides the pool's default.
    pub default_scheme: Option<String>,
    /// Read `ADDRESS.NUMBER` as a starting difficulty, as xelis-pool does, instead of as a worker name.
    #[serde(default)]
    pub difficulty_after_dot: bool,
}

/// The values of `dialect`. The node maps them to its coins' [`Protocol`]s.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ProtocolName {
    /// The coin's default protocol. For XELIS, the listener also detects Xatum.
    #[default]
    Stratum,
    /// Xatum only.
    Xatum,
    /// The daemon's getwork WebSocket.
    Getwork,
}

/// `[stratum.tls]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TlsSection {
    /// PEM file with the certificate and its chain.
    pub certificate: PathBuf,
    /// PEM file with the private key.
    pub key: PathBuf,
}

/// Whether a listener uses TLS.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Encryption {
    /// Plain text only.
    #[default]
    Plain,
    /// TLS only.
    Tls,
    /// TLS or plain text, detected from the miner's first byte.
    Both,
}

/// The name of a mining protocol. Each coin defines its own protocols.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Protocol(&'static str);

impl Protocol {
    /// The coin's default protocol of JSON lines.
    pub const STRATUM: Self = Self("stratum");

    /// Creates the protocol with this name, which must be lower case.
    pub const fn new(name: &'static str) -> Self {
        Self(name)
    }

    /// Returns the name used in the API and the configuration.
    pub fn name(self) -> &'static str {
        self.0
    }
}

/// Formats the name capitalized, as it appears in the log.
impl fmt::Debug for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (first, rest) = self.0.split_at_checked(1).unwrap_or(("", self.0));
        write!(f, "{}{rest}", first.to_ascii_uppercase())
    }
}

/// One listening address, with the defaults of `[stratum]` applied.
#[derive(Debug, Clone)]
pub struct Listener {
    /// The address to bind; port 0 selects a free port.
    pub address: SocketAddr,
    pub protocol: Protocol,
    /// Any value other than `Plain` requires a certificate.
    pub encryption: Encryption,
    /// Networks of trusted proxies. Connections from them must begin with a PROXY protocol v2
    /// header, and headers from elsewhere are not trusted.
    pub proxied_from: Vec<IpNet>,
    /// Overrides the pool's difficulty for workers that are not in the ledger.
    pub starting_difficulty: Option<u64>,
    /// Overrides the pool's scheme for miners that name none.
    pub default_scheme: Option<Scheme>,
    /// Whether `ADDRESS.NUMBER` sets a starting difficulty instead of a worker name.
    pub difficulty_after_dot: bool,
}

impl Listener {
    /// Creates a plain-text listener without proxies or overrides.
    pub fn plain(address: SocketAddr) -> Self {
        Self {
            address,
            protocol: Protocol::STRATUM,
            encryption: Encryption::Plain,
            proxied_from: Vec::new(),
            starting_difficulty: None,
            default_scheme: None,
            difficulty_after_dot: false,
        }
    }

    pub(crate) fn is_proxy(&self, ip: IpAddr) -> bool {
        let ip = ip.to_canonical();
        self.proxied_from.iter().any(|network| network.contains(&ip))
    }

    pub(crate) fn port_options(&self) -> PortOptions {
        PortOptions {
            starting_difficulty: self.starting_difficulty,
            default_scheme: self.default_scheme,
            difficulty_after_dot: self.difficulty_after_dot,
        }
    }
}

/// A listener's overrides of the pool's login defaults.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct PortOptions {
    pub(crate) starting_difficulty: Option<u64>,
    pub(crate) default_scheme: Option<Scheme>,
    difficulty_after_dot: bool,
}

impl PortOptions {
    /// Splits off the starting difficulty after a dot, if this listener supports that syntax.
    pub(crate) fn split_difficulty<'a>(&self, user: &'a str) -> (&'a str, Option<u64>) {
        if self.difficulty_after_dot {
            crate::login::username::split_dot_difficulty(user)
        } else {
            (user, None)
        }
    }
}
