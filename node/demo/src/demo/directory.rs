//! Tracks the files that the demo creates in its directory, which may also contain unrelated files.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use super::miners::SAMPLE_WORKERS;
use super::network::NODES;

/// Marker file whose presence means that the paths listed below belong to the demo.
const MARKER: &str = ".raftpool-demo";
const MARKER_TEXT: &str =
    "`raftpool demo --fresh` removes only the files that the demo created here.\n";

/// Top-level files and directories, excluding the logs.
const NAMES: [&str; 15] = [
    "accounts.key",
    "authority",
    "balancer.json",
    super::history::FILE,
    super::monero::NAME,
    "network.json",
    "network.log",
    "network-state.json",
    "operator.json",
    "paypal.json",
    "paypal-secret",
    "ports.json",
    "processes.json",
    "sample-account.json",
    "wallet-password",
];
/// Files and directories in each node's directory.
const NODE_NAMES: [&str; 5] =
    ["addresses.json", "certificates", "data", "data-backups", "raftpool.toml"];

/// Marks the directory as the demo's, unless it is already marked.
///
/// Fails if it contains an unrelated file that the demo would use or overwrite.
pub(super) fn claim(directory: &Path) -> anyhow::Result<()> {
    if is_demo_directory(directory) {
        return Ok(());
    }
    let foreign = managed_paths(directory).into_iter().find(|path| path.exists());
    ensure!(
        foreign.is_none(),
        "{} was not created by the demo and would be overwritten: choose another --directory",
        foreign.unwrap_or_default().display()
    );
    fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()))?;
    let marker = directory.join(MARKER);
    raftpool_server::host::files::write(&marker, MARKER_TEXT.as_bytes())
        .with_context(|| format!("cannot write {}", marker.display()))
}

/// Returns whether an earlier run created this file or directory.
pub(super) fn has(directory: &Path, name: &str) -> bool {
    is_demo_directory(directory) && directory.join(name).exists()
}

/// Removes the files of earlier runs, and the directory itself if it is then empty.
pub(super) fn clear(directory: &Path) -> anyhow::Result<()> {
    if !is_demo_directory(directory) {
        return Ok(());
    }
    let nodes = NODES.map(|node| directory.join(format!("node-{node}")));
    let nodes = nodes.iter().map(PathBuf::as_path);
    let marker = directory.join(MARKER);
    for path in managed_paths(directory).iter().chain([&marker]) {
        let removed = match path.symlink_metadata() {
            Ok(found) if found.is_dir() => fs::remove_dir_all(path),
            Ok(_) => fs::remove_file(path),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        };
        removed.with_context(|| format!("cannot remove {}", path.display()))?;
    }
    for emptied in nodes.chain([directory]) {
        match fs::remove_dir(emptied) {
            Err(error) if !is_harmless(error.kind()) => {
                return Err(error).with_context(|| format!("cannot remove {}", emptied.display()));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Returns whether a failure to remove a directory can be ignored: it contains unrelated files, is
/// the current directory (`.`), or does not exist.
fn is_harmless(reason: ErrorKind) -> bool {
    matches!(reason, ErrorKind::DirectoryNotEmpty | ErrorKind::InvalidInput | ErrorKind::NotFound)
}

fn is_demo_directory(directory: &Path) -> bool {
    directory.join(MARKER).exists()
}

/// Returns every path that the demo may create, whether or not it exists.
fn managed_paths(directory: &Path) -> Vec<PathBuf> {
    let nodes = NODES.map(|node| format!("node-{node}"));
    let logs = nodes.iter().map(String::as_str);
    // The sample workers include those of a pool without history.
    let logs = logs.chain(SAMPLE_WORKERS.iter().map(|worker| worker.name));
    let logs = logs.map(|name| directory.join(format!("{name}.log")));
    let node_paths = nodes.iter().flat_map(|node| {
        let node = directory.join(node);
        NODE_NAMES.map(|name| node.join(name))
    });
    let own = NAMES.iter().map(|name| directory.join(name));
    own.chain(logs).chain(node_paths).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(path: &Path) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "x").unwrap();
    }

    #[test]
    fn clear_removes_only_demo_files() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().join("mine");
        let own = [directory.join("notes.txt"), directory.join("node-2/notes.txt")];
        own.iter().for_each(|path| write(path));
        clear(&directory).unwrap();
        claim(&directory).unwrap();
        write(&directory.join("node-1/data/state/CURRENT"));
        for path in managed_paths(&directory).iter().filter(|path| !path.exists()) {
            write(path);
        }
        clear(&directory).unwrap();
        assert!(own.iter().all(|path| path.exists()));
        let remaining = fs::read_dir(&directory).unwrap().count();
        assert_eq!(remaining, 2, "the notes and the folder of node 2");

        own.iter().for_each(|path| fs::remove_file(path).unwrap());
        fs::remove_dir(directory.join("node-2")).unwrap();
        claim(&directory).unwrap();
        clear(&directory).unwrap();
        assert!(!directory.exists(), "nothing was left in it");
        clear(&directory).unwrap();
    }

    #[test]
    fn foreign_files_are_neither_used_nor_removed() {
        for name in ["authority/ca.key", "wallet-password", "node-1/raftpool.toml"] {
            let directory = tempfile::tempdir().unwrap();
            write(&directory.path().join(name));
            clear(directory.path()).unwrap();
            let error = claim(directory.path()).unwrap_err().to_string();
            assert!(error.contains("was not created by the demo"), "{error}");
            assert!(directory.path().join(name).exists(), "{name}");
        }
    }
}
