//! Runs a real Prometheus server that scrapes the test's nodes and evaluates the alert rules in
//! `ops/prometheus`.
//!
//! [`Prometheus::start`] uses the committed rules with shortened durations: `for` clauses become
//! one second, rates use `WINDOW`, and age thresholds become five seconds.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::process::{Child, Command};

use crate::node::NodeProcess;
use crate::wait;

/// The shortened rate window.
const WINDOW: &str = "[10s]";
/// The windows to shorten. Excludes the one-day window over which block outcomes are counted.
const WINDOWS: [&str; 4] = ["[5m]", "[10m]", "[15m]", "[6h]"];
/// Age thresholds in the rules, and their replacements.
const AGES: [(&str, &str); 2] = [
    ("raftpool_template_age_seconds > 60", "raftpool_template_age_seconds > 5"),
    ("raftpool_payout_open_age_seconds) > 3600", "raftpool_payout_open_age_seconds) > 5"),
];

/// A running Prometheus server, which is killed on drop.
pub struct Prometheus {
    // Declared first, so that the process is killed before its files are removed.
    _child: Child,
    directory: TempDir,
    http: reqwest::Client,
    url: String,
    targets: BTreeMap<String, String>,
}

impl Prometheus {
    /// Starts a server with no scrape targets.
    pub async fn start() -> Result<Self> {
        Self::start_with(&shorten_durations(&committed_rules()?)?, "1s").await
    }

    /// Like [`Self::start`], with the rules exactly as operators load them.
    pub async fn start_with_committed_rules() -> Result<Self> {
        Self::start_with(&committed_rules()?, "10s").await
    }

    async fn start_with(rules: &str, interval: &str) -> Result<Self> {
        let directory = tempfile::tempdir().context("make a directory")?;
        let at = |name: &str| directory.path().join(name);
        std::fs::write(at("rules.yml"), rules)?;
        std::fs::write(at("targets.json"), "[]")?;
        // JSON is valid YAML.
        let configuration = json!({
            "global": {"scrape_interval": interval, "evaluation_interval": interval},
            "rule_files": ["rules.yml"],
            "scrape_configs": [{
                "job_name": "raftpool",
                "file_sd_configs": [{"files": ["targets.json"], "refresh_interval": "1s"}],
            }],
        });
        std::fs::write(at("prometheus.yml"), configuration.to_string())?;
        let address = free_address();
        let log = std::fs::File::create(at("prometheus.log"))?;
        let child = Command::new("prometheus")
            .arg(format!("--config.file={}", at("prometheus.yml").display()))
            .arg(format!("--storage.tsdb.path={}", at("data").display()))
            .arg(format!("--web.listen-address={address}"))
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .context("run prometheus; `make test-tools` installs it (Debian's package)")?;
        let prometheus = Self {
            _child: child,
            directory,
            http: reqwest::Client::builder().timeout(Duration::from_secs(5)).build()?,
            url: format!("http://{address}"),
            targets: BTreeMap::new(),
        };
        wait::until_ok("Prometheus is up", || async {
            prometheus.get("/api/v1/status/buildinfo").await
        })
        .await
        .with_context(|| prometheus.log())?;
        Ok(prometheus)
    }

    /// Scrapes these nodes at their current addresses. A stopped node keeps its previous address.
    pub fn set_targets(&mut self, nodes: &[&NodeProcess]) -> Result<()> {
        for node in nodes {
            if let Some(address) = node.addresses().and_then(|known| known.health) {
                self.targets.insert(node.name().to_owned(), address.to_string());
            }
        }
        let targets: Vec<&String> = self.targets.values().collect();
        let file = self.directory.path().join("targets.json");
        let new = file.with_extension("new");
        std::fs::write(&new, json!([{"targets": targets}]).to_string())?;
        std::fs::rename(&new, &file).context("place the targets")
    }

    /// Waits until every target has been scraped for a whole window.
    pub async fn wait_for_scrapes(&self) -> Result<()> {
        let query = "min(count_over_time(up[1h]))";
        wait::until_true("every node was scraped repeatedly", || async {
            let response = self.get(&format!("/api/v1/query?query={query}")).await?;
            let value = response["data"]["result"][0]["value"][1].as_str();
            let times: u32 = value.context("no node was scraped")?.parse()?;
            Ok(times > 15)
        })
        .await
        .with_context(|| self.log())
    }

    /// Returns the names of the firing alerts.
    pub async fn firing(&self) -> Result<BTreeSet<String>> {
        let labels = self.firing_labels().await?;
        let names = labels.iter().filter_map(|labels| labels["alertname"].as_str());
        Ok(names.map(str::to_owned).collect())
    }

    /// Returns the labels of each firing alert.
    pub async fn firing_labels(&self) -> Result<Vec<Value>> {
        let response = self.get("/api/v1/alerts").await?;
        let alerts = response["data"]["alerts"].as_array().context("alerts")?;
        let firing = alerts.iter().filter(|alert| alert["state"] == "firing");
        Ok(firing.map(|alert| alert["labels"].clone()).collect())
    }

    /// Waits until all of these alerts are firing.
    pub async fn wait_firing(&self, wanted: &[&str]) -> Result<()> {
        wait::until_ok(&format!("{wanted:?} fire"), || async {
            let firing = self.firing().await?;
            let fire = wanted.iter().all(|name| firing.contains(*name));
            ensure!(fire, "only {firing:?} fire");
            Ok(())
        })
        .await?;
        println!("{wanted:?} fired");
        Ok(())
    }

    /// Waits until none of these alerts is firing.
    pub async fn wait_resolved(&self, ended: &[&str]) -> Result<()> {
        wait::until_ok(&format!("{ended:?} end"), || async {
            let firing = self.firing().await?;
            let fire = ended.iter().any(|name| firing.contains(*name));
            ensure!(!fire, "{firing:?} fire");
            Ok(())
        })
        .await
    }

    async fn get(&self, path: &str) -> Result<Value> {
        let response = self.http.get(format!("{}{path}", self.url)).send().await?;
        Ok(response.error_for_status()?.json().await?)
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("prometheus.log")).unwrap_or_default()
    }
}

fn committed_rules() -> Result<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../ops/prometheus/raftpool.rules.yml");
    std::fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))
}

fn shorten_durations(rules: &str) -> Result<String> {
    let mut text = String::new();
    for line in rules.lines() {
        let indent = line.len() - line.trim_start().len();
        if line.trim_start().starts_with("for: ") {
            text += &format!("{}for: 1s\n", &line[..indent])
        } else {
            text += &format!("{line}\n")
        }
    }
    for window in WINDOWS {
        text = text.replace(window, WINDOW);
    }
    for (original, short) in AGES {
        ensure!(text.contains(original), "no rule says {original}");
        text = text.replace(original, short);
    }
    Ok(text)
}
