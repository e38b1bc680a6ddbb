//! The dashboard's static files and the `index.html` fallback for unmatched paths.

pub mod pools;

use reqwest::Response;

use crate::support::TestPool;

fn header<'a>(response: &'a Response, name: &str) -> &'a str {
    let value = response.headers().get(name);
    value.and_then(|value| value.to_str().ok()).unwrap_or_default()
}

#[tokio::test]
async fn only_dashboard_routes_fall_back_to_index_html() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    for path in [
        "/",
        "/blocks",
        "/miner/xet:alice",
        "/miner/xet:alice/my%20rig",
        "/api",
        "/coins/monero",
        "/coins/monero/start",
        "/index.html",
    ] {
        let response = pool.get(path).await?;
        assert_eq!(response.status(), 200, "{path}");
        assert_eq!(header(&response, "content-type"), "text/html; charset=utf-8", "{path}");
        assert_eq!(header(&response, "cache-control"), "no-cache", "{path}");
        assert!(response.text().await?.contains("theme()"), "{path}");
    }
    for path in [
        "/assets/none.js",
        "/assets/",
        "/robots.txt",
        "/.env",
        "/api/v1/none",
        "/api/",
        "/stats_address",
        "/pool/stats",
        "/miner/xet:alice/stats",
        "/miner/xet:alice/chart/hashrate",
        "/coins/monero/miner/4alice/payments",
        "/live_stats",
        "/coins/monero/api/stats",
        "/getwork/x",
        "/metrics/x",
        "/assets/..%2findex.html",
    ] {
        assert_eq!(pool.problem(path, 404).await?["code"], "unknown_path", "{path}");
    }
    let page = pool.get_with("/pool/stats", &[("accept", "text/html")]).await?;
    assert_eq!(page.status(), 404);
    assert!(page.text().await?.contains("theme()"));
    let worker = pool.get_with("/miner/xet:alice/stats", &[("accept", "text/html")]).await?;
    assert_eq!(worker.status(), 200);
    Ok(())
}

#[tokio::test]
async fn hashed_assets_are_immutable_and_compressed() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let path = "/assets/app-1f.js";
    let compressed = pool.get_with(path, &[("accept-encoding", "gzip, br")]).await?;
    assert_eq!(header(&compressed, "content-type"), "text/javascript; charset=utf-8");
    assert_eq!(header(&compressed, "cache-control"), "public, max-age=31536000, immutable");
    assert_eq!(header(&compressed, "content-encoding"), "gzip");
    let tag = header(&compressed, "etag").to_owned();
    assert!(compressed.bytes().await?.len() < 200);
    assert_eq!(pool.get(path).await?.bytes().await?.len(), 4_096);
    let revalidated = pool.get_with(path, &[("if-none-match", &tag)]).await?;
    assert_eq!(revalidated.status(), 304);
    let small = pool.get("/favicon.svg").await?;
    assert_eq!(header(&small, "content-type"), "image/svg+xml");
    assert_eq!(header(&small, "cache-control"), "no-cache");
    Ok(())
}

/// P9: untrusted text in a name or address can never run as a script in another user's browser.
#[tokio::test]
async fn csp_allows_only_own_scripts_and_node_connections() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    // The nodes are polled in the background, beginning at server startup.
    let deadline = std::time::Instant::now() + std::time::Duration::from_secs(10);
    let policy = loop {
        let response = pool.get("/").await?;
        let policy = header(&response, "content-security-policy").to_owned();
        if policy.contains("https://one.pool.example") || std::time::Instant::now() > deadline {
            break policy;
        }
        tokio::task::yield_now().await;
    };
    assert!(policy.starts_with("default-src 'none'; script-src 'self' 'sha256-"), "{policy}");
    assert!(
        policy.ends_with("connect-src 'self' ws://127.0.0.1:44325 https://one.pool.example"),
        "{policy}"
    );
    assert!(!policy.contains("unsafe") && !policy.contains('*'), "{policy}");
    Ok(())
}
