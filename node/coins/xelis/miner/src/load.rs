//! The load generator behind `raftpool loadgen`, which emulates thousands of miners in one process.
//!
//! Each emulated miner is a task that never hashes. It requests difficulty 1, which every hash
//! meets, so the pool does the full work of validating a share while this process does almost none.
//! Shares are scheduled in advance and their latency is measured from the scheduled time. A pool
//! that stalls for a second therefore cannot stall the load, and every share due in that second is
//! counted with its full wait.
//!
//! The overhead per miner is kept small and is included in the report. Miners read into a stack
//! buffer, and a job that many of them receive is parsed once (`jobs`).
//!
//! Reading order: [`config`](LoadConfig), `run`, one emulated miner (`miner`, `schedule`,
//! `session`, `stratum`, `getwork`), and the [`report`](LoadReport).

mod config;
mod connect_limiter;
mod getwork;
mod jobs;
mod miner;
mod report;
mod resource_usage;
mod rng;
mod run;
mod schedule;
mod session;
mod share;
mod stratum;
mod tally;
mod text;
mod tls;
mod transport;

pub use config::{LoadConfig, LoadError, LoadProtocol, Mix, Rate, STALE_AGE_JOBS};
pub use report::{
    FanOutReport, GeneratorReport, JobReport, KindReport, LoadReport, Quantiles, RejectionReport,
};
pub use run::LoadTest;
pub use share::ShareKind;
pub use tls::{LoadTls, Trust};
