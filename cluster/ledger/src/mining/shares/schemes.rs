//! Selects each share's payout scheme and computes its immediate payment.
//!
//! PPS and FPPS shares are paid from the reserve by the command that credits them.
//!
//! A share with rates keeps the [terms](super::terms) of its job, and is rejected if the reserve
//! cannot cover it. For a share without rates, the current settings and preferences apply, and PPLNS
//! replaces a scheme that the reserve cannot cover.

use std::collections::BTreeMap;

use raftpool_proto::command::{Account, Scheme, Settings, ShareRates};
use raftpool_proto::ledger as row;

use crate::accounting::check::invalid;
use crate::accounting::coins::EXPECTED_INCOME_LIMIT_ATOMIC;
use crate::accounting::draft::Draft;
use crate::accounting::fees::set_aside_bps;
use crate::accounting::settings::is_offered;
use crate::mining::network;
use crate::mining::reserve::{above_floor_atomic, can_resume};
use crate::mining::score::{BLOCK_SCORE, Work};
use crate::mining::shares::terms::{SchemeChoice, current_rates};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::names::scheme_name;
use crate::storage::outcome::Rejection;
use crate::storage::version::Rule;

/// A share whose scheme and payment have been determined.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AdmittedShare<'a> {
    pub(crate) work: Work<'a>,
    /// Never `Unspecified`.
    pub(crate) scheme: Scheme,
    pub(crate) rates: ShareRates,
    /// Immediate payment, in units of 2^-64 of an atomic unit.
    pub(crate) payment: u128,
    /// Fee on the payment, in the same unit. 0 unless part of it is set aside for incentives.
    pub(crate) fee: u128,
}

/// Returns whether shares of this scheme are paid immediately from the reserve.
pub fn is_paid_per_share(scheme: Scheme) -> bool {
    matches!(scheme, Scheme::Pps | Scheme::Fpps)
}

/// Returns the payment for a share, `floor(score * income * (1 - fee))`, in units of 2^-64 of an
/// atomic unit.
///
/// `score` is in units of 2^-64 of a block's expected work, and `income_atomic` is the expected
/// block income. The score is capped at one block, because a share above the network difficulty
/// still solves only one block.
pub fn payment(score: u128, income_atomic: u64, fee_bps: u32) -> u128 {
    let score = score.min(BLOCK_SCORE);
    let income_atomic = income_atomic.min(EXPECTED_INCOME_LIMIT_ATOMIC);
    // The factors have at most 64, 46 and 14 bits, so the product fits.
    let kept_bps = 10_000_u32.saturating_sub(fee_bps);
    score * u128::from(income_atomic) * u128::from(kept_bps) / 10_000
}

/// Selects the scheme and payment for each share of one command, in order.
pub(crate) struct SchemeSelector<'a> {
    settings: &'a Settings,
    /// Cache of miners' preferred schemes, because a batch has many shares per miner.
    preferred: BTreeMap<&'a str, Scheme>,
    /// Loaded when the first share needs the reserve.
    reserve: Option<ReserveBudget>,
}

struct ReserveBudget {
    before: row::Reserve,
    row: row::Reserve,
    /// Remaining spendable amount. Each share costs an extra atomic unit, because its fraction may
    /// complete a whole one.
    remaining: u128,
    fees_atomic: u64,
    is_setting_aside: bool,
}

impl<'a> SchemeSelector<'a> {
    pub(crate) fn new(settings: &'a Settings) -> Self {
        Self { settings, preferred: BTreeMap::new(), reserve: None }
    }

    /// Determines the scheme and payment of a share.
    pub(crate) fn admit(
        &mut self,
        draft: &mut Draft<'_>,
        work: Work<'a>,
    ) -> Result<AdmittedShare<'a>, CommandError> {
        let scheme = self.scheme_of(draft, &work)?;
        let is_fixed = work.rates.is_some();
        if !is_fixed && !is_offered(self.settings, scheme) {
            return Err(Rejection::SchemeNotOffered(scheme_name(scheme)).into());
        }
        match self.try_admit(draft, work, scheme)? {
            Some(admitted) => Ok(admitted),
            None if !is_fixed && self.settings.pplns_offered => Ok(self.fallback(work, scheme)),
            None if self.budget(draft)?.row.is_exhausted => {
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
        draft: &mut Draft<'_>,
        work: Work<'a>,
    ) -> Result<AdmittedShare<'a>, CommandError> {
        let scheme = self.scheme_of(draft, &work)?;
        let admitted = self.try_admit(draft, work, scheme)?;
        if work.rates.is_some() {
            return Ok(admitted.unwrap_or_else(|| self.unpaid(work, scheme)));
        }
        let admitted = admitted.unwrap_or_else(|| self.fallback(work, scheme));
        let is_window_closed = admitted.scheme == Scheme::Pplns && !self.settings.pplns_offered;
        if is_window_closed && draft.has_rule(Rule::JobTerms)? {
            // A closed window hardly moves, so it would pay its last miners indefinitely. The block
            // goes to the reserve instead.
            let scheme = if is_paid_per_share(scheme) { scheme } else { Scheme::Pps };
            return Ok(self.unpaid(work, scheme));
        }
        Ok(admitted)
    }

    fn scheme_of(&mut self, draft: &Draft<'_>, work: &Work<'a>) -> Result<Scheme, CommandError> {
        if work.scheme != Scheme::Unspecified {
            return Ok(work.scheme);
        }
        let preferred = match self.preferred.get(work.miner) {
            Some(preferred) => *preferred,
            None => {
                let preferred = draft.view().preferred_scheme(work.miner)?;
                self.preferred.insert(work.miner, preferred);
                preferred
            }
        };
        let choice = SchemeChoice { login: work.scheme, preferred, listener: work.listener_scheme };
        Ok(choice.resolve(self.settings))
    }

