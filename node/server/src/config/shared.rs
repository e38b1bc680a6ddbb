//! The part of a node's configuration that a joining node inherits, and the file that it becomes.

mod listeners;
mod mining_only;

use std::collections::BTreeMap;
use std::io::Write;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, ensure};
use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use super::document::{self, ParseError};
use super::paths::beside;
use super::{Config, environment};
use crate::host::files::AtomicFile;
use crate::host::service;
use crate::host::unix_user::{NodeUser, Permission};

/// Relative to the configuration file.
pub const CERTIFICATES_DIRECTORY: &str = "certificates";
const PEER_PORT: u16 = 5078;

/// Keys that describe one host. A joining node keeps them from its own file, if it has one.
const HOST_KEYS: [(&str, &str); 8] = [
    ("node", "data_directory"),
    ("cluster", "address"),
    ("cluster", "listen"),
    ("cluster", "connect_from"),
    ("public", "node_name"),
    ("public", "region"),
    ("public", "api_url"),
    ("public", "miner_host"),
];

/// A member's configuration without its host's keys and without the ledger's settings.
#[derive(Serialize, Deserialize)]
pub struct SharedConfig {
    text: String,
    /// The content of each file that the configuration names, in hexadecimal, by key.
    files: BTreeMap<String, String>,
    #[serde(default)]
    is_mining_only: bool,
}

/// The host-specific part of a joining node's configuration.
pub struct HostConfig {
    file: PathBuf,
    table: Table,
    /// The file that the host had before, which is empty if it had none.
    existing: Table,
    is_service: bool,
}

/// A joining node's configuration, which is not written yet.
pub struct MemberConfig {
    pub text: String,
    pub config: Config,
    /// The files that it names, with their content.
    files: BTreeMap<PathBuf, Vec<u8>>,
    /// For example, one for each file whose path differs from that on the inviting node.
    warnings: Vec<String>,
}

impl Config {
    /// Returns the files that the configuration file names, each with its key. Environment
    /// variables are ignored.
    pub fn named_files(&self) -> anyhow::Result<Vec<(String, PathBuf)>> {
        let mut table = read_table(&self.file, Vec::new())?;
        let files = file_keys(&mut table, "").into_iter();
        Ok(files.map(|(key, path)| (key, beside(&self.file, path))).collect())
    }

    /// Returns the text of a standalone node's file with a `[cluster]` section added.
    pub fn text_with_cluster(&self, address: &str) -> anyhow::Result<String> {
        let text = format!(
            "{}\n\n[cluster]\naddress = {}\nlisten = \"{}\"\ncertificates = \"{CERTIFICATES_DIRECTORY}\"\n",
            raftpool_base::text::read(&self.file)?.trim_end(),
            Value::from(address),
            listen_address(address)
        );
        Self::parse_without_secrets(&self.file, &text, environment()?)?;
        Ok(text)
    }
}

impl SharedConfig {
    /// Reads a member's configuration and the files that it names. The coins in `pending_coins` are
    /// not in the ledger yet and keep their settings, because any node may add them.
    pub fn read(file: &Path, pending_coins: &[String]) -> anyhow::Result<Self> {
        let mut table = read_table(file, environment()?)?;
        let api_url = get(&table, "public", "api_url").cloned();
        if let (Some(Value::Table(accounts)), Some(url)) = (table.get_mut("accounts"), api_url) {
            accounts.entry("url").or_insert(url);
        }
        remove(&mut table, "cluster", "ca_directory");
        remove_unshared(&mut table, false);
        let coins = table.get_mut("coins").and_then(Value::as_table_mut);
        for (name, coin) in coins.into_iter().flatten() {
            if let Value::Table(coin) = coin {
                remove_unshared(coin, pending_coins.contains(name));
            }
        }
        let mut files = BTreeMap::new();
        for (key, path) in file_keys(&mut table, "") {
            let path = service::locate(beside(file, path));
            let content = std::fs::read(&path);
            let content = content.with_context(|| format!("cannot read {}", path.display()))?;
            files.insert(key, hex::encode(content));
        }
        Self { text: toml::to_string(&table)?, files, is_mining_only: false }.checked()
    }

    /// Fails now rather than on the new host, when the invitation is already used.
    fn checked(self) -> anyhow::Result<Self> {
        let mut host = HostConfig::empty(Path::new("raftpool.toml"));
        host.set_address("localhost:5078");
        self.for_host(&host, 1, &[])?;
        Ok(self)
    }

