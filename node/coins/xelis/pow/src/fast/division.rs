//! Fast wide division and square root, with two division strategies.
//!
//! Older processors need 40 to 90 cycles for a 128-bit division instruction and are faster with
//! floating-point estimates ([`Estimated`]); newer ones need under 20 ([`Hardware`]). Every
//! estimate is verified by computing the exact remainder. The rare cases that fail this check, or
//! for which it would be unsound, fall back to the plain operators.

use crate::arithmetic::{isqrt_v3, join};

/// First number whose version 3 root is not the integer square root: (2^32 - 1)^2.
const INEXACT_ROOTS_START: u64 = 0xffff_fffe_0000_0001;

/// Smallest divisor for which a wrong remainder could wrap into the valid range: 2^64 - 2^48.
/// See [`verify`].
const AMBIGUOUS_DIVISORS_START: u64 = 0xffff_0000_0000_0000;

/// A division strategy. Unless noted otherwise, methods are exact for every nonzero divisor.
pub(crate) trait Division {
    /// `(high * 2^64 + low) % divisor`.
    fn remainder(high: u64, low: u64, divisor: u64) -> u64;

    /// Like [`Division::remainder`], but faster when `low` is small and is the last operand
    /// available.
    #[inline(always)]
    fn remainder_low_small(high: u64, low: u64, divisor: u64) -> u64 {
        if divisor <= low {
            return remainder_plain(join(high, low), u128::from(divisor)) as u64;
        }
        let shifted = Self::remainder(high, 0, divisor);
        let room = divisor - low;
        if shifted >= room { shifted.wrapping_sub(room) } else { shifted.wrapping_add(low) }
    }

    /// The low 64 bits of `(high * 2^64 + low) / divisor`.
    fn quotient(high: u64, low: u64, divisor: u64) -> u64;

    /// `number % divisor`.
    fn remainder_narrow(number: u64, divisor: u64) -> u64;

    /// Estimates `number / divisor`: the exact ratio, with a relative error below 2^-50, rounded
    /// down. May return `None` if that needs 64 bits.
    fn quotient_narrow(number: u64, divisor: u64) -> Option<u64>;

    /// `dividend % divisor`.
    #[inline(always)]
    fn remainder_of_pair(dividend: u128, divisor: u128) -> u128 {
        match divide_pair::<Self>(dividend, divisor) {
            Some((_, remainder)) => remainder,
            None => remainder_plain(dividend, divisor),
        }
    }

    /// The low 64 bits of `dividend / divisor`.
    #[inline(always)]
    fn quotient_of_pair(dividend: u128, divisor: u128) -> u64 {
        match divide_pair::<Self>(dividend, divisor) {
            Some((quotient, _)) => quotient,
            None => quotient_plain(dividend, divisor),
        }
    }
}

/// Divides two wide numbers using an estimate from their high words. Returns the quotient and
/// remainder, or `None` if the estimate is wrong or cannot be verified.
#[inline(always)]
fn divide_pair<D: Division + ?Sized>(dividend: u128, divisor: u128) -> Option<(u64, u128)> {
    let divisor_high = (divisor >> 64) as u64;
    // In this range the quotient is at most 2^32, so ignoring the low words moves the remainder by
    // less than 2^97, and the estimate's error by less than 2^78. The argument of `verify` then
    // holds for the high word of the remainder.
    if !((1 << 32)..AMBIGUOUS_DIVISORS_START).contains(&divisor_high) {
        return None;
    }
    let quotient = D::quotient_narrow((dividend >> 64) as u64, divisor_high)?;
    let remainder = dividend.wrapping_sub(divisor.wrapping_mul(u128::from(quotient)));
    (remainder < divisor).then_some((quotient, remainder))
}

#[cold]
#[inline(never)]
fn remainder_plain(dividend: u128, divisor: u128) -> u128 {
    dividend % divisor
}

#[cold]
#[inline(never)]
fn quotient_plain(dividend: u128, divisor: u128) -> u64 {
    (dividend / divisor) as u64
}

/// Divides with the processor's division instructions.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hardware;

impl Division for Hardware {
    #[inline(always)]
    fn remainder(high: u64, low: u64, divisor: u64) -> u64 {
        divide_hardware(high % divisor, low, divisor).1
    }

    #[inline(always)]
    fn quotient(high: u64, low: u64, divisor: u64) -> u64 {
        divide_hardware(high % divisor, low, divisor).0
    }

    #[inline(always)]
    fn remainder_narrow(number: u64, divisor: u64) -> u64 {
        number % divisor
    }

    #[inline(always)]
    fn quotient_narrow(number: u64, divisor: u64) -> Option<u64> {
        number.checked_div(divisor)
    }
}

/// Returns the quotient and remainder of `high * 2^64 + low`. Requires `high < divisor`.
#[cfg(target_arch = "x86_64")]
#[inline(always)]
fn divide_hardware(high: u64, low: u64, divisor: u64) -> (u64, u64) {
    debug_assert!(high < divisor, "the quotient has 64 bits");
    let quotient;
    let remainder;
    // SAFETY: the instruction modifies only the two named registers, and traps only if the divisor
    // is zero or the quotient exceeds 64 bits. Both callers reduce `high` modulo the divisor with
    // an operator that checks for zero, so `high < divisor` and neither case can occur.
    #[allow(unsafe_code, reason = "no operator reaches the 128-bit division instruction")]
    unsafe {
        std::arch::asm!(
            "div {divisor}",
            divisor = in(reg) divisor,
            inlateout("rax") low => quotient,
            inlateout("rdx") high => remainder,
            options(pure, nomem, nostack),
        );
    }
    (quotient, remainder)
}

