//! Where the upgrade script stops and resumes, on hosts whose nodes are a few files.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::repository;
use raftpool_tests::upgrade::{FAKE_SSH, write_program};
use tempfile::TempDir;

/// Stands in for the binary, in a pool that node 1 leads and that has a fork ahead. A node runs the
/// version in `running`, and the other files in its directory are its conditions.
const PROGRAM: &str = r#"#!/bin/sh
has() { [ -e "$1" ] && echo true || echo false; }
node() {
  jq -n --argjson id $1 --arg version "$(cat ../$1/running)" --argjson idle $(has ../$1/idle) \
    --argjson drained $(has ../$1/drained) '{id: $id, version: $version, revision: "1a2b", lag: 0,
      is_voter: true, reachable: true, serving: ($idle | not), drain_phase: (if $drained then "drained" else null end)}'
}
case "$1 $2" in
  "--version ") echo "raftpool VERSION (1a2b)" ;;
  "start ") [ ! -e stuck ] || exit 1
    echo VERSION >running; basename "$PWD" >>../restarts
    [ ! -e broken ] || touch idle ;;
  "node drain") touch drained ;;
  "node undrain") rm -f drained ;;
  "cluster status") for id in 1 2 3; do node $id; done |
    jq -s '{health: "degraded", problems: ["a fork is ahead"], leader_id: 1, nodes: .}'; exit 1 ;;
  "cluster check") [ ! -e mute ] || exit 69
    blocker=$(cat blocker 2>/dev/null)
    [ -e drained ] || ! ls ../*/drained >/dev/null 2>&1 || blocker="another node is drained"
    jq -n --arg id "$(basename "$PWD")" --arg blocker "$blocker" \
      '{health: "degraded", obstacles_to_stopping: {($id): (if $blocker == "" then null else $blocker end)}}'; exit 1 ;;
esac
"#;

#[test]
fn warning_does_not_stop_the_upgrade_and_a_second_run_restarts_nothing() -> Result<()> {
    let hosts = Hosts::new()?;
    ensure!(hosts.upgrade()? == ("231".into(), None));
    ensure!(hosts.upgrade()? == (String::new(), None));
    Ok(())
}

#[test]
fn node_that_serves_no_miners_is_upgraded() -> Result<()> {
    let hosts = Hosts::new()?;
    fs::write(hosts.path("2/idle"), "")?;
    ensure!(hosts.upgrade()? == ("231".into(), None));
    Ok(())
}

#[test]
fn upgrade_stops_at_a_fault_and_resumes_with_the_nodes_that_run_the_old_version() -> Result<()> {
    for (fault, expected) in [
        ("3/blocker", "cannot safely stop node 3 after 0 s: no majority"),
        ("3/mute", "cluster check gives no response"),
        // The file has been replaced, and the node is drained.
        ("3/stuck", "node 3: cannot restart"),
        ("2/broken", "node 2 is not back after 0 s: it is not serving miners"),
    ] {
        let hosts = Hosts::new()?;
        fs::write(hosts.path(fault), "no majority")?;
        let (restarted, error) = hosts.upgrade()?;
        ensure_contains(&error.unwrap_or_default(), expected)?;
        ensure!(restarted == "2", "{fault}: {restarted}");
        fs::remove_file(hosts.path(fault))?;
        let resumed = hosts.upgrade()?;
        ensure!(resumed == ("31".into(), None), "{fault}: {resumed:?}");
    }
    Ok(())
}

#[test]
fn drained_node_is_upgraded_first() -> Result<()> {
    let hosts = Hosts::new()?;
    fs::write(hosts.path("3/drained"), "")?;
    ensure!(hosts.upgrade()? == ("321".into(), None));
    Ok(())
}

struct Hosts(TempDir);

impl Hosts {
    fn new() -> Result<Self> {
        let hosts = Self(tempfile::tempdir()?);
        write_program(&hosts.path("ssh"), FAKE_SSH)?;
        write_program(&hosts.path("new"), &PROGRAM.replace("VERSION", "0.9.0"))?;
        for id in ["1", "2", "3"] {
            let host = hosts.path(id);
            fs::create_dir(&host)?;
            write_program(&host.join("raftpool"), &PROGRAM.replace("VERSION", "0.8.0"))?;
            fs::write(host.join("running"), "0.8.0")?;
        }
        Ok(hosts)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Runs the script. Returns the IDs of the restarted nodes in order, and the error if it failed.
    fn upgrade(&self) -> Result<(String, Option<String>)> {
        fs::write(self.path("restarts"), "")?;
        let output = Command::new(repository().join("ops/bin/rolling-upgrade.sh"))
            .env("RAFTPOOL_SSH", self.path("ssh"))
            .env("RAFTPOOL_TEST_HOSTS", self.0.path())
            .args(["--program", "./raftpool", "--restart", "./raftpool start", "--timeout", "0"])
            .args(["1=1", "2=2", "3=3", "--binary"])
            .arg(self.path("new"))
            .output()?;
        let error = (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr));
        Ok((fs::read_to_string(self.path("restarts"))?.replace('\n', ""), error.map(Into::into)))
    }
}
