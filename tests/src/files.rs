//! Reads the repository and the directories of test nodes.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// Returns the root of the repository.
pub fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the crate has a parent").to_owned()
}

/// Reads a file of the repository.
pub fn read(path: &str) -> Result<String> {
    std::fs::read_to_string(repository().join(path)).with_context(|| format!("cannot read {path}"))
}

/// Returns the regular files below `root` in order, except in the directories whose name `skip`
/// accepts.
pub fn files_under(root: &Path, skip: impl Fn(&str) -> bool) -> Result<Vec<PathBuf>> {
    let (mut files, mut pending) = (Vec::new(), vec![root.to_owned()]);
    while let Some(directory) = pending.pop() {
        let entries = match std::fs::read_dir(&directory) {
            // A running node removes its snapshots.
            Err(error) if error.kind() == ErrorKind::NotFound && directory != root => continue,
            entries => entries?,
        };
        for entry in entries {
            let path = entry?.path();
            if path.is_file() {
                files.push(path);
            } else if path.is_dir()
                && !path.file_name().is_some_and(|name| skip(&name.to_string_lossy()))
            {
                pending.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}

/// Returns the files below `root` that contain `text`.
pub fn files_containing(root: &Path, text: &str) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for path in files_under(root, |_| false)? {
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            bytes => bytes?,
        };
        if bytes.windows(text.len()).any(|window| window == text.as_bytes()) {
            found.push(path.display().to_string());
        }
    }
    Ok(found)
}
