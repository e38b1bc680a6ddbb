//! Object storage in a directory or an S3-compatible bucket, behind one interface.
//!
//! A write is atomic and durable: an object is either absent or complete. Every request to a bucket
//! has a deadline, and errors distinguish a missing object from storage that is unreachable or
//! denies access. Credentials are always passed in; the environment and instance metadata services
//! are never consulted. Operations on a directory have no deadline, because a blocked system call
//! cannot be cancelled.
//!
//! A [`Vault`] returns storage that encrypts what it writes and authenticates what it reads. Sizes
//! are then those of the content, and callers hide revealing keys with [`Storage::blind`].

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod bucket;
mod cipher;
mod directory;
mod error;
#[cfg(test)]
mod tests;
mod transport;
mod vault;

use std::fmt;
use std::io::{Cursor, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;
use raftpool_base::backoff::Backoff;
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;

pub use bucket::Bucket;
use bucket::BucketClient;
use cipher::Secret;
use directory::{Directory, PendingFile, blocking};
pub use error::StorageError;
pub use vault::{KeyCache, Vault};

/// Maximum size of an object that is read into memory.
const MEMORY_BYTES_MAX: usize = 256 << 20;
/// Maximum number of objects in one listing.
const OBJECTS_MAX: usize = 1_000_000;
const PROBE_PREFIX: &str = "doctor";
const RETRY_BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(10));

type Chunks = BoxStream<'static, Result<Bytes, StorageError>>;
type Source = Box<dyn Read + Send>;

/// A directory or a bucket. Clones share their connections.
#[derive(Debug, Clone)]
pub struct Storage {
    backend: Backend,
    retries: Option<Retries>,
    encryption: Option<Encryption>,
}

#[derive(Debug, Clone)]
struct Encryption {
    secret: Secret,
    /// The storage's place in the vault's folder. It is part of each object's authenticated name.
    prefix: String,
    random: fn() -> [u8; 32],
}

/// How to repeat the reads of a bucket that is unreachable.
#[derive(Debug, Clone, Copy)]
pub struct Retries {
    /// How long to repeat one read after its first failure.
    pub timeout: Duration,
    /// Called with that first failure.
    pub report: fn(&StorageError),
}

#[derive(Debug, Clone)]
enum Backend {
    Directory(Directory),
    Bucket(BucketClient),
}

/// The metadata of a stored object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// The key, relative to the directory or the bucket's prefix.
    pub key: String,
    pub size_bytes: u64,
    /// Changes when the object is overwritten with other content. Servers may format it differently
    /// for [`Storage::head`] and [`Storage::list`].
    pub version: String,
}

/// Returns whether `text` is a valid key: segments of ASCII letters, digits and `._-=`, joined by
/// `/`.
///
/// A segment cannot begin with a dot, which excludes `..` and temporary files.
pub fn is_key(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-=".contains(&byte);
    text.split('/').all(|segment| {
        !segment.is_empty() && !segment.starts_with('.') && segment.bytes().all(is_allowed)
    })
}

impl Storage {
    /// Opens storage in a directory. Every operation fails while the directory does not exist,
    /// because creating it would hide a missing mount.
    pub fn directory(root: impl Into<PathBuf>) -> Self {
        let directory = Directory { root: root.into(), prefix: String::new() };
        Self { backend: Backend::Directory(directory), retries: None, encryption: None }
    }

    /// Opens storage in a bucket, and fails if the settings are invalid. Sends no request, but may
    /// block to read the system's CA certificates.
    pub fn bucket(bucket: &Bucket) -> Result<Self, StorageError> {
        Ok(Self {
            backend: Backend::Bucket(BucketClient::new(bucket)?),
            retries: None,
            encryption: None,
        })
    }

    /// Returns the part of this storage whose keys begin with `prefix`, which must be a valid key.
    #[must_use]
    pub fn below(&self, prefix: &str) -> Self {
        let backend = match &self.backend {
            Backend::Directory(directory) => Backend::Directory(directory.below(prefix)),
            Backend::Bucket(bucket) => Backend::Bucket(bucket.below(prefix)),
        };
        let below = |it: Encryption| Encryption { prefix: joined(&it.prefix, prefix), ..it };
        Self { backend, retries: self.retries, encryption: self.encryption.clone().map(below) }
    }

