//! Ruin probability and required reserve, in integer arithmetic so that every node reports the same
//! figures.

use raftpool_proto::ledger as row;
use ruint::aliases::U256;

/// Minimum number of recorded block incomes. With fewer, the expected income of the latest share is
/// used.
pub const INCOMES_MIN: usize = 20;

/// 1.0 in the fixed-point format used for logarithms, which has units of 2^-32.
const ONE: u64 = 1 << 32;

/// The natural logarithm of 2, in units of 2^-32.
const LN_2: u64 = 2_977_044_472;

/// Returns `E[W^2] / E[W]` for the block income `W`, rounded up.
pub(super) fn weighted_income(incomes: &[u64], expected_atomic: u64) -> u64 {
    if incomes.len() < INCOMES_MIN {
        return expected_atomic;
    }
    let squares = incomes.iter().map(|income| u128::from(*income).pow(2));
    let squares = squares.fold(0, u128::saturating_add);
    let sum = incomes.iter().map(|income| u128::from(*income)).sum::<u128>();
    u64::try_from(squares.div_ceil(sum.max(1))).unwrap_or(u64::MAX)
}

/// Returns the pool's margin on block income in millionths: the fee, minus the shortfall from the
/// expected income.
///
/// The newest blocks reveal a large shortfall quickly, and all blocks together a small one.
pub(super) fn margin_per_million(incomes: &row::ReserveIncomes, fee_bps: u32) -> u32 {
    let fee = fee_bps.min(10_000) * 100;
    if incomes.amounts_atomic.len() < INCOMES_MIN {
        return fee;
    }
    let sum = |numbers: &[u64]| numbers.iter().map(|each| u128::from(*each)).sum::<u128>();
    let actual = sum(&incomes.amounts_atomic);
    let expected = sum(&incomes.expected_atomic);
    let blocks = incomes.amounts_atomic.len() as u64;
    margin_of(blocks, actual, expected, fee).min(margin_of(
        blocks.saturating_add(incomes.older_blocks),
        actual + u128::from(incomes.older_amount_atomic),
        expected + u128::from(incomes.older_expected_atomic),
        fee,
    ))
}

/// Counts only the part of a shortfall that chance does not explain.
///
/// The square root of a count of rare events has a standard deviation of 1/2. So `n` lost blocks
/// count as `(sqrt(n) - 2)^2`, which is four deviations less: 4 as none, and 100 as 64.
fn margin_of(blocks: u64, actual: u128, expected: u128, fee_per_million: u32) -> u32 {
    let block = expected / u128::from(blocks);
    let shortfall =
        expected.saturating_sub(actual).isqrt().saturating_sub(2 * block.isqrt()).pow(2);
    let cost = U256::from(expected) * U256::from(MILLION - fee_per_million);
    let cost: u32 = cost.div_ceil(U256::from((expected - shortfall).max(1))).saturating_to();
    MILLION.saturating_sub(cost).min(fee_per_million)
}

/// Returns `ln(1/p) E[W^2] / (2 f E[W])`, rounded up.
pub(super) fn required_atomic(
    weighted_income_atomic: u64,
    margin_per_million: u32,
    ruin_per_million: u32,
) -> Option<u64> {
    if margin_per_million == 0 {
        return None;
    }
    let doubled_margin = U256::from(2 * u64::from(margin_per_million)) * U256::from(ONE);
    let safety = U256::from(ln_of_inverse(ruin_per_million));
    let required = U256::from(weighted_income_atomic) * safety * U256::from(MILLION);
    Some(required.div_ceil(doubled_margin).saturating_to())
}

/// Returns `exp(-2 f R E[W] / E[W^2])` in millionths, rounded up.
pub(super) fn ruin_per_million(
    held_atomic: u64,
    weighted_income_atomic: u64,
    margin_per_million: u32,
) -> u32 {
    if weighted_income_atomic == 0 {
        return if held_atomic > 0 && margin_per_million > 0 { 0 } else { MILLION };
    }
    // Base-2 exponent, in units of 2^-32.
    let exponent = U256::from(2 * u64::from(margin_per_million)) * U256::from(held_atomic);
    let exponent: U256 =
        (exponent << 64) / (U256::from(MILLION) * U256::from(weighted_income_atomic));
    let exponent = (exponent / U256::from(LN_2)).saturating_to::<u128>();
    if exponent >= u128::from(ONE) * 64 {
        return 0;
    }
    let whole = exponent / u128::from(ONE);
    let fraction = exponent % u128::from(ONE);
    let ruin = u128::from(power_of_half(fraction as u64)) * u128::from(MILLION);
    let ruin = ruin.div_ceil(1 << (u32::try_from(whole).unwrap_or(64) + 32));
    u32::try_from(ruin).unwrap_or(MILLION)
}

const MILLION: u32 = 1_000_000;

/// Returns `ln(1000000 / parts)` in units of 2^-32. `parts` is clamped to `1..=1_000_000`.
fn ln_of_inverse(parts: u32) -> u64 {
    let parts = u128::from(parts.clamp(1, MILLION));
    let ratio = (u128::from(MILLION) << 32) / parts;
    let log = u128::from(log2(ratio)) * u128::from(LN_2);
    // The result is below 20 * 2^32.
    u64::try_from(log >> 32).unwrap_or(u64::MAX)
}

