//! Benchmarks the hasher process against direct in-process use of the library.

use std::time::{Duration, Instant};

use prometheus::Registry;

use crate::engine::{self, Engine, Pages};
use crate::memory::{DATASET_BYTES, Memory};
use crate::{
    Algorithm, EngineError, Hash, HashError, HasherPool, Launcher, Mode, Seed, Settings,
    StartError, Status,
};

const SEED: Seed = [0x5e; 32];
/// The two rates are measured in alternating slices, so that background load affects both equally.
const SLICE: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The result of [`measure`].
#[derive(Debug, Clone)]
pub struct Measurement {
    /// Hashes per second per thread when calling the library directly.
    pub bare_rate: f64,
    /// Hashes per second per thread through [`HasherPool::hash`].
    pub process_rate: f64,
    /// The state of the hasher after the measurement.
    pub status: Status,
}

#[derive(Debug, thiserror::Error)]
pub enum BenchError {
    /// The pool could not be created.
    #[error(transparent)]
    Start(#[from] StartError),
    /// The library failed in this process.
    #[error(transparent)]
    Engine(#[from] EngineError),
    /// A request to the hasher failed.
    #[error(transparent)]
    Hash(#[from] HashError),
    /// The hasher did not become ready.
    #[error("cannot prepare the hasher: {0}")]
    Hasher(String),
    #[error("the hasher and the library computed different hashes")]
    Mismatch,
}

/// Measures both rates on `threads` threads, each for `duration`. Fast mode needs memory for two
/// datasets.
pub fn measure(
    launcher: Launcher,
    is_fast: bool,
    threads: usize,
    duration: Duration,
) -> Result<Measurement, BenchError> {
    let mode = if is_fast { Mode::Fast } else { Mode::Light };
    let settings = Settings { mode, threads, ..Settings::default() };
    // Unless there are huge pages for two datasets, leave them all to the hasher.
    let huge_bytes = Memory::read().huge_bytes;
    let pages = if huge_bytes >= 2 * DATASET_BYTES { Pages::Huge } else { Pages::Normal };
    let pool = HasherPool::start(launcher, settings, &Registry::new())?;
    pool.set_seed(SEED);
    let mut engine = Engine::light(&SEED, engine::is_jit_usable(), pages)?;
    if is_fast {
        engine = engine.to_fast(pages)?;
    }
    wait_until_ready(&pool, is_fast)?;

    let bare = |blob: &[u8]| Ok(engine.hash(Algorithm::RandomXV1, blob)?);
    let process = |blob: &[u8]| Ok(pool.hash(Algorithm::RandomXV1, &SEED, blob)?);
    if bare(b"benchmark")? != process(b"benchmark")? {
        return Err(BenchError::Mismatch);
    }
    let slices = duration.div_duration_f64(SLICE).ceil().max(1.0);
    let (mut bare_rate, mut process_rate) = (0.0, 0.0);
    for _ in 0..slices as u64 {
        bare_rate += rate(threads, &bare)? / slices;
        process_rate += rate(threads, &process)? / slices;
    }
    Ok(Measurement { bare_rate, process_rate, status: pool.status() })
}

fn wait_until_ready(pool: &HasherPool, is_fast: bool) -> Result<(), BenchError> {
    loop {
        let status = pool.status();
        if let Some(error) = status.last_error.or(status.dataset_error) {
            return Err(BenchError::Hasher(error));
        }
        if pool.is_ready(&SEED) && status.is_fast == is_fast {
            return Ok(());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Returns the mean hashes per second per thread over one slice.
fn rate(
    threads: usize,
    hash: &(impl Fn(&[u8]) -> Result<Hash, BenchError> + Sync),
) -> Result<f64, BenchError> {
    let run = |number: usize| {
        let mut blob = [number as u8; 76];
        let (started, mut count) = (Instant::now(), 0_u32);
        while count == 0 || started.elapsed() < SLICE {
            blob[39..43].copy_from_slice(&count.to_le_bytes());
            hash(&blob)?;
            count += 1;
        }
        Ok(f64::from(count) / started.elapsed().as_secs_f64() / threads as f64)
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|number| scope.spawn(move || run(number))).collect();
        let rates = threads
            .into_iter()
            .map(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        rates.sum::<Result<f64, BenchError>>()
    })
}
