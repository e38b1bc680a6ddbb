//! The revision, dashboard and manual, which the binary crate embeds and passes in at startup.

use std::path::PathBuf;
use std::sync::{LazyLock, OnceLock};

pub use raftpool_api::SiteFile;

static EMBEDDED: OnceLock<Embedded> = OnceLock::new();

/// Data embedded in the binary.
#[derive(Debug, Default)]
pub struct Embedded {
    /// The abbreviated commit hash, if it was known at build time.
    pub revision: Option<&'static str>,
    /// The dashboard's files. Empty if it was not built.
    pub dashboard: Vec<SiteFile>,
    /// The pages of `raftpool help`, in listing order.
    pub manual: Vec<ManualPage>,
    /// The runbooks, whose topics are their file names.
    pub runbooks: Vec<ManualPage>,
}

#[derive(Debug)]
pub struct ManualPage {
    /// The argument of `raftpool help` that shows the page.
    pub topic: &'static str,
    /// The file in the repository, to which the page's links are relative.
    pub path: PathBuf,
    /// One-line description in the list of pages; empty for a runbook.
    pub summary: &'static str,
    /// Markdown source.
    pub text: &'static str,
}

/// Installs the embedded data for the lifetime of the process.
pub fn install(embedded: Embedded) {
    EMBEDDED.get_or_init(|| embedded);
}

/// Returns the installed data, which is empty in unit tests.
pub fn get() -> &'static Embedded {
    EMBEDDED.get_or_init(Embedded::default)
}

/// Returns the release and commit, as printed by `--version`.
pub fn full_version() -> &'static str {
    static FULL_VERSION: LazyLock<String> = LazyLock::new(|| {
        let version = env!("CARGO_PKG_VERSION");
        match get().revision {
            Some(revision) => format!("{version} ({revision})"),
            None => version.to_owned(),
        }
    });
    &FULL_VERSION
}
