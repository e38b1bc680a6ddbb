//! The `[price]` section, which configures the price feed.

use hyper::Uri;
use raftpool_api::input::trimmed;
use raftpool_base::time::DAY_MS;
use raftpool_config::require;
use raftpool_ledger::command::GatewaySettings;
use raftpool_ledger::price::is_currency;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use super::{CoinConfig, ConfigError};

const SOURCES_MAX: usize = 16;

/// `[price]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceSection {
    /// Three-letter code of the currency in which all sources quote the coin.
    #[serde(default = "PriceSection::default_currency", deserialize_with = "upper_case")]
    pub currency: String,
    /// Interval between polls of the sources.
    #[serde(default = "PriceSection::default_interval_ms")]
    pub interval_ms: u64,
    /// Time after which a polled price expires. Must be at least twice the interval.
    #[serde(default = "PriceSection::default_lifetime_ms")]
    pub lifetime_ms: u64,
    /// The sources to poll, from 2 to 16. At least two must agree on a price.
    pub source: Vec<PriceSource>,
}

/// An HTTP endpoint that returns the coin's price as JSON.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceSource {
    /// URL to request, starting with https:// or http://. Redirects are not followed.
    #[serde(deserialize_with = "text")]
    pub url: String,
    /// JSON pointer to the price in the response, such as "/data/0/last". The value may be a number
    /// or a string.
    #[serde(deserialize_with = "text")]
    pub pointer: String,
    /// JSON pointer to the time of the price: RFC 3339, or Unix time in seconds or milliseconds. If
    /// it is set, a price older than `lifetime_ms` is ignored, and the feed has no price that this
    /// source contradicts. Otherwise, a price that stops changing is ignored.
    pub time_pointer: Option<String>,
}

impl PriceSection {
    /// Returns the currency that is used if none is configured.
    pub fn default_currency() -> String {
        "USD".into()
    }

    fn default_interval_ms() -> u64 {
        300_000
    }

    fn default_lifetime_ms() -> u64 {
        1_800_000
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        require(
            is_currency(&self.currency),
            "price.currency",
            "must be a three-letter code, such as \"USD\"".into(),
        )?;
        require(
            self.interval_ms >= 1_000,
            "price.interval_ms",
            "must be at least 1000 (1 second)".into(),
        )?;
        require(
            (self.interval_ms.saturating_mul(2)..=DAY_MS).contains(&self.lifetime_ms),
            "price.lifetime_ms",
            format!("must be at least twice `interval_ms` and at most {DAY_MS} (1 day)"),
        )?;
        require(
            (2..=SOURCES_MAX).contains(&self.source.len()),
            "price.source",
            format!("must list 2 to {SOURCES_MAX} sources, because two must agree on a price"),
        )?;
        for (index, source) in self.source.iter().enumerate() {
            let number = index + 1;
            require(
                source.host().is_some(),
                "price.source.url",
                format!("invalid URL in source {number}: expected https://HOST/PATH"),
            )?;
            require(
                self.source[..index].iter().all(|other| other.url != source.url),
                "price.source.url",
                format!("source {number} repeats an earlier URL, so it would confirm itself"),
            )?;
            let mut pointers = std::iter::once(&source.pointer).chain(&source.time_pointer);
            require(
                pointers.all(|pointer| pointer.is_empty() || pointer.starts_with('/')),
                "price.source.pointer",
                format!(
                    "invalid JSON pointer in source {number}: expected the form \"/data/0/last\""
                ),
            )?;
        }
        Ok(())
    }
}

impl PriceSource {
    /// Returns the URL's host, or `None` if the URL is unusable. Messages identify a source by its
    /// host, because the rest of the URL may contain an API key.
    pub fn host(&self) -> Option<String> {
        let uri: Uri = self.url.parse().ok()?;
        let has_user = uri.authority()?.as_str().contains('@');
        let is_usable = matches!(uri.scheme_str(), Some("http" | "https")) && !has_user;
        uri.host().filter(|_| is_usable).map(str::to_owned)
    }
}

impl CoinConfig {
    /// Returns a warning if the configured gateways would get no usable price from the feed.
    pub(crate) fn gateway_price_warning(&self) -> Option<String> {
        let missing = || {
            self.sale_currency()?;
            let section = self.key("price");
            self.sections.price.is_none().then(|| {
                format!(
                    "no [{section}] section, so the gateways buy nothing unless the leader has one \
                     or an operator sets a price"
                )
            })
        };
        self.price_currency_mismatch().or_else(missing)
    }

    /// Returns a warning if the feed and the gateways use different currencies.
    pub fn price_currency_mismatch(&self) -> Option<String> {
        let quoted = &self.sections.price.as_ref()?.currency;
        let needed = self.sale_currency().filter(|it| it != quoted)?;
        Some(format!(
            "{} is {quoted}, but {} is {needed}, so the gateways cannot use the feed's price",
            self.key("price.currency"),
            self.key("settings.gateway.currency"),
        ))
    }

    fn sale_currency(&self) -> Option<String> {
        let settings: Option<Box<GatewaySettings>> = self.sections.settings.gateway.clone().into();
        let offered = settings.filter(|settings| !settings.providers.is_empty());
        offered.map(|settings| settings.currency)
    }
}

fn text<'de, D: Deserializer<'de>>(value: D) -> Result<String, D::Error> {
    Ok(trimmed(&String::deserialize(value)?).to_owned())
}

fn upper_case<'de, D: Deserializer<'de>>(value: D) -> Result<String, D::Error> {
    Ok(text(value)?.to_ascii_uppercase())
}
