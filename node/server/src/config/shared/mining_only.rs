//! The part of a node's configuration that a mining-only node inherits (guarantee P16).

use std::collections::BTreeMap;
use std::path::Path;

use raftpool_raft::certificates::self_signed;
use reqwest::Url;
use toml::{Table, Value};

use super::SharedConfig;
use super::table::{dotted, get, read_table, remove, set};
use crate::config::environment;

/// The keys that are inherited, by section, also under `[coins.NAME]`. Any other is withheld.
const INHERITED: [(&str, &[&str]); 13] = [
    ("pool", &["coin", "network", "address"]),
    ("node", &["drain_wait_ms", "drain_over_ms", "stop_wait_ms", "stop_over_ms"]),
    ("cluster", &["heartbeat_ms", "election_timeout_ms"]),
    ("storage", &["snapshot_entries", "snapshot_bytes", "log_entries_kept", "sync_stall_ms"]),
    ("daemon", &["peers_needed", "stall_timeout_ms", "template_poll_ms", "timeout_ms"]),
    ("options", &["randomx_mode"]),
    (
        "stratum",
        &[
            "listen",
            "connections_max",
            "connections_per_ip_max",
            "connections_per_network_max",
            "connects_per_minute_per_ip_max",
            "grace_heights",
            "maximum_difficulty",
            "minimum_difficulty",
            "rental_minimum_difficulty",
            "reserve_for_known_percent",
            "share_interval_max_ms",
            "starting_difficulty",
            "target_share_interval_ms",
            "unverified_shares_per_ip_max",
            "verification",
            "verifier_threads",
        ],
    ),
    (
        "stratum.listener",
        &[
            "address",
            "default_scheme",
            "dialect",
            "difficulty_after_dot",
            "encryption",
            "proxied_from",
            "starting_difficulty",
        ],
    ),
    ("stratum.bans", &["duration_ms", "invalid_percent", "shares_min", "window_ms"]),
    (
        "api",
        &[
            "listen",
            "cors_origins",
            "event_streams_max",
            "event_streams_per_ip_max",
            "requests_per_minute_per_ip_max",
        ],
    ),
    ("health", &["listen"]),
    (
        "public",
        &[
            "pool_name",
            "contact_url",
            "default_explorer",
            "explorer_address_url",
            "explorer_block_url",
            "explorer_transaction_url",
            "miningcore_pool_ids",
        ],
    ),
    ("log", &["filter", "format"]),
];

impl SharedConfig {
    /// Reads what a mining-only node needs of a member's configuration. No file that it names is read.
    pub fn for_mining_node(file: &Path) -> anyhow::Result<Self> {
        let own = read_table(file, environment()?)?;
        let mut files = BTreeMap::new();
        let has_https = get(&own, "api", "tls").is_some();
        let mut table = inherit_coin(&own, "", has_https, &mut files)?;
        for (name, coin) in own.get("coins").and_then(Value::as_table).into_iter().flatten() {
            if let Value::Table(coin) = coin {
                let coin = inherit_coin(coin, &dotted("coins", name), has_https, &mut files)?;
                set(&mut table, "coins", name, coin);
            }
        }
        // Without the site's certificate, that listener would serve plain HTTP on the HTTPS port.
        if has_https {
            remove(&mut table, "api", "listen");
        }
        let sites = [("public", "main_site_url"), ("accounts", "url"), ("public", "api_url")];
        if let Some(url) = sites.into_iter().find_map(|(section, key)| get(&own, section, key)) {
            set(&mut table, "public", "main_site_url", url.clone());
        }
        Self { text: toml::to_string(&table)?, files, is_mining_only: true }.checked()
    }
}

/// Returns the inherited keys of the sections below `prefix`, with a daemon on the new host and, if
/// the coin has TLS with its own certificate or the site's, with a new one, which is added to `files`.
fn inherit_coin(
    own: &Table,
    prefix: &str,
    has_https: bool,
    files: &mut BTreeMap<String, String>,
) -> anyhow::Result<Table> {
    let mut table = inherit(own, "");
    set(&mut table, "daemon", "urls", vec![local_daemon_url(own)]);
    if has_https || get(own, "stratum", "tls").is_some() {
        let (certificate, key) = self_signed("raftpool")?;
        let mut tls = Table::new();
        for (name, content) in [("certificate", certificate), ("key", key)] {
            let key = dotted(prefix, &dotted("stratum.tls", name));
            tls.insert(name.to_owned(), format!("{}.pem", key.replace('.', "-")).into());
            files.insert(key, hex::encode(content));
        }
        set(&mut table, "stratum", "tls", tls);
    }
    Ok(table)
}