    /// Lets [`Self::get`], [`Self::get_to_file`] and [`Self::list`] outlast an
    /// outage of a bucket.
    #[must_use]
    pub fn with_retries(self, retries: Retries) -> Self {
        let is_bucket = matches!(self.backend, Backend::Bucket(_));
        Self { retries: is_bucket.then_some(retries), ..self }
    }

    /// Returns the directory that was opened, or `None` for a bucket.
    pub fn local_directory(&self) -> Option<&Path> {
        match &self.backend {
            Backend::Directory(directory) => Some(&directory.root),
            Backend::Bucket(_) => None,
        }
    }

    /// Returns whether objects are encrypted, and can only have been written with the passphrase.
    pub fn is_encrypted(&self) -> bool {
        self.encryption.is_some()
    }

    /// Returns a key that stands for `name` and reveals nothing about it, or `name` itself if the
    /// storage is not encrypted.
    pub fn blind(&self, name: &str) -> String {
        match &self.encryption {
            Some(it) => it.secret.derive("name", name.as_bytes()).to_string(),
            None => name.to_owned(),
        }
    }

    /// Creates or replaces an object. The write may have taken effect even if this fails.
    pub async fn put(&self, key: &str, content: Bytes) -> Result<(), StorageError> {
        let mut source = self.encrypted(key, Cursor::new(content));
        match self.backend_for(key)? {
            Backend::Directory(directory) => directory.put(key, source).await,
            Backend::Bucket(bucket) => {
                let mut content = Vec::new();
                source.read_to_end(&mut content).map_err(|_| self.too_large(key))?;
                bucket.put(key, content.into()).await
            }
        }
    }

    /// Creates or replaces an object with the content of a file of any size. The write may have
    /// taken effect even if this fails.
    pub async fn put_file(&self, key: &str, file: &Path) -> Result<(), StorageError> {
        let backend = self.backend_for(key)?;
        let source = tokio::fs::File::open(file).await;
        let source = source.map_err(StorageError::file(file))?.into_std().await;
        let source = self.encrypted(key, source);
        match backend {
            Backend::Directory(directory) => directory.put(key, source).await,
            Backend::Bucket(bucket) => bucket.put_file(key, source, file).await,
        }
    }

    /// Reads an object of at most 256 MiB.
    pub async fn get(&self, key: &str) -> Result<Bytes, StorageError> {
        self.retry(|| self.collect(key)).await
    }

    /// Writes an object to a private file, atomically and durably, and creates the file's
    /// directory.
    pub async fn get_to_file(&self, key: &str, file: &Path) -> Result<(), StorageError> {
        self.retry(|| self.download(key, file)).await
    }

    /// Streams an object of any size to `each`, in order.
    pub async fn read(
        &self,
        key: &str,
        mut each: impl FnMut(&[u8]) + Send,
    ) -> Result<(), StorageError> {
        let mut chunks = self.chunks(key).await?;
        while let Some(chunk) = chunks.try_next().await? {
            each(&chunk);
        }
        Ok(())
    }

    /// Reads the metadata of an object.
    pub async fn head(&self, key: &str) -> Result<Object, StorageError> {
        let object = match self.backend_for(key)? {
            Backend::Directory(directory) => directory.head(key).await?,
            Backend::Bucket(bucket) => bucket.head(key).await?,
        };
        Ok(self.with_content_size(object))
    }

    /// Lists the objects whose keys begin with `prefix` and a slash, or all objects if `prefix` is
    /// empty, sorted by key.
    pub async fn list(&self, prefix: &str) -> Result<Vec<Object>, StorageError> {
        let backend = match prefix {
            "" => &self.backend,
            _ => self.backend_for(prefix)?,
        };
        let mut objects = match backend {
            Backend::Directory(directory) => directory.list(prefix).await?,
            Backend::Bucket(bucket) => self.retry(|| bucket.list(prefix)).await?,
        };
        if objects.len() > OBJECTS_MAX {
            return Err(self.too_large(prefix));
        }
        objects.sort_by(|a, b| a.key.cmp(&b.key));
        Ok(objects.into_iter().map(|object| self.with_content_size(object)).collect())
    }

    /// Deletes an object. Succeeds if it is already missing.
    pub async fn delete(&self, key: &str) -> Result<(), StorageError> {
        let deleted = match self.backend_for(key)? {
            Backend::Directory(directory) => directory.delete(key).await,
            Backend::Bucket(bucket) => bucket.delete(key).await,
        };
        match deleted {
            Err(error) if error.is_missing() => Ok(()),
            other => other,
        }
    }

