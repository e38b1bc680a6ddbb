//! Runs the tests of the Prometheus rules.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::ci::health::monitoring::{ops, rules, values};

#[test]
fn every_alert_fires_on_its_condition_and_none_when_healthy() -> Result<()> {
    let output = Command::new("promtool")
        .args(["test", "rules", "raftpool.rules.test.yml"])
        .current_dir(ops().join("prometheus"))
        .output()
        .context("run promtool; `make test-tools` installs it (Debian's package prometheus)")?;
    let printed = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{printed}");
    let tests = std::fs::read_to_string(ops().join("prometheus/raftpool.rules.test.yml"))?;
    let rules = rules()?;
    let tested: BTreeSet<_> = values(&tests, "- alertname: ").into_iter().collect();
    let alerts: BTreeSet<_> = values(&rules, "- alert: ").into_iter().collect();
    ensure!(tested == alerts, "{tested:?} are tested of {alerts:?}");
    Ok(())
}
