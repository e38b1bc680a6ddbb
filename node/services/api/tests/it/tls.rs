//! TLS and plain HTTP on one port: client identification, browser redirects, and limits on slow or
//! demanding clients.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use axum::body::{Body, Bytes};
use axum::extract::{ConnectInfo, WebSocketUpgrade};
use axum::http::HeaderMap;
use axum::http::uri::Scheme;
use axum::response::Response;
use axum::routing::get;
use axum::{Extension, Router};
use futures_util::{SinkExt, StreamExt};
use hyper::body::Incoming;
use hyper::client::conn::http2::{self, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use raftpool_api::{ApiConfig, ApiTls};
use raftpool_ledger::testing::finalize_version;
use raftpool_testkit::hide_stalls;
use rcgen::{CertificateParams, KeyPair};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};
use tokio_tungstenite::tungstenite::Message;

use crate::support::{TestPool, keys};

const NAME: &str = "pool.example";
const DEADLINE: Duration = Duration::from_secs(20);

/// A PROXY protocol v2 header with the source address 203.0.113.7.
const PROXY_HEADER: &[u8] =
    b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xcb\0\x71\x07\x7f\0\0\x01\x11\x5c\0\x50";

/// A pool that serves TLS, with the certificate that test clients trust.
struct TlsFixture {
    pool: TestPool,
    certificate: CertificateDer<'static>,
    redirects: watch::Sender<bool>,
}

impl TlsFixture {
    async fn begin(change: impl FnOnce(&mut ApiConfig), hsts_seconds: u64) -> anyhow::Result<Self> {
        let pair = KeyPair::generate()?;
        let certificate = CertificateParams::new(vec![NAME.to_owned()])?.self_signed(&pair)?;
        let certificate = certificate.der().clone();
        let key = PrivateKeyDer::try_from(pair.serialize_der()).map_err(anyhow::Error::msg)?;
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = ring::default_provider();
        let certified = CertifiedKey::from_der(vec![certificate.clone()], key, &provider)?;
        let (redirects, redirects_pages) = watch::channel(true);
        let tls = ApiTls {
            certificate: Arc::new(SingleCertAndKey::from(certified)),
            names: watch::channel(vec![NAME.to_owned()]).1,
            redirects_pages,
            hsts_seconds,
        };
        let miners = Router::new()
            .route("/getwork/{address}/{worker}", get(echo))
            .route("/getwork/visitor", get(peer_info))
            .route("/getwork/host", get(host));
        Ok(Self { pool: TestPool::with_tls(change, miners, tls).await?, certificate, redirects })
    }

    async fn connect(&self, name: &str, protocol: &str) -> anyhow::Result<TlsStream<TcpStream>> {
        let stream = TcpStream::connect(self.pool.server.local_addr()).await?;
        self.handshake(stream, name, protocol).await
    }

    async fn handshake(
        &self,
        stream: TcpStream,
        name: &str,
        protocol: &str,
    ) -> anyhow::Result<TlsStream<TcpStream>> {
        let mut roots = RootCertStore::empty();
        roots.add(self.certificate.clone())?;
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = Arc::new(ring::default_provider());
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![protocol.into()];
        let name = ServerName::try_from(name.to_owned())?;
        Ok(TlsConnector::from(Arc::new(config)).connect(name, stream).await?)
    }

    /// Sends one HTTP/1.1 request over TLS.
    async fn request(&self, path: &str) -> anyhow::Result<String> {
        request_over(self.connect(NAME, "http/1.1").await?, path).await
    }

    async fn connect_http_2(&self) -> anyhow::Result<SendRequest<Body>> {
        let stream = TokioIo::new(self.connect(NAME, "h2").await?);
        let (sender, connection) = http2::handshake(TokioExecutor::new(), stream).await?;
        tokio::spawn(connection);
        Ok(sender)
    }
}

