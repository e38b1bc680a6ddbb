//! The `[gateways]` sections: credentials of the payment providers. The terms of sales are pool
//! settings.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hyper::Uri;
use raftpool_api::input::trimmed;
use raftpool_config::require;
use raftpool_config::text::read_secret;
use raftpool_gateway::{PayPal, Provider, REQUEST_TIMEOUT, Stripe, Transport};
use raftpool_ledger::command::Provider as ProviderId;
use raftpool_net::http::Client;
use raftpool_net::tls::TrustRoots;
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::sections::RawConfig;
use crate::system::SystemClock;

const PAYPAL_SECRET: &str = "gateways.paypal.secret_file";
const STRIPE_SECRET: &str = "gateways.stripe.secret_file";

/// `[gateways]`
#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct GatewaysSection {
    /// Credentials for PayPal Payouts.
    pub paypal: Option<PayPalSection>,
    /// Credentials for Stripe Connect.
    pub stripe: Option<StripeSection>,
}

/// `[gateways.paypal]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayPalSection {
    /// Client ID of a REST app that has the Payouts and Transaction Search features.
    pub client_id: String,
    /// File containing the app's secret.
    pub secret_file: PathBuf,
    /// Whether to use PayPal's sandbox. It pays no real money, so the node makes no sales
    /// through it for a coin on mainnet.
    #[serde(default)]
    pub sandbox: bool,
    /// Base URL of a local imitation of PayPal, for tests. Must have a loopback IP address.
    pub url: Option<String>,
}

/// `[gateways.stripe]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StripeSection {
    /// Must be `true`, to state that Stripe has approved your business in writing. Stripe's terms
    /// otherwise prohibit cryptocurrency mining businesses.
    #[serde(default)]
    pub has_written_consent: bool,
    /// File containing the secret key or a restricted key. A test key selects Stripe's sandbox.
    pub secret_file: PathBuf,
    /// Base URL of a local imitation of Stripe, for tests. Must have a loopback IP address.
    pub url: Option<String>,
}

impl GatewaysSection {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        if let Some(paypal) = &self.paypal {
            let problem = "must not be empty".into();
            let has_id = !trimmed(&paypal.client_id).is_empty();
            require(has_id, "gateways.paypal.client_id", problem)?;
            check_loopback("gateways.paypal.url", paypal.url.as_deref())?;
        }
        if let Some(stripe) = &self.stripe {
            require(
                stripe.has_written_consent,
                "gateways.stripe.has_written_consent",
                "Stripe's terms prohibit mining businesses without its written consent; set this \
                 to true only if you have it"
                    .into(),
            )?;
            check_loopback("gateways.stripe.url", stripe.url.as_deref())?;
        }
        Ok(())
    }

    pub(super) fn secret_files_mut(&mut self) -> Vec<(&'static str, &mut PathBuf)> {
        let files = [
            self.paypal.as_mut().map(|it| (PAYPAL_SECRET, &mut it.secret_file)),
            self.stripe.as_mut().map(|it| (STRIPE_SECRET, &mut it.secret_file)),
        ];
        files.into_iter().flatten().collect()
    }
}

impl RawConfig {
    /// Reads a provider's credentials and creates its client, or returns `None` if it is not
    /// configured. Performs blocking I/O.
    ///
    /// Fails if the secret is unreadable or is one of the pool's own secrets, or if the system
    /// trusts no CA.
    pub fn provider(&self, id: ProviderId) -> Result<Option<Arc<dyn Provider>>, ConfigError> {
        Ok(match id {
            ProviderId::Paypal => self.paypal()?.map(|it| Arc::new(it) as Arc<dyn Provider>),
            ProviderId::Stripe => self.stripe()?.map(|it| Arc::new(it) as Arc<dyn Provider>),
            ProviderId::Unspecified => None,
        })
    }

    /// See [`RawConfig::provider`].
    pub(crate) fn stripe(&self) -> Result<Option<Stripe>, ConfigError> {
        let Some(section) = &self.gateways.stripe else {
            return Ok(None);
        };
        let secret = self.gateway_secret(STRIPE_SECRET, &section.secret_file)?;
        let transport = transport(section.url.as_deref().unwrap_or(Stripe::URL))?;
        Ok(Some(Stripe::new(transport, &secret)))
    }

    /// Returns whether the provider is configured with a sandbox or a simulation, which pays no
    /// real money. Performs blocking I/O.
    pub fn is_sandbox(&self, id: ProviderId) -> bool {
        let is_test_key = |key: String| key.split('_').nth(1) == Some("test");
        match (id, &self.gateways.paypal, &self.gateways.stripe) {
            (ProviderId::Paypal, Some(paypal), _) => paypal.sandbox || paypal.url.is_some(),
            (ProviderId::Stripe, _, Some(stripe)) => {
                let key = read_secret(STRIPE_SECRET, &stripe.secret_file);
                stripe.url.is_some() || key.is_ok_and(is_test_key)
            }
            _ => false,
        }
    }

    fn paypal(&self) -> Result<Option<PayPal>, ConfigError> {
        let Some(section) = &self.gateways.paypal else {
            return Ok(None);
        };
        let secret = self.gateway_secret(PAYPAL_SECRET, &section.secret_file)?;
        let official = if section.sandbox { PayPal::SANDBOX_URL } else { PayPal::LIVE_URL };
        let transport = transport(section.url.as_deref().unwrap_or(official))?;
        let client_id = trimmed(&section.client_id);
        Ok(Some(PayPal::new(transport, client_id, &secret, Arc::new(SystemClock))))
    }

    fn gateway_secret(&self, key: &'static str, file: &Path) -> Result<String, ConfigError> {
        self.check_not_own_secret(key, file)?;
        read_secret(key, file)
    }
}

fn transport(url: &str) -> Result<Transport, ConfigError> {
    let base_url = trimmed(url).trim_end_matches('/').to_owned();
    let client = if base_url.starts_with("http://") {
        Ok(Client::without_ca_certs())
    } else {
        Client::new(TrustRoots::System)
    };
    Ok(Transport {
        client: client.map_err(|error| ConfigError::value("gateways", error))?,
        base_url,
        timeout: REQUEST_TIMEOUT,
    })
}

/// The credentials can move money, so they may be sent only to the provider or to a loopback
/// address.
fn check_loopback(key: &'static str, url: Option<&str>) -> Result<(), ConfigError> {
    let problem = "invalid URL: expected a loopback address, such as \"http://127.0.0.1:8080\"";
    require(url.is_none_or(is_loopback), key, problem.into())
}

fn is_loopback(url: &str) -> bool {
    let Ok(uri) = trimmed(url).parse::<Uri>() else {
        return false;
    };
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    matches!(uri.scheme_str(), Some("http" | "https"))
        && !url.contains(['@', '?', '#'])
        && host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
