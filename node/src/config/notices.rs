//! The sections about the ways on which notices go out. Credentials are in files of their own.

mod sms;

use std::path::PathBuf;
use std::sync::Arc;

use ipnet::IpNet;
use raftpool_api::typed::trimmed;
use raftpool_notify::{MailConfig, MailTls, TELEGRAM_URL, TelegramConfig, Ways};
use schemars::JsonSchema;
use serde::Deserialize;

use super::secrets::{read_secret, read_text};
use super::sections::{RawConfig, require};
use super::{ConfigError, forms};
use crate::system::SystemClock;
use crate::words::chain_of;
use sms::SmsSection;

const MAIL_PASSWORD: &str = "notices.mail.password_file";
const TELEGRAM_TOKEN: &str = "notices.telegram.token_file";

/// The ports for submitting mail (RFC 8314).
const STARTTLS_PORT: u16 = 587;
const TLS_PORT: u16 = 465;

/// `[notices]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct NoticesSection {
    /// Whether accounts may have notices sent to URLs of their own: webhooks, Discord and ntfy.
    pub webhooks: bool,
    /// Private networks that such URLs may lead to all the same, on any port and for every account.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub allowed_networks: Vec<IpNet>,
    /// Public networks that they may not lead to: your own.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub refused_networks: Vec<IpNet>,
    /// PEM file with certificates that are trusted beside those that the system trusts.
    pub trust: Option<PathBuf>,
    /// E-mail, through a server that relays it.
    pub mail: Option<MailSection>,
    /// SMS, through one of the three providers below.
    pub sms: Option<SmsSection>,
    /// Telegram, through a bot of the pool.
    pub telegram: Option<TelegramSection>,
}

impl Default for NoticesSection {
    fn default() -> Self {
        Self {
            webhooks: true,
            allowed_networks: Vec::new(),
            refused_networks: Vec::new(),
            trust: None,
            mail: None,
            sms: None,
            telegram: None,
        }
    }
}

/// When the connection to the mail server becomes encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum MailEncryption {
    /// After the greeting.
    StartTls,
    /// From the first byte.
    Tls,
}

/// `[notices.mail]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MailSection {
    /// Name of the SMTP server, as in its certificate.
    pub host: String,
    /// Its port; not given, 587, or 465 with "tls".
    pub port: Option<u16>,
    /// Not given, "starttls", or "tls" on port 465. Nothing is ever sent unencrypted.
    #[serde(default, deserialize_with = "forms::optional_word")]
    pub encryption: Option<MailEncryption>,
    /// The sender's mail address, with or without a name before it.
    pub from: String,
    /// User name at the server, if it wants one.
    pub username: Option<String>,
    /// File with that user's password.
    pub password_file: Option<PathBuf>,
}

/// `[notices.telegram]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TelegramSection {
    /// The bot's user name, by which people find it.
    pub bot: String,
    /// File with the bot's token.
    pub token_file: PathBuf,
    /// Where the Bot API is, if not at Telegram.
    pub url: Option<String>,
}

impl RawConfig {
    /// Reads the credentials and makes the ways of sending; nobody is called. Blocks.
    ///
    /// # Errors
    /// When a file cannot be read, or a way cannot work as it is configured.
    pub(crate) fn ways(&self) -> Result<Ways, ConfigError> {
        let notices = &self.notices;
        let trust = notices.trust.as_ref();
        let trust = trust.map(|file| read_text("notices.trust", file));
        let telegram = notices.telegram.as_ref();
        let config = raftpool_notify::Config {
            pool_name: self
                .public
                .pool_name
                .as_deref()
                .unwrap_or("Raftpool")
                .into(),
            mail: notices.mail.as_ref().map(MailSection::read).transpose()?,
            sms: notices.sms.as_ref().map(SmsSection::read).transpose()?,
            telegram: telegram.map(TelegramSection::read).transpose()?,
            has_webhooks: notices.webhooks,
            allowed_networks: notices.allowed_networks.clone(),
            refused_networks: notices.refused_networks.clone(),
            authorities_pem: trust.transpose()?.map(String::into_bytes),
        };
        Ways::new(config, Arc::new(SystemClock)).map_err(|error| ConfigError::Value {
            key: "notices",
            problem: chain_of(&error.into()),
        })
    }
}

impl NoticesSection {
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
        // Not quoted: a URL in its place may have a password in it.
        require(
            is_name || host.parse::<std::net::IpAddr>().is_ok(),
            "notices.mail.host",
            "must be a name alone, such as \"smtp.example.org\"; `port` is a key of its own".into(),
        )?;
        require(
            self.username.is_some() == self.password_file.is_some(),
            MAIL_PASSWORD,
            "comes together with `username`".into(),
        )
    }

    pub(super) fn read(&self) -> Result<MailConfig, ConfigError> {
        let (tls, usual_port) = match (self.encryption, self.port) {
            (Some(MailEncryption::Tls), _) | (None, Some(TLS_PORT)) => {
                (MailTls::Implicit, TLS_PORT)
            }
            _ => (MailTls::StartTls, STARTTLS_PORT),
        };
        let file = self.password_file.as_ref();
        let password = file.map(|file| read_secret(MAIL_PASSWORD, file));
        Ok(MailConfig {
            host: trimmed(&self.host).into(),
            port: self.port.unwrap_or(usual_port),
            tls,
            from: trimmed(&self.from).into(),
            login: self.username.clone().zip(password.transpose()?),
        })
    }
}

impl TelegramSection {
    /// The bot's name, out of a mention of it or a link to it.
    pub fn bot_name(&self) -> &str {
        let typed = trimmed(&self.bot).trim_end_matches('/');
        typed.rsplit(['@', '/']).next().unwrap_or(typed)
    }

    fn check(&self) -> Result<(), ConfigError> {
        let name = self.bot_name();
        // Not quoted: it may be the token.
        require(
            !name.is_empty() && name.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_'),
            "notices.telegram.bot",
            "must be the bot's user name, such as \"example_pool_bot\"".into(),
        )
    }

    fn read(&self) -> Result<TelegramConfig, ConfigError> {
        Ok(TelegramConfig {
            url: self.url.as_deref().unwrap_or(TELEGRAM_URL).into(),
            token: read_secret(TELEGRAM_TOKEN, &self.token_file)?,
        })
    }
}
