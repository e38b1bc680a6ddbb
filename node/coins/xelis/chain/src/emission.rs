//! An upper bound on a block's miner reward, from the chain's emission formula.
//!
//! A block creates `((maximum supply - current supply) >> 20) * block time / 180 s`, of which the
//! developers get at least 5 %. The amount is largest at zero supply, so any reported reward above
//! that is invalid.

const MAXIMUM_SUPPLY_ATOMIC: u64 = 18_400_000 * 100_000_000;
const EMISSION_SPEED_FACTOR: u32 = 20;
const MILLISECONDS_PER_EMISSION_STEP: u64 = 180_000;
/// The developers' minimum share of a block's emission.
const DEV_FEE_PERCENT_MIN: u64 = 5;
/// The range of target block times that the chain has used. Simulations with other block times keep
/// the same emission.
const BLOCK_TIME_MS_MIN: u64 = 5_000;
const BLOCK_TIME_MS_MAX: u64 = 15_000;

/// Returns the maximum miner reward of any block, in atomic units and excluding fees, for a target
/// block time of `block_time_ms`.
pub fn miner_reward_max_atomic(block_time_ms: u64) -> u64 {
    let block_time_ms = block_time_ms.clamp(BLOCK_TIME_MS_MIN, BLOCK_TIME_MS_MAX);
    let remaining = MAXIMUM_SUPPLY_ATOMIC >> EMISSION_SPEED_FACTOR;
    let created = remaining * block_time_ms / MILLISECONDS_PER_EMISSION_STEP;
    created - created * DEV_FEE_PERCENT_MIN / 100
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reward_bound_is_slightly_above_the_recorded_reward() {
        // The first block of the recorded chain, of which the developers got 10 %.
        let (created, miner) = (48_743_353_u64, 43_869_018);
        let bound = miner_reward_max_atomic(5_000);
        assert_eq!(bound, created - created * 5 / 100);
        assert!(miner < bound && bound < created);
        assert_eq!(miner_reward_max_atomic(1), bound);
        assert_eq!(miner_reward_max_atomic(u64::MAX), miner_reward_max_atomic(15_000));
    }
}
