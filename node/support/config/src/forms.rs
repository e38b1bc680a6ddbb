//! Lenient deserializers, which accept a single value instead of a list, names in any letter case,
//! and surrounding whitespace.

use std::collections::BTreeMap;
use std::fmt::{self, Formatter};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use ipnet::IpNet;
use raftpool_ledger::text::trimmed;
use serde::Deserialize;
use serde::de::{
    self, DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, SeqAccess, Visitor,
};

/// A visitor that parses a string with a function, so that errors carry their position in the file.
struct StringParser<T> {
    expected: &'static str,
    parse: fn(&str) -> Result<T, String>,
}

impl<T> Clone for StringParser<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for StringParser<T> {}

impl<'de, T> Visitor<'de> for StringParser<T> {
    type Value = T;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.expected)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<T, E> {
        (self.parse)(trimmed(text)).map_err(E::custom)
    }
}

impl<'de, T> DeserializeSeed<'de> for StringParser<T> {
    type Value = T;

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> Result<T, D::Error> {
        value.deserialize_any(self)
    }
}

/// A visitor for a list of strings. A single string is accepted as a list of one or, with
/// `splits_on_commas`, as a comma-separated list.
struct List<T> {
    of: StringParser<T>,
    splits_on_commas: bool,
}

impl<T> List<T> {
    const fn of(of: StringParser<T>) -> Self {
        let splits_on_commas = true;
        Self { of, splits_on_commas }
    }
}

impl<'de, T> Visitor<'de> for List<T> {
    type Value = Vec<T>;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        write!(formatter, "an array in which each element is {}", self.of.expected)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Vec<T>, E> {
        if !self.splits_on_commas {
            return Ok(vec![self.of.visit_str(text)?]);
        }
        let parts = text.split(',');
        parts.map(|part| self.of.visit_str(part)).collect()
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<T>, A::Error> {
        let mut values = Vec::new();
        while let Some(value) = list.next_element_seed(self.of)? {
            values.push(value);
        }
        Ok(values)
    }
}

const ADDRESS: StringParser<SocketAddr> =
    StringParser { expected: "a listen address such as \"127.0.0.1:8000\"", parse: listen_address };

const URL: StringParser<String> = StringParser {
    expected: "a URL such as \"http://127.0.0.1:8080\"",
    parse: |text| Ok(with_scheme(text)),
};

const IP: StringParser<IpAddr> = StringParser {
    expected: "an IP address",
    parse: |text| {
        let no_ip =
            |_| format!("invalid IP address `{text}`: expected an address such as \"192.0.2.1\"");
        text.parse().map_err(no_ip)
    },
};

const NETWORK: StringParser<IpNet> = StringParser {
    expected: "a network such as \"10.0.0.0/8\", or an IP address",
    parse: |text| {
        if let Ok(ip) = text.parse::<IpAddr>() {
            return Ok(ip.into());
        }
        let network = text.parse::<IpNet>();
        network.map_err(|_| {
            format!("invalid network `{text}`: expected CIDR notation such as \"10.0.0.0/8\"")
        })
    },
};

const STRING: StringParser<String> =
    StringParser { expected: "a string", parse: |text| Ok(text.to_owned()) };

const HOST: StringParser<String> = StringParser {
    expected: "a host name or an IP address",
    parse: |text| Ok(host_of(text).to_owned()),
};

/// Deserializes a listen address.
pub fn address<'de, D: Deserializer<'de>>(value: D) -> Result<SocketAddr, D::Error> {
    value.deserialize_any(ADDRESS)
}

/// Deserializes a list of listen addresses.
pub fn addresses<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<SocketAddr>, D::Error> {
    value.deserialize_any(List::of(ADDRESS))
}

/// Deserializes the URL of a daemon or wallet. The scheme defaults to HTTP.
pub fn url<'de, D: Deserializer<'de>>(value: D) -> Result<String, D::Error> {
    value.deserialize_any(URL)
}

/// Deserializes a list of daemon URLs.
pub fn urls<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<String>, D::Error> {
    value.deserialize_any(List::of(URL))
}

/// Deserializes a list of networks. A bare IP address is a single-host network.
pub fn networks<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<IpNet>, D::Error> {
    value.deserialize_any(List::of(NETWORK))
}

/// Deserializes a list of strings.
pub fn texts<'de, D: Deserializer<'de>>(value: D) -> Result<Vec<String>, D::Error> {
    value.deserialize_any(List::of(STRING))
}

/// Deserializes a host name or IP address, stripping any scheme, port or trailing slash.
pub fn host<'de, D: Deserializer<'de>>(value: D) -> Result<Option<String>, D::Error> {
    value.deserialize_any(HOST).map(Some)
}

/// Deserializes a table of IP address lists.
pub fn ips_by_name<'de, D: Deserializer<'de>>(
    value: D,
) -> Result<BTreeMap<String, Vec<IpAddr>>, D::Error> {
    lists_by_name(value, || List::of(IP))
}

/// Deserializes a table of string lists. The strings may contain commas.
pub fn texts_by_name<'de, D: Deserializer<'de>>(
    value: D,
) -> Result<BTreeMap<String, Vec<String>>, D::Error> {
    lists_by_name(value, || List { of: STRING, splits_on_commas: false })
}

fn lists_by_name<'de, T, D: Deserializer<'de>>(
    value: D,
    list: fn() -> List<T>,
) -> Result<BTreeMap<String, Vec<T>>, D::Error> {
    value.deserialize_map(Lists(list))
}

struct Lists<T>(fn() -> List<T>);

impl<'de, T> Visitor<'de> for Lists<T> {
    type Value = BTreeMap<String, Vec<T>>;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("a table of arrays")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut table: A) -> Result<Self::Value, A::Error> {
        let mut lists = BTreeMap::new();
        while let Some(name) = table.next_key()? {
            lists.insert(name, table.next_value_seed((self.0)())?);
        }
        Ok(lists)
    }
}

