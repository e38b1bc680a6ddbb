//! Selects the payees that share a transaction.

use raftpool_coin_traits::payout::PayoutChain;

/// Maximum number of candidates skipped for one payout. Each skip costs a check of the whole batch.
pub(super) const SKIPPED_MAX: usize = 32;

/// Keeps the first `payees_max` candidates that can share a transaction, in their order. One that
/// does not fit is skipped instead of ending the batch; it ranks first once the older ones are paid.
pub(super) fn fill(coin: &dyn PayoutChain, candidates: &mut Vec<(String, u64)>, payees_max: usize) {
    for skipped in 0..=SKIPPED_MAX {
        let batch = &candidates[..candidates.len().min(payees_max)];
        let fitting = coin.payees_per_transaction(batch).min(batch.len());
        if fitting == batch.len() || skipped == SKIPPED_MAX {
            return candidates.truncate(fitting);
        }
        candidates.remove(fitting);
    }
}

/// Returns whether an address needs a transaction of its own.
pub(super) fn is_paid_alone(coin: &dyn PayoutChain, address: &str) -> bool {
    let payee = (address.to_owned(), 1);
    coin.payees_per_transaction(&[payee.clone(), payee]) == 1
}
