//! The `[notifications.sms]` sections: cost limits and the provider.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raftpool_config::text::read_secret;
use raftpool_config::{forms, require};
use raftpool_notify::{SmsConfig, SmsProvider, TWILIO_URL, VONAGE_URL};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::config::ConfigError;

const TWILIO_TOKEN: &str = "notifications.sms.twilio.token_file";
const VONAGE_SECRET: &str = "notifications.sms.vonage.secret_file";
const GATEWAY_SECRET: &str = "notifications.sms.gateway.secret_file";

/// `[notifications.sms]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SmsSection {
    /// Countries that can receive SMS, as ISO 3166 codes such as "DE" or as prefixes such as "+49".
    #[serde(deserialize_with = "forms::texts")]
    pub countries: Vec<String>,
    /// Maximum number of SMS messages per day for the whole pool. A fifth is reserved for alarms.
    #[serde(default = "SmsSection::default_daily_max")]
    pub daily_max: u32,
    /// Sends SMS through Twilio.
    pub twilio: Option<TwilioSection>,
    /// Sends SMS through Vonage.
    pub vonage: Option<VonageSection>,
    /// Sends SMS through any HTTP gateway. The placeholders `{to}`, `{text}`, `{id}` and `{secret}`
    /// are substituted in the URL, headers and body.
    pub gateway: Option<GatewaySection>,
}

/// `[notifications.sms.twilio]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TwilioSection {
    /// Twilio account SID.
    pub account_sid: String,
    /// File containing the auth token.
    pub token_file: PathBuf,
    /// Sender's phone number.
    pub from: String,
    /// Base URL of the API. Defaults to Twilio's server.
    pub url: Option<String>,
}

/// `[notifications.sms.vonage]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VonageSection {
    /// API key, which identifies the account.
    pub api_key: String,
    /// File containing the API secret.
    pub secret_file: PathBuf,
    /// Sender's phone number or name.
    pub from: String,
    /// Base URL of the API. Defaults to Vonage's server.
    pub url: Option<String>,
}

/// `[notifications.sms.gateway]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewaySection {
    /// HTTP method of the request.
    #[serde(default = "GatewaySection::default_method")]
    pub method: String,
    /// Request URL.
    pub url: String,
    /// Request headers, keyed by name.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    /// Request body.
    #[serde(default)]
    pub body: String,
    /// File containing the value of `{secret}`.
    pub secret_file: Option<PathBuf>,
    /// JSON pointer to the response field that indicates success. If unset, any 2xx status counts
    /// as success.
    pub success_pointer: Option<String>,
    /// Value of that field when the gateway has accepted the message.
    pub success_value: Option<String>,
}

enum Provider<'a> {
    Twilio(&'a TwilioSection),
    Vonage(&'a VonageSection),
    Gateway(&'a GatewaySection),
}

impl SmsSection {
    fn default_daily_max() -> u32 {
        200
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        match self.provider()? {
            Provider::Gateway(gateway) => gateway.check(),
            Provider::Twilio(_) | Provider::Vonage(_) => Ok(()),
        }
    }

    pub(super) fn read(&self) -> Result<SmsConfig, ConfigError> {
        let provider = match self.provider()? {
            Provider::Twilio(twilio) => SmsProvider::Twilio {
                url: twilio.url.as_deref().unwrap_or(TWILIO_URL).into(),
                account_sid: twilio.account_sid.clone(),
                token: read_secret(TWILIO_TOKEN, &twilio.token_file)?,
                from: twilio.from.clone(),
            },
            Provider::Vonage(vonage) => SmsProvider::Vonage {
                url: vonage.url.as_deref().unwrap_or(VONAGE_URL).into(),
                key: vonage.api_key.clone(),
                secret: read_secret(VONAGE_SECRET, &vonage.secret_file)?,
                from: vonage.from.clone(),
            },
            Provider::Gateway(gateway) => gateway.read()?,
        };
        Ok(SmsConfig { provider, countries: self.countries.clone(), daily_max: self.daily_max })
    }

    pub(super) fn secret_file_mut(&mut self) -> Option<(&'static str, &mut PathBuf)> {
        match (&mut self.twilio, &mut self.vonage, &mut self.gateway) {
            (Some(twilio), ..) => Some((TWILIO_TOKEN, &mut twilio.token_file)),
            (_, Some(vonage), _) => Some((VONAGE_SECRET, &mut vonage.secret_file)),
            (.., gateway) => Some((GATEWAY_SECRET, gateway.as_mut()?.secret_file.as_mut()?)),
        }
    }

    fn provider(&self) -> Result<Provider<'_>, ConfigError> {
        match (&self.twilio, &self.vonage, &self.gateway) {
            (Some(twilio), None, None) => Ok(Provider::Twilio(twilio)),
            (None, Some(vonage), None) => Ok(Provider::Vonage(vonage)),
            (None, None, Some(gateway)) => Ok(Provider::Gateway(gateway)),
            _ => Err(ConfigError::Value {
                key: "notifications.sms".into(),
                problem: "requires exactly one of [notifications.sms.twilio], \
                          [notifications.sms.vonage] and [notifications.sms.gateway]"
                    .into(),
            }),
        }
    }
}

impl GatewaySection {
    fn default_method() -> String {
        "POST".into()
    }

    fn check(&self) -> Result<(), ConfigError> {
        let mut templates = self.headers.values().chain([&self.url, &self.body]);
        require(
            templates.any(|text| text.contains("{secret}")) == self.secret_file.is_some(),
            GATEWAY_SECRET,
            "must be set together with a {secret} placeholder in `url`, `headers` or `body`".into(),
        )?;
        require(
            self.success_pointer.is_some() == self.success_value.is_some(),
            "notifications.sms.gateway.success_value",
            "must be set together with `success_pointer`".into(),
        )
    }

    fn read(&self) -> Result<SmsProvider, ConfigError> {
        let file = self.secret_file.as_ref();
        let secret = file.map(|file| read_secret(GATEWAY_SECRET, file));
        Ok(SmsProvider::Gateway {
            method: self.method.clone(),
            url: self.url.clone(),
            headers: self.headers.clone().into_iter().collect(),
            body: self.body.clone(),
            secret: secret.transpose()?.unwrap_or_default(),
            success: self.success_pointer.clone().zip(self.success_value.clone()),
        })
    }
}
