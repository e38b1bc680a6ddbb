//! Tests for error reporting in the HTTP transport.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode};
use axum::{Router, response::AppendHeaders, routing::post};
use tokio::net::{TcpListener, TcpSocket};

use crate::transport::{Bytes, Login, RESPONSE_BYTES_MAX};
use crate::{HttpTransport, Transport, TransportError};

async fn call(url: &str, path: &str) -> Result<Bytes, TransportError> {
    let transport = HttpTransport::new(url, None, Duration::from_secs(30)).unwrap();
    transport.post(path, Bytes::new()).await
}

/// Never responds. Pausing the clock once the request has arrived makes it jump to the client's
/// timeout.
async fn never_respond() {
    tokio::time::pause();
    std::future::pending().await
}

#[tokio::test]
async fn errors_report_whether_request_may_have_executed() -> anyhow::Result<()> {
    let router = Router::new()
        .route("/xmr/json_rpc", post(|| async { "{}" }))
        .route("/silent", post(never_respond))
        .route("/large", post(|| async { vec![0_u8; RESPONSE_BYTES_MAX + 1] }))
        .route("/proxy", post(|| async { StatusCode::GATEWAY_TIMEOUT }))
        .route("/login", post(|| async { StatusCode::UNAUTHORIZED }));
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async { axum::serve(listener, router).await });
    assert_eq!(call(&format!("{url}/xmr/json_rpc"), "/json_rpc").await?, "{}");
    assert_eq!(call(&url, "/login").await, Err(TransportError::Denied));
    for path in ["/large", "/proxy", "/silent"] {
        let error = call(&url, path).await.unwrap_err();
        assert!(error.may_have_executed(), "{path}");
    }
    tokio::time::resume();
    // Bound but not listening, so that no other test can take the port.
    let closed = TcpSocket::new_v4()?;
    closed.bind("127.0.0.1:0".parse()?)?;
    let refused = call(&format!("http://{}", closed.local_addr()?), "/").await;
    assert!(matches!(refused, Err(TransportError::NotSent(_))));
    Ok(())
}

#[tokio::test]
async fn proxy_with_basic_authentication_gets_only_the_login_in_the_url() -> anyhow::Result<()> {
    let proxy = |headers: HeaderMap| async move {
        let login = headers.get("authorization");
        if login.is_some_and(|login| login == "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==") {
            return Ok("{}");
        }
        let challenge = [("www-authenticate", "Basic realm=\"proxy\""), ("connection", "close")];
        Err((StatusCode::UNAUTHORIZED, challenge))
    };
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let host = listener.local_addr()?;
    tokio::spawn(axum::serve(listener, Router::new().route("/", post(proxy))).into_future());
    assert_eq!(call(&format!("http://Aladdin:open%20sesame@{host}"), "/").await?, "{}");
    let denied = Err(TransportError::Denied);
    assert_eq!(call(&format!("http://Aladdin:wrong@{host}"), "/").await, denied);
    let login = Login { username: "Aladdin".into(), password: "open sesame".into() };
    let direct =
        HttpTransport::new(&format!("http://{host}"), Some(login), Duration::from_secs(30))?;
    assert_eq!(direct.post("/", Bytes::new()).await, denied);
    Ok(())
}

/// Monero 0.18 offers only MD5, and 0.19 with `--disable-md5` only SHA-256.
#[tokio::test]
async fn login_works_with_either_digest() -> anyhow::Result<()> {
    for (algorithm, expected) in [
        ("MD5", "534c17765fe287ada5a5e153e13e9e77"),
        ("SHA-256", "ce4de0cb75435a54777f7d14118f687e3e5f30369dcbe68daa33a8ea463b9bb5"),
    ] {
        let server = move |headers: HeaderMap| async move {
            if let Some(login) = headers.get("authorization") {
                return Ok(login.to_str().unwrap().to_owned());
            }
            let offer = |suffix| {
                let fields = r#"realm="monero-rpc",nonce="c2FsdA==",stale=false"#;
                let offer = format!(r#"Digest qop="auth",algorithm={algorithm}{suffix},{fields}"#);
                ("www-authenticate", offer)
            };
            Err((StatusCode::UNAUTHORIZED, AppendHeaders([offer(""), offer("-sess")])))
        };
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://pool:secret@{}", listener.local_addr()?);
        tokio::spawn(axum::serve(listener, Router::new().route("/", post(server))).into_future());
        let login = String::from_utf8(call(&url, "/").await?.to_vec())?;
        assert!(login.contains(&format!("algorithm={algorithm},")), "{login}");
        assert!(login.ends_with(&format!("response=\"{expected}\"")), "{login}");
    }
    Ok(())
}

#[test]
fn host_that_no_certificate_can_name_is_rejected_for_https() {
    let new = |url| HttpTransport::new(url, None, Duration::ZERO);
    assert!(new("http://-node:18081").is_ok());
    assert!(new("https://-node:18081").is_err());
}

#[test]
fn passwords_are_never_shown() {
    let new = |url| HttpTransport::new(url, None, Duration::ZERO);
    assert_eq!(new("http://pool:secret@[::1]:18081/").unwrap().name(), "[::1]:18081");
    for url in ["", "pool:secret@node:1", "ftp://pool:secret@node", "http://pool:secret@node/?a"] {
        let error = new(url).err().expect(url);
        assert!(!format!("{error} {error:?}").contains("secret"));
    }
}
