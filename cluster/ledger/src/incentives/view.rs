//! Standings, credits, referrals and bonuses, as miners and operators ask for them.

use raftpool_proto::ledger::{self as row, Commission, Credit, CreditPhase, Referral, Referrer};

use super::bonus::period_of;
use super::fees::open_fees;
use super::period::{Period, day_of};
use super::rules::bonus_of;
use super::standing::{Days, LOYALTY_DAYS, Progress, Standing, mark};
use crate::command::BonusRules;
use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{damaged, wide};

/// Where the daily runs stand.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CreditRun {
    /// The newest day whose run has begun; 0 before the first.
    pub day: u64,
    /// What that run does next.
    pub phase: CreditPhase,
    /// The newest miner that this phase has looked at.
    pub last_miner: u64,
}

/// The bonus that is announced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NextBonus {
    /// Who will share.
    pub rules: BonusRules,
    /// The running week or month.
    pub period: Period,
    /// What the pot holds.
    pub pot_atomic: u128,
    /// The pool's work in the period so far, in expected hashes.
    pub pool_work: u128,
    /// The work that reaches the mark so far.
    pub mark_work: u128,
}

/// The bonus of a period that is over.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bonus {
    /// Who could share.
    pub rules: BonusRules,
    /// The week or month; a bonus is known by its last day.
    pub period: Period,
    /// The pool's work in it, in expected hashes.
    pub pool_work: u128,
    /// The work that reached the mark.
    pub mark_work: u128,
    /// The work of the addresses that share.
    pub shared_work: u128,
    /// How many these are.
    pub addresses: u64,
    /// What the pot held.
    pub pot_atomic: u64,
    /// What was paid of it: nothing when it was below its minimum.
    pub paid_atomic: u64,
}

/// What one miner got of a bonus.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BonusPart {
    /// Number of the miner, in which order parts are listed.
    pub miner_number: u64,
    /// The miner's address.
    pub miner: String,
    /// Its work in the period.
    pub work: u128,
    /// `floor(pot * work / shared work)`, once that is paid.
    pub amount_atomic: u64,
}

