//! Lists and checks the files that hold the accounts key and credentials for other services.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use raftpool_config::require;
use raftpool_config::text::read_secret;

use super::ConfigError;
use super::acme::EXTERNAL_ACCOUNT_KEY;
use super::backup::REMOTE_KEYS;
use super::certificate_check::WORLD_READABLE;
use super::location::{LocationKeys, LocationSection};
use super::sections::RawConfig;

impl RawConfig {
    /// Returns each secret file with its configuration key.
    pub fn secret_files(&self) -> Vec<(&'static str, PathBuf)> {
        let mut copy = self.clone();
        let files = copy.secret_files_mut().into_iter();
        files.map(|(key, file)| (key, file.clone())).collect()
    }

    pub(super) fn secret_files_mut(&mut self) -> Vec<(&'static str, &mut PathBuf)> {
        let mut files = self.notifications.secret_files_mut();
        files.extend(self.gateways.secret_files_mut());
        if let Some(accounts) = &mut self.accounts {
            files.push(("accounts.key_file", &mut accounts.key_file));
        }
        let acme = self.api.tls.as_mut().and_then(|tls| tls.acme.as_mut());
        let external = acme.and_then(|acme| acme.external_account_key_file.as_mut());
        files.extend(external.map(|file| (EXTERNAL_ACCOUNT_KEY, file)));
        if let Some(remote) = &mut self.backup.remote {
            files.extend(remote.secret_files_mut(&REMOTE_KEYS));
        }
        if let Some(remote) = &mut self.archive.remote {
            files.extend(remote.secret_files_mut(&super::archive::REMOTE_KEYS));
        }
        files
    }

    /// Returns the configured remote locations, each with the names of its keys.
    pub(super) fn locations(&self) -> Vec<(&LocationSection, LocationKeys)> {
        let backup = self.backup.remote.as_ref().map(|it| (it, REMOTE_KEYS));
        let archive = self.archive.remote.as_ref().map(|it| (it, super::archive::REMOTE_KEYS));
        backup.into_iter().chain(archive).collect()
    }

    /// Rejects a credential for another service that is a wallet's password, the accounts key or a
    /// location's passphrase.
    /// Contents are compared as well as paths, because links and systemd credentials give one secret
    /// several paths.
    pub(super) fn check_not_own_secret(
        &self,
        key: &'static str,
        file: &Path,
    ) -> Result<(), ConfigError> {
        let content = |file: &Path| read_secret(key, file).ok();
        let credential = content(file);
        let mut secrets = self.wallet_password_files();
        if let Some(accounts) = &self.accounts {
            secrets.push(("accounts.key_file".into(), accounts.key_file.clone()));
        }
        for (location, keys) in self.locations() {
            let file = location.passphrase_file.clone();
            secrets.extend(file.map(|file| (keys.passphrase_file.into(), file)));
        }
        secrets.iter().try_for_each(|(own_key, own)| {
            let is_same = own == file || (credential.is_some() && credential == content(own));
            let problem = format!(
                "{} holds the same secret as {own_key}, which must not be sent to another service; \
                 use a separate credential, and change that secret if this channel was ever used",
                file.display()
            );
            require(!is_same, key, problem)
        })
    }

    pub(super) fn secret_file_warnings(&self) -> impl Iterator<Item = String> {
        self.secret_files().into_iter().filter_map(|(key, file)| {
            let mode = file.metadata().ok()?.permissions().mode();
            let file = file.display();
            (mode & WORLD_READABLE != 0).then(|| {
                format!("{key}: {file} is world-readable; restrict access with `chmod o-r`")
            })
        })
    }
}
