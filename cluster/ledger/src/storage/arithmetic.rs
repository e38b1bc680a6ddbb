//! Checked arithmetic with labelled errors.

use ruint::aliases::U256;

use crate::storage::error::ApplyError;

/// 100 % in basis points.
pub(crate) const WHOLE_BPS: u32 = 10_000;

/// Returns `a + b`. The limits on commands should make an overflow impossible.
pub(crate) fn add(a: u64, b: u64, what: &'static str) -> Result<u64, ApplyError> {
    a.checked_add(b).ok_or(ApplyError::Overflow { what })
}

/// Like [`add`], for `u128`.
pub(crate) fn add_wide(a: u128, b: u128, what: &'static str) -> Result<u128, ApplyError> {
    a.checked_add(b).ok_or(ApplyError::Overflow { what })
}

/// Returns `a - b`. A negative amount violates invariant L2.
pub(crate) fn subtract(a: u64, b: u64, what: &'static str) -> Result<u64, ApplyError> {
    a.checked_sub(b).ok_or_else(|| ApplyError::InvariantBroken {
        id: "L2",
        detail: format!("{what}: {a} - {b} is negative"),
    })
}

/// Returns `floor(amount * part / whole)` for `part <= whole`, or 0 if `whole` is 0.
pub(crate) fn share_of(amount: u64, part: u128, whole: u128) -> u64 {
    if whole == 0 {
        return 0;
    }
    let share = U256::from(amount) * U256::from(part) / U256::from(whole);
    // The result is at most `amount` if `part <= whole`. A larger part is a bug in the caller,
    // which the conservation check reports, so saturate instead of panicking.
    share.saturating_to()
}

/// Returns `floor(amount * bps / 10000)`.
pub(crate) fn basis_points(amount: u64, bps: u32) -> u64 {
    share_of(amount, bps.into(), WHOLE_BPS.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn share_of_is_exact_beyond_128_bits() {
        assert_eq!(share_of(u64::MAX, u128::MAX, u128::MAX), u64::MAX);
        assert_eq!(share_of(u64::MAX, u128::MAX / 2, u128::MAX), u64::MAX / 2);
        assert_eq!(share_of(10, 1, 3), 3);
        assert_eq!(share_of(10, 1, 0), 0);
        assert_eq!(basis_points(9_999, 1), 0);
        assert_eq!(basis_points(10_000, 150), 150);
    }

    #[test]
    fn negative_amount_violates_invariant() {
        assert!(matches!(subtract(1, 2, "x"), Err(ApplyError::InvariantBroken { id: "L2", .. })));
        assert!(matches!(add(u64::MAX, 1, "x"), Err(ApplyError::Overflow { what: "x" })));
    }
}
