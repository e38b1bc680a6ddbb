//! Checks the monitoring configuration.
//!
//! Each alert rule in `ops/prometheus` fires on its condition and has a runbook whose commands
//! exist. The expressions of the dashboards in `ops/grafana` are valid. Both use only metrics that
//! nodes export.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::command::run_cli;
use raftpool_tests::processes::MINERS;
use raftpool_tests::wait;
use serde_json::{Value, json};

pub(crate) fn ops() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../ops")
}

pub(crate) fn rules() -> Result<String> {
    let path = ops().join("prometheus/raftpool.rules.yml");
    std::fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))
}

/// Returns the files in a directory under `ops`, non-recursively.
fn pages_in(directory: &str) -> Result<Vec<std::path::PathBuf>> {
    let mut pages = Vec::new();
    for page in std::fs::read_dir(ops().join(directory))? {
        pages.push(page?.path());
    }
    pages.retain(|path| path.is_file());
    Ok(pages)
}

/// Returns the remainder of each line that starts with `prefix`.
pub(crate) fn values<'t>(text: &'t str, prefix: &str) -> Vec<&'t str> {
    let lines = text.lines().map(str::trim_start);
    lines.filter_map(|line| line.strip_prefix(prefix)).collect()
}

/// Returns the identifiers in `text`, made of lower-case letters and `_`, that start with `prefix`.
fn identifiers(text: &str, prefix: &str) -> BTreeSet<String> {
    let identifiers = text.split(|c: char| !(c.is_ascii_lowercase() || c == '_'));
    let named = identifiers.filter(|word| word.starts_with(prefix));
    named.map(str::to_owned).collect()
}

#[test]
fn alerts_and_runbooks_match_one_to_one() -> Result<()> {
    let rules = rules()?;
    let alerts: BTreeSet<_> = values(&rules, "- alert: ").into_iter().map(str::to_owned).collect();
    ensure!(alerts.len() > 20, "{alerts:?}");
    let mut pages = BTreeSet::new();
    for path in pages_in("runbooks")? {
        let name = path.file_stem().context("a page without a name")?;
        let name = name.to_string_lossy().into_owned();
        let text = std::fs::read_to_string(&path)?;
        let headings = values(&text, "## ");
        ensure!(
            headings == ["Meaning", "Impact", "Check", "Fix"]
                && text.starts_with(&format!("# {name}\n")),
            "{}: {headings:?}",
            path.display()
        );
        pages.insert(name);
    }
    ensure!(pages == alerts, "pages {pages:?}, alerts {alerts:?}");
    let named = values(&rules, "runbook: raftpool help ");
    ensure!(named == values(&rules, "- alert: "), "each alert must name its runbook: {named:?}");
    Ok(())
}

/// A command is `raftpool` and the words that follow it, up to the first option or file.
#[test]
fn every_command_in_a_runbook_exists() -> Result<()> {
    let mut tried = 0;
    let runbooks = [pages_in("runbooks")?, pages_in("runbooks/recovery")?].concat();
    let others = vec![ops().join("../README.md"), ops().join("../docs/setup/first-cluster.md")];
    for path in [runbooks, others].concat() {
        let text = std::fs::read_to_string(path)?;
        let lines = text.lines().map(str::trim_start);
        let lines = lines.filter(|line| line.starts_with("raftpool "));
        for quoted in text.split('`').skip(1).step_by(2).chain(lines) {
            let Some(rest) = quoted.strip_prefix("raftpool ") else {
                continue;
            };
            let is_subcommand = |word: &&str| {
                word.chars().all(|c| c.is_ascii_lowercase() || c == '-') && !word.starts_with('-')
            };
            let mut command: Vec<&str> = rest.split(' ').take_while(is_subcommand).collect();
            command.push("--help");
            run_cli(&command).with_context(|| format!("`{quoted}`"))?;
            tried += 1;
        }
    }
    ensure!(tried > 50, "only {tried} commands were found");
    Ok(())
}

/// Returns the panel expressions of all dashboards, with `$node` substituted.
fn panel_expressions() -> Result<Vec<String>> {
    let mut expressions = Vec::new();
    for dashboard in std::fs::read_dir(ops().join("grafana"))? {
        let path = dashboard?.path();
        let text = std::fs::read_to_string(&path)?;
        let dashboard: Value =
            serde_json::from_str(&text).with_context(|| format!("read {}", path.display()))?;
        let panels = dashboard["panels"].as_array().context("no panels")?;
        let targets =
            panels.iter().flat_map(|panel| panel["targets"].as_array().into_iter().flatten());
        let queried = targets.map(|target| target["expr"].as_str().context("no expression"));
        for expression in queried {
            expressions.push(expression?.replace("$node", "node-1:9100"));
        }
    }
    ensure!(expressions.len() > 40, "only {expressions:?}");
    Ok(expressions)
}

/// Wraps each expression in a recording rule, which promtool parses as Prometheus does.
#[test]
fn every_panel_expression_is_valid_promql() -> Result<()> {
    let rule =
        |(number, expression)| json!({"record": format!("panel:{number}"), "expr": expression});
    let rules: Vec<_> = panel_expressions()?.into_iter().enumerate().map(rule).collect();
    // JSON is valid YAML.
    let file = json!({"groups": [{"name": "panels", "rules": rules}]});
    let directory = tempfile::tempdir()?;
    let path = directory.path().join("panels.yml");
    std::fs::write(&path, file.to_string())?;
    let output = Command::new("promtool")
        .args(["check", "rules"])
        .arg(&path)
        .output()
        .context("run promtool; `make test-tools` installs it (Debian's package prometheus)")?;
    let printed = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{printed}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_and_dashboards_use_only_exported_metrics() -> Result<()> {
    let (rules, panels) = (rules()?, panel_expressions()?);
    let expressions = values(&rules, "expr: ").into_iter();
    let queried: BTreeSet<String> = expressions
        .chain(panels.iter().map(String::as_str))
        .flat_map(|expression| identifiers(expression, "raftpool_"))
        // This pool has no Monero; the tests of `node/coins/monero/mining` check that metric.
        .filter(|name| name != "raftpool_monero_jobs_stopped")
        .collect();
    ensure!(queried.len() > 40, "only {queried:?}");

    // Low limits, so that a snapshot is taken early.
    let options = ClusterOptions {
        nodes: 1,
        snapshot_entries: 4,
        log_entries_kept: 2,
        ..ClusterOptions::default()
    };
    let pool = ClusterPool::start(options).await?;
    let member = pool.member(1)?;
    let process = &member.process;
    process.apply_settings("schemes = [\"pplns\", \"solo\", \"pps\"]\npps_fee_bps = 200")?;
    let mut miner = process.connect_miner(MINERS[0], "rig", "x").await?;
    for nonce in 1..=6 {
        miner.submit(nonce).await?;
        miner.read_responses().await?;
    }
    // Send one API request, so that the request metrics appear.
    process.api("/api/v1/pool").await?;
    let queried = &queried;
    wait::until_ok("every metric is there", || async move {
        let exported = identifiers(&process.metrics().await?, "raftpool_");
        let missing: Vec<_> = queried.difference(&exported).collect();
        ensure!(missing.is_empty(), "missing: {missing:?}");
        Ok(())
    })
    .await
}
