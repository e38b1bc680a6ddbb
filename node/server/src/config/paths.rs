//! Resolves the paths in the configuration.

use std::path::{Path, PathBuf};

use raftpool_adapter::config::{WalletSection, qualify_error};
use raftpool_api::input::trimmed;
use raftpool_config::require;
use raftpool_stratum::StratumSection;

use super::ConfigError;
use super::backup::REMOTE_KEYS;
use super::sections::RawConfig;

/// Resolves every path against the directory of the configuration file, so that none depends on the
/// working directory.
pub(super) fn resolve(raw: &mut RawConfig, config: &Path) -> Result<(), ConfigError> {
    let resolve = |key, path: &mut PathBuf| {
        *path = resolved(config, key, path)?;
        Ok::<(), ConfigError>(())
    };
    resolve("node.data_directory", &mut raw.node.data_directory)?;
    resolve_coin(config, raw.wallet.as_mut(), &mut raw.stratum)?;
    resolve_options(config, &mut raw.options)?;
    for kind in raw.kinds() {
        if let Some(coin) = raw.coins.get_mut(&kind.coin().name) {
            resolve_coin(config, coin.wallet.as_mut(), &mut coin.stratum)
                .and_then(|()| resolve_options(config, &mut coin.options))
                .map_err(|error| qualify_error(kind, error))?;
        }
    }
    if let Some(tls) = &mut raw.api.tls {
        if let Some(certificate) = &mut tls.certificate {
            resolve("api.tls.certificate", certificate)?;
        }
        if let Some(key) = &mut tls.key {
            resolve("api.tls.key", key)?;
        }
        if let Some(ca_file) = tls.acme.as_mut().and_then(|acme| acme.ca_file.as_mut()) {
            resolve("api.tls.acme.ca_file", ca_file)?;
        }
    }
    for (key, file) in raw.secret_files_mut() {
        resolve(key, file)?;
    }
    if let Some(ca_file) = &mut raw.notifications.ca_file {
        resolve("notifications.ca_file", ca_file)?;
    }
    if let Some(directory) = &mut raw.archive.directory {
        resolve("archive.directory", directory)?;
    }
    if let Some(remote) = &mut raw.archive.remote {
        for (key, path) in remote.paths_mut(&super::archive::REMOTE_KEYS) {
            resolve(key, path)?;
        }
    }
    if let Some(directory) = &mut raw.backup.directory {
        resolve("backup.directory", directory)?;
    }
    if let Some(remote) = &mut raw.backup.remote {
        for (key, path) in remote.paths_mut(&REMOTE_KEYS) {
            resolve(key, path)?;
        }
    }
    if let Some(cluster) = &mut raw.cluster {
        resolve("cluster.certificates", &mut cluster.certificates)?;
        if let Some(directory) = &mut cluster.ca_directory {
            resolve("cluster.ca_directory", directory)?;
        }
    }
    Ok(())
}

fn resolve_coin(
    config: &Path,
    wallet: Option<&mut WalletSection>,
    stratum: &mut StratumSection,
) -> Result<(), ConfigError> {
    if let Some(file) = wallet.and_then(|wallet| wallet.password_file.as_mut()) {
        *file = resolved(config, "wallet.password_file", file)?;
    }
    if let Some(tls) = &mut stratum.tls {
        tls.certificate = resolved(config, "stratum.tls.certificate", &tls.certificate)?;
        tls.key = resolved(config, "stratum.tls.key", &tls.key)?;
    }
    Ok(())
}

/// Resolves the options whose names end in `_file`.
fn resolve_options(config: &Path, options: &mut toml::Table) -> Result<(), ConfigError> {
    for (name, value) in options.iter_mut() {
        if let toml::Value::String(text) = value
            && name.ends_with("_file")
        {
            let path = resolved(config, &format!("options.{name}"), Path::new(text.as_str()))?;
            *text = path.display().to_string();
        }
    }
    Ok(())
}

/// Joins `path` to the directory of the configuration file.
pub(super) fn beside(config: &Path, path: impl AsRef<Path>) -> PathBuf {
    config.parent().unwrap_or(Path::new("")).join(path)
}

/// Resolves one path. A path that needs shell expansion or has surrounding whitespace is rejected
/// unless it exists literally.
pub(super) fn resolved(config: &Path, key: &str, path: &Path) -> Result<PathBuf, ConfigError> {
    let resolved = crate::host::service::locate(beside(config, path));
    let text = path.to_string_lossy();
    let needs_expansion = text.starts_with(['~', '$', '%']);
    let is_plain = !needs_expansion && !text.is_empty() && trimmed(&text) == text;
    let problem = if needs_expansion {
        format!(
            "invalid path `{text}`: `~` and environment variables are not expanded; use the full \
             path"
        )
    } else {
        format!("invalid path `{text}`: must not be empty or have leading or trailing whitespace")
    };
    require(is_plain || (!text.is_empty() && resolved.exists()), key, problem)?;
    Ok(resolved)
}
