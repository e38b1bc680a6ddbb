//! Selects the payees that share a transaction.

use raftpool_coin::payout::PayoutChain;

/// Maximum number of candidates skipped for one payout. Each skip costs a check of the whole batch.
pub(super) const SKIPPED_MAX: usize = 32;

/// Keeps the first `payees_max` candidates that can share a transaction, in their order. One that does not
/// fit is skipped instead of ending the batch; it ranks first once the larger balances are paid.
///
/// Returns whether a skipped candidate ranks above one that was kept.
pub(super) fn fill(
    coin: &dyn PayoutChain,
    candidates: &mut Vec<(String, u64)>,
    payees_max: usize,
) -> bool {
    let (mut first_skipped, mut skipped) = (None, 0);
    loop {
        let batch = &candidates[..candidates.len().min(payees_max)];
        let fitting = coin.payees_per_transaction(batch).min(batch.len());
        if fitting == batch.len() || skipped == SKIPPED_MAX {
            candidates.truncate(fitting);
            return first_skipped.is_some_and(|position| position < fitting);
        }
        first_skipped.get_or_insert(fitting);
        candidates.remove(fitting);
        skipped += 1;
    }
}
