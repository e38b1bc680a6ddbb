//! Creates and extends the file with the keys that encrypt account data.

use std::io::Write;
use std::path::Path;

use anyhow::Context;
use raftpool_secrets::Keyring;

use crate::host::files::{self, AtomicFile, PRIVATE};

const HEADER: &str = "# Raftpool account keys. The first key encrypts; all keys decrypt.";

/// Creates a key file with one new key, readable only by its owner.
pub fn create_key_file(file: &Path) -> anyhow::Result<()> {
    let written = AtomicFile::new(file, PRIVATE).and_then(|mut opened| {
        writeln!(opened, "{HEADER}\n{}", new_key_line())?;
        opened.finish()
    });
    let shown = file.display();
    written.with_context(|| format!("cannot write {shown} (an existing file is never overwritten)"))
}

/// Returns whether `file` can be read and has valid keys.
pub fn is_key_file(file: &Path) -> bool {
    // Reading a pipe or a device might never end.
    file.is_file()
        && raftpool_base::text::read(file).is_ok_and(|text| Keyring::parse(&text).is_ok())
}

/// Appends a new key to a valid key file.
pub fn add_key(file: &Path) -> anyhow::Result<()> {
    let text = format!("{}\n{}\n", raftpool_base::text::read(file)?.trim_end(), new_key_line());
    Keyring::parse(&text)?;
    Ok(files::write(file, text.as_bytes())?)
}

/// Generates a key. Its ID is random, so that keys created on different nodes can be distinguished.
fn new_key_line() -> String {
    Keyring::line(rand::random_range(1..=u32::MAX), &rand::random())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn key_file_is_private_never_overwritten_and_new_keys_are_appended() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("accounts.key");
        let text = || std::fs::read_to_string(&file).unwrap();
        create_key_file(&file).unwrap();
        let first = text();
        assert!(create_key_file(&file).is_err());
        add_key(&file).unwrap();
        assert!(text().starts_with(&first));
        assert_eq!(Keyring::parse(&text()).unwrap().ids().len(), 2);
        assert_eq!(file.metadata().unwrap().mode() & 0o777, PRIVATE);

        std::fs::write(&file, "[pool]\n").unwrap();
        assert!(add_key(&file).is_err() && !is_key_file(&file));
        assert_eq!(text(), "[pool]\n");
    }
}