impl<'de, T> DeserializeSeed<'de> for List<T> {
    type Value = Vec<T>;

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> Result<Vec<T>, D::Error> {
        value.deserialize_any(self)
    }
}

/// Deserializes an enum variant in any letter case.
pub fn case_insensitive<'de, D, T>(value: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    let text = String::deserialize(value)?;
    T::deserialize(name(&text).into_deserializer())
}

/// Like [`case_insensitive`], for an optional value.
pub fn optional_case_insensitive<'de, D, T>(value: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    case_insensitive(value).map(Some)
}

/// A duration that is written as a whole number of milliseconds.
pub mod milliseconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub fn deserialize<'de, D: Deserializer<'de>>(value: D) -> Result<Duration, D::Error> {
        u64::deserialize(value).map(Duration::from_millis)
    }

    /// Writes a default for the configuration reference.
    pub fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
    }
}

/// Normalizes a name by trimming and lowercasing it.
pub fn name(text: &str) -> String {
    trimmed(text).to_lowercase()
}

/// Parses a listen address. "localhost" is the only accepted host name, because it always resolves
/// the same way.
pub fn listen_address(text: &str) -> Result<SocketAddr, String> {
    if let Ok(address) = text.parse() {
        return Ok(address);
    }
    let (host, port) = text.rsplit_once(':').unwrap_or(("", text));
    match (host, port.parse::<u16>()) {
        (host, Ok(port)) if host.eq_ignore_ascii_case("localhost") => {
            Ok((Ipv4Addr::LOCALHOST, port).into())
        }
        (_, Ok(port)) => Err(format!(
            "listen address `{text}` has no IP address: use \"0.0.0.0:{port}\" for all \
             interfaces, or \"127.0.0.1:{port}\" for local connections only"
        )),
        (_, Err(_)) => Err(format!(
            "invalid listen address `{text}`: expected an IP address and port, such as \
             \"127.0.0.1:8000\""
        )),
    }
}

/// Strips the scheme, port and trailing slash that users tend to copy along with a host.
fn host_of(text: &str) -> &str {
    let after_scheme = text.split_once("://").map_or(text, |(_, rest)| rest);
    let host = after_scheme.trim_end_matches('/');
    if let Some((address, _)) = host.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        return address;
    }
    match host.split_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => host,
    }
}

fn with_scheme(text: &str) -> String {
    if text.contains("://") { text.to_owned() } else { format!("http://{text}") }
}
