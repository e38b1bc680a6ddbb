//! What an operator says about the ways. None of these types is `Debug`: they hold credentials.

use ipnet::IpNet;

/// Where Twilio's API is.
pub const TWILIO_URL: &str = "https://api.twilio.com";
/// Where Vonage's SMS API is.
pub const VONAGE_URL: &str = "https://rest.nexmo.com";
/// Where Telegram's API for bots is.
pub const TELEGRAM_URL: &str = "https://api.telegram.org";

/// Which ways there are; by default none.
#[derive(Clone, Default)]
pub struct Config {
    /// What messages call the pool.
    pub pool_name: String,
    /// The relay that takes e-mail.
    pub mail: Option<MailConfig>,
    /// Who sends SMS, and how many.
    pub sms: Option<SmsConfig>,
    /// The pool's bot.
    pub telegram: Option<TelegramConfig>,
    /// Whether accounts may name URLs: webhooks, Discord, ntfy.
    pub has_webhooks: bool,
    /// Where such URLs may lead although it is not public, and on any port.
    pub allowed_networks: Vec<IpNet>,
    /// Where they never may, such as the operator's public addresses.
    pub refused_networks: Vec<IpNet>,
    /// Certificates of authorities that are trusted beside the system's.
    pub authorities_pem: Option<Vec<u8>>,
}

/// An SMTP relay.
#[derive(Clone)]
pub struct MailConfig {
    /// The name in its certificate.
    pub host: String,
    /// Usually 587 with STARTTLS, and 465 with TLS.
    pub port: u16,
    /// When TLS begins.
    pub tls: MailTls,
    /// `pool@example.org`, or `Pool <pool@example.org>`.
    pub from: String,
    /// User and password.
    pub login: Option<(String, String)>,
    /// Most connections at a time.
    pub connections_max: usize,
}

/// When TLS begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailTls {
    /// After the greeting.
    StartTls,
    /// With the first byte.
    Implicit,
    /// Never; only for a relay on this machine.
    None,
}

/// SMS, which cost money.
#[derive(Clone)]
pub struct SmsConfig {
    /// Who sends them.
    pub provider: SmsProvider,
    /// How numbers may begin, such as `+49`.
    pub countries: Vec<String>,
    /// Most of all accounts together in a day of UTC.
    pub daily_max: u32,
}

/// Who sends SMS.
#[derive(Clone)]
pub enum SmsProvider {
    /// Twilio's Messages API.
    Twilio {
        /// Usually [`TWILIO_URL`].
        url: String,
        /// `AC…`
        account_sid: String,
        /// The account's auth token.
        token: String,
        /// A number, a sender's name, or a messaging service (`MG…`).
        from: String,
    },
    /// Vonage's SMS API.
    Vonage {
        /// Usually [`VONAGE_URL`].
        url: String,
        /// The API key.
        key: String,
        /// The API secret.
        secret: String,
        /// A number or a sender's name.
        from: String,
    },
    /// Any request, with `{to}`, `{text}`, `{id}` and `{secret}` escaped for where they stand.
    Gateway {
        /// Such as `POST`.
        method: String,
        /// A template.
        url: String,
        /// Names and templates; `Content-Type` says how the body is escaped.
        headers: Vec<(String, String)>,
        /// A template.
        body: String,
        /// What `{secret}` stands for.
        secret: String,
        /// A JSON pointer into the answer and what is there on success; without it any 2xx is one.
        success: Option<(String, String)>,
    },
}

/// A bot of Telegram.
#[derive(Clone)]
pub struct TelegramConfig {
    /// Usually [`TELEGRAM_URL`].
    pub url: String,
    /// What BotFather gave.
    pub token: String,
}

/// Why a configuration cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// No server could ever be trusted.
    #[error("no trusted CA certificates found")]
    NoAuthority,
    /// TLS could not be set up.
    #[error("cannot set up TLS")]
    Tls(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// A setting, and what it has to be.
    #[error("{0} must be {1}")]
    Setting(&'static str, &'static str),
}

/// Refuses a setting that is not what it has to be.
pub(crate) fn require(
    is_right: bool,
    setting: &'static str,
    wanted: &'static str,
) -> Result<(), ConfigError> {
    is_right.then_some(()).ok_or(ConfigError::Setting(setting, wanted))
}

/// Refuses what is no URL of HTTP. Plain HTTP is the operator's choice, for a modem next door.
pub(crate) fn require_url(url: &str, setting: &'static str) -> Result<(), ConfigError> {
    let is_http = url::Url::parse(url).is_ok_and(|url| {
        matches!(url.scheme(), "http" | "https") && !url.authority().contains('@')
    });
    require(is_http, setting, "an https:// or http:// URL without a username or password")
}
