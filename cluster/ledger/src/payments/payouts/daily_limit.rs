//! The daily payout limit, by UTC day of ledger time.
//!
//! All debits of a reservation count on the day it is created. A payout that is released on the
//! same day is refunded to the limit. An abandoned payout is not, because funds have left the
//! wallet unintentionally.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::Settings;
use raftpool_proto::ledger as row;

use crate::storage::arithmetic::add;
use crate::storage::coin::Currency;
use crate::storage::error::CommandError;
use crate::storage::outcome::Rejection;

/// Returns the number of days since the Unix epoch.
pub(crate) fn day_of(time_ms: u64) -> u64 {
    time_ms / DAY_MS
}

/// Returns the total debited on `day`, or 0 if the newest reservation is from another day.
pub(crate) fn used_on(head: &row::PayoutHead, day: u64) -> u64 {
    if head.day == day { head.day_debit_atomic } else { 0 }
}

/// Counts a reservation's debits against the daily limit.
pub(super) fn consume(
    head: &mut row::PayoutHead,
    settings: &Settings,
    time_ms: u64,
    debits: u64,
    currency: Currency,
) -> Result<(), CommandError> {
    let used_atomic = used_on(head, day_of(time_ms));
    let limit_atomic = settings.payout_daily_limit_atomic;
    if limit_atomic > 0 && debits > limit_atomic.saturating_sub(used_atomic) {
        return Err(Rejection::DailyLimit {
            requested_atomic: debits,
            used_atomic,
            limit_atomic,
            currency,
        }
        .into());
    }
    count(head, time_ms, debits)
}

/// Adds debits to the day's total, even beyond the limit.
pub(super) fn count(
    head: &mut row::PayoutHead,
    time_ms: u64,
    debits: u64,
) -> Result<(), CommandError> {
    let day = day_of(time_ms);
    head.day_debit_atomic = add(used_on(head, day), debits, "daily debits")?;
    head.day = day;
    Ok(())
}

/// Refunds a released payout's debits to the limit, unless a later day has started.
pub(super) fn refund(head: &mut row::PayoutHead, payout: &row::Payout, debits: u64) {
    if head.day == day_of(payout.reserved_at_ms) {
        head.day_debit_atomic = head.day_debit_atomic.saturating_sub(debits);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn day_ends_at_midnight_utc() {
        assert_eq!(day_of(86_399_999), 0);
        assert_eq!(day_of(86_400_000), 1);
        let head = row::PayoutHead { day: 7, day_debit_atomic: 5, ..row::PayoutHead::default() };
        assert_eq!((used_on(&head, 7), used_on(&head, 8)), (5, 0));
    }
}
