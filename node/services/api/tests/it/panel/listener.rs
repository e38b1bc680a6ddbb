//! Access control on the panel's listener, before and after login.

use std::sync::Arc;

use anyhow::Context;
use axum::body::Body;
use hyper_util::rt::{TokioExecutor, TokioIo};
use raftpool_api::ApiTls;
use raftpool_api::panel::{PanelConfig, PanelError};
use raftpool_ledger::command::CredentialKind;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::testing::{as_user, log_in, sample_credential};
use reqwest::Method;
use serde_json::{Value, json};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::fixture::{OWNER_ID, PanelFixture, code, config};
use crate::browser::PASSWORD;
use crate::socket::by_otto;

const NAME: &str = "panel.pool.example";
const SECURE_COOKIE: &str = "__Host-raftpool-panel=viewer";

#[tokio::test]
async fn owner_created_on_socket_can_log_in_but_miner_cannot() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    for (name, role) in [("First", "owner"), ("miner", "none")] {
        let body = by_otto(json!({"name": name, "password": PASSWORD, "role": role}));
        fixture.socket.post("/admin/v1/users/create", &body).await?;
    }
    let login = |name, password| {
        let request = fixture.bare_request(Method::POST, "/api/v1/account/session");
        request.json(&json!({"name": name, "password": password}))
    };
    assert_eq!(code(login("miner", PASSWORD)).await?, "forbidden");
    let logged_in = login("first", PASSWORD).send().await?.error_for_status()?;
    let session =
        logged_in.headers()["set-cookie"].to_str()?.split(['=', ';']).nth(1).context("a cookie")?;
    fixture.post(session, "/payouts/pause", json!({}), "ok").await?;

    let other = "walnut ferry candle ninety";
    let body = by_otto(json!({"name": "first", "password": other}));
    fixture.socket.post("/admin/v1/users/password", &body).await?;
    fixture.post(session, "/payouts/resume", json!({}), "login_required").await?;
    assert_eq!(code(login("first", other)).await?, "ok");
    Ok(())
}

#[tokio::test]
async fn api_token_of_an_owner_is_no_login_on_the_panel() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.propose(log_in(OWNER_ID, CredentialKind::Session, "public"))?;
    let token = sample_credential(CredentialKind::ApiToken, "token");
    fixture.pool.propose(as_user("public", Change::CreateCredential(token)))?;
    for path in ["/admin/v1/status", "/api/v1/account"] {
        let request = fixture.bare_request(Method::GET, path).bearer_auth("token");
        assert_eq!(code(request).await?, "login_required", "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn public_and_panel_sessions_and_listeners_are_separate() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.propose(log_in(OWNER_ID, CredentialKind::Session, "public"))?;
    for (name, value) in [
        ("cookie", "raftpool=public"),
        ("cookie", "raftpool-panel=public"),
        ("authorization", "Bearer owner"),
    ] {
        let request = fixture.bare_request(Method::GET, "/admin/v1/status").header(name, value);
        assert_eq!(code(request).await?, "login_required", "{value}");
    }
    for (path, cookie, status) in [
        ("/api/v1/account", "raftpool=public", 200),
        ("/api/v1/account", "raftpool=owner", 401),
        ("/admin/v1/status", "raftpool-panel=owner", 404),
    ] {
        let response = fixture.pool.get_with(path, &[("cookie", cookie)]).await?;
        assert_eq!(response.status(), status, "{path} with {cookie}");
    }
    Ok(())
}

#[tokio::test]
async fn the_account_service_identifies_the_panels_listener() -> anyhow::Result<()> {
    let (fixture, path) = (PanelFixture::start().await?, "/api/v1/account/service");
    let response = fixture.bare_request(Method::GET, path).send().await?;
    let service: serde_json::Value = response.json().await?;
    assert_eq!(service["is_panel"], true);
    assert_eq!(service["is_logged_in"], false);
    let public: serde_json::Value = fixture.pool.get(path).await?.json().await?;
    assert_eq!(public["is_panel"], false);
    Ok(())
}

#[tokio::test]
async fn cross_site_post_changes_nothing() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let pause = || {
        fixture
            .request_as("owner", Method::POST, "/payouts/pause")
            .json(&json!({"reason": "a try"}))
    };
    let public_pages = fixture.pool.url("");
    for (name, value, expected) in [
        ("sec-fetch-site", "cross-site", "cross_site"),
        ("sec-fetch-site", "same-site", "cross_site"),
        ("origin", "https://other.example", "tls_required"),
        ("origin", public_pages.as_str(), "cross_site"),
        ("origin", "null", "tls_required"),
        ("accept", "*/*", "cross_site"),
    ] {
        let response = pause().header(name, value).send().await?;
        assert!(!response.headers().contains_key("access-control-allow-origin"));
        assert_eq!(response.json::<Value>().await?["code"], expected, "{value}");
    }
    assert_eq!(fixture.read("/status").await?["payouts_paused_reason"], Value::Null);
    let own = format!("http://{}", fixture.panel.local_addr());
    assert_eq!(code(pause().header("origin", own)).await?, "ok");
    Ok(())
}

