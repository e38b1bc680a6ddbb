//! A location whose objects are encrypted with a passphrase (guarantee P20).
//!
//! The objects in the folder `encrypted/ID` are encrypted with a random secret. For each passphrase,
//! a *key file* `encrypted/keys/ID-HASH` holds that secret, so a new passphrase changes no other
//! object. `HASH` is the key file's own hash, which tells damage from a wrong passphrase.
//!
//! Not every provider has conditional writes, so nodes that find a location empty at the same time
//! each create a folder. All then write to the one with the lowest ID, and read from all.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io::{self, Read};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use icu_normalizer::ComposingNormalizerBorrowed;
use tokio::time::Instant;

use crate::cipher::Secret;
use crate::directory::blocking;
use crate::{Encryption, Object, Retries, Storage, StorageError};

const ROOT: &str = "encrypted";
const KEYS: &str = "encrypted/keys";
/// The name under which a key file's secret is encrypted.
const KEY_NAME: &str = "key";
/// The cost of Argon2id, as RFC 9106 recommends it for hosts with little memory. It is part of the
/// format, so that a planted key file cannot raise it.
const MEMORY_KIB: u32 = 64 << 10;
const PASSES: u32 = 3;
const LANES: u32 = 4;
/// Maximum number of key files, each of which costs a derivation.
const KEY_FILES_MAX: usize = 64;
/// Limits what a planted key file occupies in the cache. A real one has 113 bytes.
const KEY_FILE_BYTES_MAX: usize = 1_024;
/// How long until an unchanged key file is read again, which finds damage.
const CACHE_LIFETIME: Duration = Duration::from_secs(86_400);

/// A directory or a bucket, and its passphrase.
#[derive(Clone)]
pub struct Vault {
    plain: Storage,
    passphrase: String,
    random: fn() -> [u8; 32],
    cache: &'static KeyCache,
}

/// What each passphrase has found in each key file, so that a use of a [`Vault`] needs neither a read
/// nor a derivation.
#[derive(Default)]
pub struct KeyCache(Mutex<BTreeMap<(String, String), KeyFile>>);

#[derive(Clone)]
struct KeyFile {
    listed: Object,
    read_at: Instant,
    content: Bytes,
    /// `None` if the file is for another passphrase.
    secret: Option<Secret>,
}

impl KeyCache {
    pub const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    /// Returns the files by key and passphrase. Those that a stranger can add expire.
    fn files(&self) -> MutexGuard<'_, BTreeMap<(String, String), KeyFile>> {
        let mut files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        files.retain(|_, it| it.secret.is_some() || it.read_at.elapsed() < CACHE_LIFETIME);
        files
    }
}

impl Vault {
    /// Sends no request. `random` must be a cryptographically secure generator.
    pub fn new(
        plain: Storage,
        passphrase: &str,
        random: fn() -> [u8; 32],
        cache: &'static KeyCache,
    ) -> Self {
        // Every keyboard then produces the same bytes.
        let passphrase = ComposingNormalizerBorrowed::new_nfkc().normalize(passphrase).into_owned();
        Self { plain, passphrase, random, cache }
    }

    /// See [`Storage::with_retries`].
    #[must_use]
    pub fn with_retries(self, retries: Retries) -> Self {
        Self { plain: self.plain.with_retries(retries), ..self }
    }

    /// Returns the location without encryption, as releases up to 0.11.0 use it. Anybody who can
    /// write to the location may have put an object there.
    pub fn plain(&self) -> &Storage {
        &self.plain
    }

    /// Returns the encrypted folders, of which a new location has none. Writes nothing.
    ///
    /// # Errors
    ///
    /// Fails unless the passphrase opens every folder, so that no backup is ever overlooked.
    pub async fn folders(&self) -> Result<Vec<Storage>, StorageError> {
        let folder = |(id, secret): (String, Secret)| Storage {
            encryption: Some(Encryption { secret, prefix: String::new(), random: self.random }),
            ..self.plain.below(&format!("{ROOT}/{id}"))
        };
        Ok(self.secrets(&self.key_files().await?).await?.into_iter().map(folder).collect())
    }

    /// Like [`Self::folders`], but returns the one to write to apart from the others, and creates it
    /// in a new location.
    pub async fn folders_to_write(&self) -> Result<(Storage, Vec<Storage>), StorageError> {
        let mut folders = self.folders().await?;
        if folders.is_empty() {
            self.write_key_file(&Secret((self.random)())).await?;
            folders = self.folders().await?;
        }
        if folders.is_empty() {
            return Err(StorageError::Missing { object: format!("{self}/{KEYS}") });
        }
        Ok((folders.remove(0), folders))
    }

