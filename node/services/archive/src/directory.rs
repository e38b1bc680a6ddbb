//! A node's local copy of the archive. All methods block.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fs::{DirBuilder, File, Metadata};
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use raftpool_base::durable;
use raftpool_ledger::archive::{
    Archive, ArchiveError, ContentHash, Projection, ReserveRows, Row, Table, Value,
};
use raftpool_ledger::command::ArchiveFile;
use raftpool_object_storage::is_key;

use crate::cache::Cache;
use crate::checked::{CheckedFile, Digest};
use crate::error::ArchiverError;
use crate::format::{Footer, memory_bytes};

/// Memory for the indexes of files. The least recently used are dropped.
const FOOTER_CACHE_BYTES: usize = 16 << 20;
/// Memory for decoded rows. The least recently used are dropped.
const ROW_CACHE_BYTES: usize = 64 << 20;
/// Name of the temporary file in a table's directory. Backups and the `*.parquet` glob both skip
/// it.
const PARTIAL: &str = ".partial";
const WRONG_SIZE: &str = "its size differs from the one in the ledger";
const WRONG_HASH: &str = "its hash differs from the one in the ledger";

/// A directory of archive files, each stored under the name recorded in the ledger.
pub struct ArchiveDirectory {
    root: PathBuf,
    /// The most recent hash of each file that this process has read in full.
    hashes: Mutex<BTreeMap<String, (Stamp, Digest)>>,
    /// Both caches are keyed by the file's hash.
    footers: Cache<Vec<u8>, Footer>,
    slices: Cache<(Vec<u8>, usize, Projection), Vec<Row>>,
}

/// A file's inode, size and modification time, used to detect replacement or modification.
type Stamp = (u64, u64, i64, i64);

fn stamp_of(file: &Metadata) -> Stamp {
    (file.ino(), file.len(), file.mtime(), file.mtime_nsec())
}

