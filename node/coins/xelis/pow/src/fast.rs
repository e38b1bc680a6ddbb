//! Optimized stage 3, with the same results as the portable implementation.
//!
//! One generic implementation is compiled into several kernels, combining two division strategies
//! with the instruction sets that benefit from it. CPU features alone do not determine which kernel
//! is fastest, so [`Kernel::fastest`] measures it once per process.

mod chacha;
mod division;
mod kernel;
mod v2;
mod v3;

#[cfg(test)]
pub(crate) use chacha::keystream_portable;
pub(crate) use kernel::Kernel;

use std::hint::select_unpredictable;

use crate::arithmetic::{V2_HALF_WORDS, V3_HALF_WORDS, join};
use crate::portable::Operands;
use crate::scratchpad::Word;
use division::Division;

/// Scratchpad of version 2; the fixed length lets the compiler drop most bounds checks.
pub(crate) type PadV2 = [Word; 2 * V2_HALF_WORDS];
/// Scratchpad of version 3.
pub(crate) type PadV3 = [Word; 2 * V3_HALF_WORDS];

/// Branches 3 to 15, which both versions share.
///
/// `b` is the last operand loaded from memory, so each branch computes as much as possible without
/// it.
#[inline(always)]
fn common_branch<D: Division>(branch: u64, operands: &Operands) -> u64 {
    let Operands { a, b, c, r, result, .. } = *operands;
    match branch {
        3 => a.wrapping_mul(c).wrapping_add(b.wrapping_mul(c)),
        4 => b.wrapping_mul(a).wrapping_sub(c.wrapping_mul(a)),
        5 => c.wrapping_sub(a).wrapping_add(b),
        6 => a.wrapping_add(c).wrapping_sub(b),
        7 => b.wrapping_mul(c).wrapping_add(a),
        8 => c.wrapping_mul(a).wrapping_add(b),
        9 => a.wrapping_mul(c).wrapping_mul(b),
        10 => D::remainder(a, b, c | 1),
        11 => D::remainder_of_pair(join(b, c), join(result.rotate_left(r as u32), a | 2)) as u64,
        12 => D::quotient(c, a, b | 4),
        13 => {
            let (dividend, divisor) = (join(result.rotate_left(r as u32), b), join(a, c | 8));
            // Dividing in both cases is cheaper than a jump that is mispredicted half the time.
            let quotient = D::quotient_of_pair(dividend, divisor);
            select_unpredictable(dividend > divisor, quotient, a ^ b)
        }
        // The high word of a product; partial products above 2^128 are discarded.
        14 => mul_high(a, c).wrapping_add(b.wrapping_mul(c)),
        _ => {
            let rotated = result.rotate_right(r as u32);
            let early = c.wrapping_mul(rotated);
            mul_high(c, b).wrapping_add(a.wrapping_mul(b)).wrapping_add(early)
        }
    }
}

/// Returns the upper 64 bits of a product.
#[inline(always)]
fn mul_high(left: u64, right: u64) -> u64 {
    ((u128::from(left) * u128::from(right)) >> 64) as u64
}

#[cfg(test)]
mod tests;
