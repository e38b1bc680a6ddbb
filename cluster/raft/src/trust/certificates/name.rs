//! Node names in certificates.

use std::fmt;
use std::net::IpAddr;

use tokio_rustls::rustls::pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};

const DOMAIN: &str = "raftpool.internal";
const LINEAGE_PREFIX: &str = "since-";

/// The node and cluster that a certificate identifies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PeerName {
    pub cluster_id: [u8; 16],
    pub node_id: u64,
}

impl PeerName {
    /// Returns the certificate's node name, or `None` unless it has exactly one.
    pub(crate) fn from_certificate(certificate: &X509Certificate<'_>) -> Option<Self> {
        let names = certificate.subject_alternative_name().ok()??;
        let mut found = names.value.general_names.iter().filter_map(|name| match name {
            GeneralName::DNSName(name) => Self::parse(name),
            _ => None,
        });
        match (found.next(), found.next()) {
            (Some(name), None) => Some(name),
            _ => None,
        }
    }

    /// Returns the shared name that every node certificate also carries, for callers that do not
    /// yet know which node is at an address.
    pub(crate) fn any_node(cluster_id: [u8; 16]) -> String {
        format!("any.{}.{DOMAIN}", hex::encode(cluster_id))
    }

    /// Parses a name, accepting only the exact form that [`Display`](fmt::Display) produces.
    pub fn parse(text: &str) -> Option<Self> {
        let (node, rest) = text.strip_prefix("node-")?.split_once('.')?;
        let cluster = rest.strip_suffix(DOMAIN)?.strip_suffix('.')?;
        let name = Self {
            cluster_id: hex::decode(cluster).ok()?.try_into().ok()?,
            node_id: node.parse().ok()?,
        };
        // Reject non-canonical spellings.
        (name.to_string() == text).then_some(name)
    }
}

/// The identity in a peer's CA-signed certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PeerCertificate {
    pub(crate) name: PeerName,
    /// Start of the certificate's lineage, in milliseconds since the Unix epoch.
    pub(crate) from_ms: u64,
}

impl PeerCertificate {
    /// Parses the leaf of a peer's certificate chain. Returns `None` if it does not identify a
    /// node.
    pub(crate) fn from_chain(certificates: Option<&[CertificateDer<'_>]>) -> Option<Self> {
        let (_, certificate) = X509Certificate::from_der(certificates?.first()?).ok()?;
        Some(Self {
            name: PeerName::from_certificate(&certificate)?,
            from_ms: lineage_from_ms(&certificate),
        })
    }
}

/// Returns the certificate's additional host names and IP addresses, which are for use by other
/// programs.
pub(crate) fn extra_names(certificate: &CertificateDer<'_>) -> Vec<String> {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else {
        return Vec::new();
    };
    let Ok(Some(names)) = certificate.subject_alternative_name() else {
        return Vec::new();
    };
    let mut extra = Vec::new();
    for name in &names.value.general_names {
        match name {
            GeneralName::DNSName(name) if !is_reserved(name) => {
                extra.push((*name).to_owned());
            }
            GeneralName::IPAddress(bytes) => extra.extend(address_text(bytes)),
            _ => {}
        }
    }
    extra
}

fn address_text(bytes: &[u8]) -> Option<String> {
    let address = match bytes.len() {
        4 => IpAddr::from(<[u8; 4]>::try_from(bytes).ok()?),
        _ => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
    };
    Some(address.to_string())
}

/// Returns the start of a certificate's validity, in milliseconds since the Unix epoch.
pub(super) fn valid_from_ms(certificate: &X509Certificate<'_>) -> u64 {
    let seconds = certificate.validity().not_before.timestamp();
    u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000)
}

/// Returns whether only the CA may choose this name. TLS ignores case and accepts wildcards, so any
/// name in the domain could pass for another node's.
pub(super) fn is_reserved(name: &str) -> bool {
    name.trim_end_matches('.').to_ascii_lowercase().ends_with(DOMAIN)
}

/// Returns the name with which a renewed certificate records the start of its lineage.
pub(super) fn lineage_name(from_ms: u64) -> String {
    format!("{LINEAGE_PREFIX}{from_ms}.{DOMAIN}")
}

/// Returns the start of a certificate's lineage, which is its own start unless it was renewed.
pub(super) fn lineage_from_ms(certificate: &X509Certificate<'_>) -> u64 {
    let names = certificate.subject_alternative_name().ok().flatten();
    let names = names.iter().flat_map(|names| &names.value.general_names);
    let recorded = names.filter_map(|name| match name {
        GeneralName::DNSName(name) => {
            let time = name.strip_prefix(LINEAGE_PREFIX)?.strip_suffix(DOMAIN)?;
            time.strip_suffix('.')?.parse::<u64>().ok()
        }
        _ => None,
    });
    recorded.min().unwrap_or_else(|| valid_from_ms(certificate))
}

impl fmt::Display for PeerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cluster = hex::encode(self.cluster_id);
        write!(f, "node-{}.{cluster}.{DOMAIN}", self.node_id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_canonical_names_are_parsed() {
        let name = PeerName { cluster_id: [0xab; 16], node_id: 12 };
        let text = name.to_string();
        assert_eq!(PeerName::parse(&text), Some(name));
        for other in [
            text.to_uppercase(),
            text.replace("node-12", "node-012"),
            text.replace("node-12", "node-+12"),
            format!("{text}."),
            format!("x{text}"),
            text.replace("ab.raftpool", ".raftpool"),
        ] {
            assert_eq!(PeerName::parse(&other), None, "{other}");
        }
    }
}
