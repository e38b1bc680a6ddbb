//! Selects each share's payout scheme and computes its immediate payment.
//!
//! A share may specify its scheme. Otherwise the miner's preference or a default applies. PPS and
//! FPPS shares are paid from the reserve by the command that credits them. While the reserve cannot
//! cover them, they are credited under PPLNS instead, or rejected if PPLNS is not offered.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::check::invalid;
use crate::coin::registry::EXPECTED_INCOME_LIMIT_ATOMIC;
use crate::command::{Account, Scheme, Settings};
use crate::draft::Draft;
use crate::incentives::rules::set_aside_bps;
use crate::names::scheme_name;
use crate::reserve::RESUME_BLOCKS;
use crate::settings::{fee_bps, is_offered};
use crate::shares::score::{SCORE_OF_A_BLOCK, Work};
use crate::stop::Stop;
use crate::terms::preferred_scheme;
use crate::{Rejection, key, network};

/// A share whose scheme and payment have been determined.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Booked<'a> {
    pub(crate) work: Work<'a>,
    /// Never `Unspecified`.
    pub(crate) scheme: Scheme,
    /// Immediate payment, in units of 2^-64 of an atomic unit.
    pub(crate) payment: u128,
    /// Fee on the payment, in the same unit. 0 unless part of it is set aside for incentives.
    pub(crate) fee: u128,
}

/// Returns whether shares of this scheme are paid immediately from the reserve.
pub fn is_paid_at_once(scheme: Scheme) -> bool {
    matches!(scheme, Scheme::Pps | Scheme::Fpps)
}

/// Returns the payment for a share, `floor(score * income * (1 - fee))`, in units of 2^-64 of an
/// atomic unit.
///
/// `score` is in units of 2^-64 of a block's expected work, and `income_atomic` is the expected
/// block income. The score is capped at one block, because a share above the network difficulty
/// still solves only one block.
pub fn payment(score: u128, income_atomic: u64, fee_bps: u32) -> u128 {
    let score = score.min(SCORE_OF_A_BLOCK);
    let income_atomic = income_atomic.min(EXPECTED_INCOME_LIMIT_ATOMIC);
    // The factors have at most 64, 46 and 14 bits, so the product fits.
    let kept_bps = 10_000_u32.saturating_sub(fee_bps);
    score * u128::from(income_atomic) * u128::from(kept_bps) / 10_000
}

/// Selects the scheme and payment for each share of one command, in order.
pub(crate) struct Desk<'a> {
    settings: &'a Settings,
    /// Cache of miners' preferred schemes, because a batch has many shares per miner.
    preferred: BTreeMap<&'a str, Option<Scheme>>,
    /// Loaded when the first share needs the reserve.
    reserve: Option<Till>,
}

struct Till {
    before: row::Reserve,
    row: row::Reserve,
    /// Remaining spendable amount. Each share costs an extra atomic unit, because its fraction may
    /// complete a whole one.
    left: u128,
    fees_atomic: u64,
    is_setting_aside: bool,
}

impl<'a> Desk<'a> {
    pub(crate) fn new(settings: &'a Settings) -> Self {
        Self { settings, preferred: BTreeMap::new(), reserve: None }
    }