/// Returns the [`INHERITED`] keys of `section` and its subsections.
fn inherit(own: &Table, section: &str) -> Table {
    let keys_of = |section: &str| INHERITED.iter().find(|row| row.0 == section).map(|row| row.1);
    let inherit_value = |(name, value): (&String, &Value)| {
        let inner = dotted(section, name);
        let of_table = |value: &Value| Some(Value::Table(inherit(value.as_table()?, &inner)));
        let value = match (keys_of(&inner), value) {
            (Some(_), Value::Array(tables)) => {
                Value::Array(tables.iter().filter_map(of_table).collect())
            }
            (Some(_), table) => of_table(table)?,
            (None, _) => keys_of(section)?.contains(&name.as_str()).then(|| value.clone())?,
        };
        Some((name.clone(), value))
    };
    own.iter().filter_map(inherit_value).collect()
}

/// Keeps only the port of the first daemon, because any other part of its URL can be a credential.
fn local_daemon_url(own: &Table) -> String {
    let urls = get(own, "daemon", "urls");
    let first = urls.and_then(|urls| urls.get(0).unwrap_or(urls).as_str());
    let first = first.and_then(|text| text.split([',', ' ']).next());
    let port = first.and_then(|text| Url::parse(text).ok()?.port());
    port.map_or_else(|| "http://127.0.0.1".to_owned(), |port| format!("http://127.0.0.1:{port}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::HostConfig;

    /// Every secret has the word `SECRET`, and no file that it names exists.
    const MEMBER: &str = r#"
        pool = { network = "mainnet", address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz" }
        node = { id = 1, data_directory = "SECRET", drain_wait_ms = 7 }
        cluster = { address = "first:5078", certificates = "SECRET", election_timeout_ms = 900 }
        daemon = { urls = ["https://pool:SECRET@SECRET.example:8443/SECRET"], timeout_ms = 70 }
        wallet = { url = "http://SECRET:8081", username = "SECRET", password_file = "SECRET" }
        options = { daemon_username = "SECRET", daemon_password_file = "SECRET" }
        accounts = { key_file = "SECRET", url = "https://pool.example" }
        api = { listen = "0.0.0.0:443", tls = { certificate = "SECRET", key = "SECRET" } }
        backup = { directory = "SECRET", copy_command = ["SECRET"], remote.key_id = "SECRET" }
        archive.remote = { key_id = "SECRET", secret_key_file = "SECRET" }
        gateways.stripe.secret_file = "SECRET"
        notifications.sms.gateway = { url = "https://SECRET", headers.token = "SECRET" }
        price.source = [{ url = "https://price.example/?key=SECRET", pointer = "/usd" }]
        public = { pool_name = "Example", node_name = "SECRET", new_key = "SECRET" }
        new_section.key = "SECRET"
        [stratum]
        tls = { certificate = "SECRET", key = "SECRET" }
        bans.invalid_percent = 40
        listener = [{ address = "0.0.0.0:5079", dialect = "xatum", new_key = "SECRET" }]
    "#;

    #[test]
    fn mining_only_node_inherits_its_listeners_but_no_secret_or_unknown_key() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("first.toml");
        std::fs::write(&file, MEMBER).unwrap();
        let shared = SharedConfig::for_mining_node(&file).unwrap();
        assert!(!shared.text.to_uppercase().contains("SECRET"), "{}", shared.text);

        let mut host = HostConfig::empty(&directory.path().join("second.toml"));
        host.set_address("second:5078");
        host.set("wallet", "url", "http://127.0.0.1:8081");
        let member = shared.for_host(&host, 2, &[]).unwrap();
        let raw = &member.config.raw;
        assert!(raw.wallet.is_none() && raw.accounts.is_none() && raw.api.tls.is_none());
        assert!(!member.text.contains(":443"), "{}", member.text);
        assert_eq!(raw.daemon.urls, ["http://127.0.0.1:8443"]);
        assert_eq!((raw.daemon.timeout_ms, raw.node.drain_wait_ms), (70, 7));
        assert_eq!(raw.cluster.as_ref().unwrap().election_timeout_ms, 900);
        assert_eq!(raw.public.main_site_url.as_deref(), Some("https://pool.example"));
        assert_eq!(raw.stratum.listener.len(), 1);
        assert!(member.text.contains("invalid_percent = 40"), "{}", member.text);
        let tls = raw.stratum.tls.as_ref().unwrap();
        assert_eq!(Vec::from_iter(member.files.keys()), [&tls.certificate, &tls.key]);

        let own_certificate = "tls = { certificate = \"SECRET\", key = \"SECRET\" }\n";
        std::fs::write(&file, MEMBER.replace(own_certificate, "")).unwrap();
        assert_eq!(SharedConfig::for_mining_node(&file).unwrap().files.len(), 2);
    }
}
