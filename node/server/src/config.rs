//! The configuration file, which contains everything that a node needs to start.
//!
//! It holds only node-local values, such as addresses, paths and limits. Anything that affects
//! money is ledger state: the `[settings]` section provides the initial settings of a new cluster
//! and the input of `raftpool pool apply`. Parsing is strict: an unknown key is rejected, and the
//! error suggests the closest valid name.
//!
//! [`RawConfig`] lists the sections. `[stratum]`, `[payout]`, `[panel]` and `[settings]` are declared
//! by the components that use them, and `[daemon]` and `[wallet]` by `raftpool_adapter`.

// The comments of keys become the configuration reference, which quotes values as TOML does.
#![allow(rustdoc::bare_urls)]

mod accounts;
mod acme;
mod api;
mod archive;
mod backup;
pub mod certificate_check;
mod cluster;
mod coin_defaults;
mod coins;
mod contact;
mod dns;
mod document;
mod environment;
mod gateways;
mod health;
mod init;
mod listening;
mod location;
mod node_id;
mod notifications;
mod paths;
mod price;
mod public;
mod reference;
mod secrets;
mod sections;
mod settings;
mod shared;
mod startup;
mod stratum;
mod test_modes;
#[cfg(test)]
mod tests;
mod upgrade;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use raftpool_api::input::trimmed;
use raftpool_base::text;
use raftpool_raft::{certified_name, stored_identity};

use crate::system::now_ms;
use certificate_check::CertificateProblem;
use document::ParseError;

pub use accounts::AccountsSection;
pub(crate) use acme::EXTERNAL_ACCOUNT_KEY;
pub use acme::{AcmeChallenge, AcmeSection};
pub(crate) use api::CERTIFICATE_FILE;
pub use api::{ApiSection, ApiTlsSection};
pub use archive::ArchiveSection;
pub use backup::BackupSection;
pub use cluster::{ClusterSection, StorageSection};
pub use coins::{CoinConfig, CoinSections};
pub use contact::NodeContact;
pub use dns::DnsSection;
pub use environment::environment;
pub use gateways::GatewaysSection;
pub use health::HealthSection;
pub use init::{Membership, NewNode, NewWallet};
pub(crate) use listening::is_dual_stack;
pub use location::LocationSection;
pub use location::read_passphrase;
pub use notifications::NotificationsSection;
pub use price::{PriceSection, PriceSource};
pub use public::{PoolEndpoint, PublicSection};
pub use raftpool_config::ConfigError;
pub use raftpool_config::text::read_secret;
pub use reference::{example, reference};
pub use sections::{LogFormat, LogSection, NodeSection, PoolSection, RawConfig};
pub use shared::{CERTIFICATES_DIRECTORY, HostConfig, SharedConfig};
pub(crate) use startup::StartupFiles;
pub(crate) use stratum::mining_listeners;
pub(crate) use test_modes::{MAINNET, TestMode};
pub use upgrade::renaming_advice;

/// The commented example file, verbatim. [`example`] adds the keys that it does not cover.
pub const EXAMPLE: &str = include_str!("../../../ops/config/raftpool.toml");

/// Name of the admin socket in the data directory.
const ADMIN_SOCKET: &str = "admin.sock";

/// A parsed and validated configuration.
#[derive(Debug, Clone)]
pub struct Config {
    /// The sections as written, with defaults filled in.
    pub raw: RawConfig,
    /// The file that the configuration was read from.
    pub file: PathBuf,
    /// Whether the file or the environment sets `node.id`.
    pub has_node_id: bool,
    /// The keys that the file or the environment sets.
    written: toml::Table,
    /// What [`Config::load`] has read.
    pub(crate) startup: Option<Arc<StartupFiles>>,
    /// `backup.directory`, or its default at the time of loading.
    backup_directory: PathBuf,
    /// Wallet passwords by coin name; empty if secrets were not loaded. See [`Config::coin`].
    wallet_passwords: BTreeMap<String, String>,
}

