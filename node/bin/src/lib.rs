//! Data embedded in the binary: the revision, the dashboard and the manual. See [`embedded`].
//!
//! These are kept out of the node's libraries, so that a new commit or an edited page or runbook
//! does not recompile them. The test binary embeds the same data.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod manual;

use include_dir::{Dir, include_dir};
use raftpool_server::embedded::{Embedded, SiteFile};

/// The output of `make dashboard`, as staged by the build script. Empty if the dashboard was not
/// built.
static DASHBOARD: Dir<'_> = include_dir!("$OUT_DIR/dashboard");

/// Returns the data embedded in this build.
pub fn embedded() -> Embedded {
    Embedded {
        revision: option_env!("RAFTPOOL_BUILD_REVISION"),
        dashboard: dashboard_files(),
        manual: manual::pages(),
        runbooks: manual::runbooks(),
    }
}

fn dashboard_files() -> Vec<SiteFile> {
    let mut files = Vec::new();
    let mut directories = vec![&DASHBOARD];
    while let Some(directory) = directories.pop() {
        directories.extend(directory.dirs());
        files.extend(directory.files().filter_map(|file| {
            Some(SiteFile { path: file.path().to_str()?, bytes: file.contents() })
        }));
    }
    files
}
