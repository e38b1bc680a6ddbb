//! Generates the configuration of a new node by filling its values into the commented example.

use std::path::Path;

use super::{Config, ConfigError, example};

/// The values to configure for a new node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewNode {
    /// mainnet, testnet, stagenet or devnet.
    pub network: String,
    /// The address that receives block rewards.
    pub pool_address: String,
    /// The node's ID in the cluster.
    pub id: u32,
    /// The directory that stores the ledger.
    pub data_directory: String,
    /// Daemon URLs (`http://host:port`), in order of preference.
    pub daemons: Vec<String>,
    /// `None` for a standalone node.
    pub membership: Option<Membership>,
    /// `None` if the node sends no payouts.
    pub wallet: Option<NewWallet>,
}

/// The cluster addresses of a new node and its peers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Membership {
    /// The address advertised to the other nodes: a host and port, or a service name.
    pub address: String,
    /// Addresses of the other nodes.
    pub peers: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewWallet {
    /// URL of the RPC server (`http://host:port`).
    pub url: String,
    pub username: String,
    /// Path of the password file, relative to the configuration file. It need not exist yet.
    pub password_file: String,
}

#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// A value is invalid; the error names its key.
    #[error(transparent)]
    Value(#[from] ConfigError),
    /// The example lacks a key, which is a bug.
    #[error("the example configuration has no key {key} in [{section}]; please report this bug")]
    Example { section: &'static str, key: &'static str },
}

impl NewNode {
    /// Generates and validates the text of the configuration file. `path` is used only in errors;
    /// nothing is written.
    pub fn to_text(&self, path: &Path) -> Result<String, InitError> {
        let mut example = Example::new();
        example.set("pool", "network", self.network.as_str())?;
        example.set("pool", "address", self.pool_address.as_str())?;
        example.set("node", "id", i64::from(self.id))?;
        example.set("node", "data_directory", self.data_directory.as_str())?;
        example.set("daemon", "urls", self.daemons.clone())?;
        if let Some(membership) = &self.membership {
            example.enable("cluster", "certificates")?;
            example.set("cluster", "address", membership.address.as_str())?;
            example.set("cluster", "peers", membership.peers.clone())?;
        }
        if let Some(wallet) = &self.wallet {
            example.set("wallet", "url", wallet.url.as_str())?;
            example.set("wallet", "username", wallet.username.as_str())?;
            example.set("wallet", "password_file", wallet.password_file.as_str())?;
        }
        let text = example.to_text();
        // Skip the secrets, because the operator has not created the password file yet.
        Config::parse_without_secrets(path, &text, [])?;
        Ok(text)
    }
}

/// The example configuration, as editable lines.
struct Example {
    lines: Vec<String>,
}

impl Example {
    fn new() -> Self {
        Self { lines: example().lines().map(str::to_owned).collect() }
    }

    /// Sets a key in place, uncommenting it and its section if necessary.
    fn set(
        &mut self,
        section: &'static str,
        key: &'static str,
        value: impl Into<toml::Value>,
    ) -> Result<(), InitError> {
        let line = self.find(section, key)?;
        self.lines[line] = format!("{key} = {}", value.into());
        Ok(())
    }

    /// Uncomments a key and its section, keeping the example's value.
    fn enable(&mut self, section: &'static str, key: &'static str) -> Result<(), InitError> {
        let line = self.find(section, key)?;
        self.lines[line] = uncommented(&self.lines[line]).to_owned();
        Ok(())
    }

    /// Returns the line index of a key, and uncomments its section header.
    fn find(&mut self, section: &'static str, key: &'static str) -> Result<usize, InitError> {
        let missing = InitError::Example { section, key };
        let header = format!("[{section}]");
        let is_header = |line: &String| uncommented(line) == header;
        let Some(start) = self.lines.iter().position(is_header) else {
            return Err(missing);
        };
        let rest = self.lines.iter().enumerate().skip(start + 1);
        let mut section_lines = rest.take_while(|(_, line)| !uncommented(line).starts_with('['));
        let prefix = format!("{key} = ");
        let found = section_lines.find(|(_, line)| uncommented(line).starts_with(&prefix));
        let Some((line, _)) = found else {
            return Err(missing);
        };
        self.lines[start] = header;
        Ok(line)
    }

    fn to_text(&self) -> String {
        self.lines.join("\n") + "\n"
    }
}

fn uncommented(line: &str) -> &str {
    line.trim_start_matches('#').trim_start()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node() -> NewNode {
        NewNode {
            network: "mainnet".into(),
            pool_address: "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz".into(),
            id: 2,
            data_directory: "/var/lib/raftpool".into(),
            daemons: vec!["http://127.0.0.1:8080".into(), "http://10.0.0.9:8080".into()],
            membership: None,
            wallet: None,
        }
    }

    fn config_of(node: &NewNode) -> super::super::RawConfig {
        let text = node.to_text(Path::new("raftpool.toml")).unwrap();
        toml::from_str(&text).unwrap()
    }

    #[test]
    fn generated_file_has_given_values_and_keeps_comments() {
        let standalone = config_of(&node());
        assert_eq!((standalone.node.id, standalone.daemon.urls.len()), (2, 2));
        assert_eq!(standalone.node.data_directory, Path::new("/var/lib/raftpool"));
        assert!(
            standalone.cluster.is_none() && standalone.wallet.is_none() && standalone.dns.is_none()
        );

        let member = NewNode {
            membership: Some(Membership {
                address: "node-2.pool.example:5078".into(),
                peers: vec!["node-1.pool.example:5078".into()],
            }),
            wallet: Some(NewWallet {
                url: "http://127.0.0.1:8081".into(),
                username: "payer".into(),
                password_file: "secret".into(),
            }),
            ..node()
        };
        let config = config_of(&member);
        let cluster = config.cluster.unwrap();
        assert_eq!(cluster.address, "node-2.pool.example:5078");
        assert_eq!(cluster.peers, ["node-1.pool.example:5078"]);
        assert_eq!(config.wallet.unwrap().username.as_deref(), Some("payer"));
        let text = member.to_text(Path::new("raftpool.toml")).unwrap();
        assert_eq!(text.lines().count(), example().lines().count());
    }

    #[test]
    fn invalid_values_are_rejected_with_their_key() {
        let assert_rejected = |node: NewNode, expected: &str| {
            let error = node.to_text(Path::new("raftpool.toml")).unwrap_err();
            let shown = format!("{:#}", anyhow::Error::from(error));
            assert!(shown.contains(expected), "{shown}");
        };
        let network = "moon".into();
        assert_rejected(NewNode { network, ..node() }, "invalid network `moon`");
        let pool_address = "xet:nonsense\"".into();
        assert_rejected(NewNode { pool_address, ..node() }, "pool.address");
        let id = 0;
        assert_rejected(NewNode { id, ..node() }, "node.id: must be at least 1");
        let daemons = Vec::new();
        assert_rejected(NewNode { daemons, ..node() }, "daemon.urls");
    }
}
