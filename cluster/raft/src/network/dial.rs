//! Resolves a peer's address and opens a TCP connection to it.
//!
//! An address is either `HOST:PORT`, where the host may be a name with A or AAAA records, or a
//! service name such as `_raftpool._tcp.node-2.pool.example`, whose SRV records give the host and
//! port. Names are resolved for every connection, so a node that moves is found again.
//!
//! A name in the hosts file is never looked up in DNS. Results from DNS and the hosts file are cached for only two seconds. This includes negative
//! responses, which zones may allow to be cached for an hour. While a name does not resolve, the
//! last address that accepted a connection is used.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use hickory_resolver::config::ResolverConfig;
use hickory_resolver::net::NetError;
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::proto::op::Query;
use hickory_resolver::proto::rr::{Name, RData, RecordType};
use hickory_resolver::{Hosts, TokioResolver};
use parking_lot::Mutex;
use socket2::SockRef;
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::Instant;

use super::{Connection, Transport};

const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout of the TCP handshake with one IP address. It outlasts a lost packet at any distance.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);
/// The most that waits unsent in the kernel. Beyond it, a write completes only when the peer has
/// acknowledged earlier bytes, which shows that a transfer advances.
const UNSENT_BYTES_MAX: u32 = 32 << 10;
/// How long DNS responses and the host's resolver files are cached. Connections are made in bursts,
/// which then share one lookup.
const CACHE_TTL: Duration = Duration::from_secs(2);

/// A peer's address as operators configure it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerAddress {
    host: String,
    /// `None` for a service name.
    port: Option<u16>,
}

/// A string that is not a valid peer address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid address `{text}`: expected a host and port (`node-2.pool.example:5078`) or a service \
     name (`_raftpool._tcp.node-2.pool.example`)"
)]
pub struct InvalidAddress {
    text: String,
}

impl FromStr for PeerAddress {
    type Err = InvalidAddress;

    fn from_str(text: &str) -> Result<Self, InvalidAddress> {
        let invalid = || InvalidAddress { text: text.to_owned() };
        let is_name = |host: &str| {
            !host.is_empty()
                && host.len() <= 253
                && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte))
        };
        if text.starts_with('_') && !text.contains(':') {
            let host = text.to_owned();
            let is_service = is_name(&host) && host.contains("._tcp.");
            return is_service.then_some(Self { host, port: None }).ok_or_else(invalid);
        }
        let (host, port) = text.rsplit_once(':').ok_or_else(invalid)?;
        let port = Some(port.parse().map_err(|_| invalid())?);
        let host = match host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
            Some(address) if address.parse::<Ipv6Addr>().is_ok() => address,
            Some(_) => return Err(invalid()),
            None if is_name(host) => host,
            None => return Err(invalid()),
        };
        let host = host.to_owned();
        Ok(Self { host, port })
    }
}

/// An error in connecting to a peer.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DialError {
    #[error(transparent)]
    Address(#[from] InvalidAddress),
    #[error("cannot resolve `{name}`")]
    Resolve {
        name: String,
        #[source]
        source: NetError,
    },
    #[error("cannot resolve `{name}`: no response within {} ms", RESOLVE_TIMEOUT.as_millis())]
    ResolveTimeout { name: String },
    #[error("`{name}` has no address")]
    NoAddress { name: String },
    #[error("cannot connect to {address}")]
    Connect {
        address: String,
        #[source]
        source: io::Error,
    },
}

/// A peer's address could not be resolved.
#[derive(Debug, thiserror::Error)]
#[error("cannot resolve {address}")]
pub struct ResolvePeerError {
    address: String,
    #[source]
    source: Box<DialError>,
}

/// Resolves a peer's address as a node would, using the system's name servers and hosts file.
///
/// # Errors
///
/// Fails if the address is invalid or resolves to nothing.
pub async fn resolve_peer(address: &str) -> Result<Vec<SocketAddr>, ResolvePeerError> {
    let unknown =
        |source| ResolvePeerError { address: address.to_owned(), source: Box::new(source) };
    let dialer = Dialer::new(None)
        .map_err(|source| unknown(DialError::Resolve { name: address.to_owned(), source }))?;
    let found = dialer.resolve(address).await.map_err(unknown)?;
    if found.is_empty() {
        Err(unknown(DialError::NoAddress { name: address.to_owned() }))
    } else {
        Ok(found)
    }
}

