//! The `[api]` section: HTTP listeners, client limits and TLS.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use ipnet::IpNet;
use raftpool_api::ApiConfig;
use raftpool_config::{forms, require};
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;
use super::acme::AcmeSection;
use super::certificate_check::CertificateProblem;

/// The file in the data directory that holds the ACME certificate, with its chain and key.
pub(crate) const CERTIFICATE_FILE: &str = "api-certificate.pem";

/// Maximum HSTS max-age: two years, the value that browsers ask for to list a site as HTTPS-only.
const HSTS_SECONDS_MAX: u64 = 2 * 365 * 86_400;

/// One IP address gets at most one in this many of the connections for requests.
const ADDRESSES_TO_FILL_MIN: usize = 4;

/// `[api]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ApiSection {
    /// Address to listen on.
    #[serde(deserialize_with = "forms::address")]
    #[schemars(with = "String")]
    pub listen: SocketAddr,
    /// Additional addresses to listen on, such as port 80 alongside port 443.
    #[serde(deserialize_with = "forms::addresses")]
    #[schemars(with = "Vec<String>")]
    pub additional_listen: Vec<SocketAddr>,
    /// Whether this listener also serves `/metrics` and the conditions of `/readyz`, which show
    /// daemons, alarms and the wallet's balance to every visitor. The health listener always serves
    /// them.
    pub serves_diagnostics: bool,
    /// Origins allowed to read the API from a browser (CORS), such as "https://pool.example", or
    /// "*" for any origin. Miners' signed messages may name a listed origin, so list only your own
    /// sites.
    #[serde(deserialize_with = "forms::texts")]
    pub cors_origins: Vec<String>,
    /// Networks of trusted reverse proxies, such as "10.0.0.5/32". For their requests, the client
    /// address is the one that the proxy appends to `X-Forwarded-For` or, with TLS passthrough,
    /// sends in a PROXY protocol v2 header.
    #[serde(deserialize_with = "forms::networks")]
    #[schemars(with = "Vec<String>")]
    pub proxied_from: Vec<IpNet>,
    /// Rate limit per IP address (or IPv6 /64), in requests per minute, with a burst of half that
    /// number. 0 disables the limit. Like the other limits per IP address, it does not apply to
    /// loopback and private addresses, such as that of a proxy that `proxied_from` does not list.
    pub requests_per_minute_per_ip_max: u32,
    /// Maximum number of open event streams.
    pub event_streams_max: usize,
    /// Maximum number of open event streams per IP address (or IPv6 /64).
    pub event_streams_per_ip_max: usize,
    /// The API's part of an open file limit that is too low.
    #[serde(skip)]
    pub files_max: Option<usize>,
    /// HTTPS on the same addresses as plain HTTP. The protocol is detected for each connection.
    pub tls: Option<ApiTlsSection>,
}

/// `[api.tls]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ApiTlsSection {
    /// PEM file with the certificate and its chain.
    pub certificate: Option<PathBuf>,
    /// PEM file with the private key.
    pub key: Option<PathBuf>,
    /// Whether to redirect page requests from HTTP to HTTPS.
    #[serde(default = "ApiTlsSection::default_redirect")]
    pub redirect: bool,
    /// How long browsers that have connected over HTTPS will use only HTTPS for this host name (the
    /// `Strict-Transport-Security` max-age). 0 omits the header. The policy cannot be withdrawn
    /// before it expires, so start with one day (86400).
    #[serde(default)]
    pub hsts_seconds: u64,
    /// Obtains and renews the certificate automatically with ACME. Use it instead of `certificate`
    /// and `key`.
    pub acme: Option<AcmeSection>,
}

impl ApiTlsSection {
    fn default_redirect() -> bool {
        true
    }

    /// Returns the certificate and key paths. With ACME, both are `CERTIFICATE_FILE` in
    /// `data_directory`.
    pub fn files(&self, data_directory: &Path) -> [PathBuf; 2] {
        let acme_file = || data_directory.join(CERTIFICATE_FILE);
        [&self.certificate, &self.key].map(|file| file.clone().unwrap_or_else(acme_file))
    }

