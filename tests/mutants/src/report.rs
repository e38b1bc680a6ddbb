//! The verdicts of a run, stored as one line of JSON for each mutant.

use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Caught,
    /// A test did not end. That is usually an endless loop or wait, but it may be a stalled machine.
    TimedOut,
    Survived,
}

/// The result for one mutant.
#[derive(Debug, Serialize, Deserialize)]
pub struct Record {
    pub verdict: Verdict,
    pub mutant: String,
    /// The test that decided, or how many passed.
    pub evidence: String,
}

pub fn read(path: &Path) -> anyhow::Result<Vec<Record>> {
    let text = std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    let records = serde_json::Deserializer::from_slice(&text).into_iter();
    records.collect::<Result<_, _>>().context("invalid results of an earlier run")
}

/// Prints the totals, and the mutants that no test has failed for.
pub fn summarize(title: &str, records: &[Record]) {
    let with = |verdict| records.iter().filter(move |record| record.verdict == verdict);
    let [caught, timed_out, survived] =
        [Verdict::Caught, Verdict::TimedOut, Verdict::Survived].map(|it| with(it).count());
    println!("{title}: {caught} caught, {timed_out} timed out, {survived} survived");
    for record in with(Verdict::TimedOut).chain(with(Verdict::Survived)) {
        println!("  {:?}: {} ({})", record.verdict, record.mutant, record.evidence);
    }
}
