//! Certificate errors.

use std::io;
use std::path::PathBuf;

/// An error in creating or loading certificates.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error("cannot {action} {}", path.display())]
    File {
        action: &'static str,
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    /// A CA already exists. Replacing it would lock out every node.
    #[error(
        "{} already exists: the cluster already has a certificate authority (CA)",
        path.display()
    )]
    AuthorityExists { path: PathBuf },
    /// Some members may already reject the old CA, and a holder of its key must not obtain a
    /// certificate from the new one, so neither may sign.
    #[error("a CA rotation is unfinished: run `raftpool cluster ca rotate`")]
    Rotating,
    /// A key or certificate could not be generated.
    #[error("cannot generate {what}")]
    Generate {
        what: &'static str,
        #[source]
        source: rcgen::Error,
    },
    /// A file has invalid contents.
    #[error("{}: {problem}", path.display())]
    Unusable { path: PathBuf, problem: String },
    /// A file that a rotation has stored is unusable. The provisioned files cannot stand in for it,
    /// because the other members reject them.
    #[error("{problem}; {remedy}")]
    Damaged { problem: String, remedy: String },
    /// The certificate belongs to another node or cluster.
    #[error(
        "{} is for node {found_node} of cluster {found_cluster}, but this is node {node} of \
         cluster {cluster}: correct the node ID, or issue a certificate for this node",
        path.display()
    )]
    WrongName {
        path: PathBuf,
        found_node: u64,
        /// The certificate's cluster ID, in hexadecimal.
        found_cluster: String,
        node: u64,
        /// This node's cluster ID, in hexadecimal.
        cluster: String,
    },
    /// The certificate, key and CA certificates do not match.
    #[error("the certificates in {} do not match each other", directory.display())]
    Mismatch {
        directory: PathBuf,
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
}

impl CertificateError {
    /// Returns a `map_err` adapter for file operations.
    pub(super) fn file(
        action: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::File { action, path, source }
    }

    pub(super) fn unusable(path: impl Into<PathBuf>, problem: impl ToString) -> Self {
        let path = path.into();
        let problem = problem.to_string();
        Self::Unusable { path, problem }
    }

    /// Returns a `map_err` adapter for key and certificate generation.
    pub(super) fn generate(what: &'static str) -> impl FnOnce(rcgen::Error) -> Self {
        move |source| Self::Generate { what, source }
    }
}
