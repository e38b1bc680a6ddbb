//! The probability of a miner's luck, and the alarm for the ledger's findings.

use std::f64::consts::TAU;

use raftpool_ledger::BLOCK_SCORE;
use raftpool_ledger::luck::{BlockCount, Finding};

use crate::alarm::{AlarmKind, Alarms};
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// Returns the probability that honest work finds at most this many blocks, such as "0.423" or
/// "1.9e-22".
pub fn luck_probability(count: BlockCount) -> String {
    let probability = poisson_at_most(count.found, expected_blocks(count));
    if probability < 0.001 {
        format!("{:.1e}", probability.max(f64::MIN_POSITIVE))
    } else {
        format!("{probability:.3}")
    }
}

pub(crate) fn update_alarm(ctx: &Context, alarms: &Alarms) -> Result<(), WaitReason> {
    let now_ms = ctx.now_ms();
    let findings = ctx.read(|view| view.luck_findings(now_ms))?;
    if findings.is_empty() {
        alarms.clear(AlarmKind::LuckImplausible);
    } else {
        let findings = findings.iter().map(describe).collect::<Vec<_>>().join("; ");
        let detail = format!("{findings}: blocks are being withheld, or lost by faulty software");
        alarms.raise(AlarmKind::LuckImplausible, detail, now_ms);
    }
    Ok(())
}

fn describe(finding: &Finding) -> String {
    format!(
        "{} found {} of {:.1} expected blocks (probability {})",
        finding.miner.as_deref().unwrap_or("the pool"),
        finding.streak.found,
        expected_blocks(finding.streak),
        luck_probability(finding.streak),
    )
}

fn expected_blocks(count: BlockCount) -> f64 {
    count.expected_score as f64 / BLOCK_SCORE as f64
}

/// Sums the smaller tail outwards from `count`, which takes some `sqrt(mean)` steps at most.
fn poisson_at_most(count: u64, mean: f64) -> f64 {
    if count == 0 {
        return (-mean).exp();
    }
    let k = count as f64;
    // Stirling's series, whose error is below 0.001 even for 1.
    let ln_factorial =
        k * k.ln() - k + (TAU * k).ln() / 2.0 + 1.0 / (12.0 * k) - 1.0 / (360.0 * k.powi(3));
    let exactly = (k * mean.ln() - mean - ln_factorial).exp();
    if k < mean {
        exactly * (1.0 + sum_of_products((1..=count).rev().map(|n| n as f64 / mean)))
    } else {
        1.0 - exactly * sum_of_products((count..u64::MAX).map(|n| mean / (n + 1) as f64))
    }
}

/// Returns `a + ab + abc + ...` for decreasing ratios below 1.
fn sum_of_products(ratios: impl Iterator<Item = f64>) -> f64 {
    let products = ratios.scan(1.0, |product, ratio| {
        *product *= ratio;
        Some(*product)
    });
    products.take_while(|product| *product > 1e-9).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probability_matches_the_exact_poisson_sum() {
        for (expected, found, probability) in [
            (0, 1, "1.000"),
            (50, 0, "1.9e-22"),
            (3, 1, "0.199"),
            (3, 2, "0.423"),
            (3, 5, "0.916"),
            (130, 65, "2.1e-10"),
            (10_000, 10_000, "0.503"),
            (10_000, 9_000, "1.4e-24"),
            (10, 1_000, "1.000"),
        ] {
            let count = BlockCount { expected_score: expected * BLOCK_SCORE, found };
            assert_eq!(luck_probability(count), probability, "{found} of {expected}");
        }
    }
}
