//! Prints the results table.

use crate::figures::Figures;
use crate::ours::Ours;
use crate::rules::{Ckpool, Miningcore, Nomp};
use crate::simulation::Rule;

/// Number of simulated workers per measurement.
const WORKERS: u64 = 400;

/// Prints the results of all rules for one target interval.
pub(crate) fn print(target_s: f64, seed: u64) {
    println!(
        "\ntarget {target_s:>2} s    {:>9} {:>6} {:>6} {:>8} {:>9} {:>9} {:>9}",
        "changes/h", "gap", "sd", "shares", "s after", "s after", "s after"
    );
    println!(
        "               {:>9} {:>6} {:>6} {:>8} {:>9} {:>9} {:>9}",
        "steady", "/target", "of ln", "ramping", "start*100", "speed*10", "speed/10"
    );
    print_row("Raftpool", Ours::new, target_s, seed);
    print_row("ckpool", Ckpool::new, target_s, seed);
    print_row("Miningcore", Miningcore::new, target_s, seed);
    print_row("NOMP", Nomp::new, target_s, seed);
}

fn print_row<R: Rule>(name: &str, rule: impl Fn(f64, f64) -> R, target_s: f64, seed: u64) {
    let figures = Figures::measure(rule, target_s, seed, WORKERS);
    println!(
        "{name:<14} {:>9.2} {:>6.2} {:>6.2} {:>8.0} {:>9.0} {:>9.0} {:>9.0}",
        figures.changes_per_hour,
        figures.gap,
        figures.deviation,
        figures.ramp_shares,
        figures.recovery_s,
        figures.faster_s,
        figures.slower_s,
    );
}