/// Incentives. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// Where the daily runs stand.
    pub fn credit_run(&self) -> Result<CreditRun> {
        let run = self.load(key::credit_head())?.unwrap_or_default();
        Ok(CreditRun { day: run.day, phase: run.phase(), last_miner: run.last_miner })
    }

    /// Where an address stands at the end of a day, with the others that its account owns now.
    pub fn standing(&self, address: &str, day: u64) -> Result<Standing> {
        let party = self.party(address, Period::ending(day, LOYALTY_DAYS))?;
        Ok(Days::of(&party).standing(day, party.len()))
    }

    /// What the same addresses have of what a bonus asks for, over these days.
    pub fn bonus_progress(&self, address: &str, period: Period) -> Result<Progress> {
        let pool_address = self.settings()?.unwrap_or_default().pool_address;
        let party = self.party(address, period)?;
        let members = party.iter().filter(|each| each.may_share(&pool_address));
        Ok(Days::of(members).progress(period))
    }

    /// The fees of a miner that wait for a daily run.
    pub fn open_fees_atomic(&self, address: &str) -> Result<u64> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let fees = open_fees(&miner).map(|fees| fees.fee_atomic);
        Ok(fees.fold(0, u64::saturating_add))
    }

    /// What came of a miner's days, newest first, before the day `before`.
    pub fn credits(&self, address: &str, before: Option<u64>, limit: usize) -> Result<Vec<Credit>> {
        let (miner, before) = (self.number_of(address)?, before.unwrap_or(u64::MAX));
        let end_day = self.boundary()?.end_day;
        let recent = key::credits_between(miner, end_day, before);
        let mut credits = self.page_back(recent, limit, |_, credit| Ok(credit))?;
        let old = self.archived_credits(miner, 0..before.min(end_day), limit - credits.len())?;
        credits.extend(old.into_iter().map(|(credit, _)| credit));
        Ok(credits)
    }

    /// What came of one day for the miner of a number.
    pub fn credit(&self, miner_number: u64, day: u64) -> Result<Option<Credit>> {
        if day >= self.boundary()?.end_day {
            return self.load(key::credit(miner_number, day));
        }
        let old = self.archived_credits(miner_number, day..day + 1, 1)?.pop();
        Ok(old.map(|(credit, _)| credit))
    }

    /// The addresses whose work was counted together for a miner's credit. Empty if it was counted alone,
    /// or before version 10 of the commands.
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

    /// The code of a user, and what came of it in this view's coin.
    pub fn referrer(&self, user_id: u64) -> Result<Option<Referrer>> {
        if let Some(stored) = self.load(key::referrer(user_id))? {
            return Ok(Some(super::payees::as_of(stored, self.time_ms()?)));
        }
        for coin in self.coins()? {
            let stored = self.in_coin(coin.params.id, |view| view.load(key::referrer(user_id)))?;
            if let Some(Referrer { code, .. }) = stored {
                return Ok(Some(Referrer { code, ..Referrer::default() }));
            }
        }
        Ok(None)
    }

    /// A user's commissions, newest first, before the day `before`.
    pub fn commissions(
        &self,
        user_id: u64,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<Commission>> {
        let range = key::commissions_below(user_id, before);
        self.page_back(range, limit, |_, commission| Ok(commission))
    }

    /// Who has brought an address.
    pub fn referral(&self, address: &str) -> Result<Option<Referral>> {
        self.load(key::referral(self.number_of(address)?))
    }

    /// The bonus of the period that a moment is in, if one is announced.
    pub fn next_bonus(&self, now_ms: u64) -> Result<Option<NextBonus>> {
        let Some(rules) = self.settings()?.as_ref().and_then(bonus_of) else {
            return Ok(None);
        };
        let period = Period::around(rules.period(), day_of(now_ms));
        let pool_work = self.pool_work(period)?;
        Ok(Some(NextBonus {
            rules,
            period,
            pot_atomic: self.accounts()?.bonus_atomic,
            pool_work,
            mark_work: mark(&rules, pool_work),
        }))
    }

    /// The bonuses that are done with, newest first, that ended before the day `before`.
    pub fn bonuses(&self, before: Option<u64>, limit: usize) -> Result<Vec<Bonus>> {
        self.page_back(key::bonuses_below(before), limit, |_, row| read(&row))
    }

    /// The bonus whose period ended with this day, from its first payment on.
    pub fn bonus(&self, last_day: u64) -> Result<Option<Bonus>> {
        let run = self.load(key::credit_head())?.unwrap_or_default();
        let is_this = |bonus: &row::Bonus| bonus.last_day == last_day && bonus.pot_atomic > 0;
        let done = self.load(key::bonus(last_day))?;
        let bonus = done.or(run.bonus.filter(is_this));
        bonus.as_ref().map(read).transpose()
    }

    /// Its parts, in order of the miners' numbers, after the number `after`.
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

    /// The part of one miner in it.
    pub fn bonus_part(&self, last_day: u64, address: &str) -> Result<Option<BonusPart>> {
        let number = self.number_of(address)?;
        let part = self.load(key::bonus_part(last_day, number))?;
        part.map(|part| self.read_part(number, &part)).transpose()
    }

    fn read_part(&self, miner_number: u64, part: &row::BonusPart) -> Result<BonusPart> {
        Ok(BonusPart {
            miner_number,
            miner: self.address_of(miner_number)?,
            work: wide(&part.work)?,
            amount_atomic: part.amount_atomic,
        })
    }

    /// 0, which is nobody's, for an unknown address.
    fn number_of(&self, address: &str) -> Result<u64> {
        Ok(self.load(key::miner(address))?.unwrap_or_default().number)
    }
}

fn read(bonus: &row::Bonus) -> Result<Bonus> {
    let (rules, pool_work) = (bonus.rules.unwrap_or_default(), wide(&bonus.pool_work)?);
    Ok(Bonus {
        rules,
        period: period_of(bonus),
        pool_work,
        mark_work: mark(&rules, pool_work),
        shared_work: wide(&bonus.shared_work)?,
        addresses: bonus.addresses,
        pot_atomic: bonus.pot_atomic,
        paid_atomic: bonus.paid_atomic,
    })
}
