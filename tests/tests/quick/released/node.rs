//! Compatibility checks that need a running node: metrics and admin socket paths.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::files::{files_under, read, repository};
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};
use raftpool_tests::wait;
use reqwest::StatusCode;
use serde_json::{Value, json};

use super::list::{Surface, compare, released};

/// Metric name prefixes. Only the remainder of a name appears in the source.
const METRIC_PREFIXES: [&str; 4] =
    ["", "raftpool_stratum_", "raftpool_payout_", "raftpool_notices_"];

/// Returns the concatenated first-party sources of the binary.
fn sources() -> Result<String> {
    let mut text = String::new();
    for directory in ["node", "cluster"] {
        for path in
            files_under(&repository().join(directory), |name| name == "tests" || name == "testkit")?
        {
            if path.extension().is_some_and(|extension| extension == "rs") {
                text.push_str(&std::fs::read_to_string(path)?);
            }
        }
    }
    Ok(text)
}

/// Returns the metrics that a node exports, plus those named in the source that appear only after
/// their first event.
async fn metrics(pool: &Pool, last_metric: &str) -> Result<Surface> {
    let exported = wait::until("the coin's metrics are registered", DEADLINE, || async {
        let text = pool.node.metrics().await?;
        Ok(text.contains(last_metric).then_some(text))
    })
    .await?;
    let declared =
        exported.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' '));
    let metric =
        |(name, kind): (&str, &str)| (format!("metric {name}"), BTreeSet::from([kind.to_owned()]));
    let mut current: Surface = declared.map(metric).collect();
    let sources = sources()?;
    let mut known = released("metric")?;
    if is_updating() {
        let page = read("docs/reference/metrics.md")?;
        let rows = page.lines().filter_map(|line| {
            let (name, rest) = line.strip_prefix("| `")?.split_once("` | ")?;
            Some((name, rest.split_once(' ')?.0))
        });
        known.extend(rows.map(metric));
    }
    known.retain(|subject, _| !current.contains_key(subject));
    for (subject, kind) in known {
        let name = subject.trim_start_matches("metric ");
        let mut names = METRIC_PREFIXES.iter().filter_map(|prefix| name.strip_prefix(prefix));
        if names.any(|name| sources.contains(&format!("\"{name}\""))) {
            current.insert(subject, kind);
        }
    }
    Ok(current)
}

/// Requests each released admin path with its method, and returns those that are served. A body
/// without an author has no effect.
async fn admin_paths(pool: &Pool, coin: &str) -> Result<Surface> {
    let socket = pool.config_file().with_file_name("data").join("admin.sock");
    let http = reqwest::Client::builder().unix_socket(socket).build()?;
    let is_served = async |method: &str, path: &str| {
        let path = path.replace("{address}", MINERS[0]).replace("{coin}", coin);
        let url = format!("http://localhost{}", path.replace("{name}", "nobody"));
        let request = http.request(method.parse()?, url).json(&json!({}));
        let response = request.send().await?;
        let is_allowed = response.status() != StatusCode::METHOD_NOT_ALLOWED;
        // The ledger export is not JSON, which is not an error.
        let response: Value = serde_json::from_str(&response.text().await?).unwrap_or_default();
        anyhow::Ok(is_allowed && response["code"] != "unknown_path")
    };
    ensure!(!is_served("GET", "/admin/v1/there-is-no-such-path").await?);
    let mut served = Surface::new();
    for subject in released("admin")?.into_keys() {
        let (_, request) = subject.split_once(' ').context("a method")?;
        let (method, path) = request.split_once(' ').context("a path")?;
        if is_served(method, path).await? {
            served.insert(subject, BTreeSet::new());
        }
    }
    Ok(served)
}

#[tokio::test(flavor = "multi_thread")]
async fn released_metrics_and_admin_paths_are_preserved() -> Result<()> {
    check_node("xelis", "", "raftpool_payout_").await
}

/// Checks a node with further `sections`, once the start of `coin` has registered `last_metric`.
pub(crate) async fn check_node(coin: &str, sections: &str, last_metric: &str) -> Result<()> {
    let sections = format!("[backup]\ndirectory = \"backups\"\n{sections}");
    let pool = Pool::start(PoolOptions {
        has_accounts: true,
        has_tls: true,
        sections,
        ..PoolOptions::default()
    })
    .await?;
    compare("metric", metrics(&pool, last_metric).await?)?;
    compare("admin", admin_paths(&pool, coin).await?)
}
