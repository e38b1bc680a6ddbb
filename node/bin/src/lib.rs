//! The parts of the binary that change without its code: the revision, the dashboard and the manual.
//!
//! They are kept out of the node's library, so that a commit or an edited page does not recompile it.
//! The binary that the tests run embeds the same parts.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod manual;

use include_dir::{Dir, include_dir};
use raftpool::embedded::{Embedded, SiteFile};

/// What `make dashboard` built, as the build script found it; empty when it was not built.
static DASHBOARD: Dir<'_> = include_dir!("$OUT_DIR/dashboard");

/// Returns everything that this build embeds.
pub fn embedded() -> Embedded {
    Embedded {
        revision: option_env!("RAFTPOOL_BUILD_REVISION"),
        dashboard: dashboard_files(),
        manual: manual::PAGES,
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
