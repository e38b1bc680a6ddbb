//! The `[public]` section: information about this node and the pool that is shown to everyone.

use std::net::Ipv6Addr;

use anyhow::{Context, ensure};
use raftpool_adapter::Explorer;
use raftpool_api::input::trimmed;
use raftpool_config::{forms, require};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Config, ConfigError, environment};

/// Maximum length of a name or URL in this section.
const TEXT_BYTES_MAX: usize = 256;

/// `[public]`: every value is public.
#[derive(Debug, Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PublicSection {
    /// Display name of the pool. Use the same value on every node.
    pub pool_name: Option<String>,
    /// Display name of this node.
    pub node_name: Option<String>,
    /// Location of this node, shown to help miners choose a server.
    pub region: Option<String>,
    /// Public base URL of this node's API. The site uses it to fail over to this node when the node
    /// that served the page goes down.
    pub api_url: Option<String>,
    /// URL of the pool's main site, which miners' signed messages may name. A mining-only node
    /// refers visitors to it for accounts and settings, or by default to another node's `api_url`.
    pub main_site_url: Option<String>,
    /// Host name or IP address at which miners reach this node. Defaults to the listen address,
    /// unless that is a wildcard address. Give each node of a cluster its own, so that the site can
    /// offer backups.
    #[serde(deserialize_with = "forms::host")]
    pub miner_host: Option<String>,
    /// `HOST:PORT` of a load balancer, or a `HOST` that leads to all nodes at their own ports. The
    /// site offers it to miners first, with the nodes as backups. Defaults to the coin's name in
    /// `dns.zone`. Use the same value on every node. Other coins inherit it only if it has no port.
    #[schemars(with = "Option<String>")]
    pub pool_endpoint: Option<PoolEndpoint>,
    /// URL for contacting the pool's operator.
    pub contact_url: Option<String>,
    /// Whether to link to the network's public block explorer if no explorer URL is set. Enabled by
    /// default.
    pub default_explorer: Option<bool>,
    /// Block explorer URL for a block. `{hash}` is replaced with the block hash.
    pub explorer_block_url: Option<String>,
    /// Block explorer URL for a transaction. `{hash}` is replaced with the transaction hash.
    pub explorer_transaction_url: Option<String>,
    /// Block explorer URL for an address. `{address}` is replaced with the address.
    pub explorer_address_url: Option<String>,
    /// The pool ids of the Miningcore-compatible API. `/api/pools` lists the first; the others are
    /// aliases of it. If the list is empty, the id is the coin's name: "xelis".
    pub miningcore_pool_ids: Vec<String>,
}

/// The value of `public.pool_endpoint`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct PoolEndpoint {
    /// A host name, or an IP address without brackets.
    pub host: String,
    pub port: Option<u16>,
}

impl TryFrom<String> for PoolEndpoint {
    type Error = String;

    /// The host becomes part of the commands that miners run, so it has no other characters.
    fn try_from(input: String) -> Result<Self, String> {
        let text = trimmed(&input).to_lowercase();
        let address = text.split_once("://").map_or(&*text, |(_, rest)| rest).trim_end_matches('/');
        let is_ipv6 = |host: &str| host.trim_matches(['[', ']']).parse::<Ipv6Addr>().is_ok();
        let (host, port) = match address.rsplit_once(':') {
            Some((host, port)) if !is_ipv6(address) => (host, Some(port)),
            _ => (address, None),
        };
        let host = host.trim_matches(['[', ']']).trim_end_matches('.');
        let is_label = |label: &str| {
            label.starts_with(|it: char| it.is_ascii_alphanumeric())
                && label.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-')
        };
        let is_host =
            is_ipv6(host) || host.len() <= TEXT_BYTES_MAX && host.split('.').all(is_label);
        match port.map(str::parse::<u16>).transpose() {
            Ok(port) if is_host && port != Some(0) => Ok(Self { host: host.to_owned(), port }),
            _ => Err(format!(
                "invalid address `{input}`: expected a host with an optional port, such as \
                 \"mine.pool.example:5077\""
            )),
        }
    }
}

impl PublicSection {
    /// Fills in a coin's section with the keys of `[public]` that are not specific to a coin.
    pub(crate) fn inheriting(self, node: &Self) -> Self {
        let node = node.clone();
        Self {
            pool_name: self.pool_name.or(node.pool_name),
            node_name: node.node_name,
            region: node.region,
            api_url: node.api_url,
            main_site_url: self.main_site_url.or(node.main_site_url),
            miner_host: self.miner_host.or(node.miner_host),
            pool_endpoint: self.pool_endpoint.or(node.pool_endpoint.filter(|it| it.port.is_none())),
            contact_url: self.contact_url.or(node.contact_url),
            default_explorer: self.default_explorer.or(node.default_explorer),
            ..self
        }
    }

