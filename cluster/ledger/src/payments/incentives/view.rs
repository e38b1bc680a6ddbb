//! Queries for tier metrics, credits, referrals and bonuses.

use raftpool_proto::command::BonusRules;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{Commission, Credit, CreditPhase, Referral};

use super::bonus::{next_period, period_of};
use super::tier_metrics::{DailyWork, LOYALTY_DAYS, Progress, TierMetrics, min_bonus_work};
use crate::accounting::fees::{bonus_of, open_fees};
use crate::storage::key;
use crate::storage::period::{Period, day_of};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode_u128};
use crate::storage::version::Rule;

/// Progress of the daily run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CreditRun {
    /// The latest day whose run has started; 0 before the first run.
    pub day: u64,
    pub phase: CreditPhase,
    /// Number of the last miner processed in this phase.
    pub last_miner: u64,
}

/// The announced bonus that is paid next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NextBonus {
    pub rules: BonusRules,
    /// The days that count. Those of a first bonus may be fewer than usual, or still ahead.
    pub period: Period,
    /// Current balance of the bonus pool.
    pub bonus_pool_atomic: u128,
    /// The pool's work in the period so far, in expected hashes.
    pub pool_work: u128,
    /// Minimum work to qualify, based on the pool's work so far.
    pub mark_work: u128,
}

/// The bonus of a completed period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bonus {
    pub rules: BonusRules,
    /// The week or month. Its last day identifies the bonus.
    pub period: Period,
    /// The pool's work in the period, in expected hashes.
    pub pool_work: u128,
    /// Minimum work to qualify.
    pub mark_work: u128,
    /// Total work of the qualifying addresses.
    pub shared_work: u128,
    /// Number of qualifying addresses.
    pub addresses: u64,
    /// Balance of the bonus pool when payment started.
    pub bonus_pool_atomic: u64,
    /// Amount paid; 0 if the bonus pool was below its minimum.
    pub paid_atomic: u64,
}

/// One miner's part of a bonus.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BonusPart {
    /// Parts are ordered by this number.
    pub miner_number: u64,
    pub miner: String,
    /// The miner's work in the period.
    pub work: u128,
    /// `floor(bonus pool * work / shared work)`, once paid.
    pub amount_atomic: u64,
}

