//! The IP networks that can be banned.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::str::FromStr;

/// Bits that precede the IPv4 address in an IPv4-mapped IPv6 address.
const MAPPED_BITS: u8 = 96;

/// An IPv4 network from /16 to /32, or an IPv6 network from /32 to /64.
///
/// A wider network is almost certainly a typo. A narrower IPv6 network would be useless, because a
/// host can choose any address in its /64.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct IpNetwork {
    first: IpAddr,
    length: u8,
}

impl IpNetwork {
    /// Returns every bannable network that contains `ip`, widest first.
    pub fn containing(ip: IpAddr) -> impl Iterator<Item = Self> {
        let ip = ip.to_canonical();
        prefix_lengths(ip).map(move |length| Self::masked(ip, length))
    }

    /// Returns whether the network contains `ip`.
    pub fn contains(self, ip: IpAddr) -> bool {
        let ip = ip.to_canonical();
        ip.is_ipv4() == self.first.is_ipv4() && Self::masked(ip, self.length) == self
    }

    /// Returns the network's first address.
    pub fn first(self) -> IpAddr {
        self.first
    }

    /// `length` must be one of the address's [`prefix_lengths`].
    fn masked(ip: IpAddr, length: u8) -> Self {
        let first = match ip {
            IpAddr::V4(ip) => Ipv4Addr::from(u32::from(ip) & (u32::MAX << (32 - length))).into(),
            IpAddr::V6(ip) => Ipv6Addr::from(u128::from(ip) & (u128::MAX << (128 - length))).into(),
        };
        Self { first, length }
    }
}

fn prefix_lengths(ip: IpAddr) -> RangeInclusive<u8> {
    match ip {
        IpAddr::V4(_) => 16..=32,
        IpAddr::V6(_) => 32..=64,
    }
}

/// Parses an IP address as it appears in lists and logs: bare, in brackets, or with a port.
pub fn parse_ip(text: &str) -> Option<IpAddr> {
    let in_brackets = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
    let alone: Option<IpAddr> = in_brackets.unwrap_or(text).parse().ok();
    let ip = alone.or_else(|| Some(text.parse::<SocketAddr>().ok()?.ip()));
    ip.map(|ip| ip.to_canonical())
}

impl FromStr for IpNetwork {
    type Err = String;

    /// Accepts CIDR notation, or a single address, which stands for the narrowest network.
    fn from_str(text: &str) -> Result<Self, String> {
        let malformed = || "expected an IP address, or a network such as 203.0.113.0/24".to_owned();
        let (host, length) = match text.split_once('/') {
            Some((host, length)) => (host, Some(length)),
            None => (text, None),
        };
        let ip = parse_ip(host.trim()).ok_or_else(malformed)?;
        let (widest, narrowest) = prefix_lengths(ip).into_inner();
        let mut length = match length {
            Some(length) => length.trim().parse::<u8>().map_err(|_| malformed())?,
            None => return Ok(Self::masked(ip, narrowest)),
        };
        let is_mapped = ip.is_ipv4() && host.matches(':').count() > 1;
        if is_mapped {
            length = length.saturating_sub(MAPPED_BITS);
        }
        let family = if ip.is_ipv4() { "IPv4" } else { "IPv6" };
        let problem = if length < widest {
            "too wide"
        } else if length > narrowest {
            "too narrow"
        } else {
            return Ok(Self::masked(ip, length));
        };
        Err(format!("{problem}: expected an {family} prefix from /{widest} to /{narrowest}"))
    }
}

impl fmt::Display for IpNetwork {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.first, self.length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_notations_are_canonicalized() {
        for (typed, canonical) in [
            ("203.0.113.7", "203.0.113.7/32"),
            (" 203.0.113.7:51000 ", "203.0.113.7/32"),
            ("203.0.113.7 / 24", "203.0.113.0/24"),
            ("203.0.113.7/16", "203.0.0.0/16"),
            ("::ffff:203.0.113.7", "203.0.113.7/32"),
            ("::ffff:203.0.113.7/120", "203.0.113.0/24"),
            ("2001:DB8:0:1::7", "2001:db8:0:1::/64"),
            ("[2001:db8::1]", "2001:db8::/64"),
            ("[2001:db8::1]:51000", "2001:db8::/64"),
            ("2001:db8:1:2::/48", "2001:db8:1::/48"),
        ] {
            let network: IpNetwork = typed.parse().unwrap();
            assert_eq!(network.to_string(), canonical);
            assert_eq!(canonical.parse::<IpNetwork>(), Ok(network));
        }
    }

    #[test]
    fn invalid_network_is_rejected_with_cause() {
        for (typed, cause) in [
            ("0.0.0.0/0", "too wide"),
            ("203.0.113.0/15", "too wide"),
            ("2001:db8::/31", "too wide"),
            ("::ffff:0.0.0.0/96", "too wide"),
            ("::ffff:203.0.113.0/24", "too wide"),
            ("203.0.113.7/33", "too narrow"),
            ("2001:db8::1/128", "too narrow"),
            ("203.0.113", "expected an IP address"),
            ("203.0.113.7/", "expected an IP address"),
            ("xel:vs3mfy", "expected an IP address"),
        ] {
            let error = typed.parse::<IpNetwork>().unwrap_err();
            assert!(error.starts_with(cause), "{typed}: {error}");
        }
    }
}
