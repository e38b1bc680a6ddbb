//! Random combinations of faults.

use std::collections::HashSet;
use std::mem::discriminant;

use anyhow::{Result, ensure};
use raftpool_tests::chaos::{RunOptions, Schedule, dialect_for_seed, run};
use raftpool_tests::environment;
use raftpool_tests::random;

/// Fixed so that runs are reproducible. Any other seed must pass as well.
const DEFAULT_SEEDS: [u64; 3] = [61, 133, 7];
/// Default seed for the five-node run.
const FIVE_NODES_SEED: u64 = 200;

/// Runs one seed and prints a summary.
async fn run_seed(seed: u64, nodes: u64) -> Result<()> {
    let dialect = dialect_for_seed(seed);
    println!("RAFTPOOL_TEST_SEED={seed} with {nodes} nodes, on a network that speaks {dialect}");
    let mut options = RunOptions::with_payouts(seed);
    options.cluster.nodes = nodes;
    let report = run(options, &Schedule::random(seed), false).await?;
    println!("seed {seed}: {}", report.summary());
    report.ensure_clean()
}

async fn run_seeds(seeds: &[u64]) -> Result<()> {
    let mut failed = Vec::new();
    for seed in seeds {
        // Every tenth seed uses five nodes, so that long runs cover that size too.
        let nodes = if seed % 10 == 0 { 5 } else { 3 };
        if let Err(error) = run_seed(*seed, nodes).await {
            println!("seed {seed} FAILED: {error:#}");
            failed.push(*seed);
        }
    }
    ensure!(failed.is_empty(), "of {} seeds failed: {failed:?}", seeds.len());
    println!("{} seeds passed", seeds.len());
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn random_faults_preserve_invariants_with_the_first_seed() -> Result<()> {
    let mut seeds = random::seeds(&DEFAULT_SEEDS);
    seeds.truncate(1);
    run_seeds(&seeds).await
}

#[tokio::test(flavor = "multi_thread")]
async fn random_faults_preserve_invariants_with_further_seeds() -> Result<()> {
    run_seeds(random::seeds(&DEFAULT_SEEDS).get(1..).unwrap_or_default()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn random_faults_preserve_invariants_with_five_nodes() -> Result<()> {
    run_seed(FIVE_NODES_SEED, 5).await
}

#[test]
fn default_seeds_cover_nearly_every_fault_kind() {
    let mut kinds: HashSet<_> = HashSet::new();
    for seed in DEFAULT_SEEDS.into_iter().chain([FIVE_NODES_SEED]) {
        let Schedule { links, nodes, .. } = Schedule::random(seed);
        kinds.extend(links.iter().chain(&nodes).map(|step| discriminant(&step.fault)));
    }
    assert!(kinds.len() >= 14, "only {} kinds of fault", kinds.len());
}

#[test]
fn default_seeds_cover_every_dialect() {
    let seeds = DEFAULT_SEEDS.into_iter().chain([FIVE_NODES_SEED]);
    let dialects: HashSet<_> = seeds.map(|seed| dialect_for_seed(seed).as_str()).collect();
    let expected = if environment::dialect().is_some() { 1 } else { 3 };
    assert_eq!(dialects.len(), expected, "{dialects:?}");
}