/// The sources of addresses. hickory can read the hosts file itself, but then still waits for the
/// name server's response for the other address family.
#[derive(Clone)]
struct Resolver {
    hosts: Arc<Hosts>,
    dns: TokioResolver,
}

/// Creates a resolver from the current contents of the host's resolver files.
type ResolverFactory = Box<dyn Fn() -> Result<Resolver, NetError> + Send + Sync>;

/// Opens TCP connections to peers.
pub(crate) struct Dialer {
    create_resolver: ResolverFactory,
    /// The resolver and its creation time. A resolver reads the host's files only once and caches
    /// responses for their full TTL, so it is replaced periodically.
    resolver: Mutex<(Resolver, Instant)>,
    /// The last address that accepted a connection, by name, as a fallback when resolution fails.
    /// This is safe because the peer must still authenticate.
    last_connected: Mutex<HashMap<String, SocketAddr>>,
    connect_from: Option<IpAddr>,
    pub(crate) transport: Option<Arc<dyn Transport>>,
}

impl Dialer {
    /// Creates a dialer that uses the system's name servers and hosts file. Without name servers,
    /// only the hosts file and IP addresses work.
    pub(crate) fn new(connect_from: Option<IpAddr>) -> Result<Self, NetError> {
        if let Err(error) = TokioResolver::builder_tokio() {
            tracing::warn!(%error, "no name servers are configured; using only the hosts file");
        }
        let system_resolver = || {
            let builder = TokioResolver::builder_tokio().unwrap_or_else(|_| {
                let config = ResolverConfig::from_parts(None, Vec::new(), Vec::new());
                TokioResolver::builder_with_config(config, TokioRuntimeProvider::default())
            });
            let hosts = Arc::new(Hosts::from_system().unwrap_or_default());
            Ok(Resolver { hosts, dns: builder.build()? })
        };
        Self::with_resolver(Box::new(system_resolver), connect_from)
    }

    fn with_resolver(
        create_resolver: ResolverFactory,
        connect_from: Option<IpAddr>,
    ) -> Result<Self, NetError> {
        Ok(Self {
            resolver: Mutex::new((create_resolver()?, Instant::now())),
            create_resolver,
            last_connected: Mutex::default(),
            connect_from,
            transport: None,
        })
    }

    /// Returns the resolver, replacing it if it is older than `CACHE_TTL`. If the host's files
    /// cannot be read, the previous resolver is kept.
    fn resolver(&self) -> Resolver {
        let mut resolver = self.resolver.lock();
        if resolver.1.elapsed() >= CACHE_TTL
            && let Ok(new) = (self.create_resolver)()
        {
            *resolver = (new, Instant::now());
        }
        resolver.0.clone()
    }

    /// Connects over the configured transport, or else over TCP.
    pub(crate) async fn open(&self, name: &str) -> Result<Box<dyn Connection>, DialError> {
        let Some(transport) = &self.transport else {
            return Ok(Box::new(self.dial(name).await?));
        };
        let connected = with_handshake_timeout(transport.connect(name)).await;
        connected.map_err(|source| DialError::Connect { address: name.to_owned(), source })
    }

    /// Connects to the first resolved address that accepts a connection.
    pub(crate) async fn dial(&self, name: &str) -> Result<TcpStream, DialError> {
        let mut failure = DialError::NoAddress { name: name.to_owned() };
        let last = self.last_connected.lock().get(name).copied();
        let addresses = match (self.resolve(name).await, last) {
            (Err(_), Some(last)) => vec![last],
            (found, _) => found?,
        };
        for address in addresses {
            match self.connect(address).await {
                Ok(stream) => {
                    self.last_connected.lock().insert(name.to_owned(), address);
                    return Ok(stream);
                }
                Err(source) => {
                    failure = DialError::Connect { address: address.to_string(), source }
                }
            }
        }
        // The records may be stale, so make the next attempt resolve again.
        self.resolver().dns.clear_cache();
        Err(failure)
    }

    /// Parses and resolves an address.
    async fn resolve(&self, address: &str) -> Result<Vec<SocketAddr>, DialError> {
        let PeerAddress { host, port } = address.parse()?;
        match port {
            Some(port) => self.addresses_of(&host, port).await,
            None => self.addresses_of_service(&host).await,
        }
    }

