//! Checks the metrics reference against a node with both coins, and against the released metrics.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::files::{read, repository};
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::wait;

use crate::fixtures::monero::MoneroServers;

const PAGE: &str = "docs/reference/metrics.md";

/// Type and help text by metric name.
type Metrics = BTreeMap<String, (String, String)>;

/// Parses a `/metrics` response.
fn parse_exported(response: &str) -> Metrics {
    let mut metrics = Metrics::new();
    for line in response.lines() {
        if let Some((name, help)) = line.strip_prefix("# HELP ").and_then(|l| l.split_once(' ')) {
            metrics.entry(name.to_owned()).or_default().1 = help.replace('|', "\\|");
        }
        if let Some((name, kind)) = line.strip_prefix("# TYPE ").and_then(|l| l.split_once(' ')) {
            metrics.entry(name.to_owned()).or_default().0 = kind.to_owned();
        }
    }
    metrics.retain(|name, _| name.starts_with("raftpool_"));
    metrics
}

/// Parses the table in the metrics reference.
fn parse_documented(page: &str) -> Metrics {
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `"));
    let cells = rows.map(|row| row.trim_end_matches(" |").splitn(3, " | "));
    cells
        .filter_map(|mut cells| {
            let name = cells.next()?.trim_end_matches('`').to_owned();
            Some((name, (cells.next()?.to_owned(), cells.next()?.to_owned())))
        })
        .collect()
}

fn render_page(metrics: &Metrics) -> String {
    let rows =
        metrics.iter().map(|(name, (kind, help))| format!("| `{name}` | {kind} | {help} |\n"));
    format!(
        "# Metrics\n\n\
         This page is generated from the metrics that nodes export at `/metrics`. Do not edit it.\n\
         The [alert rules](../operations/monitoring.md#prometheus-and-grafana) use many of them.\n\n\
         | Metric | Type | Description |\n|---|---|---|\n{}",
        rows.collect::<String>()
    )
}

/// Labelled counters appear only after their first event, so a node exports a subset of the
/// metrics. That subset must be documented. `UPDATE_EXPECT=1` adds new metrics to the page.
#[tokio::test(flavor = "multi_thread")]
async fn metrics_reference_lists_every_exported_metric() -> Result<()> {
    let monero = MoneroServers::start().await?;
    let options = ClusterOptions {
        nodes: 1,
        pool: PoolOptions {
            has_accounts: true,
            sections: monero.section()?,
            ..PoolOptions::default()
        },
        ..ClusterOptions::default()
    };
    let pool = ClusterPool::start(options).await?;
    let member = pool.member(1)?;
    let process = &member.process;
    let mut miner = process.connect_miner(MINERS[0], "rig", "x").await?;
    for nonce in 1..=6 {
        miner.submit(nonce).await?;
        miner.read_responses().await?;
    }
    process.api("/api/v1/pool").await?;
    let api = process.addresses().context("no API")?.api;
    TestBrowser::new(api).log_in("nobody", PASSWORD).await?;
    let seen = wait::until("shares are counted and Monero runs", DEADLINE, || async {
        let seen = parse_exported(&process.metrics().await?);
        let latest = [
            "raftpool_shares_accepted_total",
            "raftpool_hasher_up",
            "raftpool_monero_jobs_stopped",
        ];
        Ok(latest.iter().all(|name| seen.contains_key(*name)).then_some(seen))
    })
    .await?;
    let file = repository().join(PAGE);
    let mut page = parse_documented(&std::fs::read_to_string(&file).unwrap_or_default());
    if is_updating() {
        page.extend(seen.clone());
        std::fs::write(&file, render_page(&page))?;
    }
    ensure!(seen.len() > 60, "only {} metrics", seen.len());
    for (name, description) in &seen {
        ensure!(
            page.get(name) == Some(description),
            "{name} ({description:?}) is missing or differs: run `make generated`"
        );
    }
    Ok(())
}

/// Covers the metrics that appear only after an event that the test above does not cause.
#[test]
fn every_released_metric_is_documented() -> Result<()> {
    let page = parse_documented(&read(PAGE)?);
    let interfaces = read("tests/testdata/released/interfaces.txt")?;
    let lines = interfaces.lines().filter_map(|line| line.strip_prefix("metric "));
    let names = lines.filter_map(|line| line.split(':').next());
    let names = Vec::from_iter(names.filter(|name| name.starts_with("raftpool_")));
    ensure!(names.len() > 100, "only {names:?}");
    for name in names {
        ensure!(page.contains_key(name), "{name} is not documented");
    }
    Ok(())
}
