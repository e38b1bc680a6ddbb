//! The `[notifications]` sections. Credentials are stored in separate files.

mod sms;

use std::path::PathBuf;
use std::sync::Arc;

use ipnet::IpNet;
use raftpool_api::input::trimmed;
use raftpool_config::text::{read_secret, read_text};
use raftpool_config::{forms, require};
use raftpool_notify::{MailConfig, MailTls, TELEGRAM_URL, TelegramConfig, Transports};
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::sections::RawConfig;
use crate::system::SystemClock;
use crate::terminal::formatting::error_chain;
use sms::SmsSection;

const MAIL_PASSWORD: &str = "notifications.mail.password_file";
const TELEGRAM_TOKEN: &str = "notifications.telegram.token_file";

/// Mail submission ports (RFC 8314).
const STARTTLS_PORT: u16 = 587;
const PLAIN_PORT: u16 = 25;
const TLS_PORT: u16 = 465;

/// `[notifications]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct NotificationsSection {
    /// Whether accounts can send notifications to their own URLs: webhooks, Discord and ntfy.
    pub webhooks: bool,
    /// Private networks that these URLs are allowed to reach. Every account can then reach any port
    /// in them; other private networks stay blocked.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub allowed_networks: Vec<IpNet>,
    /// Public networks that these URLs must not reach. List your own networks here.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub denied_networks: Vec<IpNet>,
    /// PEM file with CA certificates to trust in addition to the system trust store.
    pub ca_file: Option<PathBuf>,
    /// Email notifications, sent through an SMTP relay.
    pub mail: Option<MailSection>,
    /// SMS notifications, sent through exactly one of the three providers below.
    pub sms: Option<SmsSection>,
    /// Telegram notifications, sent by the pool's bot.
    pub telegram: Option<TelegramSection>,
}

impl Default for NotificationsSection {
    fn default() -> Self {
        Self {
            webhooks: true,
            allowed_networks: Vec::new(),
            denied_networks: Vec::new(),
            ca_file: None,
            mail: None,
            sms: None,
            telegram: None,
        }
    }
}

/// When the connection to the mail server is encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum MailEncryption {
    /// Upgraded with STARTTLS after the greeting.
    StartTls,
    /// TLS from the start.
    Tls,
    /// Never; only for a relay on this host.
    None,
}

/// `[notifications.mail]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MailSection {
    /// Host name of the SMTP server, as it appears in the server's certificate.
    pub host: String,
    /// Port of the SMTP server. Defaults to 587, or to 465 with "tls" and 25 with "none".
    pub port: Option<u16>,
    /// Connection security. Defaults to "starttls", or to "tls" on port 465. "none" is allowed only
    /// for a relay on this host.
    #[serde(default, deserialize_with = "forms::optional_case_insensitive")]
    pub encryption: Option<MailEncryption>,
    /// Maximum number of concurrent connections to the server. Defaults to 3, the limit of
    /// Microsoft 365.
    pub connections_max: Option<usize>,
    /// Sender's email address, optionally with a display name.
    pub from: String,
    /// Username for SMTP authentication, if the server requires it.
    pub username: Option<String>,
    /// File containing the SMTP password.
    pub password_file: Option<PathBuf>,
}

/// `[notifications.telegram]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TelegramSection {
    /// Username of the bot, which users search for in Telegram.
    pub bot: String,
    /// File containing the bot token.
    pub token_file: PathBuf,
    /// Base URL of the Bot API. Defaults to Telegram's server.
    pub url: Option<String>,
}

impl RawConfig {
    /// Reads the credentials and creates the notification transports. Blocks, but sends no request.
    ///
    /// # Errors
    /// Fails if a file is unreadable, a transport is misconfigured, or a credential is one of the
    /// pool's own secrets.
    pub fn transports(&self) -> Result<Transports, ConfigError> {
        if let Some(leak) = self.clone().remove_leaking_channels().pop() {
            return Err(leak);
        }
        let notifications = &self.notifications;
        let ca_file = notifications.ca_file.as_ref();
        let ca_file = ca_file.map(|file| read_text("notifications.ca_file", file));
        let telegram = notifications.telegram.as_ref();
        let config = raftpool_notify::Config {
            pool_name: self.public.pool_name.as_deref().unwrap_or("Raftpool").into(),
            mail: notifications.mail.as_ref().map(MailSection::read).transpose()?,
            sms: notifications.sms.as_ref().map(SmsSection::read).transpose()?,
            telegram: telegram.map(TelegramSection::read).transpose()?,
            has_webhooks: notifications.webhooks,
            allowed_networks: notifications.allowed_networks.clone(),
            denied_networks: notifications.denied_networks.clone(),
            ca_certs_pem: ca_file.transpose()?.map(String::into_bytes),
        };
        Transports::new(config, Arc::new(SystemClock)).map_err(|error| ConfigError::Value {
            key: "notifications".into(),
            problem: error_chain(&error.into()),
        })
    }

