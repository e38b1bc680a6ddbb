//! Remembers the files with which a node started, so that it can tell when they need a restart.
//!
//! The digests stay in this process, because they would confirm a guess at a secret. Only the names
//! of keys are reported.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use toml::{Table, Value};

use super::{document, environment, paths};
use crate::host::service;

/// The most keys that a node reports.
const KEYS_MAX: usize = 10;
/// How much of each named file is compared.
const FILE_BYTES_MAX: u64 = 1 << 20;
/// The node opens the files of this section for each use. Certificates, which it reloads too, have
/// no key that ends in `_file`.
const REOPENED_SECTION: &str = "backup.remote.";

/// For each full key, a digest of its value and of the file that it names.
type Digests = BTreeMap<String, blake3::Hash>;

/// The configuration and the secrets that are in effect.
pub(crate) struct StartupFiles {
    file: PathBuf,
    variables: Vec<(String, String)>,
    digests: Digests,
    changed_keys: Mutex<Vec<String>>,
}

impl StartupFiles {
    /// `written` is the content of `file` with the `variables` applied. Returns `None` for a pipe,
    /// which cannot be read again.
    pub(super) fn new(
        file: &Path,
        written: &Table,
        variables: Vec<(String, String)>,
    ) -> Option<Self> {
        file.is_file().then(|| Self {
            file: file.into(),
            variables,
            digests: digests(file, "", written),
            changed_keys: Mutex::default(),
        })
    }

    /// Returns the result of the latest [`Self::compare`].
    pub(crate) fn changed_keys(&self) -> Vec<String> {
        self.changed_keys.lock().clone()
    }

    /// Reads the files again, and returns the keys that differ, or the path of a configuration that
    /// has become unreadable. Blocks.
    pub(crate) fn compare(&self) -> Vec<String> {
        let overrides = environment::overrides(self.variables.clone());
        let text = raftpool_base::text::read(&self.file).ok();
        let keys = match text.and_then(|text| document::table(&text, &overrides).ok()) {
            Some(table) => differences(&self.digests, &digests(&self.file, "", &table)),
            None => vec![self.file.display().to_string()],
        };
        self.changed_keys.lock().clone_from(&keys);
        keys
    }
}

impl std::fmt::Debug for StartupFiles {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("StartupFiles").finish_non_exhaustive()
    }
}

fn digests(config: &Path, prefix: &str, table: &Table) -> Digests {
    let mut found = Digests::new();
    // The ledger has the settings that are in effect.
    for (name, value) in table.iter().filter(|(name, _)| *name != "settings") {
        let (key, mut hasher) = (format!("{prefix}{name}"), blake3::Hasher::new());
        if let Value::Table(section) = value {
            found.extend(digests(config, &format!("{key}."), section));
        } else {
            hasher.update(value.to_string().as_bytes());
        }
        if let Value::String(path) = value
            && key.ends_with("_file")
            && !key.starts_with(REOPENED_SECTION)
            && let path = service::locate(paths::beside(config, path))
            // Reading a pipe would take the secret away from the node.
            && path.is_file()
            && let Ok(file) = File::open(path)
        {
            // An unreadable file differs from what the node has read.
            let _ = hasher.update_reader(std::io::Read::take(file, FILE_BYTES_MAX));
        }
        found.insert(key, hasher.finalize());
    }
    found
}

/// A new or removed section stands for its keys.
fn differences(before: &Digests, after: &Digests) -> Vec<String> {
    let mut keys = BTreeSet::from_iter(before.keys().chain(after.keys()));
    keys.retain(|key| before.get(*key) != after.get(*key));
    let is_implied = |key: &str| {
        key.rsplit_once('.').is_some_and(|(section, _)| keys.contains(&section.to_owned()))
    };
    keys.iter().filter(|key| !is_implied(key)).take(KEYS_MAX).map(|key| (*key).clone()).collect()
}