    /// Combines the shared and the host-specific keys, and validates the result.
    pub fn for_host(
        &self,
        host: &HostConfig,
        node_id: u64,
        peers: &[String],
    ) -> anyhow::Result<MemberConfig> {
        let mut table: Table = self.text.parse()?;
        let mut warnings = listeners::adapt(&mut table, &host.existing);
        for (section, keys) in &host.table {
            for (key, value) in keys.as_table().into_iter().flatten() {
                set(&mut table, section, key, value.clone());
            }
        }
        set(&mut table, "node", "id", i64::try_from(node_id)?);
        set(&mut table, "cluster", "certificates", CERTIFICATES_DIRECTORY);
        set(&mut table, "cluster", "peers", peers.to_vec());
        for section in ["backup", "archive"] {
            let directory = get(&table, section, "directory").and_then(Value::as_str);
            if let Some(directory) = directory.filter(|_| host.is_service) {
                let writable = Path::new(service::STATE_DIRECTORY).join(directory);
                set(&mut table, section, "directory", writable.display().to_string());
            }
        }
        let mut files = BTreeMap::new();
        if self.is_mining_only && table.remove("wallet").is_some() {
            warnings.push("ignoring --wallet: a mining-only node uses no wallet".to_owned());
        }
        for (key, path) in file_keys(&mut table, "") {
            if !host.accepts_path(Path::new(path)) {
                let name = host.file_name_for(&key);
                warnings.push(format!("{key} is {name} on this host, instead of {path}"));
                *path = name;
            }
            let content = self.files.get(&key).with_context(|| format!("{key} was not sent"))?;
            let content = hex::decode(content)?;
            let path = beside(&host.file, path);
            let path = service::secret_behind(&path).unwrap_or(path);
            let stored = files.entry(path).or_insert_with(|| content.clone());
            ensure!(*stored == content, "cannot copy {key}: another file has the same name");
        }
        let text = format!(
            "# Created by `raftpool cluster join`. `raftpool config reference` describes every key.\n\n{}",
            toml::to_string(&table)?
        );
        let config = Config::parse_without_secrets(&host.file, &text, environment()?)?;
        Ok(MemberConfig { text, config, files, warnings })
    }
}

impl MemberConfig {
    /// Writes the files that the configuration names, except those that the host already has.
    pub fn write_files(&self, user: &NodeUser) -> anyhow::Result<()> {
        for (path, content) in &self.files {
            // The package creates the wallet's password file empty.
            if has_content(path) {
                println!("kept this host's {}", path.display());
                continue;
            }
            user.create_directory(raftpool_base::durable::parent(path))?;
            if service::secret_behind(path).is_some() {
                AtomicFile::private(path)
                    .and_then(|mut file| file.write_all(content).and_then(|()| file.finish()))
                    .with_context(|| format!("cannot write {}", path.display()))?;
            } else {
                user.write(path, content)?;
            }
        }
        for warning in &self.warnings {
            eprintln!("warning: {warning}");
        }
        Ok(())
    }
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

    fn empty(file: &Path) -> Self {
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
    fn accepts_path(&self, path: &Path) -> bool {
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
    fn file_name_for(&self, key: &str) -> String {
        if self.is_service && key == "wallet.password_file" {
            return service::WALLET_PASSWORD.to_owned();
        }
        key.trim_end_matches("_file").replace(|it: char| !it.is_ascii_alphanumeric(), "-")
    }
}

fn has_content(file: &Path) -> bool {
    file.metadata().is_ok_and(|found| found.len() > 0)
}

/// Returns the listener for a peer address: its port on every interface, unless it is loopback.
fn listen_address(address: &str) -> SocketAddr {
    let port = address.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
    match address.parse::<SocketAddr>() {
        Ok(address) if address.ip().is_loopback() => address,
        Ok(SocketAddr::V6(address)) => (Ipv6Addr::UNSPECIFIED, address.port()).into(),
        _ => (Ipv4Addr::UNSPECIFIED, port.unwrap_or(PEER_PORT)).into(),
    }
}

/// Parses a file, which may be missing, with the overrides applied.
fn read_table(file: &Path, variables: Vec<(String, String)>) -> anyhow::Result<Table> {
    let text = match raftpool_base::text::read(file) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => String::new(),
        text => text.with_context(|| format!("cannot read {}", file.display()))?,
    };
    let table = document::table(&text, &environment::overrides(variables));
    table.map_err(|error| match error {
        ParseError::InFile(message) => anyhow!("{}: {message}", file.display()),
        ParseError::InVariable { variable, message } => anyhow!("{variable}: {message}"),
    })
}

fn remove_unshared(table: &mut Table, keeps_settings: bool) {
    for (section, key) in HOST_KEYS {
        remove(table, section, key);
    }
    if !keeps_settings {
        table.remove("settings");
    }
}

/// Returns every value below `section` that names a file, with its dotted key.
fn file_keys<'a>(table: &'a mut Table, section: &str) -> Vec<(String, &'a mut String)> {
    let mut found = Vec::new();
    for (name, value) in table.iter_mut() {
        let key = dotted(section, name);
        let is_file = [".tls.certificate", ".tls.key", "_file"].iter().any(|it| key.ends_with(it));
        match value {
            Value::Table(inner) if name != "headers" => found.extend(file_keys(inner, &key)),
            Value::String(path) if is_file => found.push((key, path)),
            _ => {}
        }
    }
    found
}

