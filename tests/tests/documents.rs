//! Documentation checks: every link and path resolves, and the metrics reference is up to date.

mod figures;
mod index;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::run_cli;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::wait;

/// Prefixes that identify a repository path in a page.
const FOLDERS: [&str; 8] =
    ["cluster/", "dashboard/", "docker/", "docs/", "node/", "ops/", "proto/", "tests/"];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Reads a file relative to the repository root.
fn read(file: &str) -> Result<String> {
    std::fs::read_to_string(root().join(file)).with_context(|| format!("cannot read {file}"))
}

/// Returns all Markdown files in the repository, excluding those of dependencies.
fn pages() -> Result<Vec<PathBuf>> {
    let mut pages = Vec::new();
    let mut directories = vec![root()];
    while let Some(directory) = directories.pop() {
        for entry in std::fs::read_dir(&directory)? {
            let path = entry?.path();
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if path.is_dir() {
                if !name.starts_with('.') && !["node_modules", "target", "dist"].contains(&&*name) {
                    directories.push(path);
                }
            } else if name.ends_with(".md") {
                pages.push(path);
            }
        }
    }
    ensure!(pages.len() > 50, "only {pages:?}");
    Ok(pages)
}

/// Returns the text without code blocks, whose brackets are not links.
fn prose(text: &str) -> String {
    let parts = text.split("```").step_by(2);
    parts.collect()
}

/// Returns the anchors that GitHub generates for the headings.
fn anchors(text: &str) -> BTreeSet<String> {
    let prose = prose(text);
    let headings = prose.lines().filter(|line| line.starts_with('#'));
    let anchor = |heading: &str| {
        let title = heading.trim_start_matches('#').trim().to_lowercase();
        let kept = title.chars().filter(|c| c.is_alphanumeric() || [' ', '-', '_'].contains(c));
        kept.collect::<String>().replace(' ', "-")
    };
    headings.map(anchor).collect()
}

fn links(text: &str) -> Vec<String> {
    let prose = prose(text);
    let targets = prose.split("](").skip(1);
    let targets = targets.filter_map(|rest| rest.split_once(')'));
    targets.map(|(target, _)| target.to_owned()).collect()
}

#[test]
fn every_link_target_and_anchor_exists() -> Result<()> {
    let mut followed = 0;
    for page in pages()? {
        let text = std::fs::read_to_string(&page)?;
        for link in links(&text) {
            if link.contains("://") {
                continue;
            }
            let (file, anchor) = link.split_once('#').unwrap_or((&link, ""));
            let target = match file {
                "" => page.clone(),
                file => page.parent().context("a directory")?.join(file),
            };
            ensure!(target.exists(), "{}: {link} leads nowhere", page.display());
            if !anchor.is_empty() {
                let headings = anchors(&std::fs::read_to_string(&target)?);
                ensure!(
                    headings.contains(anchor),
                    "{}: {link}, but there are only {headings:?}",
                    page.display()
                );
            }
            followed += 1;
        }
    }
    ensure!(followed > 60, "only {followed} links were found");
    Ok(())
}

#[test]
fn every_path_mentioned_in_a_page_exists() -> Result<()> {
    let mut named = 0;
    for page in pages()? {
        let text = prose(&std::fs::read_to_string(&page)?);
        let quoted = text.split('`').skip(1).step_by(2);
        let is_path = |span: &&str| {
            FOLDERS.iter().any(|folder| span.starts_with(folder))
                && span.chars().all(|c| c.is_ascii_alphanumeric() || "_./-".contains(c))
        };
        for path in quoted.filter(is_path) {
            ensure!(root().join(path).exists(), "{}: there is no {path}", page.display());
            named += 1;
        }
    }
    ensure!(named > 100, "only {named} files are named");
    Ok(())
}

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
    let options = ClusterOptions {
        nodes: 1,
        pool: PoolOptions { has_accounts: true, ..PoolOptions::default() },
        ..ClusterOptions::default()
    };
    let pool = ClusterPool::start(options).await?;
    let member = pool.member(1)?;
    let process = &member.process;
    let stratum = process.stratum().context("no listener")?;
    let mut miner = ScriptedMiner::connect(stratum, MINERS[0], "rig", "x").await?;
    for nonce in 1..=6 {
        miner.submit(nonce).await?;
        miner.read_responses().await?;
    }
    process.api("/api/v1/pool").await?;
    let api = process.addresses().context("no API")?.api;
    TestBrowser::new(api).log_in("nobody", PASSWORD).await?;
    let seen = wait::until("shares are counted", DEADLINE, || async {
        let seen = parse_exported(&process.metrics().await?);
        Ok(seen.contains_key("raftpool_shares_accepted_total").then_some(seen))
    })
    .await?;
    let file = root().join("docs/reference/metrics.md");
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

#[test]
fn help_lists_every_topic_and_no_command_shadows_one() -> Result<()> {
    let index = run_cli(&["help"])?;
    for page in raftpool_embedded::embedded().manual {
        let topic = page.topic;
        ensure!(index.contains(&format!("\n  {topic} ")), "{topic}: {index}");
        let shown = run_cli(&["help", topic])?;
        ensure!(shown.trim_end() == page.text.trim_end(), "{topic}: {shown}");
    }
    let source = read("docs/mining/connect.md")?;
    ensure!(run_cli(&["help", "mining"])? == source);
    ensure!(run_cli(&["help", "groups"])? == run_cli(&["help", "miner-account"])?);
    Ok(())
}
