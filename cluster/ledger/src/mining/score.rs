//! Share validation and scoring.
//!
//! A share's score is its difficulty divided by the network difficulty at submission, which is its
//! fraction of one block's expected work. Scores are in units of 2^-64, rounded down.

use raftpool_proto::command::{NameSource, Scheme, Share, ShareRates};

use crate::accounting::check::{check_names, invalid};
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::WHOLE_BPS;
use crate::storage::coin::CoinParams;
use crate::storage::error::CommandError;
use crate::storage::outcome::Rejection;

/// The score of the expected work of one block.
pub const BLOCK_SCORE: u128 = 1 << 64;

/// Maximum work of one share, in blocks. Far above any real share, and far below the point where a
/// full batch could overflow.
const BLOCKS_PER_SHARE_MAX: u128 = 1 << 32;

/// A validated share.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Work<'a> {
    pub(crate) miner: &'a str,
    pub(crate) worker: &'a str,
    pub(crate) name_source: NameSource,
    /// The scheme that the share specifies, or `Unspecified`.
    pub(crate) scheme: Scheme,
    /// The listener's scheme, which overrides the pool's default unless it is `Unspecified`.
    pub(crate) listener_scheme: Scheme,
    /// The rates of the share's job, if its node fixed them.
    pub(crate) rates: Option<ShareRates>,
    /// Empty unless the miner was new when it logged in with a code.
    pub(crate) referral_code: &'a str,
    pub(crate) difficulty: u64,
    pub(crate) network_difficulty: u128,
    pub(crate) score: u128,
    /// Expected block reward excluding transaction fees, or 0 if the share does not specify it.
    pub(crate) expected_reward_atomic: u64,
}

pub(crate) fn check<'a>(draft: &Draft<'_>, share: &'a Share) -> Result<Work<'a>, CommandError> {
    check_names(draft, &share.miner, &share.worker)?;
    Ok(validate_share(share, &draft.coin)?)
}

fn validate_share<'a>(share: &'a Share, coin: &CoinParams) -> Result<Work<'a>, Rejection> {
    let parse_scheme =
        |field, scheme| Scheme::try_from(scheme).map_err(|_| invalid(field, "is unknown"));
    let scheme = parse_scheme("scheme", share.scheme)?;
    let listener_scheme = parse_scheme("listener_scheme", share.listener_scheme)?;
    if let Some(rates) = share.rates {
        if scheme == Scheme::Unspecified {
            return Err(invalid("scheme", "is required with rates"));
        }
        if rates.fee_bps.max(rates.donation_bps) > WHOLE_BPS {
            return Err(invalid("rates", "must be at most 10000 basis points"));
        }
    }
    if share.difficulty == 0 {
        return Err(invalid("difficulty", "must be above 0"));
    }
    let network_difficulty = network_difficulty(&share.network_difficulty)?;
    let score = score(share.difficulty, network_difficulty);
    if score > BLOCKS_PER_SHARE_MAX * BLOCK_SCORE {
        return Err(invalid("difficulty", "must be at most 2^32 times the network difficulty"));
    }
    if share.expected_reward_atomic > coin.expected_income_max_atomic {
        let max = coin.currency.amount(coin.expected_income_max_atomic);
        let problem = format!("must be at most {max}, which is far above any block reward");
        return Err(invalid("expected_reward_atomic", problem));
    }
    Ok(Work {
        miner: &share.miner,
        worker: &share.worker,
        name_source: share.name_source(),
        scheme,
        listener_scheme,
        rates: share.rates,
        referral_code: &share.referral_code,
        difficulty: share.difficulty,
        network_difficulty,
        score,
        expected_reward_atomic: share.expected_reward_atomic,
    })
}

/// Returns `floor(difficulty * 2^64 / network_difficulty)`. `network_difficulty` must not be 0.
pub(crate) fn score(difficulty: u64, network_difficulty: u128) -> u128 {
    u128::from(difficulty) * BLOCK_SCORE / network_difficulty
}

pub(crate) fn network_difficulty(bytes: &[u8]) -> Result<u128, Rejection> {
    let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
    let digits = &bytes[zeros..];
    if digits.len() > size_of::<u128>() {
        return Err(invalid("network_difficulty", "must be below 2^128"));
    }
    match digits.iter().fold(0, |number, byte| number << 8 | u128::from(*byte)) {
        0 => Err(invalid("network_difficulty", "must be above 0")),
        difficulty => Ok(difficulty),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn score_is_rounded_down_to_units_of_a_block() {
        assert_eq!(score(1, 1), BLOCK_SCORE);
        assert_eq!(score(1, 3), BLOCK_SCORE / 3);
        assert_eq!(score(1, u128::MAX), 0);
        assert_eq!(score(u64::MAX, 1), u128::from(u64::MAX) << 64);
    }

    #[test]
    fn network_difficulty_accepts_up_to_128_bits() {
        assert_eq!(network_difficulty(&[1, 0]).unwrap(), 256);
        assert_eq!(network_difficulty(&[0; 40]).unwrap_err(), zero_error());
        assert_eq!(network_difficulty(&[]).unwrap_err(), zero_error());
        assert_eq!(network_difficulty(&[0xff; 16]).unwrap(), u128::MAX);
        assert!(network_difficulty(&[0xff; 17]).unwrap_err().to_string().contains("2^128"));
    }

    fn zero_error() -> Rejection {
        invalid("network_difficulty", "must be above 0")
    }
}
