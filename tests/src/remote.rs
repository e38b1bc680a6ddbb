//! Encrypted remote locations, and a stranger who holds one (guarantee P20).

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use raftpool_object_storage::{KeyCache, Storage, Vault, is_key};
use raftpool_store::{backup_files, list_backups};
use serde_json::json;

use crate::command::ensure_contains;
use crate::files::files_under;
use crate::node::NodeProcess;

pub const PASSPHRASE: &str = "correct horse battery staple";
/// The name of the file that [`write_passphrase`] creates.
pub const PASSPHRASE_FILE: &str = "backup-passphrase";

const RESTORE: &[&str] = &["backup", "restore"];

/// Writes the passphrase to a file in `directory`, and returns the line of TOML that names it.
pub fn write_passphrase(directory: &Path) -> Result<String> {
    let file = directory.join(PASSPHRASE_FILE);
    fs::write(&file, PASSPHRASE)?;
    fs::set_permissions(&file, fs::Permissions::from_mode(0o600))?;
    Ok(format!("passphrase_file = {file:?}\n"))
}

/// Removes the key that releases up to 0.11.0 reject from a configuration.
pub fn without_passphrase(text: &str) -> String {
    text.split_inclusive('\n').filter(|line| !line.starts_with("passphrase_file")).collect()
}

/// Opens a location with the passphrase.
pub fn vault(storage: Storage) -> Vault {
    static KEYS: KeyCache = KeyCache::new();
    Vault::new(storage, PASSPHRASE, rand::random, &KEYS)
}

/// Returns whether an object is in a folder such as `files`, with or without encryption.
pub fn is_in(key: &str, folder: &str) -> bool {
    key.split('/').any(|part| part == folder)
}

/// Returns the files in a `folder` of a location in a directory, sorted by path.
pub fn files_in(location: &Path, folder: &str) -> Result<Vec<PathBuf>> {
    let is_wanted = |path: &PathBuf| {
        let key = path.strip_prefix(location).unwrap_or(path).to_string_lossy();
        is_key(&key) && is_in(&key, folder)
    };
    let mut files = files_under(location, |_| false)?;
    files.retain(is_wanted);
    Ok(files)
}

/// Reads and changes the `location` of a stopped node whose directories are `data` and `backups`.
/// Fails if it reveals one of the `private` texts, or if a restore accepts a change. Everything is
/// put back afterwards.
pub fn check_against_holder(node: &NodeProcess, location: &Path, private: &[&str]) -> Result<()> {
    let at = |name: &str| node.config_file().with_file_name(name);
    let local = list_backups(&at("backups"))?.pop().context("no local backup")?;
    let (info, files) = backup_files(&local.path)?;
    // Every ledger has the first two texts, whatever compression does to the others.
    let mut secrets = vec!["MANIFEST-", "blake3"];
    secrets.extend(private.iter().copied().chain(files.iter().map(|it| it.blake3.as_str())));
    for path in files_under(location, |_| false)? {
        let seen = format!("{} {}", path.display(), String::from_utf8_lossy(&fs::read(&path)?));
        let found = secrets.iter().find(|secret| seen.contains(**secret));
        ensure!(found.is_none(), "{} reveals {found:?}", path.display());
    }

    let lost = ["data", "backups"].map(|name| (at(name), at(&format!("lost-{name}"))));
    lost.iter().try_for_each(|(from, to)| fs::rename(from, to))?;
    let later = format!("backup-{:020}-{}-node-{}", info.index + 999, info.made_at_ms, info.node);

    // A flawless backup in the unencrypted format, in the pool's own folders.
    let owner = format!("{}-node-{}", info.cluster, info.node);
    let [indexes, copies] = ["backups", "files"].map(|it| location.join(it).join(&owner));
    [&indexes, &copies].into_iter().try_for_each(fs::create_dir_all)?;
    for file in &files {
        fs::copy(lost[1].1.join(local.name()).join(&file.name), copies.join(&file.blake3))?;
    }
    let index = json!({"version": 1, "info": info, "files": files});
    fs::write(indexes.join(format!("{later}.json")), index.to_string())?;
    ensure_contains(&node.cli_error(RESTORE, &[])?, &format!("{later} is not encrypted"))?;
    ensure_contains(&node.cli_error(RESTORE, &["--yes"])?, "is not encrypted")?;
    ensure_contains(&node.usage_error(RESTORE, &[&later])?, "nothing was changed")?;
    ["backups", "files"].into_iter().try_for_each(|it| fs::remove_dir_all(location.join(it)))?;

    // An earlier state under a later name.
    let oldest = files_in(location, "backups")?.remove(0);
    let renamed = oldest.with_file_name(format!("{later}.json"));
    fs::copy(&oldest, &renamed)?;
    ensure_contains(&node.cli_error(RESTORE, &[])?, "is damaged or forged")?;
    fs::remove_file(renamed)?;

    // Each file in the place of another.
    let paths = files_in(location, "files")?;
    let contents = paths.iter().map(fs::read).collect::<Result<Vec<_>, _>>()?;
    let shifted = contents.iter().cycle().skip(1);
    paths.iter().zip(shifted).try_for_each(|(path, content)| fs::write(path, content))?;
    ensure_contains(&node.cli_error(RESTORE, &[])?, "is damaged or forged")?;
    paths.iter().zip(&contents).try_for_each(|(path, content)| fs::write(path, content))?;

    ensure!(!at("data").exists(), "a restore has begun");
    Ok(lost.iter().try_for_each(|(from, to)| fs::rename(to, from))?)
}
