//! Measures the hash rate of this machine.

use std::fmt;
use std::sync::Barrier;
use std::thread;
use std::time::{Duration, Instant};

use crate::{Algorithm, Hasher, WORK_SIZE};

/// Rounds per implementation. They alternate, so that a slowdown of the machine affects both.
const ROUNDS: u32 = 15;

/// Result of a measurement. `Display` formats it as a report.
#[derive(Debug, Clone, PartialEq)]
pub struct BenchResult {
    pub algorithm: Algorithm,
    /// Number of concurrent threads, each with its own scratchpad.
    pub threads: usize,
    /// The kernel that the fast hasher uses on this processor.
    pub kernel_name: &'static str,
    /// Median rate of the fast implementation over all rounds, summed over threads.
    pub fast_hashes_per_second: f64,
    /// The same for the portable implementation.
    pub portable_hashes_per_second: f64,
    /// Speedup of the fast implementation: the median over pairs of adjacent rounds, so that
    /// background load affects both equally.
    pub ratio: f64,
    /// Number of rounds per implementation.
    pub rounds: u32,
}

impl fmt::Display for BenchResult {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            formatter,
            "compared: fast ({}) with portable (reference implementation), {} alternating rounds \
             each",
            self.kernel_name, self.rounds
        )?;
        write!(
            formatter,
            "{}, {} thread{}: fast {:.1} H/s, portable {:.1} H/s, ratio {:.3}",
            self.algorithm,
            self.threads,
            if self.threads == 1 { "" } else { "s" },
            self.fast_hashes_per_second,
            self.portable_hashes_per_second,
            self.ratio
        )
    }
}

/// Hashes for about `duration` on `threads` threads (at least one), split evenly between the two
/// implementations.
///
/// Every thread computes at least one hash per round, so very short durations are exceeded.
pub fn measure(algorithm: Algorithm, threads: usize, duration: Duration) -> BenchResult {
    let threads = threads.max(1);
    let kernel_name = Hasher::new().kernel_name();
    let round = duration / (2 * ROUNDS);
    let mut fast = Vec::new();
    let mut portable = Vec::new();
    for _ in 0..ROUNDS {
        fast.push(measure_round(algorithm, threads, round, Hasher::new));
        portable.push(measure_round(algorithm, threads, round, Hasher::portable));
    }
    let ratios = fast.iter().zip(&portable).map(|(fast, portable)| fast / portable).collect();
    BenchResult {
        algorithm,
        threads,
        kernel_name,
        fast_hashes_per_second: median(fast),
        portable_hashes_per_second: median(portable),
        ratio: median(ratios),
        rounds: ROUNDS,
    }
}

/// Returns the combined hash rate of all threads.
fn measure_round(
    algorithm: Algorithm,
    threads: usize,
    duration: Duration,
    new_hasher: fn() -> Hasher,
) -> f64 {
    let barrier = Barrier::new(threads);
    thread::scope(|scope| {
        let handles: Vec<_> = (0..threads)
            .map(|thread_idx| {
                let barrier = &barrier;
                scope.spawn(move || {
                    let mut hasher = new_hasher();
                    let mut work = [0; WORK_SIZE];
                    work[..8].copy_from_slice(&(thread_idx as u64).to_le_bytes());
                    // Warm up: the first hash has to fault in the memory.
                    let _ = hasher.hash(algorithm, &work);
                    barrier.wait();
                    hashes_per_second(algorithm, &mut hasher, &mut work, duration)
                })
            })
            .collect();
        handles.into_iter().filter_map(|handle| handle.join().ok()).sum()
    })
}

fn hashes_per_second(
    algorithm: Algorithm,
    hasher: &mut Hasher,
    work: &mut [u8; WORK_SIZE],
    duration: Duration,
) -> f64 {
    let start = Instant::now();
    let mut hashes = 0u64;
    loop {
        hashes += 1;
        work[40..48].copy_from_slice(&hashes.to_be_bytes());
        let _ = std::hint::black_box(hasher.hash(algorithm, work));
        let elapsed = start.elapsed();
        if elapsed >= duration {
            return hashes as f64 / elapsed.as_secs_f64();
        }
    }
}

fn median(mut rates: Vec<f64>) -> f64 {
    rates.sort_by(f64::total_cmp);
    rates[rates.len() / 2]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_measurement_reports_both_rates() {
        let result = measure(Algorithm::V3, 2, Duration::from_millis(20));
        assert!(result.fast_hashes_per_second > 0.0);
        assert!(result.portable_hashes_per_second > 0.0);
        let text = result.to_string();
        assert!(text.starts_with("compared: fast ("), "{text}");
        assert!(text.contains("xel/v3, 2 threads"), "{text}");
    }
}