    /// Checks that objects can be listed, written and read, and deleted if `needs_delete`. In a
    /// bucket, it uses the object `doctor/NAME`, which remains only if it cannot be deleted.
    pub async fn probe(&self, name: &str, needs_delete: bool) -> Result<(), StorageError> {
        if let Backend::Directory(directory) = &self.backend {
            return directory.probe().await;
        }
        let key = joined(PROBE_PREFIX, name);
        self.list(PROBE_PREFIX).await?;
        self.put(&key, PROBE_PREFIX.into()).await?;
        self.get(&key).await?;
        let deleted = self.delete(&key).await;
        if needs_delete { deleted } else { Ok(()) }
    }

    async fn retry<T, Attempt>(&self, attempt: impl Fn() -> Attempt) -> Result<T, StorageError>
    where
        Attempt: Future<Output = Result<T, StorageError>>,
    {
        let (mut backoff, mut failed_at) = (RETRY_BACKOFF, None);
        loop {
            let (error, retries) = match (attempt().await, self.retries) {
                (Err(error @ StorageError::Unreachable { .. }), Some(retries)) => (error, retries),
                (result, _) => return result,
            };
            if backoff.is_first() {
                (retries.report)(&error);
            }
            if failed_at.get_or_insert_with(Instant::now).elapsed() >= retries.timeout {
                return Err(error);
            }
            tokio::time::sleep(backoff.next_delay()).await;
        }
    }

    async fn download(&self, key: &str, file: &Path) -> Result<(), StorageError> {
        let failed = StorageError::file(file);
        let mut chunks = self.chunks(key).await?;
        let path = file.to_owned();
        let pending = blocking(move || PendingFile::create(path)).await;
        let pending = pending.map_err(failed)?;
        let mut target = tokio::fs::File::from_std(pending.file().try_clone().map_err(failed)?);
        while let Some(chunk) = chunks.try_next().await? {
            target.write_all(&chunk).await.map_err(failed)?;
        }
        target.flush().await.map_err(failed)?;
        blocking(move || pending.commit()).await.map_err(failed)
    }

    async fn collect(&self, key: &str) -> Result<Bytes, StorageError> {
        let mut chunks = self.chunks(key).await?;
        let mut content = Vec::new();
        while let Some(chunk) = chunks.try_next().await? {
            if content.len() + chunk.len() > MEMORY_BYTES_MAX {
                return Err(self.too_large(key));
            }
            content.extend_from_slice(&chunk);
        }
        Ok(content.into())
    }

    async fn chunks(&self, key: &str) -> Result<Chunks, StorageError> {
        let chunks = match self.backend_for(key)? {
            Backend::Directory(directory) => directory.chunks(key).await?,
            Backend::Bucket(bucket) => bucket.chunks(key).await?,
        };
        Ok(match &self.encryption {
            Some(it) => it.secret.decrypt(joined(&it.prefix, key), format!("{self}/{key}"), chunks),
            None => chunks,
        })
    }

    fn encrypted(&self, key: &str, source: impl Read + Send + 'static) -> Source {
        match &self.encryption {
            Some(it) => {
                Box::new(it.secret.encrypt(&joined(&it.prefix, key), (it.random)(), source))
            }
            None => Box::new(source),
        }
    }

    fn with_content_size(&self, mut object: Object) -> Object {
        if self.is_encrypted() {
            object.size_bytes = cipher::content_bytes(object.size_bytes);
        }
        object
    }

    fn backend_for(&self, key: &str) -> Result<&Backend, StorageError> {
        if !is_key(key) {
            let problem = format!("invalid key {key:?}: expected a relative path of plain names");
            return Err(StorageError::Invalid { problem });
        }
        Ok(&self.backend)
    }

    fn too_large(&self, key: &str) -> StorageError {
        let object = format!("{self}/{key}");
        StorageError::TooLarge { object }
    }
}

impl fmt::Display for Storage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.backend {
            Backend::Directory(directory) => write!(formatter, "{}", directory.base().display()),
            Backend::Bucket(bucket) => formatter.write_str(&bucket.name),
        }
    }
}

/// Joins two parts of a key, either of which may be empty.
fn joined(prefix: &str, rest: &str) -> String {
    if prefix.is_empty() || rest.is_empty() {
        format!("{prefix}{rest}")
    } else {
        format!("{prefix}/{rest}")
    }
}
