//! The daily run, which pays rebates, then commissions, then a bonus, in steps small enough not to
//! delay shares.
//!
//! Progress is stored in the ledger, so a new leader resumes where the previous one stopped, and a
//! step that is proposed twice performs two steps.

use raftpool_proto::command::{CreditMiners, Settings};
use raftpool_proto::ledger::{CreditHead, CreditPhase, EntryKind};

use super::tier_metrics::LOYALTY_DAYS;
use super::{bonus, rebates, referrals};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::{fees, recovery};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::period::{Period, day_of};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Number of miners after which a step ends. The addresses of one account are never split across
/// steps.
pub const MINERS_PER_STEP: usize = 32;

pub(crate) fn step(
    draft: &mut Draft<'_>,
    settings: &Settings,
    _: &CreditMiners,
) -> Result<Outcome, CommandError> {
    if !draft.view().is_credit_due(draft.time_ms)? {
        return Ok(Outcome::Done);
    }
    let mut run = draft.get_or_default(&key::credit_head())?;
    if run.phase() == CreditPhase::Done {
        let yesterday = day_of(draft.time_ms) - 1;
        recovery::begin_run(draft, run.day, yesterday)?;
        run.day = yesterday;
        if run.used_days.contains(&yesterday) {
            draft.put(key::credit_head(), &run);
            return Ok(Outcome::Done);
        }
        if draft.has_rule(Rule::LastingLoyalty)? {
            // After a rewind of the time, a run can precede the first one.
            let from_day = run.lasting_loyalty_from_day.unwrap_or(yesterday);
            run.lasting_loyalty_from_day = Some(from_day.min(yesterday));
        }
        run.rules = settings.incentives.as_deref().cloned();
        if !bonus::is_held(draft, settings)? {
            bonus::open(draft, &mut run)?;
        }
        run.set_phase(CreditPhase::Rebates);
    }
    let day = Subject::Day(run.day);
    let next = match run.phase() {
        CreditPhase::Done | CreditPhase::Rebates => {
            draft.begin_entry(EntryKind::RebatesPaid, day, "");
            process_next_miners(draft, settings, &mut run)?.then_some(CreditPhase::Commissions)
        }
        CreditPhase::Commissions => {
            draft.begin_entry(EntryKind::CommissionsPaid, day, "");
            let is_last = referrals::pay_some(draft, MINERS_PER_STEP)?;
            if is_last {
                rebates::return_remainder(draft, &mut run)?;
            }
            is_last.then_some(match run.bonus {
                Some(_) => CreditPhase::Bonus,
                None => CreditPhase::Done,
            })
        }
        CreditPhase::Bonus => {
            bonus::pay_some(draft, &mut run, MINERS_PER_STEP)?.then_some(CreditPhase::Done)
        }
    };
    if let Some(next) = next {
        run.set_phase(next);
        run.last_miner = 0;
        run.rules = None;
    }
    draft.put(key::credit_head(), &run);
    Ok(Outcome::Done)
}

/// Pays the rebates of the next miners and enters them into the bonus. Returns whether they were
/// the last.
fn process_next_miners(
    draft: &mut Draft<'_>,
    settings: &Settings,
    run: &mut CreditHead,
) -> Result<bool, CommandError> {
    let miners = draft.get_or_default(&key::totals())?.miners;
    let day = run.day;
    let rules = run.rules.clone().unwrap_or_default();
    let mut seen = 0;
    while seen < MINERS_PER_STEP && run.last_miner < miners {
        run.last_miner += 1;
        let address = draft.view().address_of(run.last_miner)?;
        let miner = draft.get_or_default(&key::miner(&address))?;
        let bonus = run.bonus.as_ref();
        let last_day = day_of(miner.last_share_ms);
        let may_share = bonus.is_some_and(|due| last_day >= due.first_day);
        if miner.counted_day == day || !(may_share || fees::are_due(&miner, day)) {
            seen += 1;
            continue;
        }
        let period = Period::ending(day, LOYALTY_DAYS);
        let mut party = draft.view().party(&address, period)?;
        seen += party.len();
        // An address that moves to another account during the run counts towards only one of them.
        party.retain(|member| member.miner.counted_day != day);
        rebates::pay(draft, &rules, run, &party)?;
        if let Some(bonus) = &mut run.bonus {
            bonus::enter(draft, bonus, &party, settings)?;
        }
    }
    Ok(run.last_miner == miners)
}

impl LedgerView<'_> {
    /// Returns whether a `CreditMiners` proposed at `now_ms` would have any effect.
    pub fn is_credit_due(&self, now_ms: u64) -> ViewResult<bool> {
        let run = self.load(key::credit_head())?.unwrap_or_default();
        if run.phase() != CreditPhase::Done {
            return Ok(true);
        }
        if day_of(now_ms.max(self.time_ms()?)) <= run.day + 1 {
            return Ok(false);
        }
        // Funds that were set aside are released even if incentives have been disabled.
        let is_on = self.settings()?.is_some_and(|set| set.incentives.is_some());
        Ok(is_on || self.accounts()?.incentives_atomic > 0)
    }
}
