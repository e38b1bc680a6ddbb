//! Account access control: origins, transport security, tokens, links, and nodes that must not
//! serve accounts.

use raftpool_api::ApiConfig;
use raftpool_base::time::MINUTE_MS;
use raftpool_secrets::Keyring;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::*;
use crate::support::{ALICE, BOB};

async fn behind_proxy(pool: &TestPool) -> Result<TestPool> {
    let proxies = vec!["127.0.0.1/32".parse()?];
    let name = |config: &mut ApiConfig| config.proxied_from = proxies;
    pool.add_node(keys(), name, |cluster| cluster).await
}

fn through_proxy(pool: &TestPool, scheme: &str, client: &str) -> Browser {
    let browser = pool.browser().with("x-forwarded-proto", scheme);
    browser.with("x-forwarded-for", client)
}

#[tokio::test]
async fn cross_site_requests_cannot_change_or_read_an_account() -> Result<()> {
    let (pool, browser) = setup().await?;
    let proposed = pool.cluster.proposal_count();
    let (tokens, body) = (path("tokens"), json!({"label": "script"}));
    let from = |site, origin: &str| browser.with("sec-fetch-site", site).with("origin", origin);
    for (site, origin, code) in [
        ("cross-site", "https://other.example", "tls_required"),
        ("cross-site", "http://localhost", "cross_site"),
        ("same-site", "http://127.0.0.1", "cross_site"),
        ("", "http://127.0.0.1", "cross_site"),
        ("", "null", "tls_required"),
        ("", "", "cross_site"),
    ] {
        let page = from(site, origin);
        assert_eq!(page.post(&tokens, body.clone()).await?.code(), code, "{site} {origin}");
        assert_eq!(page.log_in(NAME, PASSWORD).await?.code(), code);
        let read = page.get(ACCOUNT).await?;
        assert!(!read.headers.contains_key("access-control-allow-origin"));
        assert_eq!(read.headers["cache-control"], "no-store");
    }
    assert_eq!(pool.cluster.proposal_count(), proposed);
    let old_browser = from("", &pool.url(""));
    old_browser.post(&tokens, body).await?.expect(201).map(drop)
}

#[tokio::test]
async fn credentials_require_tls_or_loopback() -> Result<()> {
    let (pool, _) = setup().await?;
    let proxied = behind_proxy(&pool).await?;
    for insecure in [
        pool.browser().with("host", "pool.example"),
        // A bare `proxy_pass` of nginx 1.29.7 or newer.
        pool.browser().with("origin", "http://pool.example"),
        pool.browser().with("origin", "https://pool.example"),
        through_proxy(&pool, "https", "192.0.2.7"),
        through_proxy(&proxied, "http", "192.0.2.7"),
        through_proxy(&proxied, "", "127.0.0.2"),
    ] {
        assert_eq!(insecure.log_in(NAME, PASSWORD).await?.code(), "tls_required");
        assert_eq!(insecure.get(ACCOUNT).await?.code(), "tls_required");
    }
    for host in ["localhost:8000", "[::1]:8000", "LOCALHOST"] {
        let service = pool.browser().with("host", host).get(&path("service")).await?;
        assert_eq!(service.body["state"], "on", "{host}");
    }
    let safe = through_proxy(&proxied, "https", "192.0.2.7");
    let reply = safe.log_in(NAME, PASSWORD).await?;
    let (cookie, rules) =
        reply.headers["set-cookie"].to_str()?.split_once("; ").context("rules")?;
    assert_eq!(rules, "Path=/; Max-Age=2419200; HttpOnly; SameSite=Strict; Secure");
    assert_eq!(security(&safe).await?["sessions"][1]["client"], "Unknown client, 192.0.2.7");
    // Any host in the domain could have set a cookie without the prefix.
    let planted = cookie.strip_prefix("__Host-").context("the prefix")?;
    let victim = through_proxy(&proxied, "https", "192.0.2.8").with("cookie", planted);
    victim.get(ACCOUNT).await?.expect(401).map(drop)
}

#[tokio::test]
async fn onion_site_logs_in_and_signs_over_plain_http() -> Result<()> {
    let site = format!("{}.onion", "a".repeat(56));
    let origin = format!("http://{site}");
    let (pool, _) = setup().await?;
    let name = |config: &mut ApiConfig| config.cors_origins = vec!["*".into(), origin.clone()];
    let node = pool.add_node(keys(), name, |cluster| cluster).await?;
    let browser = node.browser().with("host", &site).with("origin", &origin);
    let reply = browser.with("sec-fetch-site", "").log_in(NAME, PASSWORD).await?;
    let cookie = reply.headers["set-cookie"].to_str()?;
    assert!(cookie.starts_with("raftpool=") && !cookie.contains("; Secure"), "{cookie}");
    browser.get(ACCOUNT).await?.expect(200)?;
    let signed = browser.sign("own", NAME, ALICE).await?;
    let text = signed["text"].as_str().context("a text")?;
    assert!(text.starts_with(&format!("Sign in at {site} to ")), "{text}");
    let foreign = browser.with("sec-fetch-site", "").with("origin", "http://other.onion");
    assert_eq!(foreign.log_in(NAME, PASSWORD).await?.code(), "cross_site");
    Ok(())
}

