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

use crate::clock::hide_stalls;
use crate::support::{TestPool, keys};

const NAME: &str = "pool.example";
const DEADLINE: Duration = Duration::from_secs(20);

/// A PROXY protocol v2 header with the source address 203.0.113.7.
const FROM_VISITOR: &[u8] =
    b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xcb\0\x71\x07\x7f\0\0\x01\x11\x5c\0\x50";

/// A pool that serves TLS, with the certificate that test clients trust.
struct Scene {
    pool: TestPool,
    certificate: CertificateDer<'static>,
    redirects: watch::Sender<bool>,
}

impl Scene {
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
            redirects_pages,
            hsts_seconds,
        };
        let miners = Router::new()
            .route("/getwork/{address}/{worker}", get(echo))
            .route("/getwork/visitor", get(visitor))
            .route("/getwork/host", get(host));
        Ok(Self { pool: TestPool::with_tls(change, miners, tls).await?, certificate, redirects })
    }

    async fn connect(&self, name: &str, protocol: &str) -> anyhow::Result<TlsStream<TcpStream>> {
        let stream = TcpStream::connect(self.pool.server.local_addr()).await?;
        self.agree(stream, name, protocol).await
    }

    async fn agree(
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
    async fn ask(&self, path: &str) -> anyhow::Result<String> {
        ask_over(self.connect(NAME, "http/1.1").await?, path).await
    }

    async fn connect_http_2(&self) -> anyhow::Result<SendRequest<Body>> {
        let stream = TokioIo::new(self.connect(NAME, "h2").await?);
        let (sender, connection) = http2::handshake(TokioExecutor::new(), stream).await?;
        tokio::spawn(connection);
        Ok(sender)
    }
}