    async fn addresses_of(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, DialError> {
        if let Ok(address) = host.parse::<IpAddr>() {
            return Ok(vec![SocketAddr::new(address, port)]);
        }
        let Resolver { hosts, dns } = self.resolver();
        let listed = listed_addresses(&hosts, host);
        if !listed.is_empty() {
            return Ok(listed.into_iter().map(|address| SocketAddr::new(address, port)).collect());
        }
        let found = with_resolve_timeout(host, dns.lookup_ip(host)).await?;
        Ok(found.iter().map(|address| SocketAddr::new(address, port)).collect())
    }

    /// Resolves a service's hosts, ordered by priority and then by descending weight.
    async fn addresses_of_service(&self, name: &str) -> Result<Vec<SocketAddr>, DialError> {
        let found =
            with_resolve_timeout(name, self.resolver().dns.lookup(name, RecordType::SRV)).await?;
        let mut services: Vec<_> = found
            .answers()
            .iter()
            .filter_map(|record| match &record.data {
                RData::SRV(service) => Some(service.clone()),
                _ => None,
            })
            .collect();
        services.sort_by_key(|service| (service.priority, u16::MAX - service.weight));
        let mut addresses = Vec::new();
        let mut failure = None;
        for service in services {
            match self.addresses_of(&service.target.to_utf8(), service.port).await {
                Ok(found) => addresses.extend(found),
                Err(error) => failure = Some(error),
            }
        }
        match (addresses.is_empty(), failure) {
            (true, Some(error)) => Err(error),
            _ => Ok(addresses),
        }
    }

    async fn connect(&self, address: SocketAddr) -> io::Result<TcpStream> {
        let socket = match address {
            SocketAddr::V4(_) => TcpSocket::new_v4()?,
            SocketAddr::V6(_) => TcpSocket::new_v6()?,
        };
        if let Some(from) = self.connect_from
            && from.is_ipv4() == address.is_ipv4()
        {
            socket.bind(SocketAddr::new(from, 0))?;
        }
        let stream = with_handshake_timeout(socket.connect(address)).await?;
        stream.set_nodelay(true)?;
        SockRef::from(&stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX)?;
        Ok(stream)
    }
}

async fn with_handshake_timeout<T>(connect: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let connected = tokio::time::timeout(HANDSHAKE_TIMEOUT, connect).await;
    connected.map_err(|_| io::ErrorKind::TimedOut)?
}

/// Returns a name's addresses in the hosts file, IPv6 first as from DNS.
fn listed_addresses(hosts: &Hosts, host: &str) -> Vec<IpAddr> {
    let Ok(name) = Name::from_ascii(host) else {
        return Vec::new();
    };
    let lookups = [RecordType::AAAA, RecordType::A]
        .map(|kind| hosts.lookup_static_host(&Query::query(name.clone(), kind)));
    let records = lookups.iter().flatten().flat_map(|lookup| lookup.answers());
    records.filter_map(|record| record.data.ip_addr()).collect()
}

async fn with_resolve_timeout<T>(
    name: &str,
    lookup: impl Future<Output = Result<T, NetError>>,
) -> Result<T, DialError> {
    let name = name.to_owned();
    match tokio::time::timeout(RESOLVE_TIMEOUT, lookup).await {
        Ok(Ok(found)) => Ok(found),
        Ok(Err(source)) => Err(DialError::Resolve { name, source }),
        Err(_) => Err(DialError::ResolveTimeout { name }),
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use hickory_resolver::config::{ConnectionConfig, NameServerConfig, ProtocolConfig};
    use hickory_resolver::proto::op::{Message, MessageType, OpCode, ResponseCode};
    use hickory_resolver::proto::rr::Record;
    use hickory_resolver::proto::rr::rdata::{A, SOA, SRV};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, UdpSocket};

    use super::*;

    type Zone = Arc<Mutex<Vec<(&'static str, RData)>>>;

    /// Starts a name server for one zone on loopback.
    async fn name_server(zone: Zone) -> SocketAddr {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let address = socket.local_addr().unwrap();
        tokio::spawn(async move {
            let mut buffer = [0; 2_048];
            while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
                let Ok(request) = Message::from_vec(&buffer[..length]) else {
                    continue;
                };
                let query = request.queries[0].clone();
                let mut response =
                    Message::new(request.metadata.id, MessageType::Response, OpCode::Query);
                response.add_query(query.clone());
                let exists =
                    |(name, _): &(&str, RData)| query.name == Name::from_ascii(name).unwrap();
                if !zone.lock().iter().any(exists) {
                    response.metadata.response_code = ResponseCode::NXDomain;
                    let apex = Name::from_ascii("pool.example.").unwrap();
                    let soa = SOA::new(apex.clone(), apex.clone(), 1, 1, 1, 1, 86_400);
                    response.add_authority(Record::from_rdata(apex, 86_400, RData::SOA(soa)));
                }
                for (name, data) in zone.lock().iter() {
                    let name = Name::from_ascii(name).unwrap();
                    if name == query.name && data.record_type() == query.query_type {
                        // A TTL too long for any test to wait out.
                        response.add_answer(Record::from_rdata(name, 86_400, data.clone()));
                    }
                }
                let _ = socket.send_to(&response.to_vec().unwrap(), from).await;
            }
        });
        address
    }

    fn dialer(name_server: SocketAddr, connect_from: Option<IpAddr>) -> Dialer {
        dialer_with_hosts(name_server, connect_from, HostsFile::default())
    }

    /// The contents of a hosts file.
    type HostsFile = Arc<Mutex<String>>;

    fn dialer_with_hosts(
        name_server: SocketAddr,
        connect_from: Option<IpAddr>,
        hosts: HostsFile,
    ) -> Dialer {
        let create_resolver = move || {
            let mut connection = ConnectionConfig::new(ProtocolConfig::Udp);
            connection.port = name_server.port();
            let server = NameServerConfig::new(name_server.ip(), true, vec![connection]);
            let config = ResolverConfig::from_parts(None, Vec::new(), vec![server]);
            let provider = TokioRuntimeProvider::default();
            let dns = TokioResolver::builder_with_config(config, provider).build()?;
            let mut read = Hosts::default();
            read.read_hosts_conf(hosts.lock().as_bytes()).unwrap();
            Ok(Resolver { hosts: Arc::new(read), dns })
        };
        Dialer::with_resolver(Box::new(create_resolver), connect_from).unwrap()
    }

    /// Advances the tokio clock without sleeping.
    async fn advance_time(by: Duration) {
        tokio::time::pause();
        tokio::time::advance(by).await;
        tokio::time::resume();
    }

    /// Starts a listener that sends each client `greeting` followed by the client's IP address.
    async fn listener(ip: [u8; 4], greeting: u8) -> SocketAddr {
        let listener = TcpListener::bind((Ipv4Addr::from(ip), 0)).await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async move {
            while let Ok((mut stream, from)) = listener.accept().await {
                let IpAddr::V4(from) = from.ip() else { return };
                let _ = stream.write_all(&[&[greeting], &from.octets()[..]].concat()).await;
            }
        });
        address
    }