impl Config {
    /// Reads the file at `path`, applies the overrides from `environment`, validates the result and
    /// reads the wallet passwords and the passphrases. Fails with the first problem found and its location.
    pub fn load(
        path: &Path,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, ConfigError> {
        let variables = Vec::from_iter(environment);
        let mut config = Self::load_without_secrets(path, variables.clone())?;
        config.startup = StartupFiles::new(path, &config.written, variables).map(Arc::new);
        config.with_secrets()
    }

    /// Like [`Config::load`], but does not read secrets. Clients of the node use this, because the
    /// secret files may be readable only by the node, and only while it runs.
    pub fn load_without_secrets(
        path: &Path,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, ConfigError> {
        let bytes = std::fs::read(path)
            .map_err(|source| ConfigError::Read { path: path.into(), source })?;
        let text = text::decode(&bytes).map_err(|error| ConfigError::Parse {
            path: path.into(),
            message: error.to_string(),
        })?;
        Self::parse_without_secrets(path, &text, environment)
    }

    /// Like [`Config::load`], but parses `text`. `path` is used only in errors and to resolve
    /// relative paths.
    pub fn parse(
        path: &Path,
        text: &str,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, ConfigError> {
        Self::parse_without_secrets(path, text, environment)?.with_secrets()
    }

    /// Like [`Config::load_without_secrets`], but parses `text`.
    pub(crate) fn parse_without_secrets(
        path: &Path,
        text: &str,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, ConfigError> {
        let overrides = environment::overrides(environment);
        let raw = document::read(text, &overrides).map_err(|error| match error {
            ParseError::InFile(message) => ConfigError::Parse { path: path.into(), message },
            ParseError::InVariable { variable, message } => {
                ConfigError::Environment { variable, message }
            }
        })?;
        let written = document::table(text, &overrides).ok();
        Self::check(path, raw, written).map_err(|error| {
            let ConfigError::Value { key, problem } = &error else {
                return error;
            };
            match overrides.iter().find(|entry| entry.sets_key(key)) {
                Some(entry) => ConfigError::Environment {
                    variable: entry.variable.clone(),
                    message: format!("{key}: {problem}"),
                },
                None => error,
            }
        })
    }

    /// Returns the path of the node's admin socket.
    pub fn admin_socket(&self) -> PathBuf {
        self.raw.node.data_directory.join(ADMIN_SOCKET)
    }

    fn check(
        path: &Path,
        mut raw: RawConfig,
        written: Option<toml::Table>,
    ) -> Result<Self, ConfigError> {
        let has_node_id = written
            .as_ref()
            .is_none_or(|table| table.get("node").and_then(|node| node.get("id")).is_some());
        raw.normalize_coins()?;
        raw.check()?;
        paths::resolve(&mut raw, path)?;
        if !has_node_id {
            // The node reports an unusable certificate or data directory when it starts.
            let known = match &raw.cluster {
                Some(cluster) => certified_name(&cluster.certificates).ok().map(|it| it.node_id),
                None => {
                    stored_identity(&raw.node.data_directory).ok().flatten().map(|it| it.node_id)
                }
            };
            raw.node.id = known.unwrap_or(raw.node.id);
        }
        let default = || backup::default_directory(&raw.node.data_directory);
        let backup_directory = raw.backup.directory.clone().unwrap_or_else(default);
        Ok(Self {
            raw,
            file: path.into(),
            has_node_id,
            written: written.unwrap_or_default(),
            startup: None,
            backup_directory,
            wallet_passwords: BTreeMap::new(),
        })
    }

    /// Returns warnings about values that are valid but probably unintended.
    pub fn warnings(&self) -> Vec<String> {
        let dns = self.raw.dns.iter();
        let servers = dns.flat_map(|dns| &dns.name_servers);
        let addresses = servers.filter(|server| server.parse::<IpAddr>().is_ok());
        let not_a_host_name = |server| {
            format!("dns.name_servers: {server} is an IP address; resolvers need a host name")
        };
        let warnings = addresses.map(not_a_host_name);
        warnings
            .chain(self.coins().iter().filter_map(Self::password_warning))
            .chain((self.coins().iter()).filter_map(CoinConfig::gateway_price_warning))
            .chain(self.tls_warnings())
            .chain(self.raw.account_warnings())
            .collect()
    }

    fn password_warning(coin: &CoinConfig) -> Option<String> {
        let password = coin.wallet_password.as_deref()?;
        let file = coin.sections.wallet.as_ref()?.password_file.as_ref()?;
        let (key, file) = (coin.key("wallet.password_file"), file.display());
        let warning = if password.is_empty() {
            "is empty, so the wallet will deny access and this node cannot send payouts"
        } else if trimmed(password) != password {
            "has leading or trailing whitespace or an invisible character, which is treated as \
             part of the password"
        } else {
            return None;
        };
        Some(format!("{key}: {file} {warning}"))
    }

    fn tls_warnings(&self) -> Vec<String> {
        let Some(tls) = &self.raw.api.tls else {
            return Vec::new();
        };
        let api_url = self.raw.public.api_url.as_deref();
        let [certificate, key] = tls.files(&self.raw.node.data_directory);
        let mut faults = Vec::from_iter(self.raw.api.acme_on_loopback());
        if tls.acme.is_none() || certificate.exists() {
            faults.extend(certificate_check::check(&certificate, &key, api_url, now_ms()));
        }
        let describe =
            |fault: CertificateProblem| format!("api.tls: {}; {}", fault.description, fault.advice);
        faults.into_iter().map(describe).collect()
    }

    fn with_secrets(mut self) -> Result<Self, ConfigError> {
        for (location, keys) in self.raw.locations() {
            location.passphrase(&keys)?;
        }
        for coin in self.raw.coin_configs() {
            if let Some(password) = coin.chain().read_wallet_password()? {
                let name = coin.kind.coin().name.clone();
                self.wallet_passwords.insert(name, password);
            }
        }
        Ok(self)
    }
}