async fn ask_over(mut stream: TlsStream<TcpStream>, path: &str) -> anyhow::Result<String> {
    let request = format!("GET {path} HTTP/1.1\r\nHost: {NAME}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut answer = Vec::new();
    tokio::time::timeout(DEADLINE, stream.read_to_end(&mut answer)).await??;
    Ok(String::from_utf8_lossy(&answer).into_owned())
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

async fn echoes<S>(mut socket: tokio_tungstenite::WebSocketStream<S>) -> anyhow::Result<()>
where
    S: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin,
{
    socket.send(Message::text("work")).await?;
    let said = socket.next().await.context("closed")??;
    ensure!(said.to_text()? == "work");
    Ok(())
}

#[tokio::test]
async fn plain_http_tls_and_both_web_sockets_share_a_port() -> anyhow::Result<()> {
    let scene = Scene::begin(|_| {}, 0).await?;
    let plain = scene.pool.get("/livez").await?;
    assert_eq!(plain.status(), 200);
    let encrypted = scene.ask("/livez").await?;
    assert!(encrypted.starts_with("HTTP/1.1 200 "), "{encrypted}");
    assert!(!encrypted.contains("strict-transport-security"), "{encrypted}");

    let address = scene.pool.server.local_addr();
    let path = "/getwork/xet:alice/garage";
    let (socket, _) = tokio_tungstenite::connect_async(format!("ws://{address}{path}")).await?;
    echoes(socket).await?;
    let stream = scene.connect(NAME, "http/1.1").await?;
    let (socket, _) = tokio_tungstenite::client_async(format!("ws://{NAME}{path}"), stream).await?;
    echoes(socket).await
}

#[tokio::test]
async fn a_client_that_wants_another_name_refuses_and_others_go_on() -> anyhow::Result<()> {
    let scene = Scene::begin(|_| {}, 0).await?;
    let refused = scene.connect("other.example", "h2").await;
    assert!(refused.is_err(), "the certificate is for {NAME} alone");
    assert!(scene.ask("/livez").await?.starts_with("HTTP/1.1 200 "));
    Ok(())
}

/// Responds with the peer's IP address and the scheme.
async fn visitor(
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
async fn a_balancer_that_passes_tls_on_says_whom_it_brings_if_it_is_named() -> anyhow::Result<()> {
    for (is_named, expected) in [(true, Some("203.0.113.7 over https")), (false, None)] {
        let name = |config: &mut ApiConfig| {
            let network = "127.0.0.0/8".parse().expect("a network");
            config.proxied_from = Vec::from_iter(is_named.then_some(network));
        };
        let scene = Scene::begin(name, 0).await?;
        let mut stream = TcpStream::connect(scene.pool.server.local_addr()).await?;
        stream.write_all(FROM_VISITOR).await?;
        let stream = scene.agree(stream, NAME, "http/1.1").await;
        let answer = match stream {
            Ok(stream) => Some(ask_over(stream, "/getwork/visitor").await?),
            Err(_) => None,
        };
        let seen = answer.as_deref().and_then(|answer| answer.lines().last());
        assert_eq!(seen, expected);
    }
    Ok(())
}

#[tokio::test]
async fn whom_a_balancer_brings_in_plain_gets_his_page_and_the_connections_of_one()
-> anyhow::Result<()> {
    let limits = |config: &mut ApiConfig| {
        config.proxied_from = vec!["127.0.0.0/8".parse().expect("a network")];
        config.connections_per_ip_max = 1;
    };
    let scene = Scene::begin(limits, 0).await?;
    let bring = async || {
        let mut stream = TcpStream::connect(scene.pool.server.local_addr()).await?;
        let request = format!("GET / HTTP/1.1\r\nHost: {NAME}\r\nAccept: text/html\r\n\r\n");
        // Use a single write, because a rejected connection may be closed before a second one.
        let all = [FROM_VISITOR, request.as_bytes()].concat();
        stream.write_all(&all).await?;
        let mut answer = [0; 12];
        let read = tokio::time::timeout(DEADLINE, stream.read_exact(&mut answer)).await?;
        Ok::<_, anyhow::Error>((stream, read.is_ok().then_some(answer)))
    };
    // The load balancer may have terminated TLS, in which case a redirect to HTTPS would loop
    // forever.
    let (first, answer) = bring().await?;
    assert_eq!(answer.as_ref(), Some(b"HTTP/1.1 200"));
    let (_, refused) = bring().await?;
    assert_eq!(refused, None, "a second connection of one visitor");
    drop(first);
    Ok(())
}

#[tokio::test]
async fn whoever_begins_and_waits_is_closed_and_counts_until_then() -> anyhow::Result<()> {
    hide_stalls();
    let limits = |config: &mut ApiConfig| {
        config.header_timeout_ms = 1_000;
        config.connections_per_ip_max = 3;
    };
    let scene = Scene::begin(limits, 0).await?;
    let address = scene.pool.server.local_addr();
    let mut waiting = Vec::new();
    for begin in [&b""[..], b"\x16", b"G"] {
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(begin).await?;
        waiting.push(stream);
    }
    let mut further = TcpStream::connect(address).await?;
    let read = tokio::time::timeout(DEADLINE, further.read(&mut [0; 8])).await?;
    assert!(matches!(read, Ok(0) | Err(_)), "a fourth is closed at once");
    for mut stream in waiting {
        let mut rest = Vec::new();
        let closed = tokio::time::timeout(DEADLINE, stream.read_to_end(&mut rest)).await;
        assert!(closed.is_ok(), "still open");
    }
    assert!(scene.ask("/livez").await?.starts_with("HTTP/1.1 200 "));
    Ok(())
}

#[tokio::test]
async fn a_browser_holds_many_streams_of_events_and_still_gets_answers() -> anyhow::Result<()> {
    let scene = Scene::begin(|_| {}, 0).await?;
    scene.pool.set_up()?;
    let mut http = scene.connect_http_2().await?;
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
    let answer = get_over(&mut http, "/api/v1/pool").await?;
    assert_eq!(answer.status(), 200);
    Ok(())
}

#[tokio::test]
async fn requests_at_a_time_count_like_connections_and_name_their_host() -> anyhow::Result<()> {
    let scene = Scene::begin(|config| config.connections_per_ip_max = 3, 0).await?;
    scene.pool.set_up()?;
    let mut http = scene.connect_http_2().await?;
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
    let answer = get_over(&mut http, "/getwork/host").await?;
    let host = axum::body::to_bytes(Body::new(answer.into_body()), 100).await?;
    assert_eq!(host, NAME);
    Ok(())
}

#[tokio::test]
async fn http_2_ends_with_the_api_and_when_it_has_nothing_to_do() -> anyhow::Result<()> {
    hide_stalls();
    let limits = |config: &mut ApiConfig| {
        config.header_timeout_ms = 1_000;
        config.shutdown_timeout_ms = 100;
    };
    let scene = Scene::begin(limits, 0).await?;
    scene.pool.set_up()?;
    let mut idle = scene.connect_http_2().await?;
    assert_eq!(get_over(&mut idle, "/livez").await?.status(), 200);
    let mut busy = scene.connect_http_2().await?;
    let stream = get_over(&mut busy, "/api/v1/events?topics=pool").await?;
    let closed = async {
        while idle.ready().await.is_ok() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(DEADLINE, closed).await?;
    assert!(busy.ready().await.is_ok(), "a stream keeps its connection");

    let TestPool { server, facts, .. } = scene.pool;
    tokio::time::timeout(DEADLINE, server.shutdown()).await?;
    assert_eq!(Arc::strong_count(&facts), 1, "the API has let go of the node");
    drop(stream);
    Ok(())
}

#[tokio::test]
async fn only_pages_for_browsers_move_to_https() -> anyhow::Result<()> {
    let scene = Scene::begin(|_| {}, 86_400).await?;
    let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).build()?;
    let page = "text/html,application/xhtml+xml";
    let moved = async |path: &str, headers: &[(&str, &str)]| {
        let mut request = http.get(scene.pool.url(path)).header("host", NAME);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let answer = request.send().await?;
        let hsts = answer.headers().get("strict-transport-security");
        ensure!(hsts.is_none(), "{path}: only over TLS");
        let place = answer.headers().get("location");
        let place = place.map(|place| place.to_str().map(str::to_owned));
        ensure!(place.is_some() == (answer.status() == 308), "{path}");
        Ok::<_, anyhow::Error>(place.transpose()?)
    };
    let accept = ("accept", page);
    let place = moved("/miners/xet:alice?tab=workers", &[accept]).await?;
    let expected = format!("https://{NAME}/miners/xet:alice?tab=workers");
    assert_eq!(place, Some(expected));
    for path in ["/api/v1/pool", "/livez", "/readyz", "/metrics", "/getwork/a/b", "/favicon.svg"] {
        assert_eq!(moved(path, &[accept]).await?, None, "{path}");
    }
    assert_eq!(moved("/", &[("accept", "*/*")]).await?, None, "a program");
    for sign in ["x-forwarded-proto", "x-forwarded-for", "forwarded", "via"] {
        let place = moved("/", &[accept, (sign, "x")]).await?;
        assert_eq!(place, None, "may have come over TLS to a proxy: {sign}");
    }
    let tunnel = scene.pool.get_with("/", &[accept]).await?;
    assert_eq!(tunnel.status(), 200, "no certificate is for an IP address");
    scene.redirects.send(false)?;
    assert_eq!(moved("/", &[accept]).await?, None, "switched off");

    let encrypted = scene.ask("/").await?;
    let hsts = "strict-transport-security: max-age=86400\r\n";
    assert!(encrypted.contains(hsts), "{encrypted}");
    Ok(())
}

#[tokio::test]
async fn accounts_are_served_over_tls_and_not_beside_it() -> anyhow::Result<()> {
    let mut scene = Scene::begin(|_| {}, 0).await?;
    scene.pool.set_up()?;
    scene.pool.propose(finalize_version(1))?;
    scene.pool = scene.pool.beside(keys(), |_| {}, |cluster| cluster).await?;
    let path = "/api/v1/account/service";
    let answer = scene.ask(path).await?;
    ensure!(answer.contains(r#""state":"on""#), "{answer}");
    let plain = scene.pool.browser().with("host", NAME).get(path).await?;
    assert_eq!(plain.expect(200)?["state"], "tls_required");
    Ok(())
}