    /// Determines the scheme and payment of a share.
    pub(crate) fn admit(
        &mut self,
        books: &mut Draft<'_>,
        work: Work<'a>,
    ) -> Result<Booked<'a>, Stop> {
        let scheme = self.scheme_of(books, &work)?;
        if !is_offered(self.settings, scheme) {
            return Err(Rejection::SchemeNotOffered(scheme_name(scheme)).into());
        }
        match self.book(books, work, scheme)? {
            Some(booked) => Ok(booked),
            None if self.settings.pplns_offered => Ok(unpaid(work, Scheme::Pplns)),
            None if self.till(books)?.row.is_exhausted => {
                Err(Rejection::ReserveExhausted(scheme_name(scheme)).into())
            }
            None => {
                let problem =
                    "must be above 0 for PPS and FPPS, because no earlier share provided a value";
                Err(invalid("expected_reward_atomic", problem).into())
            }
        }
    }

    /// Like [`Self::admit`], for a share that found a block. The block is too valuable to lose, so
    /// the restrictions on new work do not reject it.
    pub(crate) fn admit_finder(
        &mut self,
        books: &mut Draft<'_>,
        work: Work<'a>,
    ) -> Result<Booked<'a>, Stop> {
        let scheme = self.scheme_of(books, &work)?;
        let booked = self.book(books, work, scheme)?;
        Ok(booked.unwrap_or_else(|| unpaid(work, Scheme::Pplns)))
    }

    /// Resolves a share's scheme. In order of precedence: the share's own, the miner's preference,
    /// the listener's, and the pool's default.
    fn scheme_of(&mut self, books: &Draft<'_>, work: &Work<'a>) -> Result<Scheme, Stop> {
        if work.scheme != Scheme::Unspecified {
            return Ok(work.scheme);
        }
        let preferred = match self.preferred.get(work.miner) {
            Some(preferred) => *preferred,
            None => {
                let preferred = preferred_scheme(books, self.settings, work.miner)?;
                self.preferred.insert(work.miner, preferred);
                preferred
            }
        };
        let listener = Some(work.listener_scheme);
        let listener = listener.filter(|scheme| is_offered(self.settings, *scheme));
        let usual = self.settings.default_scheme();
        Ok(preferred.or(listener).unwrap_or(usual))
    }

    /// Returns `None` if the reserve cannot cover the share, or the block reward is not known yet.
    fn book<'w>(
        &mut self,
        books: &mut Draft<'_>,
        work: Work<'w>,
        scheme: Scheme,
    ) -> Result<Option<Booked<'w>>, Stop> {
        if !is_paid_at_once(scheme) {
            return Ok(Some(unpaid(work, scheme)));
        }
        let settings = self.settings;
        let now_ms = books.time_ms;
        let income_max_atomic = books.coin.expected_income_max_atomic;
        let till = self.till(books)?;
        let reward_atomic = match work.expected_reward_atomic {
            0 => till.row.expected_reward_atomic,
            reward_atomic => reward_atomic,
        };
        if reward_atomic == 0 {
            return Ok(None);
        }
        let income_atomic = match scheme {
            Scheme::Fpps => reward_atomic.saturating_add(till.fees_atomic),
            _ => reward_atomic,
        };
        till.row.expected_reward_atomic = reward_atomic;
        till.row.expected_income_atomic = income_atomic;
        if till.row.is_exhausted {
            return Ok(None);
        }
        let income_atomic = income_atomic.min(income_max_atomic);
        let with_fee = |fee_bps| payment(work.score, income_atomic, fee_bps);
        let payment = with_fee(fee_bps(settings, scheme));
        // The amount set aside also leaves the reserve. It is at most the whole fee and has its own
        // fraction.
        let (fee, fractions) = match till.is_setting_aside {
            true => (with_fee(0) - payment, 2),
            false => (0, 1),
        };
        let cost = payment + fee + (fractions << 64);
        match till.left.checked_sub(cost) {
            Some(left) => {
                till.left = left;
                Ok(Some(Booked { work, scheme, payment, fee }))
            }
            None => {
                till.row.is_exhausted = true;
                till.row.changed_at_ms = now_ms;
                Ok(None)
            }
        }
    }

    fn till(&mut self, books: &mut Draft<'_>) -> Result<&mut Till, Stop> {
        match self.reserve {
            Some(ref mut till) => Ok(till),
            None => Ok(self.reserve.insert(Till::open(books, self.settings)?)),
        }
    }

    /// Stores the reserve record if the shares changed it.
    pub(crate) fn close(self, books: &mut Draft<'_>) {
        if let Some(till) = self.reserve
            && till.row != till.before
        {
            books.put(key::reserve(), &till.row);
        }
    }
}

impl Till {
    fn open(books: &mut Draft<'_>, settings: &Settings) -> Result<Self, Stop> {
        let before = books.get_or_default(&key::reserve())?;
        let mut row = before;
        let held_atomic = books.account(Account::Reserve)?;
        let spendable = held_atomic.saturating_sub(settings.reserve_floor_atomic);
        let resume = row.expected_income_atomic.saturating_mul(RESUME_BLOCKS);
        if row.is_exhausted && spendable >= resume {
            row.is_exhausted = false;
            row.changed_at_ms = books.time_ms;
        }
        Ok(Self {
            before,
            row,
            left: u128::from(spendable) << 64,
            fees_atomic: network::average_fees_atomic(books.state())?,
            is_setting_aside: set_aside_bps(settings) > 0,
        })
    }
}

fn unpaid(work: Work<'_>, scheme: Scheme) -> Booked<'_> {
    Booked { work, scheme, payment: 0, fee: 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_earns_its_part_of_a_block_to_the_fraction_of_a_unit() {
        let unit = 1_u128 << 64;
        assert_eq!(payment(SCORE_OF_A_BLOCK, 30_000_000, 0), 30_000_000 * unit);
        assert_eq!(payment(SCORE_OF_A_BLOCK, 30_000_000, 100), 29_700_000 * unit);
        assert_eq!(payment(SCORE_OF_A_BLOCK / 4, 3, 0), 3 * unit / 4);
        assert_eq!(payment(1, 1, 0), 1);
        assert_eq!(payment(1, 1, 1), 0);
        assert_eq!(payment(SCORE_OF_A_BLOCK, 1, 10_000), 0);
    }

    #[test]
    fn no_share_is_worth_more_than_a_block_and_no_batch_leaves_its_type() {
        let most = payment(u128::MAX, u64::MAX, 0);
        assert_eq!(most, u128::from(EXPECTED_INCOME_LIMIT_ATOMIC) << 64);
        assert!(most.checked_mul(65_536).is_some());
    }
}
