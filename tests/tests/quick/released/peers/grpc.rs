//! A gRPC client and server that handle peer messages as raw bytes, so that no generated code of
//! the current version touches them.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http2::SendRequest;
use hyper::header::HeaderValue;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use raftpool_raft::{CertificateAuthority, PeerName};
use raftpool_server::system::now_ms;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::schema::SERVICE;

/// Appears in recorded headers and snapshots, so recording and replay must use the same value.
const CLUSTER_ID: [u8; 16] = [0xc0; 16];

/// gRPC status codes.
pub const OK: u32 = 0;
pub const UNIMPLEMENTED: u32 = 12;
const UNAVAILABLE: u32 = 14;

/// An encoded protobuf message; base64 in a fixture.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Encoded(pub Vec<u8>);

impl Serialize for Encoded {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&BASE64_STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Encoded {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = BASE64_STANDARD.decode(String::deserialize(deserializer)?);
        bytes.map(Self).map_err(serde::de::Error::custom)
    }
}

/// The request of one RPC.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    pub method: String,
    pub from: u64,
    pub to: u64,
    /// The `raftpool-` headers.
    pub headers: BTreeMap<String, String>,
    /// One message, unless the RPC streams.
    pub request: Vec<Encoded>,
}

/// A response message, or the status code and text of a failure.
pub type Reply = Result<Encoded, (u32, String)>;

pub fn unavailable(reason: impl ToString) -> Reply {
    Err((UNAVAILABLE, reason.to_string()))
}

/// The certificates of nodes 1 to 4, with which a test can act as any of them.
#[derive(Clone)]
pub struct Certificates {
    root: PathBuf,
    /// Open connections by destination and sender.
    connections: Arc<Mutex<BTreeMap<(SocketAddr, u64), Connection>>>,
}

type Connection = SendRequest<Full<Bytes>>;

impl Certificates {
    pub fn issue(root: &Path) -> Result<Self> {
        let authority = CertificateAuthority::create(&root.join("ca"), CLUSTER_ID, now_ms())?;
        let certificates = Self { root: root.to_owned(), connections: Arc::default() };
        for id in 1..=4 {
            let directory = certificates.node_directory(id).join("certificates");
            std::fs::create_dir_all(&directory)?;
            authority.issue(&directory, id, &[], now_ms())?;
        }
        Ok(certificates)
    }

    pub fn node_directory(&self, id: u64) -> PathBuf {
        self.root.join(format!("node-{id}"))
    }

