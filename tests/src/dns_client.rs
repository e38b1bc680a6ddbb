//! Queries the pool's name servers over real sockets.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, Result};
use hickory_proto::op::{Message, Query};
use hickory_proto::rr::{Name, RecordType};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};

const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
/// Number of attempts before the server is considered unresponsive.
const ATTEMPTS: u32 = 5;
/// Typical time that a resolver waits before it tries the next server.
const RESOLVER_TIMEOUT: Duration = Duration::from_secs(1);

/// Encodes a DNS query.
pub fn encode_query(name: &str, kind: RecordType) -> Result<Vec<u8>> {
    let mut message = Message::query();
    message.metadata.recursion_desired = true;
    message.add_query(Query::query(Name::from_ascii(name)?, kind));
    Ok(message.to_vec()?)
}

/// Sends a query over UDP, with retries. Returns `None` if there is no response.
pub async fn query(server: SocketAddr, name: &str, kind: RecordType) -> Result<Option<Message>> {
    for _ in 0..ATTEMPTS {
        if let Some(response) = query_once(server, name, kind, QUERY_TIMEOUT).await? {
            return Ok(Some(response));
        }
    }
    Ok(None)
}

/// Sends a query over a TCP connection to a name server.
pub async fn query_over_tcp(
    mut stream: TcpStream,
    name: &str,
    kind: RecordType,
) -> Result<Message> {
    let query = encode_query(name, kind)?;
    stream.write_u16(u16::try_from(query.len())?).await?;
    stream.write_all(&query).await?;
    let mut response = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut response).await?;
    Ok(Message::from_vec(&response)?)
}

/// Returns the answer records of a response as text.
pub fn texts(message: &Message) -> BTreeSet<String> {
    let answers = message.answers.iter();
    answers.map(|record| record.data.to_string()).collect()
}

/// Resolves a name with the first server that responds, like the resolver at a mining site, but
/// without caching.
pub async fn resolve(servers: &[SocketAddr], name: &str) -> Result<Vec<IpAddr>> {
    for server in servers {
        let response = query_once(*server, name, RecordType::A, RESOLVER_TIMEOUT).await;
        if let Ok(Some(message)) = response {
            let texts = message.answers.iter();
            let texts = texts.map(|record| record.data.to_string());
            return Ok(texts.filter_map(|text| text.parse().ok()).collect());
        }
    }
    None.context("no name server responds")
}

async fn query_once(
    server: SocketAddr,
    name: &str,
    kind: RecordType,
    timeout: Duration,
) -> Result<Option<Message>> {
    let own: SocketAddr = if server.ip().is_loopback() {
        SocketAddr::from(([127, 0, 0, 1], 0))
    } else {
        SocketAddr::from(([0, 0, 0, 0], 0))
    };
    let socket = UdpSocket::bind(own).await?;
    socket.send_to(&encode_query(name, kind)?, server).await?;
    let mut buffer = [0; 2_048];
    match tokio::time::timeout(timeout, socket.recv_from(&mut buffer)).await {
        Ok(received) => Ok(Some(Message::from_vec(&buffer[..received?.0])?)),
        Err(_) => Ok(None),
    }
}

/// Sends twice the limit per second without waiting, so that the rate does not depend on the round-trip
/// time, and returns the truncated responses.
pub async fn truncated_in_burst(source: IpAddr, server: SocketAddr) -> Result<Vec<Message>> {
    let socket = UdpSocket::bind((source, 0)).await?;
    let query = encode_query("pool.example.", RecordType::A)?;
    for _ in 0..200 {
        socket.send_to(&query, server).await?;
    }
    let (mut truncated, mut buffer) = (Vec::new(), [0; 2_048]);
    loop {
        let received = socket.recv_from(&mut buffer);
        let Ok(received) = tokio::time::timeout(Duration::from_millis(200), received).await else {
            return Ok(truncated);
        };
        let message = Message::from_vec(&buffer[..received?.0])?;
        if message.metadata.truncation {
            truncated.push(message);
        }
    }
}
