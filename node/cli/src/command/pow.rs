//! `raftpool pow`

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, bail};
use clap::Subcommand;
use raftpool_demo::devnet::AlgorithmName;
use raftpool_xelis_pow::bench::measure;
use raftpool_xelis_pow::{Algorithm, Hasher, WORK_SIZE};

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

pub(super) fn execute(command: &PowCommand) -> anyhow::Result<ExitCode> {
    match command {
        PowCommand::Hash { algorithm, hex } => print_hash((*algorithm).into(), hex)?,
        PowCommand::Bench { algorithm, seconds } => bench(*algorithm, *seconds),
    }
    Ok(ExitCode::SUCCESS)
}

fn print_hash(algorithm: Algorithm, text: &str) -> anyhow::Result<()> {
    let bytes = hex::decode(text.trim()).context("invalid work: expected hexadecimal digits")?;
    let Ok(work) = <[u8; WORK_SIZE]>::try_from(bytes.as_slice()) else {
        bail!("invalid work: expected {WORK_SIZE} bytes, got {}", bytes.len());
    };
    let hash = Hasher::new().hash(algorithm, &work).context("cannot hash the work")?;
    println!("{}", hex::encode(hash));
    Ok(())
}

fn bench(algorithm: Option<AlgorithmName>, seconds: u64) {
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let algorithms = match algorithm {
        Some(name) => vec![name.into()],
        None => vec![Algorithm::V2, Algorithm::V3],
    };
    for algorithm in algorithms {
        for threads in [1, cores] {
            println!("{}", measure(algorithm, threads, Duration::from_secs(seconds)));
        }
    }
}
