//! The XELIS networks, with their names and address prefixes.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// A XELIS network, serialized as in the daemon's `get_info`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Network {
    /// The production network.
    Mainnet,
    /// The public test network.
    Testnet,
    /// The public network on which releases are tested.
    Stagenet,
    /// A private network; every data directory has its own genesis block.
    Devnet,
}

impl Network {
    /// Returns the address prefix: `xel` on mainnet and `xet` on every other network.
    pub fn prefix(self) -> &'static str {
        match self {
            Self::Mainnet => "xel",
            Self::Testnet | Self::Stagenet | Self::Devnet => "xet",
        }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Mainnet => "mainnet",
            Self::Testnet => "testnet",
            Self::Stagenet => "stagenet",
            Self::Devnet => "devnet",
        })
    }
}

/// The error for an unknown network name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown network `{0}`: expected mainnet, testnet, stagenet or devnet")]
pub struct UnknownNetwork(pub String);

impl FromStr for Network {
    type Err = UnknownNetwork;

    fn from_str(text: &str) -> Result<Self, UnknownNetwork> {
        match text {
            "mainnet" => Ok(Self::Mainnet),
            "testnet" => Ok(Self::Testnet),
            "stagenet" => Ok(Self::Stagenet),
            "devnet" => Ok(Self::Devnet),
            _ => Err(UnknownNetwork(text.to_owned())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_round_trip_and_others_are_rejected() -> anyhow::Result<()> {
        for network in [Network::Mainnet, Network::Testnet, Network::Stagenet, Network::Devnet] {
            assert_eq!(network.to_string().parse::<Network>()?, network);
            assert_eq!(serde_json::to_string(&network)?, format!("\"{network}\""));
        }
        assert_eq!("Mainnet".parse::<Network>(), Err(UnknownNetwork("Mainnet".to_owned())));
        Ok(())
    }
}
