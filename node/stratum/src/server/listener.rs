//! Where miners connect, and what they get there.

use std::fmt;
use std::net::{IpAddr, SocketAddr};

use ipnet::IpNet;
use raftpool_ledger::command::Scheme;

/// Whether a listener speaks TLS.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Encryption {
    /// Never.
    #[default]
    Plain,
    /// Always.
    Tls,
    /// As the miner begins: a TLS greeting, or a line of text.
    Both,
}

/// The name of a mining protocol. Each coin decides which ones it has and what they mean.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Protocol(&'static str);

impl Protocol {
    /// The coin's usual protocol of JSON lines.
    pub const STRATUM: Self = Self("stratum");

    /// The protocol with this name, in lower case.
    pub const fn new(name: &'static str) -> Self {
        Self(name)
    }

    /// Its name as the API and the configuration spell it.
    pub fn name(self) -> &'static str {
        self.0
    }
}

/// Capitalized, as the log spells it.
impl fmt::Debug for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (first, rest) = self.0.split_at_checked(1).unwrap_or(("", self.0));
        write!(f, "{}{rest}", first.to_ascii_uppercase())
    }
}

/// One listening address.
#[derive(Debug, Clone)]
pub struct Listener {
    /// Where to listen; port 0 takes a free one.
    pub address: SocketAddr,
    /// What is spoken on it.
    pub speaks: Protocol,
    /// Whether it speaks TLS; anything but plain needs a certificate.
    pub encryption: Encryption,
    /// Proxies that say in a PROXY protocol v2 header whom they bring. Who comes from one of these
    /// networks must send it; nobody else is believed.
    pub proxied_from: Vec<IpNet>,
    /// Difficulty of a worker the ledger knows nothing about, instead of the pool's.
    pub starting_difficulty: Option<u64>,
    /// Scheme of a miner that names none, instead of the pool's.
    pub default_scheme: Option<Scheme>,
    /// Whether `ADDRESS.NUMBER` asks for a starting difficulty instead of naming a worker.
    pub difficulty_after_dot: bool,
}

impl Listener {
    /// Plain, from anywhere, with the pool's own options.
    pub fn plain(address: SocketAddr) -> Self {
        Self {
            address,
            speaks: Protocol::STRATUM,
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

/// What a miner gets that asks for nothing, where its listener differs from the pool.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct PortOptions {
    pub(crate) starting_difficulty: Option<u64>,
    pub(crate) default_scheme: Option<Scheme>,
    difficulty_after_dot: bool,
}

impl PortOptions {
    /// The user name without the starting difficulty that this listener reads after a dot.
    pub(crate) fn split_difficulty<'a>(&self, user: &'a str) -> (&'a str, Option<u64>) {
        match self.difficulty_after_dot {
            true => crate::login::username::split_dot_difficulty(user),
            false => (user, None),
        }
    }
}