#[tokio::test]
async fn panel_accepts_only_its_own_host_names() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    for (host, expected) in [
        ("LocalHost:1", "ok"),
        ("[::1]:8002", "ok"),
        ("other.example", "forbidden"),
        ("localhost.other.example", "forbidden"),
        ("other.example@localhost", "forbidden"),
        ("other.localhost", "forbidden"),
    ] {
        for request in [
            fixture.bare_request(Method::GET, "/panel"),
            fixture.request_as("owner", Method::GET, "/status"),
        ] {
            assert_eq!(code(request.header("host", host)).await?, expected, "{host}");
        }
    }
    let page = fixture.bare_request(Method::GET, "/").send().await?;
    assert_eq!(page.url().path(), "/panel");
    assert_eq!(page.headers()["x-frame-options"], "DENY");
    Ok(())
}

#[tokio::test]
async fn only_allowed_networks_reach_the_panel_also_through_a_proxy() -> anyhow::Result<()> {
    let (office, proxy) = ("192.0.2.0/24".parse()?, "127.0.0.0/8".parse()?);
    let direct = PanelFixture::with(|config| config.allowed_from = vec![office], None).await?;
    assert!(direct.bare_request(Method::GET, "/panel").send().await.is_err());
    let behind = |config: &mut PanelConfig| {
        config.allowed_from = vec![office];
        config.proxied_from = vec![proxy];
    };
    let fixture = PanelFixture::with(behind, None).await?;
    for (client_ip, scheme, expected) in [
        ("192.0.2.7", "https", "ok"),
        ("192.0.2.7", "http", "tls_required"),
        ("198.51.100.1", "https", "forbidden"),
        ("192.0.2.7, 198.51.100.1", "https", "forbidden"),
    ] {
        let request =
            fixture.bare_request(Method::GET, "/admin/v1/status").header("cookie", SECURE_COOKIE);
        let request =
            request.header("x-forwarded-for", client_ip).header("x-forwarded-proto", scheme);
        assert_eq!(code(request).await?, expected, "{client_ip} by {scheme}");
    }
    Ok(())
}

#[tokio::test]
async fn panel_with_host_name_accepts_sessions_only_over_tls() -> anyhow::Result<()> {
    let (tls, connector) = certified()?;
    let with_host =
        |config: &mut PanelConfig| config.hosts = vec![" https://Panel.Pool.example:8002/".into()];
    let fixture = PanelFixture::with(with_host, Some(tls)).await?;
    let plain = fixture.request_as("viewer", Method::GET, "/status").header("host", NAME);
    assert_eq!(code(plain).await?, "tls_required");
    let stream = tokio::net::TcpStream::connect(fixture.panel.local_addr()).await?;
    let stream = TokioIo::new(connector.connect(NAME.try_into()?, stream).await?);
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await?;
    tokio::spawn(connection);
    for (host, status) in [(NAME, 200), ("localhost", 403)] {
        let request = hyper::Request::get(format!("https://{host}/admin/v1/status"));
        let request = request.header("cookie", SECURE_COOKIE).body(Body::empty())?;
        assert_eq!(sender.send_request(request).await?.status(), status, "{host}");
    }
    Ok(())
}

#[test]
fn non_loopback_panel_requires_tls_and_host_names() -> anyhow::Result<()> {
    config("[::1]:8002")?.check(false)?;
    let mut open = config("0.0.0.0:8002")?;
    assert!(matches!(open.check(false), Err(PanelError::NoTls(_))));
    assert!(matches!(open.check(true), Err(PanelError::NoHosts(_))));
    for wrong in ["*", "", "a.example, b.example"] {
        open.hosts = vec![wrong.into()];
        assert!(matches!(open.check(true), Err(PanelError::BadHost(_))), "{wrong}");
    }
    open.hosts = vec![NAME.into(), "2001:db8::1".into()];
    Ok(open.check(true)?)
}

#[tokio::test]
async fn panel_without_quorum_rejects_reads() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.cluster.fail_linearize("no majority");
    assert_eq!(code(fixture.request_as("owner", Method::GET, "/users")).await?, "not_confirmed");
    Ok(())
}

/// Creates a certificate for [`NAME`] and an HTTP/2 connector that trusts it.
fn certified() -> anyhow::Result<(ApiTls, TlsConnector)> {
    let pair = rcgen::KeyPair::generate()?;
    let certificate = rcgen::CertificateParams::new(vec![NAME.to_owned()])?.self_signed(&pair)?;
    let key = PrivateKeyDer::try_from(pair.serialize_der()).map_err(anyhow::Error::msg)?;
    #[expect(deprecated, reason = "ring is the only provider that is built")]
    let provider = Arc::new(ring::default_provider());
    let certified = CertifiedKey::from_der(vec![certificate.der().clone()], key, &provider)?;
    let tls = ApiTls {
        certificate: Arc::new(SingleCertAndKey::from(certified)),
        names: tokio::sync::watch::channel(vec![NAME.to_owned()]).1,
        redirects_pages: tokio::sync::watch::channel(true).1,
        hsts_seconds: 0,
    };
    let mut roots = RootCertStore::empty();
    roots.add(certificate.der().clone())?;
    let mut client = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    client.alpn_protocols = vec!["h2".into()];
    Ok((tls, Arc::new(client).into()))
}