    /// Admits a share without an immediate payment.
    fn unpaid<'w>(&self, work: Work<'w>, scheme: Scheme) -> AdmittedShare<'w> {
        let rates = work.rates.unwrap_or_else(|| current_rates(self.settings, scheme));
        AdmittedShare { work, scheme, rates, payment: 0, fee: 0 }
    }

    /// Admits a share under PPLNS instead of `scheme`.
    fn fallback<'w>(&self, work: Work<'w>, scheme: Scheme) -> AdmittedShare<'w> {
        let mut admitted = self.unpaid(work, Scheme::Pplns);
        admitted.rates.set_fallback_from(scheme);
        admitted
    }

    /// Returns `None` if the reserve cannot cover the share, or the block reward is not known yet.
    fn try_admit<'w>(
        &mut self,
        draft: &mut Draft<'_>,
        work: Work<'w>,
        scheme: Scheme,
    ) -> Result<Option<AdmittedShare<'w>>, CommandError> {
        let unpaid = self.unpaid(work, scheme);
        if !is_paid_per_share(scheme) {
            return Ok(Some(unpaid));
        }
        let now_ms = draft.time_ms;
        let income_max_atomic = draft.coin.expected_income_max_atomic;
        let budget = self.budget(draft)?;
        let reward_atomic = match work.expected_reward_atomic {
            0 => budget.row.expected_reward_atomic,
            reward_atomic => reward_atomic,
        };
        if reward_atomic == 0 {
            return Ok(None);
        }
        let fees_atomic = work.rates.map_or(budget.fees_atomic, |rates| rates.network_fees_atomic);
        let income_atomic = match scheme {
            Scheme::Fpps => reward_atomic.saturating_add(fees_atomic),
            _ => reward_atomic,
        };
        budget.row.expected_reward_atomic = reward_atomic;
        budget.row.expected_income_atomic = income_atomic;
        if budget.row.is_exhausted && work.rates.is_none() {
            return Ok(None);
        }
        let income_atomic = income_atomic.min(income_max_atomic);
        let with_fee = |fee_bps| payment(work.score, income_atomic, fee_bps);
        let payment = with_fee(unpaid.rates.fee_bps);
        // The amount set aside also leaves the reserve. It is at most the whole fee and has its own
        // fraction.
        let (fee, fractions) =
            if budget.is_setting_aside { (with_fee(0) - payment, 2) } else { (0, 1) };
        let cost = payment + fee + (fractions << 64);
        let remaining = budget.remaining.checked_sub(cost);
        // The last block reward is kept for the jobs that have already been issued.
        let kept = if work.rates.is_some() { u128::from(income_atomic) << 64 } else { 0 };
        if !budget.row.is_exhausted && remaining.is_none_or(|remaining| remaining < kept) {
            budget.row.is_exhausted = true;
            budget.row.changed_at_ms = now_ms;
        }
        let Some(remaining) = remaining else {
            return Ok(None);
        };
        budget.remaining = remaining;
        Ok(Some(AdmittedShare { payment, fee, ..unpaid }))
    }

    fn budget(&mut self, draft: &mut Draft<'_>) -> Result<&mut ReserveBudget, CommandError> {
        match self.reserve {
            Some(ref mut budget) => Ok(budget),
            None => Ok(self.reserve.insert(ReserveBudget::open(draft, self.settings)?)),
        }
    }

    /// Stores the reserve record if the shares changed it.
    pub(crate) fn close(self, draft: &mut Draft<'_>) {
        if let Some(budget) = self.reserve
            && budget.row != budget.before
        {
            draft.put(key::reserve(), &budget.row);
        }
    }
}

impl ReserveBudget {
    fn open(draft: &mut Draft<'_>, settings: &Settings) -> Result<Self, CommandError> {
        let before = draft.get_or_default(&key::reserve())?;
        let mut row = before;
        let spendable = above_floor_atomic(settings, draft.spendable_atomic(Account::Reserve)?);
        if row.is_exhausted && can_resume(&row, spendable) {
            row.is_exhausted = false;
            row.changed_at_ms = draft.time_ms;
        }
        Ok(Self {
            before,
            row,
            remaining: u128::from(spendable) << 64,
            fees_atomic: network::average_fees_atomic(draft.state())?,
            is_setting_aside: set_aside_bps(settings) > 0,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn payment_is_exact_to_a_fraction_of_a_unit() {
        let unit = 1_u128 << 64;
        assert_eq!(payment(BLOCK_SCORE, 30_000_000, 0), 30_000_000 * unit);
        assert_eq!(payment(BLOCK_SCORE, 30_000_000, 100), 29_700_000 * unit);
        assert_eq!(payment(BLOCK_SCORE / 4, 3, 0), 3 * unit / 4);
        assert_eq!(payment(1, 1, 0), 1);
        assert_eq!(payment(1, 1, 1), 0);
        assert_eq!(payment(BLOCK_SCORE, 1, 10_000), 0);
    }

    #[test]
    fn payment_is_capped_at_one_block_and_batch_cannot_overflow() {
        let max_payment = payment(u128::MAX, u64::MAX, 0);
        assert_eq!(max_payment, u128::from(EXPECTED_INCOME_LIMIT_ATOMIC) << 64);
        assert!(max_payment.checked_mul(65_536).is_some());
    }
}