    /// Lets `passphrase` open the location too. Returns `false` if it already did.
    pub async fn add_passphrase(&self, passphrase: &str) -> Result<bool, StorageError> {
        let added = Self::new(self.plain.clone(), passphrase, self.random, self.cache);
        // Otherwise a node could still create the first key file, for the old passphrase only.
        self.folders_to_write().await?;
        let files = self.key_files().await?;
        let present = added.opened(&files).await?.0;
        let mut is_new = false;
        for (id, secret) in self.secrets(&files).await? {
            if !present.iter().any(|(key, _)| folder_id(key) == id) {
                added.write_key_file(&secret).await?;
                is_new = true;
            }
        }
        added.folders().await.map(|_| is_new)
    }

    /// Deletes the key files that the vault's own passphrase does not open, and returns their number.
    pub async fn remove_other_passphrases(&self) -> Result<usize, StorageError> {
        let mut files = self.key_files().await?;
        self.secrets(&files).await?;
        let mut own = BTreeMap::new();
        for (key, _) in self.opened(&files).await?.0 {
            own.insert(key.clone(), self.read_key_file(&key).await?);
        }
        files.retain(|file| !own.contains_key(&file.key));
        for file in &files {
            self.plain.delete(&file.key).await?;
        }
        // The same call with another passphrase may have deleted these meanwhile.
        for (key, content) in own {
            self.plain.put(&key, content).await?;
        }
        Ok(files.len())
    }

    /// Returns the secret of each folder, by its ID.
    async fn secrets(&self, files: &[Object]) -> Result<BTreeMap<String, Secret>, StorageError> {
        let (opened, damaged) = self.opened(files).await?;
        let by_id = |(key, secret): (String, Secret)| (folder_id(&key).to_owned(), secret);
        let secrets = BTreeMap::from_iter(opened.into_iter().map(by_id));
        let is_locked = |key: &&String| !secrets.contains_key(folder_id(key));
        if let Some(key) = damaged.iter().find(is_locked) {
            return Err(StorageError::Damaged { object: format!("{self}/{key}") });
        }
        let problem = match files.iter().map(|file| &file.key).find(is_locked) {
            None => return Ok(secrets),
            Some(_) if secrets.is_empty() => format!(
                "wrong passphrase for {self}: correct the passphrase_file; a pool with another \
                 passphrase needs its own prefix or directory"
            ),
            Some(key) => format!(
                "wrong passphrase for {self}/{key}, although it opens other key files: give all \
                 nodes the same passphrase, and delete that file if none of them has written it"
            ),
        };
        Err(StorageError::Locked { problem })
    }

    async fn key_files(&self) -> Result<Vec<Object>, StorageError> {
        let mut files = self.plain.list(KEYS).await?;
        if files.is_empty() && !self.plain.list(ROOT).await?.is_empty() {
            // Another node may have begun to write between the two listings.
            files = self.plain.list(KEYS).await?;
            if files.is_empty() {
                let problem = format!(
                    "{self}/{ROOT} has lost its key files, without which nothing in it can be \
                     read: put {KEYS} back, or delete {ROOT} to upload everything again"
                );
                return Err(StorageError::Locked { problem });
            }
        }
        if files.len() > KEY_FILES_MAX {
            return Err(StorageError::TooLarge { object: format!("{self}/{KEYS}") });
        }
        Ok(files)
    }