impl LedgerView<'_> {
    pub fn credit_run(&self) -> Result<CreditRun> {
        let run = self.load(key::credit_head())?.unwrap_or_default();
        Ok(CreditRun { day: run.day, phase: run.phase(), last_miner: run.last_miner })
    }

    /// Returns the metrics of an address at the end of `day`, combined with the other addresses
    /// that its account currently owns.
    pub fn tier_metrics(&self, address: &str, day: u64) -> Result<TierMetrics> {
        let party = self.party(address, Period::ending(day, LOYALTY_DAYS))?;
        let is_lasting = self.has_rule(Rule::LastingLoyalty)?;
        Ok(DailyWork::combine(&party).tier_metrics(day, party.len(), is_lasting))
    }

    /// Returns the first day whose credits follow [`Rule::LastingLoyalty`], if any do.
    pub fn lasting_loyalty_from_day(&self) -> Result<Option<u64>> {
        Ok(self.load(key::credit_head())?.and_then(|run| run.lasting_loyalty_from_day))
    }

    /// Returns the progress of an address's party towards a bonus over `period`.
    pub fn bonus_progress(&self, address: &str, period: Period) -> Result<Progress> {
        let pool_address = self.settings()?.unwrap_or_default().pool_address;
        let party = self.party(address, period)?;
        let includes_held = self.has_rule(Rule::HeldBonuses)?;
        let members =
            party.iter().filter(|each| each.is_bonus_eligible(&pool_address, includes_held));
        Ok(DailyWork::combine(members).progress(period))
    }

    /// Returns a miner's fees that await a daily run.
    pub fn open_fees_atomic(&self, address: &str) -> Result<u64> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let fees = open_fees(&miner).map(|fees| fees.fee_atomic);
        Ok(fees.fold(0, u64::saturating_add))
    }

    /// Returns a miner's daily credits before day `before`, newest first.
    pub fn credits(&self, address: &str, before: Option<u64>, limit: usize) -> Result<Vec<Credit>> {
        let miner = self.number_of(address)?;
        let before = before.unwrap_or(u64::MAX);
        let end_day = self.boundary()?.end_day;
        let recent = key::credits_between(miner, end_day, before);
        let mut credits = self.page_rev(recent, limit, |_, credit| Ok(credit))?;
        let old = self.archived_credits(miner, 0..before.min(end_day), limit - credits.len())?;
        credits.extend(old.into_iter().map(|(credit, _)| credit));
        Ok(credits)
    }

    /// Returns a miner's credit for one day.
    pub fn credit(&self, miner_number: u64, day: u64) -> Result<Option<Credit>> {
        if day >= self.boundary()?.end_day {
            return self.load(key::credit(miner_number, day));
        }
        let old = self.archived_credits(miner_number, day..day + 1, 1)?.pop();
        Ok(old.map(|(credit, _)| credit))
    }

    /// Returns the addresses whose work was combined for a miner's credit. Empty if the miner was
    /// counted alone, or before command version 10.
    pub fn credit_party(&self, address: &str, day: u64) -> Result<Vec<String>> {
        let miner = self.number_of(address)?;
        let party = if day >= self.boundary()?.end_day {
            let party = self.load(key::credit_party(miner, day))?;
            party.unwrap_or_default().miners
        } else {
            let old = self.archived_credits(miner, day..day + 1, 1)?.pop();
            old.unwrap_or_default().1
        };
        party.into_iter().map(|it| self.address_of(it)).collect()
    }

    /// Returns a user's commissions before day `before`, newest first.
    pub fn commissions(
        &self,
        user_id: u64,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<Commission>> {
        let range = key::commissions_below(user_id, before);
        self.page_rev(range, limit, |_, commission| Ok(commission))
    }

    /// Returns the referral that an address is bound to, if any.
    pub fn referral(&self, address: &str) -> Result<Option<Referral>> {
        self.load(key::referral(self.number_of(address)?))
    }

    /// Returns the next bonus as of `now_ms`, if one is announced.
    pub fn next_bonus(&self, now_ms: u64) -> Result<Option<NextBonus>> {
        let Some(rules) = self.settings()?.as_ref().and_then(bonus_of) else {
            return Ok(None);
        };
        let run = self.load(key::credit_head())?.unwrap_or_default();
        let period = next_period(&rules, &run, day_of(now_ms));
        let pool_work = self.pool_work(period)?;
        Ok(Some(NextBonus {
            rules,
            period,
            bonus_pool_atomic: self.accounts()?.bonus_atomic,
            pool_work,
            mark_work: min_bonus_work(&rules, pool_work),
        }))
    }

    /// Returns whether the work of `day` can still earn a part of the bonus pool.
    pub(crate) fn is_bonus_owed_for(&self, day: u64) -> Result<bool> {
        let run = self.load(key::credit_head())?.unwrap_or_default();
        let is_announced = self.settings()?.as_ref().and_then(bonus_of).is_some();
        let is_pending = run.bonus.is_some() || (is_announced && run.bonus_from_day <= day);
        Ok(is_pending && self.accounts()?.bonus_atomic > 0)
    }

    /// Returns the completed bonuses whose period ended before day `before`, newest first.
    pub fn bonuses(&self, before: Option<u64>, limit: usize) -> Result<Vec<Bonus>> {
        self.page_rev(key::bonuses_below(before), limit, |_, row| read(&row))
    }

    /// Returns the bonus whose period ended on `last_day`, once its payment has started.
    pub fn bonus(&self, last_day: u64) -> Result<Option<Bonus>> {
        let run = self.load(key::credit_head())?.unwrap_or_default();
        let is_this = |bonus: &row::Bonus| bonus.last_day == last_day && bonus.pot_atomic > 0;
        let done = self.load(key::bonus(last_day))?;
        let bonus = done.or(run.bonus.filter(is_this));
        bonus.as_ref().map(read).transpose()
    }

    /// Returns the parts of a bonus, ordered by miner number and starting after `after`.
    pub fn bonus_parts(
        &self,
        last_day: u64,
        after: Option<u64>,
        limit: usize,
    ) -> Result<Vec<BonusPart>> {
        let range = key::bonus_parts_after(last_day, after);
        self.page(range, limit, |key, part| {
            let number = key::number_at_end(key).ok_or_else(|| damaged("bonus allocation"))?;
            self.read_part(number, &part)
        })
    }

    pub fn bonus_part(&self, last_day: u64, address: &str) -> Result<Option<BonusPart>> {
        let number = self.number_of(address)?;
        let part = self.load(key::bonus_part(last_day, number))?;
        part.map(|part| self.read_part(number, &part)).transpose()
    }

    fn read_part(&self, miner_number: u64, part: &row::BonusPart) -> Result<BonusPart> {
        Ok(BonusPart {
            miner_number,
            miner: self.address_of(miner_number)?,
            work: decode_u128(&part.work)?,
            amount_atomic: part.amount_atomic,
        })
    }

    /// Returns 0, which no miner has, for an unknown address.
    fn number_of(&self, address: &str) -> Result<u64> {
        Ok(self.load(key::miner(address))?.unwrap_or_default().number)
    }
}

fn read(bonus: &row::Bonus) -> Result<Bonus> {
    let rules = bonus.rules.unwrap_or_default();
    let pool_work = decode_u128(&bonus.pool_work)?;
    Ok(Bonus {
        rules,
        period: period_of(bonus),
        pool_work,
        mark_work: min_bonus_work(&rules, pool_work),
        shared_work: decode_u128(&bonus.shared_work)?,
        addresses: bonus.addresses,
        bonus_pool_atomic: bonus.pot_atomic,
        paid_atomic: bonus.paid_atomic,
    })
}
