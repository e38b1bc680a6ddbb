//! Fault injection in clusters of real processes (guarantees P1 to P4, P6 and P10): single faults,
//! random mixes, and deliberately broken binaries.
//!
//! `RAFTPOOL_TEST_SEED=7` repeats a random run. `RAFTPOOL_TEST_SEEDS=100` runs that many new seeds
//! (`make chaos SEEDS=100`).

mod controls;
mod interrupted;
mod liveness;
mod mixed;
mod single;
