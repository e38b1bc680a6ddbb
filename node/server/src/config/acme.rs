//! The `[api.tls.acme]` section: automatically obtained certificates.

use std::path::PathBuf;

use raftpool_config::{forms, require};
use schemars::JsonSchema;
use serde::Deserialize;

use super::ConfigError;

/// Maximum number of names per certificate at Let's Encrypt.
const NAMES_MAX: usize = 100;
/// Maximum length of a DNS name.
const NAME_BYTES_MAX: usize = 253;

/// How the pool proves that it controls its domain names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AcmeChallenge {
    /// Every node serves the challenge over HTTP, on port 80.
    #[default]
    Http,
    /// The name servers of `[dns]` serve the challenge.
    Dns,
}

/// `[api.tls.acme]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AcmeSection {
    /// Domain names that the certificate covers: the pool's name and the host name in every node's
    /// `public.api_url`. Must be the same on every node.
    #[serde(deserialize_with = "forms::texts")]
    pub names: Vec<String>,
    /// Whether you accept the terms of service of the certificate authority (CA). Must be `true` to
    /// obtain a certificate.
    pub agrees_to_terms: bool,
    /// Contact email address for the CA.
    pub contact: Option<String>,
    /// URL of the CA's ACME directory.
    #[serde(default = "AcmeSection::default_directory")]
    pub directory: String,
    /// Challenge type. With "http" (HTTP-01), every node must be reachable on port 80. With "dns"
    /// (DNS-01), the name servers configured in `[dns]` respond to the challenge.
    #[serde(default, deserialize_with = "forms::case_insensitive")]
    pub challenge: AcmeChallenge,
    /// PEM file with the CA certificates to trust when connecting to the ACME directory. Defaults
    /// to the system trust store.
    pub ca_file: Option<PathBuf>,
}

impl AcmeSection {
    fn default_directory() -> String {
        "https://acme-v02.api.letsencrypt.org/directory".to_owned()
    }

    /// `zone` is the zone of the node's own name server, if it has one.
    pub(super) fn check(&self, zone: Option<&str>) -> Result<(), ConfigError> {
        require(
            self.agrees_to_terms,
            "api.tls.acme.agrees_to_terms",
            "must be true: the certificate authority issues certificates only if you accept its \
             terms of service"
                .into(),
        )?;
        require(
            self.directory.starts_with("https://"),
            "api.tls.acme.directory",
            format!("invalid URL `{}`: must start with https://", self.directory),
        )?;
        require(
            (1..=NAMES_MAX).contains(&self.names.len()),
            "api.tls.acme.names",
            format!("must contain 1 to {NAMES_MAX} names"),
        )?;
        for name in &self.names {
            let bare = match self.challenge {
                AcmeChallenge::Http => name.as_str(),
                AcmeChallenge::Dns => name.strip_prefix("*.").unwrap_or(name),
            };
            let is_label = |label: &str| {
                !label.is_empty() && label.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'-')
            };
            let is_name = bare.len() <= NAME_BYTES_MAX && bare.contains('.');
            require(
                is_name && bare.split('.').all(is_label),
                "api.tls.acme.names",
                format!("invalid name `{name}`: expected a domain name such as \"pool.example\""),
            )?;
            let is_in_zone = zone.is_some_and(|zone| is_within(bare, zone));
            require(
                self.challenge == AcmeChallenge::Http || is_in_zone,
                "api.tls.acme.challenge",
                format!("the \"dns\" challenge requires {name} to be within this node's dns.zone"),
            )?;
        }
        Ok(())
    }
}

pub(super) fn is_within(name: &str, zone: &str) -> bool {
    let (name, zone) = (name.to_lowercase(), zone.to_lowercase());
    let zone = zone.trim_end_matches('.');
    let prefix = name.strip_suffix(zone);
    prefix.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
}
