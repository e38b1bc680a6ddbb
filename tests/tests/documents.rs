//! Documentation checks: every link and path resolves, and the metrics reference is up to date.

mod figures;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::run_cli;
use raftpool_tests::files::{files_under, read, repository};
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::wait;

/// Prefixes that identify a repository path in a page.
const FOLDERS: [&str; 8] =
    ["cluster/", "dashboard/", "docker/", "docs/", "node/", "ops/", "proto/", "tests/"];

/// Returns all Markdown files in the repository, excluding those of dependencies.
fn pages() -> Result<Vec<PathBuf>> {
    let skip =
        |name: &str| name.starts_with('.') || ["node_modules", "target", "dist"].contains(&name);
    let mut pages = files_under(&repository(), skip)?;
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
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
            ensure!(repository().join(path).exists(), "{}: there is no {path}", page.display());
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
    let mut miner = process.connect_miner(MINERS[0], "rig", "x").await?;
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
    let file = repository().join("docs/reference/metrics.md");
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
fn help_lists_and_wraps_every_page_and_runbook() -> Result<()> {
    let index = run_cli(&["help"])?;
    let embedded = raftpool_embedded::embedded();
    for page in embedded.manual.iter().chain(&embedded.runbooks) {
        let topic = page.topic;
        ensure!(index.split([' ', ',', '\n']).any(|word| word == topic), "{topic}: {index}");
        let shown = run_cli(&["help", topic])?;
        let title = page.text.lines().next().and_then(|line| line.strip_prefix("# "));
        ensure!(shown.lines().next() == title, "a command shadows {topic}: {shown}");
        let blocks = String::from_iter(page.text.split("```").skip(1).step_by(2));
        for line in shown.lines().filter(|line| line.chars().count() > 80) {
            let outside_code = String::from_iter(line.split('`').step_by(2));
            let is_unbreakable = outside_code.split_whitespace().count() <= 2;
            ensure!(is_unbreakable || blocks.contains(line), "{topic} is not wrapped: {line}");
        }
        for code in prose(page.text).split('`').skip(1).step_by(2) {
            ensure!(shown.contains(&code.replace("\\|", "|")), "{topic} lacks `{code}`");
        }
    }
    ensure!(run_cli(&["help", "groups"])? == run_cli(&["help", "miner-account"])?);
    Ok(())
}

/// Returns the pages in the given folders of `docs`, relative to `docs`. An empty name selects all
/// pages.
fn pages_in(folders: &[&str]) -> Result<Vec<String>> {
    let docs = repository().join("docs");
    let relative = |page: &PathBuf| Some(page.strip_prefix(&docs).ok()?.to_str()?.to_owned());
    let mut found: Vec<String> = pages()?.iter().filter_map(relative).collect();
    found.retain(|page| folders.iter().any(|folder| page.starts_with(folder)));
    ensure!(!found.is_empty(), "no pages in {folders:?}");
    Ok(found)
}

#[test]
fn every_page_is_two_links_from_the_readme() -> Result<()> {
    let readme = links(&read("README.md")?);
    ensure!(readme.iter().any(|link| link == "docs/README.md"));
    let index = read("docs/README.md")?;
    let linked = links(&index);
    for page in pages_in(&[""])? {
        let is_linked = page == "README.md" || linked.contains(&page);
        ensure!(is_linked, "the index does not link {page}");
    }
    Ok(())
}

#[test]
fn every_guide_and_runbook_is_a_help_topic() -> Result<()> {
    let embedded = raftpool_embedded::embedded();
    for page in pages_in(&["concepts.md", "mining/", "setup/", "operations/", "features/"])? {
        let text = read(&format!("docs/{page}"))?;
        let is_embedded = embedded.manual.iter().any(|topic| topic.text == text);
        ensure!(is_embedded, "add {page} to node/bin/src/manual.rs");
    }
    for file in files_under(&repository().join("ops/runbooks"), |_| false)? {
        let is_embedded = embedded.runbooks.iter().any(|runbook| file.ends_with(&runbook.path));
        ensure!(is_embedded, "{} is not a topic", file.display());
    }
    Ok(())
}
