//! Transaction sizes and minimum fees.

/// Base fee per KiB, or part of one, without congestion. It rises as blocks fill up.
pub const FEE_PER_KIB_ATOMIC: u64 = 10_000;
const FEE_PER_TRANSFER_ATOMIC: u64 = 5_000;
const FEE_PER_NEW_ACCOUNT_ATOMIC: u64 = 100_000;
const KIB: u64 = 1_024;

/// Burned share of gas and of the congestion surcharge on fees.
const BURNED_PERCENT: u64 = 30;

/// Size of one transfer in a transaction.
pub const TRANSFER_BYTES: usize = 321;
const FIXED_BYTES: usize = 423;

/// Maximum block size.
pub const BLOCK_BYTES_MAX: u64 = 1_280 * KIB;
/// The fixed-point unit of the daemon's fee arithmetic.
const SCALE: u64 = 1_000_000;

/// Returns the moving average of block sizes after one more block. It moves by 5% of an increase
/// and 1% of a decrease.
#[must_use]
pub fn next_average_bytes(average_bytes: u64, block_bytes: u64) -> u64 {
    let percent = if block_bytes > average_bytes { 5 } else { 1 };
    (percent * block_bytes + (100 - percent) * average_bytes) / 100
}

/// Returns the base fee per KiB: 10,000 x (1 + 10 x (average size / maximum size)^2).
#[must_use]
pub fn base_fee_atomic(average_bytes: u64) -> u64 {
    let usage = average_bytes * SCALE / BLOCK_BYTES_MAX;
    FEE_PER_KIB_ATOMIC * (SCALE + 10 * (usage * usage / SCALE)) / SCALE
}

/// Returns the size of the range proof for `transfers` transfers and one source commitment.
#[must_use]
pub fn range_proof_bytes(transfers: usize) -> usize {
    let commitments = (transfers + 1).next_power_of_two();
    672 + 64 * commitments.trailing_zeros() as usize
}

/// Returns the size of a transaction with `transfers` transfers and no extra data.
#[must_use]
pub fn transaction_bytes(transfers: usize) -> usize {
    FIXED_BYTES + range_proof_bytes(transfers) + TRANSFER_BYTES * transfers
}

/// Converts bytes to KiB, rounding up.
#[must_use]
pub fn ceil_kib(size_bytes: usize) -> u64 {
    (size_bytes as u64).div_ceil(KIB)
}

/// Returns the fee for a transaction's transfers and newly created accounts.
#[must_use]
pub fn extra_fee_atomic(transfers: usize, new_accounts: usize) -> u64 {
    transfers as u64 * FEE_PER_TRANSFER_ATOMIC + new_accounts as u64 * FEE_PER_NEW_ACCOUNT_ATOMIC
}

/// Returns a transaction's minimum fee at a base fee of `per_kib_atomic`.
#[must_use]
pub fn minimum_fee_atomic(
    size_bytes: usize,
    transfers: usize,
    new_accounts: usize,
    per_kib_atomic: u64,
) -> u64 {
    ceil_kib(size_bytes)
        .saturating_mul(per_kib_atomic)
        .saturating_add(extra_fee_atomic(transfers, new_accounts))
}

/// Returns the part of an amount that is burned instead of paid to the miner.
#[must_use]
pub fn burned_atomic(amount_atomic: u64) -> u64 {
    amount_atomic.saturating_mul(BURNED_PERCENT) / 100
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_match_recorded_transactions() {
        assert_eq!(transaction_bytes(1), 1_480);
        assert_eq!(transaction_bytes(2), 1_865);
        assert_eq!(transaction_bytes(255), 83_462);
        assert_eq!(range_proof_bytes(255), 1_184);
    }

    /// As observed on the official daemon.
    #[test]
    fn one_block_of_167_kb_raises_the_base_fee_to_10004_for_over_70_blocks() {
        let mut average = next_average_bytes(124, 167_000);
        assert_eq!(base_fee_atomic(average), 10_004);
        let mut blocks = 0;
        while base_fee_atomic(average) > FEE_PER_KIB_ATOMIC {
            average = next_average_bytes(average, 124);
            blocks += 1;
        }
        assert!((70..=74).contains(&blocks), "{blocks}");
        assert_eq!(base_fee_atomic(BLOCK_BYTES_MAX), 110_000);
    }

    #[test]
    fn fees_match_recorded_transactions() {
        let usual = |size, transfers, new_accounts| {
            minimum_fee_atomic(size, transfers, new_accounts, FEE_PER_KIB_ATOMIC)
        };
        assert_eq!(usual(1_480, 1, 0), 25_000);
        assert_eq!(usual(1_865, 2, 2), 230_000);
        assert_eq!(usual(83_462, 255, 0), 2_095_000);
    }
}
