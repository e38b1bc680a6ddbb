//! The revision, dashboard and manual, which the binary crate embeds and passes in at startup.

use std::sync::{LazyLock, OnceLock};

pub use raftpool_api::SiteFile;

static EMBEDDED: OnceLock<Embedded> = OnceLock::new();

/// The parts of a binary that are not code.
#[derive(Debug, Default)]
pub struct Embedded {
    /// The abbreviated commit, if the build knew it.
    pub revision: Option<&'static str>,
    /// The files of the dashboard; empty if it was not built.
    pub dashboard: Vec<SiteFile>,
    /// The pages of `raftpool help`, in the order in which it lists them.
    pub manual: &'static [ManualPage],
}

/// A page of the manual.
#[derive(Debug)]
pub struct ManualPage {
    /// The argument of `raftpool help` that shows the page.
    pub topic: &'static str,
    /// Its description in the list of pages.
    pub summary: &'static str,
    /// Its Markdown source.
    pub text: &'static str,
}

/// Sets the parts for the rest of the process.
pub(crate) fn install(embedded: Embedded) {
    EMBEDDED.get_or_init(|| embedded);
}

/// Returns the installed parts. Unit tests install none, and get empty ones.
pub(crate) fn get() -> &'static Embedded {
    EMBEDDED.get_or_init(Embedded::default)
}

/// The release and the commit, as `--version` prints them.
pub(crate) fn full_version() -> &'static str {
    static FULL_VERSION: LazyLock<String> = LazyLock::new(|| {
        let version = env!("CARGO_PKG_VERSION");
        match get().revision {
            Some(revision) => format!("{version} ({revision})"),
            None => version.to_owned(),
        }
    });
    &FULL_VERSION
}
