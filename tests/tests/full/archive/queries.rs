//! Runs the SQL examples from the manual with the DuckDB command-line client.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::{environment, files};
use serde_json::Value;

/// Runs both queries in a coin's directory and checks that they reproduce the ledger's amounts.
pub fn recompute(directory: &Path, block: u64, miner: &str, day: u64) -> Result<()> {
    let rewards = run_example(directory, 0, &format!("SET VARIABLE block = {block};"))?;
    ensure!(rewards.len() == 3, "{rewards:?}");
    for row in rewards.into_iter().chain([rebate(directory, miner, day, true)?]) {
        let (computed, recorded) = (&row["computed_atomic"], &row["recorded_atomic"]);
        ensure!(computed == recorded && recorded.as_u64() > Some(0), "{row}");
    }
    Ok(())
}

/// Returns the only row of the query that recomputes a rebate.
pub fn rebate(directory: &Path, miner: &str, day: u64, is_lasting: bool) -> Result<Value> {
    let variables = format!(
        "SET VARIABLE miner = '{miner}'; SET VARIABLE day = DATE '1970-01-01' + {day}; \
         SET VARIABLE lasting = {is_lasting};"
    );
    let mut rows = run_example(directory, 1, &variables)?;
    ensure!(rows.len() == 1, "{rows:?}");
    Ok(rows.remove(0))
}

fn run_example(directory: &Path, position: usize, variables: &str) -> Result<Vec<Value>> {
    let page = files::read("docs/reference/archive.md")?;
    let blocks = page.split("```sql\n").skip(1);
    let queries = Vec::from_iter(blocks.filter_map(|rest| rest.split("```").next()));
    ensure!(queries.len() == 2, "{queries:?}");
    let lines = queries[position].lines().filter(|line| !line.starts_with("SET VARIABLE"));
    run(directory, &format!("{variables}\n{}", Vec::from_iter(lines).join("\n")))
}

/// Returns the rows of a query.
pub fn run(directory: &Path, sql: &str) -> Result<Vec<Value>> {
    if Command::new("duckdb").arg("-version").output().is_err() {
        return environment::cannot_run("it requires duckdb; run `make test-tools`");
    }
    let output = Command::new("duckdb")
        .args(["-init", "/dev/null", "-json", "-c", sql])
        .current_dir(directory)
        .output()?;
    ensure!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).context("no rows")
}
