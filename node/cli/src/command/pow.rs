//! `raftpool pow`

use std::time::Duration;

use anyhow::{Context, bail};
use clap::Subcommand;
use raftpool_demo::devnet::AlgorithmName;
use raftpool_xelis_pow::bench::measure;
use raftpool_xelis_pow::{Algorithm, Hasher, WORK_SIZE};
use serde_json::json;

use crate::contract::{Report, UsageError};

/// Compute and benchmark the proof of work
#[derive(Debug, Subcommand)]
pub(crate) enum PowCommand {
    /// Print the hash of 112 bytes of work
    Hash {
        /// Algorithm version
        #[arg(long, value_enum, default_value_t = AlgorithmName::V3)]
        algorithm: AlgorithmName,
        /// The work, as 224 hexadecimal digits
        hex: String,
    },
    /// Measure the hashrate on one core and on all cores
    Bench {
        /// Algorithm version; defaults to both v2 and v3
        #[arg(long, value_enum)]
        algorithm: Option<AlgorithmName>,
        /// Duration of each measurement
        #[arg(long, value_name = "SECONDS", default_value_t = 6)]
        seconds: u64,
    },
}

pub(super) fn execute(command: &PowCommand) -> anyhow::Result<Report> {
    match command {
        PowCommand::Hash { algorithm, hex } => hash((*algorithm).into(), hex),
        PowCommand::Bench { algorithm, seconds } => Ok(bench(*algorithm, *seconds)),
    }
}

fn hash(algorithm: Algorithm, text: &str) -> anyhow::Result<Report> {
    let invalid = || UsageError("invalid work: expected hexadecimal digits".into());
    let bytes = hex::decode(text.trim()).with_context(invalid)?;
    let Ok(work) = <[u8; WORK_SIZE]>::try_from(bytes.as_slice()) else {
        bail!(UsageError(format!("invalid work: expected {WORK_SIZE} bytes, got {}", bytes.len())));
    };
    let hash = hex::encode(Hasher::new().hash(algorithm, &work).context("cannot hash the work")?);
    Ok(Report::new(&hash, json!({"hash": hash})))
}

fn bench(algorithm: Option<AlgorithmName>, seconds: u64) -> Report {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let algorithms = match algorithm {
        Some(name) => vec![name.into()],
        None => vec![Algorithm::V2, Algorithm::V3],
    };
    let mut items = Vec::new();
    for algorithm in algorithms {
        for threads in [1, cores] {
            let result = measure(algorithm, threads, Duration::from_secs(seconds));
            println!("{result}");
            items.push(json!({
                "algorithm": algorithm.to_string(),
                "threads": threads,
                "kernel": result.kernel_name,
                "hashes_per_second": result.fast_hashes_per_second,
                "portable_hashes_per_second": result.portable_hashes_per_second,
            }));
        }
    }
    Report::new("", json!({"items": items}))
}
