//! Tells the operator which records the parent zone needs for a new host.

use super::announcement::own_addresses;
use crate::config::Config;
use crate::host::addresses::is_own;

/// Describes the records that make this host a name server. Returns `None` without `[dns]`.
pub async fn delegation_advice(config: &Config) -> Option<String> {
    let section = config.raw.dns.as_ref()?;
    let miner_host = config.raw.public.miner_host.as_deref();
    let addresses = own_addresses(section, config.raw.node.id, miner_host).await;
    let mut records = Vec::new();
    // Any other address may be that of a lost host.
    for ip in addresses.into_iter().flatten().filter(|ip| is_own(*ip)) {
        let kind = if ip.is_ipv4() { "A" } else { "AAAA" };
        records.push(format!("NAME {kind} {ip}"));
    }
    if records.is_empty() {
        records.push("NAME A PUBLIC_IP_OF_THIS_HOST".to_owned());
    }
    Some(format!(
        "unless the parent zone of {} already delegates to this host, set these records there for \
         a NAME that has no running host ({}):\n  {}",
        section.zone,
        section.name_servers.join(", "),
        records.join("\n  ")
    ))
}
