//! Runs the SQL examples from the manual with the DuckDB command-line client.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::{environment, files};
use serde_json::Value;

/// Runs both queries in a coin's directory and checks that they reproduce the ledger's amounts.
pub fn recompute(directory: &Path, block: u64, miner: &str, day: u64) -> Result<()> {
    let variables = format!(
        "SET VARIABLE block = {block}; SET VARIABLE miner = '{miner}'; \
         SET VARIABLE day = DATE '1970-01-01' + {day};"
    );
    let page = files::read("docs/reference/archive.md")?;
    let blocks = page.split("```sql\n").skip(1);
    let queries = Vec::from_iter(blocks.filter_map(|rest| rest.split("```").next()));
    ensure!(queries.len() == 2, "{queries:?}");
    for (query, count) in queries.into_iter().zip([3, 1]) {
        let lines = query.lines().filter(|line| !line.starts_with("SET VARIABLE"));
        let sql = format!("{variables}\n{}", Vec::from_iter(lines).join("\n"));
        let rows = run(directory, &sql)?;
        ensure!(rows.len() == count, "{rows:?}");
        for row in rows {
            let (computed, recorded) = (&row["computed_atomic"], &row["recorded_atomic"]);
            ensure!(computed == recorded && recorded.as_u64() > Some(0), "{row}");
        }
    }
    Ok(())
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