    fn key_pair(&self, id: u64) -> Result<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)> {
        let directory = self.node_directory(id).join("certificates");
        let certificate = CertificateDer::from_pem_file(directory.join("node.pem"))?;
        let key = PrivateKeyDer::from_pem_file(directory.join("node.key"))?;
        Ok((vec![certificate], key))
    }

    async fn connect(&self, address: SocketAddr, call: &Call) -> Result<Connection> {
        let mut connections = self.connections.lock().await;
        let known = connections.get(&(address, call.from));
        if let Some(sender) = known.filter(|sender| !sender.is_closed()) {
            return Ok(sender.clone());
        }
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(self.root.join("ca/ca.pem"))?)?;
        let (chain, key) = self.key_pair(call.from)?;
        let mut config = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        let name = PeerName { cluster_id: CLUSTER_ID, node_id: call.to };
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let stream = TlsConnector::from(Arc::new(config))
            .connect(ServerName::try_from(name.to_string())?, stream)
            .await?;
        let (sender, connection) =
            hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream))
                .await?;
        tokio::spawn(connection);
        connections.insert((address, call.from), sender.clone());
        Ok(sender)
    }

    /// Sends a call with its sender's certificate.
    pub async fn send(&self, address: SocketAddr, call: &Call) -> Result<Reply> {
        let mut sender = self.connect(address, call).await?;
        let mut request = Request::post(format!("https://{address}/{SERVICE}/{}", call.method))
            .header("content-type", "application/grpc")
            .header("te", "trailers");
        for (name, value) in &call.headers {
            request = request.header(name, value);
        }
        let request = request.body(Full::new(frame(&call.request)?))?;
        let (head, body) = sender.send_request(request).await?.into_parts();
        let body = body.collect().await?;
        // A failure without a body has its status in the headers.
        let trailers = body.trailers().unwrap_or(&head.headers);
        let text = |name| trailers.get(name).and_then(|value| value.to_str().ok());
        match text("grpc-status").context("no status")?.parse::<u32>()? {
            OK => {
                Ok(unframe(&body.to_bytes())?.pop().map_or_else(|| unavailable("no response"), Ok))
            }
            code => Ok(Err((code, text("grpc-message").unwrap_or("").to_owned()))),
        }
    }

    /// Listens as node `id` until the test ends, and returns the address.
    pub async fn serve<F>(
        &self,
        id: u64,
        handler: impl Fn(Call) -> F + Clone + Send + 'static,
    ) -> Result<SocketAddr>
    where
        F: Future<Output = Reply> + Send + 'static,
    {
        let (chain, key) = self.key_pair(id)?;
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key)?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (acceptor, handler) = (acceptor.clone(), handler.clone());
                let service = service_fn(move |request| {
                    let handler = handler.clone();
                    async move {
                        let call = receive(id, request).await?;
                        // Spawned so that the call completes even if its sender cancels it.
                        let reply = tokio::spawn(handler(call));
                        respond(reply.await?)
                    }
                });
                tokio::spawn(async move {
                    stream.set_nodelay(true)?;
                    let stream = TokioIo::new(acceptor.accept(stream).await?);
                    let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
                    anyhow::Ok(server.serve_connection(stream, service).await?)
                });
            }
        });
        Ok(address)
    }
}

fn provider() -> Arc<CryptoProvider> {
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    Arc::new(ring::default_provider())
}

async fn receive(to: u64, request: Request<Incoming>) -> Result<Call> {
    let (head, body) = request.into_parts();
    let mut headers = BTreeMap::new();
    for (name, value) in &head.headers {
        if name.as_str().starts_with("raftpool-") {
            headers.insert(name.to_string(), value.to_str()?.to_owned());
        }
    }
    let method = head.uri.path().strip_prefix(&format!("/{SERVICE}/"));
    Ok(Call {
        method: method.context("unknown service")?.to_owned(),
        from: headers.get("raftpool-from").context("no sender")?.parse()?,
        to,
        headers,
        request: unframe(&body.collect().await?.to_bytes())?,
    })
}

fn respond(
    reply: Reply,
) -> Result<Response<impl hyper::body::Body<Data = Bytes, Error = Infallible> + Send>> {
    let (messages, code, text) = match reply {
        Ok(message) => (vec![message], OK, String::new()),
        Err((code, text)) => (Vec::new(), code, text),
    };
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", code.into());
    trailers.insert("grpc-message", HeaderValue::try_from(text)?);
    let body = Full::new(frame(&messages)?).with_trailers(std::future::ready(Some(Ok(trailers))));
    let response = Response::builder().header("content-type", "application/grpc");
    Ok(response.body(body)?)
}

/// Prefixes each message with a compression flag and its length.
fn frame(messages: &[Encoded]) -> Result<Bytes> {
    let mut body = Vec::new();
    for Encoded(message) in messages {
        body.push(0);
        body.extend(u32::try_from(message.len())?.to_be_bytes());
        body.extend(message);
    }
    Ok(body.into())
}

fn unframe(mut body: &[u8]) -> Result<Vec<Encoded>> {
    let mut messages = Vec::new();
    while let Some(([flag, length @ ..], rest)) = body.split_first_chunk::<5>() {
        ensure!(*flag == 0, "the message is compressed");
        let parts = rest.split_at_checked(u32::from_be_bytes(*length).try_into()?);
        let (message, rest) = parts.context("the message is truncated")?;
        messages.push(Encoded(message.to_vec()));
        body = rest;
    }
    Ok(messages)
}
