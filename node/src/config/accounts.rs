//! The sections about people's accounts, and about the panel that operators log in to with theirs.

use std::net::SocketAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use raftpool_api::panel::PanelConfig;
use raftpool_secrets::Keyring;
use schemars::JsonSchema;
use serde::Deserialize;

use super::public::check_url;
use super::sections::{RawConfig, require};
use super::{ConfigError, forms, secrets};

/// The lowest priority that a thread can have.
const NICE_MAX: u8 = 19;

/// `[accounts]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountsSection {
    /// File with the keys that seal passwords, second factors and contacts, made by
    /// `raftpool account key`; the same on every node.
    pub key_file: PathBuf,
    /// Where people open the pool's pages, such as "https://pool.example": links in notices begin with
    /// it. Not given, it is `public.api_url`.
    pub url: Option<String>,
    /// How far hashing passwords stands back for shares: a niceness from 0 to 19. At 19 a log-in takes
    /// seconds while all cores are busy.
    #[serde(default = "AccountsSection::default_hashing_nice")]
    pub hashing_nice: u8,
}

impl AccountsSection {
    fn default_hashing_nice() -> u8 {
        NICE_MAX
    }

    /// Reads the keys from their file.
    ///
    /// # Errors
    /// When it cannot be read, or is no key file.
    pub fn read_keys(&self) -> Result<Keyring, ConfigError> {
        let key = "accounts.key_file";
        let text = secrets::read_text(key, &self.key_file)?;
        Keyring::parse(&text).map_err(|error| ConfigError::Value {
            key,
            problem: format!("{}: {error}", self.key_file.display()),
        })
    }
}

/// `[panel]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PanelSection {
    /// Address to listen on. Any but a loopback address needs `hosts`, and `[api.tls]`, whose
    /// certificate it shows, or `proxied_from`.
    #[serde(deserialize_with = "forms::address")]
    #[schemars(with = "String")]
    pub listen: SocketAddr,
    /// Names under which browsers open it; without any, localhost and its addresses.
    #[serde(deserialize_with = "forms::texts")]
    pub hosts: Vec<String>,
    /// Networks whose visitors are served; without any, all.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub allowed_from: Vec<IpNet>,
    /// Networks of the proxies in front of it, as in `[api]`.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub proxied_from: Vec<IpNet>,
}

impl Default for PanelSection {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 8002)),
            hosts: Vec::new(),
            allowed_from: Vec::new(),
            proxied_from: Vec::new(),
        }
    }
}

impl PanelSection {
    /// Where the panel listens, and whom it serves.
    pub fn to_config(&self) -> PanelConfig {
        PanelConfig {
            listen: self.listen,
            hosts: self.hosts.clone(),
            allowed_from: self.allowed_from.clone(),
            proxied_from: self.proxied_from.clone(),
        }
    }
}

impl RawConfig {
    /// What links in notices begin with, without a slash at its end.
    pub fn site_url(&self) -> Option<String> {
        let own = self.accounts.as_ref().and_then(|own| own.url.as_ref());
        let url = own.or(self.public.api_url.as_ref())?;
        Some(url.trim_end_matches('/').to_owned())
    }

    pub(super) fn check_accounts(&self) -> Result<(), ConfigError> {
        if let Some(url) = self.accounts.as_ref().and_then(|own| own.url.as_ref()) {
            check_url("accounts.url", url, None)?;
            require(
                url.starts_with("http") && !url.contains(['?', '#']),
                "accounts.url",
                format!("`{url}` is no address of a site, such as \"https://pool.example\""),
            )?;
        }
        let nice = self.accounts.as_ref().map_or(0, |own| own.hashing_nice);
        let problem = format!("{nice} is above {NICE_MAX}");
        require(nice <= NICE_MAX, "accounts.hashing_nice", problem)?;
        let Some(panel) = &self.panel else {
            return Ok(());
        };
        require(
            self.accounts.is_some(),
            "panel",
            "needs a section [accounts], because operators log in with theirs".into(),
        )?;
        let checked = panel.to_config().check(self.api.tls.is_some());
        checked.map_err(|error| ConfigError::Value {
            key: "panel",
            problem: error.to_string(),
        })
    }

    /// What works as it is written, and leaves people without something that it seems to give them.
    pub(crate) fn doubts_about_accounts(&self) -> Vec<String> {
        let (notices, api) = (&self.notices, &self.api);
        let has_way = notices.mail.is_some() || notices.sms.is_some() || notices.telegram.is_some();
        let is_on = self.accounts.is_some();
        let is_plain = api.tls.is_none() && api.proxied_from.is_empty();
        let doubts = [
            (
                has_way && !is_on,
                "notices: they go to accounts, so nothing is sent without a section [accounts]",
            ),
            (
                is_on && self.site_url().is_none(),
                "accounts.url: without it notices have no links, and no password is reset by mail",
            ),
            (
                is_on && is_plain && !api.listen.ip().is_loopback(),
                "accounts: nobody can log in from another host without [api.tls] or api.proxied_from",
            ),
        ];
        let standing = doubts.into_iter().filter(|(stands, _)| *stands);
        let standing = standing.map(|(_, doubt)| doubt.to_owned());
        standing.chain(self.doubts_about_secret_files()).collect()
    }
}