    fn check(&self, zone: Option<&str>) -> Result<(), ConfigError> {
        let has_files = match (&self.certificate, &self.key) {
            (Some(_), Some(_)) => true,
            (None, None) => false,
            _ => {
                return require(
                    false,
                    "api.tls.key",
                    "must be set together with `certificate`".into(),
                );
            }
        };
        require(
            has_files != self.acme.is_some(),
            "api.tls.certificate",
            "set either `certificate` and `key` or an [api.tls.acme] section, but not both".into(),
        )?;
        if let Some(acme) = &self.acme {
            acme.check(zone.is_some())?;
        }
        let seconds = self.hsts_seconds;
        require(
            seconds <= HSTS_SECONDS_MAX,
            "api.tls.hsts_seconds",
            format!("{seconds} exceeds the maximum of {HSTS_SECONDS_MAX} (2 years)"),
        )
    }
}

impl Default for ApiSection {
    fn default() -> Self {
        let ApiConfig {
            cors_origins,
            proxied_from,
            requests_per_minute_per_ip_max,
            event_streams_max,
            event_streams_per_ip_max,
            listen,
            additional_listen,
            serves_diagnostics,
            ..
        } = ApiConfig::new(SocketAddr::from(([127, 0, 0, 1], 8000)));
        Self {
            listen,
            additional_listen,
            serves_diagnostics,
            tls: None,
            cors_origins,
            proxied_from,
            requests_per_minute_per_ip_max,
            event_streams_max,
            event_streams_per_ip_max,
            files_max: None,
        }
    }
}

impl ApiSection {
    pub fn to_config(&self) -> ApiConfig {
        let files_max = self.files_max.unwrap_or(usize::MAX);
        let defaults = ApiConfig::new(self.listen);
        // Each event stream occupies a connection, and other requests need connections too.
        let wanted = self.event_streams_max.saturating_add(defaults.connections_max);
        let connections_max = wanted.min(files_max);
        let for_requests = defaults.connections_max.min(connections_max / 2);
        let event_streams_max = self.event_streams_max.min(connections_max - for_requests);
        // One address must not be able to occupy the connections that the streams leave.
        let requests_per_ip_max = defaults
            .connections_per_ip_max
            .min((connections_max - event_streams_max).div_ceil(ADDRESSES_TO_FILL_MIN));
        ApiConfig {
            additional_listen: self.additional_listen.clone(),
            serves_diagnostics: self.serves_diagnostics,
            cors_origins: self.cors_origins.clone(),
            proxied_from: self.proxied_from.clone(),
            requests_per_minute_per_ip_max: self.requests_per_minute_per_ip_max,
            event_streams_max,
            event_streams_per_ip_max: self.event_streams_per_ip_max,
            connections_max,
            connections_per_ip_max: requests_per_ip_max + self.event_streams_per_ip_max,
            ..defaults
        }
    }

    /// Returns the problem if the node orders a certificate for a site that nobody can reach.
    pub fn acme_on_loopback(&self) -> Option<CertificateProblem> {
        self.tls.as_ref()?.acme.as_ref()?;
        let is_loopback = self
            .additional_listen
            .iter()
            .chain([&self.listen])
            .all(|address| address.ip().is_loopback());
        (is_loopback && self.proxied_from.is_empty()).then(|| CertificateProblem {
            description: format!(
                "ACME is configured, but the site listens only on loopback ({}), where neither \
                 the certificate authority nor a browser can reach it",
                self.listen
            ),
            advice: "in [api], set listen = \"[::]:443\" and additional_listen = [\"[::]:80\"]",
        })
    }

    /// `zone` is the zone of the node's own name server, if it has one.
    pub(super) fn check(&self, zone: Option<&str>) -> Result<(), ConfigError> {
        if let Some(tls) = &self.tls {
            tls.check(zone)?;
        }
        for origin in &self.cors_origins {
            let host = origin.strip_prefix("https://").or_else(|| origin.strip_prefix("http://"));
            let is_origin = host.is_some_and(|host| {
                let is_plain = |byte: u8| byte.is_ascii_graphic() && byte != b'/';
                !host.is_empty() && host.bytes().all(is_plain)
            });
            require(
                origin == "*" || is_origin,
                "api.cors_origins",
                format!(
                    "invalid origin `{origin}`: expected \"*\" or an origin such as \
                     \"https://pool.example\""
                ),
            )?;
        }
        Ok(())
    }
}