/// Returns the dotted path of a key or subsection.
fn dotted(section: &str, name: &str) -> String {
    match section {
        "" => name.to_owned(),
        _ => format!("{section}.{name}"),
    }
}

fn get<'a>(table: &'a Table, section: &str, key: &str) -> Option<&'a Value> {
    table.get(section)?.get(key)
}

fn set(table: &mut Table, section: &str, key: &str, value: impl Into<Value>) {
    if let Value::Table(section) = table.entry(section).or_insert_with(|| Table::new().into()) {
        section.insert(key.to_owned(), value.into());
    }
}

fn remove(table: &mut Table, section: &str, key: &str) {
    if let Some(Value::Table(section)) = table.get_mut(section) {
        section.remove(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBER: &str = r#"
        pool = { network = "mainnet", address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz" }
        node = { id = 1, data_directory = "/srv/first", drain_wait_ms = 7 }
        daemon.urls = ["http://127.0.0.1:8080"]
        wallet = { url = "http://127.0.0.1:8081", username = "pool", password_file = "keys/rpc", daily_limit_atomic = 500 }
        stratum.tls = { certificate = "keys/miners.crt", key = "keys/miners.key" }
        public = { pool_name = "Example", node_name = "first", api_url = "https://first.example" }
        accounts.key_file = "keys/accounts"
        settings.pplns_fee_bps = 250
        [cluster]
        address = "first:5078"
        certificates = "/srv/certificates"
        ca_directory = "/srv/authority"
        connect_from = "10.0.0.1"
        election_timeout_ms = 900
    "#;

    #[test]
    fn new_member_inherits_shared_keys_and_files_and_keeps_its_host_keys() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        std::fs::create_dir(at("keys")).unwrap();
        for name in ["rpc", "miners.crt", "miners.key", "accounts"] {
            std::fs::write(at("keys").join(name), name).unwrap();
        }
        std::fs::write(at("first.toml"), MEMBER).unwrap();
        std::fs::write(at("second.toml"), "public.region = \"West\"\nnode.id = 9").unwrap();
        let shared = SharedConfig::read(&at("first.toml"), &[]).unwrap();
        let mut host = HostConfig::read(&at("second.toml")).unwrap();
        host.set_address("second:6000");
        let member = shared.for_host(&host, 2, &["first:5078".into()]).unwrap();

        let raw = &member.config.raw;
        assert_eq!((raw.node.id, raw.node.drain_wait_ms), (2, 7));
        assert_eq!(raw.node.data_directory, at("data"));
        assert_eq!(raw.wallet.as_ref().unwrap().daily_limit_atomic, Some(500));
        let cluster = raw.cluster.as_ref().unwrap();
        assert_eq!((cluster.address.as_str(), cluster.listen.port()), ("second:6000", 6000));
        assert_eq!((cluster.election_timeout_ms, cluster.connect_from), (900, None));
        assert_eq!((&cluster.certificates, &cluster.ca_directory), (&at("certificates"), &None));
        assert_eq!(raw.public.pool_name.as_deref(), Some("Example"));
        assert_eq!((raw.public.region.as_deref(), &raw.public.node_name), (Some("West"), &None));
        assert_eq!(raw.accounts.as_ref().unwrap().url.as_deref(), Some("https://first.example"));
        assert!(!member.text.contains("settings"), "{}", member.text);
        let expected = ["accounts", "miners.crt", "miners.key", "rpc"];
        let expected = expected.map(|name| (at("keys").join(name), Vec::from(name)));
        assert_eq!(member.files, expected.into());

        std::fs::remove_file(at("keys/rpc")).unwrap();
        assert!(SharedConfig::read(&at("first.toml"), &[]).is_err());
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
