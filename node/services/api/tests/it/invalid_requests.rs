//! Malformed requests are rejected with clear errors and never cause a server failure.

use raftpool_testkit::Random;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::support::{ALICE, TestPool};

#[tokio::test]
async fn bad_parameter_errors_name_parameter_and_cause() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let workers = format!("/api/v1/miners/{ALICE}/workers");
    let cases = [
        ("/api/v1/blocks?limit=0".to_owned(), "limit", "from 1 to 100"),
        ("/api/v1/blocks?limit=101".to_owned(), "limit", "from 1 to 100"),
        ("/api/v1/blocks?limit=ten".to_owned(), "limit", "whole number"),
        ("/api/v1/payouts?before=-1".to_owned(), "before", "whole number"),
        ("/api/v1/payouts?befor=1".to_owned(), "befor", "before, limit, min_index"),
        ("/api/v1/blocks?before=1&before=2".to_owned(), "before", "once"),
        ("/api/v1/miners?after=".to_owned(), "after", "characters"),
        (format!("{workers}?after={}", "a".repeat(300)), "after", "characters"),
        ("/api/v1/pool?min_index=soon".to_owned(), "min_index", "whole number"),
    ];
    for (path, parameter, detail) in cases {
        let problem = pool.problem(&path, 400).await?;
        assert_eq!(problem["code"], "bad_parameter", "{path}");
        assert_eq!(problem["parameter"], parameter, "{path}");
        assert!(problem["detail"].as_str().is_some_and(|text| text.contains(detail)), "{problem}");
    }
    Ok(())
}

#[tokio::test]
async fn invalid_and_unknown_paths_have_specific_error_codes() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    for (path, status, code) in [
        ("/api/v1/miners/xet:nobody", 404, "not_found"),
        ("/api/v1/miners/xet:nobody/workers", 404, "not_found"),
        ("/api/v1/miners/xet:nobody/payouts", 404, "not_found"),
        ("/api/v1/miners/a%20b", 400, "bad_path"),
        ("/api/v1/miners/%ff%fe", 400, "bad_path"),
        ("/api/v1/miners/..%2f..%2fetc", 400, "bad_path"),
        ("/api/v1/blocks/abc", 400, "bad_path"),
        ("/api/v1/payouts/first", 400, "bad_path"),
        ("/api/v1/payouts/%2B1", 400, "bad_path"),
        ("/api/v1/payouts/18446744073709551616", 400, "bad_path"),
        ("/api/v1/payouts/18446744073709551615", 404, "not_found"),
        ("/api/v1/payouts/0", 404, "not_found"),
        ("/api/v1", 404, "unknown_path"),
        ("/api/v1/", 404, "unknown_path"),
        ("/api/v2/pool", 404, "unknown_path"),
        ("/api/v1/miners/", 404, "unknown_path"),
    ] {
        assert_eq!(pool.problem(path, status).await?["code"], code, "{path}");
    }
    let unknown = format!("/api/v1/blocks/{}", "77".repeat(32));
    assert_eq!(pool.problem(&unknown, 404).await?["code"], "not_found");
    Ok(())
}

#[tokio::test]
async fn boundary_cursors_return_empty_or_full_pages() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    for (path, rows) in [
        ("/api/v1/blocks?before=0", 0),
        ("/api/v1/blocks?before=1", 0),
        ("/api/v1/blocks?before=18446744073709551615", 5),
        ("/api/v1/payouts?before=0", 0),
        ("/api/v1/payouts?before=18446744073709551615", 2),
        ("/api/v1/miners?after=zzz", 0),
        ("/api/v1/miners?after=%00", 2),
        ("/api/v1/miners?after=%ff%ff", 0),
    ] {
        let body = pool.json(path).await?;
        assert_eq!(body["items"].as_array().map(Vec::len), Some(rows), "{path}: {body}");
    }
    Ok(())
}

/// Builds paths from fragments that are special to some parser, and sends them as raw bytes.
#[tokio::test]
async fn random_requests_cause_no_server_error() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| config.min_index_timeout_ms = 1).await?;
    pool.set_up()?;
    pool.credit(ALICE, "garage", 300)?;
    let mut random = Random::new(raftpool_testkit::seed(7));
    for round in 0..600 {
        let path = random_path(&mut random);
        let method =
            random.pick(&["GET", "GET", "GET", "HEAD", "POST", "OPTIONS", "get", "\u{e4}"]);
        let head = format!("{method} {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        let mut stream = TcpStream::connect(pool.server.local_addr()).await?;
        stream.write_all(head.as_bytes()).await?;
        let mut response = Vec::new();
        stream.read_to_end(&mut response).await?;
        let response = String::from_utf8_lossy(&response);
        let status = response.get(9..12).unwrap_or("none").to_owned();
        let is_failure = status.starts_with('5') && status != "503";
        assert!(!is_failure && status != "non", "round {round}: {method} {path}: {response}");
    }
    assert_eq!(pool.get("/livez").await?.status(), 200);
    Ok(())
}

fn random_path(random: &mut Random) -> String {
    const STARTS: [&str; 9] = [
        "/api/v1/miners/",
        "/api/v1/blocks/",
        "/api/v1/payouts/",
        "/api/v1/blocks?",
        "/api/v1/miners?",
        "/api/v1/miners/xet:alice/workers?",
        "/api/v1/pool?",
        "/",
        "",
    ];
    const PIECES: [&str; 34] = [
        "%",
        "%00",
        "%ff",
        "%2f",
        "%2e%2e",
        "..",
        "//",
        "?",
        "&",
        "=",
        "#",
        ";",
        "'",
        "\"",
        "<script>",
        "{}",
        "limit=",
        "before=",
        "after=",
        "min_index=",
        "amount_atomic=",
        "18446744073709551616",
        "-1",
        "1e9",
        "xet:alice",
        "\u{fffd}",
        "/shares",
        "/workers",
        "/payouts",
        "0101010101010101010101010101010101010101010101010101010101010101",
        "+",
        "a",
        "0",
        "\\",
    ];
    let mut path = random.pick(&STARTS).to_owned();
    for _ in 0..random.below(7) {
        path.push_str(random.pick(&PIECES));
    }
    path
}
