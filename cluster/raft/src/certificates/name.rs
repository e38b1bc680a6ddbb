//! The name in a node's certificate.

use std::fmt;
use std::net::IpAddr;

use tokio_rustls::rustls::pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};

const DOMAIN: &str = "raftpool.internal";

/// Whom a certificate is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PeerName {
    /// The cluster.
    pub cluster_id: [u8; 16],
    /// The node.
    pub node_id: u64,
}

impl PeerName {
    /// The name a certificate gives its owner; `None` when it gives none, or more than one.
    pub(crate) fn of(certificate: &X509Certificate<'_>) -> Option<Self> {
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

    /// The name that every node's certificate has beside its own, for callers that do not know
    /// yet which node they will find at an address.
    pub(crate) fn of_anybody(cluster_id: [u8; 16]) -> String {
        format!("any.{}.{DOMAIN}", hex::encode(cluster_id))
    }

    /// Reads a name as [`Display`](fmt::Display) writes it, and nothing else.
    pub fn parse(text: &str) -> Option<Self> {
        let (node, rest) = text.strip_prefix("node-")?.split_once('.')?;
        let cluster = rest.strip_suffix(DOMAIN)?.strip_suffix('.')?;
        let name = Self {
            cluster_id: hex::decode(cluster).ok()?.try_into().ok()?,
            node_id: node.parse().ok()?,
        };
        // One name, one spelling.
        (name.to_string() == text).then_some(name)
    }
}

/// What a peer's certificate says, which the authority has signed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Shown {
    pub(crate) name: PeerName,
    /// Since when it is valid, in milliseconds since the Unix epoch.
    pub(crate) from_ms: u64,
}

impl Shown {
    /// Reads the first of the certificates that a peer has shown; `None` when it names no node.
    pub(crate) fn by(certificates: Option<&[CertificateDer<'_>]>) -> Option<Self> {
        let (_, certificate) = X509Certificate::from_der(certificates?.first()?).ok()?;
        Some(Self { name: PeerName::of(&certificate)?, from_ms: valid_from_ms(&certificate) })
    }
}

/// What a certificate names beside the node, for other programs: hosts and IP addresses.
pub(crate) fn further_names(certificate: &CertificateDer<'_>) -> Vec<String> {
    let Ok((_, certificate)) = X509Certificate::from_der(certificate) else {
        return Vec::new();
    };
    let Ok(Some(names)) = certificate.subject_alternative_name() else {
        return Vec::new();
    };
    let mut further = Vec::new();
    for name in &names.value.general_names {
        match name {
            GeneralName::DNSName(name) if !name.ends_with(DOMAIN) => {
                further.push((*name).to_owned());
            }
            GeneralName::IPAddress(bytes) => further.extend(address_text(bytes)),
            _ => {}
        }
    }
    further
}

fn address_text(bytes: &[u8]) -> Option<String> {
    let address = match bytes.len() {
        4 => IpAddr::from(<[u8; 4]>::try_from(bytes).ok()?),
        _ => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
    };
    Some(address.to_string())
}

/// Since when a certificate is valid, in milliseconds since the Unix epoch.
pub(super) fn valid_from_ms(certificate: &X509Certificate<'_>) -> u64 {
    let seconds = certificate.validity().not_before.timestamp();
    u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000)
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
    fn names_are_read_back_and_other_spellings_are_not() {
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
