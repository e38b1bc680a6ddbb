//! Configuration section that selects a directory or an S3-compatible bucket.

use std::path::{Path, PathBuf};

use hyper::Uri;
use raftpool_api::input::trimmed;
use raftpool_config::require;
use raftpool_config::text::{read_secret, read_text};
use raftpool_object_storage::{Bucket, KeyCache, Storage, Vault, is_key};
use raftpool_secrets::password::CHARS_MIN;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use super::{Config, ConfigError};

const DEFAULT_REGION: &str = "us-east-1";

/// Shared by the whole process, which opens a location for each use.
static KEYS: KeyCache = KeyCache::new();

/// A directory or an S3-compatible bucket.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationSection {
    /// File with the passphrase that encrypts everything in the location, of at least 15 characters.
    /// It is required, and the same on every node. Nothing can be restored without it, so keep a copy.
    pub passphrase_file: Option<PathBuf>,
    /// Directory to use instead of a bucket, such as a network mount. It must exist. Excludes the
    /// keys of a bucket.
    pub directory: Option<PathBuf>,
    /// URL of the S3-compatible server without the bucket, such as
    /// "https://s3.eu-central-1.amazonaws.com". With http://, only the objects are encrypted.
    #[serde(default, deserialize_with = "path_like")]
    pub url: Option<String>,
    /// Name of the bucket, which must exist.
    #[serde(default, deserialize_with = "path_like")]
    pub bucket: Option<String>,
    /// Path inside the bucket under which all objects are stored.
    #[serde(default, deserialize_with = "path_like")]
    pub prefix: Option<String>,
    /// Region of the bucket. If it is not set, requests are signed for "us-east-1".
    #[serde(default, deserialize_with = "text")]
    pub region: Option<String>,
    /// Access key ID. Credentials are never taken from the environment or a metadata service.
    #[serde(default, deserialize_with = "text")]
    pub key_id: Option<String>,
    /// File that contains the secret access key.
    pub secret_key_file: Option<PathBuf>,
    /// PEM file with the CA certificates to trust for this server instead of the system's.
    pub ca_file: Option<PathBuf>,
    /// Whether requests name the bucket in the host name instead of the path, as Alibaba OSS and
    /// Tencent COS require.
    #[serde(default)]
    pub virtual_hosted: bool,
    /// Whether the bucket has Object Lock, which requires a checksum header on every upload. Some
    /// services reject that header.
    #[serde(default)]
    pub object_lock: bool,
}

/// The full names of the keys of one [`LocationSection`], for error messages.
pub(crate) struct LocationKeys {
    pub(super) section: &'static str,
    pub(super) passphrase_file: &'static str,
    pub(super) directory: &'static str,
    pub(super) url: &'static str,
    pub(super) bucket: &'static str,
    pub(super) prefix: &'static str,
    pub(super) region: &'static str,
    pub(super) key_id: &'static str,
    pub(super) secret_key_file: &'static str,
    pub(super) ca_file: &'static str,
    pub(super) virtual_hosted: &'static str,
    pub(super) object_lock: &'static str,
}

/// Builds the [`LocationKeys`] for the named section.
macro_rules! location_keys {
    ($section:literal) => {
        $crate::config::location::LocationKeys {
            section: $section,
            passphrase_file: concat!($section, ".passphrase_file"),
            directory: concat!($section, ".directory"),
            url: concat!($section, ".url"),
            bucket: concat!($section, ".bucket"),
            prefix: concat!($section, ".prefix"),
            region: concat!($section, ".region"),
            key_id: concat!($section, ".key_id"),
            secret_key_file: concat!($section, ".secret_key_file"),
            ca_file: concat!($section, ".ca_file"),
            virtual_hosted: concat!($section, ".virtual_hosted"),
            object_lock: concat!($section, ".object_lock"),
        }
    };
}
pub(super) use location_keys;

