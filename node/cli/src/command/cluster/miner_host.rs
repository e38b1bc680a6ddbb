//! The `--miner-host` option of `cluster invite` and `cluster join`.
//!
//! It has no default. The address that the other nodes use may be private, or deliberately hidden
//! behind a load balancer, and the site would publish it.

use std::net::IpAddr;

use anyhow::bail;
use raftpool_api::input::trimmed;
use raftpool_server::config::Config;
use raftpool_server::host::addresses::is_private;

use crate::contract::UsageError;

const NAME_BYTES_MAX: usize = 253;
/// Top-level names that public DNS never resolves.
const LOCAL_SUFFIXES: [&str; 5] = [".localhost", ".local", ".internal", ".lan", ".home.arpa"];

/// Parses a host name or an IP address.
pub(super) fn parse(input: &str) -> Result<String, String> {
    let host = trimmed(input);
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-')
    };
    match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(ip) if ip.is_unspecified() => {
            Err("miners cannot connect to it; use this host's public name or IP address".into())
        }
        Ok(ip) => Ok(ip.to_string()),
        Err(_) if host.len() <= NAME_BYTES_MAX && host.split('.').all(is_label) => {
            Ok(host.to_lowercase())
        }
        Err(_) => Err("expected a host name or an IP address, without a port".into()),
    }
}

/// Adds the option to `new_text`, the file of a node that stops being standalone. A member's file is
/// never rewritten.
pub(super) fn add_to(
    new_text: Option<String>,
    config: &Config,
    host: Option<&str>,
) -> anyhow::Result<Option<String>> {
    match (host, config.raw.public.miner_host.as_deref(), new_text) {
        (None, _, text) => Ok(text),
        (Some(host), Some(configured), text) if host.eq_ignore_ascii_case(configured) => Ok(text),
        (Some(host), None, Some(text)) => config.text_with_miner_host(&text, host).map(Some),
        (Some(host), ..) => bail!(UsageError(format!(
            "cannot use --miner-host {host}: set `miner_host` in [public] in {}, and restart the node",
            config.file.display()
        ))),
    }
}

/// Warns if the site cannot offer the node to miners on the internet. `option` is the name that was
/// added to the file after `config` was read.
pub(super) fn warn_if_unreachable(config: &Config, option: Option<&str>) {
    let public = &config.raw.public;
    let problem = match option.or(public.miner_host.as_deref()) {
        Some(host) if is_local(host) => format!("miners on the internet cannot reach {host}"),
        None if public.api_url.is_none() => {
            "this node has no public name, so the site cannot offer it as a backup".to_owned()
        }
        _ => return,
    };
    eprintln!(
        "warning: {problem}; set `miner_host` in [public] in {}, and restart the node",
        config.file.display()
    );
}

fn is_local(host: &str) -> bool {
    match host.parse() {
        Ok(ip) => is_private(ip),
        Err(_) => !host.contains('.') || LOCAL_SUFFIXES.iter().any(|it| host.ends_with(it)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_host_that_miners_could_enter_is_accepted() {
        assert_eq!(parse(" EU-1.pool.example ").unwrap(), "eu-1.pool.example");
        assert_eq!(parse("[2001:db8::1]").unwrap(), "2001:db8::1");
        for input in ["", "0.0.0.0", "::", "pool.example:5077", "https://pool.example", "a b"] {
            assert!(parse(input).is_err(), "{input}");
        }
    }

    #[test]
    fn private_and_loopback_hosts_are_recognized() {
        let ips = ["127.0.0.1", "10.0.0.2", "172.16.0.1", "100.64.0.1", "::1", "fd00::2"];
        for host in ips.into_iter().chain(["localhost", "node-2", "node-2.internal"]) {
            assert!(is_local(host), "{host}");
        }
        for host in ["203.0.113.7", "100.128.0.1", "2001:db8::1", "node-2.pool.example"] {
            assert!(!is_local(host), "{host}");
        }
    }
}
