//! Caching, compression, CORS and rate limiting.

use std::io::Read;

use reqwest::Response;

use crate::support::{ALICE, TestPool, trust_loopback};

fn header<'a>(response: &'a Response, name: &str) -> &'a str {
    let value = response.headers().get(name);
    value.and_then(|value| value.to_str().ok()).unwrap_or_default()
}

#[tokio::test]
async fn unchanged_list_returns_304_despite_new_shares() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let first = pool.get("/api/v1/blocks").await?;
    let tag = header(&first, "etag").to_owned();
    assert!(tag.starts_with("W/\""), "{tag}");
    assert_eq!(header(&first, "cache-control"), "no-cache");
    let index: u64 = header(&first, "x-raftpool-index").parse()?;
    pool.credit(ALICE, "garage", 100)?;
    let second = pool.get_with("/api/v1/blocks", &[("if-none-match", &tag)]).await?;
    assert_eq!(second.status(), 304);
    assert_eq!(header(&second, "x-raftpool-index"), (index + 1).to_string());
    assert_eq!(header(&second, "etag"), tag);
    assert_eq!(header(&second, "access-control-allow-origin"), "*");
    assert!(second.bytes().await?.is_empty());
    let others = format!("\"other\", {tag}");
    let third = pool.get_with("/api/v1/blocks", &[("if-none-match", &others)]).await?;
    assert_eq!(third.status(), 304);
    pool.record_block(9)?;
    let fourth = pool.get_with("/api/v1/blocks", &[("if-none-match", &tag)]).await?;
    assert_eq!(fourth.status(), 200);
    assert_ne!(header(&fourth, "etag"), tag);
    Ok(())
}

#[tokio::test]
async fn responses_are_compressed_when_client_accepts_it() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let plain = pool.get("/api/v1/blocks").await?.bytes().await?;
    let compressed = pool.get_with("/api/v1/blocks", &[("accept-encoding", "gzip")]).await?;
    assert_eq!(header(&compressed, "content-encoding"), "gzip");
    let compressed = compressed.bytes().await?;
    assert!(compressed.len() * 2 < plain.len(), "{} of {}", compressed.len(), plain.len());
    let mut decompressed = Vec::new();
    flate2::read::GzDecoder::new(&compressed[..]).read_to_end(&mut decompressed)?;
    assert_eq!(decompressed, plain);
    let zstd = pool.get_with("/api/v1/blocks", &[("accept-encoding", "zstd")]).await?;
    assert_eq!(header(&zstd, "content-encoding"), "zstd");
    Ok(())
}

/// P9: an address that floods the API is rejected with `Retry-After`, while pages, health checks
/// and metrics remain available.
#[tokio::test]
async fn rate_limited_address_gets_retry_after() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| {
        trust_loopback(config);
        config.requests_per_minute_per_ip_max = 4;
    });
    let pool = pool.await?.with_public_visitor()?;
    pool.set_up()?;
    for remaining in ["1", "0"] {
        let response = pool.get("/api/v1/blocks").await?;
        assert_eq!(response.status(), 200);
        assert_eq!(header(&response, "ratelimit-policy"), "\"address\";q=4;w=60");
        let limit = header(&response, "ratelimit").to_owned();
        assert!(limit.starts_with(&format!("\"address\";r={remaining};t=")), "{limit}");
    }
    let rejected = pool.get("/api/v1/blocks").await?;
    let wait_s: u64 = header(&rejected, "retry-after").parse()?;
    assert!((1..=16).contains(&wait_s), "{wait_s}");
    let problem = pool.problem("/api/v1/nowhere", 429).await?;
    assert_eq!(problem["code"], "too_many_requests");
    for path in ["/", "/livez", "/metrics"] {
        assert_eq!(pool.get(path).await?.status(), 200, "{path}");
    }
    Ok(())
}

#[tokio::test]
async fn cors_allows_only_configured_origins() -> anyhow::Result<()> {
    let own = "https://pool.example";
    let pool = TestPool::with(|config| config.cors_origins = vec![own.into()]).await?;
    let get_from = async |origin: &str| pool.get_with("/api/v1/pool", &[("origin", origin)]).await;
    let allowed = get_from(own).await?;
    assert_eq!(header(&allowed, "access-control-allow-origin"), own);
    let vary: Vec<_> = allowed.headers().get_all("vary").iter().collect();
    assert!(vary.iter().any(|value| *value == "origin"), "{vary:?}");
    let foreign = get_from("https://evil.example").await?;
    assert_eq!(foreign.headers().get("access-control-allow-origin"), None);
    assert_eq!(foreign.status(), 200);
    Ok(())
}