impl LocationSection {
    /// Validates the section. Errors never quote a value, because a credential may have been pasted
    /// into the wrong key.
    pub(super) fn check(&self, keys: &LocationKeys) -> Result<(), ConfigError> {
        // Each entry is (key, is set, is required).
        let bucket_keys = [
            (keys.url, self.url.is_some(), true),
            (keys.bucket, self.bucket.is_some(), true),
            (keys.key_id, self.key_id.is_some(), true),
            (keys.secret_key_file, self.secret_key_file.is_some(), true),
            (keys.prefix, self.prefix.is_some(), false),
            (keys.region, self.region.is_some(), false),
            (keys.ca_file, self.ca_file.is_some(), false),
            (keys.virtual_hosted, self.virtual_hosted, false),
            (keys.object_lock, self.object_lock, false),
        ];
        for (key, is_set, is_required) in bucket_keys {
            let (is_valid, problem) = match self.directory {
                Some(_) => (!is_set, "cannot be set together with `directory`"),
                None => (is_set || !is_required, "is required unless `directory` is set"),
            };
            require(is_valid, key, problem.into())?;
        }
        require(
            self.url.as_deref().is_none_or(is_server_url),
            keys.url,
            "invalid URL: expected https://HOST or https://HOST:PORT, without credentials or a \
             path; name the bucket in `bucket`"
                .into(),
        )?;
        require(
            !self.virtual_hosted || self.url.as_deref().is_some_and(has_host_name),
            keys.virtual_hosted,
            "requires a host name in `url`, not an IP address".into(),
        )?;
        let is_name = |text: &str| is_key(text) && !text.contains('/');
        require(
            self.bucket.as_deref().is_none_or(is_name),
            keys.bucket,
            "invalid name: expected only the bucket's name; put a path in `prefix`".into(),
        )?;
        require(
            self.prefix.as_deref().is_none_or(is_key),
            keys.prefix,
            "invalid path: expected letters, digits and `._-=` between slashes, and no part that \
             begins with a dot"
                .into(),
        )?;
        require(
            self.region.as_deref().is_none_or(is_name),
            keys.region,
            "invalid region: expected a name such as \"eu-central-1\"".into(),
        )?;
        let is_printable = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic());
        require(
            self.key_id.as_deref().is_none_or(is_printable),
            keys.key_id,
            "invalid key ID: expected ASCII characters without spaces".into(),
        )
    }

    /// Returns every configured path except the secret files, each with its key.
    pub(super) fn paths_mut(&mut self, keys: &LocationKeys) -> Vec<(&'static str, &mut PathBuf)> {
        let directory = self.directory.as_mut().map(|path| (keys.directory, path));
        let ca_file = self.ca_file.as_mut().map(|path| (keys.ca_file, path));
        directory.into_iter().chain(ca_file).collect()
    }

    pub(super) fn secret_files_mut(
        &mut self,
        keys: &LocationKeys,
    ) -> Vec<(&'static str, &mut PathBuf)> {
        let secret_key = self.secret_key_file.as_mut().map(|file| (keys.secret_key_file, file));
        let passphrase = self.passphrase_file.as_mut().map(|file| (keys.passphrase_file, file));
        secret_key.into_iter().chain(passphrase).collect()
    }

    /// Reads the passphrase. [`Self::check`] does not require it, because the commands that prepare
    /// an upgrade share their file with a running release that rejects the key.
    pub(super) fn passphrase(&self, keys: &LocationKeys) -> Result<String, ConfigError> {
        let Some(file) = &self.passphrase_file else {
            let problem = format!(
                "is required, because everything in [{}] is encrypted: write a passphrase of at \
                 least {CHARS_MIN} characters to a file, the same on every node, and name that \
                 file here. Keep a copy with the wallet's seed; see `raftpool help backups`",
                keys.section
            );
            return Err(ConfigError::Value { key: keys.passphrase_file.into(), problem });
        };
        read_passphrase(keys.passphrase_file, file)
    }
}

/// Reads the passphrase of a remote location from `file`, which errors call `key`.
pub fn read_passphrase(key: &'static str, file: &Path) -> Result<String, ConfigError> {
    let passphrase = read_secret(key, file)?;
    let problem = format!(
        "wrong or weak passphrase in {}: expected at least {CHARS_MIN} characters, because whoever \
         holds the backups can test guesses",
        file.display()
    );
    require(passphrase.chars().count() >= CHARS_MIN, key, problem)?;
    Ok(passphrase)
}

impl Config {
    /// Opens a storage location, reading its secret files. Blocks, but sends no request.
    pub(crate) fn open_location(
        &self,
        section: &LocationSection,
        keys: &LocationKeys,
    ) -> Result<Vault, ConfigError> {
        let storage = self.open_storage(section, keys)?;
        Ok(Vault::new(storage, &section.passphrase(keys)?, rand::random, &KEYS))
    }

    fn open_storage(
        &self,
        section: &LocationSection,
        keys: &LocationKeys,
    ) -> Result<Storage, ConfigError> {
        if let Some(directory) = &section.directory {
            return Ok(Storage::directory(directory));
        }
        let secret_file = section.secret_key_file.clone().unwrap_or_default();
        self.raw.check_not_own_secret(keys.secret_key_file, &secret_file)?;
        let ca_file = section.ca_file.as_deref();
        let ca_pem = ca_file.map(|file| read_text(keys.ca_file, file));
        let region = section.region.as_deref().unwrap_or(DEFAULT_REGION);
        let bucket = Bucket {
            url: section.url.clone().unwrap_or_default(),
            is_virtual_hosted: section.virtual_hosted,
            sends_checksums: section.object_lock,
            name: section.bucket.clone().unwrap_or_default(),
            prefix: section.prefix.clone().unwrap_or_default(),
            region: region.to_ascii_lowercase(),
            key_id: section.key_id.clone().unwrap_or_default(),
            secret_key: read_secret(keys.secret_key_file, &secret_file)?,
            ca_pem: ca_pem.transpose()?.map(String::into_bytes),
        };
        Storage::bucket(&bucket).map_err(|error| ConfigError::Value {
            key: keys.section.into(),
            problem: error.to_string(),
        })
    }
}

fn is_server_url(url: &str) -> bool {
    let is_valid = |uri: Uri| {
        matches!(uri.scheme_str(), Some("http" | "https"))
            && uri.path() == "/"
            && !url.contains(['@', '?', '#'])
    };
    url.parse().is_ok_and(is_valid) && reqwest::Url::parse(url).is_ok()
}

fn has_host_name(url: &str) -> bool {
    reqwest::Url::parse(url).is_ok_and(|url| url.domain().is_some())
}

/// Deserializes a trimmed string. An empty string counts as unset.
fn text<'de, D: Deserializer<'de>>(value: D) -> Result<Option<String>, D::Error> {
    let text = trimmed(&String::deserialize(value)?).to_owned();
    Ok(Some(text).filter(|text| !text.is_empty()))
}

/// Like [`text`], but also trims surrounding slashes.
fn path_like<'de, D: Deserializer<'de>>(value: D) -> Result<Option<String>, D::Error> {
    let path = text(value)?.map(|text| text.trim_matches('/').to_owned());
    Ok(path.filter(|path| !path.is_empty()))
}
