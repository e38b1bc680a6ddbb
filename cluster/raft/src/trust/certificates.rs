//! The cluster's private PKI, which authenticates nodes to each other.
//!
//! [`CertificateAuthority`] issues certificates. A node loads them through [`CertificateStore`],
//! which reloads the files when they are replaced. A node certificate names both the node and the
//! cluster (`node-2.<cluster id>.raftpool.internal`), so its holder cannot impersonate another
//! node.
//!
//! A renewed certificate also names the start of its *lineage*, the certificate that was issued and
//! from which it descends. Revocations compare that time, so renewing a certificate cannot escape one.

mod authority;

mod proof;
mod source;
mod store;
mod tls;
mod trust;

mod name;
mod pinned;
mod self_signed;

mod error;

pub use authority::{CertificateAuthority, CertificateOptions, NodeKey};
pub use error::CertificateError;
pub use name::PeerName;
pub(crate) use name::{PeerCertificate, extra_names};
pub(crate) use pinned::pinned_client_config;
pub(crate) use proof::{AuthorityKey, Claim};
pub use self_signed::self_signed;
pub use store::{CertificateStore, certified_name};
pub(crate) use trust::Trust;

/// The node's certificate, followed by any intermediates.
pub const NODE_CERTIFICATE: &str = "node.pem";
/// The node's private key.
pub const NODE_KEY: &str = "node.key";
/// The trusted CA certificates. There are several during a CA rotation.
pub const AUTHORITY_CERTIFICATE: &str = "ca.pem";
/// The CA's private key. It is stored in the CA directory, and next to the certificate of any node
/// that signs renewals.
pub const AUTHORITY_KEY: &str = "ca.key";
/// The latest automatically renewed certificate and its key, stored in the data directory.
const RENEWED: &str = "certificate.pem";
