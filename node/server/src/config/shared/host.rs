//! The keys and paths that a joining host keeps for itself.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use toml::{Table, Value};

use super::CERTIFICATES_DIRECTORY;
use super::table::{get, read_table, set};
use crate::config::environment;
use crate::config::paths::beside;
use crate::host::service;
use crate::host::unix_user::{NodeUser, Permission};

const PEER_PORT: u16 = 5078;

/// Keys that describe one host. A joining node keeps them from its own file, if it has one.
pub(super) const HOST_KEYS: [(&str, &str); 8] = [
    ("node", "data_directory"),
    ("cluster", "address"),
    ("cluster", "listen"),
    ("cluster", "connect_from"),
    ("public", "node_name"),
    ("public", "region"),
    ("public", "api_url"),
    ("public", "miner_host"),
];

/// The host-specific part of a joining node's configuration.
pub struct HostConfig {
    pub(super) file: PathBuf,
    pub(super) table: Table,
    /// The file that the host had before, which is empty if it had none.
    pub(super) existing: Table,
    pub(super) is_service: bool,
}

impl HostConfig {
    /// Reads the host's keys from `file`, if it exists, and from the environment.
    pub fn read(file: &Path) -> anyhow::Result<Self> {
        let mut host = Self::empty(file);
        let existing = read_table(file, environment()?)?;
        for (section, key) in HOST_KEYS {
            if let Some(value) = get(&existing, section, key) {
                host.set(section, key, value.clone());
            }
        }
        Ok(Self { existing, ..host })
    }

    pub(super) fn empty(file: &Path) -> Self {
        let is_service = service::is_config(file);
        let mut host =
            Self { file: file.into(), table: Table::new(), existing: Table::new(), is_service };
        host.set(
            "node",
            "data_directory",
            if is_service { service::DATA_DIRECTORY } else { "data" },
        );
        host
    }

    pub fn set(&mut self, section: &str, key: &str, value: impl Into<Value>) {
        set(&mut self.table, section, key, value);
    }

    pub fn address(&self) -> Option<&str> {
        self.text("cluster", "address")
    }

    /// Sets the peer address, and a listener for it unless one is configured.
    pub fn set_address(&mut self, address: &str) {
        self.set("cluster", "address", address);
        if self.listen().is_none() {
            self.set("cluster", "listen", listen_address(address).to_string());
        }
    }

    pub fn listen(&self) -> Option<&str> {
        self.text("cluster", "listen")
    }

    pub fn data_directory(&self) -> PathBuf {
        beside(&self.file, self.text("node", "data_directory").unwrap_or_default())
    }

    /// Creates the service's data directory, and returns the user that the node will run as.
    pub fn prepare(&self) -> anyhow::Result<NodeUser> {
        if self.is_service {
            service::create_directory(&self.data_directory())?;
        }
        NodeUser::of(&self.data_directory())
    }

    fn text(&self, section: &str, key: &str) -> Option<&str> {
        get(&self.table, section, key)?.as_str()
    }

    /// Returns whether a file can keep the path that it has on the inviting node. That node must not
    /// make root write outside the configuration's directory, or read what the service may not.
    pub(super) fn accepts_path(&self, path: &Path) -> bool {
        let file = std::path::absolute(&self.file).unwrap_or_else(|_| self.file.clone());
        let path = beside(&file, path);
        if let Ok(inner) = path.strip_prefix(raftpool_base::durable::parent(&file)) {
            let is_plain = inner.iter().all(|name| !name.as_encoded_bytes().starts_with(b"."));
            let is_data = std::path::absolute(self.data_directory())
                .is_ok_and(|directory| path.starts_with(directory));
            let is_reserved = is_data || path == file || inner.starts_with(CERTIFICATES_DIRECTORY);
            return is_plain && !is_reserved;
        }
        let is_provided = || {
            let user = NodeUser::of(Path::new(service::STATE_DIRECTORY));
            has_content(&path)
                && user.and_then(|it| it.can(Permission::Read, &path)).unwrap_or(false)
        };
        self.is_service && (service::secret_behind(&path).is_some() || is_provided())
    }

    /// Names a file after its key.
    pub(super) fn file_name_for(&self, key: &str) -> String {
        if self.is_service && key == "wallet.password_file" {
            return service::WALLET_PASSWORD.to_owned();
        }
        key.trim_end_matches("_file").replace(|it: char| !it.is_ascii_alphanumeric(), "-")
    }
}

pub(super) fn has_content(file: &Path) -> bool {
    file.metadata().is_ok_and(|found| found.len() > 0)
}

/// Returns the listener for a peer address: its port on every interface, unless it is loopback.
pub(super) fn listen_address(address: &str) -> SocketAddr {
    let port = address.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
    match address.parse::<SocketAddr>() {
        Ok(address) if address.ip().is_loopback() => address,
        Ok(SocketAddr::V6(address)) => (Ipv6Addr::UNSPECIFIED, address.port()).into(),
        _ => (Ipv4Addr::UNSPECIFIED, port.unwrap_or(PEER_PORT)).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_is_named_after_its_key() {
        let host = HostConfig::empty(Path::new("/srv/pool/node.toml"));
        let name = host.file_name_for("coins.monero.wallet.password_file");
        assert_eq!(name, "coins-monero-wallet-password");
    }

    #[test]
    fn inviting_node_chooses_paths_only_beside_the_configuration() {
        let host = HostConfig::empty(Path::new("/srv/pool/node.toml"));
        for path in ["key", "./tls/key.pem", "/srv/pool/tls/key.pem"] {
            assert!(host.accepts_path(Path::new(path)), "{path}");
        }
        let outside = ["/srv/key", "../key", "/srv/pool/a/../../key", service::WALLET_PASSWORD];
        let reserved = [".profile", "node.toml", "certificates/ca.key", "data/key"];
        for path in outside.into_iter().chain(reserved) {
            assert!(!host.accepts_path(Path::new(path)), "{path}");
        }
    }
}