    /// Removes each channel that would send a wallet password or the accounts key to its provider,
    /// and returns the reasons. Blocks.
    pub(crate) fn remove_leaking_channels(&mut self) -> Vec<ConfigError> {
        let mut leaks = Vec::new();
        for (key, file) in self.notifications.clone().secret_files_mut() {
            let Err(leak) = self.check_not_own_secret(key, file) else {
                continue;
            };
            leaks.push(leak);
            match key {
                MAIL_PASSWORD => self.notifications.mail = None,
                TELEGRAM_TOKEN => self.notifications.telegram = None,
                _ => self.notifications.sms = None,
            }
        }
        leaks
    }
}

impl NotificationsSection {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        self.mail.iter().try_for_each(MailSection::check)?;
        self.sms.iter().try_for_each(SmsSection::check)?;
        self.telegram.iter().try_for_each(TelegramSection::check)
    }

    pub(super) fn secret_files_mut(&mut self) -> Vec<(&'static str, &mut PathBuf)> {
        let mail = self.mail.as_mut();
        let telegram = self.telegram.as_mut();
        let files = [
            mail.and_then(|mail| Some((MAIL_PASSWORD, mail.password_file.as_mut()?))),
            self.sms.as_mut().and_then(SmsSection::secret_file_mut),
            telegram.map(|telegram| (TELEGRAM_TOKEN, &mut telegram.token_file)),
        ];
        files.into_iter().flatten().collect()
    }
}

impl MailSection {
    fn check(&self) -> Result<(), ConfigError> {
        let host = trimmed(&self.host);
        let is_name = !host.is_empty() && !host.contains([':', '/', '@', ' ']);
        // The error omits the value, which could be a URL that contains a password.
        require(
            is_name || host.parse::<std::net::IpAddr>().is_ok(),
            "notifications.mail.host",
            "must be a host name only, such as \"smtp.example.org\"; set the port with `port`"
                .into(),
        )?;
        require(
            self.username.is_some() == self.password_file.is_some(),
            MAIL_PASSWORD,
            "must be set together with `username`".into(),
        )
    }

    pub(super) fn read(&self) -> Result<MailConfig, ConfigError> {
        let (tls, default_port) = match (self.encryption, self.port) {
            (Some(MailEncryption::Tls), _) | (None, Some(TLS_PORT)) => {
                (MailTls::Implicit, TLS_PORT)
            }
            (Some(MailEncryption::None), _) => (MailTls::None, PLAIN_PORT),
            _ => (MailTls::StartTls, STARTTLS_PORT),
        };
        let file = self.password_file.as_ref();
        let password = file.map(|file| read_secret(MAIL_PASSWORD, file));
        Ok(MailConfig {
            host: trimmed(&self.host).into(),
            port: self.port.unwrap_or(default_port),
            tls,
            from: trimmed(&self.from).into(),
            connections_max: self.connections_max.unwrap_or(3),
            login: self.username.clone().zip(password.transpose()?),
        })
    }
}

impl TelegramSection {
    /// Returns the bot's username, which may be configured as an @mention or a link.
    pub fn bot_name(&self) -> &str {
        let input = trimmed(&self.bot).trim_end_matches('/');
        input.rsplit(['@', '/']).next().unwrap_or(input)
    }

    fn check(&self) -> Result<(), ConfigError> {
        let name = self.bot_name();
        // The error omits the value, which could be the token.
        require(
            !name.is_empty() && name.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_'),
            "notifications.telegram.bot",
            "must be the bot's username, such as \"example_pool_bot\"".into(),
        )
    }

    fn read(&self) -> Result<TelegramConfig, ConfigError> {
        Ok(TelegramConfig {
            url: self.url.as_deref().unwrap_or(TELEGRAM_URL).into(),
            bot: self.bot_name().into(),
            token: read_secret(TELEGRAM_TOKEN, &self.token_file)?,
        })
    }
}
