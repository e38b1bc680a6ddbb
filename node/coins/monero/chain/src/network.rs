//! The Monero networks.

use std::{fmt, str::FromStr};

/// A Monero network.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Network {
    Mainnet,
    /// The network on which forks are tested.
    Testnet,
    /// A test network with mainnet's rules.
    Stagenet,
    /// A private chain (`monerod --regtest`). It uses mainnet's addresses.
    Regtest,
}

/// The text is not the name of a network.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid network {0:?}: expected mainnet, testnet, stagenet or regtest")]
pub struct UnknownNetwork(pub String);

impl Network {
    /// Returns the name used in configuration files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Mainnet => "mainnet",
            Self::Testnet => "testnet",
            Self::Stagenet => "stagenet",
            Self::Regtest => "regtest",
        }
    }

    /// Returns the prefix bytes of standard addresses, subaddresses and integrated addresses.
    pub(crate) const fn address_prefixes(self) -> [u8; 3] {
        match self {
            Self::Mainnet | Self::Regtest => [18, 42, 19],
            Self::Testnet => [53, 63, 54],
            Self::Stagenet => [24, 36, 25],
        }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// Also accepts `fakechain`, the daemon's name for regtest.
impl FromStr for Network {
    type Err = UnknownNetwork;

    fn from_str(text: &str) -> Result<Self, UnknownNetwork> {
        match text.trim().to_ascii_lowercase().as_str() {
            "mainnet" => Ok(Self::Mainnet),
            "testnet" => Ok(Self::Testnet),
            "stagenet" => Ok(Self::Stagenet),
            "regtest" | "fakechain" => Ok(Self::Regtest),
            _ => Err(UnknownNetwork(crate::error::excerpt(text))),
        }
    }
}