/// Returns `log2(number / 2^32)` in units of 2^-32. The quotient must be at least 1 and below 2^52.
fn log2(number: u128) -> u64 {
    let whole = number.ilog2().saturating_sub(32);
    // Normalize to the range `2^32..2^33`.
    let mut rest = number >> whole;
    let mut fraction = 0;
    for _ in 0..32 {
        rest = (rest * rest) >> 32;
        fraction <<= 1;
        if rest >= 1 << 33 {
            rest >>= 1;
            fraction |= 1;
        }
    }
    u64::from(whole) << 32 | fraction
}

/// Returns `2^-fraction` for a `fraction` below 1. Both are in units of 2^-32.
fn power_of_half(fraction: u64) -> u64 {
    // `root` takes the values 2^-(1/2), 2^-(1/4) and so on, in units of 2^-60.
    let mut root: u128 = 1 << 59;
    let mut power: u128 = 1 << 60;
    for bit in (0..32).rev() {
        root = (root << 60).isqrt();
        if fraction >> bit & 1 == 1 {
            power = (power * root) >> 60;
        }
    }
    u64::try_from(power >> 28).unwrap_or(ONE)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_close(found: u64, expected: f64, tolerance: f64) {
        #[allow(clippy::float_arithmetic)]
        let error = (found as f64 - expected).abs() / expected;
        assert!(error < tolerance, "{found} and {expected}");
    }

    #[test]
    fn logarithms_and_powers_are_accurate_to_seven_digits() {
        #[allow(clippy::float_arithmetic)]
        for parts in [1_u32, 10, 999, 1_000, 367_879, 900_000] {
            let expected = (1e6 / f64::from(parts)).ln() * ONE as f64;
            assert_close(ln_of_inverse(parts), expected, 1e-7);
        }
        assert_eq!(ln_of_inverse(0), ln_of_inverse(1));
        assert_eq!(ln_of_inverse(MILLION), 0);
        #[allow(clippy::float_arithmetic)]
        for fraction in [0, 1, ONE / 7, ONE / 2, ONE - 1] {
            let expected = 2_f64.powf(-(fraction as f64) / ONE as f64) * ONE as f64;
            assert_close(power_of_half(fraction), expected, 1e-7);
        }
    }

    /// Reference values: the required reserve in blocks, by fee.
    #[test]
    fn required_reserve_matches_published_values() {
        let block = 1_000_000;
        for (fee_bps, at_a_thousandth, at_a_millionth) in
            [(50, 690, 1_381), (100, 345, 690), (200, 172, 345), (500, 69, 138)]
        {
            for (per_million, blocks) in [(1_000, at_a_thousandth), (1, at_a_millionth)] {
                let required = required_atomic(block, 100 * fee_bps, per_million).unwrap();
                assert!(required / block == blocks, "{fee_bps}: {required}");
            }
        }
        assert_eq!(required_atomic(block, 0, 1_000), None);
    }

    #[test]
    fn required_reserve_yields_target_ruin_probability() {
        for per_million in [1_u32, 50, 1_000, 100_000] {
            let required = required_atomic(33_000_000, 10_000, per_million).unwrap();
            let ruin = ruin_per_million(required, 33_000_000, 10_000);
            assert!(ruin.abs_diff(per_million) <= 1 + per_million / 1_000, "{ruin}");
        }
        assert_eq!(ruin_per_million(0, 1, 10_000), MILLION);
        assert_eq!(ruin_per_million(u64::MAX, 1, MILLION), 0);
        assert_eq!(ruin_per_million(5, 1, 0), MILLION);
        assert_eq!(ruin_per_million(0, 0, 10_000), MILLION);
    }

    #[test]
    fn income_variance_raises_required_reserve() {
        // One block in twenty pays three times as much.
        let mut incomes = vec![100; 19];
        incomes.push(300);
        assert_eq!(weighted_income(&incomes, 1), 128);
        assert_eq!(weighted_income(&incomes[..19], 77), 77);
    }

    #[test]
    fn orphaned_blocks_beyond_chance_reduce_margin() {
        let incomes_with = |dropped: usize, paid: u64| row::ReserveIncomes {
            amounts_atomic: [vec![0; dropped], vec![paid; 100 - dropped]].concat(),
            expected_atomic: vec![10_000; 100],
            ..row::ReserveIncomes::default()
        };
        assert_eq!(margin_per_million(&incomes_with(4, 10_000), 200), 20_000);
        assert_eq!(margin_per_million(&incomes_with(16, 10_000), 200), 0);
        // 16 count as 4, which leaves 1 - 0.95 / 0.96.
        assert_eq!(margin_per_million(&incomes_with(16, 10_000), 500), 10_416);
        assert_eq!(margin_per_million(&incomes_with(0, 11_000), 200), 20_000, "at most the fee");
        assert_eq!(margin_per_million(&incomes_with(100, 0), 200), 0);
        let few = row::ReserveIncomes {
            amounts_atomic: vec![0; INCOMES_MIN - 1],
            expected_atomic: vec![1_000; INCOMES_MIN - 1],
            ..row::ReserveIncomes::default()
        };
        assert_eq!(margin_per_million(&few, 200), 20_000, "too few to tell");
    }
}
