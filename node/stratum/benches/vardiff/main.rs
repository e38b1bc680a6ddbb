//! Compares Raftpool's vardiff rule with those of ckpool, Miningcore and NOMP. It only prints
//! results; the unit tests include a smaller version with assertions.
//!
//! Run it with `cargo bench --workspace --bench vardiff`, and set `RAFTPOOL_TEST_SEED` to change
//! the random seed. Time is simulated, so load on the machine does not affect the results.
//!
//! It does not model network latency, proxies with many devices, or stale shares. Raftpool's
//! constants were tuned with this simulation and the other pools' were not, which favours Raftpool.

mod figures;
mod ours;
mod rules;
mod simulation;
mod table;

// The server's actual implementation, not a copy.
use raftpool_stratum::vardiff;

fn main() {
    let seed = match std::env::var("RAFTPOOL_TEST_SEED") {
        Ok(text) => text.parse().expect("RAFTPOOL_TEST_SEED is a number"),
        Err(_) => 1,
    };
    println!("RAFTPOOL_TEST_SEED={seed}");
    for target_s in [5.0, 10.0, 30.0] {
        table::print(target_s, seed);
    }
}
