//! The `[accounts]` section, and the checks of the sections that require accounts.

use std::path::PathBuf;

use raftpool_config::require;
use raftpool_config::text::read_text;
use raftpool_secrets::Keyring;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::public::check_url;
use super::sections::RawConfig;

/// The nice value of the lowest thread priority.
const NICE_MAX: u8 = 19;

/// `[accounts]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountsSection {
    /// File with the keys that encrypt passwords, two-factor authentication (2FA) methods and
    /// contacts. Create it with `raftpool account create-key`, and use the same file on every node.
    pub key_file: PathBuf,
    /// Public URL of the pool's site, such as "https://pool.example". It is the base URL for links
    /// in notifications. Defaults to `public.api_url`.
    pub url: Option<String>,
    /// Nice value (0 to 19) for password hashing. Higher values give share verification more
    /// priority. At 19, a login takes several seconds when all cores are busy.
    #[serde(default = "AccountsSection::default_hashing_nice")]
    pub hashing_nice: u8,
}

impl AccountsSection {
    fn default_hashing_nice() -> u8 {
        NICE_MAX
    }

    /// Reads the keyring from `key_file`.
    pub fn read_keys(&self) -> Result<Keyring, ConfigError> {
        let key = "accounts.key_file";
        let text = read_text(key, &self.key_file)?;
        Keyring::parse(&text).map_err(|error| ConfigError::Value {
            key: key.into(),
            problem: format!("{}: {error}", self.key_file.display()),
        })
    }
}

impl RawConfig {
    /// Returns the base URL of links in notifications, without a trailing slash.
    pub fn site_url(&self) -> Option<String> {
        let accounts = self.accounts.as_ref().and_then(|accounts| accounts.url.as_ref());
        let url = accounts.or(self.public.api_url.as_ref())?;
        Some(url.trim_end_matches('/').to_owned())
    }

    pub(super) fn check_accounts(&self) -> Result<(), ConfigError> {
        if let Some(url) = self.accounts.as_ref().and_then(|accounts| accounts.url.as_ref()) {
            check_url("accounts.url", url, None)?;
            require(
                url.starts_with("http") && !url.contains(['?', '#']),
                "accounts.url",
                format!(
                    "invalid site URL `{url}`: expected a URL such as \"https://pool.example\""
                ),
            )?;
        }
        let nice = self.accounts.as_ref().map_or(0, |accounts| accounts.hashing_nice);
        let problem = format!("{nice} exceeds the maximum of {NICE_MAX}");
        require(nice <= NICE_MAX, "accounts.hashing_nice", problem)?;
        let Some(panel) = &self.panel else {
            return Ok(());
        };
        require(
            self.accounts.is_some(),
            "panel",
            "requires an [accounts] section, because operators log in with their accounts".into(),
        )?;
        let checked = panel.check(self.api.tls.is_some());
        checked
            .map_err(|error| ConfigError::Value { key: "panel".into(), problem: error.to_string() })
    }

    /// Returns warnings about valid settings that leave an account feature unusable.
    pub fn account_warnings(&self) -> Vec<String> {
        let (notifications, api) = (&self.notifications, &self.api);
        let has_transport = notifications.mail.is_some()
            || notifications.sms.is_some()
            || notifications.telegram.is_some();
        let has_accounts = self.accounts.is_some();
        let is_plain = api.tls.is_none() && api.proxied_from.is_empty();
        let has_path = |url: &str| url.trim_end_matches('/').matches('/').count() > 2;
        let checks = [
            (
                self.site_url().is_some_and(|url| has_path(&url)),
                "accounts.url, public.api_url: the site cannot be served from a subpath (browsers \
                 show an empty page); use a dedicated host name",
            ),
            (
                has_transport && !has_accounts,
                "notifications: nothing is sent without an [accounts] section, because \
                 notifications are delivered to accounts",
            ),
            (
                has_accounts && self.site_url().is_none(),
                "accounts.url: not set, so notifications contain no links and password reset by \
                 email is unavailable",
            ),
            (
                has_accounts && is_plain && !api.listen.ip().is_loopback(),
                "accounts: login from other hosts requires [api.tls] or api.proxied_from",
            ),
        ];
        let active = checks.into_iter().filter(|(applies, _)| *applies);
        let active = active.map(|(_, warning)| warning.to_owned());
        active.chain(self.secret_file_warnings()).collect()
    }
}
