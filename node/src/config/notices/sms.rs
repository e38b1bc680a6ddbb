//! The sections about SMS: what they may cost, and who sends them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raftpool_notify::{SmsConfig, SmsProvider, TWILIO_URL, VONAGE_URL};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::config::secrets::read_secret;
use crate::config::sections::require;
use crate::config::{ConfigError, forms};

const TWILIO_TOKEN: &str = "notices.sms.twilio.token_file";
const VONAGE_SECRET: &str = "notices.sms.vonage.secret_file";
const GATEWAY_SECRET: &str = "notices.sms.gateway.secret_file";

/// `[notices.sms]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SmsSection {
    /// What the numbers that get SMS may begin with, such as "+49".
    #[serde(deserialize_with = "forms::texts")]
    pub countries: Vec<String>,
    /// Most SMS of the whole pool in a day.
    #[serde(default = "SmsSection::default_daily_max")]
    pub daily_max: u32,
    /// Through Twilio.
    pub twilio: Option<TwilioSection>,
    /// Through Vonage.
    pub vonage: Option<VonageSection>,
    /// Through any gateway that speaks HTTP; in URL, headers and body `{to}`, `{text}`, `{id}` and
    /// `{secret}` are filled in.
    pub gateway: Option<GatewaySection>,
}

/// `[notices.sms.twilio]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TwilioSection {
    /// The account's SID.
    pub account_sid: String,
    /// File with its auth token.
    pub token_file: PathBuf,
    /// The sender's number.
    pub from: String,
    /// Where its API is, if not at the usual place.
    pub url: Option<String>,
}

/// `[notices.sms.vonage]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VonageSection {
    /// The API key, which names the account.
    pub api_key: String,
    /// File with the API secret.
    pub secret_file: PathBuf,
    /// The sender's number or name.
    pub from: String,
    /// Where its API is, if not at the usual place.
    pub url: Option<String>,
}

/// `[notices.sms.gateway]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewaySection {
    /// Method of the request.
    #[serde(default = "GatewaySection::default_method")]
    pub method: String,
    /// Its URL.
    pub url: String,
    /// Its headers, by name.
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    /// Its body.
    #[serde(default)]
    pub body: String,
    /// File with what `{secret}` stands for.
    pub secret_file: Option<PathBuf>,
    /// JSON pointer to the part of the answer that tells of success; without it every 2xx does.
    pub success_pointer: Option<String>,
    /// What that part is when the SMS was taken.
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
        Ok(SmsConfig {
            provider,
            countries: self.countries.clone(),
            daily_max: self.daily_max,
        })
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
                key: "notices.sms",
                problem: "needs exactly one of [notices.sms.twilio], [notices.sms.vonage] and \
                          [notices.sms.gateway]"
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
            "comes together with {secret} in `url`, `headers` or `body`".into(),
        )?;
        require(
            self.success_pointer.is_some() == self.success_value.is_some(),
            "notices.sms.gateway.success_value",
            "comes together with `success_pointer`".into(),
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
