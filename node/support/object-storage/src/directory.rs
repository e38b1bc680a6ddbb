//! Objects as files in a directory.

use std::fs::{self, DirBuilder, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use raftpool_base::durable;
use tempfile::NamedTempFile;
use tokio::io::AsyncReadExt;

use crate::{Chunks, OBJECTS_MAX, Object, StorageError, is_key, joined};

const CHUNK_BYTES: usize = 1 << 20;

#[derive(Debug, Clone)]
pub(crate) struct Directory {
    /// Must exist, unlike the directories below it.
    pub(crate) root: PathBuf,
    pub(crate) prefix: String,
}

impl Directory {
    pub(crate) fn below(&self, prefix: &str) -> Self {
        Self { root: self.root.clone(), prefix: joined(&self.prefix, prefix) }
    }

    /// Returns the directory in which each key is a relative path.
    pub(crate) fn base(&self) -> PathBuf {
        if self.prefix.is_empty() { self.root.clone() } else { self.root.join(&self.prefix) }
    }

    pub(crate) async fn put(
        &self,
        key: &str,
        mut content: impl Read + Send + 'static,
    ) -> Result<(), StorageError> {
        let path = self.path(key).await?;
        let object = path.display().to_string();
        let written = blocking(move || {
            let pending = PendingFile::create(path)?;
            io::copy(&mut content, &mut pending.file())?;
            pending.commit()
        });
        written.await.map_err(|error| storage_error(object, error))
    }

    pub(crate) async fn chunks(&self, key: &str) -> Result<Chunks, StorageError> {
        let path = self.path(key).await?;
        let file = tokio::fs::File::open(&path).await.map_err(|error| classify(&path, error))?;
        let chunks = stream::try_unfold(file, |mut file| async move {
            let mut chunk = Vec::with_capacity(CHUNK_BYTES);
            let count = file.read_buf(&mut chunk).await?;
            io::Result::Ok((count > 0).then(|| (Bytes::from(chunk), file)))
        });
        Ok(chunks.map_err(move |error| classify(&path, error)).boxed())
    }

    pub(crate) async fn head(&self, key: &str) -> Result<Object, StorageError> {
        let path = self.path(key).await?;
        match tokio::fs::metadata(&path).await {
            Ok(found) if found.is_file() => Ok(to_object(key.to_owned(), &found)),
            Ok(_) => Err(classify(&path, ErrorKind::NotFound.into())),
            Err(error) => Err(classify(&path, error)),
        }
    }

    pub(crate) async fn list(&self, prefix: &str) -> Result<Vec<Object>, StorageError> {
        let object = self.path(prefix).await?.display().to_string();
        let (root, prefix) = (self.base(), prefix.to_owned());
        let listed = blocking(move || walk(&root, prefix)).await;
        listed.map_err(|error| storage_error(object, error))
    }

    pub(crate) async fn delete(&self, key: &str) -> Result<(), StorageError> {
        let path = self.path(key).await?;
        let file = path.clone();
        let deleted = blocking(move || {
            fs::remove_file(&file)?;
            Ok(durable::sync_parent(&file)?)
        });
        deleted.await.map_err(|error| classify(&path, error))
    }

    /// Writes only a temporary file, because a subdirectory would belong to the caller, who may not
    /// be the node's user.
    pub(crate) async fn probe(&self) -> Result<(), StorageError> {
        let path = self.path("probe").await?;
        let written = blocking(move || PendingFile::create(path)?.file().sync_all()).await;
        written.map_err(|error| storage_error(self.root.display().to_string(), error))
    }

    /// Returns the path of `key`. Fails if the root is missing, which says nothing about the object.
    async fn path(&self, key: &str) -> Result<PathBuf, StorageError> {
        let error = match tokio::fs::metadata(&self.root).await {
            Ok(_) => return Ok(self.base().join(key)),
            Err(error) if error.kind() == ErrorKind::NotFound => io::Error::other(
                "the directory does not exist; mount its file system, or create it for the node's \
                 user",
            ),
            Err(error) => error,
        };
        Err(storage_error(self.root.display().to_string(), error))
    }
}

/// A file that is written under a temporary name and removed unless it is committed.
pub(crate) struct PendingFile {
    temporary: NamedTempFile,
    path: PathBuf,
}

impl PendingFile {
    pub(crate) fn create(path: PathBuf) -> io::Result<Self> {
        create_directory(durable::parent(&path))?;
        // The name begins with a dot, so a file left by a crash is never listed.
        let temporary = NamedTempFile::with_prefix_in(".writing-", durable::parent(&path))?;
        Ok(Self { temporary, path })
    }

    pub(crate) fn file(&self) -> &File {
        self.temporary.as_file()
    }

    pub(crate) fn commit(mut self) -> io::Result<()> {
        durable::commit(self.file(), self.temporary.path(), &self.path)?;
        self.temporary.disable_cleanup(true);
        Ok(())
    }
}

pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(io::Error::other)?
}

/// Lists files recursively. Stops soon after exceeding `OBJECTS_MAX`, which the caller reports.
fn walk(root: &Path, prefix: String) -> io::Result<Vec<Object>> {
    let (mut objects, mut pending) = (Vec::new(), vec![prefix]);
    while let Some(prefix) = pending.pop() {
        let entries = match fs::read_dir(root.join(&prefix)) {
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            entries => entries?,
        };
        for entry in entries {
            let entry = entry?;
            let name = entry.file_name().into_string().ok();
            let Some(name) = name.filter(|name| is_key(name)) else {
                continue;
            };
            let key = joined(&prefix, &name);
            match entry.metadata() {
                Ok(found) if found.is_dir() => pending.push(key),
                Ok(found) if found.is_file() => objects.push(to_object(key, &found)),
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
                _ => {}
            }
            if objects.len() > OBJECTS_MAX {
                return Ok(objects);
            }
        }
    }
    Ok(objects)
}

fn to_object(key: String, found: &Metadata) -> Object {
    Object {
        key,
        size_bytes: found.len(),
        version: format!("{}-{}.{}", found.ino(), found.mtime(), found.mtime_nsec()),
    }
}

fn create_directory(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    if durable::parent(path) != path {
        create_directory(durable::parent(path))?;
    }
    match DirBuilder::new().mode(0o700).create(path) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
        _ => Ok(durable::sync_parent(path)?),
    }
}

/// Converts the error of an operation that expects the object to exist.
fn classify(path: &Path, error: io::Error) -> StorageError {
    let object = path.display().to_string();
    match error.kind() {
        ErrorKind::NotFound => StorageError::Missing { object },
        _ => storage_error(object, error),
    }
}

fn storage_error(object: String, error: io::Error) -> StorageError {
    let (kind, source) = (error.kind(), error.into());
    match kind {
        ErrorKind::PermissionDenied => StorageError::Denied { object, source },
        _ => StorageError::Unreachable { object, source },
    }
}