    async fn greeting_of(dialer: &Dialer, address: &str) -> (u8, [u8; 4]) {
        let mut stream = dialer.dial(address).await.unwrap();
        let mut greeting = [0; 5];
        stream.read_exact(&mut greeting).await.unwrap();
        let [listener_id, from @ ..] = greeting;
        (listener_id, from)
    }

    #[tokio::test]
    async fn service_name_resolves_through_srv_records() {
        let zone = Zone::default();
        let dialer = dialer(name_server(zone.clone()).await, None);
        let address = listener([127, 0, 0, 1], 7).await;
        let target = Name::from_ascii("host.pool.example.").unwrap();
        zone.lock().extend([
            (
                "_raftpool._tcp.node-2.pool.example.",
                RData::SRV(SRV::new(1, 1, address.port(), target)),
            ),
            ("host.pool.example.", RData::A(A(Ipv4Addr::LOCALHOST))),
        ]);
        let (listener_id, _) = greeting_of(&dialer, "_raftpool._tcp.node-2.pool.example").await;
        assert_eq!(listener_id, 7);
        let missing = dialer.dial("_raftpool._tcp.node-3.pool.example").await;
        let missing = missing.unwrap_err().to_string();
        assert!(missing.contains("node-3"), "{missing}");
    }

    #[tokio::test]
    async fn moved_node_is_found_after_a_failed_connection() {
        let zone = Zone::default();
        let dialer = dialer(name_server(zone.clone()).await, None);
        let before = listener([127, 0, 0, 1], 1).await;
        let point_to = |ip: [u8; 4]| {
            *zone.lock() = vec![("node-2.pool.example.", RData::A(A(Ipv4Addr::from(ip))))];
        };
        point_to([127, 0, 0, 1]);
        let name = format!("node-2.pool.example:{}", before.port());
        assert_eq!(greeting_of(&dialer, &name).await.0, 1);
        // The old record is still cached, but nothing listens at that address any more.
        point_to([127, 0, 0, 9]);
        let gone = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let port = gone.local_addr().unwrap().port();
        drop(gone);
        let name = format!("node-2.pool.example:{port}");
        dialer.dial(&name).await.unwrap_err();
        let after = TcpListener::bind((Ipv4Addr::from([127, 0, 0, 9]), port)).await.unwrap();
        dialer.dial(&name).await.unwrap();
        drop(after);
    }

