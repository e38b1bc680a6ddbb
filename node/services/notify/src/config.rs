//! Transport configuration. The types that hold credentials deliberately do not implement `Debug`.

use ipnet::IpNet;

/// Base URL of Twilio's API.
pub const TWILIO_URL: &str = "https://api.twilio.com";
/// Base URL of Vonage's SMS API.
pub const VONAGE_URL: &str = "https://rest.nexmo.com";
/// Base URL of Telegram's Bot API.
pub const TELEGRAM_URL: &str = "https://api.telegram.org";

/// The configured transports. None is enabled by default.
#[derive(Clone, Default)]
pub struct Config {
    /// The pool's name in messages.
    pub pool_name: String,
    pub mail: Option<MailConfig>,
    pub sms: Option<SmsConfig>,
    pub telegram: Option<TelegramConfig>,
    /// Whether accounts may use URL contacts: webhooks, Discord and ntfy.
    pub has_webhooks: bool,
    /// Networks that such URLs may target on any port, even if they are not public.
    pub allowed_networks: Vec<IpNet>,
    /// Networks that such URLs may never target, such as the operator's public addresses.
    pub denied_networks: Vec<IpNet>,
    /// CA certificates that are trusted in addition to the system's.
    pub ca_certs_pem: Option<Vec<u8>>,
}

/// An SMTP relay.
#[derive(Clone)]
pub struct MailConfig {
    /// Must match the name in the relay's certificate.
    pub host: String,
    /// Usually 587 with STARTTLS, and 465 with TLS.
    pub port: u16,
    pub tls: MailTls,
    /// `pool@example.org`, or `Pool <pool@example.org>`.
    pub from: String,
    /// User name and password.
    pub login: Option<(String, String)>,
    /// Maximum number of concurrent connections.
    pub connections_max: usize,
}

/// The TLS mode of an SMTP connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailTls {
    /// Upgrade to TLS after the greeting.
    StartTls,
    /// TLS from the first byte.
    Implicit,
    /// No TLS. Allowed only for a relay on this machine.
    None,
}

/// The SMS provider and the limits that bound its cost.
#[derive(Clone)]
pub struct SmsConfig {
    pub provider: SmsProvider,
    /// Allowed countries, as ISO 3166 codes such as `DE` or as prefixes such as `+49`.
    pub countries: Vec<String>,
    /// Maximum number of messages per UTC day, across all accounts.
    pub daily_max: u32,
}

#[derive(Clone)]
pub enum SmsProvider {
    /// Twilio's Messages API.
    Twilio {
        /// Usually [`TWILIO_URL`].
        url: String,
        /// The account SID (`AC…`).
        account_sid: String,
        /// The account's auth token.
        token: String,
        /// A phone number, a sender name or a messaging service SID (`MG…`).
        from: String,
    },
    /// Vonage's SMS API.
    Vonage {
        /// Usually [`VONAGE_URL`].
        url: String,
        key: String,
        secret: String,
        /// A phone number or a sender name.
        from: String,
    },
    /// A generic HTTP gateway. The placeholders `{to}`, `{text}`, `{id}` and `{secret}` are escaped
    /// according to their context.
    Gateway {
        /// The HTTP method, such as `POST`.
        method: String,
        /// The URL template.
        url: String,
        /// Header names and value templates. `Content-Type` determines how the body is escaped.
        headers: Vec<(String, String)>,
        /// The body template.
        body: String,
        /// The value of `{secret}`.
        secret: String,
        /// A JSON pointer into the response and the value that indicates success. If unset, any 2xx
        /// status is a success.
        success: Option<(String, String)>,
    },
}

/// A Telegram bot.
#[derive(Clone)]
pub struct TelegramConfig {
    /// Usually [`TELEGRAM_URL`].
    pub url: String,
    /// The bot's username, without `@`.
    pub bot: String,
    /// The bot token from BotFather.
    pub token: String,
}

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error(transparent)]
    NoCaCertificates(#[from] raftpool_net::tls::NoCaCertificates),
    #[error("cannot set up TLS")]
    Tls(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// An invalid setting: its name and the expected form.
    #[error("{0} must be {1}")]
    Setting(&'static str, &'static str),
}

/// Returns [`ConfigError::Setting`] unless `is_valid`.
pub(crate) fn require(
    is_valid: bool,
    setting: &'static str,
    expected: &'static str,
) -> Result<(), ConfigError> {
    is_valid.then_some(()).ok_or(ConfigError::Setting(setting, expected))
}

/// Requires an HTTP or HTTPS URL without credentials. Plain HTTP is allowed, for example for a
/// modem on the local network.
pub(crate) fn require_url(url: &str, setting: &'static str) -> Result<(), ConfigError> {
    let is_http = url::Url::parse(url).is_ok_and(|url| {
        matches!(url.scheme(), "http" | "https") && !url.authority().contains('@')
    });
    require(is_http, setting, "an https:// or http:// URL without a username or password")
}
