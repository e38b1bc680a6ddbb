//! The cluster's private PKI, which authenticates nodes to each other.
//!
//! [`CertificateAuthority`] issues certificates. A node loads them through [`CertificateStore`],
//! which reloads the files when they are replaced. A node certificate names both the node and the
//! cluster (`node-2.<cluster id>.raftpool.internal`), so its holder cannot impersonate another
//! node.

mod authority;

mod store;
mod tls;

mod name;

mod error;

pub use authority::{CertificateAuthority, CertificateOptions};
pub use error::CertificateError;
pub use name::PeerName;
pub(crate) use name::{PeerCertificate, extra_names};
pub use store::{CertificateStore, certified_name};

/// The node's certificate, followed by any intermediates.
const NODE_CERTIFICATE: &str = "node.pem";
const NODE_KEY: &str = "node.key";
/// The trusted CA certificates. There are several during a CA rotation.
const AUTHORITY_CERTIFICATE: &str = "ca.pem";
/// The CA's private key. It is stored in the CA directory, and next to the certificate of any node
/// that signs renewals.
pub(crate) const AUTHORITY_KEY: &str = "ca.key";
/// The latest automatically renewed certificate and its key, stored in the data directory.
const RENEWED: &str = "certificate.pem";