#[tokio::test]
async fn request_through_bare_nginx_proxy_pass_is_not_local() -> Result<()> {
    let (pool, _) = setup().await?;
    let address = pool.browser().address;
    let mut proxy = TcpStream::connect(address).await?;
    let request = format!("GET {ACCOUNT} HTTP/1.0\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    proxy.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    proxy.read_to_string(&mut response).await?;
    assert!(response.contains("tls_required"), "{response}");
    Ok(())
}

#[tokio::test]
async fn login_attempts_are_throttled_per_network() -> Result<()> {
    let (pool, _) = setup().await?;
    let proxied = behind_proxy(&pool).await?;
    let mut statuses = Vec::new();
    while statuses.last() != Some(&429) {
        let client = through_proxy(&proxied, "https", &format!("2001:db8::{}", statuses.len()));
        statuses.push(client.post(&path("session"), json!({})).await?.status);
        assert!(statuses.len() < 300, "{statuses:?}");
    }
    assert!(statuses.len() > 30, "{statuses:?}");
    let other = through_proxy(&proxied, "https", "2001:db8:1::1");
    other.log_in(NAME, PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn private_address_has_no_rate_limit_but_its_guesses_lock_the_password() -> Result<()> {
    let (pool, _) = setup().await?;
    let stranger = pool.browser();
    for _ in 0..100 {
        assert_ne!(stranger.post(&path("session"), json!({})).await?.status, 429);
    }
    pool.browser().log_in(NAME, PASSWORD).await?.expect(201)?;
    // Each guess comes over a new connection, and the clock stands still.
    let guesses = (0..6).map(|_| async { pool.browser().log_in(NAME, "a wrong guess").await });
    futures_util::future::try_join_all(guesses).await?;
    pool.browser().log_in(NAME, PASSWORD).await?.expect(401)?;
    let proxied = behind_proxy(&pool).await?;
    let elsewhere = through_proxy(&proxied, "https", "192.0.2.7");
    elsewhere.log_in(NAME, PASSWORD).await?.expect(201).map(drop)
}

/// The access that a request requires. Each level includes the previous ones.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
enum AccessLevel {
    Nothing,
    Reading,
    Token,
    Session,
    StepUp,
}

#[tokio::test]
async fn links_tokens_and_old_sessions_have_limited_access() -> Result<()> {
    use AccessLevel::*;
    let (pool, browser) = setup().await?;
    let phone = Phone::set_up(&pool, &browser).await?;
    browser.own(NAME, ALICE).await?;
    let callers = [
        (pool.browser(), Nothing, "login_required"),
        (browser.link().await?, Reading, "forbidden"),
        (browser.token(true).await?, Reading, "forbidden"),
        (browser.token(false).await?, Token, "forbidden"),
        (browser.clone(), Session, "step_up_required"),
    ];
    pool.clock.advance(6 * MINUTE_MS);
    let signed = browser.sign("own", NAME, BOB).await?;
    let app = json!({"secret": totp::encode_secret(&phone.secret), "code": phone.code(&pool)});
    let requests = [
        (Reading, "GET", "", Value::Null),
        (Reading, "GET", "/addresses", Value::Null),
        (Token, "PUT", "/addresses/xet:bob", Value::Null),
        (Session, "GET", "/security", Value::Null),
        (Session, "DELETE", "/sessions", Value::Null),
        (StepUp, "GET", "/export", Value::Null),
        (StepUp, "PUT", "/password", json!({"password": NEW_PASSWORD})),
        (StepUp, "POST", "/totp", Value::Null),
        (StepUp, "PUT", "/totp", app),
        (StepUp, "POST", "/recovery-codes", Value::Null),
        (StepUp, "DELETE", "/totp", Value::Null),
        (StepUp, "POST", "/passkey-options", Value::Null),
        (StepUp, "POST", "/tokens", json!({"label": "more"})),
        (StepUp, "POST", "/links", json!({"label": "more"})),
        (StepUp, "PUT", "/addresses/xet:bob/ownership", signed),
        (StepUp, "DELETE", "/addresses/xet:alice", Value::Null),
        (StepUp, "DELETE", "", Value::Null),
    ];
    let try_all = async |caller: &Browser, granted: AccessLevel, error_code: &str| {
        for (required, method, rest, body) in &requests {
            let path = format!("{ACCOUNT}{rest}");
            let reply = caller.request(method.parse()?, &path, body.clone()).await?;
            let expected = if granted >= *required { "" } else { error_code };
            assert_eq!(reply.code(), expected, "{granted:?}: {method} {path}: {}", reply.body);
        }
        anyhow::Ok(())
    };
    for (caller, granted, error_code) in &callers {
        try_all(caller, *granted, error_code).await?;
    }
    let factors = |password| json!({"password": password, "code": phone.recovery_codes[0]});
    browser.post(&path("step-up"), factors(NEW_PASSWORD)).await?.expect(401)?;
    browser.post(&path("step-up"), factors(PASSWORD)).await?.expect(204)?;
    try_all(&browser, StepUp, "").await
}

#[tokio::test]
async fn tokens_and_links_expire_can_be_revoked_and_are_not_cookies() -> Result<()> {
    let (pool, browser) = setup().await?;
    let friend = pool.register("shed").await?;
    for (kind, shown_name) in [("tokens", NAME), ("links", "for a minute")] {
        let until = |end_ms| json!({"label": " for a minute", "expires_at_ms": end_ms});
        browser.post(&path(kind), until(0)).await?.expect(400)?;
        let body = until(pool.clock.now_ms() + MINUTE_MS);
        let revoked = browser.post(&path(kind), body.clone()).await?;
        let secret = browser.post(&path(kind), body).await?.text("secret")?;
        assert_eq!(security(&browser).await?[kind][0]["id"], revoked.body["id"]);
        browser.delete(&path(&format!("{kind}/{}", revoked.text("id")?))).await?.expect(204)?;
        browser.with_bearer(&revoked.text("secret")?).get(ACCOUNT).await?.expect(401)?;

        let as_cookie = pool.browser().with("cookie", &format!("raftpool={secret}"));
        as_cookie.get(ACCOUNT).await?.expect(401)?;
        let visiting = friend.with("authorization", &format!("bearer  {secret}"));
        assert_eq!(visiting.get(ACCOUNT).await?.expect(200)?["name"], shown_name);
        pool.clock.advance(MINUTE_MS);
        visiting.get(ACCOUNT).await?.expect(401)?;
        assert_eq!(security(&browser).await?[kind], json!([]));
    }
    Ok(())
}

#[tokio::test]
async fn missing_key_is_reported() -> Result<()> {
    let pool = TestPool::filled().await?;
    let browser = pool.browser();
    assert_eq!(browser.get(&path("service")).await?.expect(200)?["state"], "off");
    assert_eq!(browser.log_in(NAME, PASSWORD).await?.code(), "accounts_off");
    assert_eq!(browser.get(ACCOUNT).await?.code(), "accounts_off");
    Ok(())
}

#[tokio::test]
async fn node_with_wrong_key_counts_no_attempt_and_seals_nothing() -> Result<()> {
    let (pool, _) = setup().await?;
    let proposed = pool.cluster.proposal_count();
    let node = async |id| {
        let keys = Keyring::parse(&Keyring::line(id, &[8; 32]))?;
        pool.add_node(keys, |_| {}, |cluster| cluster).await
    };
    let (mistyped, foreign) = (node(1).await?, node(2).await?);
    assert_eq!(mistyped.browser().log_in(NAME, PASSWORD).await?.code(), "key_missing");
    let body = json!({"name": "shed", "password": PASSWORD});
    assert_eq!(foreign.browser().post(ACCOUNT, body).await?.code(), "key_missing");
    assert_eq!(pool.cluster.proposal_count(), proposed);
    Ok(())
}

#[tokio::test]
async fn partitioned_node_does_not_serve_accounts() -> Result<()> {
    let (pool, browser) = setup().await?;
    pool.cluster.fail_linearize("no majority");
    assert_eq!(browser.get(ACCOUNT).await?.code(), "not_confirmed");
    assert_eq!(browser.log_in(NAME, PASSWORD).await?.code(), "not_confirmed");
    pool.cluster.heal();
    browser.get(ACCOUNT).await?.expect(200).map(drop)
}

#[tokio::test]
async fn errors_name_field_or_reason_but_no_node_address() -> Result<()> {
    let (pool, browser) = setup().await?;
    let register = |name: &str| json!({"name": name, "password": PASSWORD});
    let unauthenticated = pool.browser();
    let taken = unauthenticated.post(ACCOUNT, register(NAME)).await?.expect(409)?;
    assert_eq!(taken["reason"], "name_taken");
    let invalid = unauthenticated.post(ACCOUNT, register("!")).await?.expect(400)?;
    assert_eq!(invalid["parameter"], "name");

    pool.cluster.fail_next(1, raftpool_ledger::testing::Fault::NotAccepted);
    let rejected = unauthenticated.post(ACCOUNT, register("other")).await?.expect(503)?;
    let detail = "nothing has changed or will change, so it is safe to retry";
    assert_eq!(rejected["detail"], detail);
    pool.cluster.fail_linearize("no response from node 2 at 10.0.0.2:5078");
    let unconfirmed = browser.get(ACCOUNT).await?.expect(503)?;
    assert!(!unconfirmed.to_string().contains("10.0.0.2"), "{unconfirmed}");
    Ok(())
}
