//! The file in which a node records what its wallet has signed under a daily limit.

use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use raftpool_adapter::SigningRecord;

use crate::host::files::AtomicFile;

/// A coin's record. The file is created by the first write.
pub struct SigningRecordFile(PathBuf);

impl SigningRecordFile {
    pub fn new(data_directory: &Path, coin_name: &str) -> Self {
        Self(data_directory.join(format!("signed-{coin_name}.json")))
    }
}

impl SigningRecord for SigningRecordFile {
    fn name(&self) -> String {
        self.0.display().to_string()
    }

    fn read(&self) -> io::Result<Option<Vec<u8>>> {
        match std::fs::read(&self.0) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            content => content.map(Some),
        }
    }

    fn replace(&self, content: &[u8]) -> io::Result<()> {
        let mut file = AtomicFile::private(&self.0)?;
        file.write_all(content)?;
        file.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signing_record_outlives_its_process_and_only_a_missing_one_is_empty() {
        let directory = tempfile::tempdir().unwrap();
        let open = |coin| SigningRecordFile::new(directory.path(), coin);
        open("monero").replace(b"[]").unwrap();
        assert_eq!(open("monero").read().unwrap(), Some(b"[]".to_vec()));
        assert_eq!(open("other").read().unwrap(), None);
        std::fs::create_dir(open("other").name()).unwrap();
        assert!(open("other").read().is_err());
    }
}