    /// Links to `explorer`, unless the operator has declined it or chosen another one.
    pub(super) fn default_to(&mut self, explorer: Explorer) {
        let mut urls = [
            (&mut self.explorer_block_url, Some(explorer.block_path)),
            (&mut self.explorer_transaction_url, Some(explorer.transaction_path)),
            (&mut self.explorer_address_url, explorer.address_path),
        ];
        if self.default_explorer == Some(false) || urls.iter().any(|(url, _)| url.is_some()) {
            return;
        }
        for (url, path) in &mut urls {
            **url = path.map(|path| format!("{}{path}", explorer.origin));
        }
    }

    pub(super) fn check(&self) -> Result<(), ConfigError> {
        let texts = [
            ("public.pool_name", &self.pool_name),
            ("public.node_name", &self.node_name),
            ("public.region", &self.region),
            ("public.miner_host", &self.miner_host),
        ];
        for (key, text) in texts {
            let Some(text) = text else { continue };
            require(
                (1..=TEXT_BYTES_MAX).contains(&text.len()) && !text.chars().any(char::is_control),
                key,
                format!("must be a single line of 1 to {TEXT_BYTES_MAX} bytes"),
            )?;
        }
        let urls = [
            ("public.api_url", &self.api_url, None),
            ("public.main_site_url", &self.main_site_url, None),
            ("public.contact_url", &self.contact_url, None),
            ("public.explorer_block_url", &self.explorer_block_url, Some("{hash}")),
            ("public.explorer_transaction_url", &self.explorer_transaction_url, Some("{hash}")),
            ("public.explorer_address_url", &self.explorer_address_url, Some("{address}")),
        ];
        for (key, url, placeholder) in urls {
            if let Some(url) = url {
                check_url(key, url, placeholder)?;
            }
        }
        for id in &self.miningcore_pool_ids {
            let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
            require(
                (1..=TEXT_BYTES_MAX).contains(&id.len()) && id.bytes().all(is_allowed),
                "public.miningcore_pool_ids",
                format!("each id must have 1 to {TEXT_BYTES_MAX} letters, digits or any of -_."),
            )?;
        }
        Ok(())
    }
}

impl Config {
    /// Adds `public.miner_host` to `text`, a version of this file that lacks it, and keeps the
    /// comments. Fails if the file writes the section in a form that cannot be extended.
    pub fn text_with_miner_host(&self, text: &str, host: &str) -> anyhow::Result<String> {
        let key = format!("miner_host = {}\n", toml::Value::from(host));
        let mut lines = Vec::from_iter(text.split_inclusive('\n'));
        let is_header = |line: &&str| line.split('#').next().map(str::trim) == Some("[public]");
        match lines.iter().position(is_header) {
            Some(header) => lines.insert(header + 1, &key),
            None => lines.extend(["\n[public]\n", key.as_str()]),
        }
        let text = lines.concat();
        let advice = || format!("cannot add public.miner_host: set it in {}", self.file.display());
        let edited = Self::parse_without_secrets(&self.file, &text, environment()?);
        ensure!(edited.with_context(advice)?.raw.public.miner_host.is_some(), advice());
        Ok(text)
    }
}

/// Validates a URL. An invalid one would be a dead link on the site or weaken its Content Security
/// Policy.
pub(super) fn check_url(
    key: &'static str,
    url: &str,
    placeholder: Option<&str>,
) -> Result<(), ConfigError> {
    let rest =
        ["https://", "http://", "mailto:"].iter().find_map(|scheme| url.strip_prefix(scheme));
    let is_plain = url.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"'<>;,".contains(&byte));
    let is_link = rest.is_some_and(|rest| !rest.is_empty()) && is_plain;
    require(
        is_link && url.len() <= TEXT_BYTES_MAX,
        key,
        format!("invalid URL `{url}`: expected a URL such as \"https://pool.example\""),
    )?;
    if key == "public.api_url" {
        require(
            url.starts_with("http") && !url.ends_with('/'),
            key,
            format!("`{url}` must start with https:// or http:// and must not end with a slash"),
        )?;
    }
    match placeholder {
        Some(placeholder) => {
            require(url.contains(placeholder), key, format!("`{url}` must contain {placeholder}"))
        }
        None => Ok(()),
    }
}
