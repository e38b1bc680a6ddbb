//! Configuration section that selects a directory or an S3-compatible bucket.

use std::path::PathBuf;

use hyper::Uri;
use raftpool_api::input::trimmed;
use raftpool_config::require;
use raftpool_config::text::{read_secret, read_text};
use raftpool_object_storage::{Bucket, Storage, is_key};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use super::{Config, ConfigError};

const DEFAULT_REGION: &str = "us-east-1";

/// A directory or an S3-compatible bucket.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LocationSection {
    /// Directory to use instead of a bucket, such as a network mount. It must exist. Excludes all
    /// other keys.
    pub directory: Option<PathBuf>,
    /// URL of the S3-compatible server without the bucket, such as
    /// "https://s3.eu-central-1.amazonaws.com". With http://, data is sent unencrypted.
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

    /// Returns every configured path except the secret file, each with its key.
    pub(super) fn paths_mut(&mut self, keys: &LocationKeys) -> Vec<(&'static str, &mut PathBuf)> {
        let directory = self.directory.as_mut().map(|path| (keys.directory, path));
        let ca_file = self.ca_file.as_mut().map(|path| (keys.ca_file, path));
        directory.into_iter().chain(ca_file).collect()
    }

    pub(super) fn secret_file_mut(
        &mut self,
        keys: &LocationKeys,
    ) -> Option<(&'static str, &mut PathBuf)> {
        let file = self.secret_key_file.as_mut();
        file.map(|file| (keys.secret_key_file, file))
    }
}

impl Config {
    /// Opens a storage location, reading its credential files. Blocks, but sends no request.
    pub(crate) fn open_location(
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
