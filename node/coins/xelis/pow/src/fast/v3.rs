//! Optimized stage 3 of version 3.
//!
//! The loop is one long dependency chain: each step needs two loads whose addresses depend on the
//! previous step. Everything independent of the second load is therefore computed without waiting
//! for it, and the dependent part is kept short.

use super::division::{Division, isqrt_v3_fast};
use crate::PowError;
use crate::arithmetic::{
    V3_HALF_WORDS, aes_round_v3, fold_v3, index_of_folded_v3, index_v3, isqrt_v3, murmur,
    picks_second_half, power_modulo,
};
use crate::portable::{Operands, V3_ITERATIONS};
use crate::scratchpad::{Word, get, set};

const WORDS: usize = 2 * V3_HALF_WORDS;

// `stage3` spells out both rounds, and `round` relies on each half being a whole number of
// rotations of a word.
const _: () = assert!(V3_ITERATIONS == 2 && V3_HALF_WORDS.is_multiple_of(64));

/// Runs stage 3. Returns [`PowError::NoHash`] if the work causes a division by zero.
#[inline(always)]
pub(super) fn stage3<D: Division>(pad: &mut [Word; WORDS]) -> Result<(), PowError> {
    let addr_a = get(pad, WORDS - 1);
    let addr_b = get(pad, V3_HALF_WORDS - 1) >> 32;
    let result = round::<D>(pad, 0, addr_a, addr_b);

    let addr_a = power_modulo(addr_a, addr_b, result).ok_or(PowError::NoHash)?;
    let addr_b =
        isqrt_v3(result).wrapping_mul(V3_HALF_WORDS as u64 + 1).wrapping_mul(isqrt_v3(addr_a));
    let result = round::<D>(pad, 1, addr_a, addr_b);

    // The specification computes another power modulo `result`, of which only the failure matters.
    if result == 0 { Err(PowError::NoHash) } else { Ok(()) }
}

/// Runs round `i` and returns its last result. Each call is compiled for its own constant `i`.
#[inline(always)]
fn round<D: Division>(pad: &mut [Word; WORDS], i: u64, addr_a: u64, addr_b: u64) -> u64 {
    let mem_a = get(pad, index_v3(addr_a));
    let mem_b = get(pad, V3_HALF_WORDS + index_v3(mem_a ^ addr_b));
    let (low, high) = aes_round_v3(mem_b, mem_a);
    let mut result = !(low ^ high);
    let mut next_index = index_v3(result);
    // The fold of `!result.rotate_right(position)`. A round starts at a multiple of 64, and later
    // this rotation undoes the one that produced `result` from the previous step's seed.
    let mut folded_mask = fold_v3(!result);
    for j in 0..V3_HALF_WORDS as u64 {
        let a = get(pad, next_index);
        // Equivalent to mapping `a ^ mask`, with one operation fewer between the two loads.
        let b = get(pad, V3_HALF_WORDS + index_of_folded_v3(a ^ folded_mask ^ (a >> 33)));
        let c = get(pad, i as usize * V3_HALF_WORDS + j as usize);
        // The advanced position only counts rotations, so it need only be correct modulo 64.
        let r = j + 1;
        let operands = Operands { a, b, c, r, result, i, j };
        let value = branch::<D>(result.rotate_left(c as u32) & 15, &operands);

        let seed = value ^ result;
        result = seed.rotate_left(r as u32);
        // The processor prefers older instructions, so the next step's index comes before the
        // multiplications below, for which nothing waits.
        next_index = index_v3(result);
        let folded_seed = fold_v3(seed);
        folded_mask = folded_seed ^ fold_v3(u64::MAX);

        let picked = if picks_second_half(value) { V3_HALF_WORDS } else { 0 };
        let mixed = get(pad, picked + index_of_folded_v3(folded_seed)) ^ result;
        let index_a = index_v3(mixed ^ result ^ 0x9e37_79b9_7f4a_7c15);
        let index_b = index_v3(index_a as u64 ^ !result ^ 0xd2b7_4407_b1ce_6e93);
        let old = get(pad, index_a);
        set(pad, index_a, mixed);
        let other = get(pad, V3_HALF_WORDS + index_b) ^ old ^ mixed.rotate_right((i + j) as u32);
        set(pad, V3_HALF_WORDS + index_b, other);
    }
    result
}

/// Evaluates one of the sixteen branches of the inner loop.
#[inline(always)]
pub(super) fn branch<D: Division>(branch: u64, operands: &Operands) -> u64 {
    let Operands { a, b, c, result, i, j, .. } = *operands;
    match branch {
        0 => {
            let divisor = murmur(c ^ result ^ i ^ j) | 1;
            D::remainder_low_small(a.wrapping_add(i), isqrt_v3_fast(b.wrapping_add(j)), divisor)
        }
        1 => {
            let rest = D::remainder_narrow(c.wrapping_add(i), isqrt_v3_fast(b | 2));
            let root = isqrt_v3_fast(a.wrapping_add(j));
            rest.rotate_left((i + j) as u32).wrapping_mul(root)
        }
        2 => {
            let root_a = isqrt_v3_fast(a.wrapping_add(i));
            let root_c = isqrt_v3_fast(c.wrapping_add(j));
            root_a.wrapping_mul(root_c) ^ b.wrapping_add(i).wrapping_add(j)
        }
        _ => super::common_branch::<D>(branch, operands),
    }
}