    #[tokio::test]
    async fn negative_dns_responses_are_cached_only_briefly() {
        let zone = Zone::default();
        let dialer = dialer(name_server(zone.clone()).await, None);
        let address = listener([127, 0, 0, 1], 4).await;
        let name = format!("node-4.pool.example:{}", address.port());
        dialer.dial(&name).await.unwrap_err();
        *zone.lock() = vec![("node-4.pool.example.", RData::A(A(Ipv4Addr::LOCALHOST)))];
        // The zone allows negative responses to be cached for a day.
        advance_time(CACHE_TTL).await;
        assert_eq!(greeting_of(&dialer, &name).await.0, 4);
    }

    #[tokio::test]
    async fn last_connected_address_is_used_while_resolution_fails() {
        let zone = Zone::default();
        let dialer = dialer(name_server(zone.clone()).await, None);
        let address = listener([127, 0, 0, 1], 4).await;
        let name = format!("node-4.pool.example:{}", address.port());
        *zone.lock() = vec![("node-4.pool.example.", RData::A(A(Ipv4Addr::LOCALHOST)))];
        assert_eq!(greeting_of(&dialer, &name).await.0, 4);
        zone.lock().clear();
        advance_time(CACHE_TTL).await;
        assert_eq!(greeting_of(&dialer, &name).await.0, 4);
    }

    #[tokio::test]
    async fn hosts_file_changes_take_effect_within_seconds() {
        let hosts = HostsFile::default();
        let name_server = name_server(Zone::default()).await;
        let dialer = dialer_with_hosts(name_server, None, hosts.clone());
        let before = listener([127, 0, 0, 1], 1).await;
        *hosts.lock() = "127.0.0.1 node-2\n".into();
        advance_time(CACHE_TTL).await;
        let name = format!("node-2:{}", before.port());
        assert_eq!(greeting_of(&dialer, &name).await.0, 1);
        let after = TcpListener::bind((Ipv4Addr::new(127, 0, 0, 9), before.port()));
        let after = after.await.unwrap();
        *hosts.lock() = "127.0.0.9 node-2\n".into();
        advance_time(CACHE_TTL).await;
        dialer.dial(&name).await.unwrap();
        after.accept().await.unwrap();
    }

    #[tokio::test]
    async fn hosts_file_needs_no_name_server() {
        let silent = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let hosts = HostsFile::new(Mutex::new("127.0.0.1 node-2.pool.example\n".into()));
        let dialer = dialer_with_hosts(silent.local_addr().unwrap(), None, hosts);
        let address = listener([127, 0, 0, 1], 2).await;
        let name = format!("Node-2.pool.example:{}", address.port());
        assert_eq!(greeting_of(&dialer, &name).await.0, 2);
    }

    #[tokio::test]
    async fn connections_come_from_the_configured_address() {
        let from = Ipv4Addr::new(127, 0, 0, 12);
        let dialer = dialer(name_server(Zone::default()).await, Some(from.into()));
        let address = listener([127, 0, 0, 1], 1).await;
        let (_, seen) = greeting_of(&dialer, &address.to_string()).await;
        assert_eq!(seen, from.octets());
    }

    #[test]
    fn addresses_are_hosts_with_ports_or_service_names() {
        for good in [
            "node-2.pool.example:5078",
            "10.0.0.1:1",
            "[::1]:5078",
            "_raftpool._tcp.node-2.pool.example",
        ] {
            good.parse::<PeerAddress>().unwrap();
        }
        for bad in [
            "",
            "node-2",
            ":5078",
            "node-2:",
            "node-2:70000",
            "http://node-2:1",
            "[x]:1",
            "a b:1",
            "_raftpool._udp.node-2",
            "::1:5078",
        ] {
            let error = bad.parse::<PeerAddress>().unwrap_err().to_string();
            assert!(error.contains("expected a host and port"), "{bad}: {error}");
        }
    }
}
