//! `raftpool man`

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;

use super::config_argument;

/// Generate man pages for all commands
#[derive(Debug, Args)]
pub(crate) struct ManArgs {
    /// Existing output directory, such as /usr/local/share/man/man1
    directory: PathBuf,
}

pub(super) fn execute(ManArgs { directory }: &ManArgs) -> anyhow::Result<()> {
    let pages = write_pages(directory)
        .with_context(|| format!("cannot write man pages to {}", directory.display()))?;
    println!("wrote {pages} man pages to {}", directory.display());
    Ok(())
}

/// Writes the man pages and returns their count. `clap_mangen` can only write into a directory, so
/// they are generated in a temporary one first.
fn write_pages(directory: &Path) -> std::io::Result<usize> {
    let staging = tempfile::tempdir()?;
    clap_mangen::generate_to(config_argument::documented(), staging.path())?;
    let mut pages = 0;
    for page in std::fs::read_dir(staging.path())? {
        let page = page?;
        // `clap_mangen` puts the examples under the heading EXTRA.
        let text = std::fs::read_to_string(page.path())?;
        let text = text.replace(".SH EXTRA\nExamples:\n", ".SH EXAMPLES\n");
        raftpool_server::host::files::write(&directory.join(page.file_name()), text.as_bytes())?;
        pages += 1;
    }
    Ok(pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn examples_have_their_own_section() {
        let directory = tempfile::tempdir().unwrap();
        write_pages(directory.path()).unwrap();
        let page = std::fs::read_to_string(directory.path().join("raftpool-run.1")).unwrap();
        assert!(page.contains(".SH EXAMPLES\n"), "{page}");
    }
}