impl ArchiveDirectory {
    /// Creates a handle. The directory itself is created when the first file is written.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self {
            root: root.into(),
            hashes: Mutex::default(),
            footers: Cache::new(FOOTER_CACHE_BYTES),
            slices: Cache::new(ROW_CACHE_BYTES),
        }
    }

    /// Checks that a file exists, has the expected size and is not known to be damaged.
    ///
    /// The content is hashed only if the file has changed since it was last read.
    pub fn probe(&self, file: &ArchiveFile) -> Result<(), ArchiverError> {
        let is_known = self.hashes.lock().contains_key(&file.name);
        if is_known { self.open_verified(file).map(drop) } else { self.open(file).map(drop) }
    }

    /// Reads the whole file and compares its hash with the one in the ledger.
    pub fn check(&self, file: &ArchiveFile) -> Result<(), ArchiverError> {
        let (opened, stamp) = self.open(file)?;
        self.rehash(file, &opened, stamp).map(drop)
    }

    /// Checks a file's hash, decodes the file, and compares its rows with the content hash in the
    /// ledger.
    pub fn check_rows(&self, file: &ArchiveFile, table: Table) -> Result<(), ArchiverError> {
        self.check(file)?;
        let opened = self.open_verified(file)?;
        let decoded = Footer::read(&opened, table).and_then(|footer| {
            let mut content = ContentHash::new(table);
            for slice in footer.slices_from(0) {
                for row in footer.rows(&opened, slice, table.into())? {
                    content.add(&row);
                }
            }
            Ok(content)
        });
        match decoded {
            Ok(content) if has_content(file, &content) => Ok(()),
            Ok(_) => Err(ArchiverError::wrong_rows(&file.name, "its content hash differs")),
            Err(_) => Err(ArchiverError::wrong_rows(&file.name, "it cannot be decoded")),
        }
    }

    pub(crate) fn path(&self, name: &str) -> Result<PathBuf, ArchiverError> {
        if is_key(name) {
            Ok(self.root.join(name))
        } else {
            Err(ArchiverError::damaged(name, "its name is invalid"))
        }
    }

    /// Creates the temporary file in the directory of `name`. Only that coin's archiver writes
    /// there.
    pub(crate) fn create_partial(&self, name: &str) -> Result<(File, PathBuf), ArchiverError> {
        let path = self.path(name)?.with_file_name(PARTIAL);
        let parent = path.parent().unwrap_or(&self.root);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(parent);
        created.map_err(ArchiverError::file("create", parent))?;
        let mut options = File::options();
        options.write(true).create(true).truncate(true).mode(0o600);
        let file = options.open(&path).map_err(ArchiverError::file("create", &path))?;
        Ok((file, path))
    }

    /// Verifies the temporary file and durably renames it to the name of `file`.
    pub(crate) fn install(&self, partial: &Path, file: &ArchiveFile) -> Result<(), ArchiverError> {
        let opened = File::open(partial).map_err(ArchiverError::file("open", partial))?;
        let digest = Digest::of(&opened).map_err(ArchiverError::file("read", partial))?;
        if file.hash != digest.hash {
            return Err(ArchiverError::damaged(&file.name, WRONG_HASH));
        }
        let path = self.path(&file.name)?;
        durable::commit(&opened, partial, &path)?;
        // Any directory up to the root may be newly created, so sync the others too.
        let parents = path.ancestors().skip(2).take(file.name.split('/').count());
        for parent in parents.filter(|parent| !parent.as_os_str().is_empty()) {
            durable::sync(parent)?;
        }
        let metadata = opened.metadata().map_err(ArchiverError::file("inspect", &path))?;
        let known = (stamp_of(&metadata), digest);
        self.hashes.lock().insert(file.name.clone(), known);
        Ok(())
    }

    /// Opens a file and checks its size.
    pub(crate) fn open(&self, file: &ArchiveFile) -> Result<(File, Stamp), ArchiverError> {
        let path = self.path(&file.name)?;
        let opened = File::open(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound => ArchiverError::Missing { name: file.name.clone() },
            _ => ArchiverError::file("open", &path)(error),
        })?;
        let metadata = opened.metadata().map_err(ArchiverError::file("inspect", &path))?;
        if metadata.len() == file.size_bytes {
            Ok((opened, stamp_of(&metadata)))
        } else {
            Err(ArchiverError::damaged(&file.name, WRONG_SIZE))
        }
    }

    /// Opens a file, verifying its hash unless that was done since the file last changed.
    fn open_verified(&self, file: &ArchiveFile) -> Result<CheckedFile, ArchiverError> {
        let (opened, stamp) = self.open(file)?;
        let known = self.hashes.lock().get(&file.name).cloned();
        let digest = match known.filter(|(known, _)| *known == stamp) {
            Some((_, digest)) if file.hash == digest.hash => digest,
            Some(_) => return Err(ArchiverError::damaged(&file.name, WRONG_HASH)),
            None => self.rehash(file, &opened, stamp)?,
        };
        Ok(CheckedFile { file: opened, digest })
    }

    fn rehash(
        &self,
        file: &ArchiveFile,
        opened: &File,
        stamp: Stamp,
    ) -> Result<Digest, ArchiverError> {
        let digest = Digest::of(opened);
        // Cache a read failure as a wrong hash, so that a file with unreadable sectors is replaced
        // too.
        let known = (stamp, digest.as_ref().cloned().unwrap_or_default());
        self.hashes.lock().insert(file.name.clone(), known);
        let path = self.path(&file.name)?;
        let digest = digest.map_err(ArchiverError::file("read", &path))?;
        if file.hash != digest.hash {
            return Err(ArchiverError::damaged(&file.name, WRONG_HASH));
        }
        Ok(digest)
    }

    fn visit_rows(
        &self,
        file: &ArchiveFile,
        projection: Projection,
        start: &[Value],
        reserve: ReserveRows<'_>,
        visit: &mut dyn FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), ArchiverError> {
        let opened = self.open_verified(file)?;
        let footer = self.footers.get_or_load(file.hash.clone(), || {
            let footer = Footer::read(&opened, projection.table())?;
            let size_bytes = footer.memory_bytes();
            Ok::<_, ArchiverError>((footer, size_bytes))
        })?;
        let key = match start.first() {
            Some(Value::Unsigned(key)) => *key,
            _ => 0,
        };
        for slice in footer.slices_from(key) {
            let rows = self.slices.get_or_load((file.hash.clone(), slice, projection), || {
                reserve(footer.row_count(slice)).map_err(ArchiverError::Aborted)?;
                let rows = footer.rows(&opened, slice, projection)?;
                let size_bytes = memory_bytes(&rows);
                Ok::<_, ArchiverError>((rows, size_bytes))
            })?;
            let first = rows.partition_point(|row| row.iter().take(start.len()).lt(start.iter()));
            if rows[first..].iter().any(|row| visit(row.clone()).is_break()) {
                break;
            }
        }
        Ok(())
    }
}

impl Archive for ArchiveDirectory {
    fn scan(
        &self,
        file: &ArchiveFile,
        projection: Projection,
        start: &[Value],
        reserve: ReserveRows<'_>,
        visit: &mut dyn FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), ArchiveError> {
        let visited = self.visit_rows(file, projection, start, reserve, visit);
        if let Err(ArchiverError::Format(_)) = visited {
            // The file may be silently corrupted. Rehashing records that, which triggers its
            // replacement.
            self.check(file)?;
        }
        Ok(visited?)
    }
}

pub(crate) fn has_content(file: &ArchiveFile, content: &ContentHash) -> bool {
    file.rows == content.rows() && file.content_hash == content.finish()
}
