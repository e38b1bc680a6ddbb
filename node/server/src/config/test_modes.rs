//! Test settings that would lose real money on mainnet.
//!
//! A file that has them still loads, so that an upgrade never stops a node. The node overrides them
//! instead, and reports each one as critical.

use raftpool_ledger::command::Provider;
use raftpool_ledger::sales::{PROVIDERS, provider_name};
use raftpool_stratum::Verification;

use super::{CoinConfig, RawConfig};

/// The name of every coin's main network in the ledger.
pub(crate) const MAINNET: &str = "mainnet";

/// A test setting that the node overrides on mainnet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestMode {
    /// The key or section that selects it.
    pub key: String,
    /// The problem, and how the node overrides the setting.
    pub problem: &'static str,
    /// How to correct it.
    pub advice: &'static str,
}

impl TestMode {
    pub(crate) fn of_gateway(provider: Provider) -> Self {
        Self {
            key: format!("gateways.{}", provider_name(provider)),
            problem: "a sandbox or imitation pays no real money, so this node makes no mainnet \
                      sales through it and pays its miners on chain",
            advice: "use live credentials or remove the section, and restart the node",
        }
    }
}

impl std::fmt::Display for TestMode {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}: {}; {}", self.key, self.problem, self.advice)
    }
}

impl CoinConfig {
    pub(crate) fn is_mainnet(&self) -> bool {
        self.sections.pool.network == MAINNET
    }

    /// Returns the effective verification mode.
    pub(crate) fn verification(&self) -> Verification {
        if self.is_mainnet() { Verification::Full } else { self.sections.stratum.verification }
    }

    /// Returns the configured verification mode as a test setting, if the node overrides it.
    pub(crate) fn overridden_verification(&self) -> Option<TestMode> {
        (self.verification() != self.sections.stratum.verification).then(|| TestMode {
            key: self.key("stratum.verification"),
            problem: "\"without-hashing\" would credit shares without proof of work on mainnet, so \
                      this node hashes every share",
            advice: "remove the key, and restart the node",
        })
    }
}

impl RawConfig {
    /// Returns the providers that are configured with a sandbox or a mock. Blocks.
    pub(crate) fn sandboxes(&self) -> Vec<Provider> {
        let providers = PROVIDERS.into_iter();
        providers.filter(|id| self.is_sandbox(*id)).collect()
    }

    pub(crate) fn has_mainnet_coin(&self) -> bool {
        self.coin_configs().iter().any(CoinConfig::is_mainnet)
    }

    /// Returns the test settings that affect a coin on mainnet. Blocks.
    pub fn test_modes_on_mainnet(&self) -> Vec<TestMode> {
        let coins = self.coin_configs();
        let verification = coins.iter().filter_map(CoinConfig::overridden_verification);
        let mut modes: Vec<_> = verification.collect();
        if self.has_mainnet_coin() {
            modes.extend(self.sandboxes().into_iter().map(TestMode::of_gateway));
        }
        modes
    }
}