async fn request_over(mut stream: TlsStream<TcpStream>, path: &str) -> anyhow::Result<String> {
    let request = format!("GET {path} HTTP/1.1\r\nHost: {NAME}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut response = Vec::new();
    tokio::time::timeout(DEADLINE, stream.read_to_end(&mut response)).await??;
    Ok(String::from_utf8_lossy(&response).into_owned())
}

async fn echo(upgrade: WebSocketUpgrade) -> Response {
    upgrade.on_upgrade(async move |mut socket| {
        while let Some(Ok(message)) = socket.recv().await {
            if socket.send(message).await.is_err() {
                return;
            }
        }
    })
}

async fn get_over(
    http: &mut SendRequest<Body>,
    path: &str,
) -> anyhow::Result<hyper::Response<Incoming>> {
    let request = hyper::Request::get(format!("https://{NAME}{path}")).body(Body::empty())?;
    Ok(tokio::time::timeout(DEADLINE, http.send_request(request)).await??)
}

async fn assert_echoes<S>(mut socket: tokio_tungstenite::WebSocketStream<S>) -> anyhow::Result<()>
where
    S: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin,
{
    socket.send(Message::text("work")).await?;
    let received = socket.next().await.context("closed")??;
    ensure!(received.to_text()? == "work");
    Ok(())
}

#[tokio::test]
async fn plain_http_tls_and_both_web_sockets_share_a_port() -> anyhow::Result<()> {
    let fixture = TlsFixture::begin(|_| {}, 0).await?;
    let plain = fixture.pool.get("/livez").await?;
    assert_eq!(plain.status(), 200);
    let encrypted = fixture.request("/livez").await?;
    assert!(encrypted.starts_with("HTTP/1.1 200 "), "{encrypted}");
    assert!(!encrypted.contains("strict-transport-security"), "{encrypted}");

    let address = fixture.pool.server.local_addr();
    let path = "/getwork/xet:alice/garage";
    let (socket, _) = tokio_tungstenite::connect_async(format!("ws://{address}{path}")).await?;
    assert_echoes(socket).await?;
    let stream = fixture.connect(NAME, "http/1.1").await?;
    let (socket, _) = tokio_tungstenite::client_async(format!("ws://{NAME}{path}"), stream).await?;
    assert_echoes(socket).await
}

#[tokio::test]
async fn handshake_for_wrong_name_fails_without_affecting_others() -> anyhow::Result<()> {
    let fixture = TlsFixture::begin(|_| {}, 0).await?;
    let rejected = fixture.connect("other.example", "h2").await;
    assert!(rejected.is_err(), "the certificate is for {NAME} alone");
    assert!(fixture.request("/livez").await?.starts_with("HTTP/1.1 200 "));
    Ok(())
}

/// Responds with the peer's IP address and the scheme.
async fn peer_info(
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    scheme: Option<Extension<Scheme>>,
) -> String {
    let scheme = scheme.map_or(Scheme::HTTP, |Extension(scheme)| scheme);
    format!("{} over {scheme}", peer.ip())
}

/// Responds with the `Host` header.
async fn host(headers: HeaderMap) -> String {
    let host = headers.get("host").and_then(|host| host.to_str().ok());
    host.unwrap_or("none").to_owned()
}

#[tokio::test]
async fn proxy_header_before_tls_is_accepted_only_from_trusted_proxy() -> anyhow::Result<()> {
    for (is_trusted, expected) in [(true, Some("203.0.113.7 over https")), (false, None)] {
        let name = |config: &mut ApiConfig| {
            let network = "127.0.0.0/8".parse().expect("a network");
            config.proxied_from = Vec::from_iter(is_trusted.then_some(network));
        };
        let fixture = TlsFixture::begin(name, 0).await?;
        let mut stream = TcpStream::connect(fixture.pool.server.local_addr()).await?;
        stream.write_all(PROXY_HEADER).await?;
        let stream = fixture.handshake(stream, NAME, "http/1.1").await;
        let response = match stream {
            Ok(stream) => Some(request_over(stream, "/getwork/visitor").await?),
            Err(_) => None,
        };
        let seen = response.as_deref().and_then(|response| response.lines().last());
        assert_eq!(seen, expected);
    }
    Ok(())
}

#[tokio::test]
async fn proxied_plain_client_is_not_redirected_and_is_limited_per_ip() -> anyhow::Result<()> {
    let limits = |config: &mut ApiConfig| {
        config.proxied_from = vec!["127.0.0.0/8".parse().expect("a network")];
        config.connections_per_ip_max = 1;
    };
    let fixture = TlsFixture::begin(limits, 0).await?;
    fixture.pool.set_up()?;
    let connect_via_proxy = async |host: u8, path: &str| {
        let mut stream = TcpStream::connect(fixture.pool.server.local_addr()).await?;
        let request = format!("GET {path} HTTP/1.1\r\nHost: {NAME}\r\nAccept: text/html\r\n\r\n");
        // Use a single write, because a rejected connection may be closed before a second one.
        let mut all = [PROXY_HEADER, request.as_bytes()].concat();
        // The last byte of the source address.
        all[19] = host;
        stream.write_all(&all).await?;
        let mut response = [0; 12];
        let read = tokio::time::timeout(DEADLINE, stream.read_exact(&mut response)).await?;
        Ok::<_, anyhow::Error>((stream, read.is_ok().then_some(response)))
    };
    // The load balancer may have terminated TLS, in which case a redirect to HTTPS would loop
    // forever.
    let (_, response) = connect_via_proxy(1, "/").await?;
    assert_eq!(response.as_ref(), Some(b"HTTP/1.1 200"));
    let (first, response) = connect_via_proxy(2, "/api/v1/events?topics=pool").await?;
    assert_eq!(response.as_ref(), Some(b"HTTP/1.1 200"));
    let (_, rejected) = connect_via_proxy(2, "/").await?;
    assert_eq!(rejected, None, "a second connection of one visitor");
    drop(first);
    Ok(())
}

#[tokio::test]
async fn stalled_connections_are_closed() -> anyhow::Result<()> {
    hide_stalls();
    let fixture = TlsFixture::begin(|config| config.header_timeout_ms = 1_000, 0).await?;
    let address = fixture.pool.server.local_addr();
    let mut waiting = Vec::new();
    for begin in [&b""[..], b"\x16", b"G"] {
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(begin).await?;
        waiting.push(stream);
    }
    for mut stream in waiting {
        let mut rest = Vec::new();
        let closed = tokio::time::timeout(DEADLINE, stream.read_to_end(&mut rest)).await;
        assert!(closed.is_ok(), "still open");
    }
    assert!(fixture.request("/livez").await?.starts_with("HTTP/1.1 200 "));
    Ok(())
}

#[tokio::test]
async fn http_2_serves_requests_alongside_many_event_streams() -> anyhow::Result<()> {
    let fixture = TlsFixture::begin(|_| {}, 0).await?;
    fixture.pool.set_up()?;
    let mut http = fixture.connect_http_2().await?;
    let mut streams = Vec::new();
    for _ in 0..12 {
        let stream = get_over(&mut http, "/api/v1/events?topics=pool").await?;
        assert_eq!(stream.status(), 200);
        streams.push(Body::new(stream.into_body()).into_data_stream());
    }
    for stream in &mut streams {
        let first = tokio::time::timeout(DEADLINE, stream.next()).await?;
        let first: Bytes = first.context("no event")??;
        assert!(!first.is_empty());
    }
    let response = get_over(&mut http, "/api/v1/pool").await?;
    assert_eq!(response.status(), 200);
    Ok(())
}

#[tokio::test]
async fn http_2_streams_count_toward_connection_limit_and_set_host() -> anyhow::Result<()> {
    let fixture = TlsFixture::begin(|config| config.connections_max = 3, 0).await?;
    fixture.pool.set_up()?;
    let mut http = fixture.connect_http_2().await?;
    let mut streams = Vec::new();
    for _ in 0..3 {
        let stream = get_over(&mut http, "/api/v1/events?topics=pool").await?;
        assert_eq!(stream.status(), 200);
        streams.push(stream);
    }
    assert_eq!(get_over(&mut http, "/livez").await?.status(), 503);
    drop(streams);
    let free = async {
        while get_over(&mut http, "/livez").await?.status() != 200 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        Ok::<_, anyhow::Error>(())
    };
    tokio::time::timeout(DEADLINE, free).await??;
    let response = get_over(&mut http, "/getwork/host").await?;
    let host = axum::body::to_bytes(Body::new(response.into_body()), 100).await?;
    assert_eq!(host, NAME);
    Ok(())
}

#[tokio::test]
async fn http_2_connection_closes_when_idle_and_on_shutdown() -> anyhow::Result<()> {
    hide_stalls();
    let limits = |config: &mut ApiConfig| {
        config.header_timeout_ms = 1_000;
        config.shutdown_timeout_ms = 100;
    };
    let fixture = TlsFixture::begin(limits, 0).await?;
    fixture.pool.set_up()?;
    let mut idle = fixture.connect_http_2().await?;
    assert_eq!(get_over(&mut idle, "/livez").await?.status(), 200);
    let mut busy = fixture.connect_http_2().await?;
    let stream = get_over(&mut busy, "/api/v1/events?topics=pool").await?;
    let closed = async {
        while idle.ready().await.is_ok() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(DEADLINE, closed).await?;
    assert!(busy.ready().await.is_ok(), "a stream keeps its connection");

    let TestPool { server, info, .. } = fixture.pool;
    tokio::time::timeout(DEADLINE, server.shutdown()).await?;
    assert_eq!(Arc::strong_count(&info), 1, "the API has let go of the node");
    drop(stream);
    Ok(())
}

#[tokio::test]
async fn only_browser_pages_are_redirected_to_https() -> anyhow::Result<()> {
    let fixture = TlsFixture::begin(|_| {}, 86_400).await?;
    let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build()?;
    let page = "text/html,application/xhtml+xml";
    let redirect_target = async |path: &str, headers: &[(&str, &str)]| {
        let mut request = http.get(fixture.pool.url(path)).header("host", NAME);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let response = request.send().await?;
        let hsts = response.headers().get("strict-transport-security");
        ensure!(hsts.is_none(), "{path}: only over TLS");
        let location = response.headers().get("location");
        let location = location.map(|location| location.to_str().map(str::to_owned));
        ensure!(location.is_some() == (response.status() == 308), "{path}");
        Ok::<_, anyhow::Error>(location.transpose()?)
    };
    let accept = ("accept", page);
    let location = redirect_target("/miners/xet:alice?tab=workers", &[accept]).await?;
    let expected = format!("https://{NAME}/miners/xet:alice?tab=workers");
    assert_eq!(location, Some(expected));
    for path in ["/api/v1/pool", "/livez", "/readyz", "/metrics", "/getwork/a/b", "/favicon.svg"] {
        assert_eq!(redirect_target(path, &[accept]).await?, None, "{path}");
    }
    assert_eq!(redirect_target("/", &[("accept", "*/*")]).await?, None, "a program");
    for proxy_header in ["x-forwarded-proto", "x-forwarded-for", "forwarded", "via"] {
        let location = redirect_target("/", &[accept, (proxy_header, "x")]).await?;
        assert_eq!(location, None, "may have come over TLS to a proxy: {proxy_header}");
    }
    let tunnel = fixture.pool.get_with("/", &[accept]).await?;
    assert_eq!(tunnel.status(), 200, "no certificate is for an IP address");
    fixture.redirects.send(false)?;
    assert_eq!(redirect_target("/", &[accept]).await?, None, "switched off");

    let encrypted = fixture.request("/").await?;
    let hsts = "strict-transport-security: max-age=86400\r\n";
    assert!(encrypted.contains(hsts), "{encrypted}");
    Ok(())
}

#[tokio::test]
async fn accounts_are_served_only_over_tls() -> anyhow::Result<()> {
    let mut fixture = TlsFixture::begin(|_| {}, 0).await?;
    fixture.pool.set_up()?;
    fixture.pool.propose(finalize_version(1))?;
    fixture.pool = fixture.pool.add_node(keys(), |_| {}, |cluster| cluster).await?;
    let path = "/api/v1/account/service";
    let response = fixture.request(path).await?;
    ensure!(response.contains(r#""state":"on""#), "{response}");
    let plain = fixture.pool.browser().with("host", NAME).get(path).await?;
    assert_eq!(plain.expect(200)?["state"], "tls_required");
    Ok(())
}