#[cfg(not(target_arch = "x86_64"))]
#[inline(always)]
fn divide_hardware(high: u64, low: u64, divisor: u64) -> (u64, u64) {
    let dividend = join(high, low);
    let divisor = u128::from(divisor);
    ((dividend / divisor) as u64, (dividend % divisor) as u64)
}

/// Divides with floating-point estimates, 32 quotient bits at a time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Estimated;

impl Division for Estimated {
    #[inline(always)]
    fn remainder(high: u64, low: u64, divisor: u64) -> u64 {
        match divide_estimated(high, low, divisor) {
            Some((_, remainder)) => remainder,
            None => remainder_plain(join(high, low), u128::from(divisor)) as u64,
        }
    }

    #[inline(always)]
    fn quotient(high: u64, low: u64, divisor: u64) -> u64 {
        match divide_estimated(high, low, divisor) {
            Some((quotient, _)) => quotient,
            None => quotient_plain(join(high, low), u128::from(divisor)),
        }
    }

    #[inline(always)]
    fn remainder_narrow(number: u64, divisor: u64) -> u64 {
        let estimate = truncate(number as f64 / divisor as f64);
        match estimate.and_then(|quotient| verify(number, quotient, divisor)) {
            Some(remainder) => remainder,
            None => remainder_plain(u128::from(number), u128::from(divisor)) as u64,
        }
    }

    #[inline(always)]
    fn quotient_narrow(number: u64, divisor: u64) -> Option<u64> {
        // The divisor is available first, so its inverse is computed while the number loads.
        truncate(number as f64 * (1.0 / divisor as f64))
    }
}

/// Returns the low word of the quotient and the remainder, if both estimated digits are correct.
///
/// This is long division in base 2^32, whose first digit may be wider. Each of the two dividends is
/// below 2^96, and its estimate ignores the low 32 bits and rounds at most four times by 2^-53. The
/// error is thus below 2^46 + 2^32 in units of the dividend, as [`verify`] requires.
#[inline(always)]
pub(super) fn divide_estimated(high: u64, low: u64, divisor: u64) -> Option<(u64, u64)> {
    const BASE: f64 = (1u64 << 32) as f64;
    // The first digit does not wait for the inverse, which is ready in time for the second.
    let upper = truncate(high as f64 * BASE / divisor as f64)?;
    let inverse = BASE / divisor as f64;
    let carried = verify(high << 32 | low >> 32, upper, divisor)?;
    let lower = truncate(carried as f64 * inverse)?;
    let remainder = verify(carried << 32 | low & 0xffff_ffff, lower, divisor)?;
    Some((upper << 32 | lower, remainder))
}

/// Returns the remainder if `quotient` is exact, given only the low word of the dividend.
///
/// `quotient` must be `(dividend + error) / divisor`, rounded down, for an error below 2^48 in
/// magnitude. `dividend - quotient * divisor` is then between -2^48 and `divisor + 2^48`. If it is
/// negative, it wraps to more than 2^64 - 2^48; otherwise it does not wrap. For a divisor below that
/// limit, its low word is therefore less than the divisor only if it is the true remainder.
#[inline(always)]
fn verify(dividend_low: u64, quotient: u64, divisor: u64) -> Option<u64> {
    let remainder = dividend_low.wrapping_sub(quotient.wrapping_mul(divisor));
    (remainder < divisor && divisor < AMBIGUOUS_DIVISORS_START).then_some(remainder)
}

/// Rounds a non-negative estimate down, or returns `None` unless it is below 2^63.
///
/// The processor predicts this check, whereas it would wait for the saturation of an `as` cast.
#[inline(always)]
pub(super) fn truncate(estimate: f64) -> Option<u64> {
    const LIMIT: f64 = (1u64 << 63) as f64;
    if estimate.abs() < LIMIT {
        // SAFETY: the comparison is false for NaN, the infinities and every value beyond `i64`.
        #[allow(unsafe_code, reason = "the safe cast saturates, which lengthens the critical path")]
        let whole = unsafe { estimate.to_int_unchecked::<i64>() };
        Some(whole as u64)
    } else {
        None
    }
}

/// Computes the version 3 square root, with a fast path for all but the largest numbers.
#[inline(always)]
pub(crate) fn isqrt_v3_fast(number: u64) -> u64 {
    /// 2^52 - 1/2. Adding it moves the root, rounded down, into the low bits of the sum.
    const SHIFT: f64 = 4_503_599_627_370_495.5;
    let root = ((number as f64).sqrt() + SHIFT).to_bits() & 0xffff_ffff;
    // The rare wrong roots (squares rounded the other way, and zero) take a cold branch, which
    // keeps this check off the critical path. It is exact for any 32-bit candidate: if the square
    // exceeds the number, the difference wraps to at least 2^33 - 1, which is more than `2 * root`.
    let is_root = number.wrapping_sub(root * root) <= 2 * root;
    if is_root && number < INEXACT_ROOTS_START { root } else { isqrt_v3_rare(number) }
}

#[cold]
#[inline(never)]
fn isqrt_v3_rare(number: u64) -> u64 {
    isqrt_v3(number)
}
