//! Lists a node's listen addresses and checks them for conflicts.

use std::net::SocketAddr;

use super::ConfigError;
use super::sections::RawConfig;

impl RawConfig {
    /// Returns every listen address with its configuration key.
    pub fn listening(&self) -> Vec<(String, SocketAddr)> {
        let usual = self.stratum.listen.iter();
        let mut listening: Vec<_> = usual.map(|one| ("stratum.listen", *one)).collect();
        let special = self.stratum.listener.iter();
        listening.extend(special.map(|one| ("stratum.listener.address", one.address)));
        listening.push(("api.listen", self.api.listen));
        let also = self.api.listen_also.iter();
        listening.extend(also.map(|one| ("api.additional_listen", *one)));
        listening.extend(self.health.listen.map(|one| ("health.listen", one)));
        let panel = self.panel.as_ref();
        listening.extend(panel.map(|panel| ("panel.listen", panel.listen)));
        let cluster = self.cluster.as_ref();
        listening.extend(cluster.map(|cluster| ("cluster.listen", cluster.listen)));
        let dns = self.dns.as_ref();
        listening.extend(dns.map(|dns| ("dns.listen", dns.listen)));
        let named = listening.into_iter().map(|(key, one)| (key.to_owned(), one));
        let mut listening: Vec<_> = named.collect();
        for (name, coin) in &self.coins {
            let usual = format!("coins.{name}.stratum.listen");
            listening.extend(coin.stratum.listen.iter().map(|one| (usual.clone(), *one)));
            let key = format!("coins.{name}.stratum.listener.address");
            let special = coin.stratum.listener.iter();
            listening.extend(special.map(|one| (key.clone(), one.address)));
        }
        listening
    }

    /// Fails if two listeners would bind the same port.
    pub(super) fn check_listening(&self) -> Result<(), ConfigError> {
        let listening = self.listening();
        for (place, (key, address)) in listening.iter().enumerate() {
            let before = &listening[..place];
            if let Some((other, taken)) = before.iter().find(|(_, one)| overlap(*one, *address)) {
                let problem =
                    format!("{address} conflicts with {other} ({taken}); use a different port");
                return Err(ConfigError::value(key, problem));
            }
        }
        Ok(())
    }
}

fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    // Whether the IPv6 wildcard also binds IPv4 depends on the system, so such a conflict is
    // detected only at startup.
    let is_same_family = one.is_ipv4() == other.is_ipv4();
    let is_for_all = one.ip().is_unspecified() || other.ip().is_unspecified();
    one.port() != 0
        && one.port() == other.port()
        && is_same_family
        && (is_for_all || one.ip() == other.ip())
}