    /// Returns the keys of the files that the passphrase opens, with their secrets, and those of the
    /// damaged ones.
    async fn opened(
        &self,
        files: &[Object],
    ) -> Result<(Vec<(String, Secret)>, BTreeSet<String>), StorageError> {
        let (mut opened, mut damaged) = (Vec::new(), BTreeSet::new());
        for file in files {
            match self.open_key_file(file).await {
                Ok(secret) => opened.extend(secret.map(|secret| (file.key.clone(), secret))),
                Err(StorageError::Damaged { .. }) => {
                    damaged.insert(file.key.clone());
                }
                // An operator has removed a passphrase since the listing.
                Err(StorageError::Missing { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok((opened, damaged))
    }

    /// Returns `None` for the key file of another passphrase.
    async fn open_key_file(&self, listed: &Object) -> Result<Option<Secret>, StorageError> {
        let (key, subject) = (&listed.key, (listed.key.clone(), self.passphrase.clone()));
        let known = self.cache.files().get(&subject).cloned();
        let (content, secret) = match known {
            Some(it) if it.listed == *listed && it.read_at.elapsed() < CACHE_LIFETIME => {
                return Ok(it.secret);
            }
            Some(KeyFile { content, secret: Some(secret), .. }) => {
                // Every backup depends on this object, so it is replaced like any other.
                match self.read_key_file(key).await {
                    Err(StorageError::Damaged { .. } | StorageError::Denied { .. }) => {
                        self.plain.put(key, content.clone()).await?;
                    }
                    Err(error) if error.is_missing() => return Err(error),
                    // Uploads must not depend on reads.
                    _ => {}
                }
                (content, Some(secret))
            }
            _ => {
                let content = self.read_key_file(key).await?;
                let secret = self.decrypt_key_file(&content).await?;
                (content, secret.filter(|secret| id_of(secret) == folder_id(key)))
            }
        };
        let (listed, read_at) = (listed.clone(), Instant::now());
        let file = KeyFile { listed, read_at, content, secret: secret.clone() };
        self.cache.files().insert(subject, file);
        Ok(secret)
    }

    async fn read_key_file(&self, key: &str) -> Result<Bytes, StorageError> {
        let content = self.plain.get(key).await?;
        if content.len() > KEY_FILE_BYTES_MAX || key != key_of(folder_id(key), &content) {
            return Err(StorageError::Damaged { object: format!("{self}/{key}") });
        }
        Ok(content)
    }

    async fn decrypt_key_file(&self, content: &Bytes) -> Result<Option<Secret>, StorageError> {
        let Some(salt) = content.first_chunk::<32>().copied() else {
            return Ok(None);
        };
        let stretched = self.stretch(salt).await?;
        let encrypted = stream::iter([Ok(content.slice(salt.len()..))]).boxed();
        let chunks = stretched.decrypt(KEY_NAME.into(), KEY_NAME.into(), encrypted);
        let decrypted = chunks.try_collect::<Vec<Bytes>>().await.ok();
        Ok(decrypted.and_then(|it| <[u8; 32]>::try_from(it.concat()).ok()).map(Secret))
    }

    async fn write_key_file(&self, secret: &Secret) -> Result<(), StorageError> {
        let salt = (self.random)();
        let mut content = salt.to_vec();
        let stretched = self.stretch(salt).await?;
        let mut encrypted = stretched.encrypt(KEY_NAME, (self.random)(), &secret.0[..]);
        encrypted.read_to_end(&mut content).map_err(derivation_failed)?;
        self.plain.put(&key_of(&id_of(secret), &content), content.into()).await
    }

    /// Derives a secret from the passphrase, which takes a fraction of a second.
    async fn stretch(&self, salt: [u8; 32]) -> Result<Secret, StorageError> {
        let passphrase = self.passphrase.clone();
        let derive = move || -> argon2::Result<Secret> {
            let params = Params::new(MEMORY_KIB, PASSES, LANES, None)?;
            let (mut secret, mut memory) = ([0; 32], vec![Block::default(); params.block_count()]);
            Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
                .hash_password_into_with_memory(
                    passphrase.as_bytes(),
                    &salt,
                    &mut secret,
                    &mut memory,
                )?;
            Ok(Secret(secret))
        };
        let derived = blocking(move || derive().map_err(|it| io::Error::other(it.to_string())));
        derived.await.map_err(derivation_failed)
    }
}

impl fmt::Display for Vault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.plain)
    }
}

impl fmt::Debug for Vault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.plain)
    }
}

fn id_of(secret: &Secret) -> String {
    secret.derive("folder", &[]).to_hex()[..16].to_owned()
}

fn key_of(id: &str, content: &[u8]) -> String {
    format!("{KEYS}/{id}-{}", &blake3::hash(content).to_hex()[..16])
}

/// Returns the ID of the folder that the key file with this key is for.
fn folder_id(key: &str) -> &str {
    let name = key.rsplit_once('/').map_or(key, |(_, name)| name);
    name.split_once('-').map_or(name, |(id, _)| id)
}

fn derivation_failed(error: io::Error) -> StorageError {
    StorageError::Invalid { problem: format!("cannot derive a key from the passphrase: {error}") }
}
